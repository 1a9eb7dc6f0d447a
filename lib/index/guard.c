#include "index/guard.h"

#include "index/build.h"
#include "index/parallel_write.h"
#include "index/prefix_table.h"
#include "index/unique.h"
#include "index/vectors.h"
#include "index/view.h"
#include "write/section.h"

enum { EXCHANGE_MAX = 4096, STEPS_PER_ROUND = 16 };

static bool covers(const struct bzd_guard *guard, unsigned keyspace, struct bzd_slice key, unsigned type) {
    const struct bzd_index_prefix *at = bzd_prefix_table_find((const struct bzd_indexes *)guard, key);
    while (at != NULL && !bzd_index_covers_key(at->index, keyspace, key, type))
        at = at->next;
    return at != NULL;
}

/**
 * Decides whether the new entry should swap contents with the old entry, and so take over its address. Pairs
 * point to that address, so the pairs of unchanged fields then need no update.
 */
static enum bzd_disposal fate_of(const uint8_t *before, const uint8_t *after) {
    if (before == NULL || after == NULL)
        return BZD_DISPOSAL_FREE;
    size_t size = bzd_entry_block_size(before);
    return size <= EXCHANGE_MAX && size == bzd_entry_block_size(after) ? BZD_DISPOSAL_EXCHANGED
                                                                       : BZD_DISPOSAL_FREE;
}

static void exchange(uint8_t *before, uint8_t *after) {
    uint8_t room[EXCHANGE_MAX];
    size_t size = bzd_entry_block_size(before);
    memcpy(room, before, size);
    memcpy(before, after, size);
    memcpy(after, room, size);
}

/**
 * Updates the indexes for a changed entry while holding the index lock only in shared mode. Returns false,
 * and changes nothing, if the update needs the exclusive lock.
 */
static bool change_in_parallel(const struct bzd_index_prefix *first, const struct bzd_shard *shard,
                               uint8_t *before, uint8_t *after, bool exchanges) {
    struct bzd_parallel_write write; /* The structure is large, so it is not zeroed. */
    write.all = first->index->all;
    write.changes.count = 0;
    write.changes.is_incomplete = false;
    for (const struct bzd_index_prefix *at = first; at != NULL; at = at->next) {
        struct bzd_index *index = at->index;
        const uint8_t *was = bzd_index_covered(index, before), *is = bzd_index_covered(index, after);
        if ((was == NULL && is == NULL) || index->state == BZD_INDEX_DROPPED)
            continue;
        if (!index->has_only_pairs)
            return false;
        bzd_index_plan_update(index, &write.changes, was, is, exchanges ? before : after);
    }
    if (write.changes.is_incomplete || !bzd_parallel_write_begin(&write, shard, exchanges ? before : NULL))
        return false;
    if (exchanges)
        exchange(before, after);
    bzd_parallel_write_end(&write);
    return true;
}

static enum bzd_disposal change(struct bzd_guard *guard, struct bzd_shard *shard, bzd_ref old_ref,
                                bzd_ref new_ref, bool may_exchange) {
    struct bzd_indexes *all = (struct bzd_indexes *)guard;
    uint8_t *before = old_ref != 0 ? bzd_arena_at(shard->arena, old_ref) : NULL;
    uint8_t *after = new_ref != 0 ? bzd_arena_at(shard->arena, new_ref) : NULL;
    const struct bzd_index_prefix *first = bzd_prefix_table_find_entry(all, before != NULL ? before : after);
    while (first != NULL && bzd_index_covered(first->index, before) == NULL &&
           bzd_index_covered(first->index, after) == NULL)
        first = first->next;
    if (first == NULL)
        return BZD_DISPOSAL_FREE;
    enum bzd_disposal disposal = fate_of(before, may_exchange ? after : NULL);
    if (change_in_parallel(first, shard, before, after, disposal == BZD_DISPOSAL_EXCHANGED))
        return disposal;
    bzd_observer_acquire_for(&all->lock, shard);
    if (all->newest_view != NULL && old_ref != 0 && bzd_view_keeps(all, shard, old_ref, new_ref))
        disposal = BZD_DISPOSAL_RETIRE;
    for (const struct bzd_index_prefix *at = first; at != NULL; at = at->next) {
        struct bzd_index *index = at->index;
        const uint8_t *was = bzd_index_covered(index, before), *is = bzd_index_covered(index, after);
        if ((was != NULL || is != NULL) && index->state != BZD_INDEX_DROPPED)
            bzd_index_update(index, was, is, disposal == BZD_DISPOSAL_EXCHANGED ? before : after);
    }
    /* This call reads the new words from `after`, so it must precede the swap. */
    bzd_index_apply_pending(all);
    if (disposal == BZD_DISPOSAL_EXCHANGED)
        exchange(before, after);
    bzd_index_unlock(all);
    return disposal;
}

/** Returns a bit mask of the indexed fields of a struct that overlap the byte range [`begin`, `end`). */
static uint64_t fields_within(const struct bzd_index *index, size_t begin, size_t end) {
    uint64_t fields = 0;
    for (unsigned i = 0; i < index->field_count; i++) {
        const blitzdb_field *field = &index->fields[i].is;
        if ((index->fields[i].is_sorted || index->fields[i].is_inverted ||
             bzd_field_is_approximate(&index->fields[i])) &&
            field->offset < end && begin < (size_t)field->offset + field->size)
            fields |= (uint64_t)1 << i;
    }
    return fields;
}

static bool changes_unique_field(const struct bzd_indexes *all, const uint8_t *entry, size_t begin,
                                 size_t end) {
    for (const struct bzd_index_prefix *at = bzd_prefix_table_find_entry(all, entry); at != NULL;
         at = at->next)
        if (bzd_index_covered(at->index, entry) != NULL &&
            (fields_within(at->index, begin, end) & at->index->unique) != 0)
            return true;
    return false;
}

/** Removes or adds the pairs of an entry, in the indexes that have a field within these bytes. */
static void update_range(struct bzd_indexes *all, const uint8_t *entry, size_t begin, size_t end, bool adds) {
    for (const struct bzd_index_prefix *at = bzd_prefix_table_find_entry(all, entry); at != NULL;
         at = at->next)
        if (at->index->state != BZD_INDEX_DROPPED && bzd_index_covered(at->index, entry) != NULL &&
            (at->index->is_partial || fields_within(at->index, begin, end) != 0))
            bzd_index_update(at->index, adds ? NULL : entry, adds ? entry : NULL, entry);
    bzd_index_apply_pending(all);
}

/**
 * Patches a struct in place and updates its indexes. Returns true if it has applied the patch. Unless `must`
 * is set, the patch is refused if an open view contains the entry or if a unique field would change. No view
 * can open until the writer has unlocked the shard, so no view sees a patch that is rolled back later.
 */
static bool rewrite(struct bzd_guard *guard, struct bzd_shard *shard, const uint8_t *entry,
                    const struct bzd_patch *patch, size_t size, bool must) {
    struct bzd_indexes *all = (struct bzd_indexes *)guard;
    struct bzd_string_blob *blob = bzd_entry_blob(entry);
    const size_t begin = patch->offset < blob->size ? patch->offset : blob->size;
    const size_t end = size < blob->size ? blob->size : bzd_patch_end(*patch);
    bzd_observer_acquire_for(&all->lock, shard);
    const bool writes =
        must || (!bzd_view_may_read(all, entry) && !changes_unique_field(all, entry, begin, end));
    if (writes) {
        update_range(all, entry, begin, end, false);
        bzd_string_blob_rewrite(blob, *patch, size);
        update_range(all, entry, begin, end, true);
    }
    bzd_index_unlock(all);
    return writes;
}

static __attribute__((cold)) void flush(struct bzd_guard *guard, unsigned keyspace) {
    struct bzd_indexes *all = (struct bzd_indexes *)guard;
    bzd_observer_acquire_for(&all->lock, all->core->store.shards);
    for (struct bzd_index *index = all->first; index != NULL; index = index->next)
        if (keyspace == BZD_ALL_KEYSPACES || keyspace == index->declaration->keyspace)
            bzd_index_clear(index, true);
    bzd_index_unlock(all);
}

static bool wants_building(const struct bzd_index *index) {
    return index->state == BZD_INDEX_DECLARED && !bzd_index_is_built(index);
}

void bzd_guard_build_unique(struct bzd_indexes *all, bool has_shards) {
    if (!all->has_work)
        return;
    bzd_index_lock(all);
    for (struct bzd_index *index = all->first; index != NULL; index = index->next)
        while (index->unique != 0 && wants_building(index) &&
               bzd_build_step(index, has_shards, NULL) == BLITZDB_OK)
            continue;
    bzd_index_unlock(all);
}

static bool changes_unique(const struct bzd_guard *guard, const struct bzd_txn *txn) {
    for (const struct bzd_txn_key *txn_key = txn->txn_keys; txn_key < txn->txn_keys + txn->count; txn_key++)
        if (txn_key->change != BZD_CHANGE_NONE && covers(guard, txn_key->keyspace, txn_key->key, 0))
            return true;
    return false;
}

/**
 * Checks the unique constraints of a transaction. A section holds `unique_mutex` until the section ends,
 * because another writer may reuse a value that the section has removed only after the removal is logged.
 */
static blitzdb_status admit(struct bzd_guard *guard, struct bzd_txn *txn) {
    struct bzd_indexes *all = (struct bzd_indexes *)guard;
    struct bzd_section *section = txn->db->section;
    struct bzd_guard **held = section != NULL ? &section->held_guard : &txn->held_guard;
    if (!changes_unique(guard, txn))
        return BLITZDB_OK;
    if (section != NULL && section->whole) {
        bzd_guard_build_unique(all, true);
    } else if (section != NULL && section->optimistic != NULL) {
        /* The key was never added to the section. If it had been, the section would hold all locks. */
        return BLITZDB_INVALID;
    } else if (*held == NULL) {
        bzd_mutex_acquire(&all->unique_mutex);
        *held = guard;
    }
    blitzdb_status status = BLITZDB_OK;
    bzd_index_lock(all);
    for (const struct bzd_index *index = all->first; index != NULL && status == BLITZDB_OK;
         index = index->next)
        status = index->state != BZD_INDEX_DROPPED ? bzd_unique_check(index, txn) : BLITZDB_OK;
    bzd_index_unlock(all);
    return status;
}

static void release(struct bzd_guard *guard) {
    struct bzd_indexes *all = (struct bzd_indexes *)guard;
    bzd_mutex_release(&all->unique_mutex);
    bzd_guard_build_unique(all, false);
}

static bool is_garbage(const struct bzd_index *index) {
    return index->state == BZD_INDEX_DROPPED && index->users == 0;
}

__attribute__((cold)) void bzd_guard_update(struct bzd_indexes *all) {
    struct bzd_core *core = all->core;
    bool *is_guarded = memset(core->store.observers.is_guarded, 0, sizeof core->store.observers.is_guarded);
    bool has_structs[BLITZDB_KEYSPACES_MAX] = {false};
    bzd_index_lock(all);
    for (struct bzd_index **link = &all->first, *index; (index = *link) != NULL;)
        if (is_garbage(index)) {
            *link = index->next;
            bzd_prefix_table_remove(index);
            bzd_index_destroy(index);
            /* The values that the index covered may now be compressed. */
            core->store.dictionaries.has_leftover = true;
        } else {
            is_guarded[index->declaration->keyspace] = true;
            has_structs[index->declaration->keyspace] |=
                index->declaration->index.type == BLITZDB_TYPE_STRING;
            link = &index->next;
        }
    bzd_prefix_table_link(all);
    bzd_index_unlock(all);
    for (unsigned i = 0; i < BZD_FAST_PATHS; i++)
        bzd_fast_path_set_slow_reason(&core->fast_paths->of[i], BZD_SLOW_PATH_GUARD, has_structs[i]);
    core->store.observers.guard = all->first != NULL ? &all->guard : NULL;
    bzd_observers_announce(&core->store);
}

static __attribute__((cold)) bool work(struct bzd_guard *guard) {
    struct bzd_indexes *all = (struct bzd_indexes *)guard;
    unsigned steps = 0;
    bool has_garbage = false;
    if (!all->has_work)
        return false;
    bzd_index_lock(all);
    for (struct bzd_index *index = all->first; index != NULL; index = index->next)
        while (steps < STEPS_PER_ROUND && wants_building(index) &&
               bzd_build_step(index, false, NULL) == BLITZDB_OK)
            steps++;
    bool has_work = false;
    for (struct bzd_index *index = all->first; index != NULL; index = index->next) {
        /* Only the first step of a round may renumber a long document, because that is slow. */
        while (steps < STEPS_PER_ROUND && bzd_documents_are_compacting(&index->text.state.documents))
            bzd_index_compact(index, steps++ == 0 ? BZD_DOCUMENT_LENGTH_MAX : 0);
        has_work |= index->state == BZD_INDEX_DROPPED || !bzd_index_is_built(index);
        has_garbage |= is_garbage(index);
    }
    all->has_work = has_work || steps == STEPS_PER_ROUND;
    bzd_index_unlock(all);
    if (has_garbage) {
        bzd_store_write_acquire_all(all->lock.store);
        bzd_guard_update(all);
        bzd_store_write_release_all(all->lock.store);
    }
    return steps == STEPS_PER_ROUND;
}

void bzd_guard_init(struct bzd_indexes *all) {
    all->guard = (struct bzd_guard){.covers = covers,
                                    .change = change,
                                    .rewrite = rewrite,
                                    .retire = bzd_view_retire,
                                    .flush = flush,
                                    .retire_tables = bzd_view_retire_tables,
                                    .admit = admit,
                                    .release = release,
                                    .work = work,
                                    .lock = &all->lock.lock};
}
