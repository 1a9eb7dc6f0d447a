#include "write/tentative.h"

#include "base/alloc.h"
#include "table/table_lookup.h"

/* -- Keys -------------------------------------------------------------------------------------------- */

/** Notes how long the entry in the table is what the section has seen. */
static void note_presence(struct bzd_section *section, struct bzd_kept *kept) {
    const uint8_t *block = bzd_kept_entry(kept);
    kept->watch.was_present =
        block != NULL && !bzd_shard_has_expired(kept->spot.shard, block, section->now_ms);
    int64_t due_ms = kept->watch.was_present ? bzd_entry_expire_at(block) : 0;
    if (due_ms != 0 && due_ms < section->tentative->due_ms)
        section->tentative->due_ms = due_ms;
}

static void list_in_use(struct bzd_tentative *tentative, struct bzd_kept *kept) {
    if (kept->is_in_use)
        return;
    kept->is_in_use = true;
    kept->next_in_use = tentative->in_use;
    tentative->in_use = kept;
}

static void unlist_up_to(struct bzd_tentative *tentative, const struct bzd_kept *end) {
    for (; tentative->in_use != end; tentative->in_use = tentative->in_use->next_in_use)
        tentative->in_use->is_in_use = false;
}

/** A new key is in use. NULL: no memory. */
static struct bzd_kept *find_or_add(struct bzd_section *section, const struct bzd_spot *spot,
                                    struct bzd_slice key) {
    struct bzd_tentative *tentative = section->tentative;
    for (struct bzd_watch *name = bzd_watchers_chain(tentative->names, spot->hash); name != NULL;
         name = name->next) {
        struct bzd_kept *kept = (struct bzd_kept *)name;
        if (name->hash == spot->hash && kept->spot.keyspace == spot->keyspace &&
            bzd_slice_equal(kept->key, key))
            return kept;
    }
    struct bzd_kept *kept = bzd_kept_create(&section->core->env, spot, key);
    if (kept == NULL)
        return NULL;
    if (bzd_watchers_add(&tentative->names, &section->core->env, &kept->name) != BLITZDB_OK) {
        bzd_kept_destroy(kept);
        return NULL;
    }
    bzd_probe_begin(&(struct bzd_probe){0}, bzd_spot_table(spot), spot->hash); /* loads its bucket */
    kept->next = tentative->keys;
    tentative->keys = kept;
    list_in_use(tentative, kept);
    if (tentative->resumed_ms != 0) {
        note_presence(section, kept);
        tentative->absent_bytes += kept->watch.was_present ? 0 : sizeof *kept + key.size;
    }
    return kept;
}

blitzdb_status bzd_tentative_find(struct bzd_section *section, const struct bzd_spot *spot,
                                  struct bzd_slice key, struct bzd_kept **kept_out) {
    *kept_out = find_or_add(section, spot, key);
    if (*kept_out == NULL)
        return BLITZDB_NO_MEMORY;
    section->tentative->has_changes = true;
    return (*kept_out)->is_in_use ? BLITZDB_OK : BLITZDB_INVALID;
}

blitzdb_status bzd_tentative_save(struct bzd_section *section, const struct bzd_spot *spot,
                                  struct bzd_slice key) {
    struct bzd_kept *kept;
    blitzdb_status status = bzd_tentative_find(section, spot, key, &kept);
    return status == BLITZDB_OK ? bzd_kept_save(kept) : status;
}

/** Puts the section's state of a key into its table. */
static blitzdb_status use(struct bzd_tentative *tentative, struct bzd_kept *kept) {
    if (kept->is_in_use)
        return BLITZDB_OK;
    list_in_use(tentative, kept);
    blitzdb_status status = bzd_kept_exchange(kept, kept->next_in_use);
    if (status != BLITZDB_OK)
        unlist_up_to(tentative, kept->next_in_use);
    return status;
}

static blitzdb_status use_all(struct bzd_tentative *tentative) {
    blitzdb_status status = BLITZDB_OK;
    for (struct bzd_kept *kept = tentative->keys; kept != NULL && status == BLITZDB_OK; kept = kept->next)
        status = use(tentative, kept);
    return status;
}

/* -- Locks ------------------------------------------------------------------------------------------- */

/** Takes the locks that it wants and lacks; false: one that comes out of order is taken. */
static bool lock(struct bzd_section *section) {
    struct bzd_tentative *tentative = section->tentative;
    struct bzd_store *store = &section->core->store;
    for (uint32_t word = 0; word * 64 < store->shard_count; word++)
        for (uint64_t bits = tentative->shards.words[word] & ~section->shards.words[word]; bits != 0;
             bits &= bits - 1) {
            uint32_t index = word * 64 + (uint32_t)__builtin_ctzll(bits);
            if (index >= tentative->locked_end) {
                bzd_rwlock_write_acquire(&store->shards[index].lock);
                tentative->locked_end = index + 1;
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
    section->tentative->locked_end = 0;
    section->tentative->is_working = false;
}

/* -- Pauses ------------------------------------------------------------------------------------------ */

/** Changes whenever a snapshot begins or ends. */
static uint64_t window_of(const struct bzd_core *core) {
    return (uint64_t)core->checkpoint.windows << 2 | core->checkpoint.window;
}

static blitzdb_status watch_keys_in_use(struct bzd_section *section) {
    for (struct bzd_kept *kept = section->tentative->in_use; kept != NULL; kept = kept->next_in_use) {
        kept->watch.alarm = &section->tentative->has_lost;
        if (kept->watch.link == NULL &&
            bzd_shard_watch(kept->spot.shard, &section->core->env, &kept->watch) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
    }
    return BLITZDB_OK;
}

blitzdb_status bzd_tentative_pause(struct bzd_section *section) {
    struct bzd_tentative *tentative = section->tentative;
    struct bzd_core *core = section->core;
    if (!tentative->is_working)
        return BLITZDB_OK;
    if (watch_keys_in_use(section) != BLITZDB_OK || bzd_kept_exchange(tentative->in_use, NULL) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    for (struct bzd_kept *kept = tentative->in_use; kept != NULL; kept = kept->next_in_use)
        note_presence(section, kept);
    unlist_up_to(tentative, NULL);
    if (section->promised > 0)
        bzd_log_withdraw(&core->log, section->promised);
    section->promised = 0;
    section->is_lost = false;
    tentative->unique_indexes_made = core->unique_indexes_made;
    tentative->window = window_of(core);
    tentative->writes = tentative->has_seen_all ? bzd_store_count_writes(&core->store) : 0;
    unlock(section);
    return BLITZDB_OK;
}

static bool has_seen_something(const struct bzd_tentative *tentative) {
    return tentative->keys != NULL || tentative->has_seen_all;
}

/** Whether all is as it was before the pause, and the log will take the records. */
static bool can_go_on(struct bzd_section *section) {
    struct bzd_tentative *tentative = section->tentative;
    struct bzd_core *core = section->core;
    uint8_t *to;
    tentative->resumed_ms = bzd_now_ms(core);
    if (atomic_load(&tentative->has_lost) || tentative->due_ms <= tentative->resumed_ms)
        return false;
    if (tentative->has_seen_all && tentative->writes != bzd_store_count_writes(&core->store))
        return false;
    if (tentative->has_changes && tentative->unique_indexes_made != core->unique_indexes_made)
        return false;
    if (tentative->has_changes && (tentative->needs_window || !core->has_log) &&
        tentative->window != window_of(core))
        return false;
    return section->record_count == 0 || bzd_section_append_begin(section, 0, &to) == BLITZDB_OK;
}

/** Has all the locks that it wants, if need be by way of a pause. */
static blitzdb_status work(struct bzd_section *section) {
    struct bzd_tentative *tentative = section->tentative;
    while (!lock(section))
        if (bzd_tentative_pause(section) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
    if (tentative->is_working)
        return BLITZDB_OK;
    if (tentative->map_version != bzd_store_map_version(&section->core->store) ||
        (has_seen_something(tentative) && !can_go_on(section))) {
        atomic_store(&tentative->has_lost, has_seen_something(tentative));
        unlock(section);
        return BLITZDB_CONDITION_FAILED;
    }
    if (!has_seen_something(tentative))
        section->now_ms = bzd_now_ms(section->core);
    tentative->is_working = true;
    return BLITZDB_OK;
}

/* -- Reaching ---------------------------------------------------------------------------------------- */

static struct bzd_spot spot_of(const struct bzd_section *section, const blitzdb_key *key) {
    struct bzd_spot spot;
    bzd_store_find_spot(&section->core->store, key->keyspace, bzd_slice_of(key->data, key->size), &spot);
    return spot;
}

/** Who has seen nothing cannot lose: it follows an exchange of keyspaces. */
static blitzdb_status lock_keys(struct bzd_section *section, const blitzdb_key *keys, size_t count) {
    struct bzd_tentative *tentative = section->tentative;
    const struct bzd_store *store = &section->core->store;
    for (;;) {
        if (!has_seen_something(tentative))
            tentative->map_version = bzd_store_map_version(store);
        for (size_t i = 0; i < (keys != NULL ? count : store->shard_count); i++)
            bzd_shard_set_add(&tentative->shards,
                              keys != NULL ? bzd_store_shard_index(store, spot_of(section, &keys[i]).hash)
                                           : (uint32_t)i);
        blitzdb_status status = work(section);
        if (status != BLITZDB_CONDITION_FAILED || has_seen_something(tentative))
            return status;
    }
}

/** Most calls are about one of the last keys, which is found without a hash. */
static bool is_at_hand(const struct bzd_section *section, const blitzdb_key *key) {
    const struct bzd_tentative *tentative = section->tentative;
    enum { LAST_KEYS = 4 };
    const struct bzd_kept *kept = tentative->due_ms > tentative->resumed_ms ? tentative->in_use : NULL;
    for (unsigned i = 0; i < LAST_KEYS && kept != NULL; i++, kept = kept->next_in_use)
        if (bzd_slice_equal(kept->key, bzd_slice_of(key->data, key->size)))
            return kept->spot.keyspace == bzd_store_keyspace(&section->core->store, key->keyspace);
    return false;
}

/** Whether one of the keys may have a unique field: what it can be set to depends on all others. */
static bool concerns_all(const struct bzd_section *section, const blitzdb_key *keys, size_t count) {
    const struct bzd_guard *guard = section->core->store.followers.guard;
    for (size_t i = 0; guard != NULL && i < count; i++)
        if (guard->covers(guard, bzd_store_keyspace(&section->core->store, keys[i].keyspace),
                          bzd_slice_of(keys[i].data, keys[i].size), 0))
            return true;
    return false;
}

blitzdb_status bzd_tentative_reach(struct bzd_section *section, const blitzdb_key *keys, size_t count) {
    struct bzd_tentative *tentative = section->tentative;
    if (keys != NULL && (count == 0 || (count == 1 && is_at_hand(section, keys))))
        return BLITZDB_OK;
    blitzdb_status status = lock_keys(section, keys, count);
    bool wants_all = keys == NULL;
    if (status == BLITZDB_OK && !wants_all && !section->whole && concerns_all(section, keys, count)) {
        wants_all = true;
        status = lock_keys(section, NULL, 0);
    }
    if (status == BLITZDB_OK && wants_all && !section->whole) {
        tentative->has_seen_all = true;
        status = use_all(tentative);
        section->whole = status == BLITZDB_OK;
    }
    for (size_t i = 0; keys != NULL && i < count && status == BLITZDB_OK; i++) {
        struct bzd_spot spot = spot_of(section, &keys[i]);
        struct bzd_kept *kept = find_or_add(section, &spot, bzd_slice_of(keys[i].data, keys[i].size));
        status = kept != NULL ? use(tentative, kept) : BLITZDB_NO_MEMORY;
    }
    /* A key that lives by the section's clock, and that others may have seen expired. */
    if (status == BLITZDB_OK && tentative->due_ms <= tentative->resumed_ms)
        return bzd_tentative_pause(section) == BLITZDB_OK ? BLITZDB_CONDITION_FAILED : BLITZDB_NO_MEMORY;
    return status;
}

/* -- Ending ------------------------------------------------------------------------------------------ */

/** What is in use is final. The shards of all keys are locked. */
static void become_ordinary(struct bzd_section *section) {
    struct bzd_tentative *tentative = section->tentative;
    const blitzdb_env *env = &section->core->env;
    unmute(section);
    for (struct bzd_kept *kept = tentative->keys, *next; kept != NULL; kept = next) {
        struct bzd_shard *shard = kept->spot.shard;
        bool is_final = kept->is_in_use && bzd_kept_is_changed(kept);
        next = kept->next;
        if (kept->watch.link != NULL)
            bzd_shard_unwatch(shard, env, &kept->watch);
        if (is_final)
            bzd_shard_note_put(shard, kept->spot.hash);
        if (is_final && kept->expired_keys + kept->expired_fields > 0) {
            shard->expired += kept->expired_keys;
            shard->expired_elements += kept->expired_fields;
        }
        if (is_final && tentative->resumed_ms != 0) /* for who began to count during a pause */
            bzd_shard_count_write(shard);
        bzd_kept_destroy(kept);
    }
    bzd_free(env, tentative->names);
    section->tentative = NULL;
}

blitzdb_status bzd_tentative_confirm(struct bzd_section *section) {
    struct bzd_tentative *tentative = section->tentative;
    if (!tentative->is_working && !tentative->has_changes) {
        bzd_tentative_discard(section); /* it took place before the pause */
        return BLITZDB_OK;
    }
    blitzdb_status status = tentative->is_working ? BLITZDB_OK : work(section);
    /* With a part of it in the store and no memory for either way, nothing is left but to try again. */
    while (status == BLITZDB_OK && use_all(tentative) != BLITZDB_OK)
        if (bzd_tentative_pause(section) == BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
    if (status == BLITZDB_OK)
        become_ordinary(section);
    return status;
}

void bzd_tentative_discard(struct bzd_section *section) {
    (void)lock(section); /* all in order */
    become_ordinary(section);
}
