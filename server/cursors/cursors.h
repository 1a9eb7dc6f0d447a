/**
 * @file
 * @brief Cursors: answers that wait to be fetched piece by piece, over any connection.
 *
 * A cursor has its rows as bytes, so it holds nothing of the database. Any thread may come; who has acquired
 * a cursor has it alone, without a lock.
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

/** What is left of an answer. */
struct bzs_cursor {
    uint64_t id;         /**< not 0, and exact as a double */
    uint64_t owner;      /**< nobody else finds it */
    uint64_t total;      /**< what each piece begins with */
    uint64_t rows_left;  /**< in `rest` */
    uint64_t batch_rows; /**< rows a piece */
    uint64_t idle_ms;    /**< then it is forgotten */
    struct bzs_slice rest;
};

/** Those of a server. */
struct bzs_cursors {
    pthread_mutex_t mutex; /**< a leaf */
    struct bzs_link all;
    struct bzs_hash_key key; /**< makes ids that no other run of a server has */
    uint64_t added;
};

/** How many cursors are open. */
struct bzs_cursor_counts {
    size_t all, idle, of_owner;
    size_t size_bytes; /**< of the rows of all cursors */
};

void bzs_cursors_init(struct bzs_cursors *cursors);
void bzs_cursors_deinit(struct bzs_cursors *cursors);

/** Keeps a copy, which gets an id and is acquired. NULL: a limit is reached, or else memory was refused. */
struct bzs_cursor *bzs_cursors_add(struct bzs_cursors *cursors, const struct bzs_cursor *cursor,
                                   bool *is_full_out);

/** NULL: the owner has no such cursor, or it is acquired. */
struct bzs_cursor *bzs_cursors_acquire(struct bzs_cursors *cursors, uint64_t id, uint64_t owner);

/** One without rows is forgotten. */
void bzs_cursors_release(struct bzs_cursors *cursors, struct bzs_cursor *cursor, int64_t tick_ms);

/** Counts the cursors of the server, and those of one owner among them. */
struct bzs_cursor_counts bzs_cursors_count(struct bzs_cursors *cursors, uint64_t owner);

/** Forgets those that have been idle for too long. */
void bzs_cursors_expire(struct bzs_cursors *cursors, int64_t tick_ms);

#endif
