/* SPDX-License-Identifier: MIT
 *
 * sweep_text.c - turns a sweep's failing case into a text test.
 */
#include "tests/unit/core/core_script.h"
#include "tests/unit/core/sweep_internal.h"

struct phrase terms_after(struct log log, int index)
{
    struct phrase p = {""};

    for (int i = index + 1; i <= log.last; i++) {
        phrase_add(&p, "%d%s", log.term[i], i < log.last ? "," : "");
    }
    return p;
}

static struct phrase line_of_message(const struct message *m)
{
    const struct phrase sender = phrase_of("from=%d term=%d", m->from, m->term);
    const int last = m->log.last, prev = m->prev_log_index;

    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        return phrase_of("request-vote %s last=%d,%d", sender.text, last,
                         m->log.term[last]);
    case RAFT_REQUEST_VOTE_RESULT:
        return phrase_of("vote %s%s", sender.text,
                         m->vote_granted ? "" : " refused");
    case RAFT_APPEND_ENTRIES:
        return phrase_of("append %s prev=%d,%d entries=%s commit=%d",
                         sender.text, prev, m->log.term[prev],
                         terms_after(m->log, prev).text, m->leader_commit);
    case RAFT_APPEND_ENTRIES_RESULT:
        return phrase_of(m->success ? "success %s match=%d"
                                    : "failure %s prev=%d",
                         sender.text, m->index);
    case RAFT_INSTALL_SNAPSHOT:
        return phrase_of("chunk %s of=%d,%d offset=%d bytes=%d", sender.text,
                         last, m->log.term[last], m->done ? CHUNK_BYTES : 0,
                         CHUNK_BYTES);
    case RAFT_INSTALL_SNAPSHOT_RESULT:
        return phrase_of("snapshot-reply %s", sender.text);
    case RAFT_TIMEOUT_NOW:
        break;
    }
    return phrase_of("timeout-now %s", sender.text);
}

static struct phrase line_of(const struct input *in)
{
    if (in->type == RAFT_IN_MESSAGE) {
        return line_of_message(&in->message);
    }
    if (in->type == RAFT_IN_TICK) {
        return phrase_of("ticks %d", in->ticks);
    }
    if (in->type == RAFT_IN_SNAPSHOT_STORED) {
        return phrase_of("stored of=%d,%d", in->index, in->term);
    }
    return phrase_of("%s", in->type == RAFT_IN_PERSISTED ? "persisted"
                           : in->type == RAFT_IN_PROPOSE ? "put"
                           : in->type == RAFT_IN_APPLIED ? "applied"
                                                         : "taken");
}

void print_this_case(void)
{
    if (!this_case.is_unreported) {
        return;
    }
    this_case.is_unreported = false;
    report_print();
    report_line("To debug this case, paste it into a file in tests/core/ and "
                "test again:\n== %s_case\n%s\n",
                this_case.test_name, this_case.given.text);
    for (int i = 0; i < this_case.input_count; i++) {
        report_line("%s\n", line_of(&this_case.inputs[i]).text);
    }
    report_line("-> %s\n", this_case.expectation.text);
}

void replay_this_case(void)
{
    this_case.is_replayed = true;
    assert_true(core_script_input(&s1, this_case.given.text));
    for (int i = 0; i < this_case.input_count; i++) {
        assert_true(core_script_input(&s1, line_of(&this_case.inputs[i]).text));
    }
    print_this_case();
    core_script_expect(&s1, this_case.expectation.text, __FILE__, __LINE__);
    fail_msg("%s", "this case fails in the sweep, but not as a text test");
}
