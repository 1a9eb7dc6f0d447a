/**
 * @file
 * @brief Writes an RDB file in one pass, in the layout that rdb_file.h describes.
 *
 * The header is written before any data is seen. Redis and Valkey refuse a header that is too new, but after
 * an older header they accept every record type that they know. The automatic target therefore writes the
 * header of version 9 and the oldest encoding that holds each value. Such a file loses nothing, and a server
 * refuses it only for a record that the server does not know. Every other target keeps strictly to its
 * version.
 *
 * Whatever a file lacks is recorded in it, in auxiliary fields named ::BZS_RDB_LEFT_OUT.
 */
#ifndef BLITZDB_SERVER_RDB_WRITER_H
#define BLITZDB_SERVER_RDB_WRITER_H

#include "protocol/rdb/cursor.h"

/** The server that a file is written for. */
enum bzs_rdb_target {
    BZS_RDB_AUTO,
    BZS_RDB_REDIS_6_2,
    BZS_RDB_REDIS_7_0,
    BZS_RDB_REDIS_7_2,
    BZS_RDB_REDIS_7_4,
    BZS_RDB_REDIS_8_8,
    BZS_RDB_VALKEY_9,
};

/** The names of the targets, followed by NULL. */
extern const char *const bzs_rdb_target_names[];

/** The number of flags in ::blitzdb_rdb_loss. */
enum { BZS_RDB_LOSS_COUNT = 5 };

/** The default of the setting `databases` in Redis and Valkey. */
enum { BZS_REDIS_DEFAULT_DATABASES = 16 };

/** The names of the kinds of data loss, indexed by their bit number in ::blitzdb_rdb_loss. */
extern const char *const bzs_rdb_loss_names[BZS_RDB_LOSS_COUNT];

/** A file that is being written. The caller sets the first three members and zeroes the others. */
struct bzs_rdb_writer {
    enum bzs_rdb_target target;
    blitzdb_rdb_output_fn output; /**< This function receives many small writes, so it should buffer them. */
    void *user;

    blitzdb_status status; /**< The first failure, after which nothing more is written. */
    uint64_t crc;
    bool has_keyspace;
    unsigned keyspace, highest_keyspace;
    uint64_t losses[BZS_RDB_LOSS_COUNT]; /**< For each kind of data loss, the number of keys affected. */
    uint64_t keys_for_7_4, keys_for_8_8; /**< The number of keys whose encoding needs Redis 7.4, or 8.8. */
    uint64_t documents;                  /**< The number of keys that need a JSON module. */
};

/*
 * These functions return false after a failure. The status is then ::BLITZDB_CANCELED if the output has
 * failed.
 */

/** Writes the header. `time_ms` is the Unix time of the data. */
bool bzs_rdb_writer_begin(struct bzs_rdb_writer *writer, int64_t time_ms);

/**
 * Writes a key, unless it is empty, and reports in `losses_out` what the target cannot store
 * (::blitzdb_rdb_loss). Keyspaces may come in any order.
 */
bool bzs_rdb_writer_add_key(struct bzs_rdb_writer *writer, unsigned keyspace, const blitzdb_rdb_key *key,
                            uint32_t *losses_out);

/** Writes a function library. The target must support functions. */
bool bzs_rdb_writer_add_library(struct bzs_rdb_writer *writer, struct bzs_slice code);

/** Records that the file lacks something, such as "index users". */
bool bzs_rdb_writer_add_left_out(struct bzs_rdb_writer *writer, const char *what);

/** Records the kinds of data that the keys have lost, and writes the end marker and the checksum. */
bool bzs_rdb_writer_end(struct bzs_rdb_writer *writer);

static inline bool bzs_rdb_target_has_functions(enum bzs_rdb_target target) {
    return target != BZS_RDB_REDIS_6_2;
}

/** Returns true if Redis needs more databases for the file than it has by default. */
bool bzs_rdb_writer_needs_databases(const struct bzs_rdb_writer *writer);

/**
 * Calls `tell` with one sentence for each reason why a current Redis or Valkey might refuse the file.
 * `option` is the name under which the user chooses the target.
 */
void bzs_rdb_writer_advise(const struct bzs_rdb_writer *writer, const char *option,
                           void (*tell)(void *user, const char *sentence), void *user);

#endif
