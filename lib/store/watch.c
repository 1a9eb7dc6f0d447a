#include "store/watch.h"

#include "base/alloc.h"
#include "base/invariant.h"

/* Visiting a watch, during a search or a resize, costs a cache miss. So a table stays at least half empty,
 * which keeps its chains short, and it grows in large steps. */
enum { BUCKETS_MIN = 8, GROWTH_FACTOR = 4 };

static void mark(struct bzd_watch *watch) {
    if (watch->notify != NULL && !atomic_load_explicit(&watch->changed, memory_order_relaxed))
        watch->notify(watch->user);
    atomic_store_explicit(&watch->changed, true, memory_order_release);
}

static void mark_gone(struct bzd_watch *watch) {
    if (watch->owner != BZD_WATCH_OF_USER && watch->was_present)
        mark(watch);
}

static struct bzd_watch **bucket_of(struct bzd_watchers *watchers, uint64_t hash) {
    return &watchers->buckets[hash & (watchers->bucket_count - 1)];
}

/** Returns true if no later write concerns a watch. A wait queue resets its watch, so that is never spent. */
static bool is_spent(const struct bzd_watch *watch) {
    return watch->owner != BZD_WATCH_OF_QUEUE && atomic_load_explicit(&watch->changed, memory_order_relaxed);
}

static void unlink_watch(struct bzd_watchers *watchers, struct bzd_watch *watch) {
    BZD_ASSERT(*watch->link == watch);
    *watch->link = watch->next;
    if (watch->next != NULL)
        watch->next->link = watch->link;
    watchers->count--;
}

static uint64_t keyspace_bit(unsigned selected) {
    return UINT64_C(1) << selected % 64;
}

static void put(struct bzd_watchers *watchers, struct bzd_watch *watch) {
    struct bzd_watch **bucket = bucket_of(watchers, watch->hash ^ is_spent(watch));
    watch->next = *bucket;
    watch->link = bucket;
    if (watch->next != NULL)
        watch->next->link = &watch->next;
    *bucket = watch;
    watchers->count++;
    watchers->keyspaces |= keyspace_bit(watch->selected);
}

/** An empty table, with the watches of another one (NULL: none) moved into it. */
static struct bzd_watchers *make(const blitzdb_env *env, uint32_t bucket_count, struct bzd_watchers *from) {
    size_t size = sizeof *from + bucket_count * sizeof from->buckets[0];
    struct bzd_watchers *watchers = bzd_alloc_zeroed(env, size);
    if (watchers == NULL)
        return NULL;
    watchers->bucket_count = bucket_count;
    for (uint32_t i = 0; from != NULL && i < from->bucket_count; i++)
        while (from->buckets[i] != NULL) {
            struct bzd_watch *watch = from->buckets[i];
            from->buckets[i] = watch->next;
            put(watchers, watch);
        }
    return watchers;
}

blitzdb_status bzd_watchers_add(struct bzd_watchers **watchers, const blitzdb_env *env,
                                struct bzd_watch *watch) {
    struct bzd_watchers *present = *watchers;
    if (present == NULL || present->count == present->bucket_count / 2) {
        struct bzd_watchers *larger =
            make(env, present == NULL ? BUCKETS_MIN : GROWTH_FACTOR * present->bucket_count, present);
        if (larger == NULL)
            return BLITZDB_NO_MEMORY;
        bzd_free(env, present);
        *watchers = larger;
    }
    put(*watchers, watch);
    return BLITZDB_OK;
}

void bzd_watchers_remove(struct bzd_watchers **watchers, const blitzdb_env *env, struct bzd_watch *watch) {
    unlink_watch(*watchers, watch);
    if ((*watchers)->count > 0)
        return;
    bzd_free(env, *watchers);
    *watchers = NULL;
}

void bzd_watchers_note_put(struct bzd_watchers *watchers, uint64_t hash) {
    for (struct bzd_watch *watch = *bucket_of(watchers, hash), *next; watch != NULL; watch = next) {
        next = watch->next;
        if (watch->hash != hash)
            continue;
        mark(watch);
        if (is_spent(watch)) {
            unlink_watch(watchers, watch);
            put(watchers, watch);
        }
    }
}

/** Marks the watches of wait queues and transactions on a key that was removed. */
static void note_removal(struct bzd_watchers *watchers, uint64_t hash) {
    for (struct bzd_watch *watch = *bucket_of(watchers, hash); watch != NULL; watch = watch->next)
        if (watch->hash == hash)
            mark_gone(watch);
}

void bzd_watchers_note_flush(struct bzd_watchers *watchers) {
    for (uint32_t i = 0; i < watchers->bucket_count; i++)
        for (struct bzd_watch *watch = watchers->buckets[i]; watch != NULL; watch = watch->next)
            mark_gone(watch);
}

void bzd_watchers_note_exchange(struct bzd_watchers *watchers, unsigned first, unsigned second) {
    if ((watchers->keyspaces & (keyspace_bit(first) | keyspace_bit(second))) == 0)
        return;
    for (uint32_t i = 0; i < watchers->bucket_count; i++)
        for (struct bzd_watch *watch = watchers->buckets[i]; watch != NULL; watch = watch->next)
            if (watch->selected == first || watch->selected == second)
                mark(watch);
}

void bzd_watches_note(struct bzd_watchers *watchers, const struct bzd_bulk_watch *bulk_watches, uint64_t hash,
                      enum bzd_watched_change change) {
    if (watchers != NULL && change == BZD_WATCHED_PUT)
        bzd_watchers_note_put(watchers, hash);
    else if (watchers != NULL && change == BZD_WATCHED_REMOVAL)
        note_removal(watchers, hash);
    else if (watchers != NULL)
        bzd_watchers_note_flush(watchers);
    for (const struct bzd_bulk_watch *watch = bulk_watches; watch != NULL; watch = watch->next)
        watch->note(watch, hash, change);
}
