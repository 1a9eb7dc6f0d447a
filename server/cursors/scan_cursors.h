/**
 * @file
 * @brief The cursors of a SCAN over ordered keys. Such a scan resumes after a key, but a cursor must be a
 * number, so this table maps cursors to keys.
 *
 *     cursor: | 1 | serial number, 35 bits, from a random start | slot, 12 bits |
 *
 * This number fits into a double and is greater than every hash table cursor. A new entry replaces one of a
 * few candidates: an entry that has already been read if there is one, and otherwise the oldest. Fast scans
 * therefore do not evict the entries of slow scans. Any thread may call these functions. No other lock is
 * taken while the mutex is held.
 */
#ifndef BLITZDB_SERVER_SCAN_CURSORS_H
#define BLITZDB_SERVER_SCAN_CURSORS_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

enum { BZS_SCAN_CURSORS_MAX = 4096, BZS_SCAN_CURSOR_KEY_MAX = 1024 };

/** A cursor for ordered keys that refers to no entry of the table. */
#define BZS_SCAN_CURSOR_LOST (UINT64_C(1) << 47)

struct bzs_scan_cursors {
    pthread_mutex_t mutex;
    uint64_t serial;
    struct bzs_scan_cursor *slots[BZS_SCAN_CURSORS_MAX];
};

/** Initializes a zeroed table. */
void bzs_scan_cursors_init(struct bzs_scan_cursors *scan_cursors, uint64_t random);
void bzs_scan_cursors_deinit(struct bzs_scan_cursors *scan_cursors);

static inline bool bzs_is_scan_cursor(uint64_t cursor) {
    return cursor / BZS_SCAN_CURSOR_LOST == 1;
}

/**
 * Stores the last key of a scan, whose first `prefix_size` bytes are the scan's prefix, and returns the
 * cursor. Returns ::BZS_SCAN_CURSOR_LOST if memory ran out or the key is too long.
 */
uint64_t bzs_scan_cursors_put(struct bzs_scan_cursors *scan_cursors, struct bzs_slice key,
                              size_t prefix_size);

/** Copies the key and returns its size. Returns 0 if the entry was evicted or has another prefix. */
size_t bzs_scan_cursors_get(struct bzs_scan_cursors *scan_cursors, uint64_t cursor, struct bzs_slice prefix,
                            char key_out[BZS_SCAN_CURSOR_KEY_MAX]);

#endif
