/**
 * @file
 * @brief Runs an operation on some keys, and runs it again whenever a key is ready, until the wait ends.
 *
 *     attempt --nothing--> join a queue for each key --> poll the keys --ready--> attempt --> leave
 *                                                          ^        |                |
 *                                                          +- sleep +<----nothing----+
 *
 * The keys are polled after joining, so that a write between the first attempt and joining the queues is not
 * missed.
 */
#ifndef BZD_WAIT_H
#define BZD_WAIT_H

#include "waiting/wait_queue.h"

/** The `ready_index` of the first attempt, which tries all keys. */
#define BZD_ANY_KEY SIZE_MAX

/** A pop or a read that may have to wait. The caller embeds it as the first member of a larger structure. */
struct bzd_operation {
    blitzdb *db;
    size_t key_count;
    /**
     * Tries the operation without waiting. `ready_index` is the index of a key that is ready, or
     * ::BZD_ANY_KEY. Returns TIMED_OUT if there was nothing to pop or read.
     */
    blitzdb_status (*attempt)(struct bzd_operation *operation, size_t ready_index);
    /** Returns the condition to wait for on the key with this index. It is called after the first attempt. */
    struct bzd_wait_condition (*condition)(const struct bzd_operation *operation, size_t index);
};

/** Checks the options, which may be NULL, and runs an operation whose handle and keys were checked. */
blitzdb_status bzd_wait_run(struct bzd_operation *operation, const blitzdb_wait *given);

#endif
