/**
 * @file
 * @brief The queue of the calls that wait for the same condition on one key, in the order of their arrival.
 *
 * A queue is one watch in the shard of its key (store/watch.h), and the shard's write lock guards it. A write
 * to the key wakes only the first waiter. When that waiter leaves, it wakes the next one if the key is still
 * ready. So a write costs the same whether one call waits or a thousand.
 *
 * The invariant: while the key is ready, the first waiter has `is_due` set or is running its operation on the
 * key.
 */
#ifndef BZD_WAIT_QUEUE_H
#define BZD_WAIT_QUEUE_H

#include "write/core.h"

/** The condition that a call waits for on one key. Calls that wait for equal conditions share a queue. */
struct bzd_wait_condition {
    struct bzd_slice key;
    /**
     * Returns true if the call has to try again. It runs under the shard's lock. If the key does not exist,
     * `value` is empty.
     */
    bool (*is_ready)(const struct bzd_wait_condition *condition, const struct bzd_value *value);
    struct bzd_slice group;  /**< the consumer group, for `is_ready` */
    blitzdb_stream_id after; /**< the last entry that was read, for `is_ready` */
};

/** The entry of one call in one queue. The call owns the entry, and fills in the first four fields. */
struct bzd_waiter {
    struct bzd_wait_condition condition;
    const blitzdb *db;
    struct bzd_event *event;      /**< wakes the call */
    uint64_t ticket;              /**< orders the calls by arrival */
    struct bzd_wait_queue *queue; /**< NULL while the waiter is in no queue */
    struct bzd_waiter *previous, *next;
    _Atomic bool is_due; /**< the key has to be examined */
};

/** Joins the queue, and creates it if necessary. After NO_MEMORY the waiter is in no queue. */
blitzdb_status bzd_wait_queue_join(struct bzd_waiter *waiter);

/**
 * Sets `*is_ready_out` to true if the waiter is first in its queue and its key is ready. If keyspaces have
 * been swapped, it moves the waiter to the key's new queue, which may fail with NO_MEMORY.
 */
blitzdb_status bzd_wait_queue_poll(struct bzd_waiter *waiter, bool *is_ready_out);

/** Leaves the queue, if the waiter is in one, and wakes the next waiter if necessary. */
void bzd_wait_queue_leave(struct bzd_waiter *waiter);

#endif
