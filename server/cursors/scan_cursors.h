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
#ifndef BLITZDB_SERVER_SCAN_CURSORS_H
#define BLITZDB_SERVER_SCAN_CURSORS_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

enum { BZS_SCAN_CURSORS_MAX = 4096, BZS_SCAN_CURSOR_KEY_MAX = 1024 };

/** A cursor of this kind that names no bookmark. */
#define BZS_SCAN_CURSOR_LOST (UINT64_C(1) << 47)

struct bzs_scan_cursors {
    pthread_mutex_t mutex;
    uint64_t serial;
    struct bzs_scan_cursor *slots[BZS_SCAN_CURSORS_MAX];
};

/** Of zeroed ones. */
void bzs_scan_cursors_init(struct bzs_scan_cursors *scan_cursors, uint64_t random);
void bzs_scan_cursors_deinit(struct bzs_scan_cursors *scan_cursors);

static inline bool bzs_is_scan_cursor(uint64_t cursor) {
    return cursor / BZS_SCAN_CURSOR_LOST == 1;
}

/** Returns the cursor of a walk over the keys that begin with `prefix_size` bytes of this one; it is lost
 * without memory, or if the key is too long. */
uint64_t bzs_scan_cursors_put(struct bzs_scan_cursors *scan_cursors, struct bzs_slice key,
                              size_t prefix_size);

/** Copies the key and returns its size; 0: it is forgotten, or that of a walk with another prefix. */
size_t bzs_scan_cursors_get(struct bzs_scan_cursors *scan_cursors, uint64_t cursor, struct bzs_slice prefix,
                            char key_out[BZS_SCAN_CURSOR_KEY_MAX]);

#endif
