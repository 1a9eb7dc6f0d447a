/**
 * @file
 * @brief Streams in RDB. They are read into, and written from, a value of the library (value.h).
 *
 * An id is two lengths; a *raw* id is 16 bytes, big endian; a time is 8 bytes. In brackets: from this
 * encoding on.
 *
 *     stream    n times a node; length, last id; (19) first id, greatest removed id, entries added;
 *               n times a group; (26) what makes producers idempotent, which is not kept
 *     node      a string with a raw id, and one with a listpack: entries, removed entries, n names, 0,
 *               and all these entries
 *     entry     flags, its id less that of the node, n names and values (or the values for the names
 *               of the node), the number of these items
 *     group     name, last id, (19) entries read; n times raw id, time and deliveries of what is pending;
 *               n times a consumer; (27) n raw ids that nobody has
 *     consumer  name, time seen, (21) time active, n raw ids that it has
 */
#ifndef BLITZDB_SERVER_RDB_STREAM_H
#define BLITZDB_SERVER_RDB_STREAM_H

#include <blitzdb/stream.h>

#include "rdb/payload.h"

/** The flags of an entry. */
enum { BZS_RDB_ENTRY_REMOVED = 1, BZS_RDB_ENTRY_SAME_NAMES = 2 };

/**
 * Reads the stream at the cursor into the handle of an empty value. With NULL only its structure is checked,
 * not whether its parts fit each other. The cursor has any failure; the answer is the library's if that had
 * no room.
 */
blitzdb_status bzs_rdb_stream_read(struct bzs_rdb_cursor *from, unsigned encoding, blitzdb *stream);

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
