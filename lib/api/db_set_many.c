/** Sets several keys in one transaction. */
#include <blitzdb/string_update.h>

#include "collections/call.h"
#include "write/admit.h"
#include "write/change.h"
#include "write/striped.h"

/**
 * Returns the transaction key for the call's key number `index`. The first key is the target of the call, and
 * the others are its sources. If `keys` is not NULL, it has exactly these keys in this order, so they need
 * not be hashed again.
 */
static struct bzd_txn_key *txn_key_at(const struct bzd_call *call, const blitzdb *inside,
                                      const struct bzd_distinct *keys, size_t index) {
    if (keys != NULL)
        return bzd_distinct_txn_key(keys, index);
    return bzd_call_txn_key(inside, index == 0 ? &call->target : &call->sources[index - 1]);
}

/**
 * Stages the new values of all keys. All conditions are checked first, so that the condition of a key that is
 * named twice is not affected by the call's own write.
 */
static blitzdb_status stage(const struct bzd_call *call, const blitzdb *inside,
                            const struct bzd_distinct *keys) {
    blitzdb_set_options options = *(const blitzdb_set_options *)(const void *)call->arguments.data;
    for (size_t i = 0; options.condition != BLITZDB_IF_ANY && i < call->element_count; i++)
        if (txn_key_at(call, inside, keys, i)->present != (options.condition == BLITZDB_IF_PRESENT))
            return BLITZDB_CONDITION_FAILED;
    options.condition = BLITZDB_IF_ANY;
    for (size_t i = 0; i < call->element_count; i++) {
        const struct bzd_slice value = bzd_slice_of(call->elements[i].data, call->elements[i].size);
        blitzdb_status status =
            bzd_striped_set(bzd_call_txn(inside), txn_key_at(call, inside, keys, i), value, &options);
        if (status != BLITZDB_OK)
            return i > 0 ? bzd_call_fail_halfway(inside, status) : status;
    }
    return BLITZDB_OK;
}

static blitzdb_status run(const struct bzd_call *call, blitzdb *inside) {
    return stage(call, inside, NULL);
}

static blitzdb_status commit(const struct bzd_call *call, blitzdb *db, const struct bzd_distinct *keys,
                             unsigned durability) {
    struct bzd_txn txn;
    for (size_t i = 0; i < call->element_count; i++)
        bzd_distinct_txn_key(keys, i)->now.value =
            bzd_slice_of(call->elements[i].data, call->elements[i].size);
    blitzdb_status status = bzd_striped_begin(&txn, db, keys, call->growth,
                                              bzd_striped_work_of_set((const void *)call->arguments.data));
    if (status != BLITZDB_OK)
        return status;
    txn.borrows_values = true;
    blitzdb inside;
    const struct bzd_scope scope = {.txn = &txn, .keys = keys};
    if (!txn.published)
        status = stage(call, bzd_scope_handle(&inside, db->core, db->keyspace, &scope), keys);
    status = bzd_striped_end(&txn, status, durability);
    if (status == BLITZDB_OK)
        bzd_admit_after_write(db);
    return status;
}

/** Runs the call in a transaction of its own, which hashes each key less often than bzd_call_submit(). */
static blitzdb_status set_alone(const struct bzd_call *call, blitzdb *db, const blitzdb_key keys[],
                                unsigned durability) {
    struct bzd_distinct distinct;
    blitzdb_status status = bzd_distinct_init(&distinct, &db->core->store, call->element_count);
    for (size_t i = 0; i < call->element_count && status == BLITZDB_OK; i++)
        bzd_distinct_add(&distinct, keys[i].keyspace, bzd_slice_of(keys[i].data, keys[i].size));
    if (status == BLITZDB_OK)
        status = commit(call, db, &distinct, durability);
    bzd_distinct_deinit(&distinct);
    return status;
}

blitzdb_status blitzdb_set_many(blitzdb *db, size_t count, const blitzdb_key keys[],
                                const blitzdb_element values[], const blitzdb_set_options *options) {
    blitzdb_set_options how;
    blitzdb_status status = count > 0 && keys != NULL && values != NULL ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = bzd_set_options_read(options, &how);
    if (status == BLITZDB_OK && (how.condition > BLITZDB_IF_PRESENT || how.old_value_out != NULL))
        status = BLITZDB_INVALID;
    size_t growth = 0;
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++) {
        status = bzd_check_key(db->core, &keys[i]);
        if (status == BLITZDB_OK)
            status = bzd_check_bytes(values[i].data, values[i].size);
        if (status == BLITZDB_OK)
            growth += bzd_arena_block_size(BZD_ENTRY_HEADER_MAX + keys[i].size + values[i].size);
    }
    if (status != BLITZDB_OK)
        return status;
    const struct bzd_call call = {.run = run,
                                  .target = keys[0],
                                  .count = count - 1,
                                  .sources = keys + 1,
                                  .growth = growth,
                                  .arguments = bzd_slice_of(&how, sizeof how),
                                  .element_count = count,
                                  .elements = values};
    if (db->scope == NULL)
        return set_alone(&call, db, keys, how.durability);
    if (how.durability != BLITZDB_DURABILITY_DEFAULT)
        return bzd_refuse(db, "a transaction or a batch has one durability; pass it to the commit");
    return bzd_call_submit(&call, db);
}
