#include "write/optimistic.h"

#include "base/alloc.h"
#include "log/log_append.h"
#include "table/table_lookup.h"
#include "write/parts_log.h"

void bzd_optimistic_init(struct bzd_optimistic *optimistic, uint8_t *room) {
    bzd_read_set_init(&optimistic->read_set, room);
    optimistic->room = room;
    optimistic->room_used = BZD_READ_SET_ROOM;
    optimistic->due_ms = BZD_NEVER;
}

/* -- Keys -------------------------------------------------------------------------------------------- */

static void note_deadline(struct bzd_section *section, int64_t due_ms) {
    if (due_ms > section->now_ms && due_ms < section->optimistic->due_ms)
        section->optimistic->due_ms = due_ms;
}

/**
 * Records whether the key is present, and lowers the transaction's `due_ms` to the next time at which the key
 * or one of its elements expires.
 */
static void note_presence(struct bzd_section *section, struct bzd_tracked_key *tracked) {
    const uint8_t *block = bzd_tracked_key_entry(tracked);
    tracked->was_present =
        block != NULL && !bzd_shard_has_expired(tracked->spot.shard, block, section->now_ms);
    if (!tracked->was_present)
        return;
    note_deadline(section, bzd_entry_expire_at(block));
    if (tracked->spot.shard->has_deadlines && !bzd_entry_is_compressed(block)) {
        struct bzd_entry entry;
        struct bzd_value value;
        bzd_entry_decode_general(block, &entry);
        bzd_value_of_entry(&value, tracked->spot.shard->home, &entry);
        note_deadline(section, bzd_tree_earliest_after_ms(value.trees, section->now_ms));
    }
}

static void list_in_use(struct bzd_optimistic *optimistic, struct bzd_tracked_key *tracked) {
    if (tracked->is_in_use)
        return;
    tracked->is_in_use = true;
    tracked->next_in_use = optimistic->in_use;
    optimistic->in_use = tracked;
}

static void unlist_up_to(struct bzd_optimistic *optimistic, const struct bzd_tracked_key *end) {
    for (; optimistic->in_use != end; optimistic->in_use = optimistic->in_use->next_in_use)
        optimistic->in_use->is_in_use = false;
}

/** Memory for tracked keys, which are all freed together at the end of the transaction. */
struct bzd_key_block {
    struct bzd_key_block *next;
    _Alignas(struct bzd_tracked_key) uint8_t bytes[];
};

/**
 * Allocates a block, and returns its first `size` bytes for one key, or NULL. The rest of the block becomes
 * the `room` for later keys.
 */
static void *add_block(struct bzd_optimistic *optimistic, const blitzdb_env *env, size_t size) {
    struct bzd_key_block *block = bzd_alloc(env, sizeof *block + size + BZD_OPTIMISTIC_ROOM_BYTES);
    if (block == NULL)
        return NULL;
    block->next = optimistic->blocks;
    optimistic->blocks = block;
    optimistic->room = block->bytes + size;
    optimistic->room_used = 0;
    return block->bytes;
}

/** Creates a tracked key. Returns NULL if there is no memory. */
static struct bzd_tracked_key *create(struct bzd_optimistic *optimistic, const blitzdb_env *env,
                                      const struct bzd_spot *spot, struct bzd_slice key) {
    struct bzd_tracked_key *tracked = (void *)(optimistic->room + optimistic->room_used);
    const size_t alignment = _Alignof(struct bzd_tracked_key);
    const size_t size = (sizeof *tracked + key.size + alignment - 1) & ~(alignment - 1);
    uint8_t *edits_room = NULL;
    if (size <= BZD_OPTIMISTIC_ROOM_BYTES - optimistic->room_used)
        optimistic->room_used += size;
    else if ((tracked = add_block(optimistic, env, size)) == NULL)
        return NULL;
    if (optimistic->blocks == NULL &&
        BZD_TRACKED_EDITS_ROOM <= BZD_OPTIMISTIC_ROOM_BYTES - optimistic->room_used) {
        edits_room = optimistic->room + optimistic->room_used;
        optimistic->room_used += BZD_TRACKED_EDITS_ROOM;
    }
    bzd_tracked_key_init(tracked, env, spot, key, edits_room);
    return bzd_read_set_add(&optimistic->read_set, env, tracked) ? tracked : NULL;
}

/** Returns the tracked key for a key, or NULL if there is no memory. A key that is new starts out in use. */
static struct bzd_tracked_key *find_or_add(struct bzd_section *section, const struct bzd_spot *spot,
                                           struct bzd_slice key) {
    struct bzd_optimistic *optimistic = section->optimistic;
    struct bzd_tracked_key *tracked = bzd_read_set_find(&optimistic->read_set, spot, key);
    if (tracked != NULL)
        return tracked;
    tracked = create(optimistic, &section->core->env, spot, key);
    if (tracked == NULL)
        return NULL;
    /* This prefetches the key's bucket. */
    bzd_probe_begin(&(struct bzd_probe){0}, bzd_spot_table(spot), spot->hash);
    list_in_use(optimistic, tracked);
    if (optimistic->resumed_ms != 0) {
        note_presence(section, tracked);
        if (!tracked->was_present)
            optimistic->absent_bytes += sizeof *tracked + key.size + BZD_READ_SET_BYTES_PER_KEY;
    }
    return tracked;
}

blitzdb_status bzd_optimistic_find(struct bzd_section *section, const struct bzd_spot *spot,
                                   struct bzd_slice key, struct bzd_tracked_key **tracked_out) {
    *tracked_out = find_or_add(section, spot, key);
    if (*tracked_out == NULL)
        return BLITZDB_NO_MEMORY;
    section->optimistic->has_changes = true;
    return (*tracked_out)->is_in_use ? BLITZDB_OK : BLITZDB_INVALID;
}

blitzdb_status bzd_optimistic_save(struct bzd_section *section, const struct bzd_spot *spot,
                                   struct bzd_slice key) {
    struct bzd_tracked_key *tracked;
    blitzdb_status status = bzd_optimistic_find(section, spot, key, &tracked);
    return status == BLITZDB_OK ? bzd_tracked_key_save(tracked) : status;
}

/** Exchanges the states of the keys that were listed as in use after `end`, or unlists them if that fails. */
static blitzdb_status exchange_up_to(struct bzd_optimistic *optimistic, const struct bzd_tracked_key *end) {
    const blitzdb_status status = bzd_tracked_key_exchange(optimistic->in_use, end);
    if (status != BLITZDB_OK)
        unlist_up_to(optimistic, end);
    return status;
}

/** Puts the transaction's state of a key into the table. */
static blitzdb_status use(struct bzd_optimistic *optimistic, struct bzd_tracked_key *tracked) {
    if (tracked->is_in_use)
        return BLITZDB_OK;
    list_in_use(optimistic, tracked);
    return exchange_up_to(optimistic, tracked->next_in_use);
}

/** Works like use() for all keys. It takes them in batches that stay in the cache during an exchange. */
static blitzdb_status use_all(struct bzd_optimistic *optimistic) {
    blitzdb_status status = BLITZDB_OK;
    for (struct bzd_tracked_key *tracked = optimistic->read_set.keys;
         tracked != NULL && status == BLITZDB_OK;) {
        const struct bzd_tracked_key *end = optimistic->in_use;
        for (size_t i = 0; i < BZD_TRACKED_BATCH_KEYS && tracked != NULL; i++, tracked = tracked->next)
            list_in_use(optimistic, tracked);
        if (optimistic->in_use != end)
            status = exchange_up_to(optimistic, end);
    }
    return status;
}

/* -- Locks ------------------------------------------------------------------------------------------- */

/**
 * Takes the shard locks that the transaction still needs. Waiting for a lower shard while holding a higher
 * one could deadlock, so it only tries such a lock, and returns false if that lock is busy.
 */
static bool lock(struct bzd_section *section) {
    struct bzd_optimistic *optimistic = section->optimistic;
    struct bzd_store *store = &section->core->store;
    for (uint32_t word = 0; word * 64 < store->shard_count; word++)
        for (uint64_t bits = optimistic->shards.words[word] & ~section->shards.words[word]; bits != 0;
             bits &= bits - 1) {
            uint32_t index = word * 64 + (uint32_t)__builtin_ctzll(bits);
            if (index >= optimistic->locked_end) {
                bzd_rwlock_write_acquire(&store->shards[index].lock);
                optimistic->locked_end = index + 1;
            } else if (!bzd_rwlock_write_try(&store->shards[index].lock)) {
                return false;
            }
            store->shards[index].is_muted = true;
            bzd_shard_set_add(&section->shards, index);
        }
    return true;
}

static void unmute(struct bzd_section *section) {
    struct bzd_store *store = &section->core->store;
    for (uint32_t word = 0; word * 64 < store->shard_count; word++)
        for (uint64_t bits = section->shards.words[word]; bits != 0; bits &= bits - 1)
            store->shards[word * 64 + (uint32_t)__builtin_ctzll(bits)].is_muted = false;
}

static void unlock(struct bzd_section *section) {
    unmute(section);
    bzd_store_write_release(&section->core->store, &section->shards);
    section->shards = (struct bzd_shard_set){0};
    section->whole = false;
    section->optimistic->locked_end = 0;
    section->optimistic->is_working = false;
}

/* -- Pauses ------------------------------------------------------------------------------------------ */

/** Returns a number that changes whenever a snapshot begins or ends. */
static uint64_t window_of(const struct bzd_core *core) {
    return (uint64_t)core->checkpoint.windows << 2 | core->checkpoint.window;
}

blitzdb_status bzd_optimistic_pause(struct bzd_section *section) {
    struct bzd_optimistic *optimistic = section->optimistic;
    struct bzd_core *core = section->core;
    if (!optimistic->is_working)
        return BLITZDB_OK;
    if (!bzd_read_set_reserve_links(&optimistic->read_set, &core->store) ||
        bzd_tracked_key_exchange(optimistic->in_use, NULL) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    for (struct bzd_tracked_key *tracked = optimistic->in_use, *batch_end = tracked; tracked != NULL;
         tracked = tracked->next_in_use) {
        if (tracked == batch_end)
            batch_end = bzd_tracked_key_prefetch(tracked, NULL, false);
        note_presence(section, tracked);
        bzd_read_set_watch(&optimistic->read_set, tracked);
    }
    unlist_up_to(optimistic, NULL);
    if (section->promised > 0)
        bzd_log_withdraw(&core->log, section->promised);
    section->promised = 0;
    section->is_lost = false;
    optimistic->unique_indexes_made = core->unique_indexes_made;
    optimistic->window = window_of(core);
    optimistic->writes = optimistic->has_seen_all ? bzd_store_count_writes(&core->store) : 0;
    unlock(section);
    return BLITZDB_OK;
}

static bool has_seen_something(const struct bzd_optimistic *optimistic) {
    return optimistic->read_set.keys != NULL || optimistic->has_seen_all;
}

/**
 * Validates the transaction after a pause: nothing that it depends on has changed, and the log accepts its
 * records.
 */
static bool can_resume(struct bzd_section *section) {
    struct bzd_optimistic *optimistic = section->optimistic;
    struct bzd_core *core = section->core;
    uint8_t *to;
    optimistic->resumed_ms = bzd_now_ms(core);
    if (atomic_load(&optimistic->read_set.has_conflict) || optimistic->due_ms <= optimistic->resumed_ms)
        return false;
    if (optimistic->has_seen_all && optimistic->writes != bzd_store_count_writes(&core->store))
        return false;
    if (optimistic->has_changes && optimistic->unique_indexes_made != core->unique_indexes_made)
        return false;
    if (optimistic->has_changes && (optimistic->needs_window || !core->has_log) &&
        optimistic->window != window_of(core))
        return false;
    if (optimistic->joined != NULL &&
        (!bzd_parts_log_is_valid(optimistic->joined, core) || core->logs_whole_values))
        return false;
    return section->record_count == 0 || bzd_section_append_begin(section, 0, &to) == BLITZDB_OK;
}

/** Takes all locks that the transaction needs. If the lock order forbids waiting, it pauses first. */
static blitzdb_status work(struct bzd_section *section) {
    struct bzd_optimistic *optimistic = section->optimistic;
    while (!lock(section))
        if (bzd_optimistic_pause(section) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
    if (optimistic->is_working)
        return BLITZDB_OK;
    if (optimistic->map_version != bzd_store_map_version(&section->core->store) ||
        (has_seen_something(optimistic) && !can_resume(section))) {
        atomic_store(&optimistic->read_set.has_conflict, has_seen_something(optimistic));
        unlock(section);
        return BLITZDB_CONDITION_FAILED;
    }
    if (!has_seen_something(optimistic))
        section->now_ms = bzd_now_ms(section->core);
    optimistic->is_working = true;
    return BLITZDB_OK;
}

/* -- Adding keys ------------------------------------------------------------------------------------- */

static void find_spot(const struct bzd_section *section, const blitzdb_key *key, struct bzd_spot *spot_out) {
    bzd_store_find_spot(&section->core->store, key->keyspace, bzd_slice_of(key->data, key->size), spot_out);
}

enum { SPOTS_KEPT = 16 };

/**
 * Locks the shards of the keys, or all shards if `keys` is NULL. `spots_out` receives the locations of the
 * first SPOTS_KEPT keys. A transaction that has read nothing cannot conflict, so it retries after a swap of
 * keyspaces.
 */
static blitzdb_status lock_keys(struct bzd_section *section, const blitzdb_key *keys, size_t count,
                                struct bzd_spot spots_out[SPOTS_KEPT]) {
    struct bzd_optimistic *optimistic = section->optimistic;
    const struct bzd_store *store = &section->core->store;
    for (;;) {
        if (!has_seen_something(optimistic))
            optimistic->map_version = bzd_store_map_version(store);
        for (uint32_t i = 0; keys == NULL && i < store->shard_count; i++)
            bzd_shard_set_add(&optimistic->shards, i);
        /* Go backwards, so that `spots_out` ends up with the locations of the first keys. */
        for (size_t i = keys != NULL ? count : 0; i-- > 0;) {
            find_spot(section, &keys[i], &spots_out[i % SPOTS_KEPT]);
            bzd_shard_set_add(&optimistic->shards,
                              bzd_store_shard_index(store, spots_out[i % SPOTS_KEPT].hash));
        }
        blitzdb_status status = work(section);
        if (status != BLITZDB_CONDITION_FAILED || has_seen_something(optimistic))
            return status;
    }
}

/** Returns true if adding the key would change nothing. Most calls of a transaction use such a key. */
static bool is_in_use(const struct bzd_section *section, const blitzdb_key *key) {
    const struct bzd_optimistic *optimistic = section->optimistic;
    if (optimistic->in_use == NULL || optimistic->due_ms <= optimistic->resumed_ms)
        return false;
    const struct bzd_slice bytes = bzd_slice_of(key->data, key->size);
    struct bzd_spot spot;
    find_spot(section, key, &spot);
    const struct bzd_tracked_key *tracked = bzd_read_set_find(&optimistic->read_set, &spot, bytes);
    return tracked != NULL && tracked->is_in_use;
}

/** Returns true if one of the keys may have a unique field, whose allowed values depend on all other keys. */
static bool needs_all_shards(const struct bzd_section *section, const blitzdb_key *keys, size_t count) {
    const struct bzd_guard *guard = section->core->store.observers.guard;
    for (size_t i = 0; guard != NULL && i < count; i++)
        if (guard->covers(guard, bzd_store_keyspace(&section->core->store, keys[i].keyspace),
                          bzd_slice_of(keys[i].data, keys[i].size), 0))
            return true;
    return false;
}

blitzdb_status bzd_optimistic_add_keys(struct bzd_section *section, const blitzdb_key *keys, size_t count) {
    struct bzd_optimistic *optimistic = section->optimistic;
    if (keys != NULL && (count == 0 || (count == 1 && is_in_use(section, keys))))
        return BLITZDB_OK;
    struct bzd_spot spots[SPOTS_KEPT];
    blitzdb_status status = lock_keys(section, keys, count, spots);
    bool wants_all = keys == NULL;
    if (status == BLITZDB_OK && !wants_all && !section->whole && needs_all_shards(section, keys, count)) {
        wants_all = true;
        status = lock_keys(section, NULL, 0, spots);
    }
    if (status == BLITZDB_OK && wants_all && !section->whole) {
        optimistic->has_seen_all = true;
        status = use_all(optimistic);
        section->whole = status == BLITZDB_OK;
    }
    for (size_t i = 0; keys != NULL && i < count && status == BLITZDB_OK; i++) {
        struct bzd_spot *spot = &spots[i % SPOTS_KEPT];
        /* Keyspaces may have been swapped between two calls of lock_keys(). */
        if (i >= SPOTS_KEPT || wants_all)
            find_spot(section, &keys[i], spot);
        struct bzd_tracked_key *tracked =
            find_or_add(section, spot, bzd_slice_of(keys[i].data, keys[i].size));
        status = tracked != NULL ? use(optimistic, tracked) : BLITZDB_NO_MEMORY;
    }
    /* Report a conflict if a key has not expired by the transaction's clock, but other threads may have seen
     * it as expired. */
    if (status == BLITZDB_OK && optimistic->due_ms <= optimistic->resumed_ms)
        return bzd_optimistic_pause(section) == BLITZDB_OK ? BLITZDB_CONDITION_FAILED : BLITZDB_NO_MEMORY;
    return status;
}

/* -- Ending ------------------------------------------------------------------------------------------ */

/** Makes the changes to the keys in use final, and stops tracking keys. The shards of all keys are locked. */
static void become_ordinary(struct bzd_section *section) {
    struct bzd_optimistic *optimistic = section->optimistic;
    const blitzdb_env *env = &section->core->env;
    unmute(section);
    bzd_read_set_deinit(&optimistic->read_set, &section->core->store);
    for (struct bzd_tracked_key *tracked = optimistic->read_set.keys; tracked != NULL;
         tracked = tracked->next) {
        struct bzd_shard *shard = tracked->spot.shard;
        bool is_final = tracked->is_in_use && bzd_tracked_key_is_changed(tracked);
        if (is_final)
            bzd_shard_note_put(shard, tracked->spot.hash);
        if (is_final && tracked->expired_keys + tracked->expired_fields > 0) {
            shard->expired += tracked->expired_keys;
            shard->expired_elements += tracked->expired_fields;
        }
        /* Count the write again, because another thread may have read the count of writes during a pause. */
        if (is_final && optimistic->resumed_ms != 0)
            bzd_shard_count_write(shard);
        if (tracked->has_other || tracked->edits.data != tracked->edits_room || tracked->undo != NULL)
            bzd_tracked_key_deinit(tracked);
    }
    for (struct bzd_key_block *block = optimistic->blocks, *next; block != NULL; block = next) {
        next = block->next;
        bzd_free(env, block);
    }
    section->optimistic = NULL;
}

blitzdb_status bzd_optimistic_commit(struct bzd_section *section) {
    struct bzd_optimistic *optimistic = section->optimistic;
    /*
     * A transaction that has added all keys may have written a key that expired during a pause. It pauses
     * here, so that work() validates it again and reports the conflict.
     */
    while (optimistic->is_working && optimistic->due_ms <= optimistic->resumed_ms)
        (void)bzd_optimistic_pause(section);
    if (!optimistic->is_working && !optimistic->has_changes) {
        /* A read-only transaction counts as having happened before its pause. */
        bzd_optimistic_discard(section);
        return BLITZDB_OK;
    }
    blitzdb_status status = optimistic->is_working ? BLITZDB_OK : work(section);
    /* The loop must retry if some changes are in the store, and there is not enough memory either to add the
     * rest or to undo them. */
    while (status == BLITZDB_OK && use_all(optimistic) != BLITZDB_OK)
        if (bzd_optimistic_pause(section) == BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
    if (status == BLITZDB_OK && optimistic->joined != NULL)
        bzd_log_need_format(&section->core->log, bzd_record_format(BZD_RECORD_JOIN));
    if (status == BLITZDB_OK)
        become_ordinary(section);
    return status;
}

void bzd_optimistic_discard(struct bzd_section *section) {
    (void)lock(section); /* No lock is held yet, so this cannot fail. */
    become_ordinary(section);
}
