#include "store/shard.h"

#include "base/invariant.h"
#include "store/dictionaries.h"
#include "types/plain.h"
#include "types/string_buffer.h"

/** Returns the partition of an entry, which exists if the entry is counted or room was reserved for it. */
static __attribute__((noinline)) struct bzd_partition *partition_of(const struct bzd_shard *shard,
                                                                    bzd_ref ref) {
    return bzd_shard_partition(shard, bzd_entry_keyspace(bzd_arena_at(shard->arena, ref)));
}

__attribute__((noinline)) void bzd_shard_value(const struct bzd_shard *shard, bzd_ref ref,
                                               struct bzd_value *value_out) {
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(shard->arena, ref), &entry);
    bzd_value_of_entry(value_out, shard->home, &entry);
}

static inline void note_deadlines(struct bzd_shard *shard, const struct bzd_value *value) {
    if (!bzd_value_has_deadlines(value) || shard->has_deadlines)
        return;
    atomic_store_explicit(&shard->has_deadlines, true, memory_order_relaxed);
    struct bzd_observer *order = shard->observers != NULL ? shard->observers->order : NULL;
    for (unsigned keyspace = 0; order != NULL && keyspace < BLITZDB_KEYSPACES_MAX; keyspace++)
        atomic_store_explicit(&order->has_no_deadlines[keyspace], false, memory_order_relaxed);
}

__attribute__((cold)) void bzd_shard_vote(struct bzd_shard *shard, const struct bzd_entry *entry) {
    struct bzd_candidates *candidates = bzd_shard_partition(shard, entry->keyspace)->candidates;
    if (candidates != NULL &&
        bzd_candidates_vote(candidates, bzd_hash(shard->first.table.hash_key, entry->keyspace, entry->key)))
        shard->compression[BZD_COMPRESS].has_candidates = true;
}

__attribute__((noinline)) void bzd_shard_mark_candidate(struct bzd_shard *shard, bzd_ref old_ref,
                                                        bzd_ref ref) {
    struct bzd_entry entry;
    bzd_entry_decode_general(bzd_arena_at(shard->arena, ref), &entry);
    if (entry.collection != 0 ? entry.collection != BLITZDB_TYPE_JSON
                              : entry.dictionary == 0 && entry.value.size < BZD_COMPRESSED_SIZE_MIN)
        return;
    /* A value that uses the current dictionary needs no work. Only its key's expiry has changed. */
    if (entry.dictionary != 0 && entry.dictionary == bzd_dictionaries_of(shard->home.heap)->current)
        return;
    struct bzd_candidates *candidates = bzd_shard_partition(shard, entry.keyspace)->candidates;
    if (candidates != NULL)
        bzd_candidates_add(candidates, bzd_hash(shard->first.table.hash_key, entry.keyspace, entry.key));
    atomic_store_explicit(&shard->compression[BZD_COMPRESS].has_candidates, true, memory_order_relaxed);
    if (old_ref != 0 && bzd_entry_is_compressed(bzd_arena_at(shard->arena, old_ref)))
        bzd_shard_vote(shard, &entry);
}

void bzd_shard_anchor(struct bzd_shard *shard, bzd_ref ref, const struct bzd_value *value) {
    uint8_t room[BZD_ANCHOR_SIZE_MAX], *block = bzd_arena_at(shard->arena, ref);
    struct bzd_slice anchor = bzd_value_anchor(value, room);
    bzd_rwlock_assert_write_held(&shard->lock);
    /*
     * The entry shares its cache line with entries of other shards, so it is written only if it has changed.
     */
    if (memcmp(bzd_entry_value(block).data, anchor.data, anchor.size) != 0)
        bzd_entry_overwrite(block, anchor);
    note_deadlines(shard, value);
    if (shard->marks_candidates && value->type->number == BLITZDB_TYPE_JSON)
        bzd_shard_mark_candidate(shard, 0, ref);
}

uint64_t bzd_shard_memory_of_entry(const struct bzd_shard *shard, const uint8_t *block) {
    struct bzd_entry entry;
    struct bzd_value value;
    bzd_entry_decode_general(block, &entry);
    bzd_value_of_entry(&value, shard->home, &entry);
    return bzd_arena_block_size(bzd_entry_block_size(block)) + bzd_value_bytes(&value) +
           bzd_string_blob_bytes(entry.blob);
}

uint64_t bzd_shard_memory_of(const struct bzd_shard *shard, bzd_ref ref) {
    return ref != 0 ? bzd_shard_memory_of_entry(shard, bzd_arena_at(shard->arena, ref)) : 0;
}

bool bzd_shard_has_expired(const struct bzd_shard *shard, const uint8_t *block, int64_t now_ms) {
    struct bzd_entry entry;
    struct bzd_value value;
    if (!bzd_entry_is_live(bzd_entry_expire_at(block), now_ms))
        return true;
    if (bzd_entry_is_string(block) || bzd_entry_is_compressed(block) ||
        !atomic_load_explicit(&shard->has_deadlines, memory_order_relaxed))
        return false;
    bzd_entry_decode_general(block, &entry);
    bzd_value_of_entry(&value, shard->home, &entry);
    return bzd_value_is_spent(&value, now_ms);
}

static void retain_value(struct bzd_shard *shard, const struct bzd_entry *entry) {
    struct bzd_value value;
    bzd_value_of_entry(&value, shard->home, entry);
    bzd_value_retain(&value);
    note_deadlines(shard, &value);
}

static inline void free_block(struct bzd_shard *shard, bzd_ref ref, const uint8_t *block, size_t size) {
    if (bzd_entry_has_anchor(block))
        bzd_value_release_anchor(shard->home, block);
    bzd_arena_free(shard->arena, ref, size);
}

/**
 * Makes the entry of a large string. It shares the string's existing blob, or the blob of the string buffer
 * (types/string_buffer.h) that holds the bytes. If there is neither, it copies the bytes into a new blob.
 */
static blitzdb_status make_large_string(struct bzd_shard *shard, struct bzd_entry entry, bzd_ref *ref_out) {
    if (entry.blob == NULL)
        entry.blob = bzd_string_buffer_take(shard->home.heap, entry.value);
    if (entry.blob != NULL)
        bzd_string_blob_retain(entry.blob);
    else
        entry.blob = bzd_string_blob_create(shard->home, entry.value, entry.value.size);
    if (entry.blob == NULL)
        return BLITZDB_NO_MEMORY;
    blitzdb_status status = bzd_arena_alloc(shard->arena, bzd_entry_size(&entry), ref_out);
    if (status == BLITZDB_OK)
        bzd_entry_encode(bzd_arena_at(shard->arena, *ref_out), &entry);
    else
        bzd_string_blob_release(shard->home.heap, entry.blob);
    return status;
}

/** Makes the entry of a compressed value, or a plain entry if an index covers it or may be about to. */
static __attribute__((cold, noinline)) blitzdb_status
make_compressed(struct bzd_shard *shard, struct bzd_entry entry, bzd_ref *ref_out) {
    struct bzd_plain plain;
    blitzdb_status status;
    if (bzd_dictionaries_of(shard->home.heap)->holds > 0 ||
        bzd_shard_guards_key(shard, entry.keyspace, entry.key, bzd_entry_type(&entry))) {
        status = bzd_plain_init(&plain, shard->home, &entry);
        if (status == BLITZDB_OK)
            status = bzd_shard_make_entry(shard, &entry, ref_out);
        bzd_plain_deinit(&plain);
        return status;
    }
    status = bzd_arena_alloc(shard->arena, bzd_entry_size(&entry), ref_out);
    if (status == BLITZDB_OK) {
        bzd_entry_encode(bzd_arena_at(shard->arena, *ref_out), &entry);
        bzd_compressed_count(shard->home.heap, &entry, 1);
    }
    return status;
}

blitzdb_status bzd_shard_make_entry(struct bzd_shard *shard, const struct bzd_entry *entry,
                                    bzd_ref *ref_out) {
    if (entry->dictionary != 0)
        return make_compressed(shard, *entry, ref_out);
    if (entry->value.size > BZD_INLINE_STRING_MAX)
        return make_large_string(shard, *entry, ref_out);
    bzd_ref ref;
    blitzdb_status status = bzd_arena_alloc(shard->arena, bzd_entry_size(entry), &ref);
    if (status != BLITZDB_OK)
        return status;
    bzd_entry_encode(bzd_arena_at(shard->arena, ref), entry);
    if (entry->collection != 0)
        retain_value(shard, entry);
    *ref_out = ref;
    return BLITZDB_OK;
}

void bzd_shard_drop_entry(struct bzd_shard *shard, bzd_ref ref) {
    if (ref == 0)
        return;
    const uint8_t *block = bzd_arena_at(shard->arena, ref);
    free_block(shard, ref, block, bzd_entry_block_size(block));
}

/**
 * Updates the numbers of keys and of expiring keys when one entry takes the place of another. Either may be
 * NULL. Each number changes in a single step, because blitzdb_count() reads it without a lock.
 */
static void count_key(struct bzd_partition *partition, const uint8_t *before, const uint8_t *after) {
    const bool had_expiry = before != NULL && (before[0] & BZD_ENTRY_HAS_EXPIRY) != 0;
    const bool has_expiry = after != NULL && (after[0] & BZD_ENTRY_HAS_EXPIRY) != 0;
    if (before == NULL || after == NULL)
        bzd_partition_add(partition, BZD_TOTAL_KEYS, after != NULL ? 1 : (uint64_t)-1);
    if (has_expiry != had_expiry)
        bzd_partition_add(partition, BZD_TOTAL_EXPIRING, has_expiry ? 1 : (uint64_t)-1);
}

/**
 * Adds an entry of `size` bytes to the sums of bytes, expiry times and anchors (`sign` 1), or subtracts it
 * (`sign` -1, in unsigned arithmetic).
 */
static void count_entry(const struct bzd_shard *shard, struct bzd_partition *partition, uint64_t hash,
                        const uint8_t *block, size_t size, uint64_t sign) {
    if ((block[0] & BZD_ENTRY_HAS_EXPIRY) != 0) {
        uint64_t expiry = (uint64_t)bzd_entry_expire_at(block) / BZD_EXPIRY_UNIT_MS;
        bzd_counter_add(&partition->expiry_sum, sign * (expiry - shard->expiry_epoch));
    }
    if (bzd_entry_has_anchor(block)) {
        bzd_partition_count_anchor(partition, hash, sign);
        if ((block[1] & BZD_ENTRY_HAS_DEADLINES) != 0)
            bzd_counter_add(&partition->with_deadlines, sign);
    }
    bzd_partition_add(partition, BZD_TOTAL_ENTRY_BYTES, sign * size);
}

int64_t bzd_shard_deadline_of(const struct bzd_shard *shard, bzd_ref ref, enum bzd_deadline_kind kind) {
    const uint8_t *block = bzd_arena_at(shard->arena, ref);
    if (kind == BZD_KEY_DEADLINES)
        return (block[0] & BZD_ENTRY_HAS_EXPIRY) != 0 ? bzd_entry_expire_at(block) : BZD_NEVER;
    if (bzd_entry_is_string(block) || (block[1] & BZD_ENTRY_HAS_DEADLINES) == 0)
        return BZD_NEVER;
    struct bzd_value value;
    bzd_shard_value(shard, ref, &value);
    return bzd_tree_earliest_ms(value.trees);
}

void bzd_shard_schedule(struct bzd_shard *shard, const struct bzd_partition *partition) {
    int64_t due_ms = bzd_partition_due_ms(partition);
    if (due_ms == BZD_NEVER)
        return;
    while (partition->keyspace >= shard->schedule_size)
        shard->schedule_size = shard->schedule_size > 0 ? 2 * shard->schedule_size : 1;
    bzd_deadlines_add(&shard->schedule, shard->arena->env, shard->schedule_size, partition->keyspace, due_ms);
    atomic_store_explicit(&shard->due_ms, bzd_deadlines_earliest(&shard->schedule), memory_order_relaxed);
}

static void add_deadline(struct bzd_shard *shard, uint64_t hash, bzd_ref ref, enum bzd_deadline_kind kind) {
    struct bzd_partition *partition = partition_of(shard, ref);
    struct bzd_deadlines *index = &partition->deadlines[kind];
    int64_t deadline_ms = bzd_shard_deadline_of(shard, ref, kind), before_ms = bzd_deadlines_earliest(index);
    uint32_t range_count = index->range_count;
    if (deadline_ms == BZD_NEVER)
        return;
    bzd_deadlines_add(index, partition->table.env, partition->table.bucket_count, hash, deadline_ms);
    if (index->range_count != range_count)
        bzd_partition_fit_deadlines(partition);
    if (index->range_count != range_count || deadline_ms < before_ms)
        bzd_shard_schedule(shard, partition);
}

static uint64_t hash_of(const struct bzd_shard *shard, bzd_ref ref) {
    struct bzd_entry entry;
    bzd_entry_decode_general(bzd_arena_at(shard->arena, ref), &entry);
    return bzd_hash(shard->first.table.hash_key, entry.keyspace, entry.key);
}

void bzd_shard_add_deadlines(struct bzd_shard *shard, bzd_ref ref) {
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++)
        add_deadline(shard, hash_of(shard, ref), ref, kind);
}

void bzd_shard_recount(struct bzd_shard *shard, bzd_ref ref, const struct bzd_value *value) {
    uint8_t *block = bzd_arena_at(shard->arena, ref);
    bool has_deadlines = bzd_value_has_deadlines(value);
    if (has_deadlines != ((block[1] & BZD_ENTRY_HAS_DEADLINES) != 0)) {
        block[1] ^= BZD_ENTRY_HAS_DEADLINES;
        bzd_counter_add(&partition_of(shard, ref)->with_deadlines, has_deadlines ? 1 : (uint64_t)-1);
    }
    if (has_deadlines)
        add_deadline(shard, hash_of(shard, ref), ref, BZD_ELEMENT_DEADLINES);
}

/** Updates the counters that only a new collection affects. */
static void count_new_collection(struct bzd_shard *shard, bzd_ref ref) {
    struct bzd_value value;
    bzd_shard_value(shard, ref, &value);
    bzd_shard_recount(shard, ref, &value);
}

/** Subtracts an entry that has left its table from the counters, and frees it. */
static void free_entry(struct bzd_shard *shard, struct bzd_partition *partition, uint64_t hash, bzd_ref ref) {
    const uint8_t *block = bzd_arena_at(shard->arena, ref);
    size_t size = bzd_entry_block_size(block);
    count_entry(shard, partition, hash, block, size, (uint64_t)-1);
    free_block(shard, ref, block, size);
}

/**
 * Frees the blocks that the heap keeps for reuse, if a huge string has just grown into a larger blob. The
 * string will not need a block of its old size again.
 */
static __attribute__((cold)) void free_outgrown(struct bzd_heap *heap, const uint8_t *new_block) {
    enum { HUGE_SIZE = 4 << 20 };
    const struct bzd_string_blob *blob = bzd_entry_blob(new_block);
    if (blob != NULL && blob->size >= HUGE_SIZE && blob->capacity - blob->size >= blob->size / 16)
        bzd_heap_free_spares(heap, false);
}

static inline bool is_followed(const struct bzd_shard *shard, const struct bzd_partition *partition) {
    const struct bzd_observers *observers = shard->observers;
    return observers != NULL &&
           (observers->is_ordered[partition->keyspace] || observers->is_guarded[partition->keyspace]);
}

/**
 * Replaces one entry with another, either of which may be 0, and tells the observers. Returns the entry that
 * is in the table afterwards.
 */
static bzd_ref change_observed(struct bzd_shard *shard, uint64_t hash, bzd_ref old_ref, bzd_ref new_ref,
                               bool may_exchange) {
    struct bzd_guard *guard = shard->observers->guard;
    struct bzd_observer *order = shard->observers->order;
    struct bzd_partition *partition = partition_of(shard, old_ref != 0 ? old_ref : new_ref);
    enum bzd_disposal disposal = BZD_DISPOSAL_FREE;
    const uint8_t *before = old_ref != 0 ? bzd_arena_at(shard->arena, old_ref) : NULL;
    if (before != NULL)
        count_entry(shard, partition, hash, before, bzd_entry_block_size(before), (uint64_t)-1);
    if (guard != NULL)
        disposal = guard->change(guard, shard, old_ref, new_ref, may_exchange);
    bzd_ref stays = disposal == BZD_DISPOSAL_EXCHANGED ? old_ref : new_ref;
    if (disposal == BZD_DISPOSAL_EXCHANGED)
        before = bzd_arena_at(shard->arena, new_ref);
    else if (old_ref == 0)
        bzd_table_insert(&partition->table, hash, new_ref);
    else if (new_ref == 0)
        bzd_table_remove(&partition->table, hash, old_ref);
    else
        bzd_table_replace(&partition->table, hash, old_ref, new_ref);
    if (order != NULL)
        order->change(order, shard, before, stays);
    if (disposal == BZD_DISPOSAL_RETIRE)
        guard->retire(guard, shard, old_ref, new_ref);
    else
        bzd_shard_drop_entry(shard, disposal == BZD_DISPOSAL_EXCHANGED ? new_ref : old_ref);
    return stays;
}

bool bzd_shard_guards(const struct bzd_shard *shard, bzd_ref ref) {
    struct bzd_entry entry;
    if (bzd_shard_guard(shard) == NULL)
        return false;
    bzd_entry_decode_general(bzd_arena_at(shard->arena, ref), &entry);
    return bzd_shard_guards_key(shard, entry.keyspace, entry.key, bzd_entry_type(&entry));
}

/** Makes a duplicate of an entry and adds it to the counters. Returns 0 if there is no memory. */
static __attribute__((cold)) bzd_ref duplicate_entry(struct bzd_shard *shard, bzd_ref ref) {
    const uint8_t *block = bzd_arena_at(shard->arena, ref);
    struct bzd_entry entry;
    bzd_ref duplicate = 0;
    bzd_entry_decode_general(block, &entry);
    if (bzd_shard_make_entry(shard, &entry, &duplicate) != BLITZDB_OK)
        return 0;
    count_entry(shard, partition_of(shard, ref), hash_of(shard, ref), bzd_arena_at(shard->arena, duplicate),
                bzd_entry_size(&entry), 1);
    if (entry.collection != 0)
        count_new_collection(shard, duplicate);
    return duplicate;
}

static inline void before_replace(struct bzd_shard *shard, uint64_t hash, bzd_ref old_ref, bzd_ref new_ref) {
    if (bzd_shard_has_views(shard))
        bzd_read_views_before_replace(shard->views, bzd_shard_view_site(shard, hash), old_ref, new_ref);
}

static void before_move(struct bzd_shard *shard, uint64_t hash, bzd_ref old_ref, bzd_ref new_ref) {
    if (bzd_shard_has_views(shard))
        bzd_read_views_before_move(shard->views, bzd_shard_view_site(shard, hash), old_ref, new_ref);
}

bzd_ref bzd_shard_begin_edit(struct bzd_shard *shard, bzd_ref ref) {
    if (bzd_shard_has_views(shard))
        bzd_shard_before_edit(shard, hash_of(shard, ref), ref);
    return bzd_shard_guards(shard, ref) ? duplicate_entry(shard, ref) : ref;
}

bzd_ref bzd_shard_end_edit(struct bzd_shard *shard, bzd_ref ref, bzd_ref edited,
                           const struct bzd_value *value) {
    bzd_shard_anchor(shard, edited, value);
    bzd_shard_recount(shard, edited, value);
    if (edited == ref)
        return ref;
    const uint64_t hash = hash_of(shard, ref);
    before_replace(shard, hash, ref, edited);
    return change_observed(shard, hash, ref, edited, true);
}

/** Returns true if an entry has no flag set, which means a short string in keyspace 0 without an expiry. */
static inline bool is_plain(const uint8_t *block) {
    return block[0] == 0;
}

static inline size_t plain_size(const uint8_t *block) {
    return (size_t)BZD_ENTRY_SMALL_HEADER + block[1] + block[2];
}

/**
 * The fast path for a plain entry that is new or replaces a plain one. Returns false if it does not apply.
 */
static inline bool put_plain(struct bzd_shard *shard, uint64_t hash, bzd_ref old_ref, bzd_ref new_ref) {
    struct bzd_partition *first = &shard->first;
    const uint8_t *block = bzd_arena_at(shard->arena, new_ref);
    const uint8_t *old_block = old_ref != 0 ? bzd_arena_at(shard->arena, old_ref) : block;
    if (!is_plain(block) || !is_plain(old_block) || shard->observers != NULL || first->slot_counts != NULL)
        return false;
    const size_t size = plain_size(block), old_size = old_ref != 0 ? plain_size(old_block) : 0;
    bzd_counter_add(&first->totals[BZD_TOTAL_ENTRY_BYTES], (uint64_t)size - old_size);
    bzd_table_expect_size(&first->table, size);
    if (old_ref == 0) {
        bzd_counter_add(&first->totals[BZD_TOTAL_KEYS], 1);
        bzd_table_insert(&first->table, hash, new_ref);
    } else {
        bzd_table_replace(&first->table, hash, old_ref, new_ref);
        bzd_arena_free(shard->arena, old_ref, old_size);
    }
    return true;
}

/** Asserts that the thread holds the write lock, or else the table lock for writing. */
static inline void assert_may_publish(const struct bzd_shard *shard) {
#ifndef NDEBUG
    bzd_rwlock_assert_write_held(shard->lock.write_held ? &shard->lock : &shard->table_lock);
#endif
    (void)shard;
}

__attribute__((noinline)) void bzd_shard_notify(const struct bzd_shard *shard, uint64_t hash,
                                                enum bzd_watched_change change) {
    bzd_watches_note(shard->watchers, shard->bulk_watches, hash, change);
}

void bzd_shard_put(struct bzd_shard *shard, uint64_t hash, bzd_ref old_ref, bzd_ref new_ref) {
    assert_may_publish(shard);
    bzd_shard_note_put(shard, hash);
    before_replace(shard, hash, old_ref, new_ref);
    if (__builtin_expect(shard->marks_candidates, 0))
        bzd_shard_mark_candidate(shard, old_ref, new_ref);
    if (put_plain(shard, hash, old_ref, new_ref))
        return;
    const uint8_t *block = bzd_arena_at(shard->arena, new_ref);
    struct bzd_partition *partition = partition_of(shard, new_ref);
    size_t size = bzd_entry_block_size(block);
    count_key(partition, old_ref != 0 ? bzd_arena_at(shard->arena, old_ref) : NULL, block);
    count_entry(shard, partition, hash, block, size, 1);
    if (old_ref == 0 && partition->slot_counts != NULL)
        bzd_partition_count_in_slot(partition, block, 1);
    if (!bzd_entry_is_string(block))
        count_new_collection(shard, new_ref);
    /* A postponed deadline needs no update, because the index may be too early. That saves a cache miss. */
    if ((block[0] & BZD_ENTRY_HAS_EXPIRY) != 0 &&
        (old_ref == 0 ||
         bzd_entry_expire_at(block) < bzd_shard_deadline_of(shard, old_ref, BZD_KEY_DEADLINES)))
        add_deadline(shard, hash, new_ref, BZD_KEY_DEADLINES);
    bzd_table_expect_size(&partition->table, size);
    if (is_followed(shard, partition)) {
        (void)change_observed(shard, hash, old_ref, new_ref, true);
        return;
    }
    if (old_ref == 0) {
        bzd_table_insert(&partition->table, hash, new_ref);
        return;
    }
    bzd_table_replace(&partition->table, hash, old_ref, new_ref);
    free_entry(shard, partition, hash, old_ref);
    if (bzd_entry_has_anchor(block))
        free_outgrown(shard->home.heap, block);
}

__attribute__((cold)) void bzd_shard_substitute(struct bzd_shard *shard, uint64_t hash, bzd_ref old_ref,
                                                bzd_ref new_ref) {
    const uint8_t *block = bzd_arena_at(shard->arena, new_ref);
    struct bzd_partition *partition = partition_of(shard, new_ref);
    bzd_rwlock_assert_write_held(&shard->lock);
    if (!bzd_entry_is_compressed(block))
        bzd_shard_mark_candidate(shard, 0, new_ref);
    count_entry(shard, partition, hash, block, bzd_entry_block_size(block), 1);
    before_move(shard, hash, old_ref, new_ref);
    if (is_followed(shard, partition)) {
        (void)change_observed(shard, hash, old_ref, new_ref, false);
        return;
    }
    bzd_table_replace(&partition->table, hash, old_ref, new_ref);
    free_entry(shard, partition, hash, old_ref);
}

void bzd_shard_overwrite(struct bzd_shard *shard, uint64_t hash, bzd_ref ref, struct bzd_slice value) {
    assert_may_publish(shard);
    bzd_shard_note_put(shard, hash);
    bzd_shard_mark_overwritten(shard, ref);
    bzd_entry_overwrite(bzd_arena_at(shard->arena, ref), value);
}

void bzd_shard_change_expiry(struct bzd_shard *shard, uint64_t hash, bzd_ref ref,
                             const struct bzd_entry *entry, int64_t expire_at_ms) {
    assert_may_publish(shard);
    BZD_ASSERT(entry->expire_at_ms != 0 && expire_at_ms > 0);
    bzd_entry_set_expiry(entry, expire_at_ms);
    bzd_counter_add(&bzd_shard_partition(shard, entry->keyspace)->expiry_sum,
                    (uint64_t)expire_at_ms / BZD_EXPIRY_UNIT_MS -
                        (uint64_t)entry->expire_at_ms / BZD_EXPIRY_UNIT_MS);
    if (expire_at_ms < entry->expire_at_ms)
        add_deadline(shard, hash, ref, BZD_KEY_DEADLINES);
}

void bzd_shard_remove(struct bzd_shard *shard, uint64_t hash, bzd_ref ref) {
    assert_may_publish(shard);
    if (bzd_shard_may_be_watched(shard, hash) && !shard->is_muted)
        bzd_shard_notify(shard, hash, BZD_WATCHED_REMOVAL);
    before_replace(shard, hash, ref, 0);
    struct bzd_partition *partition = partition_of(shard, ref);
    count_key(partition, bzd_arena_at(shard->arena, ref), NULL);
    if (partition->slot_counts != NULL)
        bzd_partition_count_in_slot(partition, bzd_arena_at(shard->arena, ref), UINT32_MAX);
    if (is_followed(shard, partition)) {
        (void)change_observed(shard, hash, ref, 0, false);
        return;
    }
    bzd_table_remove(&partition->table, hash, ref);
    free_entry(shard, partition, hash, ref);
}

__attribute__((cold)) double bzd_shard_ttl_sum_ms(const struct bzd_shard *shard, unsigned keyspace,
                                                  int64_t now_ms) {
    double age_ms = (double)now_ms - (double)(shard->expiry_epoch * BZD_EXPIRY_UNIT_MS);
    const struct bzd_partition *partition = bzd_shard_partition(shard, keyspace);
    int64_t sum = (int64_t)bzd_counter_get(&partition->expiry_sum);
    uint64_t count = bzd_partition_total(partition, BZD_TOTAL_EXPIRING);
    return (double)sum * BZD_EXPIRY_UNIT_MS - (double)count * age_ms;
}

void bzd_shard_count_expired(struct bzd_shard *shard) {
    bzd_counter_add(&shard->expired, 1);
}

void bzd_shard_count_evicted(struct bzd_shard *shard) {
    bzd_counter_add(&shard->evicted, 1);
}

__attribute__((cold)) bool bzd_shard_defrag(struct bzd_shard *shard, uint64_t hash, bzd_ref ref) {
    bzd_rwlock_assert_write_held(&shard->lock);
    struct bzd_partition *partition = partition_of(shard, ref);
    if (is_followed(shard, partition)) {
        bzd_ref duplicate = duplicate_entry(shard, ref);
        if (duplicate == 0)
            return false;
        before_move(shard, hash, ref, duplicate);
        return change_observed(shard, hash, ref, duplicate, false) == duplicate;
    }
    const uint8_t *block = bzd_arena_at(shard->arena, ref);
    size_t size = bzd_entry_block_size(block);
    bzd_ref moved;
    if (bzd_arena_alloc(shard->arena, size, &moved) != BLITZDB_OK)
        return false;
    memcpy(bzd_arena_at(shard->arena, moved), block, size);
    before_move(shard, hash, ref, moved);
    bzd_table_replace(&partition->table, hash, ref, moved);
    bzd_arena_free(shard->arena, ref, size);
    return true;
}

bool bzd_shard_maintain(struct bzd_shard *shard, unsigned keyspace) {
    struct bzd_partition *partition = bzd_shard_partition(shard, keyspace);
    if (keyspace != 0 && partition->table.entry_count == 0 && partition->table.promised_inserts == 0) {
        /* Free an empty table, because a thousand keyspaces could fill the memory with them. */
        if (partition->table.bucket_count > 0)
            bzd_partition_clear(partition);
        return false;
    }
    if (bzd_partition_rests(partition))
        return false;
    bool has_more = bzd_partition_maintain(partition);
    bzd_shard_schedule(shard, partition);
    return has_more;
}
