/** Reading calls about several keys, at one moment under the read locks of all their shards. */
#include "api/db_read.h"
#include "base/prefetch.h"
#include "store/compression.h"
#include "types/value_lookup.h"

/** Look-ups whose memory is loaded together: what they need fits the first-level cache. */
enum { PROBES_MAX = 64 };

/** Several keys being read at one moment. */
struct reading_many {
    const blitzdb *db;
    struct bzd_core *core;
    size_t count;
    const void *const *keys;
    const size_t *key_sizes;
    unsigned keyspace; /**< as stored */
    uint64_t *hashes;
    bool holds_each; /**< each key has locked its own shard; otherwise `shards` are locked */
    struct bzd_shard_set shards;
    int64_t now_ms; /**< one moment for all of them; 0: nobody asked yet */
    struct bzd_probe probes[PROBES_MAX];
    struct bzd_rwlock *locks[PROBES_MAX]; /**< used if `holds_each` is set */
    uint64_t on_stack[PROBES_MAX];
};

static struct bzd_slice key_of(const struct reading_many *many, size_t i) {
    return bzd_slice_of(many->keys[i], many->key_sizes[i]);
}

static blitzdb_status check_many(blitzdb *db, size_t count, const void *const *keys,
                                 const size_t *key_sizes) {
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK && count > 0 && (keys == NULL || key_sizes == NULL))
        status = BLITZDB_INVALID;
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++)
        status = bzd_check_bytes(keys[i], key_sizes[i]);
    return status;
}

static struct bzd_shard *shard_of(const struct reading_many *many, size_t i) {
    const struct bzd_store *store = &many->core->store;
    return store->shard_at[bzd_store_shard_index(store, many->hashes[i])];
}

static void release_each(struct reading_many *many, size_t count) {
    for (size_t i = 0; i < count; i++)
        bzd_rwlock_read_release(many->locks[i]);
}

/**
 * Tries to lock the shard of each key, and starts each lookup at once, so that hashing and locking overlap
 * with the memory loads. A shard may be locked twice. The function never waits for a lock, so neither the
 * order nor the repetition can deadlock. If a lock is not free, it releases all and returns false.
 */
static inline __attribute__((always_inline)) bool
try_each(struct reading_many *many,
         uint64_t (*hash_of)(const struct reading_many *, const struct bzd_fast_path *, size_t)) {
    const unsigned keyspace = many->keyspace;
    const struct bzd_fast_path *fast_path =
        keyspace < BZD_FAST_PATHS ? &many->core->fast_paths->of[keyspace] : NULL;
    struct bzd_shard *const *shards = many->core->store.shard_at;
    const uint32_t shard_mask = many->core->store.shard_count - 1;
    for (size_t i = 0, count = many->count; i < count; i++) {
        uint64_t hash = many->on_stack[i] = hash_of(many, fast_path, i);
        struct bzd_shard *shard = shards[bzd_shard_bits(hash) & shard_mask];
        if (__builtin_expect(!bzd_rwlock_read_try(&shard->lock), 0)) {
            release_each(many, i);
            return false;
        }
        many->locks[i] = &shard->lock;
        bzd_probe_begin(&many->probes[i], bzd_shard_table(shard, keyspace), hash);
    }
    return true;
}

static inline uint64_t hash_any(const struct reading_many *many, const struct bzd_fast_path *fast_path,
                                size_t i) {
    (void)fast_path;
    return bzd_store_hash(&many->core->store, many->keyspace, key_of(many, i));
}

#if BZD_HAS_BLOCKS
BZD_WITH_AES static inline __attribute__((always_inline)) uint64_t
hash_name(const struct reading_many *many, const struct bzd_fast_path *fast_path, size_t i) {
    size_t size = many->key_sizes[i];
    if (__builtin_expect(size - BZD_HASH_NAME_MIN > BZD_HASH_NAME_MAX - BZD_HASH_NAME_MIN, 0))
        return hash_any(many, fast_path, i);
    return bzd_block_low(bzd_hash_name(&fast_path->name_key, bzd_block_load_ends(many->keys[i], size), size));
}

BZD_WITH_AES static bool try_names(struct reading_many *many) {
    return try_each(many, hash_name);
}
#else
#define try_names(many) try_each(many, hash_any)
#endif

static bool try_lock_many(struct reading_many *many) {
    if (many->count > PROBES_MAX)
        return false;
    bool has_fast_path = many->core->store.hash_key.uses_aes && many->keyspace < BZD_FAST_PATHS;
    return has_fast_path ? try_names(many) : try_each(many, hash_any);
}

/** Begins as many look-ups as fit together, of keys whose shards are locked. */
static size_t begin_probes(struct reading_many *many, size_t begin) {
    size_t end = many->count - begin < PROBES_MAX ? many->count : begin + PROBES_MAX;
    for (size_t i = begin; i < end; i++)
        bzd_probe_begin(&many->probes[i - begin], bzd_shard_table(shard_of(many, i), many->keyspace),
                        many->hashes[i]);
    return end;
}

/** The same as try_lock_many() with waiting, so in ascending order; or a section has locked them already, or
 * not: INVALID. */
static blitzdb_status wait_for_many(struct reading_many *many) {
    memset(&many->shards, 0, sizeof many->shards);
    for (size_t i = 0; i < many->count; i++) {
        many->hashes[i] = hash_any(many, NULL, i);
        bzd_shard_set_add(&many->shards, bzd_store_shard_index(&many->core->store, many->hashes[i]));
    }
    if (many->db->section == NULL)
        bzd_store_read_acquire(&many->core->store, &many->shards);
    else if (!bzd_section_has_shards(many->db->section, &many->shards))
        return bzd_section_refuse_key(many->db);
    begin_probes(many, 0);
    return BLITZDB_OK;
}

static void unlock_many(struct reading_many *many) {
    if (many->holds_each)
        release_each(many, many->count);
    else if (many->db->section == NULL)
        bzd_store_read_release(&many->core->store, &many->shards);
}

/** Locks the shards of all keys and begins the first look-ups; again if two keyspaces were exchanged in
 * between. */
static blitzdb_status lock_many(struct reading_many *many) {
    struct bzd_store *store = &many->core->store;
    for (;;) {
        uint64_t version = bzd_store_map_version(store);
        many->keyspace = bzd_store_keyspace(store, many->db->keyspace);
        many->holds_each = many->db->section == NULL && try_lock_many(many);
        blitzdb_status status = many->holds_each ? BLITZDB_OK : wait_for_many(many);
        /* Keyspaces cannot be swapped while a section is open. */
        if (many->db->section != NULL || bzd_store_map_version(store) == version)
            return status;
        unlock_many(many);
    }
}

static void free_hashes(struct reading_many *many) {
    if (many->hashes != many->on_stack)
        bzd_free(&many->core->env, many->hashes);
}

static blitzdb_status read_many_begin(struct reading_many *many, blitzdb *db, size_t count,
                                      const void *const *keys, const size_t *key_sizes) {
    blitzdb_status status = check_many(db, count, keys, key_sizes);
    if (status != BLITZDB_OK)
        return status;
    many->db = db;
    many->core = db->core;
    many->count = count;
    many->keys = keys;
    many->key_sizes = key_sizes;
    many->now_ms = 0;
    many->hashes = many->on_stack;
    if (count > PROBES_MAX) {
        many->hashes = bzd_alloc(&many->core->env, count * sizeof *many->hashes);
        if (many->hashes == NULL)
            return BLITZDB_NO_MEMORY;
    }
    status = lock_many(many);
    if (status != BLITZDB_OK)
        free_hashes(many);
    return status;
}

/** Takes the look-ups from `begin` on to where only keys remain to be compared; returns the end of these. */
static size_t probe_some(struct reading_many *many, size_t begin) {
    size_t end = many->count < PROBES_MAX ? many->count : PROBES_MAX;
    if (begin > 0)
        end = begin_probes(many, begin);
    bzd_probe_entries(many->probes, end - begin);
    return end;
}

/** Returns the time of the call. The clock is read only once, and only if a key may expire. */
static int64_t now_ms_of(struct reading_many *many) {
    if (many->now_ms == 0)
        many->now_ms = bzd_clock_ms(many->db);
    return many->now_ms;
}

/** Ends the look-up of a key; NULL: it is absent. */
static __attribute__((noinline)) const uint8_t *find_one_of(struct reading_many *many, size_t i) {
    const struct bzd_probe *probe = &many->probes[i % PROBES_MAX];
    struct bzd_shard *shard = shard_of(many, i);
    const uint8_t *block;
    bzd_ref ref = bzd_probe_finish(probe, key_of(many, i), &block);
    if (ref == 0)
        return NULL;
    if (bzd_shard_may_expire(shard, block) && bzd_shard_has_expired(shard, block, now_ms_of(many))) {
        bzd_core_report_expired(many->core, shard, many->keyspace, probe->hash);
        return NULL;
    }
    bzd_touch(many->core, shard, many->keyspace, probe->hash, ref);
    return block;
}

/** Returns the entry of a key if it is the probe's first candidate and a small string without an expiry, and
 * otherwise NULL. */
static inline const uint8_t *find_plain(const struct bzd_probe *probe, struct bzd_slice key) {
    const uint8_t *block = probe->block;
    bool is_it = block != NULL && block[0] <= BZD_ENTRY_KEYSPACE_MASK &&
                 bzd_slice_equal(key, bzd_slice_of(block + BZD_ENTRY_SMALL_HEADER, block[1]));
    return __builtin_expect(is_it, 1) ? block : NULL;
}

/** Finishes the lookup of any kind of key, and copies as much of the value as fits. */
static __attribute__((noinline)) blitzdb_status copy_one_of(struct reading_many *many, size_t i, void *buffer,
                                                            size_t buffer_size, size_t *value_size_out) {
    const uint8_t *block = find_one_of(many, i);
    if (block == NULL)
        return BLITZDB_NOT_FOUND;
    return bzd_copy_string(shard_of(many, i), block, buffer, buffer_size, value_size_out);
}

static void read_many_end(struct reading_many *many) {
    unlock_many(many);
    free_hashes(many);
}

/** Keys that are only prefetched are probably about to be written, and a write reads the marks of the views.
 */
static void prefetch_marks(const struct reading_many *many, size_t count) {
    for (size_t i = 0; i < count; i++)
        bzd_read_views_prefetch(shard_of(many, i)->views, shard_of(many, i)->arena, many->probes[i].ref);
}

/** A decoder reads byte by byte, so unlike a copy it would wait for each cache line of a value in turn. */
static __attribute__((cold)) void prefetch_compressed(const struct reading_many *many, size_t count) {
    enum { PREFETCHED_MAX = 1024 };
    for (const struct bzd_probe *probe = many->probes; probe < many->probes + count; probe++) {
        const size_t size = probe->block != NULL && bzd_entry_is_compressed(probe->block)
                                ? bzd_entry_block_size(probe->block)
                                : 0;
        for (size_t at = 128; at < size + 63 && at < PREFETCHED_MAX; at += 64)
            bzd_prefetch(probe->block + at);
    }
}

/** Prefetches the collections of the keys from `begin` on, which are not shown. */
static __attribute__((noinline)) void prefetch_collections(const struct reading_many *many, size_t begin) {
    for (size_t i = begin; i < many->count; i++) {
        const uint8_t *block = many->probes[i].block;
        if (block != NULL && !bzd_entry_is_string(block))
            bzd_value_prefetch_root(shard_of(many, i)->home, block);
    }
}

/** Shows the first keys in their order. It may return NO_MEMORY. */
static blitzdb_status show_many(struct reading_many *many, size_t count, blitzdb_view_fn view, void *user) {
    const bool tracks_use = atomic_load_explicit(&many->core->tracks_use, memory_order_relaxed);
    size_t probed = probe_some(many, 0);
    if (count == 0 && probed > 0 && many->core->store.views != NULL)
        prefetch_marks(many, probed);
    if (bzd_compression_is_active(&many->core->store))
        prefetch_compressed(many, count < probed ? count : probed);
    for (size_t i = 0; i < count; i++) {
        if (i == probed)
            probed = probe_some(many, probed);
        const uint8_t *block = find_plain(&many->probes[i % PROBES_MAX], key_of(many, i));
        if (__builtin_expect(block != NULL && !tracks_use, 1))
            view(user, &(blitzdb_view_entry){i, block + BZD_ENTRY_SMALL_HEADER + block[1], block[2], 0,
                                             BLITZDB_TYPE_STRING});
        else if ((block = find_one_of(many, i)) == NULL)
            view(user, &(blitzdb_view_entry){.index = i});
        else if (bzd_show_block(shard_of(many, i), i, block, view, user) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
    }
    return BLITZDB_OK;
}

blitzdb_status blitzdb_view(blitzdb *db, size_t count, const void *const keys[], const size_t key_sizes[],
                            blitzdb_view_fn view, void *user) {
    if (view == NULL || (count > 0 && (keys == NULL || key_sizes == NULL)))
        return BLITZDB_INVALID;
    if (count == 1)
        return bzd_view_one(db, keys[0], key_sizes[0], view, user);
    return blitzdb_view_ahead(db, count, 0, keys, key_sizes, view, user);
}

blitzdb_status blitzdb_view_ahead(blitzdb *db, size_t count, size_t ahead, const void *const keys[],
                                  const size_t key_sizes[], blitzdb_view_fn view, void *user) {
    if (view == NULL && count > 0)
        return BLITZDB_INVALID;
    if (bzd_is_scoped(db))
        return bzd_scoped_view(db, count, keys, key_sizes, view, user);
    if (db != NULL && db->section != NULL)
        ahead = 0; /* a hint about a key that the section did not name is no error */
    size_t room = count < PROBES_MAX ? PROBES_MAX - count : 0;
    struct reading_many many;
    blitzdb_status status =
        read_many_begin(&many, db, count + (ahead < room ? ahead : room), keys, key_sizes);
    if (status != BLITZDB_OK)
        return status;
    status = show_many(&many, count, view, user);
    prefetch_collections(&many, count);
    read_many_end(&many);
    return status;
}

blitzdb_status blitzdb_mget(blitzdb *db, size_t count, const void *const keys[], const size_t key_sizes[],
                            void *const buffers[], const size_t buffer_sizes[], size_t value_sizes_out[],
                            blitzdb_status statuses_out[]) {
    if (count > 0 &&
        (buffers == NULL || buffer_sizes == NULL || value_sizes_out == NULL || statuses_out == NULL))
        return BLITZDB_INVALID;
    for (size_t i = 0; i < count; i++)
        if (!bzd_size_is_valid(buffers[i], buffer_sizes[i]))
            return BLITZDB_INVALID;
    if (bzd_is_scoped(db))
        return bzd_scoped_mget(db, count, keys, key_sizes, buffers, buffer_sizes, value_sizes_out,
                               statuses_out);
    struct reading_many many;
    blitzdb_status status = read_many_begin(&many, db, count, keys, key_sizes);
    if (status != BLITZDB_OK)
        return status;
    const bool tracks_use = atomic_load_explicit(&db->core->tracks_use, memory_order_relaxed);
    for (size_t i = 0, begun = 0; i < count; i++) {
        if (i == begun)
            begun = probe_some(&many, begun);
        struct bzd_slice key = bzd_slice_of(keys[i], key_sizes[i]);
        const uint8_t *block = find_plain(&many.probes[i % PROBES_MAX], key);
        if (__builtin_expect(block == NULL || tracks_use || block[2] > buffer_sizes[i], 0)) {
            statuses_out[i] = copy_one_of(&many, i, buffers[i], buffer_sizes[i], &value_sizes_out[i]);
            continue;
        }
        bzd_copy_short(buffers[i], block + BZD_ENTRY_SMALL_HEADER + key.size, block[2]);
        value_sizes_out[i] = block[2];
        statuses_out[i] = BLITZDB_OK;
    }
    read_many_end(&many);
    return BLITZDB_OK;
}

void blitzdb_prefetch(blitzdb *db, size_t count, const void *const keys[], const size_t key_sizes[]) {
    if (blitzdb_view_ahead(db, 0, count, keys, key_sizes, NULL, NULL) != BLITZDB_OK)
        return; /* a hint that cannot be followed is no error */
}
