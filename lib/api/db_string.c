/**
 * @file
 * @brief The fast paths of GET and SET, for a string under a key of ordinary size.
 *
 * A lookup is two dependent cache misses. They overlap with those of the next call only if all instructions
 * in between, including the caller's, fit into the processor's reorder window (256 on some). Therefore a
 * branch sends every unusual case to the general path, and no address is computed from a size that is still
 * being loaded. tests/regress/instructions.sh fails if one of these functions grows.
 */
#include "api/db_read.h"
#include "api/db_write.h"
#include "base/prefetch.h"
#include "write/txn_log.h"

#if BZD_HAS_BLOCKS

#define LIKELY(condition) __builtin_expect(!!(condition), 1)
#define INLINE inline __attribute__((always_inline))

/** The state of a lookup. A key of 8 to 16 bytes is called a *name*, and fits a vector register. */
struct look {
    bzd_block name;
    bzd_block hash; /**< the hash is in the low half */
    struct bzd_shard *shard;
    bzd_ref ref;    /**< the entry that find() found */
    uint8_t *block; /**< its address */
};

static INLINE bool is_name(size_t key_size) {
    return key_size - BZD_HASH_NAME_MIN <= BZD_HASH_NAME_MAX - BZD_HASH_NAME_MIN;
}

/** Returns true if a key is longer than a name, but an entry still stores its size in one byte. */
static INLINE bool is_long(size_t key_size) {
    return key_size - (BZD_HASH_NAME_MAX + 1) <= UINT8_MAX - (BZD_HASH_NAME_MAX + 1);
}

BZD_WITH_AES static INLINE struct look begin(const struct blitzdb *db, const struct bzd_fast_path *fast_path,
                                             struct bzd_shard *const *shards, const void *key,
                                             size_t key_size) {
    struct look look = {0};
    if (is_name(key_size)) { /* For keyspace 0, the branch is chosen at compile time. */
        look.name = bzd_block_load_fresh_ends(key, key_size);
        look.hash = bzd_hash_name(&fast_path->name_key, look.name, key_size);
    } else {
        look.name = bzd_block_make(0, 0);
        look.hash = bzd_block_make(
            bzd_store_hash(&db->core->store, fast_path->keyspace, bzd_slice_of(key, key_size)), 0);
    }
    look.shard = shards[bzd_shard_bits(bzd_block_low(look.hash)) & fast_path->shard_mask];
    return look;
}

/** Returns true if `found` equals the key. */
BZD_WITH_AES static INLINE bool is_key(const struct look *look, const uint8_t *found, const uint8_t *key,
                                       size_t key_size) {
    if (is_name(key_size))
        return bzd_block_equal(look->name, bzd_block_load_ends(found, key_size));
    for (size_t i = 0; i + 16 < key_size; i += 16)
        if (!bzd_block_equal(bzd_block_load(found + i), bzd_block_load(key + i)))
            return false;
    return bzd_block_equal(bzd_block_load(found + key_size - 16), bzd_block_load(key + key_size - 16));
}

static const _Alignas(64) struct bzd_bucket empty_bucket;

static INLINE const struct bzd_bucket *bucket_of(const struct bzd_table *table, uint32_t hash) {
    uint32_t index = bzd_table_bucket_of(table, hash);
    if (LIKELY(index >= BZD_PLACES_LARGE))
        return bzd_places_at_large(&table->buckets, index, sizeof(struct bzd_bucket));
    return table->bucket_count > 0 ? bzd_bucket_at(table, index) : &empty_bucket;
}

/**
 * Sets `look->ref` to the first entry that has the key's tag, in its bucket or in the first overflow node.
 * Returns false if there is none.
 */
BZD_WITH_AES static INLINE bool find_tag(struct look *look, const struct bzd_table *table) {
    const struct bzd_bucket *bucket = bucket_of(table, (uint32_t)bzd_block_low(look->hash));
    const bzd_block tag = bzd_block_spread_tag(look->hash);
    unsigned match = bzd_block_matches(tag, bucket);
    if (LIKELY((match & ((1u << BZD_BUCKET_SLOTS) - 1)) != 0)) {
        look->ref = bzd_bucket_ref(bucket, (unsigned)__builtin_ctz(match));
        return true;
    }
    if (bucket->overflow == 0)
        return false;
    const struct bzd_overflow *node = bzd_overflow_at(table, bucket->overflow);
    match = bzd_block_matches(tag, node);
    if ((match & ((1u << BZD_OVERFLOW_SLOTS) - 1)) == 0)
        return false;
    look->ref = bzd_overflow_ref(node, (unsigned)__builtin_ctz(match));
    return true;
}

/** Returns true if find_tag() finds the key, and its value is a short string without an expiry. */
BZD_WITH_AES static INLINE bool find(struct look *look, unsigned keyspace, const uint8_t *key,
                                     size_t key_size) {
    const struct bzd_table *table = bzd_shard_table(look->shard, keyspace);
    if (!LIKELY(find_tag(look, table)))
        return false;
    uint8_t *block = look->block = bzd_arena_at(table->arena, look->ref);
    if (!LIKELY(block[0] == (uint8_t)keyspace) || !LIKELY(block[1] == (uint8_t)key_size))
        return false;
    return LIKELY(is_key(look, block + BZD_ENTRY_SMALL_HEADER, key, key_size));
}

static __attribute__((noinline)) void copy_shared(uint8_t *to, const uint8_t *from, size_t size) {
    bzd_copy_short(to, from, size);
}

/**
 * Copies a value. Only the common paths inline the copy. The others call a shared function, which keeps the
 * library small.
 */
static INLINE void copy_on_path(bool is_common, uint8_t *to, const uint8_t *from, size_t size) {
    if (is_common)
        bzd_copy_short(to, from, size);
    else
        copy_shared(to, from, size);
}

/* Each path is compiled twice: for keyspace 0 (`is_first`), and for any keyspace. */
BZD_WITH_AES static blitzdb_status get_in_any_keyspace(blitzdb *db, const void *key, size_t key_size,
                                                       void *buffer, size_t buffer_size,
                                                       size_t *value_size_out);
BZD_WITH_AES static blitzdb_status set_in_any_keyspace(blitzdb *db, const void *key, size_t key_size,
                                                       const void *value, size_t value_size);

BZD_WITH_AES static INLINE blitzdb_status get(blitzdb *db, const void *key, size_t key_size, void *buffer,
                                              size_t buffer_size, size_t *value_size_out, bool is_first) {
    /*
     * The general path needs these arguments. `volatile` keeps them on the stack, because registers are
     * scarce.
     */
    blitzdb *volatile kept_db = db;
    const void *volatile kept_key = key;
    const struct bzd_fast_path *fast_path = atomic_load_explicit(&db->fast_path, memory_order_relaxed);
    struct bzd_shard *const *shards = is_first ? fast_path->first_shards : fast_path->shards;
    if (!LIKELY(shards != NULL))
        return (is_first ? get_in_any_keyspace : bzd_get_any)(db, key, key_size, buffer, buffer_size,
                                                              value_size_out);
    struct look look = begin(db, fast_path, shards, key, key_size);
    struct bzd_shard *shard = look.shard;
    if (!LIKELY(bzd_rwlock_read_try(&shard->lock)))
        goto general;
    if (LIKELY(atomic_load_explicit(&kept_db->fast_path, memory_order_relaxed) == fast_path) &&
        LIKELY(!atomic_load_explicit(&fast_path->tracks_use, memory_order_relaxed)) &&
        find(&look, is_first ? 0 : fast_path->keyspace, kept_key, key_size)) {
        const size_t size = look.block[2];
        if (LIKELY(size <= buffer_size)) {
            *value_size_out = size;
            copy_on_path(is_first, buffer, look.block + BZD_ENTRY_SMALL_HEADER + key_size, size);
            bzd_rwlock_read_release(&shard->lock);
            return BLITZDB_OK;
        }
    }
    bzd_rwlock_read_release(&shard->lock);
general:
    return bzd_get_any(kept_db, kept_key, key_size, buffer, buffer_size, value_size_out);
}

/* Tells the compiler that a condition holds, so that the function for one kind of key contains no code for
 * the other kind. */
#define SAY(condition)                                                                                       \
    do {                                                                                                     \
        if (!(condition))                                                                                    \
            __builtin_unreachable();                                                                         \
    } while (false)

BZD_WITH_AES static blitzdb_status get_by_name(blitzdb *db, const void *key, size_t key_size, void *buffer,
                                               size_t buffer_size, size_t *value_size_out) {
    SAY(is_name(key_size));
    return get(db, key, key_size, buffer, buffer_size, value_size_out, true);
}

BZD_WITH_AES static blitzdb_status get_by_long_key(blitzdb *db, const void *key, size_t key_size,
                                                   void *buffer, size_t buffer_size, size_t *value_size_out) {
    SAY(is_long(key_size));
    return get(db, key, key_size, buffer, buffer_size, value_size_out, true);
}

/**
 * Appends the log record of a SET, and returns the log position after it. Returns 0 if the record cannot
 * simply be copied into the log's buffer, and the caller must then take the slower path.
 */
static INLINE uint64_t append(struct bzd_log *log, unsigned keyspace, struct bzd_slice key,
                              struct bzd_slice value) {
    size_t size = bzd_record_short_set_size(key.size, value.size);
    uint8_t *to = bzd_log_append_try(log, size);
    if (!LIKELY(to != NULL))
        return 0;
    bzd_record_encode_short_set(to, keyspace, key, value);
    return bzd_log_append_end(log, size, 1);
}

/** The less common paths share this copy, which keeps the library small. */
static __attribute__((noinline)) uint64_t append_shared(struct bzd_log *log, unsigned keyspace,
                                                        struct bzd_slice key, struct bzd_slice value) {
    return append(log, keyspace, key, value);
}

/** Notifies the read views and the compressor that a value is about to be overwritten. */
static __attribute__((noinline)) void before_overwrite(struct bzd_shard *shard, uint64_t hash, bzd_ref ref) {
    bzd_shard_before_edit(shard, hash, ref);
    bzd_shard_mark_overwritten(shard, ref);
}

/**
 * Returns the address of the key's value if a value of `value_size` bytes can overwrite it, or else NULL.
 * The shard is locked.
 */
BZD_WITH_AES static INLINE uint8_t *find_same_size(struct look *look, unsigned keyspace, const uint8_t *key,
                                                   size_t key_size, size_t *value_size) {
    if (!find(look, keyspace, key, key_size) || !LIKELY(look->block[2] == *value_size))
        return NULL;
    /* Without this barrier, the compiler uses the entry's size, which is still being loaded. */
    __asm__("" : "+r"(*value_size));
    uint8_t *old_value = look->block + BZD_ENTRY_SMALL_HEADER + key_size;
    /* The lines are prefetched, because a store requests its line only after all earlier instructions. */
    bzd_prefetch(old_value + *value_size / 2);
    bzd_prefetch(old_value + *value_size - 1);
    return old_value;
}

static INLINE uint8_t slow_reasons_of(const struct bzd_fast_path *fast_path) {
    return atomic_load_explicit(&fast_path->slow_reasons, memory_order_relaxed);
}

/**
 * Overwrites a value of the same size in place, if the write needs nothing but a log record and
 * before_overwrite(). Otherwise it calls the general path.
 */
BZD_WITH_AES static INLINE blitzdb_status set_over(blitzdb *db, const void *key, size_t key_size,
                                                   const void *value, size_t value_size, bool has_log,
                                                   bool is_first) {
    blitzdb *volatile kept_db = db;
    const void *volatile kept_key = key;
    const struct bzd_fast_path *fast_path = atomic_load_explicit(&db->fast_path, memory_order_relaxed);
    struct bzd_shard *const *shards = is_first ? fast_path->first_shards : fast_path->shards;
    if (!LIKELY(shards != NULL))
        return (is_first ? set_in_any_keyspace : bzd_set_any)(db, key, key_size, value, value_size);
    if (has_log && !LIKELY(bzd_log_is_ready(&db->core->log)))
        goto general;
    struct look look = begin(db, fast_path, shards, key, key_size);
    struct bzd_shard *shard = look.shard;
    if (!LIKELY(bzd_rwlock_write_try(&shard->lock)))
        goto general;
    struct bzd_core *core = kept_db->core;
    uint8_t slow_reasons;
    if (LIKELY(atomic_load_explicit(&kept_db->fast_path, memory_order_relaxed) == fast_path) &&
        LIKELY(core->logging == has_log) &&
        LIKELY(!bzd_shard_may_be_watched(shard, bzd_block_low(look.hash))) &&
        LIKELY((slow_reasons = slow_reasons_of(fast_path)) < BZD_SLOW_PATH_LIMIT)) {
        uint64_t position = 0;
        uint8_t *old_value =
            find_same_size(&look, is_first ? 0 : fast_path->keyspace, kept_key, key_size, &value_size);
        if (old_value != NULL && !LIKELY(slow_reasons == 0))
            before_overwrite(shard, bzd_block_low(look.hash), look.ref);
        if (old_value != NULL && has_log) {
            const struct bzd_slice name = {kept_key, key_size}, bytes = {value, value_size};
            position = is_first && is_name(key_size)
                           ? append(&core->log, 0, name, bytes)
                           : append_shared(&core->log, fast_path->keyspace, name, bytes);
        }
        if (old_value != NULL && (!has_log || LIKELY(position != 0))) {
            copy_on_path(is_first && is_name(key_size), old_value, value, value_size);
            bzd_shard_count_write(shard);
            bzd_rwlock_write_release(&shard->lock);
            if (!has_log || LIKELY(bzd_txn_log_is_settled(kept_db, position)))
                return BLITZDB_OK;
            return bzd_txn_log_settle(core, position, kept_db->durability);
        }
        const struct bzd_spot spot = {shard, fast_path->keyspace, bzd_block_low(look.hash)};
        return bzd_set_locked(kept_db, &spot, bzd_slice_of(kept_key, key_size),
                              bzd_slice_of(value, value_size));
    }
    bzd_rwlock_write_release(&shard->lock);
general:
    return bzd_set_any(kept_db, kept_key, key_size, value, value_size);
}

BZD_WITH_AES static __attribute__((noinline)) blitzdb_status
set_logged(blitzdb *db, const void *key, size_t key_size, const void *value, size_t value_size) {
    if (!LIKELY(is_name(key_size)))
        return set_in_any_keyspace(db, key, key_size, value, value_size);
    return set_over(db, key, key_size, value, value_size, true, true);
}

/** Returns true if a write goes to keyspace 0, and needs neither a log record nor other extra work. */
static INLINE bool is_plain(const blitzdb *db) {
    const struct bzd_fast_path *fast_path = atomic_load_explicit(&db->fast_path, memory_order_relaxed);
    return LIKELY(fast_path->first_shards != NULL) && LIKELY(slow_reasons_of(fast_path) == 0) &&
           LIKELY(!db->core->logging);
}

/** Finishes a SET for which set_plain() has locked the shard of `hash`, and unlocks the shard. */
static __attribute__((noinline)) blitzdb_status finish_set(blitzdb *db, const void *key, size_t key_size,
                                                           const void *value, size_t value_size,
                                                           uint64_t hash) {
    struct bzd_store *store = &db->core->store;
    const struct bzd_spot spot = {&store->shards[bzd_store_shard_index(store, hash)], 0, hash};
    if (is_plain(db))
        return bzd_set_locked(db, &spot, bzd_slice_of(key, key_size), bzd_slice_of(value, value_size));
    bzd_rwlock_write_release(&spot.shard->lock);
    return bzd_set_any(db, key, key_size, value, value_size);
}

static __attribute__((noinline, cold)) blitzdb_status wake_and_succeed(struct bzd_rwlock *lock) {
    bzd_rwlock_wake(lock);
    return BLITZDB_OK;
}

/**
 * The shortest path of a SET, for writes without extra work. For a key of 8 to 16 bytes it makes only tail
 * calls and saves no registers, so that its cache misses can overlap with those of the next call.
 */
BZD_WITH_AES static INLINE blitzdb_status set_plain(blitzdb *db, const void *key, size_t key_size,
                                                    const void *value, size_t value_size) {
    const struct bzd_fast_path *fast_path = atomic_load_explicit(&db->fast_path, memory_order_relaxed);
    if (!LIKELY(!db->core->has_log))
        return set_logged(db, key, key_size, value, value_size);
    if (!LIKELY(fast_path->first_shards != NULL) || !LIKELY(slow_reasons_of(fast_path) == 0))
        return set_in_any_keyspace(db, key, key_size, value, value_size);
    blitzdb *volatile kept_db = db;
    const void *volatile kept_key = key;
    struct look look = begin(db, fast_path, fast_path->first_shards, key, key_size);
    struct bzd_shard *shard = look.shard;
    if (!LIKELY(bzd_rwlock_write_try(&shard->lock)))
        return bzd_set_any(db, kept_key, key_size, value, value_size);
    uint8_t *old_value = NULL;
    if (is_plain(db) && LIKELY(!bzd_shard_may_be_watched(shard, bzd_block_low(look.hash))))
        old_value = find_same_size(&look, 0, is_name(key_size) ? NULL : kept_key, key_size, &value_size);
    if (!LIKELY(old_value != NULL))
        return finish_set(kept_db, kept_key, key_size, value, value_size, bzd_block_low(look.hash));
    bzd_copy_short(old_value, value, value_size);
    bzd_shard_count_write(shard);
    return LIKELY(!bzd_rwlock_write_leave(&shard->lock)) ? BLITZDB_OK : wake_and_succeed(&shard->lock);
}

BZD_WITH_AES static blitzdb_status set_by_name(blitzdb *db, const void *key, size_t key_size,
                                               const void *value, size_t value_size) {
    SAY(is_name(key_size));
    return set_plain(db, key, key_size, value, value_size);
}

BZD_WITH_AES static blitzdb_status set_by_long_key(blitzdb *db, const void *key, size_t key_size,
                                                   const void *value, size_t value_size) {
    SAY(is_long(key_size));
    return set_plain(db, key, key_size, value, value_size);
}

BZD_WITH_AES static __attribute__((noinline)) blitzdb_status
get_in_any_keyspace(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
                    size_t *value_size_out) {
    SAY(is_name(key_size) || is_long(key_size));
    return get(db, key, key_size, buffer, buffer_size, value_size_out, false);
}

BZD_WITH_AES static __attribute__((noinline)) blitzdb_status
set_in_any_keyspace(blitzdb *db, const void *key, size_t key_size, const void *value, size_t value_size) {
    SAY(is_name(key_size) || is_long(key_size));
    return set_over(db, key, key_size, value, value_size, db->core->has_log, false);
}

#else
#define LIKELY(condition) (condition)
#define is_name(key_size) false
#define is_long(key_size) false
#define get_by_name bzd_get_any
#define get_by_long_key bzd_get_any
#define set_by_name bzd_set_any
#define set_by_long_key bzd_set_any
#endif

/** Tests a pointer. The empty statement stops the compiler from combining several tests into longer code. */
static inline bool is_given(const void *pointer) {
    __asm__ volatile("");
    return LIKELY(pointer != NULL);
}

blitzdb_status blitzdb_get(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
                           size_t *value_size_out) {
    if (is_given(db) && is_given(key) && is_given(buffer) && is_given(value_size_out)) {
        if (LIKELY(is_name(key_size)))
            return get_by_name(db, key, key_size, buffer, buffer_size, value_size_out);
        if (is_long(key_size))
            return get_by_long_key(db, key, key_size, buffer, buffer_size, value_size_out);
    }
    return bzd_get_any(db, key, key_size, buffer, buffer_size, value_size_out);
}

blitzdb_status blitzdb_set(blitzdb *db, const void *key, size_t key_size, const void *value,
                           size_t value_size) {
    if (is_given(db) && is_given(key) && is_given(value)) {
        if (LIKELY(is_name(key_size)))
            return set_by_name(db, key, key_size, value, value_size);
        if (is_long(key_size))
            return set_by_long_key(db, key, key_size, value, value_size);
    }
    return bzd_set_any(db, key, key_size, value, value_size);
}
