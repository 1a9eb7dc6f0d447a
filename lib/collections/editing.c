#include "collections/editing.h"

#include "pages/tree_bulk.h"
#include "types/type_sorted_set.h"
#include "write/txn_edit.h"

/* The functions that run once for several edits are marked as cold, so that they are compiled for size. */

blitzdb_status bzd_editing_begin(struct bzd_editing *editing, struct bzd_subject subject, unsigned type) {
    struct bzd_value *value = &editing->value;
    editing->subject = subject;
    editing->core = subject.txn != NULL ? subject.txn->core : subject.keyless->handle.core;
    editing->has_read_view = editing->has_taken_blob = false;
    editing->puts = NULL;
    editing->source = NULL;
    editing->ways = editing->reversed_bytes = editing->piggyback_count = editing->expired_fields = 0;
    editing->edits = (struct bzd_buffer){.env = &editing->core->env};
    editing->taken = (struct bzd_buffer){.env = &editing->core->env};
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

__attribute__((noinline)) blitzdb_status
bzd_editing_append(struct bzd_buffer *buffer, uint8_t room[BZD_EDITING_ROOM], const struct bzd_edit *edit) {
    if (buffer->data == NULL) {
        buffer->data = room;
        buffer->capacity = BZD_EDITING_ROOM;
    }
    const blitzdb_status status = bzd_buffer_reserve_beyond(buffer, room, bzd_edit_size_max(edit));
    return status == BLITZDB_OK ? bzd_edit_append(buffer, edit) : status;
}

blitzdb_status bzd_editing_keep_edit(struct bzd_editing *editing, const struct bzd_edit *edit) {
    return bzd_editing_append(&editing->taken, editing->taken_room, edit);
}

int bzd_editing_keep(void *editing, const blitzdb_element *element) {
    return bzd_editing_keep_edit(editing, &(struct bzd_edit){.kind = BZD_EDIT_PUT, .element = *element});
}

__attribute__((noinline)) struct bzd_record bzd_editing_record(const struct bzd_editing *editing) {
    const struct bzd_txn_key *txn_key = editing->subject.txn_key;
    struct bzd_record record = {
        .type = txn_key->present ? BZD_RECORD_EDIT : BZD_RECORD_MAKE,
        .keyspace = txn_key->keyspace,
        .key = txn_key->key,
        .value = {editing->edits.data, editing->edits.size},
        .expire_at_ms = txn_key->present ? txn_key->now.expire_at_ms : 0,
        .version = editing->value.version,
        .collection = editing->value.type->number,
    };
    if (editing->source != NULL) {
        record.type = BZD_RECORD_COPY_ELEMENT;
        record.value = editing->source->key;
        record.number = editing->source->keyspace;
        record.count = editing->source_flags;
    }
    return record;
}

/** Returns the current number of elements, as bzd_value_length() counts them. */
static uint64_t length_of(struct bzd_editing *editing) {
    return bzd_value_length(&editing->value,
                            bzd_value_has_deadlines(&editing->value) ? bzd_editing_now_ms(editing) : 0);
}

/** Returns true if the collection exists, and its change will not have to be rolled back. */
static inline bool may_edit_in_place(const struct bzd_editing *editing) {
    const struct bzd_subject *subject = &editing->subject;
    return !editing->has_read_view && editing->value.trees->root != 0 &&
           (subject->txn == NULL || subject->txn_key->staged != 0 ||
            (subject->is_all && !bzd_txn_key_is_guarded(subject->txn_key, editing->value.type->number)));
}

/*
 * Refuses to edit a stored collection in place while a read view of the database is open. The view's memory
 * accounting assumes that a write in place copies only one root-to-leaf path.
 */
bool bzd_editing_allows_in_place(const struct bzd_editing *editing) {
    const struct bzd_subject *subject = &editing->subject;
    return may_edit_in_place(editing) && (subject->txn == NULL || subject->txn_key->staged != 0 ||
                                          !bzd_shard_has_views(subject->txn_key->shard));
}

/*
 * An optimistic transaction normally records undo edits for its rollback. It copies the pages instead if a
 * CUT or a push has more than REVERSED_MAX elements, or if the undo edits for several elements would exceed
 * REVERSED_BYTES_MAX bytes. The first limit does not apply to a sorted set with a name index, because
 * copy-on-write would copy a page of that index for each member.
 */
enum { REVERSED_MAX = 16, REVERSED_BYTES_MAX = 32 * 1024 };

static __attribute__((noinline)) bool needs_reverse(const struct bzd_editing *editing) {
    return bzd_txn_needs_reverse(editing->subject.txn, editing->subject.txn_key);
}

/** Returns true if earlier calls have recorded too many undo edits. The caller must be about to edit. */
static __attribute__((noinline)) bool prefers_copy(const struct bzd_editing *editing) {
    return bzd_txn_prefers_copy(editing->subject.txn, editing->subject.txn_key, &editing->value,
                                REVERSED_BYTES_MAX);
}

static bool has_small_reverse(const struct bzd_value *value, const struct bzd_edit *cut) {
    struct bzd_decoded decoded;
    size_t bytes = 0;
    const bool has_name_index = value->trees[1].root != 0;
    if (cut->count > REVERSED_MAX && !has_name_index)
        return false;
    for (uint64_t i = 0; i < cut->count; i++, bytes += decoded.element.size)
        bzd_value_at(value, cut->rank + i, &decoded);
    return bytes <= REVERSED_BYTES_MAX;
}

/**
 * Returns true if a CUT of several elements can be made in place, because it cannot fail and does not empty
 * the collection.
 */
static __attribute__((cold)) bool can_cut_in_place(const struct bzd_editing *editing,
                                                   const struct bzd_edit *cut) {
    const struct bzd_value *value = &editing->value;
    const bool is_sorted_set = value->type == &bzd_type_sorted_set;
    return (is_sorted_set || value->type == &bzd_type_list) && cut->count <= BZD_FEW_ELEMENTS &&
           cut->count < bzd_value_count(value) && bzd_editing_allows_in_place(editing) &&
           (!needs_reverse(editing) || (!prefers_copy(editing) && has_small_reverse(value, cut))) &&
           bzd_tree_owns_range(value->trees, cut->rank, cut->count) &&
           (!is_sorted_set || bzd_sorted_set_can_cut_in_place(value->trees, cut->count));
}

/** Returns true if the only edit of a call can be applied in place: it is atomic and does not remove the key.
 */
static bool fits_in_place(struct bzd_editing *editing, const struct bzd_edit *edit) {
    const bool removes = edit->kind == BZD_EDIT_REMOVE || edit->kind == BZD_EDIT_CUT;
    if (edit->count > 1)
        return can_cut_in_place(editing, edit);
    return may_edit_in_place(editing) && !(removes && length_of(editing) <= 1);
}

bool bzd_editing_piggyback(struct bzd_editing *editing, const struct bzd_edit *edit) {
    const struct bzd_txn *txn = editing->subject.txn;
    struct bzd_place place;
    /* An optimistic transaction can record the undo of only one edit at a time. */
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

__attribute__((noinline)) blitzdb_status bzd_editing_log(struct bzd_editing *editing,
                                                         const struct bzd_edit *edit) {
    if (editing->source != NULL)
        return BLITZDB_OK;
    blitzdb_status status = bzd_editing_append(&editing->edits, editing->edits_room, edit);
    for (unsigned i = 0; i < editing->piggyback_count && status == BLITZDB_OK; i++)
        status = bzd_editing_append(&editing->edits, editing->edits_room, &editing->piggybacks[i]);
    return status;
}

__attribute__((cold)) blitzdb_status
bzd_editing_prepare(struct bzd_editing *editing, const struct bzd_edit *edit, const struct bzd_found *found) {
    const struct bzd_subject *subject = &editing->subject;
    const bool is_first = editing->reversed_bytes == 0;
    editing->reversed_bytes += edit->element.size;
    if (found->is_there && edit->kind != BZD_EDIT_EXPIRE)
        editing->reversed_bytes += found->it.element.value_size;
    if (needs_reverse(editing) &&
        (editing->reversed_bytes > REVERSED_BYTES_MAX || (is_first && prefers_copy(editing))))
        return BLITZDB_BUSY;
    const blitzdb_status status =
        bzd_txn_prepare_edit(subject->txn, subject->txn_key, &editing->value, edit, found);
    return status == BLITZDB_OK && bzd_editing_is_logged(editing) ? bzd_editing_log(editing, edit) : status;
}

__attribute__((noinline)) blitzdb_status bzd_editing_begin_in_place(struct bzd_editing *editing,
                                                                    struct bzd_record *record_out) {
    if (!bzd_editing_is_logged(editing))
        return BLITZDB_OK;
    *record_out = bzd_editing_record(editing);
    return bzd_txn_reserve(editing->subject.txn, record_out, editing->subject.is_all);
}

blitzdb_status bzd_editing_end_in_place(struct bzd_editing *editing, const struct bzd_record *record,
                                        blitzdb_status status) {
    struct bzd_txn_key *txn_key = editing->subject.txn_key;
    if (editing->subject.txn == NULL) {
        editing->subject.keyless->value = editing->value;
        return status;
    }
    if (status == BLITZDB_OK) {
        editing->value.version += editing->core->logging;
        bzd_txn_record(editing->subject.txn, txn_key, record);
    }
    bzd_shard_anchor(txn_key->shard, txn_key->staged != 0 ? txn_key->staged : txn_key->old_ref,
                     &editing->value);
    if (txn_key->staged == 0 && editing->value.trees->shape->deadline != NULL)
        bzd_shard_recount(txn_key->shard, txn_key->old_ref, &editing->value);
    return status;
}

/** Applies the only edit of a call in place, with the edits that are piggybacked on it. */
static inline blitzdb_status apply_in_place(struct bzd_editing *editing, const struct bzd_edit *edit,
                                            struct bzd_found *found) {
    const struct bzd_subject *subject = &editing->subject;
    struct bzd_record record;
    blitzdb_status status = bzd_editing_begin_in_place(editing, &record);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_txn_edit(subject->txn, subject->txn_key, &editing->value, edit, found);
    if (status == BLITZDB_OK && editing->piggyback_count > 0)
        (void)apply_piggybacks(editing);
    return bzd_editing_end_in_place(editing, &record, status);
}

/** Makes the following edits copy the pages that they change. */
static void take_read_view(struct bzd_editing *editing) {
    if (!editing->has_read_view)
        bzd_value_retain(&editing->value);
    editing->has_read_view = true;
}

void bzd_editing_clear(struct bzd_editing *editing) {
    if (editing->has_read_view)
        bzd_value_release(&editing->value);
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        editing->value.trees[i].root = 0;
    editing->has_read_view = true;
}

blitzdb_status bzd_editing_apply(struct bzd_editing *editing, const struct bzd_edit *edit,
                                 struct bzd_found *found, bool is_last) {
    if (bzd_editing_is_logged(editing) && bzd_editing_log(editing, edit) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    editing->ways += 1 + (editing->value.trees[1].shape->is_hashed ? edit->count : 0);
    if (is_last && fits_in_place(editing, edit))
        return apply_in_place(editing, edit, found);
    if (edit->count + (edit->kind == BZD_EDIT_REMOVE) == bzd_value_count(&editing->value) &&
        editing->value.trees->root != 0 && editing->piggyback_count == 0) {
        bzd_editing_clear(editing);
        return BLITZDB_OK;
    }
    take_read_view(editing);
    blitzdb_status status = editing->value.type->apply(editing->value.trees, edit, found);
    return status == BLITZDB_OK && editing->piggyback_count > 0 ? apply_piggybacks(editing) : status;
}

static __attribute__((cold)) blitzdb_status record_load(struct bzd_editing *editing,
                                                        const struct bzd_load *load) {
    const bool is_at_head = load->is_reversed && editing->value.trees->root != 0;
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < load->count && status == BLITZDB_OK; i++) {
        const blitzdb_element *element = is_at_head ? &load->elements[i] : bzd_load_element(load, i);
        const struct bzd_edit edit = {.kind = is_at_head ? BZD_EDIT_INSERT : BZD_EDIT_PUT,
                                      .element = bzd_element_with_parts(element, editing->value.type->parts)};
        if (bzd_load_has_taken(load, i))
            status = bzd_editing_append(&editing->edits, editing->edits_room, &edit);
    }
    return status;
}

__attribute__((cold)) blitzdb_status bzd_editing_load(struct bzd_editing *editing, struct bzd_load *load) {
    struct bzd_record record;
    blitzdb_status status = bzd_value_load_begin(&editing->value, load);
    if (status != BLITZDB_OK || load->taken == 0)
        return status;
    if (bzd_editing_is_logged(editing) && record_load(editing, load) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    editing->ways += load->taken;
    editing->outcome.added += load->taken;
    if (load->taken < load->count || !bzd_editing_allows_in_place(editing) ||
        (needs_reverse(editing) && (editing->value.type != &bzd_type_list || load->count > REVERSED_MAX))) {
        take_read_view(editing);
        return bzd_value_load(&editing->value, load);
    }
    status = bzd_editing_begin_in_place(editing, &record);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_txn_load(editing->subject.txn, editing->subject.txn_key, &editing->value, load);
    return bzd_editing_end_in_place(editing, &record, status);
}

blitzdb_status bzd_editing_remove(struct bzd_editing *editing, struct bzd_slice name, bool is_last) {
    struct bzd_found found;
    if (bzd_editing_find(editing, name, &found) == NULL)
        return BLITZDB_OK;
    const struct bzd_edit edit = bzd_edit_of_removal(name.data, name.size);
    editing->outcome.removed++;
    return bzd_editing_apply(editing, &edit, &found, is_last);
}

__attribute__((cold)) blitzdb_status
bzd_editing_remove_ranks(struct bzd_editing *editing, const uint32_t ranks[], size_t count, bool is_last) {
    struct bzd_tree *tree = editing->value.trees;
    struct bzd_place place;
    struct bzd_record record;
    bool is_in_place = is_last && bzd_editing_allows_in_place(editing);
    const bool is_logged = bzd_editing_is_logged(editing);
    const bool needs_names = is_logged || needs_reverse(editing); /* Records and undo edits have no ranks. */
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++) {
        bzd_place_at_rank(&place, tree, ranks[i]);
        if (needs_names) {
            struct bzd_found found;
            found.is_there = true;
            editing->value.type->decode(bzd_place_item(&place), &found.it);
            const struct bzd_edit edit = bzd_edit_of_removal(found.it.element.data, found.it.element.size);
            is_in_place =
                is_in_place && (status = bzd_editing_prepare(editing, &edit, &found)) != BLITZDB_BUSY;
            if (!is_in_place)
                status = is_logged ? bzd_editing_log(editing, &edit) : BLITZDB_OK;
        }
        /* Preparing may save a rollback state that shares the pages, so sharing is checked afterwards. */
        is_in_place = is_in_place && !bzd_place_is_shared(&place);
    }
    if (!is_in_place)
        take_read_view(editing);
    else if (status == BLITZDB_OK)
        status = bzd_editing_begin_in_place(editing, &record);
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++) {
        bzd_place_at_rank(&place, tree, ranks[i]);
        status = bzd_tree_remove(tree, &place);
    }
    editing->ways += count;
    editing->outcome.removed += count;
    return is_in_place ? bzd_editing_end_in_place(editing, &record, status) : status;
}

blitzdb_status bzd_editing_cut(struct bzd_editing *editing, uint64_t rank, uint64_t count, bool is_last) {
    const struct bzd_edit edit = {.kind = BZD_EDIT_CUT, .rank = rank, .count = count};
    editing->outcome.removed += count;
    return count > 0 ? bzd_editing_apply(editing, &edit, NULL, is_last) : BLITZDB_OK;
}

__attribute__((cold)) blitzdb_status bzd_editing_cut_to(struct bzd_editing *editing, uint64_t rank,
                                                        uint64_t count, const struct bzd_value *result) {
    const struct bzd_edit edit = {.kind = BZD_EDIT_CUT, .rank = rank, .count = count};
    if (bzd_editing_is_logged(editing) && bzd_editing_log(editing, &edit) != BLITZDB_OK)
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
    struct bzd_record record = bzd_editing_record(editing);
    editing->value.version += subject->txn_key->present;
    return bzd_txn_put_or_swap(subject->txn, subject->txn_key, &editing->value, &record, subject->is_all);
}

blitzdb_status bzd_editing_end(struct bzd_editing *editing, blitzdb_status status) {
    editing->outcome.length = length_of(editing);
    if (editing->has_read_view) {
        status = status == BLITZDB_OK ? stage(editing) : status;
        bzd_value_release(&editing->value);
    }
    if (editing->expired_fields > 0 && status == BLITZDB_OK && editing->subject.txn != NULL)
        editing->subject.txn_key->expired_fields += editing->expired_fields;
    if (!editing->subject.is_all)
        bzd_editing_free_edits(editing);
    return status;
}
