/**
 * blitzdb_collection_take(), which removes a range of elements.
 *
 * A list drops whole subtrees, but a sorted set must remove each member from its name index. So a large range
 * of a sorted set is removed from a copy-on-write copy while no lock is held. The copy replaces the set if
 * the set still has the same root page. In both cases the log gets only the ranks.
 */
#include "collections/db_collection_write.h"
#include "collections/rank_range.h"
#include "collections/reading.h"
#include "write/optimistic.h"
#include "write/parts_log.h"

/**
 * Keeps the element at a rank of a list, as the only element that the call passes to its caller. An element
 * in a blob is retained instead of being copied, and `has_taken_blob` is then set. The memory accounting of a
 * read view assumes that the key still uses a blob that is shared, so the blob is copied while a view is
 * open. Without `is_all` there may be no key, and so no shard to check for views.
 */
static blitzdb_status keep_list_element(struct bzd_editing *editing, uint64_t rank) {
    const struct bzd_subject *subject = &editing->subject;
    struct bzd_place place;
    struct bzd_decoded decoded;
    bzd_place_at_rank(&place, editing->value.trees, rank);
    if (bzd_page_sizes(place.page)[place.index] != BZD_BLOB_MARK || !subject->is_all ||
        bzd_shard_has_views(subject->txn_key->shard)) {
        bzd_type_decode_name(bzd_place_item(&place), &decoded);
        return bzd_editing_keep(editing, &decoded.element);
    }
    memcpy(editing->taken_room, place.body, BZD_STUB_SIZE);
    bzd_heap_retain(place.heap, bzd_stub_ref(place.body));
    editing->has_taken_blob = true;
    return BLITZDB_OK;
}

static blitzdb_status find_ranks(const struct bzd_value *value, const blitzdb_range *range,
                                 struct bzd_rank_range *ranks_out) {
    return bzd_type_refuses(value->type, BZD_EDIT_CUT) ? BLITZDB_WRONG_TYPE
                                                       : bzd_rank_range_find(value, range, 0, ranks_out);
}

static blitzdb_status take_ranks(struct bzd_editing *editing, const struct bzd_request *request,
                                 const struct bzd_rank_range *ranks) {
    blitzdb_status status = BLITZDB_OK;
    if (request->results.see != NULL && ranks->count == 1 && editing->value.type == &bzd_type_list)
        status = keep_list_element(editing, ranks->rank);
    else if (request->results.see != NULL)
        status = bzd_rank_range_show(&editing->value, ranks, bzd_editing_keep, editing);
    return status == BLITZDB_OK ? bzd_editing_cut(editing, ranks->rank, ranks->count, true) : status;
}

static blitzdb_status run_take(struct bzd_editing *editing, const struct bzd_request *request) {
    struct bzd_rank_range ranks;
    blitzdb_status status = find_ranks(&editing->value, request->range, &ranks);
    return status == BLITZDB_OK ? take_ranks(editing, request, &ranks) : status;
}

/** Works like run_take(), but returns BUSY if the removal would hold the lock for too long. */
static blitzdb_status run_take_few(struct bzd_editing *editing, const struct bzd_request *request) {
    struct bzd_rank_range ranks;
    blitzdb_status status = find_ranks(&editing->value, request->range, &ranks);
    if (status != BLITZDB_OK)
        return status;
    return bzd_value_cuts_slowly(&editing->value, ranks.count) ? BLITZDB_BUSY
                                                               : take_ranks(editing, request, &ranks);
}

/** The state of a removal that is made on a copy of the collection. */
struct removal {
    struct bzd_request request; /**< the request that replaces the collection with the copy */
    struct bzd_value before, after;
    struct bzd_rank_range ranks;
};

static blitzdb_status run_replace(struct bzd_editing *editing, const struct bzd_request *request) {
    const struct removal *removal = (const struct removal *)request;
    if (editing->value.trees->root != removal->before.trees->root)
        return BLITZDB_BUSY;
    return bzd_editing_cut_to(editing, removal->ranks.rank, removal->ranks.count, &removal->after);
}

/** Removes the range from the copy, and submits the replacement. Returns BUSY if the collection has changed.
 */
static blitzdb_status remove_and_replace(struct removal *removal, blitzdb *db, struct bzd_slice key) {
    struct bzd_value *after = &removal->after;
    if (after->type != &bzd_type_sorted_set ||
        find_ranks(after, removal->request.range, &removal->ranks) != BLITZDB_OK || removal->ranks.count == 0)
        return BLITZDB_BUSY;
    const struct bzd_edit cut = {
        .kind = BZD_EDIT_CUT, .rank = removal->ranks.rank, .count = removal->ranks.count};
    if (db->section != NULL && bzd_optimistic_pause(db->section) != BLITZDB_OK)
        return BLITZDB_BUSY;
    blitzdb_status status = after->type->apply(after->trees, &cut, NULL);
    const blitzdb_status resumed =
        db->section != NULL
            ? bzd_optimistic_add_keys(db->section, &(blitzdb_key){key.data, key.size, db->keyspace}, 1)
            : BLITZDB_OK;
    status = resumed != BLITZDB_OK ? resumed : status;
    return status == BLITZDB_OK ? bzd_request_submit(&removal->request, db, key.data, key.size) : status;
}

static blitzdb_status take_from_copy(const struct bzd_request *take, blitzdb *db, struct bzd_slice key) {
    struct blitzdb_value view;
    blitzdb_status status = bzd_reading_freeze(&view, db, key);
    if (status != BLITZDB_OK)
        return status;
    struct removal removal = {.request = *take, .before = view.value, .after = view.value};
    removal.request.run = run_replace;
    removal.request.results.see = NULL;
    bzd_value_retain(&removal.after);
    status = remove_and_replace(&removal, db, key);
    if (status == BLITZDB_OK && take->results.see != NULL)
        (void)bzd_rank_range_show(&removal.before, &removal.ranks, take->results.see, take->results.user);
    const uint64_t bytes = bzd_value_bytes(&removal.before);
    bzd_value_release(&removal.after);
    bzd_value_release(&removal.before);
    if (db->section == NULL)
        bzd_heap_collect_bytes(&db->core->store.heap, bytes);
    return status;
}

static __attribute__((cold)) blitzdb_status take_many(struct bzd_request take, blitzdb *db,
                                                      struct bzd_slice key) {
    blitzdb_status status = take_from_copy(&take, db, key);
    for (unsigned attempts = 1;
         status == BLITZDB_BUSY && db->section == NULL && bzd_large_change_retries(db->core, attempts);
         attempts++)
        status = take_from_copy(&take, db, key);
    take.run = run_take;
    return status == BLITZDB_BUSY ? bzd_request_submit(&take, db, key.data, key.size) : status;
}

blitzdb_status blitzdb_collection_take(blitzdb *db, const void *key, size_t key_size, uint32_t type,
                                       const blitzdb_range *given, blitzdb_element_fn see, void *user,
                                       blitzdb_outcome *outcome_out) {
    blitzdb_range range;
    blitzdb_status status = bzd_range_read(given, &range);
    if (status != BLITZDB_OK)
        return status;
    const bool may_unlock =
        db != NULL && db->scope == NULL && (db->section == NULL || bzd_optimistic_may_pause(db));
    const struct bzd_request request = {.run = may_unlock ? run_take_few : run_take,
                                        .type = type,
                                        .range = &range,
                                        .results = {.outcome = outcome_out, .see = see, .user = user}};
    status = bzd_request_submit(&request, db, key, key_size);
    return status == BLITZDB_BUSY && may_unlock ? take_many(request, db, bzd_slice_of(key, key_size))
                                                : status;
}
