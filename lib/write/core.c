#include "write/core.h"

#include "store/shard_deadlines.h"

void bzd_core_choose_lanes(struct bzd_core *core) {
    uint64_t map = bzd_store_map(&core->store);
    for (unsigned i = 0; i < BZD_DURABILITIES; i++)
        for (unsigned k = 0; k < BLITZDB_KEYSPACES; k++)
            atomic_store_explicit(&core->handles[i][k].lane, &core->lanes->of[bzd_map_keyspace(map, k)],
                                  memory_order_relaxed);
}

void bzd_core_report_expired(struct bzd_core *core, struct bzd_shard *shard, uint64_t hash) {
    /* If the thread is about to wait it misses the signal, and sleeps until the deadline that it knows. */
    if (!core->is_copy && bzd_shard_report_expired(shard, hash) && core->has_thread)
        bzd_condition_signal_all(&core->wake);
}
