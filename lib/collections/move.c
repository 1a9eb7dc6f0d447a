#include "collections/move.h"

#include "write/txn_edit.h"

/*
 * A COPY_ELEMENT record interrupts a parallel replay, so it must save at least SAVED_BYTES_MIN bytes. It is
 * not used during a snapshot, which would have to keep the source list with all elements that leave it
 * meanwhile. A Raft leader never uses it, because it does not know when a follower writes a snapshot. That
 * follower would stop applying frames once the kept lists exceeded their budget (copy_sources.h).
 */
void bzd_editing_name_source(struct bzd_editing *to, const struct bzd_editing *from,
                             const struct bzd_move *move) {
    enum { SAVED_BYTES_MIN = 768 };
    const struct bzd_core *core = to->core;
    if (move->put.element.size < from->subject.txn_key->key.size + SAVED_BYTES_MIN ||
        from->value.type != &bzd_type_list || !bzd_txn_may_log_parts(to->subject.txn) ||
        core->checkpoint.window != BZD_WINDOW_CLOSED || core->uses_consensus)
        return;
    to->source = from->subject.txn_key;
    to->source_flags = (uint32_t)from->value.version << BZD_ELEMENT_FLAG_BITS |
                       (move->take.rank > 0 ? BZD_ELEMENT_FROM_TAIL : 0u) |
                       (move->put.kind == BZD_EDIT_PUT ? BZD_ELEMENT_TO_TAIL : 0u) |
                       (to->subject.txn_key->present ? 0u : BZD_ELEMENT_CREATES) |
                       (to == from ? BZD_ELEMENT_ROTATES : 0u);
}

/** Stages a new collection of one element. */
static blitzdb_status stage_target(struct bzd_editing *to, struct bzd_move *move) {
    blitzdb_status status = bzd_editing_end(to, bzd_editing_apply(to, &move->put, &move->target, true));
    bzd_value_init(&to->value, to->value.trees->home, NULL);
    to->has_read_view = false;
    return status;
}

/** Applies an edit in place, after room for its record was reserved. */
static blitzdb_status apply_reserved(struct bzd_editing *editing, const struct bzd_edit *edit,
                                     struct bzd_found *found, const struct bzd_record *record) {
    const struct bzd_subject *subject = &editing->subject;
    return bzd_editing_end_in_place(
        editing, record, bzd_txn_edit(subject->txn, subject->txn_key, &editing->value, edit, found));
}

/*
 * The order of the steps makes the move atomic. A key that the move creates or deletes is staged first. A key
 * that exists before and after the move is edited in place, once the commit can no longer fail. If both keys
 * are edited in place, only the first edit (the insert) can need memory.
 */
blitzdb_status bzd_editing_move(struct bzd_editing *from, struct bzd_editing *to, struct bzd_move *move) {
    struct bzd_txn *txn = from->subject.txn;
    const bool creates = to->value.trees->root == 0, takes = bzd_value_count(&from->value) > 1;
    const bool puts = !creates && !move->target.is_there;
    if ((creates || !takes) && txn->core->unique_indexes_made > 0)
        return BLITZDB_CONDITION_FAILED;
    /* A removal from a compact set can be rolled back only from a copy, which keeps the order of the members.
     */
    if (puts && takes &&
        (bzd_place_is_shared(move->source.places) ||
         (bzd_is_optimistic(txn->db) && bzd_page_is_compact(move->source.places->page))))
        return BLITZDB_CONDITION_FAILED;
    bzd_editing_name_source(to, from, move);
    if (txn->core->logging && (bzd_editing_log(from, &move->take) != BLITZDB_OK ||
                               (puts && bzd_editing_log(to, &move->put) != BLITZDB_OK)))
        return BLITZDB_NO_MEMORY;
    const struct bzd_record records[2] = {bzd_editing_record(to), bzd_editing_record(from)};
    from->ways = from->outcome.removed = 1;
    from->outcome.added = creates || puts;
    blitzdb_status status = creates ? stage_target(to, move) : BLITZDB_OK;
    if (!takes) {
        bzd_txn_del(from->subject.txn_key);
        from->value.trees->root = 0;
    }
    if (status == BLITZDB_OK)
        status = bzd_txn_reserve_move(txn, records + !puts, (uint32_t)puts + takes, from->subject.txn_key,
                                      move->put.element.size);
    if (status == BLITZDB_OK && puts)
        status = apply_reserved(to, &move->put, &move->target, &records[0]);
    return status == BLITZDB_OK && takes ? apply_reserved(from, &move->take, &move->source, &records[1])
                                         : status;
}
