/**
 * @file
 * @brief The texts of scripts by their digests, up to a size. From any thread.
 *
 * Interpreters keep what they have compiled until `epoch` changes, so a script that is in use comes here once
 * an epoch: that is also how the cache learns what is in use. What EVAL brought is evicted before what SCRIPT
 * LOAD did.
 */
#ifndef BLITZDB_SERVER_SCRIPT_CACHE_H
#define BLITZDB_SERVER_SCRIPT_CACHE_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/keyed_hash.h"
#include "base/link.h"
#include "base/map.h"
#include "base/slice.h"

/** Hexadecimal digits of a SHA-1; their case does not matter. */
enum { BZS_DIGEST_SIZE = 40 };

/** The cache. */
struct bzs_script_cache {
    struct bzs_hash_key key;
    pthread_mutex_t mutex; /**< guards all below; what is atomic may be read without it */
    struct bzs_map texts;
    struct bzs_link evaluated, loaded; /**< the one used last is the last */
    size_t added_bytes;                /**< in this epoch */
    _Atomic uint64_t epoch;            /**< never 0 */
    _Atomic size_t count, bytes, evicted;
};

void bzs_script_cache_init(struct bzs_script_cache *cache);
void bzs_script_cache_deinit(struct bzs_script_cache *cache);

/** Adds a script, and evicts others as `bytes_max` demands; false: no memory. */
bool bzs_script_cache_add(struct bzs_script_cache *cache, const char *digest, struct bzs_slice text,
                          bool is_loaded, size_t bytes_max);

/** The size of a script, SIZE_MAX if it is not there. Its text is copied if `capacity` suffices. */
size_t bzs_script_cache_read(struct bzs_script_cache *cache, struct bzs_slice digest, char *text_out,
                             size_t capacity);

/** Removes all scripts. */
void bzs_script_cache_clear(struct bzs_script_cache *cache);

#endif
