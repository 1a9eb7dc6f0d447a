/**
 * @file
 * @brief Prefetches the fields and members that a pipeline uses in large collections.
 *
 * A command such as HGET or ZADD spends most of its time in a large collection waiting for memory. If a batch
 * has several such commands for one key, their elements are passed to blitzdb_collection_prefetch() before
 * the first command runs. That is only a hint, so the commands need not be valid or permitted.
 *
 * Most clients never send such batches. After a batch in which nothing was prefetched, a session skips the
 * search for a while.
 */
#ifndef BLITZDB_SERVER_ELEMENT_PREFETCH_H
#define BLITZDB_SERVER_ELEMENT_PREFETCH_H

#include "protocol/resp_batch.h"

struct bzs_session;

enum {
    BZS_PREFETCHED_ELEMENTS_MIN = 4, /**< Prefetching fewer elements of a key does not pay. */
    BZS_PREFETCH_PAUSE = 15,         /**< the batches that are skipped after one that gained nothing */
};

/** Prefetches the elements of a batch that the session is about to run. */
void bzs_prefetch_elements(struct bzs_session *session, const struct bzs_resp_batch *batch);

#endif
