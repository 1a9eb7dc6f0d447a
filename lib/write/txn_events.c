#include "write/txn_events.h"

#include "write/optimistic.h"

static void tell(const blitzdb *db, const struct bzd_txn_key *txn_key, unsigned event) {
    if (bzd_key_events_wanted(txn_key->shard))
        bzd_key_events_tell(&db->core->store, txn_key->shard, txn_key->keyspace, txn_key->key, event);
}

/**
 * Counts expired keys and fields in the statistics. A rollback brings the expired data back, so an optimistic
 * transaction adds its counts only when it commits.
 */
static void count_expired(const blitzdb *db, const struct bzd_txn_key *txn_key, uint64_t keys,
                          uint64_t fields) {
    const struct bzd_spot spot = {txn_key->shard, txn_key->keyspace, txn_key->hash};
    struct bzd_tracked_key *tracked;
    if (!bzd_is_optimistic(db)) {
        txn_key->shard->expired += keys;
        txn_key->shard->expired_elements += fields;
    } else if (bzd_optimistic_find(db->section, &spot, txn_key->key, &tracked) == BLITZDB_OK) {
        tracked->expired_keys += keys;
        tracked->expired_fields += fields;
    }
}

static void report_expired_entry(const blitzdb *db, const struct bzd_txn_key *txn_key, int64_t now_ms) {
    if (!bzd_entry_is_live(bzd_entry_expire_at(txn_key->old_block), now_ms)) {
        count_expired(db, txn_key, 1, 0);
        tell(db, txn_key, BLITZDB_KEY_EXPIRED);
        return;
    }
    struct bzd_value value;
    bzd_shard_value(txn_key->shard, txn_key->old_ref, &value);
    count_expired(db, txn_key, 0, bzd_value_count(&value));
    tell(db, txn_key, BLITZDB_KEY_FIELDS_EXPIRED);
    tell(db, txn_key, BLITZDB_KEY_EMPTIED);
}

void bzd_txn_events_report(const blitzdb *db, const struct bzd_txn_key *txn_key, int64_t now_ms) {
    if (txn_key->had_expired)
        report_expired_entry(db, txn_key, now_ms);
    if ((txn_key->old_ref == 0 || txn_key->had_expired) && txn_key->staged != 0)
        tell(db, txn_key, BLITZDB_KEY_CREATED);
    if (txn_key->expired_fields > 0) {
        count_expired(db, txn_key, 0, txn_key->expired_fields);
        tell(db, txn_key, BLITZDB_KEY_FIELDS_EXPIRED);
    }
}
