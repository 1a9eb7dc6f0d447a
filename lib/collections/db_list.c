/** The calls of list.h. The `number` of their requests is an end, an index or a count. */
#include "collections/rank_range.h"
#include "collections/reading.h"
#include "collections/request.h"

/** Converts an index to a rank. The result is at least the length if the index is out of range. */
static uint64_t rank_of(const struct bzd_value *list, int64_t index) {
    return (uint64_t)index + (index < 0 ? bzd_value_count(list) : 0);
}

static blitzdb_status write_at(struct bzd_editing *editing, enum bzd_edit_kind kind, uint64_t rank,
                               const blitzdb_element *element, bool is_last) {
    const struct bzd_edit edit = {
        .kind = kind, .element = {.data = element->data, .size = element->size}, .rank = rank};
    editing->outcome.added += kind != BZD_EDIT_REPLACE;
    editing->outcome.updated += kind == BZD_EDIT_REPLACE;
    return bzd_editing_apply(editing, &edit, NULL, is_last);
}

/* -- The ends ---------------------------------------------------------------------------------------- */

static blitzdb_status run_push(struct bzd_editing *editing, const struct bzd_request *request) {
    enum bzd_edit_kind kind = request->number == BLITZDB_LIST_HEAD ? BZD_EDIT_INSERT : BZD_EDIT_PUT;
    blitzdb_status status = BLITZDB_OK;
    if (request->flags == BLITZDB_ONLY_EXISTING && bzd_value_count(&editing->value) == 0)
        return BLITZDB_OK;
    struct bzd_load load = {
        .elements = request->elements, .count = request->count, .is_reversed = kind == BZD_EDIT_INSERT};
    if (request->count > 1)
        status = bzd_editing_load(editing, &load);
    bzd_value_load_end(&editing->value, &load);
    for (size_t i = load.taken; i < request->count && status == BLITZDB_OK; i++)
        status = write_at(editing, kind, 0, &request->elements[i], i + 1 == request->count);
    return status;
}

blitzdb_status blitzdb_list_push_many(blitzdb *db, const void *key, size_t key_size, unsigned end,
                                      size_t count, const blitzdb_element elements[], unsigned flags,
                                      blitzdb_outcome *outcome_out) {
    if (end > BLITZDB_LIST_TAIL || (flags != 0 && flags != BLITZDB_ONLY_EXISTING))
        return BLITZDB_INVALID;
    const struct bzd_request request = {.run = run_push,
                                        .type = BLITZDB_TYPE_LIST,
                                        .grows = true,
                                        .count = count,
                                        .elements = elements,
                                        .flags = flags,
                                        .number = end,
                                        .results.outcome = outcome_out};
    return bzd_request_submit(&request, db, key, key_size);
}

blitzdb_status blitzdb_list_push(blitzdb *db, const void *key, size_t key_size, unsigned end,
                                 const void *data, size_t size) {
    const blitzdb_element element = {.data = data, .size = size};
    return blitzdb_list_push_many(db, key, key_size, end, 1, &element, 0, NULL);
}

/** Passes the element at one end to `take`, which returns a status, and removes the element if that is OK. */
static blitzdb_status pop(struct bzd_editing *editing, int64_t end, blitzdb_element_fn take, void *user) {
    uint64_t length = bzd_value_count(&editing->value);
    uint64_t rank = end == BLITZDB_LIST_HEAD ? 0 : length - 1;
    struct bzd_decoded decoded;
    if (length == 0)
        return BLITZDB_NOT_FOUND;
    bzd_value_at(&editing->value, rank, &decoded);
    blitzdb_status status = take(user, &decoded.element);
    return status == BLITZDB_OK ? bzd_editing_cut(editing, rank, 1, true) : status;
}

/** A caller's buffer. */
struct room {
    void *buffer;
    size_t size;
    size_t *size_out;
};

/** Copies an element into the caller's buffer. In a batch there is no buffer, and `user` is NULL. */
static int copy_out(void *user, const blitzdb_element *element) {
    const struct room *room = user;
    return room == NULL ? BLITZDB_OK
                        : bzd_copy_value(bzd_element_name(element), room->buffer, room->size, room->size_out);
}

static blitzdb_status run_pop(struct bzd_editing *editing, const struct bzd_request *request) {
    return pop(editing, request->number, copy_out, request->results.user);
}

blitzdb_status blitzdb_list_pop(blitzdb *db, const void *key, size_t key_size, unsigned end, void *buffer,
                                size_t buffer_size, size_t *size_out) {
    if (end > BLITZDB_LIST_TAIL || !bzd_size_is_valid(buffer, buffer_size))
        return BLITZDB_INVALID;
    struct room room = {buffer, buffer_size, size_out};
    const struct bzd_request request = {
        .run = run_pop, .type = BLITZDB_TYPE_LIST, .number = end, .results.user = &room};
    return bzd_request_submit(&request, db, key, key_size);
}

static blitzdb_status run_take(struct bzd_editing *editing, const struct bzd_request *request) {
    return pop(editing, request->number, bzd_editing_keep, editing);
}

/**
 * The element of a move, which the caller sees after the keys have been unlocked. A large element is not
 * copied for that. The move holds a reference to its blob instead.
 */
struct moved {
    blitzdb_element_fn see; /**< This is NULL once the element has been shown. */
    void *user;
    uint8_t size; /**< the size byte of the item, as in its page */
    struct bzd_decoded decoded;
    uint8_t body[BZD_BLOB_MARK];
};

static int show_once(void *user, const blitzdb_element *element) {
    struct moved *moved = user;
    if (moved->see != NULL)
        (void)moved->see(moved->user, element);
    moved->see = NULL;
    return 0;
}

static blitzdb_status plan_move(struct bzd_editing *from, const struct bzd_request *request,
                                const struct bzd_value *target, int64_t to_end, struct bzd_move *move_out) {
    const uint64_t length = bzd_value_count(&from->value);
    const uint64_t rank = request->number == BLITZDB_LIST_HEAD ? 0 : length - 1;
    struct moved *moved = request->results.user;
    struct bzd_place *place = move_out->source.places;
    (void)target;
    if (length == 0)
        return BLITZDB_NOT_FOUND;
    bzd_place_at_rank(place, from->value.trees, rank);
    moved->size = bzd_page_sizes(place->page)[place->index];
    memcpy(moved->body, place->body, bzd_body_size(moved->size));
    bzd_type_decode_name(bzd_cell_bytes(place->heap, moved->body, moved->size), &moved->decoded);
    move_out->take = (struct bzd_edit){.kind = BZD_EDIT_CUT, .rank = rank, .count = 1};
    move_out->put = (struct bzd_edit){.kind = to_end == BLITZDB_LIST_HEAD ? BZD_EDIT_INSERT : BZD_EDIT_PUT,
                                      .element = moved->decoded.element};
    move_out->target.is_there = false;
    if (moved->size != BZD_BLOB_MARK)
        return BLITZDB_OK;
    bzd_heap_retain(place->heap, bzd_stub_ref(moved->body));
    /*
     * While a read view is open, the target gets a copy. A view assumes that a shared blob is still used by
     * the same key, and would not count it as memory that the view holds.
     */
    if (!bzd_shard_has_views(from->subject.txn_key->shard))
        move_out->put.stub = moved->body;
    return BLITZDB_OK;
}

/**
 * Moves an element within one list, to the end that `request->flags` names. It adds a copy there, and then
 * removes the original.
 */
static blitzdb_status run_rotate(struct bzd_editing *editing, const struct bzd_request *request) {
    struct bzd_move move;
    blitzdb_status status = plan_move(editing, request, NULL, request->flags, &move);
    if (status != BLITZDB_OK)
        return status;
    bzd_editing_name_source(editing, editing, &move);
    move.take.rank += request->number == BLITZDB_LIST_TAIL && request->flags == BLITZDB_LIST_HEAD;
    editing->outcome.added = editing->outcome.removed = 1;
    const bool is_piggybacked = bzd_editing_piggyback(editing, &move.take);
    status = bzd_editing_apply(editing, &move.put, NULL, is_piggybacked);
    return status == BLITZDB_OK && !is_piggybacked ? bzd_editing_apply(editing, &move.take, NULL, true)
                                                   : status;
}

blitzdb_status blitzdb_list_move(blitzdb *db, const void *key, size_t key_size, unsigned end, const void *to,
                                 size_t to_size, unsigned to_end, blitzdb_element_fn see, void *user,
                                 blitzdb_outcome *outcome_out) {
    if (end > BLITZDB_LIST_TAIL || to_end > BLITZDB_LIST_TAIL)
        return BLITZDB_INVALID;
    struct moved moved; /* plan_move() fills in the rest. */
    moved.see = see;
    moved.user = user;
    moved.size = 0;
    struct bzd_request take = {.run = run_take,
                               .plan_move = plan_move,
                               .type = BLITZDB_TYPE_LIST,
                               .number = end,
                               .results = {.outcome = outcome_out, .see = show_once, .user = &moved}};
    const struct bzd_request put = {
        .run = run_push, .type = BLITZDB_TYPE_LIST, .grows = true, .number = to_end};
    blitzdb_status status;
    if (db != NULL && db->scope == NULL && key != NULL && to != NULL && key_size <= BLITZDB_SIZE_MAX &&
        bzd_slice_equal(bzd_slice_of(key, key_size), bzd_slice_of(to, to_size))) {
        take.run = run_rotate;
        take.grows = true;
        take.flags = to_end;
        status = bzd_request_submit(&take, db, key, key_size);
    } else {
        status = bzd_request_move(&take, &put, db, bzd_slice_of(key, key_size), bzd_slice_of(to, to_size));
    }
    /* A move that was not made in place has already shown a copy of the element. */
    if (status == BLITZDB_OK && db->scope == NULL)
        (void)show_once(&moved, &moved.decoded.element);
    if (moved.size == BZD_BLOB_MARK)
        bzd_heap_release_blobs(&db->core->store.heap, &moved.size, 1, moved.body);
    return status;
}

/* -- By index ---------------------------------------------------------------------------------------- */

blitzdb_status blitzdb_list_get(blitzdb *db, const void *key, size_t key_size, int64_t index, void *buffer,
                                size_t buffer_size, size_t *size_out) {
    struct bzd_reading reading;
    struct bzd_decoded decoded;
    if (!bzd_size_is_valid(buffer, buffer_size))
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_reading_begin(&reading, db, bzd_slice_of(key, key_size), BLITZDB_TYPE_LIST);
    if (status != BLITZDB_OK)
        return status;
    uint64_t rank = rank_of(&reading.value, index);
    status = BLITZDB_NOT_FOUND;
    if (rank < bzd_value_count(&reading.value)) {
        bzd_value_at(&reading.value, rank, &decoded);
        status = bzd_copy_value(bzd_element_name(&decoded.element), buffer, buffer_size, size_out);
    }
    bzd_reading_end(&reading);
    return status;
}

static blitzdb_status run_set(struct bzd_editing *editing, const struct bzd_request *request) {
    uint64_t length = bzd_value_count(&editing->value);
    uint64_t rank = rank_of(&editing->value, request->number);
    if (rank >= length)
        return length == 0 ? BLITZDB_NOT_FOUND : BLITZDB_OUT_OF_RANGE;
    return write_at(editing, BZD_EDIT_REPLACE, rank, request->elements, true);
}

blitzdb_status blitzdb_list_set(blitzdb *db, const void *key, size_t key_size, int64_t index,
                                const void *data, size_t size) {
    const blitzdb_element element = {.data = data, .size = size};
    const struct bzd_request request = {.run = run_set,
                                        .type = BLITZDB_TYPE_LIST,
                                        .grows = true,
                                        .count = 1,
                                        .elements = &element,
                                        .number = index};
    return bzd_request_submit(&request, db, key, key_size);
}

static blitzdb_status run_splice(struct bzd_editing *editing, const struct bzd_request *request) {
    uint64_t length = bzd_value_count(&editing->value);
    uint64_t start = bzd_rank_of_index(request->range->first, false, length);
    uint64_t stop = bzd_rank_of_index(request->range->last, false, length);
    blitzdb_status status =
        bzd_editing_cut(editing, start, stop > start ? stop - start : 0, request->count == 0);
    for (size_t i = 0; i < request->count && status == BLITZDB_OK; i++)
        status =
            write_at(editing, BZD_EDIT_INSERT, start + i, &request->elements[i], i + 1 == request->count);
    return status;
}

blitzdb_status blitzdb_list_splice(blitzdb *db, const void *key, size_t key_size, int64_t start, int64_t stop,
                                   size_t count, const blitzdb_element elements[],
                                   blitzdb_outcome *outcome_out) {
    const blitzdb_range range = {.first = start, .last = stop};
    const struct bzd_request request = {.run = run_splice,
                                        .type = BLITZDB_TYPE_LIST,
                                        .grows = count > 0,
                                        .count = count,
                                        .elements = elements,
                                        .range = &range,
                                        .results.outcome = outcome_out};
    return bzd_request_submit(&request, db, key, key_size);
}

static blitzdb_status run_trim(struct bzd_editing *editing, const struct bzd_request *request) {
    struct bzd_rank_range kept;
    (void)bzd_rank_range_find(&editing->value, request->range, 0, &kept); /* This cannot fail for a list. */
    uint64_t end = kept.rank + kept.count;
    blitzdb_status status =
        bzd_editing_cut(editing, end, bzd_value_count(&editing->value) - end, kept.rank == 0);
    return status == BLITZDB_OK ? bzd_editing_cut(editing, 0, kept.rank, true) : status;
}

blitzdb_status blitzdb_list_trim(blitzdb *db, const void *key, size_t key_size, int64_t first, int64_t last,
                                 blitzdb_outcome *outcome_out) {
    const blitzdb_range range = {.kind = BLITZDB_RANGE_RANK, .first = first, .last = last};
    const struct bzd_request request = {
        .run = run_trim, .type = BLITZDB_TYPE_LIST, .range = &range, .results.outcome = outcome_out};
    return bzd_request_submit(&request, db, key, key_size);
}

/* -- By value ---------------------------------------------------------------------------------------- */

/** A search for the elements that equal a name. It must not be copied. */
struct list_search {
    struct bzd_item name;
    uint8_t scratch[BZD_INTEGER_ITEM_MAX];
    bool backwards;
    uint64_t rank; /**< the next element to look at, or the match that was found */
    uint64_t left; /**< the number of elements that may still be looked at */
};

static void begin_search(struct list_search *search, const struct bzd_value *list, struct bzd_slice name,
                         bool backwards) {
    bzd_item_of_name(name, search->scratch, &search->name);
    search->backwards = backwards;
    search->left = bzd_value_count(list);
    search->rank = backwards ? search->left - 1 : 0;
}

/** Moves `rank` to the nearest match. Returns false if there is none. */
static bool find_equal(struct list_search *search, const struct bzd_value *list) {
    struct bzd_place place;
    const uint64_t left = search->left;
    if (left == 0)
        return false;
    bzd_place_at_rank(&place, list->trees, search->rank);
    const bool is_found = bzd_place_find(&place, &search->name, search->backwards, &search->left);
    const uint64_t passed = left - search->left - 1;
    search->rank += search->backwards ? 0 - passed : passed;
    return is_found;
}

static blitzdb_status run_insert(struct bzd_editing *editing, const struct bzd_request *request) {
    struct list_search search;
    begin_search(&search, &editing->value, bzd_element_name(request->elements), false);
    if (!find_equal(&search, &editing->value))
        return bzd_value_count(&editing->value) == 0 ? BLITZDB_NOT_FOUND : BLITZDB_CONDITION_FAILED;
    return write_at(editing, BZD_EDIT_INSERT, search.rank + (request->number == BLITZDB_LIST_TAIL),
                    &request->elements[1], true);
}

blitzdb_status blitzdb_list_insert(blitzdb *db, const void *key, size_t key_size, unsigned side,
                                   const void *pivot, size_t pivot_size, const void *data, size_t size,
                                   blitzdb_outcome *outcome_out) {
    const blitzdb_element elements[2] = {{.data = pivot, .size = pivot_size}, {.data = data, .size = size}};
    const struct bzd_request request = {.run = run_insert,
                                        .type = BLITZDB_TYPE_LIST,
                                        .grows = true,
                                        .count = 2,
                                        .elements = elements,
                                        .number = side,
                                        .results.outcome = outcome_out};
    return side <= BLITZDB_LIST_TAIL ? bzd_request_submit(&request, db, key, key_size) : BLITZDB_INVALID;
}

/**
 * Removes matching elements. It finds the next match before each removal, in order to know which removal is
 * the last. A call's only removal can then be made in place.
 */
static blitzdb_status run_remove(struct bzd_editing *editing, const struct bzd_request *request) {
    const bool backwards = request->number < 0;
    const uint64_t most = backwards ? 0 - (uint64_t)request->number : (uint64_t)request->number;
    struct list_search search;
    blitzdb_status status = BLITZDB_OK;
    begin_search(&search, &editing->value, bzd_element_name(request->elements), backwards);
    for (bool has_match = find_equal(&search, &editing->value); has_match && status == BLITZDB_OK;) {
        const uint64_t rank = search.rank;
        search.rank += backwards ? UINT64_MAX : 1;
        has_match = editing->outcome.removed + 1 != most && find_equal(&search, &editing->value);
        status = bzd_editing_cut(editing, rank, 1, !has_match);
        search.rank -= !backwards;
    }
    return status;
}

blitzdb_status blitzdb_list_remove(blitzdb *db, const void *key, size_t key_size, int64_t count,
                                   const void *data, size_t size, blitzdb_outcome *outcome_out) {
    const blitzdb_element element = {.data = data, .size = size};
    const struct bzd_request request = {.run = run_remove,
                                        .type = BLITZDB_TYPE_LIST,
                                        .count = 1,
                                        .elements = &element,
                                        .number = count,
                                        .results.outcome = outcome_out};
    return bzd_request_submit(&request, db, key, key_size);
}

blitzdb_status blitzdb_list_find(blitzdb *db, const void *key, size_t key_size, const void *element,
                                 size_t element_size, int64_t rank, uint64_t scan_max,
                                 blitzdb_list_index_fn see, void *user) {
    struct bzd_reading reading;
    blitzdb_status status =
        rank != 0 && see != NULL ? bzd_check_bytes(element, element_size) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = bzd_reading_begin(&reading, db, bzd_slice_of(key, key_size), BLITZDB_TYPE_LIST);
    if (status != BLITZDB_OK)
        return status;
    struct list_search search;
    struct bzd_place place;
    begin_search(&search, &reading.value, bzd_slice_of(element, element_size), rank < 0);
    if (scan_max != 0 && scan_max < search.left)
        search.left = scan_max;
    const uint64_t count = search.left;
    uint64_t to_skip = (uint64_t)(rank < 0 ? -(rank + 1) : rank - 1);
    bzd_reading_expect(&reading, count);
    bzd_place_at_rank(&place, reading.value.trees, search.rank);
    while (search.left > 0 && bzd_place_find(&place, &search.name, search.backwards, &search.left)) {
        const uint64_t passed = count - search.left - 1;
        if (to_skip > 0)
            to_skip--;
        else if (see(user, search.backwards ? search.rank - passed : passed) != 0)
            break;
        (void)bzd_place_step(&place, search.backwards);
    }
    bzd_reading_end(&reading);
    return BLITZDB_OK;
}
