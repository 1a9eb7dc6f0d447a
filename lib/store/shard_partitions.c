/** Creates and destroys a shard and its partitions. */
#include "base/alloc.h"
#include "store/shard.h"

/** Registers an initialized partition with its keyspace. */
static void register_partition(struct bzd_shard *shard, struct bzd_partition *partition, unsigned stored) {
    struct bzd_keyspace *keyspace = bzd_keyspaces_find(shard->keyspaces, stored);
    partition->keyspace = stored;
    partition->slot_counts = keyspace->slot_counts;
    atomic_store_explicit(&keyspace->partitions[shard->index], partition, memory_order_release);
}

__attribute__((cold)) blitzdb_status
bzd_shard_init(struct bzd_shard *shard, const struct bzd_hash_key *hash_key, _Atomic uint64_t *table_claim) {
    const blitzdb_env *env = shard->arena->env;
    shard->expiry_epoch = (uint64_t)env->now_ms(env->user) / BZD_EXPIRY_UNIT_MS;
    bzd_partition_init(&shard->first, shard->arena, hash_key, table_claim);
    register_partition(shard, &shard->first, 0);
    bzd_deadlines_init(&shard->schedule);
    shard->due_ms = BZD_NEVER;
    blitzdb_status status = bzd_rwlock_init(&shard->lock, &shard->waiters);
    if (status == BLITZDB_OK &&
        (status = bzd_rwlock_init(&shard->table_lock, &shard->table_waiters)) != BLITZDB_OK)
        bzd_rwlock_deinit(&shard->lock);
    return status;
}

__attribute__((cold)) void bzd_shard_deinit(struct bzd_shard *shard) {
    for (struct bzd_partition *partition = &shard->first, *next; partition != NULL; partition = next) {
        next = bzd_partition_next(partition);
        bzd_partition_clear(partition);
        if (partition != &shard->first)
            bzd_free(shard->arena->env, partition);
    }
    bzd_deadlines_deinit(&shard->schedule, shard->arena->env);
    bzd_rwlock_deinit(&shard->table_lock);
    bzd_rwlock_deinit(&shard->lock);
}

/** Creates the partition of a keyspace in this shard. Returns NULL if there is no memory. */
static __attribute__((cold)) struct bzd_partition *create_partition(struct bzd_shard *shard,
                                                                    unsigned keyspace) {
    if (bzd_keyspaces_create(shard->keyspaces, keyspace) == NULL)
        return NULL;
    struct bzd_partition *partition = bzd_alloc(shard->arena->env, sizeof *partition);
    if (partition == NULL)
        return NULL;
    bzd_partition_init(partition, shard->arena, shard->first.table.hash_key, shard->first.table_claim);
    partition->shard_totals = shard->other_totals;
    partition->group_totals = shard->group_totals[keyspace / BZD_GROUP_KEYSPACES];
    atomic_init(&partition->next, bzd_partition_next(&shard->first));
    register_partition(shard, partition, keyspace);
    atomic_store_explicit(&shard->first.next, partition, memory_order_release);
    return partition;
}

blitzdb_status bzd_shard_reserve(struct bzd_shard *shard, unsigned keyspace, size_t count) {
    struct bzd_partition *partition = bzd_shard_partition(shard, keyspace);
    if (partition == &shard->keyspaces->none)
        partition = create_partition(shard, keyspace);
    if (partition == NULL)
        return BLITZDB_NO_MEMORY;
    atomic_store_explicit(&partition->is_used, true, memory_order_relaxed);
    return bzd_table_reserve(&partition->table, count);
}

blitzdb_status bzd_shard_promise_insert(struct bzd_shard *shard, unsigned keyspace) {
    const blitzdb_status status = bzd_shard_reserve(shard, keyspace, 1);
    if (status == BLITZDB_OK)
        bzd_shard_table(shard, keyspace)->promised_inserts++;
    return status;
}

void bzd_shard_end_promises(struct bzd_shard *shard, unsigned keyspace) {
    struct bzd_table *table = bzd_shard_table(shard, keyspace);
    if (table->promised_inserts != 0) /* Avoid a write to the empty table that all shards share. */
        table->promised_inserts = 0;
}
