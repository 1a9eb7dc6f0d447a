#include "store/read_set.h"

#include "base/alloc.h"

static uint8_t tag_of_hash(uint64_t hash) {
    return (uint8_t)(hash >> 32 | 0x80);
}

static size_t first_slot(const struct bzd_read_set *set, uint64_t hash) {
    return hash & (set->slot_count - 1);
}

static size_t next_slot(const struct bzd_read_set *set, size_t index) {
    return (index + 1) & (set->slot_count - 1);
}

static void clear_slots(struct bzd_read_set *set, void *memory, size_t slot_count) {
    set->slots = memory;
    set->tags = memset((void *)(set->slots + slot_count), 0, slot_count);
    set->slot_count = slot_count;
}

static void free_slots(const struct bzd_read_set *set, const blitzdb_env *env) {
    if (set->slot_count > BZD_READ_SET_SLOTS_MIN)
        bzd_free(env, (void *)set->slots);
}

void bzd_read_set_init(struct bzd_read_set *set, void *room) {
    clear_slots(set, room, BZD_READ_SET_SLOTS_MIN);
}

/* -- Keys -------------------------------------------------------------------------------------------- */

struct bzd_tracked_key *bzd_read_set_find(const struct bzd_read_set *set, const struct bzd_spot *spot,
                                          struct bzd_slice key) {
    for (size_t i = first_slot(set, spot->hash); set->tags[i] != 0; i = next_slot(set, i)) {
        if (set->tags[i] != tag_of_hash(spot->hash))
            continue;
        struct bzd_tracked_key *tracked = set->slots[i];
        if (tracked->spot.keyspace == spot->keyspace && bzd_slice_equal(tracked->key, key))
            return tracked;
    }
    return NULL;
}

static void fill_slot(struct bzd_read_set *set, struct bzd_tracked_key *tracked) {
    size_t i = first_slot(set, tracked->spot.hash);
    while (set->tags[i] != 0)
        i = next_slot(set, i);
    set->tags[i] = tag_of_hash(tracked->spot.hash);
    set->slots[i] = tracked;
}

static bool grow_slots(struct bzd_read_set *set, const blitzdb_env *env) {
    const size_t slot_count = BZD_READ_SET_GROWTH_FACTOR * set->slot_count;
    void *memory = bzd_alloc(env, slot_count * BZD_READ_SET_SLOT_BYTES);
    if (memory == NULL)
        return false;
    free_slots(set, env);
    clear_slots(set, memory, slot_count);
    /* The list is in the order of the keys' addresses, so it causes fewer cache misses than the old slots. */
    for (struct bzd_tracked_key *tracked = set->keys; tracked != NULL; tracked = tracked->next)
        fill_slot(set, tracked);
    return true;
}

bool bzd_read_set_add(struct bzd_read_set *set, const blitzdb_env *env, struct bzd_tracked_key *tracked) {
    if (set->count == set->slot_count / 2 && !grow_slots(set, env))
        return false;
    fill_slot(set, tracked);
    tracked->next = set->keys;
    set->keys = tracked;
    set->count++;
    return true;
}

/* -- Conflicts --------------------------------------------------------------------------------------- */

struct key_watch {
    struct bzd_watch watch;
    struct key_watch *next;
};

/** The watches of a read set on one shard. */
struct bzd_read_set_link {
    struct bzd_bulk_watch watch;
    struct bzd_read_set *set; /**< NULL if `watch` has not been added to the shard */
    bool has_present_key;     /**< A flush of the shard is a conflict. */
    struct key_watch *key_watches;
};

static bool is_conflict(const struct bzd_read_set_link *link, uint64_t hash, enum bzd_watched_change change) {
    const struct bzd_read_set *set = link->set;
    if (change == BZD_WATCHED_FLUSH)
        return link->has_present_key;
    for (size_t i = first_slot(set, hash); set->tags[i] != 0; i = next_slot(set, i))
        if (set->tags[i] == tag_of_hash(hash) && set->slots[i]->spot.hash == hash &&
            (change == BZD_WATCHED_PUT || set->slots[i]->was_present))
            return true;
    return false;
}

static void note_change(const struct bzd_bulk_watch *watch, uint64_t hash, enum bzd_watched_change change) {
    const struct bzd_read_set_link *link = (const struct bzd_read_set_link *)watch;
    if (is_conflict(link, hash, change))
        atomic_store(&link->set->has_conflict, true);
}

bool bzd_read_set_reserve_links(struct bzd_read_set *set, const struct bzd_store *store) {
    if (set->links == NULL)
        set->links = bzd_alloc_zeroed(store->env, store->shard_count * sizeof *set->links);
    return set->links != NULL;
}

static bool has_room_for_bulk_watch(const struct bzd_shard *shard) {
    size_t count = 0;
    for (const struct bzd_bulk_watch *watch = shard->bulk_watches; watch != NULL; watch = watch->next)
        count++;
    return count < BZD_BULK_WATCHES_MAX;
}

static void note_conflict(void *user) {
    struct bzd_read_set *set = user;
    atomic_store(&set->has_conflict, true);
}

/** Adds a watch for one key. Returns false if there is no memory. */
static bool watch_key(struct bzd_read_set *set, struct bzd_read_set_link *link,
                      struct bzd_tracked_key *tracked) {
    const blitzdb_env *env = tracked->edits.env;
    struct key_watch *added = bzd_alloc_zeroed(env, sizeof *added);
    if (added == NULL)
        return false;
    added->next = link->key_watches;
    added->watch.hash = tracked->spot.hash;
    added->watch.owner = BZD_WATCH_OF_TRANSACTION;
    added->watch.was_present = tracked->was_present;
    added->watch.notify = note_conflict;
    added->watch.user = set;
    if (bzd_shard_watch(tracked->spot.shard, env, &added->watch) != BLITZDB_OK) {
        bzd_free(env, added);
        return false;
    }
    link->key_watches = added;
    tracked->has_watch = true;
    return true;
}

void bzd_read_set_watch(struct bzd_read_set *set, struct bzd_tracked_key *tracked) {
    struct bzd_shard *shard = tracked->spot.shard;
    struct bzd_read_set_link *link = &set->links[shard->index];
    if (tracked->has_watch)
        return;
    if (link->set == NULL) {
        /* A bulk watch needs no memory, so it is also the fallback if the key's own watch cannot be added. */
        if (!has_room_for_bulk_watch(shard) && watch_key(set, link, tracked))
            return;
        link->set = set;
        link->watch = (struct bzd_bulk_watch){shard->bulk_watches, note_change};
        shard->bulk_watches = &link->watch;
    }
    link->has_present_key |= tracked->was_present;
    bzd_shard_mark_watched(shard, tracked->spot.hash);
}

static void remove_watches(const struct bzd_read_set_link *link, const blitzdb_env *env,
                           struct bzd_shard *shard) {
    for (struct key_watch *removed = link->key_watches, *next; removed != NULL; removed = next) {
        next = removed->next;
        bzd_shard_unwatch(shard, env, &removed->watch);
        bzd_free(env, removed);
    }
    if (link->set == NULL)
        return;
    struct bzd_bulk_watch **at = &shard->bulk_watches;
    while (*at != &link->watch)
        at = &(*at)->next;
    *at = link->watch.next;
    bzd_shard_clear_watched_if_unused(shard);
}

void bzd_read_set_deinit(struct bzd_read_set *set, const struct bzd_store *store) {
    free_slots(set, store->env);
    if (set->links == NULL)
        return;
    for (uint32_t i = 0; i < store->shard_count; i++)
        remove_watches(&set->links[i], store->env, &store->shards[i]);
    bzd_free(store->env, set->links);
}
