/**
 * @file
 * @brief Runs an operation on some keys, and runs it again whenever a key is ready, until the wait ends.
 *
 *     attempt --nothing--> join a queue for each key --> poll the keys --ready--> attempt --> leave
 *                                                          ^        |                |
 *                                                          +- sleep +<----nothing----+
 *
 * The poll after joining closes the gap between the first attempt and the first sleep.
 */
#ifndef BZD_WAIT_H
#define BZD_WAIT_H

#include "waiting/wait_queue.h"

/** The index that the first attempt gets: it tries all keys. */
#define BZD_ANY_KEY SIZE_MAX

/** A pop or a read that may have to wait. A caller puts it at the start of a structure of its own. */
struct bzd_operation {
    blitzdb *db;
    size_t key_count;
    /**
     * Tries the operation without waiting, because the key with this index is ready. Returns TIMED_OUT if
     * there was nothing.
     */
    blitzdb_status (*attempt)(struct bzd_operation *operation, size_t ready_index);
    /** Returns what is awaited under a key. It is called after the first attempt. */
    struct bzd_awaited (*awaited)(const struct bzd_operation *operation, size_t index);
};

/** Checks the options, which may be NULL, and runs an operation whose handle and keys were checked. */
blitzdb_status bzd_wait_run(struct bzd_operation *operation, const blitzdb_wait *given);

#endif
