#include "cursors/cursors.h"

#include <stdlib.h>

struct kept {
    struct bzs_cursor cursor;
    struct bzs_link link;
    bool is_acquired;
    int64_t until_ms;
    size_t size;
    char rows[];
};

static struct kept *kept_of(struct bzs_link *link) {
    return BZS_LINK_OWNER(link, struct kept, link);
}

void bzs_cursors_init(struct bzs_cursors *cursors) {
    pthread_mutex_init(&cursors->mutex, NULL);
    bzs_link_init(&cursors->all);
    bzs_hash_key_init(&cursors->key);
    cursors->added = 0;
}

void bzs_cursors_deinit(struct bzs_cursors *cursors) {
    bzs_cursors_expire(cursors, INT64_MAX);
    pthread_mutex_destroy(&cursors->mutex);
}

/** The mutex is held. */
static struct bzs_cursor_counts count(struct bzs_cursors *cursors, uint64_t owner) {
    struct bzs_cursor_counts counts = {0};
    for (struct bzs_link *link = cursors->all.next; link != &cursors->all; link = link->next) {
        counts.all++;
        counts.idle += !kept_of(link)->is_acquired;
        counts.of_owner += kept_of(link)->cursor.owner == owner;
        counts.size_bytes += kept_of(link)->size;
    }
    return counts;
}

struct bzs_cursor_counts bzs_cursors_count(struct bzs_cursors *cursors, uint64_t owner) {
    pthread_mutex_lock(&cursors->mutex);
    struct bzs_cursor_counts counts = count(cursors, owner);
    pthread_mutex_unlock(&cursors->mutex);
    return counts;
}

static bool has_room(struct bzs_cursors *cursors, const struct bzs_cursor *cursor) {
    struct bzs_cursor_counts counts = count(cursors, cursor->owner);
    return counts.all < BZS_CURSORS_MAX && counts.of_owner < BZS_CURSORS_OF_OWNER_MAX &&
           counts.size_bytes + cursor->rest.size <= BZS_CURSORS_BYTES_MAX;
}

struct bzs_cursor *bzs_cursors_add(struct bzs_cursors *cursors, const struct bzs_cursor *cursor,
                                   bool *is_full_out) {
    pthread_mutex_lock(&cursors->mutex);
    *is_full_out = !has_room(cursors, cursor);
    struct kept *kept = *is_full_out ? NULL : malloc(sizeof *kept + cursor->rest.size);
    if (kept != NULL) {
        *kept = (struct kept){.cursor = *cursor, .is_acquired = true, .size = cursor->rest.size};
        cursors->added++;
        kept->cursor.id = 1 + (bzs_hash(&cursors->key, &cursors->added, sizeof cursors->added) >> 12);
        bzs_link_init(&kept->link);
        bzs_link_append(&cursors->all, &kept->link);
    }
    pthread_mutex_unlock(&cursors->mutex);
    if (kept == NULL)
        return NULL;
    kept->cursor.rest.data = memcpy(kept->rows, cursor->rest.data, kept->size);
    return &kept->cursor;
}

struct bzs_cursor *bzs_cursors_acquire(struct bzs_cursors *cursors, uint64_t id, uint64_t owner) {
    struct bzs_cursor *found = NULL;
    pthread_mutex_lock(&cursors->mutex);
    for (struct bzs_link *link = cursors->all.next; found == NULL && link != &cursors->all;
         link = link->next) {
        struct kept *kept = kept_of(link);
        if (kept->cursor.id == id && kept->cursor.owner == owner && !kept->is_acquired) {
            kept->is_acquired = true;
            found = &kept->cursor;
        }
    }
    pthread_mutex_unlock(&cursors->mutex);
    return found;
}

void bzs_cursors_release(struct bzs_cursors *cursors, struct bzs_cursor *cursor, int64_t tick_ms) {
    struct kept *kept = (struct kept *)cursor;
    bool is_over = cursor->rows_left == 0;
    pthread_mutex_lock(&cursors->mutex);
    kept->is_acquired = false;
    kept->until_ms = tick_ms + (int64_t)cursor->idle_ms;
    if (is_over)
        bzs_link_remove(&kept->link);
    pthread_mutex_unlock(&cursors->mutex);
    if (is_over)
        free(kept);
}

void bzs_cursors_expire(struct bzs_cursors *cursors, int64_t tick_ms) {
    pthread_mutex_lock(&cursors->mutex);
    for (struct bzs_link *link = cursors->all.next, *next; link != &cursors->all; link = next) {
        next = link->next;
        if (!kept_of(link)->is_acquired && kept_of(link)->until_ms < tick_ms) {
            bzs_link_remove(link);
            free(kept_of(link));
        }
    }
    pthread_mutex_unlock(&cursors->mutex);
}
