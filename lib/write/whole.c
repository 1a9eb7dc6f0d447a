#include "write/whole.h"

#include "write/evict.h"
#include "write/journal.h"
#include "write/tentative.h"

enum { UNSYNCED_MAX = 1024 * 1024 };

bool bzd_whole_can_fit(const struct bzd_whole *whole, const struct bzd_core *core) {
    uint64_t bytes = bzd_value_bytes(&whole->value);
    return bytes == 0 || bzd_evict_has_room(core, 0) || bzd_evict_can_make_room(core, bytes);
}

static bool is_large(const struct bzd_whole *whole) {
    return bzd_value_bytes(&whole->value) > BZD_PART_BYTES;
}

/** A part belongs to no section and no batch: without its ADOPT it means nothing. Some shard is locked. */
static blitzdb_status append_part(struct bzd_core *core, const struct bzd_whole *whole,
                                  const struct bzd_record *part) {
    uint64_t position;
    if (!core->logging || core->checkpoint.windows != whole->windows)
        return BLITZDB_CANCELED;
    return bzd_journal_append(&core->handles[0][0], part, &position);
}

/** The same by a thread that holds no lock, and so can wait for the log. */
static blitzdb_status append_part_outside(struct bzd_core *core, const struct bzd_whole *whole,
                                          const struct bzd_record *part) {
    blitzdb_status status = bzd_journal_admit(core);
    if (status != BLITZDB_OK)
        return status;
    bzd_rwlock_read_acquire(&core->store.shards->lock);
    status = append_part(core, whole, part);
    bzd_rwlock_read_release(&core->store.shards->lock);
    if (core->is_agreed)
        return status;
    bzd_log_relieve(&core->log);
    /* Others write beside this sync. They would wait for the one that ends a segment, which is so
     * kept short. */
    uint64_t durable = atomic_load(&core->log.durable), written = atomic_load(&core->log.written);
    return status == BLITZDB_OK && written > durable + UNSYNCED_MAX ? bzd_log_sync(&core->log, written)
                                                                    : status;
}

static blitzdb_status log_parts(struct bzd_core *core, struct bzd_whole *whole, bool is_locked) {
    struct bzd_record part = {.number = atomic_fetch_add(&core->values, 1) + 1};
    struct bzd_buffer edits = {.env = &core->env};
    blitzdb_status status = BLITZDB_OK;
    for (uint64_t rank = 0; status == BLITZDB_OK && rank < bzd_value_count(&whole->value);) {
        status = bzd_record_next_part(&whole->value, &rank, &edits, &part);
        if (status == BLITZDB_OK)
            status = is_locked ? append_part(core, whole, &part) : append_part_outside(core, whole, &part);
    }
    bzd_buffer_deinit(&edits);
    if (!is_locked)
        whole->unused = part.number;
    whole->number = status == BLITZDB_OK ? part.number : 0;
    return status;
}

void bzd_whole_prepare(struct bzd_whole *whole, const blitzdb *db) {
    enum { ATTEMPTS = 2 };
    struct bzd_core *core = db->core;
    blitzdb_status status = db->section == NULL && is_large(whole) ? BLITZDB_CANCELED : BLITZDB_OK;
    for (unsigned i = 0; i < ATTEMPTS && status == BLITZDB_CANCELED; i++) {
        bzd_rwlock_read_acquire(&core->store.shards->lock);
        bool is_logging = core->logging;
        whole->windows = core->checkpoint.windows;
        bzd_rwlock_read_release(&core->store.shards->lock);
        status = is_logging ? log_parts(core, whole, false) : BLITZDB_OK;
    }
}

void bzd_whole_forget(const struct bzd_whole *whole, struct bzd_core *core) {
    const struct bzd_record end = {.type = BZD_RECORD_FORGET, .number = whole->unused};
    if (whole->unused != 0) /* a failure costs memory at the next open, and nothing else */
        (void)append_part_outside(core, whole, &end);
}

/** Returns false if the table has a state of the key that a rollback may still take back. */
static bool is_committed(const struct bzd_txn *txn, const struct bzd_draft *draft, bool *is_new_out) {
    const struct bzd_spot spot = {draft->shard, draft->keyspace, draft->hash};
    struct bzd_kept *kept;
    *is_new_out = draft->old_ref == 0;
    if (!bzd_is_tentative(txn->db))
        return true;
    if (bzd_tentative_find(txn->db->section, &spot, draft->key, &kept) != BLITZDB_OK)
        return false;
    *is_new_out |= kept->has_other && kept->other == NULL;
    return !bzd_kept_is_changed(kept);
}

bool bzd_whole_may_name(struct bzd_txn *txn, const struct bzd_draft *source) {
    struct bzd_checkpoint *checkpoint = &txn->core->checkpoint;
    struct bzd_copy_sources *sources = &checkpoint->copy_sources;
    if (source->change == BZD_CHANGE_SET) /* its record would come after the copy */
        return false;
    if (checkpoint->window != BZD_WINDOW_OPEN)
        return checkpoint->window == BZD_WINDOW_CLOSED;
    bool is_new; /* then the records before the copy make all of its value */
    const bool can_freeze = is_committed(txn, source, &is_new) && bzd_copy_sources_have_room(sources);
    if (is_new || bzd_copy_sources_cover(sources, source->shard, source->old_block))
        return true;
    return can_freeze && bzd_copy_sources_add(sources, source->shard, source->old_ref) == BLITZDB_OK;
}

/** Completes the record that gives the key the collection. */
static blitzdb_status choose_record(struct bzd_txn *txn, struct bzd_whole *whole, struct bzd_buffer *edits,
                                    struct bzd_record *record) {
    const blitzdb *db = txn->db;
    struct bzd_core *core = db->core;
    const struct bzd_checkpoint *checkpoint = &core->checkpoint;
    if (is_large(whole) && whole->source != NULL && bzd_whole_may_name(txn, whole->source)) {
        record->type = BZD_RECORD_COPY;
        record->number = whole->source->keyspace;
        record->value = whole->source->key;
        return BLITZDB_OK;
    }
    if (whole->is_one_record || !is_large(whole) || checkpoint->window == BZD_WINDOW_OPENING)
        return bzd_record_whole(&whole->value, edits, record);
    if (core->is_agreed && bzd_is_tentative(db)) /* parts that it left would hold up followers' snapshots */
        return bzd_record_whole(&whole->value, edits, record);
    bool has_parts = whole->number != 0 && whole->windows == checkpoint->windows;
    whole->windows = checkpoint->windows;
    blitzdb_status status = has_parts ? BLITZDB_OK : log_parts(core, whole, true);
    bzd_record_adoption(&whole->value, record);
    record->number = whole->number;
    return status;
}

blitzdb_status bzd_whole_stage(struct bzd_whole *whole, struct bzd_txn *txn, struct bzd_draft *draft) {
    int64_t now_ms = bzd_txn_now_ms(txn);
    if (bzd_value_is_spent(&whole->value, now_ms) || bzd_is_past(whole->expire_at_ms, now_ms)) {
        bzd_txn_del(draft);
        return BLITZDB_OK;
    }
    struct bzd_record record = {
        .keyspace = draft->keyspace, .key = draft->key, .expire_at_ms = whole->expire_at_ms};
    struct bzd_buffer edits = {.env = &txn->core->env};
    blitzdb_status status = txn->core->logging ? choose_record(txn, whole, &edits, &record) : BLITZDB_OK;
    if (status == BLITZDB_OK)
        status = bzd_txn_put(txn, draft, &whole->value, &record);
    if (status == BLITZDB_OK && record.type == BZD_RECORD_ADOPT && record.number == whole->unused)
        whole->unused = 0;
    bzd_buffer_deinit(&edits);
    return status;
}

blitzdb_status bzd_whole_store(struct bzd_whole *whole, const blitzdb *db, struct bzd_slice key,
                               bool replaces) {
    struct bzd_draft draft = {.key = key, .selected = db->keyspace};
    struct bzd_txn txn;
    /* Its pages count already. */
    size_t growth = bzd_value_count(&whole->value) > 0 ? key.size + BZD_ANCHOR_SIZE_MAX : 0;
    blitzdb_status status = bzd_txn_begin(&txn, db, &draft, 1, growth);
    if (status != BLITZDB_OK)
        return status;
    return bzd_txn_end(&txn, draft.present && !replaces ? BLITZDB_CONDITION_FAILED
                                                        : bzd_whole_stage(whole, &txn, &draft));
}
