/**
 * @file
 * @brief Whether a stream has something for those who wait for it, found out without running their commands.
 */
#ifndef BLITZDB_SERVER_READY_STREAMS_H
#define BLITZDB_SERVER_READY_STREAMS_H

#include "blocking/queues/blocked_clients.h"

/** Counts the entries behind an id; 0 if the key holds no stream. */
uint64_t bzs_stream_count_after(blitzdb *db, struct bzs_slice key, blitzdb_stream_id after);

/** Tells behind which id entries are new to a group; false if there is no such stream or group. */
bool bzs_stream_last_delivered(blitzdb *db, struct bzs_slice key, struct bzs_slice group,
                               blitzdb_stream_id *after_out);

/** True if a waiter would be answered: by entries, or by the end of its group. */
bool bzs_stream_is_ready(blitzdb *db, const struct bzs_key_queue_entry *entry);

/** True if two in one queue wait for the same. */
bool bzs_stream_waits_are_equal(const struct bzs_key_queue_entry *a, const struct bzs_key_queue_entry *b);

#endif
