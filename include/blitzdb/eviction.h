/**
 * @file
 * @brief The memory limit, what is removed when it is reached, and what is known about a key for that.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_EVICTION_H
#define BLITZDB_EVICTION_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * What to remove when `memory_limit_bytes` is reached. The names are Redis's `maxmemory-policy`.
 *
 * LRU and LFU store no time and no counter. A hit sets one bit, and a CLOCK hand uses that bit and a second
 * one to choose what to evict (docs/performance.md has the hit ratios). Both policies protect frequently used
 * keys from a scan of keys that are used once, and LFU forgets more slowly. A newly written key must be used
 * once to be protected. Asking for its type or expiry is not a use, but returning its content from
 * blitzdb_query_execute() is. The policies for keys with an expiry refuse a write only if no such key is
 * left.
 */
enum blitzdb_eviction {
    BLITZDB_EVICTION_NONE = 0,            /**< refuse growing writes with ::BLITZDB_MEMORY_LIMIT */
    BLITZDB_EVICTION_ALLKEYS_LRU = 1,     /**< any key, those first that were not used lately */
    BLITZDB_EVICTION_VOLATILE_LRU = 2,    /**< the same among keys with an expiry */
    BLITZDB_EVICTION_ALLKEYS_RANDOM = 3,  /**< any key */
    BLITZDB_EVICTION_VOLATILE_RANDOM = 4, /**< any key with an expiry */
    BLITZDB_EVICTION_VOLATILE_TTL = 5,    /**< of a sample of 32, those that expire first */
    BLITZDB_EVICTION_ALLKEYS_LFU = 6,     /**< any key, those first that are not used often */
    BLITZDB_EVICTION_VOLATILE_LFU = 7,    /**< the same among keys with an expiry */
};

/**
 * @brief Changes the memory limit of an open database.
 *
 * The limit covers the entries, rounded up to their size class, and the tables. A limit above 4 MiB also
 * covers the free space between entries and the log's buffers. From 16 MiB on, `memory_bytes` of
 * blitzdb_stats() stays within 3 % of the limit in a full database. A write that finds no room first evicts
 * enough data, or is refused. So the data exceeds the limit by at most one entry for each thread that is
 * writing; a batch or transaction counts as one entry with all its bytes.
 *
 * There are two exceptions. A limit may be below what there is already, set here or met by a recovery: every
 * write and (without compression) every round of maintenance then evicts some 64 extra entries, until the
 * data is below. And blitzdb_expire() and its like, which add some 8 bytes to a key, are not refused even if
 * nothing may be evicted.
 *
 * @param[in] db handle.
 * @param[in] limit_bytes 0: none.
 * @param[in] eviction ::blitzdb_eviction.
 * @retval BLITZDB_OK in force for the next write.
 * @retval BLITZDB_INVALID no such eviction, or `db` is NULL; the limit is as before, fix the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * a write at the limit evicts as many bytes as it adds, and usually examines one or two buckets for each
 * evicted entry. While value sizes change, it also compacts entries in proportion to its size. A hit writes
 * at most one bit.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_memory_limit(blitzdb *db, uint64_t limit_bytes,
                                                                      unsigned eviction);

/** What blitzdb_inspect() tells about one key. */
typedef struct blitzdb_key_info {
    size_t struct_size;    /**< sizeof(blitzdb_key_info) as the caller compiled it */
    uint64_t value_size;   /**< the bytes of a string, or the elements of a collection */
    uint64_t memory_bytes; /**< memory of the entry as the memory limit counts it: header, key and value,
                              rounded to a block. Its place in the table, some 10 bytes, is not in it */
    int64_t expire_at_ms;  /**< Unix time in milliseconds, 0: it does not expire */
    uint32_t use;          /**< 0 to 3, more for a key that is used more; see blitzdb_inspect() */
    uint32_t reserved;     /**< zero */
    uint32_t is_compact;   /**< 1 for a compact hash or set; see blitzdb_set_compact_limit(). Since 0.1.2 */
    uint32_t is_intset;    /**< 1 for a set that is stored as an array of integers. Some sets of integers are
                              stored like other sets, and have 0. Since 0.1.2 */
} blitzdb_key_info;

/** Initializer for blitzdb_key_info. */
#define BLITZDB_KEY_INFO_INIT BLITZDB_INIT(blitzdb_key_info)

/**
 * @brief Tells what is known about a key beside its value; does not count as a use of it.
 *
 * `use` is what eviction goes by: 1 is added if the key was looked up since eviction last came by, and 2 if
 * it had found it used before. So 0 is "not used lately", or "new", and 3 is "used all the time". It is no
 * count and no time; the library keeps neither. One key in fifteen has no room for the 2. Without a memory
 * limit whose policy goes by use (LRU or LFU), and for what was not looked up since there is one, it is 0.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in,out] info set `struct_size` first, or use ::BLITZDB_KEY_INFO_INIT; written on success only.
 * @retval BLITZDB_OK found.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_INVALID a NULL pointer or a wrong `struct_size`.
 * @retval BLITZDB_TOO_LARGE a key above 512 MiB; there can be none.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * that of blitzdb_exists().
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_inspect(blitzdb *db, const void *key, size_t key_size,
                                                             blitzdb_key_info *info);

#ifdef __cplusplus
}
#endif

#endif
