#include "write/assignment.h"

#include "write/evict.h"
#include "write/txn_edit.h"

bool bzd_assignment_can_fit(const struct bzd_assignment *assignment, const blitzdb *db) {
    uint64_t bytes = bzd_value_bytes(&assignment->value);
    return bytes == 0 || bzd_passes_limit(db) || bzd_evict_has_room(db->core, 0) ||
           bzd_evict_can_make_room(db->core, bytes);
}

static bool is_large(const struct bzd_assignment *assignment) {
    return bzd_value_bytes(&assignment->value) > BZD_PART_BYTES;
}

void bzd_assignment_prepare(struct bzd_assignment *assignment, const blitzdb *db) {
    if (is_large(assignment) &&
        (db->section == NULL || (bzd_is_optimistic(db) && !db->section->optimistic->is_working)))
        bzd_parts_log_ahead(&assignment->parts, db->core,
                            &(struct bzd_parts_source){.value = &assignment->value});
}

/**
 * Makes sure that a running snapshot has a committed state of the source of a copy. The snapshot never
 * gets a state that a rollback may still undo. Returns false if there is no room for that.
 */
static bool save_source(struct bzd_txn *txn, const struct bzd_txn_key *source) {
    struct bzd_copy_sources *sources = &txn->core->checkpoint.copy_sources;
    const struct bzd_spot spot = {source->shard, source->keyspace, source->hash};
    struct bzd_tracked_key *tracked = NULL;
    if (bzd_is_optimistic(txn->db) &&
        bzd_optimistic_find(txn->db->section, &spot, source->key, &tracked) != BLITZDB_OK)
        return false;
    /* If the source is new, the records before the copy produce all of its value. */
    const bool is_new =
        source->old_ref == 0 || (tracked != NULL && tracked->has_other && tracked->other == NULL);
    if (is_new || bzd_copy_sources_cover(sources, source->shard, source->old_block))
        return true;
    const bool is_changed = tracked != NULL && bzd_tracked_key_is_changed(tracked);
    if (!bzd_copy_sources_have_room(sources) ||
        (is_changed && bzd_tracked_key_build_other(tracked, false) != BLITZDB_OK))
        return false;
    return bzd_copy_sources_add(sources, source->shard, is_changed ? tracked->other : source->old_block) ==
           BLITZDB_OK;
}

bool bzd_assignment_may_name_source(struct bzd_txn *txn, const struct bzd_txn_key *source) {
    const struct bzd_checkpoint *checkpoint = &txn->core->checkpoint;
    if (source->change == BZD_CHANGE_SET) /* The source's record would come after the copy. */
        return false;
    return checkpoint->window == BZD_WINDOW_OPEN ? save_source(txn, source)
                                                 : checkpoint->window == BZD_WINDOW_CLOSED;
}

/**
 * Returns true if a record should name the source of a copy. Such a record interrupts a parallel replay, so a
 * tiny collection is repeated instead. A replica of release 0.1.1 gets a COPY record only for a large
 * collection, as in that release, and only if the source's keyspace is below 16.
 */
static bool is_worth_naming(const struct bzd_assignment *assignment, const struct bzd_core *core) {
    enum { SAVED_BYTES_MIN = 128 };
    const struct bzd_txn_key *source = assignment->source;
    if (source == NULL || (core->logs_whole_values && source->keyspace >= BZD_NARROW_KEYSPACES))
        return false;
    return is_large(assignment) || (!core->logs_whole_values && bzd_value_bytes(&assignment->value) >=
                                                                    source->key.size + SAVED_BYTES_MIN);
}

/** Chooses and completes the record that assigns the collection to the key. */
static blitzdb_status choose_record(struct bzd_txn *txn, struct bzd_assignment *assignment,
                                    struct bzd_buffer *edits, struct bzd_record *record) {
    const blitzdb *db = txn->db;
    struct bzd_core *core = db->core;
    const struct bzd_checkpoint *checkpoint = &core->checkpoint;
    if (is_worth_naming(assignment, core) && bzd_assignment_may_name_source(txn, assignment->source)) {
        record->type = BZD_RECORD_COPY;
        record->number = assignment->source->keyspace;
        record->value = assignment->source->key;
        return BLITZDB_OK;
    }
    if (assignment->is_one_record || !is_large(assignment) || checkpoint->window == BZD_WINDOW_OPENING)
        return bzd_record_of_collection(&assignment->value, edits, record);
    const bool has_parts = bzd_parts_log_is_valid(&assignment->parts, core);
    /* A rollback would log no FORGET record for parts logged here, so followers would never free them. */
    if (!has_parts && core->uses_consensus && bzd_is_optimistic(db))
        return bzd_record_of_collection(&assignment->value, edits, record);
    blitzdb_status status =
        has_parts ? BLITZDB_OK : bzd_parts_log_locked(&assignment->parts, core, &assignment->value);
    bzd_record_adoption(&assignment->value, record);
    record->number = assignment->parts.number;
    return status;
}

blitzdb_status bzd_assignment_stage(struct bzd_assignment *assignment, struct bzd_txn *txn,
                                    struct bzd_txn_key *txn_key) {
    int64_t now_ms = bzd_txn_now_ms(txn);
    if (bzd_value_is_spent(&assignment->value, now_ms) || bzd_is_past(assignment->expire_at_ms, now_ms)) {
        bzd_txn_del(txn_key);
        return BLITZDB_OK;
    }
    struct bzd_record record = {
        .keyspace = txn_key->keyspace, .key = txn_key->key, .expire_at_ms = assignment->expire_at_ms};
    struct bzd_buffer edits = {.env = &txn->core->env};
    blitzdb_status status = txn->core->logging ? choose_record(txn, assignment, &edits, &record) : BLITZDB_OK;
    if (status == BLITZDB_OK)
        status = bzd_txn_put_or_swap(txn, txn_key, &assignment->value, &record, assignment->is_all);
    if (status == BLITZDB_OK && record.type == BZD_RECORD_ADOPT)
        bzd_parts_log_note_use(&assignment->parts);
    bzd_buffer_deinit(&edits);
    return status;
}

blitzdb_status bzd_assignment_store(struct bzd_assignment *assignment, const blitzdb *db,
                                    struct bzd_slice key, bool replaces) {
    struct bzd_txn_key txn_key = {.key = key, .selected = db->keyspace};
    struct bzd_txn txn;
    /* The collection's pages already count as used memory. */
    size_t growth = bzd_value_count(&assignment->value) > 0 ? key.size + BZD_ANCHOR_SIZE_MAX : 0;
    blitzdb_status status = bzd_txn_begin(&txn, db, &txn_key, 1, growth);
    if (status != BLITZDB_OK)
        return status;
    assignment->is_all = true;
    assignment->has_replaced = txn_key.present;
    return bzd_txn_end(&txn, txn_key.present && !replaces ? BLITZDB_CONDITION_FAILED
                                                          : bzd_assignment_stage(assignment, &txn, &txn_key));
}
