/**
 * @file
 * @brief The data that the fast path of a call on one string needs to find its shard. Each of the first few
 * stored keyspaces (see store/keyspaces.h) has its own copy of this data.
 *
 * A fast path without shards is *closed*, and sends the call along the general path. A fast path is closed if
 * the handle belongs to a section, if the processor has no AES, and in a forked child, which finds this
 * memory wiped.
 *
 * A handle points to its fast path. Swapping two keyspaces changes the pointer while all shards are locked
 * for writing. So a call has the right shard if the pointer is unchanged once it holds the shard's lock.
 */
#ifndef BZD_FAST_PATH_H
#define BZD_FAST_PATH_H

#include <blitzdb/env.h>

#include "store/store.h"

/** Only the keyspaces whose numbers fit into the flags of an entry have fast paths. */
enum { BZD_FAST_PATHS = BZD_ENTRY_KEYSPACE_MASK };

/**
 * Bits for the reasons why a write needs extra work. With only VIEW or CODEC set, a write stays on the fast
 * path and makes one more call.
 */
enum bzd_slow_path_reason {
    BZD_SLOW_PATH_VIEW = 1,
    BZD_SLOW_PATH_CODEC = 2,
    BZD_SLOW_PATH_LIMIT = 4,
    BZD_SLOW_PATH_GUARD = 8,
};

struct bzd_fast_path {
    /** Equals `shards` for keyspace 0, whose table is at a fixed offset in a shard, and is otherwise NULL. */
    struct bzd_shard *const *first_shards;
    struct bzd_shard *const *shards; /**< the shards by index, or NULL in a closed fast path */
    uint32_t shard_mask;
    uint8_t keyspace;           /**< the stored keyspace number (see store/keyspaces.h) */
    _Atomic uint8_t tracks_use; /**< a copy of the database's `tracks_use` */
    _Atomic uint8_t slow_reasons;
    struct bzd_name_key name_key;
};

/** This is never written. It is not `const`, because its zeros would then take room in the library's file. */
extern struct bzd_fast_path bzd_fast_path_closed;

void bzd_fast_path_set_slow_reason(struct bzd_fast_path *fast_path, enum bzd_slow_path_reason reason,
                                   bool holds);

struct bzd_fast_paths {
    struct bzd_fast_path of[BZD_FAST_PATHS];
    volatile uint8_t is_alive; /**< holds 1; reads as 0 in a forked child */
};

/** Maps the fast paths of all keyspaces, which start out closed. Returns NULL if there is no memory. */
struct bzd_fast_paths *bzd_fast_paths_create(const blitzdb_env *env);
void bzd_fast_paths_destroy(const blitzdb_env *env, struct bzd_fast_paths *fast_paths);
/** Opens the fast paths if the processor has AES. No other thread may be using them yet. */
void bzd_fast_paths_open(struct bzd_fast_paths *fast_paths, const struct bzd_store *store);

#endif
