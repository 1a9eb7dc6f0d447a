#include "write/txn_events.h"

#include "write/tentative.h"

static void tell(const blitzdb *db, const struct bzd_draft *draft, unsigned event) {
    if (bzd_key_events_wanted(draft->shard))
        bzd_key_events_tell(&db->core->store, draft->shard, draft->keyspace, draft->key, event);
}

/** A rollback brings the expired data back, so an optimistic section adds its counts only when it commits. */
static void count_expired(const blitzdb *db, const struct bzd_draft *draft, uint64_t keys, uint64_t fields) {
    const struct bzd_spot spot = {draft->shard, draft->keyspace, draft->hash};
    struct bzd_kept *kept;
    if (!bzd_is_tentative(db)) {
        draft->shard->expired += keys;
        draft->shard->expired_elements += fields;
    } else if (bzd_tentative_find(db->section, &spot, draft->key, &kept) == BLITZDB_OK) {
        kept->expired_keys += keys;
        kept->expired_fields += fields;
    }
}

static void report_expired_entry(const blitzdb *db, const struct bzd_draft *draft, int64_t now_ms) {
    if (!bzd_entry_is_live(bzd_entry_expire_at(draft->old_block), now_ms)) {
        count_expired(db, draft, 1, 0);
        tell(db, draft, BLITZDB_KEY_EXPIRED);
        return;
    }
    struct bzd_value value;
    bzd_shard_value(draft->shard, draft->old_ref, &value);
    count_expired(db, draft, 0, bzd_value_count(&value));
    tell(db, draft, BLITZDB_KEY_FIELDS_EXPIRED);
    tell(db, draft, BLITZDB_KEY_EMPTIED);
}

void bzd_txn_events_report(const blitzdb *db, const struct bzd_draft *draft, int64_t now_ms) {
    if (draft->had_expired)
        report_expired_entry(db, draft, now_ms);
    if ((draft->old_ref == 0 || draft->had_expired) && draft->staged != 0)
        tell(db, draft, BLITZDB_KEY_CREATED);
    if (draft->expired_fields > 0) {
        count_expired(db, draft, 0, draft->expired_fields);
        tell(db, draft, BLITZDB_KEY_FIELDS_EXPIRED);
    }
}
