/**
 * @file
 * @brief Applies the records of valid frames to a replica or a follower while readers run.
 *
 * The caller of every function has set `is_busy`. A partly applied change cannot be rolled back, so after a
 * failure the database is empty.
 */
#ifndef BZD_REPLICA_APPLY_H
#define BZD_REPLICA_APPLY_H

#include "write/core.h"

/** The locks and keys that the records of a WAL group need. */
struct bzd_replica_needs {
    bool needs_other_keys; /**< a record depends on more than its own key */
    bool copies;
    bool has_large_change;
    struct bzd_shard *shard; /**< one of `shards`; NULL if the group has too many records */
    struct bzd_shard_set shards;
};

/** Discards everything that came from the primary. The caller has locked every shard. */
void bzd_replica_start_over(struct bzd_core *core);
/** Works like bzd_replica_start_over() for a caller that holds no lock. */
void bzd_replica_clear(struct bzd_core *core);

/** Determines which locks and keys the records of a WAL group need. `needs` must be zeroed. */
void bzd_replica_find_needs(const struct bzd_store *store, const struct bzd_wal_group *group,
                            struct bzd_replica_needs *needs);
/**
 * Applies the records of a payload. It locks all shards for a few changes at a time, so that readers can run
 * in between.
 */
blitzdb_status bzd_replica_apply(struct bzd_core *core, struct bzd_slice payload);
/** Works like bzd_replica_apply(). For a small WAL group, it locks only the shards of the group's keys. */
blitzdb_status bzd_replica_apply_group(struct bzd_core *core, struct bzd_slice payload,
                                       const struct bzd_replica_needs *needs);

#endif
