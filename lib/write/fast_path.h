/**
 * @file
 * @brief The fast lane: all that a call on one string needs before it has a shard, one lane for each of the
 * first stored keyspaces.
 *
 * The lanes are in memory that a forked child finds wiped, so a lane without shards says at once that the
 * call has to take the ordinary way: the process is a child, the handle belongs to a section, or the
 * processor has no AES. A handle names its lane; exchanging two keyspaces changes that under all write locks,
 * so whoever has the lock of a shard and finds the lane he came with has the right shard.
 */
#ifndef BZD_FAST_PATH_H
#define BZD_FAST_PATH_H

#include <blitzdb/env.h>

#include "store/store.h"

/** Only the keyspaces that fit into the flags of an entry have lanes. */
enum { BZD_FAST_PATHS = BZD_ENTRY_KEYSPACE_MASK };

/** Why a write must not take the short path. */
enum bzd_slow_path_reason { BZD_SLOW_PATH_LIMIT = 1, BZD_SLOW_PATH_GUARD = 2 };

struct bzd_fast_path {
    /* The shards by index: in the first field for keyspace 0, whose table is at a known place in its shard,
     * and in the second for any other. Both are NULL in a closed lane. */
    struct bzd_shard *const *shards, *const *other_shards;
    uint32_t shard_mask;
    uint8_t keyspace;           /**< as stored */
    _Atomic uint8_t tracks_use; /**< as in the database */
    _Atomic uint8_t slow_reasons;
    struct bzd_name_key name_key;
};

extern const struct bzd_fast_path bzd_fast_path_closed;

void bzd_fast_path_set_slow_reason(struct bzd_fast_path *fast_path, enum bzd_slow_path_reason reason,
                                   bool holds);

struct bzd_fast_paths {
    struct bzd_fast_path of[BZD_FAST_PATHS];
    volatile uint8_t is_alive; /**< holds 1; reads as 0 in a forked child */
};

/** Maps all lanes, closed; NULL: no memory. */
struct bzd_fast_paths *bzd_fast_paths_create(const blitzdb_env *env);
void bzd_fast_paths_destroy(const blitzdb_env *env, struct bzd_fast_paths *fast_paths);
/** Opens them if the processor has what it takes; nobody else uses them yet. */
void bzd_fast_paths_open(struct bzd_fast_paths *fast_paths, const struct bzd_store *store);

#endif
