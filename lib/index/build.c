#include "index/build.h"

#include "base/error.h"
#include "base/prefetch.h"
#include "index/prefix_table.h"
#include "index/unique.h"

enum { BUCKETS_PER_STEP = 16, PAIRS_PER_STEP = 256, PREFETCH_DISTANCE = 4 };

struct step {
    struct bzd_index *index;
    const struct bzd_shard *shard;
    int64_t now_ms;
    blitzdb_error *error;
    blitzdb_status status;
};

static void prefetch_entry(void *user, bzd_ref ref) {
    bzd_prefetch(bzd_arena_at(((const struct step *)user)->shard->arena, ref));
}

static void add_entry(void *user, bzd_ref ref) {
    struct step *step = user;
    struct bzd_index *index = step->index;
    const uint8_t *entry = bzd_index_covered(index, bzd_arena_at(step->shard->arena, ref));
    if (entry == NULL || step->status != BLITZDB_OK)
        return;
    const struct bzd_field *duplicate =
        index->state == BZD_INDEX_HIDDEN ? bzd_unique_find_duplicate(index, entry, step->now_ms) : NULL;
    if (duplicate != NULL)
        step->status = bzd_error_set(step->error, BLITZDB_DUPLICATE, 0,
                                     "field '%.64s': two keys have the same value", duplicate->is.name);
    bzd_index_update(index, NULL, entry, entry);
    if (index->unique != 0)
        bzd_index_apply_pending(index->all);
}

/**
 * Indexes the entries in the next few buckets of the shard that the build has reached. The caller has locked
 * that shard.
 */
static blitzdb_status add_buckets(struct bzd_index *index, blitzdb_error *error) {
    const struct bzd_core *core = index->all->core;
    struct step step = {index, &core->store.shards[index->built_shards], bzd_now_ms(core), error, BLITZDB_OK};
    const struct bzd_table *table = bzd_shard_table(step.shard, index->declaration->keyspace);
    const uint64_t enough = index->changes + PAIRS_PER_STEP;
    uint64_t cursor = index->cursor;
    index->has_failed = false;
    for (unsigned i = 0; i < BUCKETS_PER_STEP; i++)
        cursor = bzd_table_scan(table, cursor, prefetch_entry, &step);
    for (unsigned i = 0; i < BUCKETS_PER_STEP && index->changes < enough; i++) {
        cursor = bzd_table_scan(table, index->cursor, add_entry, &step);
        bzd_index_apply_pending(index->all);
        if (step.status != BLITZDB_OK || index->has_failed)
            return step.status != BLITZDB_OK ? step.status : BLITZDB_NO_MEMORY;
        index->cursor = cursor;
        if (cursor == 0) {
            index->built_shards++;
            break;
        }
    }
    return BLITZDB_OK;
}

blitzdb_status bzd_build_step(struct bzd_index *index, bool has_shards, blitzdb_error *error) {
    if (has_shards)
        return add_buckets(index, error);
    struct bzd_indexes *all = index->all;
    const uint32_t shard = index->built_shards;
    struct bzd_rwlock *shard_lock = &all->core->store.shards[shard].lock;
    index->users++;
    bzd_index_unlock(all);
    bzd_rwlock_read_acquire(shard_lock);
    bzd_mutex_acquire(&all->unique_mutex);
    bzd_index_lock(all);
    index->users--;
    blitzdb_status status = index->built_shards == shard ? add_buckets(index, error) : BLITZDB_OK;
    bzd_mutex_release(&all->unique_mutex);
    bzd_rwlock_read_release(shard_lock);
    return status;
}

/** Sorts pairs by code with an LSD radix sort. Returns whichever of the two arrays holds the result. */
static const struct bzd_pair *sort_pairs(struct bzd_pair *pairs, struct bzd_pair *spare, size_t count) {
    for (unsigned bit = 0; bit < 64; bit += 8) {
        size_t ends[256] = {0};
        for (size_t i = 0; i < count; i++)
            ends[pairs[i].code >> bit & 255]++;
        if (ends[pairs->code >> bit & 255] == count)
            continue;
        for (unsigned i = 1; i < 256; i++)
            ends[i] += ends[i - 1];
        for (size_t i = count; i-- > 0;)
            spare[--ends[pairs[i].code >> bit & 255]] = pairs[i];
        struct bzd_pair *sorted = spare;
        spare = pairs;
        pairs = sorted;
    }
    return pairs;
}

static bool fill_tree(struct bzd_index *index, unsigned tree, const struct bzd_buffer *unsorted) {
    const size_t count = unsorted->size / sizeof(struct bzd_pair);
    struct bzd_pair *spare = bzd_alloc(unsorted->env, unsorted->size);
    if (spare == NULL)
        return false;
    const struct bzd_pair *pairs = sort_pairs((void *)unsorted->data, spare, count);
    for (size_t i = 0; i < count && !index->has_failed; i++)
        bzd_index_add(index, tree, pairs[i]);
    bzd_free(unsorted->env, spare);
    return !index->has_failed;
}

/** Builds an index from its list of entries. If memory runs out, the index stays empty and is built later. */
static void build_from_list(struct bzd_index *index) {
    const uint8_t *const *entries = (const void *)index->existing.data;
    const size_t count = index->existing.size / sizeof *entries;
    struct bzd_buffer unsorted[BZD_INDEX_TREES_MAX];
    for (unsigned i = 0; i < BZD_INDEX_TREES_MAX; i++)
        bzd_buffer_init(&unsorted[i], index->memory.env);
    index->unsorted = unsorted;
    for (size_t i = 0; i < count && !index->has_failed; i++) {
        if (i + PREFETCH_DISTANCE < count)
            bzd_prefetch(entries[i + PREFETCH_DISTANCE]);
        bzd_index_update(index, NULL, entries[i], entries[i]);
    }
    bzd_buffer_deinit(&index->existing);
    index->unsorted = NULL;
    index->built_shards = index->all->core->store.shard_count;
    bool is_fine = !index->has_failed;
    for (unsigned i = 0; i < BZD_INDEX_TREES_MAX; i++) {
        is_fine = is_fine && (unsorted[i].size == 0 || fill_tree(index, i, &unsorted[i]));
        bzd_buffer_deinit(&unsorted[i]);
    }
    if (!is_fine)
        bzd_index_clear(index, false);
}

/**
 * Returns true if the index covers an entry and its filter does not reject the entry. Testing the filter this
 * early keeps the lists short when many partial indexes cover the same keys.
 */
static bool may_list(const struct bzd_index *index, const uint8_t *entry) {
    return bzd_index_covered(index, entry) != NULL &&
           (index->filter == NULL || bzd_index_filter_test(index->filter, entry) != BLITZDB_CONDITION_FAILED);
}

/**
 * Appends an entry to the `existing` list of each index that covers it and whose filter does not reject it.
 */
static void list_entry(void *user, bzd_ref ref) {
    const struct step *step = user;
    const uint8_t *entry = bzd_arena_at(step->shard->arena, ref);
    for (const struct bzd_index_prefix *at = bzd_prefix_table_find_entry(step->index->all, entry); at != NULL;
         at = at->next)
        if (!at->index->has_failed && may_list(at->index, entry))
            at->index->has_failed =
                bzd_buffer_append(&at->index->existing, (const void *)&entry, sizeof entry) != BLITZDB_OK;
}

static void list_entries(struct step *step, const struct bzd_table *table) {
    for (uint32_t bucket = 0; bucket < table->bucket_count; bucket++) {
        if (bucket + PREFETCH_DISTANCE < table->bucket_count)
            bzd_table_visit_bucket(table, bucket + PREFETCH_DISTANCE, prefetch_entry, step);
        bzd_table_visit_bucket(table, bucket, list_entry, step);
    }
}

void bzd_build_by_sorting(struct bzd_indexes *all) {
    const struct bzd_store *store = &all->core->store;
    for (unsigned keyspace = 0; keyspace < BLITZDB_KEYSPACES_MAX; keyspace++)
        for (uint32_t i = 0; store->observers.is_guarded[keyspace] && i < store->shard_count; i++)
            list_entries(&(struct step){all->first, .shard = &store->shards[i]},
                         bzd_shard_table(&store->shards[i], keyspace));
    for (struct bzd_index *index = all->first; index != NULL; index = index->next)
        build_from_list(index);
}
