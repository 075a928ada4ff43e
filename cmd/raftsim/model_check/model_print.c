/* SPDX-License-Identifier: MIT
 *
 * model_print.c - prints a model's bounds and options. */
#include "cmd/raftsim/model_check/model.h"
#include "cmd/raftsim/scenario/struct_fields.h"

void explore_print_set(uint8_t set, FILE *out)
{
    const char *before = "";

    for (unsigned i = 0; i < EXPLORE_SERVERS; i++) {
        if ((set >> i & 1) != 0) {
            fprintf(out, "%sS%u", before, i + 1);
            before = ",";
        }
    }
}

/* Prints the model's initial members, followed by the members after each
 * membership change, as in "S1,S2>S1,S2,S3". */
static void print_members(const struct explore_model *model, FILE *out)
{
    const struct raft_config first = explore_initial_config(model);
    uint8_t set = 0;

    for (size_t slot = 0; slot < first.member_count; slot++) {
        set |= (uint8_t)(1u << (first.members[slot].id - 1));
    }
    explore_print_set(set, out);
    for (size_t i = 0; i < EXPLORE_MAX_CHANGES && model->changes[i] != 0; i++) {
        fputc('>', out);
        explore_print_set(model->changes[i], out);
    }
}

void explore_print_bounds(const struct explore_model *model, FILE *out)
{
    struct raft_options others = model->options;

    others.max_batch_entries = 0;
    fprintf(out,
            "terms=%u entries=%u crashes=%u duplicates=%u heartbeats=%u "
            "reads=%u in_flight=%u snapshots=%u%s disk=%s members=",
            model->terms, model->entries, model->crashes, model->duplicates,
            model->heartbeats, model->reads, model->in_flight, model->snapshots,
            model->two_chunks ? ",in-pieces" : "",
            model->disk_events ? "by-event" : "at-once");
    print_members(model, out);
    if (model->damages > 0) {
        fprintf(out, " damages=%u%s", model->damages,
                model->read_errors ? ",read-errors" : "");
    }
    fputs(" batch=", out);
    if (model->options.max_batch_entries == 0) {
        fputs("none", out);
    } else {
        fprintf(out, "%u", model->options.max_batch_entries);
    }
    fputs(" options=paper", out);
    fields_print_options(out, &others, ",");
}

/* If the model checker sends each snapshot in two chunks, the simulator must do
 * so too when it replays a counterexample. The simulator's snapshots are 61 to
 * 120 bytes long, so this chunk size splits them in two. */
enum { PLAYER_CHUNK_BYTES = 60 };

void explore_print_options(const struct explore_model *model, FILE *out)
{
    const struct raft_settings settings = explore_settings(model, 1);
    const size_t member_count = explore_initial_config(model).member_count;

    fprintf(out, "paper election=%u..%u heartbeat=%u",
            settings.election_ticks_min, settings.election_ticks_max,
            settings.heartbeat_ticks);
    if (explore_changes_members(model)) {
        fputs(" config=log", out);
    }
    if (member_count < explore_server_count(model)) {
        fprintf(out, " members=%zu", member_count);
    }
    if (model->two_chunks) {
        fprintf(out, " piece_bytes=%d", PLAYER_CHUNK_BYTES);
    }
    fields_print_options(out, &model->options, " ");
}
