/**
 * @file
 * @brief Finds out whether a stream can serve a blocked client, without running the client's command.
 */
#ifndef BLITZDB_SERVER_READY_STREAMS_H
#define BLITZDB_SERVER_READY_STREAMS_H

#include "blocking/queues/blocked_clients.h"

/** Returns the number of entries after an ID, or 0 if the key holds no stream. */
uint64_t bzs_stream_count_after(blitzdb *db, struct bzs_slice key, blitzdb_stream_id after);

/** Gets the last ID delivered to a consumer group. Returns false if the stream or group does not exist. */
bool bzs_stream_last_delivered(blitzdb *db, struct bzs_slice key, struct bzs_slice group,
                               blitzdb_stream_id *after_out);

/** Returns true if the client would get a reply, because there are new entries or its group is gone. */
bool bzs_stream_is_ready(blitzdb *db, const struct bzs_key_queue_entry *entry);

/** Returns true if two clients in the same queue wait for the same entries. */
bool bzs_stream_waits_are_equal(const struct bzs_key_queue_entry *a, const struct bzs_key_queue_entry *b);

#endif
