#include "collections/delta.h"

static blitzdb_status stage(const struct bzd_call *call, blitzdb *inside) {
    struct bzd_txn *txn = bzd_call_txn(inside);
    struct bzd_txn_key *target = bzd_call_txn_key(inside, &call->target);
    struct bzd_value old;
    bzd_txn_key_value(target, &old);

    struct bzd_value value = *(const struct bzd_value *)(const void *)call->arguments.data;
    const struct bzd_record edit = {.type = BZD_RECORD_EDIT,
                                    .keyspace = target->keyspace,
                                    .key = target->key,
                                    .value = call->more,
                                    .version = old.version,
                                    .collection = value.type->number};
    value.version = edit.version + 1;

    struct bzd_savepoint before;
    bzd_txn_save(txn, target, &before);
    blitzdb_status status = bzd_txn_expire_at(txn, target, 0);
    if (status == BLITZDB_OK)
        status = bzd_txn_put(txn, target, &value, &edit);
    return bzd_txn_keep_or_restore(txn, target, &before, status);
}

blitzdb_status bzd_delta_store(const struct bzd_buffer *delta, const struct bzd_value *value, blitzdb *inside,
                               const blitzdb_key *target) {
    const struct bzd_call call = {.run = stage,
                                  .target = *target,
                                  .growth = target->size + BZD_ANCHOR_SIZE_MAX,
                                  .arguments = bzd_slice_of(value, sizeof *value),
                                  .more = bzd_slice_of(delta->data, delta->size)};
    return bzd_call_submit(&call, inside);
}
