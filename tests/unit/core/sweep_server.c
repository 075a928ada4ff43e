/* SPDX-License-Identifier: MIT
 *
 * sweep_server.c - feeds inputs to S1, and observes its state. It calls
 * raft_step() directly, because when() describes each input in words, which is
 * too slow for a million cases.
 */
#include "tests/unit/core/sweep_internal.h"

struct state old, now;
struct test_server s1;

static struct raft old_core;
static int setup_inputs; /* their number, or MAX_INPUTS during the setup */
static bool is_broken;   /* after an error or a failed assertion */
static bool is_in_step;
static sigjmp_buf end_of_step;

/* ---- The state ----------------------------------------------------------- */

static void observe(const struct raft *r)
{
    now.role = r->role;
    now.current_term = (int)r->current_term;
    now.voted_for = (int)r->voted_for;
    now.commit_index = (int)r->commit_index;
    now.timer = (int)r->election_ticks_left;
    now.compacted = (int)r->log.base_index;
    now.log.last = now.compacted + (int)r->log.count;
    assert_in_range(now.log.last, now.compacted, T_COUNT(now.log.term) - 1);
    now.log.term[now.compacted] = (int)r->log.base_term;
    for (int i = now.compacted; i < now.log.last; i++) {
        now.log.term[i + 1] = (int)r->log.entries[i - now.compacted].term;
    }
    for (int id = 1; id <= MAX_SERVERS; id++) {
        now.next_index[id] = (int)r->next_index[id - 1];
        now.match_index[id] = (int)r->match_index[id - 1];
    }
}

void then_log(struct log log)
{
    const int base = now.compacted < log.last ? now.compacted : log.last;
    bool is_same = now.log.last == log.last;

    for (int i = base; i <= log.last; i++) {
        is_same = is_same && now.log.term[i] == log.term[i];
    }
    if (!is_same && base == 0) {
        then(false, "log=%s", terms_after(log, 0).text);
    } else if (!is_same) {
        then(false, "log=(%d,%d)%s", base, log.term[base],
             terms_after(log, base).text);
    }
}

static void copy_core(struct raft *to, const struct raft *from)
{
    raft_log_destroy(&to->log);
    *to = *from;
    to->log = (struct raft_log){.base_index = from->log.base_index,
                                .base_term = from->log.base_term,
                                .base_bytes = from->log.base_bytes};
    assert_int_equal(
        raft_log_reserve(&to->log, from->log.entries, from->log.count), 0);
    for (size_t i = 0; i < from->log.count; i++) {
        to->log.marks[i] = from->log.marks[i];
    }
    to->log.count = from->log.count;
    to->log.reserved_count = 0;
}

void save_old_state(void)
{
    only_if(!is_broken);
    copy_core(&old_core, s1.raft);
    old = now;
    setup_inputs = this_case.input_count;
}

/* The next input restores the core, since most cases are skipped before it. */
void return_to_old_state(void)
{
    now = old;
    is_broken = false;
    this_case.input_count = setup_inputs;
}

/* ---- One step ------------------------------------------------------------ */

void check_every_assertion(void)
{
    this_case.checks_every_assertion = true;
}

void sweep_on_panic(const char *what, const char *file, int line)
{
    if (is_in_step) {
        siglongjmp(end_of_step, 1);
    }
    print_this_case();
    report_failure(
        "the core's assertions hold",
        phrase_of("an assertion fails at %s:%d: %s", file, line, what).text);
}

static bool step_succeeds(const struct input *in)
{
    static struct raft_input converted; /* s1.effects may point into it */

    converted = core_input(in);
    if (sigsetjmp(end_of_step, 0) != 0) {
        return false;
    }
    return raft_step(s1.raft, &converted, &s1.effects) == RAFT_OK;
}

void feed_input(struct input in)
{
    const bool is_first = this_case.input_count == setup_inputs;
    const bool is_shared = this_case.input_count < setup_inputs ||
                           (is_first && in.type == RAFT_IN_MESSAGE);

    only_if(!is_broken);
    if (is_first) {
        copy_core(s1.raft, &old_core);
    }
    assert_true(this_case.input_count < MAX_INPUTS);
    this_case.inputs[this_case.input_count++] = in;
    is_in_step = true;
    is_broken = !step_succeeds(&in);
    is_in_step = false;
    if (!is_shared || this_case.checks_every_assertion) {
        then(!is_broken, "ok");
    }
    observe(s1.raft);
}

/* ---- Inputs -------------------------------------------------------------- */

void given_disk(int server_count, int term, int voted_for, struct log log)
{
    const struct phrase terms = terms_after(log, 0);

    this_case.given = phrase_of("given voters=%d term=%d vote=%d log=%s",
                                server_count, term, voted_for, terms.text);
    this_case.input_count = 0;
    setup_inputs = MAX_INPUTS;
    is_broken = is_in_step = false;
    given(&s1, &(struct given){.voter_count = (size_t)server_count,
                               .current_term = (raft_term)term,
                               .voted_for = (raft_server_id)voted_for,
                               .log_terms = terms.text});
    observe(s1.raft);
}

void receive(struct message m)
{
    feed_input((struct input){RAFT_IN_MESSAGE, .message = m});
}

void pass_ticks(int ticks)
{
    feed_input((struct input){RAFT_IN_TICK, .ticks = ticks});
}

void finish_storing(struct log log)
{
    feed_input((struct input){RAFT_IN_SNAPSHOT_STORED, .index = log.last,
                              .term = log.term[log.last]});
}
