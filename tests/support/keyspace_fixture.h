/**
 * @file
 * @brief A database with all 1,024 keyspaces and counted slots, on the simulated disk of db_fixture.h.
 */
#ifndef BLITZDB_TESTS_KEYSPACE_FIXTURE_H
#define BLITZDB_TESTS_KEYSPACE_FIXTURE_H

#include "db_fixture.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)

static inline blitzdb_options wide_options(void) {
    blitzdb_options options = fixture_options();
    options.keyspaces = BLITZDB_KEYSPACES_MAX;
    options.flags = BLITZDB_OPEN_COUNT_SLOTS;
    return options;
}

static inline void wide_open(void) {
    disk = mem_env_create(1);
    const blitzdb_options options = wide_options();
    db = fixture_open_with(&options);
}

static inline void wide_reopen(void) {
    const blitzdb_options options = wide_options();
    fixture_reopen(&options);
}

static inline blitzdb *keyspace_of(blitzdb *handle, unsigned number) {
    OK(blitzdb_keyspace(handle, number, &handle));
    return handle;
}

static inline blitzdb *in(unsigned number) {
    return keyspace_of(db, number);
}

/** Sets the keys "key:0" and following. A `ttl_ms` of 0 means no expiry. */
static inline void fill_keys(blitzdb *handle, int count, int64_t ttl_ms) {
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    blitzdb_status status = BLITZDB_OK;
    options.ttl_ms = ttl_ms;
    for (int i = 0; i < count && status == BLITZDB_OK; i++) {
        char key[16];
        status = blitzdb_set_with(handle, key, (size_t)snprintf(key, sizeof key, "key:%d", i), "value", 5,
                                  &options);
    }
    OK(status);
}

static inline blitzdb_stats_info read_stats(void) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    OK(blitzdb_stats(db, &stats));
    return stats;
}

/** Calls blitzdb_pump() until it has nothing more to do. */
static inline void pump_all(blitzdb *handle) {
    enum { ROUNDS_MAX = 20000 };
    uint32_t next_ms = 0;
    for (int round = 0; round < ROUNDS_MAX && next_ms == 0; round++)
        OK(blitzdb_pump(handle, &next_ms));
    cr_assert_neq(next_ms, 0, "the upkeep never rests");
}

static inline uint64_t keys_in_all_slots(blitzdb *handle) {
    uint64_t sum = 0, keys = 0;
    for (unsigned slot = 0; slot < BLITZDB_SLOTS && blitzdb_count_slot(handle, slot, &keys) == BLITZDB_OK;
         slot++)
        sum += keys;
    return sum;
}

#endif
