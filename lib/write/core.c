#include "write/core.h"

#include "store/flush.h"
#include "store/shard_deadlines.h"

void bzd_core_choose_fast_paths(struct bzd_core *core) {
    for (unsigned selected = 0; selected < core->keyspace_count; selected++) {
        unsigned stored = bzd_store_keyspace(&core->store, selected);
        const struct bzd_fast_path *fast_path =
            stored < BZD_FAST_PATHS ? &core->fast_paths->of[stored] : &bzd_fast_path_closed;
        for (unsigned i = 0; i < BZD_DURABILITIES; i++)
            atomic_store_explicit(&core->handles[i][selected].fast_path, fast_path, memory_order_relaxed);
    }
}

void bzd_core_free_detached(struct bzd_core *core) {
    if (!core->has_thread)
        bzd_flush_free_all(&core->store);
    else if (bzd_flush_is_pending(&core->store))
        bzd_condition_signal_all(&core->wake);
}

void bzd_core_report_expired(struct bzd_core *core, struct bzd_shard *shard, unsigned keyspace,
                             uint64_t hash) {
    /*
     * If the background thread is about to wait, it misses the signal and sleeps until the deadline that it
     * knows.
     */
    if (!core->is_replica && bzd_shard_report_expired(shard, keyspace, hash) && core->has_thread)
        bzd_condition_signal_all(&core->wake);
}
