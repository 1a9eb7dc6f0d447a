#include "write/txn_edit.h"

static blitzdb_status find_tracked(const struct bzd_txn *txn, const struct bzd_txn_key *txn_key,
                                   struct bzd_tracked_key **tracked_out) {
    const struct bzd_spot spot = bzd_txn_key_spot(txn_key);
    return bzd_optimistic_find(txn->db->section, &spot, txn_key->key, tracked_out);
}

bool bzd_txn_prefers_copy(const struct bzd_txn *txn, const struct bzd_txn_key *txn_key,
                          const struct bzd_value *value, size_t bytes_min) {
    struct bzd_tracked_key *tracked;
    return find_tracked(txn, txn_key, &tracked) != BLITZDB_OK ||
           bzd_tracked_key_prefers_copy(tracked, value, bytes_min);
}

blitzdb_status bzd_txn_prepare_edit(struct bzd_txn *txn, const struct bzd_txn_key *txn_key,
                                    const struct bzd_value *value, const struct bzd_edit *edit,
                                    const struct bzd_found *found) {
    if (!bzd_txn_needs_reverse(txn, txn_key))
        return BLITZDB_OK;
    struct bzd_tracked_key *tracked;
    const blitzdb_status status = find_tracked(txn, txn_key, &tracked);
    return status == BLITZDB_OK ? bzd_tracked_key_prepare_edit(tracked, value, edit, found) : status;
}

blitzdb_status bzd_txn_edit(struct bzd_txn *txn, const struct bzd_txn_key *txn_key, struct bzd_value *value,
                            const struct bzd_edit *edit, struct bzd_found *found) {
    if (!bzd_txn_needs_reverse(txn, txn_key))
        return value->type->apply(value->trees, edit, found);
    struct bzd_tracked_key *tracked;
    const blitzdb_status status = find_tracked(txn, txn_key, &tracked);
    return status == BLITZDB_OK ? bzd_tracked_key_edit(tracked, value, edit, found) : status;
}

blitzdb_status bzd_txn_load(struct bzd_txn *txn, const struct bzd_txn_key *txn_key, struct bzd_value *value,
                            struct bzd_load *load) {
    if (!bzd_txn_needs_reverse(txn, txn_key))
        return bzd_value_load(value, load);
    struct bzd_tracked_key *tracked;
    const blitzdb_status status = find_tracked(txn, txn_key, &tracked);
    return status == BLITZDB_OK ? bzd_tracked_key_push(tracked, value, load) : status;
}

/** Returns true if a key has a stored collection of this type, whose old entry nobody needs. */
static bool may_swap(const struct bzd_txn *txn, const struct bzd_txn_key *txn_key, unsigned type) {
    return txn_key->present && txn_key->staged == 0 && txn_key->now.collection == type &&
           !bzd_is_optimistic(txn->db) && !bzd_shard_has_views(txn_key->shard) &&
           !bzd_txn_key_is_guarded(txn_key, type);
}

blitzdb_status bzd_txn_put_or_swap(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                   const struct bzd_value *value, const struct bzd_record *record,
                                   bool is_all) {
    if (!is_all || !may_swap(txn, txn_key, value->type->number) ||
        record->expire_at_ms != txn_key->now.expire_at_ms)
        return bzd_txn_put(txn, txn_key, value, record);
    const blitzdb_status status = bzd_txn_reserve(txn, record, true);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_value old;
    bzd_value_of_entry(&old, txn_key->shard->home, &txn_key->now);
    bzd_txn_record(txn, txn_key, record);
    bzd_value_retain(value);
    bzd_shard_anchor(txn_key->shard, txn_key->old_ref, value);
    bzd_shard_recount(txn_key->shard, txn_key->old_ref, value);
    bzd_value_release(&old);
    return BLITZDB_OK;
}
