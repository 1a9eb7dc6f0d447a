/** The public calls for sections, optimistic transactions and watched keys. */
#include "base/struct_size.h"
#include "store/flush.h"
#include "write/evict.h"
#include "write/optimistic.h"
#include "write/parts_log.h"
#include "write/spot.h"
#include "write/txn_log.h"

struct blitzdb_watch {
    struct bzd_watch watch;
    const blitzdb *db;       /**< of the key's keyspace */
    struct bzd_shard *shard; /**< of the key, as long as keyspaces are not exchanged */
    unsigned keyspace;       /**< as stored, as long as that */
    size_t key_size;
    uint8_t key[];
};

enum { RECORDS_ROOM_BYTES = 2048 };

struct blitzdb_section {
    struct bzd_optimistic optimistic;
    struct bzd_section section;
    struct bzd_parts_log parts; /**< the parts that blitzdb_section_log_ahead() has logged */
    /** One for each keyspace. The room for the records and the room of `optimistic` follow. */
    struct blitzdb handles[];
};

/* ---- Watches ---- */

static struct bzd_slice key_of(const blitzdb_watch *watch) {
    return bzd_slice_of(watch->key, watch->key_size);
}

/** True if the key has a live entry. Its shard is locked. */
static bool is_present(const blitzdb_watch *watch, int64_t now_ms) {
    const uint8_t *block;
    bzd_ref ref = bzd_table_look_up(bzd_shard_table(watch->shard, watch->keyspace), watch->watch.hash,
                                    key_of(watch), &block);
    return ref != 0 && !bzd_shard_has_expired(watch->shard, block, now_ms);
}

static bool is_marked(const blitzdb_watch *watch) {
    return atomic_load_explicit(&watch->watch.changed, memory_order_acquire);
}

/** Whether the key has changed, expiry included. Its shard is locked. */
static bool has_changed(const blitzdb_watch *watch, int64_t now_ms) {
    return is_marked(watch) || (watch->watch.was_present && !is_present(watch, now_ms));
}

blitzdb_status blitzdb_watch_create(blitzdb *db, const void *key, size_t key_size,
                                    blitzdb_watch **watch_out) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status == BLITZDB_OK)
        status = watch_out == NULL ? BLITZDB_INVALID : bzd_check_bytes(key, key_size);
    if (status != BLITZDB_OK)
        return status;
    const blitzdb_env *env = &db->core->env;
    blitzdb_watch *watch = bzd_alloc_zeroed(env, sizeof *watch + key_size);
    struct bzd_spot spot;
    if (watch == NULL)
        return BLITZDB_NO_MEMORY;
    watch->db = db;
    watch->key_size = key_size;
    if (key_size > 0)
        memcpy(watch->key, key, key_size);
    status = bzd_spot_lock(db, key_of(watch), bzd_rwlock_write_acquire, bzd_rwlock_write_release, &spot);
    watch->shard = spot.shard;
    watch->keyspace = spot.keyspace;
    watch->watch.hash = spot.hash;
    watch->watch.selected = db->keyspace;
    watch->watch.was_present = is_present(watch, bzd_now_ms(db->core));
    status = bzd_shard_watch(spot.shard, env, &watch->watch);
    bzd_spot_unlock(db, spot.shard, bzd_rwlock_write_release);
    if (status == BLITZDB_OK)
        *watch_out = watch;
    else
        bzd_free(env, watch);
    return status;
}

blitzdb_status blitzdb_watch_notify(blitzdb_watch *watch, blitzdb_watch_fn watch_fn, void *user) {
    blitzdb_status status = watch != NULL ? bzd_enter(watch->db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    bzd_rwlock_write_acquire(&watch->shard->lock);
    watch->watch.notify = watch_fn;
    watch->watch.user = user;
    if (watch_fn != NULL && atomic_load(&watch->watch.changed))
        watch_fn(user);
    bzd_rwlock_write_release(&watch->shard->lock);
    return BLITZDB_OK;
}

void blitzdb_watch_destroy(blitzdb_watch *watch) {
    if (watch == NULL || bzd_enter(watch->db) != BLITZDB_OK)
        return;
    const blitzdb_env *env = &watch->db->core->env;
    bzd_rwlock_write_acquire(&watch->shard->lock);
    bzd_shard_unwatch(watch->shard, env, &watch->watch);
    bzd_rwlock_write_release(&watch->shard->lock);
    bzd_free(env, watch);
}

/* ---- Beginning a section ---- */

static blitzdb_status check_keys(const struct bzd_core *core, const blitzdb_key *keys, size_t count) {
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; keys != NULL && i < count && status == BLITZDB_OK; i++)
        status = bzd_check_key(core, &keys[i]);
    return status;
}

static blitzdb_status check_options(const struct bzd_core *core, const blitzdb_section_options *given,
                                    blitzdb_section_options *out) {
    *out = (blitzdb_section_options)BLITZDB_SECTION_OPTIONS_INIT;
    if (given == NULL || !bzd_struct_copy(out, given, sizeof *out))
        return BLITZDB_INVALID;
    if (out->kind > BLITZDB_SECTION_REPLAYS || (out->key_count > 0 && out->keys == NULL) ||
        (out->watch_count > 0 && out->watches == NULL))
        return BLITZDB_INVALID;
    return check_keys(core, out->keys, out->key_count);
}

static void acquire(struct bzd_section *section) {
    struct bzd_store *store = &section->core->store;
    if (section->shares_locks)
        bzd_store_read_acquire(store, &section->shards);
    else
        bzd_store_write_acquire(store, &section->shards);
}

static void release(struct bzd_section *section) {
    struct bzd_store *store = &section->core->store;
    if (section->shares_locks)
        bzd_store_read_release(store, &section->shards);
    else
        bzd_store_write_release(store, &section->shards);
}

/** Collects the shards of everything the section is about, under the present keyspace map. */
static void place(struct bzd_section *section, const blitzdb_section_options *options) {
    struct bzd_store *store = &section->core->store;
    memset(&section->shards, 0, sizeof section->shards);
    for (uint32_t i = 0; section->whole && i < store->shard_count; i++)
        bzd_shard_set_add(&section->shards, i);
    for (size_t i = 0; !section->whole && i < options->key_count; i++) {
        const blitzdb_key *key = &options->keys[i];
        struct bzd_slice bytes = bzd_slice_of(key->data, key->size);
        uint64_t hash = bzd_store_hash(store, bzd_store_keyspace(store, key->keyspace), bytes);
        bzd_shard_set_add(&section->shards, bzd_store_shard_index(store, hash));
    }
    for (size_t i = 0; i < options->watch_count; i++)
        bzd_shard_set_add(&section->shards, (uint32_t)(options->watches[i]->shard - store->shards));
}

/** Locks; again if two keyspaces were exchanged in between. CONDITION_FAILED: a watched key has changed, and
 * nothing is locked. */
static blitzdb_status lock(struct bzd_section *section, const blitzdb_section_options *options) {
    struct bzd_store *store = &section->core->store;
    section->whole = options->whole != 0;
    section->shares_locks = section->kind == BLITZDB_SECTION_READS;
    for (;;) {
        uint64_t version = bzd_store_map_version(store);
        place(section, options);
        acquire(section);
        if (bzd_store_map_version(store) == version)
            break;
        release(section);
    }
    section->now_ms = section->kind == BLITZDB_SECTION_REPLAYS ? BZD_REPLAY_MS : bzd_now_ms(section->core);
    for (size_t i = 0; i < options->watch_count; i++)
        if (has_changed(options->watches[i], section->now_ms)) {
            release(section);
            return BLITZDB_CONDITION_FAILED;
        }
    return BLITZDB_OK;
}

static blitzdb_status add_watched_key(struct bzd_section *section, const blitzdb_watch *watch) {
    const blitzdb_key key = {watch->key, watch->key_size, watch->db->keyspace};
    blitzdb_status status = bzd_optimistic_add_keys(section, &key, 1);
    return status == BLITZDB_OK && has_changed(watch, section->now_ms) ? BLITZDB_CONDITION_FAILED : status;
}

/** Works like lock(), for an optimistic transaction. All locks are taken at once, so it neither pauses nor
 * conflicts. */
static blitzdb_status lock_optimistic(struct bzd_section *section, const blitzdb_section_options *options) {
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < options->watch_count; i++)
        bzd_shard_set_add(&section->optimistic->shards,
                          (uint32_t)(options->watches[i]->shard - section->core->store.shards));
    if (options->whole != 0 || options->key_count > 0)
        status =
            bzd_optimistic_add_keys(section, options->whole != 0 ? NULL : options->keys, options->key_count);
    for (size_t i = 0; i < options->watch_count && status == BLITZDB_OK; i++)
        status = add_watched_key(section, options->watches[i]);
    if (status != BLITZDB_OK) {
        (void)bzd_optimistic_commit(section); /* The transaction has changed nothing. */
        release(section);
    }
    return status;
}

/** What stands before the locks: the log takes records, and there is room, or it can be made. */
static blitzdb_status admit(struct bzd_section *section) {
    if (section->kind == BLITZDB_SECTION_READS)
        return BLITZDB_OK;
    bzd_store_prepare_if_asked(&section->core->store);
    blitzdb_status status = bzd_txn_log_admit(section->core);
    section->may_grow = status == BLITZDB_OK && bzd_evict_make_room(section->core, 0) == BLITZDB_OK;
    if (status == BLITZDB_OK && section->kind == BLITZDB_SECTION_GROWS && !section->may_grow)
        status = BLITZDB_MEMORY_LIMIT;
    return status;
}

static blitzdb_status begin(struct bzd_section *section, const blitzdb *db,
                            const blitzdb_section_options *options) {
    for (size_t i = 0; i < options->watch_count; i++)
        if (is_marked(options->watches[i])) /* whose place may not be what it was */
            return BLITZDB_CONDITION_FAILED;
    section->core = db->core;
    section->durability = db->durability;
    section->kind = options->kind;
    (void)bzd_section_handle(section, 0);
    section->records = (struct bzd_buffer){
        .env = &db->core->env, .data = section->records_room, .capacity = RECORDS_ROOM_BYTES};
    bzd_buffer_init(&section->adopted, &db->core->env);
    blitzdb_status status = admit(section);
    if (status != BLITZDB_OK)
        return status;
    return section->optimistic != NULL ? lock_optimistic(section, options) : lock(section, options);
}

/** Records the section, so that it can be ended if the database is closed with this thread. */
static void note_own(struct bzd_core *core, blitzdb_section *section) {
    if (bzd_thread_end_is_mine(&core->owner))
        core->own_section = section;
}

static blitzdb_status create(blitzdb *db, const blitzdb_section_options *given, bool is_optimistic,
                             blitzdb_section **section_out) {
    blitzdb_section_options options;
    blitzdb_status status = bzd_enter_outside(db);
    if (status == BLITZDB_OK)
        status = section_out == NULL ? BLITZDB_INVALID : check_options(db->core, given, &options);
    if (status != BLITZDB_OK)
        return status;
    if (is_optimistic && options.kind == BLITZDB_SECTION_REPLAYS)
        return BLITZDB_INVALID;
    if (!is_optimistic && options.whole == 0 && options.key_count == 0 && options.watch_count == 0)
        return BLITZDB_INVALID;
    const blitzdb_env *env = &db->core->env;
    const size_t size =
        sizeof(blitzdb_section) + db->core->keyspace_count * sizeof(struct blitzdb) + RECORDS_ROOM_BYTES;
    blitzdb_section *section = bzd_alloc(env, size + (is_optimistic ? BZD_OPTIMISTIC_ROOM_BYTES : 0));
    if (section == NULL)
        return BLITZDB_NO_MEMORY;
    memset(section, 0, sizeof *section);
    if (is_optimistic)
        bzd_optimistic_init(&section->optimistic, (uint8_t *)section + size);
    section->section.records_room = (uint8_t *)section + size - RECORDS_ROOM_BYTES;
    section->section.handles = section->handles;
    section->section.optimistic = is_optimistic ? &section->optimistic : NULL;
    status = begin(&section->section, db, &options);
    if (status != BLITZDB_OK) {
        bzd_free(env, section);
        return status;
    }
    note_own(db->core, section);
    *section_out = section;
    return BLITZDB_OK;
}

blitzdb_status blitzdb_section_begin(blitzdb *db, const blitzdb_section_options *options,
                                     blitzdb_section **section_out) {
    return create(db, options, false, section_out);
}

blitzdb_status blitzdb_section_begin_optimistic(blitzdb *db, const blitzdb_section_options *options,
                                                blitzdb_section **section_out) {
    return create(db, options, true, section_out);
}

/* ---- On its way ---- */

blitzdb_status blitzdb_section_handle(blitzdb_section *section, unsigned keyspace, blitzdb **handle_out) {
    if (section == NULL || keyspace >= section->section.core->keyspace_count || handle_out == NULL)
        return BLITZDB_INVALID;
    *handle_out = bzd_section_handle(&section->section, keyspace);
    return bzd_enter(*handle_out);
}

static blitzdb_status enter(const blitzdb_section *section) {
    return section != NULL ? bzd_enter(section->section.handles) : BLITZDB_INVALID;
}

blitzdb_status blitzdb_section_add_keys(blitzdb_section *section, const blitzdb_key *keys, size_t count) {
    blitzdb_status status = enter(section);
    if (status == BLITZDB_OK)
        status = check_keys(section->section.core, keys, count);
    if (status != BLITZDB_OK || section->section.optimistic == NULL)
        return status;
    note_own(section->section.core, section);
    return bzd_optimistic_add_keys(&section->section, keys, count);
}

blitzdb_status blitzdb_section_pause(blitzdb_section *section) {
    blitzdb_status status = enter(section);
    if (status == BLITZDB_OK)
        status =
            section->section.optimistic != NULL ? bzd_optimistic_pause(&section->section) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        note_own(section->section.core, NULL);
    return status;
}

void blitzdb_section_allow_pauses(blitzdb_section *section, int allows) {
    if (section != NULL)
        section->optimistic.allows_pauses = allows != 0;
}

/** Logs the records of a paused transaction in parts, and replaces them with a JOIN. */
static void log_ahead(struct bzd_section *section, struct bzd_parts_log *parts) {
    struct bzd_buffer join = {.env = &section->core->env};
    if (bzd_buffer_reserve(&join, 1 + 2 * BZD_VARINT_MAX) != BLITZDB_OK)
        return;
    bzd_parts_log_ahead(parts, section->core,
                        &(struct bzd_parts_source){.body = {section->records.data, section->records.size}});
    if (parts->number == 0) {
        bzd_parts_log_end(parts, section->core);
        bzd_buffer_deinit(&join);
        return;
    }
    const struct bzd_record record = bzd_parts_log_join(parts);
    join.size = (size_t)(bzd_record_encode(join.data, &record) - join.data);
    bzd_buffer_free_beyond(&section->records, section->records_room);
    section->records = join;
    section->record_count = 1;
    section->optimistic->joined = parts;
}

blitzdb_status blitzdb_section_log_ahead(blitzdb_section *section) {
    blitzdb_status status = blitzdb_section_pause(section);
    if (status == BLITZDB_OK && section->section.records.size >= BLITZDB_LARGE_CHANGE_BYTES &&
        section->optimistic.joined == NULL && !section->optimistic.read_set.has_conflict &&
        bzd_parts_log_may_join(section->section.core))
        log_ahead(&section->section, &section->parts);
    return status;
}

void blitzdb_section_lift_limit(blitzdb_section *section) {
    if (section != NULL)
        section->section.passes_limit = true;
}

int64_t blitzdb_section_time(const blitzdb_section *section) {
    return section != NULL ? section->section.now_ms : 0;
}

int blitzdb_section_has_waiters(const blitzdb_section *section) {
    if (section == NULL)
        return 0;
    const struct bzd_store *store = &section->section.core->store;
    for (uint32_t i = 0; i < store->shard_count; i++)
        if (bzd_shard_set_has(&section->section.shards, i) && bzd_rwlock_has_waiters(&store->shards[i].lock))
            return 1;
    return 0;
}

size_t blitzdb_section_overhead(const blitzdb_section *section) {
    if (section == NULL)
        return 0;
    const struct bzd_optimistic *optimistic = section->section.optimistic;
    return section->section.records.size + (optimistic != NULL ? optimistic->absent_bytes : 0);
}

/* ---- Ending it ---- */

blitzdb_status blitzdb_section_validate(blitzdb_section *section) {
    blitzdb_status status = enter(section);
    if (status != BLITZDB_OK || section->section.optimistic == NULL)
        return status;
    note_own(section->section.core, section);
    return bzd_optimistic_commit(&section->section);
}

blitzdb_status blitzdb_section_rollback(blitzdb_section *section) {
    blitzdb_status status = blitzdb_section_pause(section);
    if (status != BLITZDB_OK)
        return status;
    bzd_optimistic_discard(&section->section);
    return blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
}

/**
 * Releases the parts that were logged ahead of the section's records, and logs a FORGET record for those that
 * were not used. The caller holds no lock.
 */
static __attribute__((cold)) void end_parts(blitzdb_section *ended, bool is_logged) {
    struct bzd_buffer *adopted = &ended->section.adopted;
    for (size_t at = 0; at <= adopted->size; at += sizeof ended->parts) {
        struct bzd_parts_log parts = ended->parts;
        if (at < adopted->size)
            memcpy(&parts, adopted->data + at, sizeof parts);
        if (is_logged)
            bzd_parts_log_note_use(&parts);
        bzd_parts_log_end(&parts, ended->section.core);
    }
    bzd_buffer_deinit(adopted);
}

blitzdb_status blitzdb_section_end(blitzdb_section *ended, unsigned durability) {
    if (ended == NULL)
        return BLITZDB_INVALID;
    struct bzd_section *section = &ended->section;
    struct bzd_core *core = section->core;
    blitzdb_status status = bzd_enter(&section->handles[0]);
    if (status != BLITZDB_OK)
        return status; /* the parent's: its locks are not ours to give back */
    bool is_known = durability <= BLITZDB_DURABILITY_ALWAYS;
    bool says = is_known && durability != BLITZDB_DURABILITY_DEFAULT;
    uint64_t position = 0;
    note_own(core, NULL);
    if (section->optimistic != NULL)
        status = bzd_optimistic_commit(section);
    if (status == BLITZDB_OK)
        status = bzd_txn_log_append_section(section, &position);
    else
        bzd_optimistic_discard(section);
    release(section);
    if (section->held_guard != NULL)
        section->held_guard->release(section->held_guard);
    if (ended->parts.number != 0 || section->adopted.data != NULL)
        end_parts(ended, position != 0);
    if (section->frees_flushed)
        bzd_flush_finish(&core->store);
    if (section->kind != BLITZDB_SECTION_READS) {
        if (core->has_thread || !section->leaves_flushed)
            bzd_core_free_detached(core);
        (void)bzd_evict_make_room(core, 0);
    }
    if (position != 0)
        status = bzd_txn_log_settle(core, position, says ? durability : section->durability);
    bzd_buffer_free_beyond(&section->records, section->records_room);
    bzd_free(&core->env, ended);
    return status == BLITZDB_OK && !is_known ? BLITZDB_INVALID : status;
}
