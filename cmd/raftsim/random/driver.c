/* SPDX-License-Identifier: MIT
 *
 * driver.c - applies each event of a random run to the cluster, and records it
 * as a scenario line. */
#include "cmd/raftsim/random/driver.h"

#include <stdarg.h>
#include <string.h>

#include "cmd/raftsim/scenario/struct_fields.h"
#include "raft/base/check.h"

typedef unsigned long long ull;

enum { MAX_COMMAND_BYTES = 96 };

/* Appends a line to the recorded scenario, if recording is on. */
__attribute__((format(printf, 2, 3))) static void
write_line(struct driver *driver, const char *format, ...)
{
    va_list values;

    if (driver->scenario_out == NULL) {
        return;
    }
    va_start(values, format);
    vfprintf(driver->scenario_out, format, values);
    va_end(values);
    fputc('\n', driver->scenario_out);
}

/* Formats a set of servers as a list such as "S1,S3". */
static void write_servers(char *words, size_t size, driver_server_set servers)
{
    size_t used = 0;

    words[0] = '\0';
    for (size_t i = 0; i < CLUSTER_MAX_SERVERS; i++) {
        if ((servers >> i & 1u) != 0) {
            used += (size_t)snprintf(words + used, size - used, "%sS%zu",
                                     used == 0 ? "" : ",", i + 1);
        }
    }
}

/* ---- Starting the cluster ------------------------------------------------ */

static void write_settings(FILE *scenario_out,
                           const struct cluster_settings *settings,
                           bool bootstrap_on_first_only)
{
    fprintf(scenario_out, "servers %zu\n", settings->server_count);
    fputs("options paper", scenario_out);
    fields_print_options(scenario_out, &settings->options, " ");
    fprintf(scenario_out, " seed=%llu election=%u..%u heartbeat=%u config=%s",
            (ull)settings->seed, settings->election_ticks_min,
            settings->election_ticks_max, settings->heartbeat_ticks,
            settings->config_in_log ? "log" : "outside");
    if (settings->config_in_log) {
        fprintf(scenario_out, " founder=%s",
                bootstrap_on_first_only ? "S1" : "*");
    }
    for (size_t i = 0; i < settings->server_count; i++) {
        if (settings->own_timeouts[i].min > 0) {
            fprintf(scenario_out, " S%zu.election=%u..%u", i + 1,
                    settings->own_timeouts[i].min,
                    settings->own_timeouts[i].max);
        }
    }
    if (settings->member_count > 0) {
        fprintf(scenario_out, " members=%zu", settings->member_count);
    }
    if (settings->chunk_bytes > 0) {
        fprintf(scenario_out, " piece_bytes=%u", settings->chunk_bytes);
    }
    fputc('\n', scenario_out);
}

void driver_start(struct driver *driver,
                  const struct cluster_settings *settings,
                  bool bootstrap_on_first_only,
                  const struct cluster_listener *listener)
{
    driver->cluster = cluster_create(settings);
    driver->cluster->listener = *listener;
    if (driver->scenario_out != NULL) {
        write_settings(driver->scenario_out, settings, bootstrap_on_first_only);
    }
    for (size_t i = 0; i < driver->cluster->first_config.member_count; i++) {
        if (settings->config_in_log && (i == 0 || !bootstrap_on_first_only)) {
            cluster_bootstrap(driver->cluster, i);
        }
    }
    for (size_t i = 0; i < settings->server_count; i++) {
        cluster_start(driver->cluster, i);
    }
}

void driver_mark(struct driver *driver, const char *name)
{
    write_line(driver, "mark %s", name);
}

/* ---- Time ---------------------------------------------------------------- */

void driver_tick(struct driver *driver, size_t server_index, uint32_t ticks)
{
    if (ticks == 1) {
        write_line(driver, "tick S%zu", server_index + 1);
    } else {
        write_line(driver, "tick S%zu %u at-once", server_index + 1, ticks);
    }
    (void)cluster_advance_time(driver->cluster, server_index, ticks);
}

/* ---- Clients ------------------------------------------------------------- */

static void write_put(struct driver *driver, size_t server_index,
                      const struct sim_put writes[], size_t count)
{
    FILE *scenario_out = driver->scenario_out;

    if (scenario_out == NULL) {
        return;
    }
    fprintf(scenario_out, "put S%zu", server_index + 1);
    for (size_t i = 0; i < count; i++) {
        const struct sim_put *write = &writes[i];

        if (write->pair == NULL) {
            fprintf(scenario_out, " %llx:begin", (ull)write->session);
        } else if (write->session == 0) {
            fprintf(scenario_out, " %s", write->pair);
        } else {
            fprintf(scenario_out, " %llx:%llu %s", (ull)write->session,
                    (ull)write->number, write->pair);
        }
    }
    fputc('\n', scenario_out);
}

enum raft_error driver_put(struct driver *driver, size_t server_index,
                           const struct sim_put writes[], size_t count,
                           raft_index *first_index, raft_term *term)
{
    uint8_t bytes[DRIVER_MAX_PAIRS][MAX_COMMAND_BYTES];
    struct raft_entry entries[DRIVER_MAX_PAIRS];

    raft_assert(count <= DRIVER_MAX_PAIRS);
    for (size_t i = 0; i < count; i++) {
        raft_assert(sim_put_bytes(&writes[i]) <= MAX_COMMAND_BYTES);
        entries[i] = sim_make_entry(&writes[i], bytes[i]);
    }
    write_put(driver, server_index, writes, count);
    return cluster_propose(driver->cluster, server_index, entries, count,
                           first_index, term);
}

enum raft_error driver_get(struct driver *driver, size_t server_index,
                           const char *key, enum raft_read_level level)
{
    write_line(driver, "get S%zu %s %s", server_index + 1, key,
               level == RAFT_READ_LEASE ? "lease" : "consistent");
    return cluster_read(driver->cluster, server_index, ++driver->last_read_id,
                        level);
}

enum raft_error driver_transfer(struct driver *driver, size_t server_index,
                                raft_server_id to)
{
    if (to == RAFT_NO_SERVER) {
        write_line(driver, "transfer S%zu", server_index + 1);
    } else {
        write_line(driver, "transfer S%zu S%llu", server_index + 1, (ull)to);
    }
    return cluster_transfer(driver->cluster, server_index, to);
}

/* ---- Messages ------------------------------------------------------------ */

/* Records a scenario command that delivers, drops or duplicates a message. For
 * example, "drop S1>S2 append nth=2" drops the second-oldest AppendEntries in
 * flight from S1 to S2. */
static void write_message(struct driver *driver, const char *verb,
                          size_t position)
{
    const struct sim_network *network = &driver->cluster->network;
    const struct raft_message *message = &network->in_flight[position]->message;
    const char *kind = sim_message_kind(message);
    unsigned nth = 1;

    if (driver->scenario_out == NULL) {
        return;
    }
    for (size_t i = 0; i < position; i++) {
        const struct raft_message *older = &network->in_flight[i]->message;

        if (older->from == message->from && older->to == message->to &&
            strcmp(sim_message_kind(older), kind) == 0) {
            nth++;
        }
    }
    write_line(driver, "%s S%llu>S%llu %s nth=%u", verb, (ull)message->from,
               (ull)message->to, kind, nth);
}

void driver_deliver(struct driver *driver, size_t message_position)
{
    write_message(driver, "deliver", message_position);
    (void)cluster_deliver(driver->cluster, message_position);
}

void driver_drop(struct driver *driver, size_t message_position)
{
    write_message(driver, "drop", message_position);
    sim_message_free(
        sim_network_take(&driver->cluster->network, message_position));
}

void driver_duplicate(struct driver *driver, size_t message_position)
{
    write_message(driver, "dup", message_position);
    (void)sim_network_duplicate(&driver->cluster->network, message_position);
}

/* ---- Links --------------------------------------------------------------- */

void driver_cut(struct driver *driver, driver_server_set from,
                driver_server_set to)
{
    const size_t count = driver->cluster->settings.server_count;
    char from_words[4 * CLUSTER_MAX_SERVERS];
    char to_words[4 * CLUSTER_MAX_SERVERS];

    write_servers(from_words, sizeof(from_words), from);
    write_servers(to_words, sizeof(to_words), to);
    write_line(driver, "cut %s>%s", from_words, to_words);
    for (size_t a = 0; a < count; a++) {
        for (size_t b = 0; b < count; b++) {
            if (a != b && (from >> a & 1u) != 0 && (to >> b & 1u) != 0) {
                sim_network_cut(&driver->cluster->network, a + 1, b + 1);
            }
        }
    }
}

void driver_heal(struct driver *driver)
{
    write_line(driver, "heal");
    sim_network_heal_all(&driver->cluster->network);
}

void driver_heal_link(struct driver *driver, size_t from, size_t to)
{
    write_line(driver, "heal S%zu>S%zu", from + 1, to + 1);
    sim_network_heal(&driver->cluster->network, from + 1, to + 1);
}

/* ---- Members and snapshots ----------------------------------------------- */

enum raft_error driver_change_membership(struct driver *driver,
                                         size_t server_index,
                                         driver_server_set members)
{
    raft_server_id ids[CLUSTER_MAX_SERVERS];
    char words[4 * CLUSTER_MAX_SERVERS];
    size_t count = 0;

    for (size_t i = 0; i < CLUSTER_MAX_SERVERS; i++) {
        if ((members >> i & 1u) != 0) {
            ids[count++] = i + 1;
        }
    }
    write_servers(words, sizeof(words), members);
    write_line(driver, "change S%zu %s", server_index + 1, words);
    return cluster_change_membership(driver->cluster, server_index,
                                     ++driver->last_change_id, ids, count);
}

enum raft_error driver_snapshot(struct driver *driver, size_t server_index)
{
    struct raft_snapshot meta;

    if (!raft_snapshot_now(
            raft_node_core(driver->cluster->servers[server_index].node),
            &meta)) {
        return RAFT_EINVALID;
    }
    write_line(driver, "snapshot S%zu", server_index + 1);
    return cluster_snapshot(driver->cluster, server_index);
}

enum raft_error driver_publish(struct driver *driver, size_t server_index)
{
    if (!sim_disk_can_publish(&driver->cluster->servers[server_index].disk)) {
        return RAFT_EINVALID;
    }
    write_line(driver, "publish S%zu", server_index + 1);
    return cluster_publish_snapshot(driver->cluster, server_index);
}

/* ---- Events that control the simulated disks and state machines ---------- */

/* Controls how long the server's disk writes take. If `manual` is true, each
 * write waits for driver_persist(). Otherwise it takes slow_ticks ticks. */
static void set_disk(struct driver *driver, size_t server_index, bool manual,
                     uint32_t slow_ticks)
{
    struct cluster_server *server = &driver->cluster->servers[server_index];

    server->manual_disk = manual;
    server->manual_snapshots = false;
    server->disk_slow_ticks = slow_ticks;
    /* When switching to a disk without delay, also complete the disk writes
     * that are still pending. */
    if (!manual && slow_ticks == 0 && server->node != NULL) {
        (void)cluster_persist(driver->cluster, server_index,
                              server->disk.write_count);
    }
}

void driver_disk_immediate(struct driver *driver, size_t server_index)
{
    write_line(driver, "disk S%zu at-once", server_index + 1);
    set_disk(driver, server_index, false, 0);
}

void driver_disk_manual(struct driver *driver, size_t server_index)
{
    write_line(driver, "disk S%zu by-hand", server_index + 1);
    set_disk(driver, server_index, true, 0);
}

void driver_snapshots_manual(struct driver *driver, size_t server_index)
{
    write_line(driver, "disk S%zu snapshots-by-hand", server_index + 1);
    set_disk(driver, server_index, false, 0);
    driver->cluster->servers[server_index].manual_snapshots = true;
}

void driver_disk_slow(struct driver *driver, size_t server_index,
                      uint32_t ticks)
{
    write_line(driver, "disk S%zu slow=%u", server_index + 1, ticks);
    set_disk(driver, server_index, false, ticks);
}

void driver_disk_fails(struct driver *driver, size_t server_index)
{
    write_line(driver, "disk S%zu fails", server_index + 1);
    driver->cluster->servers[server_index].disk.fails = true;
}

void driver_persist(struct driver *driver, size_t server_index, size_t count)
{
    write_line(driver, "persist S%zu %zu", server_index + 1, count);
    (void)cluster_persist(driver->cluster, server_index, count);
}

void driver_apply_immediate(struct driver *driver, size_t server_index)
{
    write_line(driver, "machine S%zu at-once", server_index + 1);
    driver->cluster->servers[server_index].manual_apply = false;
    if (cluster_is_running(driver->cluster, server_index)) {
        (void)cluster_apply(driver->cluster, server_index);
    }
}

void driver_apply_manual(struct driver *driver, size_t server_index)
{
    write_line(driver, "machine S%zu by-hand", server_index + 1);
    driver->cluster->servers[server_index].manual_apply = true;
}

void driver_apply(struct driver *driver, size_t server_index)
{
    write_line(driver, "apply S%zu", server_index + 1);
    (void)cluster_apply(driver->cluster, server_index);
}

void driver_crash(struct driver *driver, size_t server_index,
                  const struct sim_torn_write *torn)
{
    if (torn == NULL) {
        write_line(driver, "crash S%zu", server_index + 1);
    } else if (torn->is_damaged) {
        write_line(driver, "crash S%zu damaged", server_index + 1);
    } else {
        write_line(driver, "crash S%zu torn=%zu,%zu,%zu", server_index + 1,
                   torn->writes, torn->entries, torn->hard_states);
    }
    cluster_crash(driver->cluster, server_index, torn);
}

void driver_restart(struct driver *driver, size_t server_index)
{
    write_line(driver, "restart S%zu", server_index + 1);
    (void)cluster_start(driver->cluster, server_index);
}

void driver_restart_with(struct driver *driver, size_t server_index,
                         struct cluster_timeouts timeouts)
{
    write_line(driver, "restart S%zu election=%u..%u", server_index + 1,
               timeouts.min, timeouts.max);
    driver->cluster->settings.own_timeouts[server_index] = timeouts;
    (void)cluster_start(driver->cluster, server_index);
}
