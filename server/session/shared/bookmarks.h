/**
 * @file
 * @brief Where walks of SCAN over keys in order go on: a key behind a cursor, which has to be a number.
 *
 *     cursor: | 1 | serial, 35 bits, from a random start | slot, 12 bits |
 *
 * That fits into a double, and is above every cursor of the tables. A new bookmark takes one of a few slots:
 * first one that a walk has gone on from, then the oldest. So fast walks do not drive slow ones out. Any
 * thread; the mutex is a leaf.
 */
#ifndef BLITZDB_SERVER_BOOKMARKS_H
#define BLITZDB_SERVER_BOOKMARKS_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

enum { BZS_BOOKMARKS = 4096, BZS_BOOKMARK_KEY_MAX = 1024 };

/** A cursor of this kind that names no bookmark. */
#define BZS_BOOKMARK_LOST (UINT64_C(1) << 47)

struct bzs_bookmarks {
    pthread_mutex_t mutex;
    uint64_t serial;
    struct bzs_bookmark *slots[BZS_BOOKMARKS];
};

/** Of zeroed ones. */
void bzs_bookmarks_init(struct bzs_bookmarks *bookmarks, uint64_t random);
void bzs_bookmarks_deinit(struct bzs_bookmarks *bookmarks);

static inline bool bzs_is_bookmark(uint64_t cursor) {
    return cursor / BZS_BOOKMARK_LOST == 1;
}

/** Returns the cursor of a walk over the keys that begin with `prefix_size` bytes of this one; it is lost
 * without memory, or if the key is too long. */
uint64_t bzs_bookmarks_put(struct bzs_bookmarks *bookmarks, struct bzs_slice key, size_t prefix_size);

/** Copies the key and returns its size; 0: it is forgotten, or that of a walk with another prefix. */
size_t bzs_bookmarks_get(struct bzs_bookmarks *bookmarks, uint64_t cursor, struct bzs_slice prefix,
                         char key_out[BZS_BOOKMARK_KEY_MAX]);

#endif
