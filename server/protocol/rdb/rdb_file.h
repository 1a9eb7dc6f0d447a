/**
 * @file
 * @brief Walks over the bytes of a dump.rdb, or of the RDB at the beginning of an append-only file.
 *
 *     `REDIS0014` or `VALKEY080` | record | record | ... | 0xFF | CRC-64 of all before, 0: not computed
 *
 * A record begins with a byte: an encoding, which key and value follow, or a mark, which says something about
 * the file or the keys behind it. Records do not tell their sizes, so an unknown one ends the walk.
 */
#ifndef BLITZDB_SERVER_RDB_FILE_H
#define BLITZDB_SERVER_RDB_FILE_H

#include "protocol/rdb/cursor.h"

/** A file that is being read, and the record at which it stands. */
struct bzs_rdb_file {
    struct bzs_rdb_cursor cursor; /**< has the failure */
    const char *begin;
    unsigned version;
    uint64_t crc; /**< of all bytes, once the end was reached */

    const char
        *foreign; /**< what was passed over, as "key of type array"; NULL: the cursor is at the value */
    struct bzs_slice library; /**< the code, if the record is a library of functions; else NULL */
    bool has_key;
    unsigned keyspace;
    struct bzs_slice key;
    int64_t expire_at_ms; /**< 0: never */
    unsigned encoding;    /**< of the value */
    const char *value_at; /**< the value is unread as long as the cursor is here */
    struct bzs_rdb_scratch key_scratch, spare_scratch;
};

/** Reads the header; the bytes are borrowed. */
void bzs_rdb_file_begin(struct bzs_rdb_file *file, struct bzs_slice bytes);

/**
 * Goes to the next key, library or foreign thing; a value that was not read is checked on the way.
 * False at the end, behind which the cursor stands then, and after a failure.
 */
bool bzs_rdb_file_next(struct bzs_rdb_file *file);

void bzs_rdb_file_end(struct bzs_rdb_file *file);

#endif
