#include "collections/put_in_place.h"

#include "types/type_hash.h"
#include "types/type_sorted_set.h"
#include "write/txn_edit.h"

enum { PUTS_MAX = 4096, STACK_PUTS_MAX = 128, SLOTS_FOR_PUT = 4 };

/** The work that a put leaves for the end of the call. */
enum action {
    NO_ACTION,
    REMOVE_NAME, /**< Remove the element, which the put has added. */
    APPLY_EDIT,  /**< Apply an edit that is kept in the editing's `taken`. */
    PUT_BLOB,    /**< Put a blob, to which no page refers, into the field's page. */
    END_CHANGE,  /**< Remove the old score of a member, or else the new score. */
};

/** A mask of the outcomes of the call for which an action is taken. */
enum { IF_UNDONE = 1, IF_FINISHED = 2 };

/** One put. It is *pending* if `when` has IF_FINISHED. */
struct put {
    /**
     * If the field has or gets an expiry, the size is SIZE_MAX, which matches no name. A repeat of the name
     * then gets BUSY, because its conditions would be checked against an outdated expiry.
     */
    struct bzd_slice name;
    uint32_t hash;
    uint8_t action; /**< an ::action */
    uint8_t when;   /**< IF_UNDONE, IF_FINISHED, both or neither */
    union {
        size_t edit_at;              /**< the offset of the edit in `taken` */
        uint8_t stub[BZD_STUB_SIZE]; /**< the blob, which is retained until the end of the call */
        struct bzd_score_change score;
    };
};

/** The state of the edits that are made in place. */
struct bzd_puts {
    struct put *all;
    size_t count;
    /** A hash table with linear probing. It holds the index plus 1 of the last pending put of each hash. */
    uint16_t *slots;
    size_t slot_count;
    bool has_record; /**< Room for `record` has been reserved in the log. */
    struct bzd_record record;
};

/* -- Beginning a put --------------------------------------------------------------------------------- */

static blitzdb_status keep_edit(struct bzd_editing *editing, const struct bzd_edit *edit, struct put *put) {
    put->action = APPLY_EDIT;
    put->edit_at = editing->taken.size;
    return bzd_editing_keep_edit(editing, edit);
}

/** Changes an existing field at once, and keeps the edit that undoes it. */
static blitzdb_status change_field(struct bzd_editing *editing, const struct bzd_edit *edit,
                                   struct bzd_found *found, struct put *put) {
    const struct bzd_edit reverse =
        edit->kind == BZD_EDIT_EXPIRE ? bzd_edit_of_expiry(&found->it.element)
                                      : (struct bzd_edit){.kind = BZD_EDIT_PUT, .element = found->it.element};
    const blitzdb_status status = keep_edit(editing, &reverse, put);
    return status == BLITZDB_OK ? bzd_type_hash.apply(editing->value.trees, edit, found) : status;
}

static void release_blob(const struct bzd_tree *tree, const struct put *put) {
    bzd_heap_release_blobs(tree->home.heap, &(uint8_t){BZD_BLOB_MARK}, 1, put->stub);
}

/**
 * Begins to replace a field of a hash. The page changes at once, unless it would shrink. Such a put waits
 * until nothing can fail, because undoing it might need memory.
 */
static blitzdb_status replace_field(struct bzd_editing *editing, const struct bzd_edit *edit,
                                    struct bzd_found *found, struct put *put) {
    struct bzd_tree *tree = editing->value.trees;
    struct bzd_place *place = found->places;
    uint8_t front[BZD_FRONT_SIZE];
    struct bzd_item item;
    bzd_type_hash_item(&edit->element, front, &item);
    const uint8_t old_size = bzd_page_sizes(place->page)[place->index], new_size = bzd_item_size_byte(&item);
    const bool shrinks = bzd_body_size(new_size) < bzd_body_size(old_size);
    blitzdb_status status;
    put->when = shrinks ? IF_FINISHED : IF_UNDONE;
    if (!shrinks && old_size != BZD_BLOB_MARK)
        return change_field(editing, edit, found, put);
    if (shrinks && new_size != BZD_BLOB_MARK)
        return (status = keep_edit(editing, edit, put)) == BLITZDB_OK ? bzd_tree_own(tree, place) : status;
    put->action = PUT_BLOB;
    if (!shrinks) {
        bzd_heap_retain(place->heap, bzd_stub_ref(memcpy(put->stub, place->body, BZD_STUB_SIZE)));
        status = bzd_type_hash.apply(tree, edit, found);
    } else if (bzd_item_assemble(tree->home, &item, put->stub, &(struct bzd_cell){0})) {
        status = bzd_tree_own(tree, place);
    } else {
        return BLITZDB_NO_MEMORY;
    }
    if (status != BLITZDB_OK)
        release_blob(tree, put);
    return status;
}

/** Makes an edit as far as it can be undone without memory, and notes in `put` what is left to do. */
static blitzdb_status begin_put(struct bzd_editing *editing, const struct bzd_edit *edit,
                                struct bzd_found *found, struct put *put) {
    struct bzd_value *value = &editing->value;
    put->action = REMOVE_NAME;
    put->when = IF_UNDONE;
    if (!found->is_there)
        return value->type->apply(value->trees, edit, found);
    if (value->type == &bzd_type_sorted_set) {
        put->action = END_CHANGE;
        put->when = IF_UNDONE | IF_FINISHED;
        return bzd_sorted_set_begin_change(value->trees, &edit->element, found, &put->score);
    }
    if (edit->element.expire_at_ms != 0 || found->it.element.expire_at_ms != 0)
        put->name = bzd_slice_of(NULL, SIZE_MAX);
    return edit->kind == BZD_EDIT_EXPIRE ? change_field(editing, edit, found, put)
                                         : replace_field(editing, edit, found, put);
}

/** Returns the slot that has the pending put with a hash, or else the empty slot for it. */
static uint16_t *slot_of(const struct bzd_puts *puts, uint32_t hash) {
    /* The factor spreads the hashes of names in scan order, which are close together. */
    size_t at = (uint64_t)(hash * UINT32_C(2654435761)) * puts->slot_count >> 32;
    while (puts->slots[at] != 0 && puts->all[puts->slots[at] - 1].hash != hash)
        at = (at > 0 ? at : puts->slot_count) - 1;
    return &puts->slots[at];
}

bool bzd_put_is_pending(const struct bzd_editing *editing, const struct bzd_found *found) {
    return editing->puts != NULL && *slot_of(editing->puts, found->hash) != 0;
}

/**
 * Prepares for a put whose name has the same hash as a pending put. Returns false if the names differ, or if
 * the element cannot change again before the earlier put has ended.
 */
static bool prepare_repeat(const struct bzd_value *value, const blitzdb_element *element,
                           struct put *earlier) {
    if (!bzd_slice_equal(earlier->name, bzd_element_name(element)))
        return false;
    if (earlier->action == END_CHANGE)
        return !bzd_sorted_set_has_item(value->trees, element);
    earlier->when &= IF_UNDONE; /* The new value replaces the pending value. */
    return true;
}

blitzdb_status bzd_put_reversibly(struct bzd_editing *editing, const struct bzd_edit *edit,
                                  struct bzd_found *found, bool is_last) {
    struct bzd_puts *puts = editing->puts;
    struct put *put = &puts->all[puts->count];
    uint16_t *slot = slot_of(puts, found->hash);
    if (*slot != 0 && !prepare_repeat(&editing->value, &edit->element, &puts->all[*slot - 1]))
        return BLITZDB_BUSY;
    blitzdb_status status = bzd_editing_prepare(editing, edit, found);
    if (status != BLITZDB_OK)
        return status;
    put->name = bzd_element_name(&edit->element);
    put->hash = found->hash;
    put->action = NO_ACTION;
    put->when = 0;
    if (!is_last) {
        status = begin_put(editing, edit, found, put);
    } else { /* Nothing can fail after this edit, so it is never undone. */
        puts->has_record = true;
        if ((status = bzd_editing_begin_in_place(editing, &puts->record)) == BLITZDB_OK)
            status = editing->value.type->apply(editing->value.trees, edit, found);
    }
    if (status != BLITZDB_OK)
        put->action = NO_ACTION;
    puts->count++; /* A failed put counts too, because it may have replaced the roots. */
    if ((put->when & IF_FINISHED) != 0)
        *slot = (uint16_t)puts->count;
    return status;
}

/* -- Ending the puts --------------------------------------------------------------------------------- */

static void put_blob(struct bzd_tree *tree, const struct put *put) {
    struct bzd_decoded field;
    struct bzd_found found;
    bzd_type_hash.decode(bzd_cell_bytes(tree->home.heap, put->stub, BZD_BLOB_MARK), &field);
    bzd_type_hash.find(tree, bzd_element_name(&field.element), &found);
    const struct bzd_item item = {
        .stub = put->stub, .hash = found.hash, .deadline_ms = field.element.expire_at_ms};
    (void)bzd_tree_replace(tree, found.places, &item);
}

/** Applies the removal or the kept edit of a put. */
static void apply_action(struct bzd_editing *editing, const struct put *put) {
    struct bzd_edit edit = bzd_edit_of_removal(put->name.data, put->name.size);
    struct bzd_found found;
    if (put->action == APPLY_EDIT) {
        struct bzd_cursor cursor = bzd_cursor_over(
            bzd_slice_of(editing->taken.data + put->edit_at, editing->taken.size - put->edit_at));
        (void)bzd_edit_decode(&cursor, &edit);
    }
    if (bzd_value_can_apply(&editing->value, &edit, &found))
        (void)editing->value.type->apply(editing->value.trees, &edit, &found);
}

static void end_put(struct bzd_editing *editing, const struct put *put, bool is_undone) {
    struct bzd_tree *trees = editing->value.trees;
    const bool is_needed = (put->when & (is_undone ? IF_UNDONE : IF_FINISHED)) != 0;
    if (put->action == END_CHANGE) {
        bzd_sorted_set_end_change(trees, &put->score, is_undone);
    } else if (put->action == PUT_BLOB) {
        if (is_needed)
            put_blob(trees, put);
        release_blob(trees, put);
    } else if (is_needed && put->action != NO_ACTION) {
        apply_action(editing, put);
    }
}

/** Returns true if the puts seem to change the members of a sorted set in descending order. */
static bool scores_descend(const struct bzd_puts *puts) {
    const struct put *first = puts->all, *middle = first + puts->count / 2;
    return first->action == END_CHANGE && middle->action == END_CHANGE &&
           bzd_double_of_bits(first->score.old_bits) > bzd_double_of_bits(middle->score.old_bits);
}

/**
 * Finishes or undoes all puts, from last to first. Neither needs memory. Removing a member invalidates the
 * saved positions (bookmarks) of the members after it, so puts with descending scores are finished from first
 * to last instead.
 */
static void end_puts(struct bzd_editing *editing, const struct bzd_puts *puts, bool is_undone) {
    const bool is_forwards = !is_undone && scores_descend(puts);
    for (size_t i = 0; i < puts->count; i++)
        end_put(editing, &puts->all[is_forwards ? i : puts->count - 1 - i], is_undone);
    editing->taken.size = 0;
}

/* -- A request --------------------------------------------------------------------------------------- */

/** Returns true if a collection finds its names by their hashes. */
static bool is_plainly_hashed(const struct bzd_value *value) {
    return value->trees[1].root != 0
               ? value->type == &bzd_type_sorted_set
               : value->trees->shape->starts_compact && !bzd_tree_is_compact(value->trees) &&
                     !bzd_tree_is_intset(value->trees);
}

/** Returns true if the first members of a request have ascending scores, as the jobs for a queue do. */
static bool begins_in_order(const struct bzd_request *request) {
    enum { COMPARISONS = 4 };
    unsigned i = 0;
    while (i < COMPARISONS && request->elements[i].score <= request->elements[i + 1].score)
        i++;
    return i == COMPARISONS;
}

static bool suits_request(struct bzd_editing *editing, const struct bzd_request *request) {
    /* With fewer elements than ELEMENTS_FOR_PUT for each put, copying or loading the pages costs less. */
    enum { ELEMENTS_FOR_PUT = 8, FEW_PUTS = 4, FEW_MEMBERS = 16 };
    const size_t count = request->count;
    struct bzd_found found;
    if (count < 2 || count > PUTS_MAX || !bzd_editing_allows_in_place(editing) ||
        count > FEW_PUTS + bzd_value_count(&editing->value) / ELEMENTS_FOR_PUT ||
        !is_plainly_hashed(&editing->value))
        return false;
    /*
     * New sorted set members that come in order are probably adjacent, and a bulk load is then faster. In an
     * optimistic transaction, however, it would copy a page of the name index for each member.
     */
    return count <= FEW_MEMBERS || editing->value.type != &bzd_type_sorted_set || !begins_in_order(request) ||
           bzd_txn_needs_reverse(editing->subject.txn, editing->subject.txn_key) ||
           bzd_editing_find(editing, bzd_element_name(request->elements), &found) != NULL;
}

/**
 * Runs the edits in place, and finishes or undoes them. `room` must have space for one ::put and
 * SLOTS_FOR_PUT slots for each element of the request.
 */
static blitzdb_status run_puts(struct bzd_editing *editing, const struct bzd_request *request,
                               blitzdb_status (*run)(struct bzd_editing *, const struct bzd_request *),
                               void *room) {
    struct bzd_puts puts; /* Zeroing the whole structure would be slow. */
    puts.all = room;
    puts.count = 0;
    puts.slot_count = SLOTS_FOR_PUT * request->count;
    puts.slots = memset(puts.all + request->count, 0, puts.slot_count * sizeof *puts.slots);
    puts.has_record = false;
    editing->puts = &puts;
    blitzdb_status status = run(editing, request);
    editing->puts = NULL;
    if (status == BLITZDB_OK && puts.count > 0 && !puts.has_record)
        status = bzd_editing_begin_in_place(editing, &puts.record);
    end_puts(editing, &puts, status != BLITZDB_OK);
    if (status == BLITZDB_OK)
        editing->ways += 4 * puts.count; /* Changing a score may copy up to four paths. */
    else
        editing->edits.size = editing->outcome.added = editing->outcome.updated = editing->expired_fields = 0;
    return puts.count > 0 ? bzd_editing_end_in_place(editing, &puts.record, status) : status;
}

blitzdb_status bzd_put_in_place(struct bzd_editing *editing, const struct bzd_request *request,
                                blitzdb_status (*run)(struct bzd_editing *, const struct bzd_request *)) {
    enum { PUT_BYTES = sizeof(struct put) + SLOTS_FOR_PUT * sizeof(uint16_t) };
    union {
        struct put puts[STACK_PUTS_MAX];
        uint16_t slots[STACK_PUTS_MAX * (PUT_BYTES / sizeof(uint16_t))];
    } room;
    if (!suits_request(editing, request))
        return BLITZDB_BUSY;
    struct bzd_buffer larger = {.env = editing->edits.env};
    if (request->count > STACK_PUTS_MAX &&
        bzd_buffer_reserve(&larger, request->count * PUT_BYTES) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    const blitzdb_status status =
        run_puts(editing, request, run, larger.data != NULL ? larger.data : (void *)&room);
    if (larger.data != NULL)
        bzd_buffer_deinit(&larger);
    return status;
}
