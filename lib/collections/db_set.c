/** The calls of set.h. */
#include "collections/db_collection_write.h"
#include "collections/rank_range.h"
#include "collections/reading.h"

blitzdb_status blitzdb_set_add(blitzdb *db, const void *key, size_t key_size, const void *member,
                               size_t member_size) {
    const blitzdb_element element = {.data = member, .size = member_size};
    return blitzdb_collection_add(db, key, key_size, BLITZDB_TYPE_SET, 1, &element, 0, NULL);
}

blitzdb_status blitzdb_set_contains(blitzdb *db, const void *key, size_t key_size, const void *member,
                                    size_t member_size) {
    struct bzd_reading reading;
    struct bzd_found found;
    blitzdb_status status = bzd_reading_find(&reading, db, bzd_slice_of(key, key_size), BLITZDB_TYPE_SET,
                                             bzd_slice_of(member, member_size), &found);
    if (status == BLITZDB_OK)
        bzd_reading_end(&reading);
    return status;
}

blitzdb_status blitzdb_set_remove(blitzdb *db, const void *key, size_t key_size, const void *member,
                                  size_t member_size) {
    return bzd_remove_one(db, bzd_slice_of(key, key_size), BLITZDB_TYPE_SET,
                          bzd_slice_of(member, member_size));
}

/**
 * Members are drawn in batches, because drawing takes quadratic time. A pop that needs more than one batch
 * uses copy-on-write.
 */
enum { DRAWN_MAX = 256 };

/**
 * Draws `count` distinct random members, and copies them to `editing->taken` in the order drawn. `ranks`
 * receives their ranks in descending order.
 */
static blitzdb_status draw(struct bzd_editing *editing, size_t count, uint32_t ranks[DRAWN_MAX],
                           struct bzd_decoded *last_out) {
    const uint64_t length = bzd_value_count(&editing->value);
    blitzdb_status status = BLITZDB_OK;
    for (size_t drawn = 0; drawn < count && status == BLITZDB_OK; drawn++) {
        uint32_t rank = (uint32_t)(bzd_random(editing->core) % (length - drawn));
        size_t at = drawn;
        for (; at > 0 && ranks[at - 1] <= rank; at--, rank++) /* Skip the members already drawn. */
            ranks[at] = ranks[at - 1];
        ranks[at] = rank;
        bzd_value_at(&editing->value, rank, last_out);
        status = bzd_editing_keep(editing, &last_out->element);
    }
    return status;
}

static blitzdb_status run_pop(struct bzd_editing *editing, const struct bzd_request *request) {
    const struct bzd_rank_range all = {.count = bzd_value_count(&editing->value)};
    blitzdb_status status = BLITZDB_OK;
    if ((uint64_t)request->number >= all.count && all.count > 0) {
        status = bzd_rank_range_show(&editing->value, &all, bzd_editing_keep, editing);
        editing->outcome.removed = editing->ways = all.count;
        bzd_editing_clear(editing);
        return status;
    }
    for (uint64_t left = all.count > 0 ? (uint64_t)request->number : 0; left > 0 && status == BLITZDB_OK;) {
        const size_t count = left < DRAWN_MAX ? (size_t)left : DRAWN_MAX;
        uint32_t ranks[DRAWN_MAX];
        struct bzd_decoded last;
        left -= count;
        status = draw(editing, count, ranks, &last);
        /* A single member is removed by name, which works in place even while a read view is open. */
        if (status == BLITZDB_OK)
            status = request->number == 1 ? bzd_editing_remove(editing, bzd_element_name(&last.element), true)
                                          : bzd_editing_remove_ranks(editing, ranks, count, left == 0);
    }
    return status;
}

blitzdb_status blitzdb_set_pop(blitzdb *db, const void *key, size_t key_size, uint64_t count,
                               blitzdb_element_fn see, void *user, blitzdb_outcome *outcome_out) {
    const struct bzd_request request = {.run = run_pop,
                                        .type = BLITZDB_TYPE_SET,
                                        .number = (int64_t)count,
                                        .results = {.outcome = outcome_out, .see = see, .user = user}};
    return bzd_request_submit(&request, db, key, key_size);
}

/**
 * Removes the member from the source set of a move, and keeps a copy in `taken`. If `flags` is set, the
 * target is the same set, so the member is not removed.
 */
static blitzdb_status run_take(struct bzd_editing *editing, const struct bzd_request *request) {
    struct bzd_slice name = bzd_element_name(request->elements);
    struct bzd_found found;
    if (bzd_editing_find(editing, name, &found) == NULL)
        return BLITZDB_OK;
    blitzdb_status status = bzd_editing_keep(editing, request->elements);
    return status == BLITZDB_OK && request->flags == 0 ? bzd_editing_remove(editing, name, true) : status;
}

static blitzdb_status plan_move(struct bzd_editing *from, const struct bzd_request *request,
                                const struct bzd_value *target, int64_t to_number,
                                struct bzd_move *move_out) {
    const struct bzd_slice name = bzd_element_name(request->elements);
    (void)to_number;
    if (bzd_editing_find(from, name, &move_out->source) == NULL)
        return BLITZDB_NOT_FOUND;
    bzd_type_set.find(target->trees, name, &move_out->target);
    move_out->take = move_out->put = (struct bzd_edit){.kind = BZD_EDIT_PUT, .element = *request->elements};
    move_out->take.kind = BZD_EDIT_REMOVE;
    return BLITZDB_OK;
}

blitzdb_status blitzdb_set_move(blitzdb *db, const void *key, size_t key_size, const void *to, size_t to_size,
                                const void *member, size_t member_size, blitzdb_outcome *outcome_out) {
    const blitzdb_element element = {.data = member, .size = member_size};
    const struct bzd_request take = {.run = run_take,
                                     .plan_move = plan_move,
                                     .type = BLITZDB_TYPE_SET,
                                     .count = 1,
                                     .elements = &element,
                                     .results.outcome = outcome_out};
    const struct bzd_request put = {.run = bzd_run_add, .type = BLITZDB_TYPE_SET};
    return bzd_request_move(&take, &put, db, bzd_slice_of(key, key_size), bzd_slice_of(to, to_size));
}
