#include "collections/delta.h"

#include "write/assignment.h"

/* A replica applies an EDIT record while it holds locks, so a larger change is logged in parts instead. */
enum { EDITS_SIZE_MAX = 128 * 1024 };

bool bzd_delta_is_worth_logging(const struct bzd_delta *delta, const struct bzd_core *core) {
    return delta != NULL && core->logging && delta->edits.size > 0 && delta->edits.size <= EDITS_SIZE_MAX &&
           bzd_checkpoint_accepts_copies(&core->checkpoint);
}

static blitzdb_status stage(const struct bzd_call *call, blitzdb *inside) {
    struct bzd_txn *txn = bzd_call_txn(inside);
    struct bzd_txn_key *target = bzd_call_txn_key(inside, &call->target);
    struct bzd_assignment copy = {.is_one_record = true, .source = bzd_call_txn_key(inside, call->sources)};
    if (copy.source != target && !bzd_assignment_may_name_source(txn, copy.source))
        return BLITZDB_CONDITION_FAILED;
    bzd_txn_key_value(copy.source, &copy.value);

    struct bzd_value value = *(const struct bzd_value *)(const void *)call->arguments.data;
    const struct bzd_record edit = {.type = BZD_RECORD_EDIT,
                                    .keyspace = target->keyspace,
                                    .key = target->key,
                                    .value = call->more,
                                    .version = copy.value.version,
                                    .collection = value.type->number};
    value.version = edit.version + 1;

    const struct bzd_savepoint before = bzd_txn_save(txn, target);
    blitzdb_status status =
        copy.source != target ? bzd_assignment_stage(&copy, txn, target) : bzd_txn_expire_at(txn, target, 0);
    if (status == BLITZDB_OK)
        status = bzd_txn_put(txn, target, &value, &edit);
    return bzd_txn_keep_or_restore(txn, target, &before, status);
}

blitzdb_status bzd_delta_store(const struct bzd_delta *delta, const struct bzd_value *value, blitzdb *inside,
                               const blitzdb_key *target) {
    const struct bzd_call call = {.run = stage,
                                  .target = *target,
                                  .count = 1,
                                  .sources = delta->base,
                                  .growth = target->size + BZD_ANCHOR_SIZE_MAX,
                                  .arguments = bzd_slice_of(value, sizeof *value),
                                  .more = bzd_slice_of(delta->edits.data, delta->edits.size)};
    return bzd_call_submit(&call, inside);
}
