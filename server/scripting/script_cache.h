/**
 * @file
 * @brief The script cache, which maps SHA-1 digests to script texts up to a size limit. The cache is
 * thread-safe.
 *
 * Interpreters keep their compiled scripts until `epoch` changes. A script that is in use is therefore looked
 * up in this cache again in each epoch, and the cache tracks recent use by these lookups. Scripts from EVAL
 * are evicted before scripts from SCRIPT LOAD, and a flood of them may use only a part of the cache.
 */
#ifndef BLITZDB_SERVER_SCRIPT_CACHE_H
#define BLITZDB_SERVER_SCRIPT_CACHE_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/keyed_hash.h"
#include "base/link.h"
#include "base/map.h"
#include "base/slice.h"

/** The number of hexadecimal digits in a SHA-1 digest. Their case does not matter. */
enum { BZS_DIGEST_SIZE = 40 };

struct bzs_script_cache {
    struct bzs_hash_key key;
    pthread_mutex_t mutex; /**< The mutex guards the fields below. Atomic fields may be read without it. */
    struct bzs_map texts;
    struct bzs_link evaluated, loaded;       /**< LRU lists, with the most recently used script last. */
    size_t added_bytes;                      /**< The bytes added in this epoch. */
    size_t evaluated_count, evaluated_bytes; /**< The scripts that are not from SCRIPT LOAD. */
    _Atomic uint64_t epoch;                  /**< The epoch is never 0. */
    _Atomic size_t count, bytes, evicted;
};

void bzs_script_cache_init(struct bzs_script_cache *cache);
void bzs_script_cache_deinit(struct bzs_script_cache *cache);

/**
 * Adds a script, and evicts others to stay within `bytes_max`. `is_loaded` is true for a script from SCRIPT
 * LOAD. Returns false if memory ran out.
 */
bool bzs_script_cache_add(struct bzs_script_cache *cache, const char *digest, struct bzs_slice text,
                          bool is_loaded, size_t bytes_max);

/**
 * Returns the size of a script, or SIZE_MAX if it is not cached. The text is copied if `capacity` is enough.
 */
size_t bzs_script_cache_read(struct bzs_script_cache *cache, struct bzs_slice digest, char *text_out,
                             size_t capacity);

/** Removes all scripts. */
void bzs_script_cache_clear(struct bzs_script_cache *cache);

#endif
