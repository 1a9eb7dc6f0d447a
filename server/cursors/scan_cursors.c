#include "cursors/scan_cursors.h"

#include <stdlib.h>
#include <string.h>

enum { SLOTS_TRIED = 16 };

/** This bit raises the rank of an entry that has not been read yet. */
#define UNREAD (UINT64_C(1) << 63)

struct bzs_scan_cursor {
    uint64_t cursor;
    /** The serial number, plus ::UNREAD until the entry is read. The lowest rank is evicted. */
    uint64_t rank;
    size_t prefix_size, size;
    char key[];
};

void bzs_scan_cursors_init(struct bzs_scan_cursors *scan_cursors, uint64_t random) {
    pthread_mutex_init(&scan_cursors->mutex, NULL);
    scan_cursors->serial = random % BZS_SCAN_CURSOR_LOST;
}

void bzs_scan_cursors_deinit(struct bzs_scan_cursors *scan_cursors) {
    for (size_t i = 0; i < BZS_SCAN_CURSORS_MAX; i++)
        free(scan_cursors->slots[i]);
    pthread_mutex_destroy(&scan_cursors->mutex);
}

static uint64_t rank_of(const struct bzs_scan_cursor *entry) {
    return entry != NULL ? entry->rank : 0;
}

/** Chooses the slot for a new cursor. The result is never slot 0, which belongs to ::BZS_SCAN_CURSOR_LOST. */
static size_t choose_slot(const struct bzs_scan_cursors *scan_cursors) {
    size_t first = scan_cursors->serial * SLOTS_TRIED % BZS_SCAN_CURSORS_MAX, chosen = first > 0 ? first : 1;
    for (size_t i = chosen + 1; i < first + SLOTS_TRIED; i++)
        if (rank_of(scan_cursors->slots[i]) < rank_of(scan_cursors->slots[chosen]))
            chosen = i;
    return chosen;
}

uint64_t bzs_scan_cursors_put(struct bzs_scan_cursors *scan_cursors, struct bzs_slice key,
                              size_t prefix_size) {
    struct bzs_scan_cursor *made =
        key.size <= BZS_SCAN_CURSOR_KEY_MAX ? malloc(sizeof(*made) + key.size) : NULL;
    if (made == NULL)
        return BZS_SCAN_CURSOR_LOST;
    pthread_mutex_lock(&scan_cursors->mutex);
    uint64_t serial = ++scan_cursors->serial;
    size_t slot = choose_slot(scan_cursors);
    uint64_t cursor = BZS_SCAN_CURSOR_LOST + serial * BZS_SCAN_CURSORS_MAX % BZS_SCAN_CURSOR_LOST + slot;
    *made = (struct bzs_scan_cursor){cursor, serial | UNREAD, prefix_size, key.size};
    memcpy(made->key, key.data, key.size);
    free(scan_cursors->slots[slot]);
    scan_cursors->slots[slot] = made;
    pthread_mutex_unlock(&scan_cursors->mutex);
    return cursor;
}

size_t bzs_scan_cursors_get(struct bzs_scan_cursors *scan_cursors, uint64_t cursor, struct bzs_slice prefix,
                            char key_out[BZS_SCAN_CURSOR_KEY_MAX]) {
    size_t size = 0;
    pthread_mutex_lock(&scan_cursors->mutex);
    struct bzs_scan_cursor *found = scan_cursors->slots[cursor % BZS_SCAN_CURSORS_MAX];
    if (found != NULL && found->cursor == cursor && found->prefix_size == prefix.size &&
        memcmp(found->key, prefix.data, prefix.size) == 0) {
        found->rank &= ~UNREAD;
        size = found->size;
        memcpy(key_out, found->key, size);
    }
    pthread_mutex_unlock(&scan_cursors->mutex);
    return size;
}
