/**
 * @file
 * @brief What the tests of the calls on bitmaps, HyperLogLogs and other strings share.
 */
#ifndef BLITZDB_TESTS_STRING_FIXTURE_H
#define BLITZDB_TESTS_STRING_FIXTURE_H

#include "db_fixture.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)
#define T(text) text, strlen(text)

static inline uint64_t log_position(void) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    OK(blitzdb_stats(db, &stats));
    return stats.log_position;
}

/** Returns a checksum of a string, or 0 if the key is absent. */
static inline uint32_t checksum_of(blitzdb *handle, const char *key) {
    void *value;
    size_t size;
    if (exists_text(handle, key) == BLITZDB_NOT_FOUND)
        return 0;
    OK(blitzdb_get_alloc(handle, T(key), &value, &size));
    uint32_t checksum = blitzdb_crc32c(1, value, size);
    blitzdb_free(db, value);
    return checksum;
}

/** Reopens the database, and checks that the log restores the key. */
static inline void assert_recovers(const char *key) {
    const blitzdb_options options = fixture_options();
    const uint32_t before = checksum_of(db, key);
    fixture_reopen(&options);
    cr_assert_eq(checksum_of(db, key), before);
}

/** Makes a write to "k" in a transaction while each allocation fails in turn. After a failed write, the
 * commit must change nothing. */
static inline void assert_fails_cleanly(blitzdb_status (*write)(blitzdb *handle)) {
    const uint32_t before = checksum_of(db, "k");
    const uint64_t position = log_position();
    for (uint64_t nth = 1;; nth++) {
        blitzdb_txn *txn;
        blitzdb *handle;
        OK(blitzdb_txn_begin(db, &(blitzdb_key){"k", 1, 0}, 1, &txn));
        OK(blitzdb_txn_handle(txn, 0, &handle));
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
        blitzdb_status status = write(handle);
        mem_env_disarm(disk);
        blitzdb_status committed = blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT);
        cr_assert(committed == BLITZDB_OK || committed == status);
        if (status == BLITZDB_OK) {
            cr_assert_gt(nth, 1);
            break;
        }
        cr_assert_eq(status, BLITZDB_NO_MEMORY);
        cr_assert_eq(checksum_of(db, "k"), before);
        cr_assert_eq(log_position(), position);
    }
    cr_assert_neq(checksum_of(db, "k"), before);
    assert_recovers("k");
}

#endif
