/**
 * @file
 * @brief A radix heap that orders list links by their deadlines. Adding and removing a link cannot fail, and
 * take constant time.
 *
 * A link is in the bucket of the highest bit in which its deadline differs from the current time. When the
 * earliest deadline of a bucket has come, the caller takes the whole bucket, and puts back the links that are
 * not due yet. They go to lower buckets, so a link is taken at most once for each bit of its timeout.
 *
 * bzs_link_remove() removes a link from the heap. There are no locks.
 */
#ifndef BLITZDB_SERVER_DEADLINES_H
#define BLITZDB_SERVER_DEADLINES_H

#include <stdint.h>

#include "base/link.h"

enum { BZS_DEADLINE_BUCKETS = 64 };

struct bzs_deadlines {
    /** A lower bound on all deadlines. It may stem from a link that has since been removed. */
    int64_t earliest_ms;
    struct {
        struct bzs_link links;
        int64_t earliest_ms;
    } buckets[BZS_DEADLINE_BUCKETS];
};

void bzs_deadlines_init(struct bzs_deadlines *deadlines);

/** Moves a link into the heap. A link with the deadline INT64_MAX is never due. */
void bzs_deadlines_add(struct bzs_deadlines *deadlines, struct bzs_link *link, int64_t until_ms,
                       int64_t now_ms);

/**
 * Moves all links that are due to the list `taken`, together with the other links of their buckets. Passing
 * INT64_MAX as the time takes every link.
 */
void bzs_deadlines_take(struct bzs_deadlines *deadlines, int64_t now_ms, struct bzs_link *taken);

#endif
