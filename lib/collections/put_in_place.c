#include "collections/put_in_place.h"

#include "types/type_hash.h"
#include "types/type_sorted_set.h"

/*
 * If two names have the same hash, the call starts again on a copy. With PUTS_MAX names, that happens in 0.2
 * % of the calls.
 */
enum { PUTS_MAX = 4096, STACK_PUTS_MAX = 128, SLOTS_FOR_PUT = 4 };

/** A blob that no page refers to. It holds the old or the new version of a field of a hash. */
struct held_blob {
    uint8_t stub[BZD_STUB_SIZE];
    bool is_old; /**< The blob is the old version, which is put back only if the call is undone. */
};

union unfinished {
    struct held_blob blob;
    struct bzd_score_change score;
};

/** The state of the edits that are made in place. The edits that undo them are in the editing's `taken`. */
struct bzd_puts {
    size_t count, unfinished_count;
    bool has_record; /**< Room for `record` has been reserved in the log. */
    struct bzd_record record;
    /** The PUTs that shrink a page. They wait until nothing can fail, because undoing them might need memory.
     */
    struct bzd_buffer deferred;
    uint8_t deferred_room[BZD_EDITING_ROOM];
    uint32_t *hashes; /**< A hash table with linear probing holds the hashes of the edited names. */
    size_t slot_count;
    union unfinished *unfinished;
};

/** Applies an edit at once, and keeps the edit that undoes it. */
static blitzdb_status apply_with_undo(struct bzd_editing *editing, const struct bzd_edit *edit,
                                      struct bzd_found *found) {
    struct bzd_edit reverse = {.kind = BZD_EDIT_REMOVE,
                               .element = {.data = edit->element.data, .size = edit->element.size}};
    if (found->is_there) {
        reverse.kind = edit->kind;
        reverse.element.expire_at_ms = found->it.element.expire_at_ms;
        if (edit->kind == BZD_EDIT_PUT)
            reverse.element = found->it.element;
    }
    const size_t taken_size = editing->taken.size;
    blitzdb_status status = bzd_editing_keep_edit(editing, &reverse);
    if (status == BLITZDB_OK)
        status = editing->value.type->apply(editing->value.trees, edit, found);
    if (status != BLITZDB_OK)
        editing->taken.size = taken_size;
    return status;
}

static void release_blob(const struct bzd_tree *tree, const struct held_blob *blob) {
    bzd_heap_release_blobs(tree->home.heap, &(uint8_t){BZD_BLOB_MARK}, 1, blob->stub);
}

/** Begins to replace a field of a hash. The page changes at once, unless it would shrink. */
static blitzdb_status begin_replacement(struct bzd_editing *editing, const struct bzd_edit *edit,
                                        struct bzd_found *found) {
    struct bzd_puts *puts = editing->puts;
    struct bzd_tree *tree = editing->value.trees;
    struct bzd_place *place = found->places;
    struct held_blob *blob = &puts->unfinished[puts->unfinished_count].blob;
    uint8_t front[BZD_FRONT_SIZE];
    const struct bzd_item item = bzd_type_hash_item(&edit->element, front);
    const uint8_t old_size = bzd_page_sizes(place->page)[place->index], new_size = bzd_item_size_byte(&item);
    blitzdb_status status;
    blob->is_old = bzd_body_size(new_size) >= bzd_body_size(old_size);
    if (blob->is_old) {
        if (old_size != BZD_BLOB_MARK)
            return apply_with_undo(editing, edit, found);
        memcpy(blob->stub, place->body, BZD_STUB_SIZE);
        bzd_heap_retain(place->heap, bzd_stub_ref(blob->stub));
        status = bzd_type_hash.apply(tree, edit, found);
    } else if (new_size != BZD_BLOB_MARK) {
        status = bzd_editing_append(&puts->deferred, puts->deferred_room, edit);
        return status == BLITZDB_OK ? bzd_tree_own(tree, place) : status;
    } else if (bzd_item_assemble(tree->home, &item, blob->stub, &(struct bzd_cell){0})) {
        status = bzd_tree_own(tree, place);
    } else {
        return BLITZDB_NO_MEMORY;
    }
    if (status == BLITZDB_OK)
        puts->unfinished_count++;
    else
        release_blob(tree, blob);
    return status;
}

/**
 * Finishes the replacement of a field. If the held blob is the version that is to stay, it is put into the
 * field's page.
 */
static void end_replacement(struct bzd_tree *tree, const struct held_blob *blob, bool is_undone) {
    struct bzd_decoded field;
    struct bzd_found found;
    if (blob->is_old == is_undone) {
        bzd_type_hash.decode(bzd_cell_bytes(tree->home.heap, blob->stub, BZD_BLOB_MARK), &field);
        bzd_type_hash.find(tree, bzd_element_name(&field.element), &found);
        const struct bzd_item item = {
            .stub = blob->stub, .hash = found.hash, .deadline_ms = field.element.expire_at_ms};
        (void)bzd_tree_replace(tree, found.places, &item);
    }
    release_blob(tree, blob);
}

/** Adds the hash of a name. Returns false if it is there already, because a name must not change twice. */
static bool add_hash(struct bzd_puts *puts, uint32_t hash) {
    hash += hash == 0; /* An empty slot is 0. */
    /* The factor spreads the hashes of names in scan order, which are close together. */
    size_t at = (uint64_t)(hash * UINT32_C(2654435761)) * puts->slot_count >> 32;
    for (; puts->hashes[at] != 0; at = (at > 0 ? at : puts->slot_count) - 1)
        if (puts->hashes[at] == hash)
            return false;
    puts->hashes[at] = hash;
    puts->count++;
    return true;
}

blitzdb_status bzd_put_reversibly(struct bzd_editing *editing, const struct bzd_edit *edit,
                                  struct bzd_found *found, bool is_last) {
    struct bzd_puts *puts = editing->puts;
    if (!add_hash(puts, found->hash))
        return BLITZDB_BUSY;
    blitzdb_status status = bzd_editing_prepare(editing, edit, found);
    if (status != BLITZDB_OK)
        return status;
    if (is_last) { /* Nothing can fail after this edit, so it is never undone. */
        status = bzd_editing_begin_in_place(editing, &puts->record);
        puts->has_record = true;
        return status == BLITZDB_OK ? editing->value.type->apply(editing->value.trees, edit, found) : status;
    }
    if (!found->is_there || edit->kind == BZD_EDIT_EXPIRE)
        return apply_with_undo(editing, edit, found);
    if (editing->value.type == &bzd_type_hash)
        return begin_replacement(editing, edit, found);
    status = bzd_sorted_set_begin_change(editing->value.trees, &edit->element, found,
                                         &puts->unfinished[puts->unfinished_count].score);
    puts->unfinished_count += status == BLITZDB_OK;
    return status;
}

/**
 * Returns the score change to finish in step `n`. Removing a member invalidates the saved positions
 * (bookmarks) of the members after it. If the members appear to be in ascending order, they are therefore
 * processed from last to first.
 */
static const struct bzd_score_change *nth_to_end(const union unfinished all[], size_t count, size_t n) {
    const bool ascends =
        bzd_double_of_bits(all[0].score.old_bits) <= bzd_double_of_bits(all[count - 1].score.old_bits);
    return &all[ascends ? count - 1 - n : n].score;
}

/** Finishes all edits, or undoes them. Neither needs memory. */
static void end_puts(struct bzd_editing *editing, struct bzd_puts *puts, bool is_undone) {
    struct bzd_value *value = &editing->value;
    const struct bzd_buffer *edits = is_undone ? &editing->taken : &puts->deferred;
    (void)bzd_value_apply(value, bzd_slice_of(edits->data, edits->size));
    const union unfinished *all = puts->unfinished;
    const size_t count = puts->unfinished_count;
    for (size_t i = 0; i < count; i++)
        if (value->type == &bzd_type_hash)
            end_replacement(value->trees, &all[i].blob, is_undone);
        else
            bzd_sorted_set_end_change(value->trees, nth_to_end(all, count, i), is_undone);
    editing->taken.size = 0;
    bzd_buffer_free_beyond(&puts->deferred, puts->deferred_room);
}

/** Returns true if a collection finds its names by their hashes. */
static bool is_plainly_hashed(const struct bzd_value *value) {
    return value->trees[1].root != 0
               ? value->type == &bzd_type_sorted_set
               : value->trees->shape->starts_compact && !bzd_tree_is_compact(value->trees) &&
                     !bzd_tree_is_intset(value->trees);
}

static bool suits_request(struct bzd_editing *editing, const struct bzd_request *request) {
    /*
     * If each page gets several puts, copying or loading the pages costs less. So the collection must have
     * enough elements and enough bytes for each put. BYTES_FOR_PUT is about a quarter of a typical page.
     */
    enum { ELEMENTS_FOR_PUT = 8, BYTES_FOR_PUT = 320, FEW_PUTS = 4, FEW_MEMBERS = 16 };
    const size_t count = request->count;
    struct bzd_found found;
    if (count < 2 || count > PUTS_MAX || !bzd_editing_allows_in_place(editing) ||
        count > FEW_PUTS + bzd_value_count(&editing->value) / ELEMENTS_FOR_PUT ||
        count > FEW_PUTS + bzd_value_bytes(&editing->value) / BYTES_FOR_PUT ||
        !is_plainly_hashed(&editing->value))
        return false;
    /*
     * If the first of many sorted set members is new, the others probably are too, and they may be adjacent
     * in score order. A bulk load is then faster.
     */
    return count <= FEW_MEMBERS || editing->value.type != &bzd_type_sorted_set ||
           bzd_editing_find(editing, bzd_element_name(request->elements), &found) != NULL;
}

/** Returns true if two names of a request have the same hash. Otherwise it leaves the hash table empty. */
static bool has_repeats(const struct bzd_heap *heap, const struct bzd_request *request,
                        struct bzd_puts *puts) {
    for (size_t i = 0; i < request->count; i++)
        if (!add_hash(puts, bzd_heap_hash(heap, bzd_element_name(&request->elements[i]))))
            return true;
    puts->count = 0;
    memset(puts->hashes, 0, puts->slot_count * sizeof *puts->hashes);
    return false;
}

/**
 * Runs the edits in place, and finishes or undoes them. `room` must have space for one ::unfinished and
 * SLOTS_FOR_PUT hashes for each element of the request.
 */
static blitzdb_status run_puts(struct bzd_editing *editing, const struct bzd_request *request,
                               blitzdb_status (*run)(struct bzd_editing *, const struct bzd_request *),
                               void *room) {
    struct bzd_puts puts; /* Zeroing the whole structure would be slow. */
    puts.count = puts.unfinished_count = 0;
    puts.unfinished = room;
    puts.slot_count = SLOTS_FOR_PUT * request->count;
    puts.hashes = memset(puts.unfinished + request->count, 0, puts.slot_count * sizeof *puts.hashes);
    /* Undoing many score changes takes far longer than looking for a repeated member in advance. */
    enum { UNCHECKED_MEMBERS_MAX = 16 };
    if (request->count > UNCHECKED_MEMBERS_MAX && editing->value.type == &bzd_type_sorted_set &&
        has_repeats(editing->value.trees->home.heap, request, &puts))
        return BLITZDB_BUSY;
    puts.deferred = (struct bzd_buffer){.env = editing->edits.env};
    puts.has_record = false;
    editing->puts = &puts;
    blitzdb_status status = run(editing, request);
    editing->puts = NULL;
    if (puts.count == 0)
        return status;
    if (status == BLITZDB_OK && !puts.has_record)
        status = bzd_editing_begin_in_place(editing, &puts.record);
    end_puts(editing, &puts, status != BLITZDB_OK);
    if (status == BLITZDB_OK)
        editing->ways += 4 * puts.count; /* Changing a score may copy up to four paths. */
    else
        editing->edits.size = editing->outcome.added = editing->outcome.updated = editing->expired_fields = 0;
    return bzd_editing_end_in_place(editing, &puts.record, status);
}

blitzdb_status bzd_put_in_place(struct bzd_editing *editing, const struct bzd_request *request,
                                blitzdb_status (*run)(struct bzd_editing *, const struct bzd_request *)) {
    enum { PUT_BYTES = sizeof(union unfinished) + SLOTS_FOR_PUT * sizeof(uint32_t) };
    union {
        union unfinished unfinished[STACK_PUTS_MAX];
        uint32_t hashes[STACK_PUTS_MAX * (PUT_BYTES / sizeof(uint32_t))];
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
