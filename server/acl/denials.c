#include "acl/denials.h"

#include <stdlib.h>
#include <string.h>

enum {
    /* Longer texts are truncated, because a client could otherwise make the log very large. */
    TEXT_SIZE_MAX = 1024,
    /* A new denial is compared with this many of the newest entries, and is merged with an equal one. */
    MERGE_ENTRIES = 10,
    MERGE_MS = 60000, /* A denial is merged only with an entry that was updated within this time. */
};

/** A log entry. The bytes of its texts follow it in the same allocation. */
struct entry {
    struct bzs_link link;
    enum bzs_denied denied;
    int64_t id, count, first_ms, last_ms;
    struct bzs_slice texts[BZS_DENIAL_TEXTS];
};

static struct entry *entry_at(struct bzs_link *link) {
    return BZS_LINK_OWNER(link, struct entry, link);
}

void bzs_denials_init(struct bzs_denials *denials) {
    *denials = (struct bzs_denials){.count = 0};
    pthread_mutex_init(&denials->mutex, NULL);
    bzs_link_init(&denials->entries);
}

void bzs_denials_deinit(struct bzs_denials *denials) {
    bzs_denials_trim(denials, 0);
    pthread_mutex_destroy(&denials->mutex);
}

static size_t kept_size(struct bzs_slice text) {
    return text.size < TEXT_SIZE_MAX ? text.size : TEXT_SIZE_MAX;
}

static struct entry *create(const struct bzs_denial *denial) {
    size_t size = sizeof(struct entry);
    for (size_t i = 0; i < BZS_DENIAL_TEXTS; i++)
        size += kept_size(denial->texts[i]);
    struct entry *entry = malloc(size);
    if (entry == NULL)
        return NULL;
    *entry = (struct entry){
        .denied = denial->denied, .count = 1, .first_ms = denial->now_ms, .last_ms = denial->now_ms};
    bzs_link_init(&entry->link);
    char *bytes = (char *)(entry + 1);
    for (size_t i = 0; i < BZS_DENIAL_TEXTS; i++) {
        entry->texts[i] = (struct bzs_slice){bytes, kept_size(denial->texts[i])};
        bytes = mempcpy(bytes, denial->texts[i].data, entry->texts[i].size);
    }
    return entry;
}

static void drop(struct bzs_denials *denials, struct entry *entry) {
    bzs_link_remove(&entry->link);
    denials->count--;
    free(entry);
}

static struct entry *find_similar(struct bzs_denials *denials, const struct entry *entry) {
    struct bzs_link *link = denials->entries.previous;
    for (size_t i = 0; i < MERGE_ENTRIES && i < denials->count; i++, link = link->previous) {
        struct entry *other = entry_at(link);
        bool is_similar = other->denied == entry->denied && entry->last_ms - other->last_ms <= MERGE_MS;
        for (size_t text = 0; is_similar && text < BZS_DENIAL_CLIENT; text++)
            is_similar = bzs_slice_equals(other->texts[text], entry->texts[text]);
        if (is_similar)
            return other;
    }
    return NULL;
}

void bzs_denials_add(struct bzs_denials *denials, const struct bzs_denial *denial, size_t entries_max) {
    struct entry *entry = create(denial);
    denials->totals[denial->denied]++;
    if (entry == NULL)
        return;
    pthread_mutex_lock(&denials->mutex);
    struct entry *similar = find_similar(denials, entry);
    entry->id = similar != NULL ? similar->id : denials->next_id++;
    if (similar != NULL) {
        entry->count += similar->count;
        entry->first_ms = similar->first_ms;
        drop(denials, similar);
    }
    bzs_link_append(&denials->entries, &entry->link);
    denials->count++;
    pthread_mutex_unlock(&denials->mutex);
    bzs_denials_trim(denials, entries_max);
}

void bzs_denials_trim(struct bzs_denials *denials, size_t entries_max) {
    pthread_mutex_lock(&denials->mutex);
    for (struct bzs_link *link = denials->entries.next, *next; denials->count > entries_max; link = next) {
        next = link->next;
        drop(denials, entry_at(link));
    }
    pthread_mutex_unlock(&denials->mutex);
}

const char *bzs_denied_name(enum bzs_denied denied) {
    static const char *const names[BZS_DENIED_KINDS] = {"", "command", "key", "channel", "auth", "tls-cert"};
    return names[denied];
}

static void put_number(struct bzs_reply *reply, const char *name, int64_t number) {
    bzs_reply_text(reply, name);
    bzs_reply_integer(reply, number);
}

static void put_text(struct bzs_reply *reply, const char *name, struct bzs_slice text) {
    bzs_reply_text(reply, name);
    bzs_reply_bulk(reply, text.data, text.size);
}

static void reply_entry(const struct entry *entry, int64_t now_ms, struct bzs_reply *reply) {
    bzs_reply_map(reply, 10);
    put_number(reply, "count", entry->count);
    put_text(reply, "reason", bzs_slice_of(bzs_denied_name(entry->denied)));
    put_text(reply, "context", entry->texts[BZS_DENIAL_CONTEXT]);
    put_text(reply, "object", entry->texts[BZS_DENIAL_OBJECT]);
    put_text(reply, "username", entry->texts[BZS_DENIAL_USER]);
    bzs_reply_text(reply, "age-seconds");
    bzs_reply_double(reply, now_ms > entry->last_ms ? (double)(now_ms - entry->last_ms) / 1000 : 0);
    put_text(reply, "client-info", entry->texts[BZS_DENIAL_CLIENT]);
    put_number(reply, "entry-id", entry->id);
    put_number(reply, "timestamp-created", entry->first_ms);
    put_number(reply, "timestamp-last-updated", entry->last_ms);
}

void bzs_denials_reply(struct bzs_denials *denials, size_t count, int64_t now_ms, struct bzs_reply *reply) {
    pthread_mutex_lock(&denials->mutex);
    count = count < denials->count ? count : denials->count;
    bzs_reply_array(reply, count);
    for (struct bzs_link *link = denials->entries.previous; count > 0; count--, link = link->previous)
        reply_entry(entry_at(link), now_ms, reply);
    pthread_mutex_unlock(&denials->mutex);
}
