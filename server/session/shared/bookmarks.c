#include "session/shared/bookmarks.h"

#include <stdlib.h>
#include <string.h>

enum { SLOTS_TRIED = 16 };

/** Added to the worth of a bookmark that nobody has come back to yet. */
#define AWAITED (UINT64_C(1) << 63)

struct bzs_bookmark {
    uint64_t cursor;
    uint64_t worth; /**< its serial, and ::AWAITED */
    size_t prefix_size, size;
    char key[];
};

void bzs_bookmarks_init(struct bzs_bookmarks *bookmarks, uint64_t random) {
    pthread_mutex_init(&bookmarks->mutex, NULL);
    bookmarks->serial = random % BZS_BOOKMARK_LOST;
}

void bzs_bookmarks_deinit(struct bzs_bookmarks *bookmarks) {
    for (size_t i = 0; i < BZS_BOOKMARKS; i++)
        free(bookmarks->slots[i]);
    pthread_mutex_destroy(&bookmarks->mutex);
}

static uint64_t worth_of(const struct bzs_bookmark *bookmark) {
    return bookmark != NULL ? bookmark->worth : 0;
}

/** Never 0, which is that of a lost one. */
static size_t choose_slot(const struct bzs_bookmarks *bookmarks) {
    size_t first = bookmarks->serial * SLOTS_TRIED % BZS_BOOKMARKS, chosen = first > 0 ? first : 1;
    for (size_t i = chosen + 1; i < first + SLOTS_TRIED; i++)
        if (worth_of(bookmarks->slots[i]) < worth_of(bookmarks->slots[chosen]))
            chosen = i;
    return chosen;
}

uint64_t bzs_bookmarks_put(struct bzs_bookmarks *bookmarks, struct bzs_slice key, size_t prefix_size) {
    struct bzs_bookmark *made = key.size <= BZS_BOOKMARK_KEY_MAX ? malloc(sizeof(*made) + key.size) : NULL;
    if (made == NULL)
        return BZS_BOOKMARK_LOST;
    pthread_mutex_lock(&bookmarks->mutex);
    uint64_t serial = ++bookmarks->serial;
    size_t slot = choose_slot(bookmarks);
    uint64_t cursor = BZS_BOOKMARK_LOST + serial * BZS_BOOKMARKS % BZS_BOOKMARK_LOST + slot;
    *made = (struct bzs_bookmark){cursor, serial | AWAITED, prefix_size, key.size};
    memcpy(made->key, key.data, key.size);
    free(bookmarks->slots[slot]);
    bookmarks->slots[slot] = made;
    pthread_mutex_unlock(&bookmarks->mutex);
    return cursor;
}

size_t bzs_bookmarks_get(struct bzs_bookmarks *bookmarks, uint64_t cursor, struct bzs_slice prefix,
                         char key_out[BZS_BOOKMARK_KEY_MAX]) {
    size_t size = 0;
    pthread_mutex_lock(&bookmarks->mutex);
    struct bzs_bookmark *found = bookmarks->slots[cursor % BZS_BOOKMARKS];
    if (found != NULL && found->cursor == cursor && found->prefix_size == prefix.size &&
        memcmp(found->key, prefix.data, prefix.size) == 0) {
        found->worth &= ~AWAITED;
        size = found->size;
        memcpy(key_out, found->key, size);
    }
    pthread_mutex_unlock(&bookmarks->mutex);
    return size;
}
