/* SPDX-License-Identifier: MIT
 *
 * test_replica_layout.c - pins the layout of the library's public structs.
 *
 * Programs in other languages declare these structs themselves, as each test
 * does here. Never edit those copies: even a field added at the end breaks such
 * programs, so a new field needs a new struct and new functions. */
#include "tests/t.h"
#include "cmd/raftsim/trial.h"

typedef void (*function)(void);

/* Compares where a field starts and ends in the test's variables `now` and
 * `released`. */
#define SAME(field)                                                  \
    do {                                                             \
        t_u64_eq((char *)&now.field - (char *)&now,                  \
                 (char *)&released.field - (char *)&released);       \
        t_u64_eq((char *)(&now.field + 1) - (char *)&now,            \
                 (char *)(&released.field + 1) - (char *)&released); \
    } while (0)

TEST(replica_write_keeps_its_released_layout)
{
    struct replica_write now;
    struct {
        const void *bytes;
        size_t byte_count;
        uint64_t index;
        uint64_t time_us;
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(bytes);
    SAME(byte_count);
    SAME(index);
    SAME(time_us);
}

TEST(replica_machine_keeps_its_released_layout)
{
    struct replica_machine now;
    struct {
        size_t state_bytes;
        function apply;
        function save;
        function load;
        function clear;
        function hold;
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(state_bytes);
    SAME(apply);
    SAME(save);
    SAME(load);
    SAME(clear);
    SAME(hold);
}

TEST(replica_settings_keeps_its_released_layout)
{
    struct replica_settings now;
    struct {
        void *machine;
        char *directory;
        char *address;
        char *servers;
        char *name;
        char *http_address;
        void *http;
        uint32_t timeout_ms;
        uint64_t snapshot_log_bytes;
        bool quiet;
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(machine);
    SAME(directory);
    SAME(address);
    SAME(servers);
    SAME(name);
    SAME(http_address);
    SAME(http);
    SAME(timeout_ms);
    SAME(snapshot_log_bytes);
    SAME(quiet);
}

TEST(replica_options_keeps_its_released_layout)
{
    struct replica_options now;
    struct {
        uint32_t election_timeout_ms;
        char *listen_address;
        function log;
        void *context;
        char *machine_name;
        size_t max_outstanding_bytes;
        void *tls;
        char *tls_key_file;
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(election_timeout_ms);
    SAME(listen_address);
    SAME(log);
    SAME(context);
    SAME(machine_name);
    SAME(max_outstanding_bytes);
    SAME(tls);
    SAME(tls_key_file);
}

TEST(replica_error_keeps_its_released_layout)
{
    struct replica_error now;
    struct {
        int code;
        char message[512];
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(code);
    SAME(message);
}

TEST(replica_event_keeps_its_released_layout)
{
    struct replica_event now;
    struct {
        int type;
        void *tag;
        int result;
        struct replica_error error;
        char answer[1024];
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(type);
    SAME(tag);
    SAME(result);
    SAME(error);
    SAME(answer);
}

TEST(replica_status_keeps_its_released_layout)
{
    struct replica_status now;
    struct {
        bool leads;
        char leader[128];
        uint64_t applied;
        char waits_for[400];
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(leads);
    SAME(leader);
    SAME(applied);
    SAME(waits_for);
}

TEST(replica_member_keeps_its_released_layout)
{
    struct replica_member now;
    struct {
        char address[128];
        char name[64];
        bool is_self;
        bool leads;
        bool votes;
        bool is_connected;
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(address);
    SAME(name);
    SAME(is_self);
    SAME(leads);
    SAME(votes);
    SAME(is_connected);
}

TEST(replica_cluster_keeps_its_released_layout)
{
    struct replica_cluster now;
    struct {
        uint64_t term;
        size_t member_count;
        struct replica_member members[18];
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(term);
    SAME(member_count);
    SAME(members);
}

TEST(replica_contents_keeps_its_released_layout)
{
    struct replica_contents now;
    struct {
        void *state;
        uint64_t last_term;
        uint64_t last_index;
        char *skipped;
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(state);
    SAME(last_term);
    SAME(last_index);
    SAME(skipped);
}

TEST(trial_keeps_its_released_layout)
{
    struct trial now;
    struct {
        void *machine;
        function write;
        function wrong;
        function read;
    } released;

    t_u64_eq(sizeof now, sizeof released);
    SAME(machine);
    SAME(write);
    SAME(wrong);
    SAME(read);
}
