/**
 * @file
 * @brief Iterates over the records of a dump.rdb, or of the RDB preamble of an append-only file.
 *
 *     `REDIS0014` or `VALKEY080` | record | record | ... | 0xFF | CRC-64 of all earlier bytes, or 0
 *
 * The first byte of a record is either a value encoding, followed by a key and a value, or an opcode that
 * describes the file or the following keys. Records do not state their size, so an unknown record ends the
 * iteration.
 */
#ifndef BLITZDB_SERVER_RDB_FILE_H
#define BLITZDB_SERVER_RDB_FILE_H

#include "protocol/rdb/cursor.h"

/** A file that is being read, and its current record. */
struct bzs_rdb_file {
    struct bzs_rdb_cursor cursor; /**< It records any failure. */
    const char *begin;
    unsigned version;
    /** The checksum of any bytes before `begin`, and after the end was reached that of the whole file. */
    uint64_t crc;
    unsigned stream_keyspace; /**< The database in which a replication stream continues after the file. */

    /**
     * Describes an unsupported record that was skipped, such as "key of type array". Otherwise it is NULL.
     */
    const char *foreign;
    char left_out[64]; /**< Holds the text of `foreign` if the file itself says that it lacks something. */
    struct bzs_slice library; /**< The code if the record is a function library, and otherwise NULL. */
    bool has_key;
    unsigned keyspace;
    struct bzs_slice key;
    int64_t expire_at_ms; /**< 0 if the key does not expire. */
    unsigned encoding;    /**< The encoding of the value. */
    const char *value_at; /**< The start of the value, which is unread while the cursor is here. */
    struct bzs_rdb_scratch key_scratch, spare_scratch;
};

/** Reads the header. The bytes are borrowed. */
void bzs_rdb_file_begin(struct bzs_rdb_file *file, struct bzs_slice bytes);

/**
 * Advances to the next key, library or unsupported record, and validates any unread value on the way. Returns
 * false after a failure, or at the end, where it leaves the cursor after the checksum.
 */
bool bzs_rdb_file_next(struct bzs_rdb_file *file);

void bzs_rdb_file_end(struct bzs_rdb_file *file);

#endif
