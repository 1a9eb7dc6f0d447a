#include "cursors/cursors.h"

#include <stdlib.h>

struct entry {
    struct bzs_cursor cursor;
    struct bzs_link link;
    bool is_acquired;
    int64_t until_ms;
    size_t size;
    char rows[];
};

static struct entry *entry_of(struct bzs_link *link) {
    return BZS_LINK_OWNER(link, struct entry, link);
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

/** Counts the cursors and their memory. The caller holds the mutex. */
static struct bzs_cursor_counts count(struct bzs_cursors *cursors, uint64_t owner) {
    struct bzs_cursor_counts counts = {0};
    for (struct bzs_link *link = cursors->all.next; link != &cursors->all; link = link->next) {
        counts.all++;
        counts.idle += !entry_of(link)->is_acquired;
        counts.of_owner += entry_of(link)->cursor.owner == owner;
        counts.size_bytes += entry_of(link)->size;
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
    struct entry *entry = *is_full_out ? NULL : malloc(sizeof *entry + cursor->rest.size);
    if (entry != NULL) {
        *entry = (struct entry){.cursor = *cursor, .is_acquired = true, .size = cursor->rest.size};
        cursors->added++;
        entry->cursor.id = 1 + (bzs_hash(&cursors->key, &cursors->added, sizeof cursors->added) >> 12);
        bzs_link_init(&entry->link);
        bzs_link_append(&cursors->all, &entry->link);
    }
    pthread_mutex_unlock(&cursors->mutex);
    if (entry == NULL)
        return NULL;
    entry->cursor.rest.data = memcpy(entry->rows, cursor->rest.data, entry->size);
    return &entry->cursor;
}

struct bzs_cursor *bzs_cursors_acquire(struct bzs_cursors *cursors, uint64_t id, uint64_t owner) {
    struct bzs_cursor *found = NULL;
    pthread_mutex_lock(&cursors->mutex);
    for (struct bzs_link *link = cursors->all.next; found == NULL && link != &cursors->all;
         link = link->next) {
        struct entry *entry = entry_of(link);
        if (entry->cursor.id == id && !entry->is_acquired &&
            (entry->cursor.owner == owner || entry->cursor.alias_owner == owner)) {
            entry->is_acquired = true;
            found = &entry->cursor;
        }
    }
    pthread_mutex_unlock(&cursors->mutex);
    return found;
}

void bzs_cursors_release(struct bzs_cursors *cursors, struct bzs_cursor *cursor, int64_t tick_ms) {
    struct entry *entry = (struct entry *)cursor;
    bool is_over = cursor->rows_left == 0;
    pthread_mutex_lock(&cursors->mutex);
    entry->is_acquired = false;
    entry->until_ms = tick_ms + (int64_t)cursor->idle_ms;
    if (is_over)
        bzs_link_remove(&entry->link);
    pthread_mutex_unlock(&cursors->mutex);
    if (is_over)
        free(entry);
}

void bzs_cursors_expire(struct bzs_cursors *cursors, int64_t tick_ms) {
    pthread_mutex_lock(&cursors->mutex);
    for (struct bzs_link *link = cursors->all.next, *next; link != &cursors->all; link = next) {
        next = link->next;
        if (!entry_of(link)->is_acquired && entry_of(link)->until_ms < tick_ms) {
            bzs_link_remove(link);
            free(entry_of(link));
        }
    }
    pthread_mutex_unlock(&cursors->mutex);
}
