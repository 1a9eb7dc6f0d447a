#include "write/core.h"

#include "store/flush.h"
#include "store/shard_deadlines.h"

const char bzd_reason_needs_database[] =
    "a transaction or a batch only takes calls on keys; make this call on the database's handle";
const char bzd_reason_needs_no_section[] =
    "this call waits for the disk or for all locks; make it outside of the section";
const char bzd_reason_batch_cannot_read[] =
    "a batch cannot read, because it runs only at its commit; use a transaction";
const char bzd_reason_key_outside_section[] =
    "the section has not locked this key in this keyspace; name it in its options";
const char bzd_reason_key_outside_transaction[] =
    "the transaction has not locked this key in this keyspace; name it in blitzdb_txn_begin()";

void bzd_core_choose_fast_path(struct bzd_core *core, unsigned selected) {
    unsigned stored = bzd_store_keyspace(&core->store, selected);
    const struct bzd_fast_path *fast_path =
        stored < BZD_FAST_PATHS ? &core->fast_paths->of[stored] : &bzd_fast_path_closed;
    for (unsigned i = 0; i < BZD_DURABILITIES; i++)
        atomic_store_explicit(&core->handles[i][selected].fast_path, fast_path, memory_order_relaxed);
}

void bzd_core_free_detached(struct bzd_core *core) {
    if (!core->has_thread)
        bzd_flush_free_all(&core->store);
    else if (bzd_flush_is_pending(&core->store))
        bzd_condition_signal_all(&core->wake);
}

void bzd_core_report_expired(struct bzd_core *core, struct bzd_shard *shard, unsigned keyspace,
                             uint64_t hash) {
    /* If the background thread is about to wait, it misses this signal, and sleeps until its next known
     * deadline. */
    if (!core->is_replica && bzd_shard_report_expired(shard, keyspace, hash) && core->has_thread)
        bzd_condition_signal_all(&core->wake);
}

void bzd_core_set_codec(struct bzd_core *core, const blitzdb_codec *codec) {
    /* The slow path is never turned off again, because compressed values may remain after the codec is
     * removed. */
    for (unsigned i = 0; i < BZD_FAST_PATHS && codec != NULL; i++)
        bzd_fast_path_set_slow_reason(&core->fast_paths->of[i], BZD_SLOW_PATH_CODEC, true);
    bzd_dictionaries_set_codec(&core->store.dictionaries, codec);
}
