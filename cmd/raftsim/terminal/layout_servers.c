/* SPDX-License-Identifier: MIT
 *
 * layout_servers.c - draws the terminal UI's table of servers, with one row per
 * server for its role, term, vote, timer and log. Below the table come each
 * leader's replication progress and the cluster's configurations.
 */
#include <string.h>

#include "cmd/narrate/merge_lines.h"
#include "cmd/raftsim/terminal/layout.h"
#include "raft/base/numbers.h"

typedef unsigned long long ull;

enum {
    ROLE_COLUMN = 4,
    TERM_COLUMN = 9,
    VOTE_COLUMN = 15,
    TIMER_COLUMN = 20,
    COMMIT_COLUMN = 26,
    APPLIED_COLUMN = 33,
    /* The screen column at which the logs start in the table of servers. The
     * wide layout shows each server's commit index and last applied index
     * before its log. The narrow layout omits them. */
    NARROW_LOG_COLUMN = 30,
    WIDE_LOG_COLUMN = 45
};

/* ---- Logs ---------------------------------------------------------------- */

/* The layout of the log entries in the table of servers. An entry of term 4 is
 * drawn as "[4]", or as "[4 x=1]" with its command. One more character shows
 * whether the entry is new, committed or applied. */
struct cells {
    size_t column; /* The screen column of the first log entry shown. */
    size_t term_width;
    /* The width reserved in each log entry for the text after its term, such as
     * "x=1". */
    size_t text_width;
    bool has_commands;
    /* True if each server's commit index and last applied index are shown. */
    bool has_numbers;
    /* The range of log entries that is shown: `count` entries, starting at
     * index `first`. */
    raft_index first;
    size_t count;
    raft_index last; /* the highest log index on any server */
};

static size_t max_of(size_t a, size_t b)
{
    return a > b ? a : b;
}

/* Formats the text shown after a log entry's term: "n" for a no-op, or "c" for
 * a configuration. A client's write is shown, as in "x=4", only if
 * `has_commands` is true. */
static const char *entry_text(const struct server_state_entry *entry,
                              bool has_commands, char *text, size_t text_bytes)
{
    snprintf(text, text_bytes, "%s%.*s%s", has_commands ? " " : "",
             entry->mark == ' ' ? 0 : 1, &entry->mark,
             has_commands ? entry->command : "");
    return text;
}

/* Computes how many screen columns each log entry needs, from the widest term
 * and the widest text in any server's log. In a very long log, only the newest
 * entries are measured. */
static struct cells measure(const struct cluster_state *cluster_state,
                            bool has_commands)
{
    enum { MAX_ENTRIES = 400 };
    struct cells cells = {.term_width = 1, .has_commands = has_commands};
    char text[128];

    for (size_t i = 0; i < cluster_state->server_count; i++) {
        const struct server_state *server = &cluster_state->servers[i];

        cells.last = raft_max(cells.last, server->entry_count);
        for (raft_index k = server->entry_count;
             k > 0 && k + MAX_ENTRIES > server->entry_count; k--) {
            const struct server_state_entry *entry =
                server_state_entry(server, k);

            snprintf(text, sizeof(text), "%llu", (ull)entry->term);
            cells.term_width = max_of(cells.term_width, strlen(text));
            entry_text(entry, has_commands, text, sizeof(text));
            cells.text_width =
                max_of(cells.text_width, canvas_text_width(text));
        }
    }
    return cells;
}

static size_t cell_width(const struct cells *cells)
{
    return cells->term_width + cells->text_width + 3;
}

static size_t cells_that_fit(const struct cells *cells, size_t columns,
                             size_t from)
{
    return columns > from ? (columns - from) / cell_width(cells) : 0;
}

/* Chooses how to fit the servers' logs into `columns` screen columns. If space
 * is short, entries are drawn without their commands. If that is not enough,
 * the oldest entries are hidden.
 *
 * *shift is how many entries the user has scrolled back. It is reduced if it
 * goes past the first entry. */
static struct cells fit(const struct timeline *timeline, size_t columns,
                        size_t *shift)
{
    struct cells cells = measure(&timeline->now, true);
    const raft_index last =
        raft_max(cells.last, measure(&timeline->before, false).last);

    if (cells_that_fit(&cells, columns, NARROW_LOG_COLUMN) < last) {
        cells = measure(&timeline->now, false);
    }

    const size_t narrow = cells_that_fit(&cells, columns, NARROW_LOG_COLUMN);
    const size_t wide = cells_that_fit(&cells, columns, WIDE_LOG_COLUMN);

    cells.has_numbers = wide >= last || narrow < last;
    cells.count = cells.has_numbers ? wide : narrow;
    cells.column = cells.has_numbers ? WIDE_LOG_COLUMN : NARROW_LOG_COLUMN;
    if (last <= cells.count) {
        *shift = 0;
        cells.first = 1;
        return cells;
    }
    if (*shift > last - cells.count) {
        *shift = (size_t)(last - cells.count);
    }
    cells.first = last - cells.count + 1 - *shift;
    return cells;
}

static void put_header(struct canvas *canvas, const struct cells *cells)
{
    canvas_new_row(canvas);
    canvas_move_to(canvas, ROLE_COLUMN);
    canvas_text(canvas, CANVAS_DIM, "role  term vote timer");
    if (cells->has_numbers) {
        canvas_move_to(canvas, COMMIT_COLUMN);
        canvas_text(canvas, CANVAS_DIM, "commit applied");
    }
    canvas_move_to(canvas, cells->column - 4);
    canvas_text(canvas, CANVAS_DIM,
                cells->first > 1 ? "log" CANVAS_ELLIPSIS : "log");
    for (size_t i = 0; i < cells->count && cells->first + i <= cells->last;
         i++) {
        const size_t end =
            cells->column + i * cell_width(cells) + 1 + cells->term_width;
        char text[32];
        const int length =
            snprintf(text, sizeof(text), "%llu", (ull)(cells->first + i));

        /* Label this column with its log index only if the number would not
         * touch the label to its left. */
        if (canvas->column + (size_t)length < end) {
            canvas_move_to(canvas, end - (size_t)length);
            canvas_text(canvas, CANVAS_DIM, text);
        }
    }
}

/* Returns the colour for a term; as in the paper's figures, terms differ in
 * colour. Plain blue is not used, because it is unreadable on black. */
static unsigned term_colour(raft_term term)
{
    static const unsigned colours[] = {CANVAS_CYAN,
                                       CANVAS_GREEN,
                                       CANVAS_YELLOW,
                                       CANVAS_MAGENTA,
                                       CANVAS_BRIGHT | CANVAS_BLUE,
                                       CANVAS_RED,
                                       CANVAS_BRIGHT | CANVAS_CYAN,
                                       CANVAS_BRIGHT | CANVAS_GREEN,
                                       CANVAS_BRIGHT | CANVAS_YELLOW,
                                       CANVAS_BRIGHT | CANVAS_MAGENTA,
                                       CANVAS_BRIGHT | CANVAS_RED};

    return colours[term % (sizeof(colours) / sizeof(colours[0]))];
}

static void put_mark(struct canvas *canvas, const struct server_state *before,
                     const struct server_state *after, raft_index index)
{
    const bool new_entry = server_state_entry_changed(before, after, index);

    if (index <= after->last_applied) {
        canvas_text(canvas,
                    index > before->last_applied ? CANVAS_REVERSE
                                                 : CANVAS_PLAIN,
                    CANVAS_CHECK);
    } else if (index <= after->commit_index) {
        canvas_text(
            canvas,
            index > before->commit_index ? CANVAS_REVERSE : CANVAS_PLAIN, "c");
    } else {
        canvas_text(canvas, CANVAS_PLAIN, new_entry ? "*" : " ");
    }
}

/* Draws one log entry. An entry of term 4 appears as "[4]" if it is on disk,
 * and as "(4)" if not. A compacted entry appears as "[s]". An entry that the
 * current event deleted appears as "x". */
static void put_entry(struct canvas *canvas, const struct cells *cells,
                      const struct server_state *before,
                      const struct server_state *after, raft_index index)
{
    const bool changed = server_state_entry_changed(before, after, index);
    const size_t start = canvas->column;
    char text[128];

    if (index > after->entry_count) {
        canvas_printf(canvas, CANVAS_DIM, " %*s", (int)cells->term_width, "x");
        return;
    }
    const struct server_state_entry *entry = server_state_entry(after, index);
    const unsigned style = entry->mark == 's'
                               ? CANVAS_DIM
                               : term_colour(entry->term) |
                                     (changed ? CANVAS_REVERSE : CANVAS_PLAIN);

    canvas_text(canvas, style, index <= after->durable_index ? "[" : "(");
    if (entry->mark == 's') {
        canvas_printf(canvas, style, "%*s", (int)cells->term_width, "s");
    } else {
        canvas_printf(
            canvas, style, "%*llu%s", (int)cells->term_width, (ull)entry->term,
            entry_text(entry, cells->has_commands, text, sizeof(text)));
    }
    while (canvas->column < start + cell_width(cells) - 2) {
        canvas_text(canvas, style, " ");
    }
    canvas_text(canvas, style, index <= after->durable_index ? "]" : ")");
    put_mark(canvas, before, after, index);
}

static void put_log(struct canvas *canvas, const struct cells *cells,
                    const struct server_state *before,
                    const struct server_state *after)
{
    const raft_index longer = raft_max(before->entry_count, after->entry_count);

    for (size_t i = 0; i < cells->count && cells->first + i <= longer; i++) {
        canvas_move_to(canvas, cells->column + i * cell_width(cells));
        put_entry(canvas, cells, before, after, cells->first + i);
    }
}

/* ---- One server's row ---------------------------------------------------- */

/* Draws a value right-aligned at column `end`. The value is in parentheses if
 * it is not yet on disk, and highlighted if it has changed. */
static void put_value(struct canvas *canvas, size_t end, const char *text,
                      bool durable, bool changed)
{
    char shown[48];
    size_t length;

    snprintf(shown, sizeof(shown), durable ? "%s" : "(%s)", text);
    length = strlen(shown);
    canvas_move_to(canvas, end > length ? end - length : 0);
    canvas_text(canvas, changed ? CANVAS_REVERSE : CANVAS_PLAIN, shown);
}

static void put_number(struct canvas *canvas, size_t end, uint64_t number,
                       bool durable, bool changed)
{
    char text[32];

    snprintf(text, sizeof(text), "%llu", (ull)number);
    put_value(canvas, end, text, durable, changed);
}

static void put_role(struct canvas *canvas, const struct server_state *server,
                     bool changed)
{
    static const struct {
        const char *letter;
        unsigned style;
    } roles[] = {[SERVER_ROLE_NOT_STARTED] = {"-", CANVAS_DIM},
                 [SERVER_ROLE_DOWN] = {"down", CANVAS_RED},
                 [SERVER_ROLE_FOLLOWER] = {"F", CANVAS_PLAIN},
                 [SERVER_ROLE_PRE_VOTING] = {"p", CANVAS_YELLOW},
                 [SERVER_ROLE_CANDIDATE] = {"C", CANVAS_YELLOW | CANVAS_BOLD},
                 [SERVER_ROLE_LEADER] = {"L", CANVAS_GREEN | CANVAS_BOLD}};

    canvas_move_to(canvas, ROLE_COLUMN);
    canvas_text(canvas,
                roles[server->role].style | (changed ? CANVAS_REVERSE : 0u),
                roles[server->role].letter);
}

static void put_state(struct canvas *canvas, const struct server_state *before,
                      const struct server_state *after, bool has_numbers)
{
    char vote[32] = "-";

    put_role(canvas, after, before->role != after->role);
    put_number(canvas, TERM_COLUMN + 5, after->current_term,
               after->term_is_durable,
               before->current_term != after->current_term);
    if (after->voted_for != RAFT_NO_SERVER) {
        snprintf(vote, sizeof(vote), "S%llu", (ull)after->voted_for);
    }
    put_value(canvas, VOTE_COLUMN + 4, vote, after->vote_is_durable,
              before->voted_for != after->voted_for);
    if (!server_state_is_running(after)) {
        return;
    }
    canvas_move_to(canvas, TIMER_COLUMN);
    canvas_printf(canvas, CANVAS_DIM, "%s%3u",
                  after->role == SERVER_ROLE_LEADER ? "hb" : "el",
                  (unsigned)after->ticks_left);
    if (has_numbers) {
        put_number(canvas, COMMIT_COLUMN + 6, after->commit_index, true,
                   before->commit_index != after->commit_index);
        put_number(canvas, APPLIED_COLUMN + 7, after->last_applied, true,
                   before->last_applied != after->last_applied);
    }
}

static void put_server(struct canvas *canvas, const struct cells *cells,
                       const struct server_state *before,
                       const struct server_state *after)
{
    canvas_new_row(canvas);
    canvas_text(canvas, CANVAS_BOLD,
                server_state_changed(before, after) ? "*" : " ");
    canvas_printf(canvas, CANVAS_BOLD, "S%llu", (ull)after->id);
    put_state(canvas, before, after, cells->has_numbers);
    put_log(canvas, cells, before, after);
}

/* ---- Drawing a leader's nextIndex and matchIndex ------------------------- */

static void put_indexes(struct canvas *canvas,
                        const struct server_state *before,
                        const struct server_state *after, bool next)
{
    canvas_text(canvas, CANVAS_DIM, next ? "next_index" : "match_index");
    for (size_t i = 0; i < after->peer_count; i++) {
        const struct server_state_peer *old = &before->peers[i];
        const struct server_state_peer *peer = &after->peers[i];
        const raft_index index = next ? peer->next_index : peer->match_index;
        const bool changed =
            i >= before->peer_count ||
            index != (next ? old->next_index : old->match_index);

        canvas_printf(canvas, CANVAS_PLAIN, " S%llu:", (ull)peer->id);
        canvas_printf(canvas, changed ? CANVAS_REVERSE : CANVAS_PLAIN, "%llu",
                      (ull)index);
    }
}

static void put_leader(struct canvas *canvas, const struct server_state *before,
                       const struct server_state *after)
{
    canvas_new_row(canvas);
    canvas_printf(canvas, CANVAS_BOLD, " S%llu", (ull)after->id);
    canvas_move_to(canvas, ROLE_COLUMN);
    put_indexes(canvas, before, after, false);
    if (canvas->column * 2 > canvas->columns) {
        canvas_new_row(canvas);
        canvas_move_to(canvas, ROLE_COLUMN);
    } else {
        canvas_text(canvas, CANVAS_PLAIN, "   ");
    }
    put_indexes(canvas, before, after, true);
}

/* ---- Configurations (section 6) ------------------------------------------ */

static bool is_same_config(const struct server_state *a,
                           const struct server_state *b)
{
    return strcmp(a->config, b->config) == 0 && a->voters == b->voters &&
           a->new_voters == b->new_voters;
}

/* Draws which servers use which configuration, such as "S1,S2 in C_old,new
 * (S1..S3 and S3..S5)". Draws nothing before the first membership change. */
static void put_configs(struct canvas *canvas, const struct cluster_state *now)
{
    server_set drawn = 0;

    for (size_t i = 0; i < now->server_count; i++) {
        const struct server_state *server = &now->servers[i];
        server_set servers = 0;
        char names[SERVER_SET_TEXT_BYTES];
        char old[SERVER_SET_TEXT_BYTES];
        char new[SERVER_SET_TEXT_BYTES];
        char text[4 * SERVER_SET_TEXT_BYTES];

        if (server->config[0] == '\0' || server_set_has(drawn, i)) {
            continue;
        }
        for (size_t k = i; k < now->server_count; k++) {
            servers |= is_same_config(server, &now->servers[k]) ? 1u << k : 0u;
        }
        snprintf(text, sizeof(text), "%s in %s (%s%s%s)",
                 server_set_text(servers, names), server->config,
                 server_set_text(server->voters, old),
                 server->new_voters != 0 ? " and " : "",
                 server_set_text(server->new_voters, new));
        if (drawn == 0 ||
            canvas->column + 3 + canvas_text_width(text) > canvas->columns) {
            canvas_new_row(canvas);
            canvas_move_to(canvas, 1);
        } else {
            canvas_text(canvas, CANVAS_PLAIN, "   ");
        }
        canvas_text(canvas, CANVAS_BOLD, text);
        drawn |= servers;
    }
}

size_t layout_draw_servers(struct canvas *canvas,
                           const struct timeline *timeline, size_t log_shift)
{
    const struct cluster_state *now = &timeline->now;
    size_t furthest = SIZE_MAX;
    const struct cells cells = fit(timeline, canvas->columns, &log_shift);

    (void)fit(timeline, canvas->columns, &furthest);
    put_header(canvas, &cells);
    for (size_t i = 0; i < now->server_count; i++) {
        put_server(canvas, &cells, &timeline->before.servers[i],
                   &now->servers[i]);
    }
    for (size_t i = 0; i < now->server_count; i++) {
        if (now->servers[i].peer_count > 0) {
            put_leader(canvas, &timeline->before.servers[i], &now->servers[i]);
        }
    }
    put_configs(canvas, now);
    return furthest;
}
