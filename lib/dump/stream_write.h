/**
 * @file
 * @brief Writes a stream in RDB, as stream_read.h lays it out.
 */
#ifndef BLITZDB_SERVER_RDB_STREAM_WRITE_H
#define BLITZDB_SERVER_RDB_STREAM_WRITE_H

#include "rdb/payload.h"
#include "rdb/stream_read.h"

/** The least size of a field or value that Redis packs in one way up to 8.6, and in another since, as Valkey
 * 9 does. */
enum { BZS_RDB_DISPUTED_SIZE = 16378 };

/** How a stream is written. */
struct bzs_rdb_stream_options {
    unsigned version_max; /**< what only a later version can tell is left out */
    bool is_for_valkey;   /**< which reads no more than version 11 of Redis */
    bool is_bare;         /**< without entries and last id, so that XADD can follow */
    int64_t replayed_ms;  /**< unless 0: when consumers were seen whose time is that of a replay, 1 */
};

/**
 * Begins a payload and writes the stream of a value's handle, in the oldest encoding that has a place for all
 * its parts. Before version 14, what is pending for nobody goes to the first consumer.
 */
blitzdb_status bzs_rdb_stream_write(struct bzs_rdb_payload *payload, blitzdb *stream,
                                    struct bzs_rdb_stream_options options);

#endif
