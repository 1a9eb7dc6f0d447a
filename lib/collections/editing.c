#include "collections/editing.h"

#include "write/optimistic.h"

blitzdb_status bzd_editing_begin(struct bzd_editing *editing, struct bzd_subject subject, unsigned type) {
    struct bzd_value *value = &editing->value;
    editing->subject = subject;
    editing->core = subject.txn != NULL ? subject.txn->core : subject.keyless->handle.core;
    editing->has_read_view = false;
    editing->ways = editing->piggyback_count = editing->expired_fields = 0;
    editing->edits = editing->taken = (struct bzd_buffer){.env = &editing->core->env};
    editing->outcome = (blitzdb_outcome){0};
    if (subject.txn != NULL)
        bzd_txn_key_value(subject.txn_key, value);
    else
        *value = subject.keyless->value;
    if (value->type == NULL)
        bzd_value_init(value, value->trees->home, bzd_type_at(type));
    return bzd_check_type(value, type);
}

int64_t bzd_editing_now_ms(struct bzd_editing *editing) {
    const struct bzd_subject *subject = &editing->subject;
    return subject->txn != NULL ? bzd_txn_now_ms(subject->txn) : subject->keyless->now_ms;
}

int64_t bzd_editing_timestamp_ms(struct bzd_editing *editing) {
    int64_t now_ms = bzd_editing_now_ms(editing);
    return now_ms == BZD_REPLAY_MS ? bzd_now_ms(editing->core) : now_ms;
}

const blitzdb_element *bzd_editing_find(struct bzd_editing *editing, struct bzd_slice name,
                                        struct bzd_found *found_out) {
    const blitzdb_element *element = bzd_value_find(&editing->value, name, 0, found_out);
    if (element != NULL && element->expire_at_ms != 0 && element->expire_at_ms <= bzd_editing_now_ms(editing))
        return NULL;
    return element;
}

int bzd_editing_keep(void *editing, const blitzdb_element *element) {
    return bzd_edit_append(&((struct bzd_editing *)editing)->taken,
                           &(struct bzd_edit){.kind = BZD_EDIT_PUT, .element = *element});
}

static struct bzd_record record_of(const struct bzd_editing *editing) {
    const struct bzd_txn_key *txn_key = editing->subject.txn_key;
    return (struct bzd_record){
        .type = txn_key->present ? BZD_RECORD_EDIT : BZD_RECORD_MAKE,
        .keyspace = txn_key->keyspace,
        .key = txn_key->key,
        .value = {editing->edits.data, editing->edits.size},
        .expire_at_ms = txn_key->present ? txn_key->now.expire_at_ms : 0,
        .version = editing->value.version,
        .collection = editing->value.type->number,
    };
}

/** Returns the current number of elements, as bzd_value_length() counts them. */
static uint64_t length_of(struct bzd_editing *editing) {
    return bzd_value_length(&editing->value,
                            bzd_value_has_deadlines(&editing->value) ? bzd_editing_now_ms(editing) : 0);
}

/**
 * Returns true if the only edit of a call can be applied in place: the edit is atomic, does not remove the
 * key, and will not have to be rolled back.
 */
static bool fits_in_place(struct bzd_editing *editing, const struct bzd_edit *edit) {
    const struct bzd_subject *subject = &editing->subject;
    bool removes = edit->kind == BZD_EDIT_REMOVE || edit->kind == BZD_EDIT_CUT;
    if (editing->value.trees->root == 0 || edit->count > 1 || (removes && length_of(editing) <= 1))
        return false;
    return subject->txn == NULL || subject->txn_key->staged != 0 ||
           (subject->is_all && !bzd_txn_key_is_guarded(subject->txn_key, editing->value.type->number));
}

bool bzd_editing_piggyback(struct bzd_editing *editing, const struct bzd_edit *edit) {
    const struct bzd_txn *txn = editing->subject.txn;
    struct bzd_place place;
    /* An optimistic transaction records the reverse of one edit at a time. */
    if (editing->has_read_view || txn == NULL || bzd_is_optimistic(txn->db))
        return false;
    bzd_place_at_rank(&place, editing->value.trees, edit->rank);
    if (bzd_place_is_shared(&place))
        return false;
    editing->piggybacks[editing->piggyback_count++] = *edit;
    return true;
}

/** Applies the piggybacked edits. This can fail only if pages have to be copied. */
static blitzdb_status apply_piggybacks(struct bzd_editing *editing) {
    blitzdb_status status = BLITZDB_OK;
    for (unsigned i = 0; i < editing->piggyback_count && status == BLITZDB_OK; i++) {
        struct bzd_found found;
        found.is_there = true;
        if (editing->piggybacks[i].kind == BZD_EDIT_PUT)
            bzd_place_at_rank(found.places, editing->value.trees, editing->piggybacks[i].rank);
        status = editing->value.type->apply(editing->value.trees, &editing->piggybacks[i], &found);
    }
    editing->piggyback_count = 0;
    return status;
}

static blitzdb_status log_edits(struct bzd_editing *editing, const struct bzd_edit *edit) {
    blitzdb_status status = bzd_edit_append(&editing->edits, edit);
    for (unsigned i = 0; i < editing->piggyback_count && status == BLITZDB_OK; i++)
        status = bzd_edit_append(&editing->edits, &editing->piggybacks[i]);
    return status;
}

/** Applies an edit in place, after room for its record was reserved. */
static inline blitzdb_status apply_reserved(struct bzd_editing *editing, const struct bzd_edit *edit,
                                            struct bzd_found *found, const struct bzd_record *record) {
    struct bzd_txn_key *txn_key = editing->subject.txn_key;
    blitzdb_status status = bzd_txn_edit(editing->subject.txn, txn_key, &editing->value, edit, found);
    if (status == BLITZDB_OK) {
        if (editing->piggyback_count > 0)
            (void)apply_piggybacks(editing);
        editing->value.version += editing->core->logging;
        bzd_txn_record(editing->subject.txn, txn_key, record);
    }
    bzd_shard_anchor(txn_key->shard, txn_key->staged != 0 ? txn_key->staged : txn_key->old_ref,
                     &editing->value);
    if (txn_key->staged == 0)
        bzd_shard_recount(txn_key->shard, txn_key->old_ref, &editing->value);
    return status;
}

static blitzdb_status apply_in_place(struct bzd_editing *editing, const struct bzd_edit *edit,
                                     struct bzd_found *found) {
    const struct bzd_subject *subject = &editing->subject;
    struct bzd_value *value = &editing->value;
    if (subject->txn == NULL) {
        blitzdb_status status = value->type->apply(value->trees, edit, found);
        subject->keyless->value = *value;
        return status;
    }
    struct bzd_record record = record_of(editing);
    blitzdb_status status = bzd_txn_reserve(subject->txn, &record, subject->is_all);
    return status == BLITZDB_OK ? apply_reserved(editing, edit, found, &record) : status;
}

bool bzd_editing_can_move(const struct bzd_editing *editing, uint64_t rank) {
    struct bzd_place place;
    if (bzd_value_count(&editing->value) <= 1)
        return false;
    bzd_place_at_rank(&place, editing->value.trees, rank);
    return !bzd_place_is_shared(&place);
}

blitzdb_status bzd_editing_move(struct bzd_editing *from, uint64_t rank, struct bzd_editing *to,
                                const struct bzd_edit *put) {
    const struct bzd_edit cut = {.kind = BZD_EDIT_CUT, .rank = rank, .count = 1};
    if (from->core->logging && (log_edits(from, &cut) != BLITZDB_OK || log_edits(to, put) != BLITZDB_OK))
        return BLITZDB_NO_MEMORY;
    const struct bzd_record records[2] = {record_of(to), record_of(from)};
    from->ways = from->outcome.removed = from->outcome.added = 1;
    blitzdb_status status =
        bzd_txn_reserve_move(from->subject.txn, records, from->subject.txn_key, put->element.size);
    if (status == BLITZDB_OK)
        status = apply_reserved(to, put, NULL, &records[0]);
    return status == BLITZDB_OK ? apply_reserved(from, &cut, NULL, &records[1]) : status;
}

blitzdb_status bzd_editing_apply(struct bzd_editing *editing, const struct bzd_edit *edit,
                                 struct bzd_found *found, bool is_last) {
    if (editing->subject.txn != NULL && editing->core->logging && log_edits(editing, edit) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    editing->ways += 1 + (editing->value.trees[1].shape->is_hashed ? edit->count : 0);
    if (!editing->has_read_view && is_last && fits_in_place(editing, edit))
        return apply_in_place(editing, edit, found);
    if (!editing->has_read_view)
        bzd_value_retain(&editing->value);
    editing->has_read_view = true;
    blitzdb_status status = editing->value.type->apply(editing->value.trees, edit, found);
    return status == BLITZDB_OK && editing->piggyback_count > 0 ? apply_piggybacks(editing) : status;
}

blitzdb_status bzd_editing_load(struct bzd_editing *editing, struct bzd_load *load) {
    blitzdb_status status = bzd_value_load(&editing->value, load);
    if (status != BLITZDB_OK || load->taken == 0)
        return status;
    editing->has_read_view = true;
    editing->ways += load->taken;
    editing->outcome.added += load->taken;
    const bool is_logged = editing->subject.txn != NULL && editing->core->logging;
    for (size_t i = 0; i < load->count && is_logged && status == BLITZDB_OK; i++) {
        const struct bzd_edit put = {
            .kind = BZD_EDIT_PUT,
            .element = bzd_element_with_parts(bzd_load_element(load, i), editing->value.type->parts)};
        if (bzd_load_has_taken(load, i))
            status = bzd_edit_append(&editing->edits, &put);
    }
    return status;
}

blitzdb_status bzd_editing_remove(struct bzd_editing *editing, struct bzd_slice name, bool is_last) {
    struct bzd_found found;
    if (bzd_editing_find(editing, name, &found) == NULL)
        return BLITZDB_OK;
    const struct bzd_edit edit = {.kind = BZD_EDIT_REMOVE, .element = {.data = name.data, .size = name.size}};
    editing->outcome.removed++;
    return bzd_editing_apply(editing, &edit, &found, is_last);
}

blitzdb_status bzd_editing_cut(struct bzd_editing *editing, uint64_t rank, uint64_t count, bool is_last) {
    const struct bzd_edit edit = {.kind = BZD_EDIT_CUT, .rank = rank, .count = count};
    editing->outcome.removed += count;
    return count > 0 ? bzd_editing_apply(editing, &edit, NULL, is_last) : BLITZDB_OK;
}

blitzdb_status bzd_editing_cut_to(struct bzd_editing *editing, uint64_t rank, uint64_t count,
                                  const struct bzd_value *result) {
    const struct bzd_edit edit = {.kind = BZD_EDIT_CUT, .rank = rank, .count = count};
    if (editing->core->logging && log_edits(editing, &edit) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        editing->value.trees[i].root = result->trees[i].root;
    bzd_value_retain(&editing->value);
    editing->has_read_view = true;
    editing->outcome.removed += count;
    return BLITZDB_OK;
}

/** Replaces the original collection with the edited copy. */
static blitzdb_status stage(struct bzd_editing *editing) {
    const struct bzd_subject *subject = &editing->subject;
    if (subject->txn == NULL) {
        struct bzd_value *kept = &subject->keyless->value;
        bzd_value_release(kept);
        *kept = editing->value;
        if (editing->outcome.length == 0)
            bzd_value_init(kept, kept->trees->home, NULL);
        bzd_value_retain(kept);
        return BLITZDB_OK;
    }
    if (editing->outcome.length == 0) {
        editing->expired_fields += (uint32_t)bzd_value_count(&editing->value);
        bzd_txn_del(subject->txn_key);
        return BLITZDB_OK;
    }
    struct bzd_record record = record_of(editing);
    editing->value.version += record.type == BZD_RECORD_EDIT;
    return bzd_txn_put(subject->txn, subject->txn_key, &editing->value, &record);
}

blitzdb_status bzd_editing_end(struct bzd_editing *editing, blitzdb_status status) {
    editing->outcome.length = length_of(editing);
    if (editing->has_read_view) {
        status = status == BLITZDB_OK ? stage(editing) : status;
        bzd_value_release(&editing->value);
    }
    if (editing->expired_fields > 0 && status == BLITZDB_OK && editing->subject.txn != NULL)
        editing->subject.txn_key->expired_fields += editing->expired_fields;
    if (editing->edits.data != NULL)
        bzd_buffer_deinit(&editing->edits);
    return status;
}
