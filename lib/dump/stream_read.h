/**
 * @file
 * @brief Reads a stream in RDB into a value of the library (value.h).
 *
 * An id is two lengths; a *raw* id is 16 bytes, big endian; a time is 8 bytes. A number in parentheses is the
 * first encoding that has the field.
 *
 *     stream    n times a node; length, last id; (19) first id, greatest removed id, entries added;
 *               n times a group; (26) the state of idempotent producers, which is discarded
 *     node      a string with a raw id, and one with a listpack: entries, removed entries, n names, 0,
 *               and all these entries
 *     entry     flags, its id minus the node's id, n names and values (or the values for the names
 *               of the node), the number of these items
 *     group     name, last id, (19) entries read; n times raw id, time and delivery count of a pending entry;
 *               n times a consumer; (27) n raw ids without a consumer
 *     consumer  name, time seen, (21) time active, n raw ids of its pending entries
 */
#ifndef BZD_RDB_STREAM_READ_H
#define BZD_RDB_STREAM_READ_H

#include <blitzdb/stream.h>

#include "dump/cursor.h"

/** The flags of an entry. */
enum { BZD_RDB_ENTRY_REMOVED = 1, BZD_RDB_ENTRY_SAME_NAMES = 2 };

/**
 * Reads the stream at the cursor into the handle of an empty value. If `stream` is NULL, only its structure
 * is checked, not whether its parts are consistent with each other. The cursor records any failure.
 */
void bzd_rdb_stream_read(struct bzd_rdb_cursor *from, unsigned encoding, blitzdb *stream);

#endif
