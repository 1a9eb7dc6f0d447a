/**
 * @file
 * @brief The cursors of FT.AGGREGATE: results that a client fetches in batches, over any connection.
 *
 * A cursor stores its rows as encoded bytes, so it does not refer to the database's memory. Any thread may
 * call these functions. A thread that has acquired a cursor has exclusive use of it and needs no lock.
 */
#ifndef BLITZDB_SERVER_CURSORS_H
#define BLITZDB_SERVER_CURSORS_H

#include <pthread.h>

#include "base/keyed_hash.h"
#include "base/link.h"
#include "base/slice.h"

enum {
    BZS_CURSORS_MAX = 1024,
    BZS_CURSORS_OF_OWNER_MAX = 128,
    BZS_CURSORS_BYTES_MAX = 256 << 20,
    BZS_CURSOR_IDLE_MAX_MS = 300000,
};

/** The id of a cursor that has no rows left. It is never stored, so a client need not delete it. */
#define BZS_CURSOR_EMPTY ((UINT64_C(1) << 52) + 1)

/** The part of a result that has not been fetched yet. */
struct bzs_cursor {
    uint64_t id;    /**< from 1 to 2^52, so that a double represents it exactly */
    uint64_t owner; /**< The owner that may acquire the cursor, and against whose limit the cursor counts. */
    /** A second owner id that may acquire the cursor, for use after an index alias has moved. */
    uint64_t alias_owner;
    uint64_t total;      /**< The total number of results, which is the first item of each batch. */
    uint64_t rows_left;  /**< the number of rows in `rest` */
    uint64_t batch_rows; /**< the number of rows in a batch */
    uint64_t idle_ms;    /**< The cursor expires after this much idle time. */
    struct bzs_slice rest;
};

/** The cursors of a server. */
struct bzs_cursors {
    pthread_mutex_t mutex; /**< No other lock is taken while it is held. */
    struct bzs_link all;
    struct bzs_hash_key key; /**< A random key, so that the ids differ from those of an earlier process. */
    uint64_t added;
};

/** How many cursors are open. */
struct bzs_cursor_counts {
    size_t all, idle, of_owner;
    size_t size_bytes; /**< The total size of the rows of all cursors. */
};

void bzs_cursors_init(struct bzs_cursors *cursors);
void bzs_cursors_deinit(struct bzs_cursors *cursors);

/**
 * Stores a copy of `cursor` with a new id, and returns it acquired. Returns NULL if memory ran out or a limit
 * was reached; `is_full_out` is true in the second case.
 */
struct bzs_cursor *bzs_cursors_add(struct bzs_cursors *cursors, const struct bzs_cursor *cursor,
                                   bool *is_full_out);

/** Acquires a cursor. Returns NULL if the owner has no such cursor or it is already acquired. */
struct bzs_cursor *bzs_cursors_acquire(struct bzs_cursors *cursors, uint64_t id, uint64_t owner);

/** Releases a cursor, and frees it if it has no rows left. */
void bzs_cursors_release(struct bzs_cursors *cursors, struct bzs_cursor *cursor, int64_t tick_ms);

/** Counts the cursors of the server, and those of one owner among them. */
struct bzs_cursor_counts bzs_cursors_count(struct bzs_cursors *cursors, uint64_t owner);

/** Frees the cursors that have been idle for too long. */
void bzs_cursors_expire(struct bzs_cursors *cursors, int64_t tick_ms);

#endif
