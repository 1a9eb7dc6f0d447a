#include "store/shard.h"

#include "base/invariant.h"

/* Expiry times are added up in this unit, so that the sum does not overflow. They count from the creation of
 * the shard, so that a reader who sees a key in `expiring` but not yet in the sum is only slightly wrong. */
enum { EXPIRY_UNIT_MS = 256 };

blitzdb_status bzd_shard_init(struct bzd_shard *shard, const blitzdb_env *env, struct bzd_arena *arena,
                              const struct bzd_hash_key *hash_key, _Atomic uint64_t *table_claim) {
    memset(shard, 0, sizeof *shard);
    shard->arena = arena;
    shard->table_claim = table_claim;
    shard->expiry_epoch = (uint64_t)env->now_ms(env->user) / EXPIRY_UNIT_MS;
    bzd_table_init(&shard->table, env, arena, hash_key);
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++)
        bzd_deadlines_init(&shard->deadlines[kind]);
    shard->due_ms = BZD_NEVER;
    return bzd_rwlock_init(&shard->lock, &shard->gate);
}

static void empty_table(struct bzd_shard *shard) {
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++)
        bzd_deadlines_deinit(&shard->deadlines[kind], shard->table.env);
    atomic_store_explicit(&shard->due_ms, BZD_NEVER, memory_order_relaxed);
    bzd_table_deinit(&shard->table);
}

void bzd_shard_deinit(struct bzd_shard *shard) {
    empty_table(shard);
    bzd_rwlock_deinit(&shard->lock);
}

void bzd_shard_value(const struct bzd_shard *shard, bzd_ref ref, struct bzd_value *value_out) {
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(shard->arena, ref), &entry);
    bzd_value_of_entry(value_out, shard->home, &entry);
}

static inline void note_deadlines(struct bzd_shard *shard, const struct bzd_value *value) {
    if (!bzd_value_has_deadlines(value) || shard->has_deadlines)
        return;
    atomic_store_explicit(&shard->has_deadlines, true, memory_order_relaxed);
    if (shard->followers != NULL && shard->followers->order != NULL)
        shard->followers->order->timeless = 0;
}

void bzd_shard_anchor(struct bzd_shard *shard, bzd_ref ref, const struct bzd_value *value) {
    uint8_t room[BZD_ANCHOR_SIZE_MAX], *block = bzd_arena_at(shard->arena, ref);
    struct bzd_slice anchor = bzd_value_anchor(value, room);
    bzd_rwlock_assert_write_held(&shard->lock);
    /* The entry shares its cache line with those of other shards: it is written only if it has to be. */
    if (memcmp(bzd_entry_value(block).data, anchor.data, anchor.size) != 0)
        bzd_entry_overwrite(block, anchor);
    note_deadlines(shard, value);
}

uint64_t bzd_shard_memory_of(const struct bzd_shard *shard, bzd_ref ref) {
    struct bzd_value value;
    if (ref == 0)
        return 0;
    bzd_shard_value(shard, ref, &value);
    const uint8_t *block = bzd_arena_at(shard->arena, ref);
    return bzd_arena_block_size(bzd_entry_block_size(block)) + bzd_value_bytes(&value) +
           bzd_string_blob_bytes(bzd_entry_blob(block));
}

bool bzd_shard_has_expired(const struct bzd_shard *shard, const uint8_t *block, int64_t now_ms) {
    struct bzd_entry entry;
    struct bzd_value value;
    bzd_entry_decode(block, &entry);
    if (!bzd_entry_is_live(entry.expire_at_ms, now_ms))
        return true;
    if (entry.collection == 0 || !atomic_load_explicit(&shard->has_deadlines, memory_order_relaxed))
        return false;
    bzd_value_of_entry(&value, shard->home, &entry);
    return bzd_value_is_spent(&value, now_ms);
}

static void retain_value(struct bzd_shard *shard, const struct bzd_entry *entry) {
    struct bzd_value value;
    bzd_value_of_entry(&value, shard->home, entry);
    bzd_value_retain(&value);
    note_deadlines(shard, &value);
}

static void release_value(void *user, bzd_ref ref) {
    const struct bzd_shard *shard = user;
    bzd_value_release_anchor(shard->home, bzd_arena_at(shard->arena, ref));
}

static inline void free_block(struct bzd_shard *shard, bzd_ref ref, const uint8_t *block, size_t size) {
    if (bzd_entry_has_anchor(block))
        release_value(shard, ref);
    bzd_arena_free(shard->arena, ref, size);
}

/** Makes the entry of a large string, which shares its blob or gets a new one. */
static blitzdb_status make_large_string(struct bzd_shard *shard, struct bzd_entry entry, bzd_ref *ref_out) {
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

blitzdb_status bzd_shard_make_entry(struct bzd_shard *shard, const struct bzd_entry *entry,
                                    bzd_ref *ref_out) {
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

/** Adds to a counter that only the holder of the write lock changes. */
static void add(_Atomic uint64_t *counter, uint64_t difference) {
    uint64_t now = atomic_load_explicit(counter, memory_order_relaxed);
    atomic_store_explicit(counter, now + difference, memory_order_relaxed);
}

/** Counts an entry of `size` bytes in (`sign` 1) or out (`sign` -1, in unsigned arithmetic). */
static void count_entry(struct bzd_shard *shard, const uint8_t *block, size_t size, uint64_t sign) {
    unsigned keyspace = block[0] & BZD_ENTRY_KEYSPACE_MASK;
    add(&shard->keys[keyspace], sign);
    if ((block[0] & BZD_ENTRY_HAS_EXPIRY) != 0) {
        add(&shard->expiring[keyspace], sign);
        uint64_t expiry = (uint64_t)bzd_entry_expire_at(block) / EXPIRY_UNIT_MS;
        add(&shard->expiry_sum[keyspace], sign * (expiry - shard->expiry_epoch));
    }
    if (bzd_entry_has_anchor(block)) {
        shard->collections += sign;
        if ((block[1] & BZD_ENTRY_HAS_DEADLINES) != 0)
            add(&shard->with_deadlines[keyspace], sign);
    }
    add(&shard->entry_bytes, sign * size);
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

static void add_deadline(struct bzd_shard *shard, uint64_t hash, bzd_ref ref, enum bzd_deadline_kind kind) {
    struct bzd_deadlines *index = &shard->deadlines[kind];
    int64_t deadline_ms = bzd_shard_deadline_of(shard, ref, kind);
    uint32_t range_count = index->range_count;
    if (deadline_ms == BZD_NEVER)
        return;
    bzd_deadlines_add(index, shard->table.env, shard->table.bucket_count, hash, deadline_ms);
    if (deadline_ms < atomic_load_explicit(&shard->due_ms, memory_order_relaxed))
        atomic_store_explicit(&shard->due_ms, deadline_ms, memory_order_relaxed);
    if (index->range_count != range_count)
        bzd_shard_fit_deadlines(shard);
}

static uint64_t hash_of(const struct bzd_shard *shard, bzd_ref ref) {
    struct bzd_entry entry;
    bzd_entry_decode_general(bzd_arena_at(shard->arena, ref), &entry);
    return bzd_hash(shard->table.hash_key, entry.keyspace, entry.key);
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
        add(&shard->with_deadlines[block[0] & BZD_ENTRY_KEYSPACE_MASK], has_deadlines ? 1 : (uint64_t)-1);
    }
    if (has_deadlines)
        add_deadline(shard, hash_of(shard, ref), ref, BZD_ELEMENT_DEADLINES);
}

/** The part of counting a new entry in that only a collection needs. */
static void count_new_collection(struct bzd_shard *shard, bzd_ref ref) {
    struct bzd_value value;
    bzd_shard_value(shard, ref, &value);
    bzd_shard_recount(shard, ref, &value);
}

/** Counts an entry out that is in no table any more, and frees it. */
static void free_entry(struct bzd_shard *shard, bzd_ref ref) {
    const uint8_t *block = bzd_arena_at(shard->arena, ref);
    size_t size = bzd_entry_block_size(block);
    count_entry(shard, block, size, (uint64_t)-1);
    free_block(shard, ref, block, size);
}

/** The same for an entry that a large string has replaced: the next such write can reuse its blob. */
static void free_replaced_entry(struct bzd_shard *shard, bzd_ref ref) {
    struct bzd_string_blob *blob = bzd_entry_blob(bzd_arena_at(shard->arena, ref));
    if (blob != NULL)
        bzd_string_blob_retain(blob);
    free_entry(shard, ref);
    if (blob != NULL)
        bzd_string_blob_recycle(shard->home.heap, blob);
}

static inline bool is_followed(const struct bzd_shard *shard, bzd_ref ref) {
    const struct bzd_followers *followers = shard->followers;
    if (followers == NULL)
        return false;
    unsigned keyspace = *bzd_arena_at(shard->arena, ref) & BZD_ENTRY_KEYSPACE_MASK;
    return ((followers->ordered | followers->guarded) >> keyspace & 1) != 0;
}

/** Puts one entry in the place of another, either of which may be 0, and tells the followers. Returns the one
 * that the table has now. */
static bzd_ref change_followed(struct bzd_shard *shard, uint64_t hash, bzd_ref old_ref, bzd_ref new_ref,
                               bool may_exchange) {
    struct bzd_guard *guard = shard->followers->guard;
    struct bzd_follower *order = shard->followers->order;
    enum bzd_fate fate = BZD_FATE_FREE;
    const uint8_t *before = old_ref != 0 ? bzd_arena_at(shard->arena, old_ref) : NULL;
    if (before != NULL)
        count_entry(shard, before, bzd_entry_block_size(before), (uint64_t)-1);
    if (guard != NULL)
        fate = guard->change(guard, shard, old_ref, new_ref, may_exchange);
    bzd_ref stays = fate == BZD_FATE_EXCHANGED ? old_ref : new_ref;
    if (fate == BZD_FATE_EXCHANGED)
        before = bzd_arena_at(shard->arena, new_ref);
    else if (old_ref == 0)
        bzd_table_insert(&shard->table, hash, new_ref);
    else if (new_ref == 0)
        bzd_table_remove(&shard->table, hash, old_ref);
    else
        bzd_table_replace(&shard->table, hash, old_ref, new_ref);
    if (order != NULL)
        order->change(order, shard, before, stays);
    if (fate == BZD_FATE_KEPT)
        guard->retire(guard, shard, old_ref, new_ref);
    else
        bzd_shard_drop_entry(shard, fate == BZD_FATE_EXCHANGED ? new_ref : old_ref);
    return stays;
}

bool bzd_shard_guards(const struct bzd_shard *shard, bzd_ref ref) {
    struct bzd_entry entry;
    if (bzd_shard_guard(shard) == NULL)
        return false;
    bzd_entry_decode_general(bzd_arena_at(shard->arena, ref), &entry);
    return bzd_shard_guards_key(shard, entry.keyspace, entry.key, bzd_entry_type(&entry));
}

/** Another block with the same bytes, counted in; 0: no memory. */
static bzd_ref make_twin(struct bzd_shard *shard, bzd_ref ref) {
    const uint8_t *block = bzd_arena_at(shard->arena, ref);
    struct bzd_entry entry;
    bzd_ref twin = 0;
    bzd_entry_decode_general(block, &entry);
    if (bzd_shard_make_entry(shard, &entry, &twin) != BLITZDB_OK)
        return 0;
    count_entry(shard, bzd_arena_at(shard->arena, twin), bzd_entry_size(&entry), 1);
    if (entry.collection != 0)
        count_new_collection(shard, twin);
    return twin;
}

bzd_ref bzd_shard_begin_edit(struct bzd_shard *shard, bzd_ref ref) {
    return bzd_shard_guards(shard, ref) ? make_twin(shard, ref) : ref;
}

bzd_ref bzd_shard_end_edit(struct bzd_shard *shard, bzd_ref ref, bzd_ref edited,
                           const struct bzd_value *value) {
    bzd_shard_anchor(shard, edited, value);
    bzd_shard_recount(shard, edited, value);
    if (edited == ref)
        return ref;
    return change_followed(shard, hash_of(shard, ref), ref, edited, true);
}

void bzd_shard_put(struct bzd_shard *shard, uint64_t hash, bzd_ref old_ref, bzd_ref new_ref) {
    bzd_rwlock_assert_write_held(&shard->lock);
    bzd_shard_note_put(shard, hash);
    const uint8_t *block = bzd_arena_at(shard->arena, new_ref);
    size_t size = bzd_entry_block_size(block);
    count_entry(shard, block, size, 1);
    if (!bzd_entry_is_string(block))
        count_new_collection(shard, new_ref);
    if ((block[0] & BZD_ENTRY_HAS_EXPIRY) != 0)
        add_deadline(shard, hash, new_ref, BZD_KEY_DEADLINES);
    bzd_table_expect_size(&shard->table, size);
    if (is_followed(shard, new_ref)) {
        (void)change_followed(shard, hash, old_ref, new_ref, true);
        return;
    }
    if (old_ref == 0) {
        bzd_table_insert(&shard->table, hash, new_ref);
        return;
    }
    bzd_table_replace(&shard->table, hash, old_ref, new_ref);
    if (bzd_entry_has_anchor(block) && bzd_entry_is_string(block))
        free_replaced_entry(shard, old_ref);
    else
        free_entry(shard, old_ref);
}

void bzd_shard_overwrite(struct bzd_shard *shard, uint64_t hash, bzd_ref ref, struct bzd_slice value) {
    bzd_rwlock_assert_write_held(&shard->lock);
    bzd_shard_note_put(shard, hash);
    bzd_entry_overwrite(bzd_arena_at(shard->arena, ref), value);
}

void bzd_shard_remove(struct bzd_shard *shard, uint64_t hash, bzd_ref ref) {
    bzd_rwlock_assert_write_held(&shard->lock);
    if (bzd_shard_may_be_watched(shard, hash) && !shard->is_muted)
        bzd_watchers_note_removal(shard->watchers, hash);
    if (is_followed(shard, ref)) {
        (void)change_followed(shard, hash, ref, 0, false);
        return;
    }
    bzd_table_remove(&shard->table, hash, ref);
    free_entry(shard, ref);
}

bool bzd_shard_has_expiring(const struct bzd_shard *shard) {
    for (unsigned keyspace = 0; keyspace < BLITZDB_KEYSPACES; keyspace++)
        if (atomic_load_explicit(&shard->expiring[keyspace], memory_order_relaxed) > 0)
            return true;
    return false;
}

double bzd_shard_ttl_sum_ms(const struct bzd_shard *shard, unsigned keyspace, int64_t now_ms) {
    double age_ms = (double)now_ms - (double)(shard->expiry_epoch * EXPIRY_UNIT_MS);
    int64_t sum = (int64_t)atomic_load_explicit(&shard->expiry_sum[keyspace], memory_order_relaxed);
    uint64_t count = atomic_load_explicit(&shard->expiring[keyspace], memory_order_relaxed);
    return (double)sum * EXPIRY_UNIT_MS - (double)count * age_ms;
}

void bzd_shard_count_expired(struct bzd_shard *shard) {
    add(&shard->expired, 1);
}

void bzd_shard_count_evicted(struct bzd_shard *shard) {
    add(&shard->evicted, 1);
}

bool bzd_shard_tidy(struct bzd_shard *shard, uint64_t hash, bzd_ref ref) {
    bzd_rwlock_assert_write_held(&shard->lock);
    if (is_followed(shard, ref)) {
        bzd_ref twin = make_twin(shard, ref);
        return twin != 0 && change_followed(shard, hash, ref, twin, false) == twin;
    }
    const uint8_t *block = bzd_arena_at(shard->arena, ref);
    size_t size = bzd_entry_block_size(block);
    bzd_ref moved;
    if (bzd_arena_alloc(shard->arena, size, &moved) != BLITZDB_OK)
        return false;
    memcpy(bzd_arena_at(shard->arena, moved), block, size);
    bzd_table_replace(&shard->table, hash, ref, moved);
    bzd_arena_free(shard->arena, ref, size);
    return true;
}

/** Whether the table has the memory that was noted last. */
static bool is_as_noted(const struct bzd_shard *shard) {
    const struct bzd_table *table = &shard->table;
    const struct bzd_noted_table *noted = &shard->noted;
    return table->bytes == noted->bytes && table->bucket_count == noted->bucket_count &&
           table->overflow_count == noted->overflow_count &&
           table->overflow_free_count == noted->overflow_free_count;
}

/** Notes the size of the table; returns whether it has changed. The sum over all shards is one number that
 * changes when a table grows, so that a write at the memory limit need not look at every shard. */
static bool note_table(struct bzd_shard *shard) {
    const struct bzd_table *table = &shard->table;
    uint64_t index_bytes = 0, index_claim = 0;
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++) {
        index_bytes += bzd_deadlines_bytes(&shard->deadlines[kind]);
        index_claim += bzd_deadlines_bytes_claimed(&shard->deadlines[kind], table->bucket_count);
    }
    if (is_as_noted(shard) && shard->noted.index_bytes == index_bytes &&
        shard->noted.index_claim == index_claim)
        return false;
    shard->noted = (struct bzd_noted_table){table->bytes,          table->bucket_count,
                                            table->overflow_count, table->overflow_free_count,
                                            index_bytes,           index_claim};
    uint64_t claimed = table->bytes + bzd_table_bytes_ahead(table) + index_claim;
    atomic_store_explicit(&shard->table_bytes, table->bytes + index_bytes, memory_order_relaxed);
    if (claimed != shard->claimed_bytes)
        atomic_fetch_add_explicit(shard->table_claim, claimed - shard->claimed_bytes, memory_order_relaxed);
    shard->claimed_bytes = claimed;
    return true;
}

static void fit_deadlines(struct bzd_shard *shard) {
    int64_t due_ms = BZD_NEVER;
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++) {
        struct bzd_deadlines *index = &shard->deadlines[kind];
        if (!bzd_deadlines_is_in_use(index))
            continue;
        bzd_deadlines_fit(index, shard->table.env, shard->table.bucket_count);
        due_ms = bzd_deadlines_earliest(index) < due_ms ? bzd_deadlines_earliest(index) : due_ms;
        if (index->unchecked > 0)
            atomic_store(&shard->has_ranges_to_visit, true);
    }
    atomic_store_explicit(&shard->due_ms, due_ms, memory_order_relaxed);
}

void bzd_shard_fit_deadlines(struct bzd_shard *shard) {
    fit_deadlines(shard);
    if (note_table(shard))
        shard->table_rests = false;
}

bool bzd_shard_maintain(struct bzd_shard *shard) {
    enum { CHECKED_ENTRIES_MAX = 100 }; /* the check walks through the whole table */
    if (shard->table_rests && is_as_noted(shard) && bzd_table_fits(&shard->table))
        return false; /* most writes change nothing but a bucket */
    bool has_more = bzd_table_maintain(&shard->table);
    fit_deadlines(shard);
    BZD_INVARIANT(shard->table.entry_count > CHECKED_ENTRIES_MAX || bzd_table_is_valid(&shard->table));
    shard->table_rests = !note_table(shard) && !has_more;
    return has_more;
}

void bzd_shard_forget(struct bzd_shard *shard) {
    bzd_rwlock_assert_write_held(&shard->lock);
    for (uint32_t bucket = 0; shard->collections > 0 && bucket < shard->table.bucket_count; bucket++)
        bzd_table_visit_bucket(&shard->table, bucket, release_value, shard);
    if (shard->watchers != NULL)
        bzd_watchers_note_flush(shard->watchers);
    shard->collections = 0;
    atomic_store_explicit(&shard->has_deadlines, false, memory_order_relaxed);
    empty_table(shard);
    for (unsigned keyspace = 0; keyspace < BLITZDB_KEYSPACES; keyspace++) {
        atomic_store_explicit(&shard->keys[keyspace], 0, memory_order_relaxed);
        atomic_store_explicit(&shard->expiring[keyspace], 0, memory_order_relaxed);
        atomic_store_explicit(&shard->expiry_sum[keyspace], 0, memory_order_relaxed);
        atomic_store_explicit(&shard->with_deadlines[keyspace], 0, memory_order_relaxed);
    }
    atomic_store_explicit(&shard->entry_bytes, 0, memory_order_relaxed);
    (void)note_table(shard);
}

/** Returns true for the only watch of a caller on its key. The watches of tentative sections have alarms. */
static bool is_only_watch(const struct bzd_shard *shard, const struct bzd_watch *watch) {
    if (watch->alarm != NULL)
        return false;
    const struct bzd_watch *other = bzd_watchers_chain(shard->watchers, watch->hash);
    while (other != NULL && (other == watch || other->hash != watch->hash || other->alarm != NULL))
        other = other->next;
    return other == NULL;
}

blitzdb_status bzd_shard_watch(struct bzd_shard *shard, const blitzdb_env *env, struct bzd_watch *watch) {
    blitzdb_status status = bzd_watchers_add(&shard->watchers, env, watch);
    if (status != BLITZDB_OK)
        return status;
    shard->watched |= UINT64_C(1) << watch->hash % 64;
    add(&shard->watched_keys, is_only_watch(shard, watch));
    return BLITZDB_OK;
}

void bzd_shard_unwatch(struct bzd_shard *shard, const blitzdb_env *env, struct bzd_watch *watch) {
    if (is_only_watch(shard, watch))
        add(&shard->watched_keys, (uint64_t)-1);
    bzd_watchers_remove(&shard->watchers, env, watch);
    if (shard->watchers == NULL)
        shard->watched = 0;
}
