#include "store/tracked_table.h"

#include "base/alloc.h"

static uint8_t tag_of_hash(uint64_t hash) {
    return (uint8_t)(hash >> 32 | 0x80);
}

static size_t first_slot(const struct bzd_tracked_table *table, uint64_t hash) {
    return hash & (table->slot_count - 1);
}

static size_t next_slot(const struct bzd_tracked_table *table, size_t index) {
    return (index + 1) & (table->slot_count - 1);
}

static void clear_slots(struct bzd_tracked_table *table, void *memory, size_t slot_count) {
    table->slots = memory;
    table->tags = memset((void *)(table->slots + slot_count), 0, slot_count);
    table->slot_count = slot_count;
}

static void free_slots(const struct bzd_tracked_table *table, const blitzdb_env *env) {
    if (table->slot_count > BZD_TRACKED_SLOTS_MIN)
        bzd_free(env, (void *)table->slots);
}

void bzd_tracked_table_init(struct bzd_tracked_table *table, void *room) {
    clear_slots(table, room, BZD_TRACKED_SLOTS_MIN);
}

/* -- Keys -------------------------------------------------------------------------------------------- */

struct bzd_tracked_key *bzd_tracked_table_find(const struct bzd_tracked_table *table,
                                               const struct bzd_spot *spot, struct bzd_slice key) {
    for (size_t i = first_slot(table, spot->hash); table->tags[i] != 0; i = next_slot(table, i)) {
        if (table->tags[i] != tag_of_hash(spot->hash))
            continue;
        struct bzd_tracked_key *tracked = table->slots[i];
        if (tracked->spot.keyspace == spot->keyspace && bzd_slice_equal(tracked->key, key))
            return tracked;
    }
    return NULL;
}

static void fill_slot(struct bzd_tracked_table *table, struct bzd_tracked_key *tracked) {
    size_t i = first_slot(table, tracked->spot.hash);
    while (table->tags[i] != 0)
        i = next_slot(table, i);
    table->tags[i] = tag_of_hash(tracked->spot.hash);
    table->slots[i] = tracked;
}

static bool grow_slots(struct bzd_tracked_table *table, const blitzdb_env *env) {
    const size_t slot_count = BZD_TRACKED_GROWTH_FACTOR * table->slot_count;
    void *memory = bzd_alloc(env, slot_count * BZD_TRACKED_SLOT_BYTES);
    if (memory == NULL)
        return false;
    free_slots(table, env);
    clear_slots(table, memory, slot_count);
    /* The list is in the order of the keys' addresses, so it causes fewer cache misses than the old slots. */
    for (struct bzd_tracked_key *tracked = table->keys; tracked != NULL; tracked = tracked->next)
        fill_slot(table, tracked);
    return true;
}

bool bzd_tracked_table_add(struct bzd_tracked_table *table, const blitzdb_env *env,
                           struct bzd_tracked_key *tracked) {
    if (table->count == table->slot_count / 2 && !grow_slots(table, env))
        return false;
    fill_slot(table, tracked);
    tracked->next = table->keys;
    table->keys = tracked;
    table->count++;
    return true;
}

/* -- Conflicts --------------------------------------------------------------------------------------- */

/** The watch of a table on one shard. */
struct bzd_tracked_link {
    struct bzd_bulk_watch watch;
    struct bzd_tracked_table *table; /**< NULL if the watch has not been added to the shard */
    bool has_present_key;            /**< A flush of the shard is a conflict. */
};

static bool is_conflict(const struct bzd_tracked_link *link, uint64_t hash, enum bzd_watched_change change) {
    const struct bzd_tracked_table *table = link->table;
    if (change == BZD_WATCHED_FLUSH)
        return link->has_present_key;
    for (size_t i = first_slot(table, hash); table->tags[i] != 0; i = next_slot(table, i))
        if (table->tags[i] == tag_of_hash(hash) && table->slots[i]->spot.hash == hash &&
            (change == BZD_WATCHED_PUT || table->slots[i]->was_present))
            return true;
    return false;
}

static void note_change(const struct bzd_bulk_watch *watch, uint64_t hash, enum bzd_watched_change change) {
    const struct bzd_tracked_link *link = (const struct bzd_tracked_link *)watch;
    if (is_conflict(link, hash, change))
        atomic_store(&link->table->has_conflict, true);
}

bool bzd_tracked_table_reserve_links(struct bzd_tracked_table *table, const struct bzd_store *store) {
    if (table->links == NULL)
        table->links = bzd_alloc_zeroed(store->env, store->shard_count * sizeof *table->links);
    return table->links != NULL;
}

void bzd_tracked_table_watch(struct bzd_tracked_table *table, const struct bzd_tracked_key *tracked) {
    struct bzd_shard *shard = tracked->spot.shard;
    struct bzd_tracked_link *link = &table->links[shard->index];
    if (link->table == NULL) {
        link->table = table;
        link->watch = (struct bzd_bulk_watch){shard->bulk_watches, note_change};
        shard->bulk_watches = &link->watch;
    }
    link->has_present_key |= tracked->was_present;
    bzd_shard_mark_watched(shard, tracked->spot.hash);
}

static void detach(struct bzd_shard *shard, const struct bzd_bulk_watch *watch) {
    struct bzd_bulk_watch **at = &shard->bulk_watches;
    while (*at != watch)
        at = &(*at)->next;
    *at = watch->next;
    bzd_shard_clear_watched_if_unused(shard);
}

void bzd_tracked_table_deinit(struct bzd_tracked_table *table, const struct bzd_store *store) {
    free_slots(table, store->env);
    if (table->links == NULL)
        return;
    for (uint32_t i = 0; i < store->shard_count; i++)
        if (table->links[i].table != NULL)
            detach(&store->shards[i], &table->links[i].watch);
    bzd_free(store->env, table->links);
}
