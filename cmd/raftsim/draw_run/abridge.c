/* SPDX-License-Identifier: MIT
 *
 * abridge.c - removes from a recording what does not help to find a bug. */
#include "cmd/raftsim/draw_run/abridge.h"

#include <string.h>

#include "cmd/raftsim/scenario/sim_text.h"

enum {
    MAX_SHOWN_EVENTS = 40,
    /* A long event keeps this many of its first and last messages. */
    FIRST_MESSAGES = 36,
    LAST_MESSAGES = 12,
    /* A message is a repetition if it equals one of this many on its link. */
    REMEMBERED_MESSAGES = 4,
    /* A run with more events was neither written by hand nor shortened. */
    MAX_CHOSEN_EVENTS = 300
};

struct abridger {
    struct recording *recording;
    bool *is_dropped; /* for each sim_event */
    size_t *sent_at;  /* maps a message's number to its SIM_SENT event */
};

static void drop_all(struct abridger *a, enum sim_event_type what, size_t from,
                     size_t end)
{
    for (size_t i = from; i < end; i++) {
        if (a->recording->sim_events[i].what == what) {
            a->is_dropped[i] = true;
        }
    }
}

/* ---- Messages that say nothing new --------------------------------------- */

struct link {
    const char *recent[REMEMBERED_MESSAGES];
    size_t count;
    uint64_t read_round;
};

/* Returns true if the message is neither an idle heartbeat nor a repetition,
 * and remembers it. */
static bool is_new(struct recording *recording, struct link *link,
                   const struct sim_event *sent)
{
    const uint64_t round = sim_message_read_round(sent->message);

    if (sent->is_idle_heartbeat && round == link->read_round) {
        return false;
    }
    const char *text = recording_message_text(recording, sent->message);

    for (size_t i = 0; i < link->count && i < REMEMBERED_MESSAGES; i++) {
        if (strcmp(link->recent[i], text) == 0) {
            return false;
        }
    }
    link->recent[link->count++ % REMEMBERED_MESSAGES] = text;
    link->read_round = round;
    return true;
}

static void drop_old_news(struct abridger *a)
{
    enum { IDS = SIM_MAX_SERVER_ID + 1 };
    struct recording *recording = a->recording;
    struct link links[CLUSTER_MAX_SERVERS][IDS] = {0};

    for (size_t i = 0; i < recording->sim_event_count; i++) {
        const struct sim_event *sent = &recording->sim_events[i];

        if (sent->what == SIM_SENT) {
            a->sent_at[sent->number] = i;
            a->is_dropped[i] = !is_new(
                recording, &links[sent->server_index][sent->message->to], sent);
        }
    }
}

/* ---- Messages that have an effect after all ------------------------------ */

static bool handles_chosen_messages(const struct recording_event *event)
{
    const enum scenario_verb verb = event->event->verb;

    return verb == SCENARIO_DELIVER || verb == SCENARIO_DROP;
}

static bool only_passes_time(const struct recording_event *event)
{
    const enum scenario_verb verb = event->event->verb;

    return verb == SCENARIO_TICK || verb == SCENARIO_RUN ||
           verb == SCENARIO_UNTIL;
}

static bool is_effect(const struct abridger *a, size_t i)
{
    const struct sim_event *sim_event = &a->recording->sim_events[i];

    if (sim_event->what == SIM_STEPPED) {
        return sim_event->state != NULL;
    }
    if (sim_event->what == SIM_CLIENT_RESULT) {
        /* A write's result is reported only at the end of an event. */
        return sim_event->answer->verb != SCENARIO_PUT;
    }
    return !a->is_dropped[sim_event->what == SIM_RECEIVED
                              ? a->sent_at[sim_event->number]
                              : i];
}

/* Keeps each message whose arrival has an effect, and drops the steps that have
 * none. It goes backwards, so that a reply that is kept also keeps its
 * request. */
static void keep_causes(struct abridger *a, const struct recording_event *event)
{
    const bool keeps_all = handles_chosen_messages(event) &&
                           a->recording->event_count <= MAX_CHOSEN_EVENTS;
    /* The last input before a violation is its cause. */
    bool has_effect =
        a->recording->violated &&
        event == &a->recording->events[a->recording->event_count - 1];
    size_t end = event->first + event->count;

    for (size_t i = end; i-- > event->first;) {
        const struct sim_event *input = &a->recording->sim_events[i];
        const bool is_message = input->what == SIM_RECEIVED;

        has_effect = has_effect || keeps_all || is_effect(a, i);
        if (!is_message && !input->is_spontaneous && i > event->first) {
            continue;
        }
        if (is_message && has_effect) {
            a->is_dropped[a->sent_at[input->number]] = false;
        } else if (!has_effect && (is_message || only_passes_time(event))) {
            drop_all(a, SIM_STEPPED, i, end);
        }
        has_effect = false;
        end = i;
    }
}

/* ---- Long events and long runs ------------------------------------------- */

static bool is_kept_message(const struct abridger *a, size_t i)
{
    return a->recording->sim_events[i].what == SIM_SENT && !a->is_dropped[i];
}

static void drop_middle(struct abridger *a, const struct recording_event *event)
{
    size_t from = event->first;
    size_t end = event->first + event->count;

    for (size_t kept = 0; from < end && kept < FIRST_MESSAGES; from++) {
        kept += is_kept_message(a, from);
    }
    for (size_t kept = 0; from < end && kept < LAST_MESSAGES; end--) {
        kept += is_kept_message(a, end - 1);
    }
    /* The steps tell how the last state came about, so they stay unless the
     * event goes on and on, as when one election follows another. */
    size_t middle_count = 0;

    for (size_t i = from; i < end; i++) {
        middle_count += is_kept_message(a, i);
    }
    if (middle_count > FIRST_MESSAGES) {
        drop_all(a, SIM_STEPPED, from, end);
    }
    drop_all(a, SIM_SENT, from, end);
}

/* Replaces what was dropped with steps that do nothing. Returns true if
 * anything else is left of the event. */
static bool erase_dropped(struct abridger *a, struct recording_event *event)
{
    bool has_content = false;

    for (size_t i = event->first; i < event->first + event->count; i++) {
        struct sim_event *sim_event = &a->recording->sim_events[i];
        const bool arrives = sim_event->what == SIM_RECEIVED;

        if (!a->is_dropped[arrives ? a->sent_at[sim_event->number] : i]) {
            has_content = true;
            continue;
        }
        if (sim_event->what == SIM_SENT) {
            event->omitted_count += !sim_event->is_idle_heartbeat;
            if (sim_event->number > 0) { /* do not list it as in flight */
                a->recording->messages[sim_event->number - 1].gone = 1;
            }
        }
        *sim_event = (struct sim_event){.what = SIM_STEPPED};
    }
    return has_content;
}

static size_t hide_beginning(struct recording *recording)
{
    size_t first = recording->event_count;

    for (size_t shown = 0; first > 0 && shown < MAX_SHOWN_EVENTS; first--) {
        const struct recording_event *event = &recording->events[first - 1];

        shown += !event->is_hidden && event->event->verb != SCENARIO_EXPECT;
    }
    for (size_t i = 0; i < first; i++) {
        recording->events[i].is_hidden = true;
    }
    return first;
}

size_t abridge_recording(struct recording *recording)
{
    struct abridger a = {
        .recording = recording,
        .is_dropped = arena_calloc(&recording->arena,
                                   recording->sim_event_count, sizeof(bool)),
        .sent_at = arena_calloc(&recording->arena, recording->message_count + 1,
                                sizeof(size_t))};

    drop_old_news(&a);
    for (size_t i = recording->event_count; i-- > 0;) {
        keep_causes(&a, &recording->events[i]);
    }
    for (size_t i = 0; i < recording->event_count; i++) {
        struct recording_event *event = &recording->events[i];

        drop_middle(&a, event);
        /* In a short run, even a tick without effect is there for a reason. */
        const bool is_idle =
            !erase_dropped(&a, event) &&
            recording->event_count > MAX_CHOSEN_EVENTS &&
            (only_passes_time(event) || handles_chosen_messages(event));
        /* An ignored failure would look like an expectation that holds. */
        const bool is_unchecked = event->event->verb == SCENARIO_EXPECT &&
                                  recording->scenario->continues_on_failure;

        event->is_hidden =
            (is_idle || is_unchecked) && i + 1 < recording->event_count;
    }
    return hide_beginning(recording);
}
