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
    struct bzs_rdb_cursor cursor; /**< The cursor records any failure. */
    const char *begin;
    unsigned version;
    /**
     * The checksum of the bytes before `begin`, if any. At the end it becomes the checksum of the whole file.
     */
    uint64_t crc;
    unsigned stream_keyspace; /**< The database in which a replication stream continues after the file. */

    /**
     * Describes an unsupported record that was skipped, such as "key of type array". Otherwise it is NULL.
     */
    const char *foreign;
    /** The buffer for `foreign` if an auxiliary field says that the file's writer has left data out. */
    char left_out[64];
    struct bzs_slice library; /**< The code if the record is a function library, and otherwise NULL. */
    bool has_key;
    unsigned keyspace;
    struct bzs_slice key;
    int64_t expire_at_ms; /**< 0 if the key does not expire. */
    unsigned encoding;    /**< The encoding of the value. */
    /** The start of the value. If the cursor is still here, the value has not been read. */
    const char *value_at;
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
