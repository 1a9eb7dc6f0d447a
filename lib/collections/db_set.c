/** The calls of set.h. */
#include "collections/db_collection_write.h"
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

static blitzdb_status run_pop(struct bzd_editing *editing, const struct bzd_request *request) {
    uint64_t length = bzd_value_count(&editing->value);
    bool takes_all = (uint64_t)request->number >= length;
    blitzdb_status status = BLITZDB_OK;
    for (uint64_t left = takes_all ? length : (uint64_t)request->number; left > 0 && status == BLITZDB_OK;
         left--) {
        struct bzd_decoded drawn;
        bzd_value_at(&editing->value, takes_all ? 0 : bzd_random(editing->core) % length--, &drawn);
        status = bzd_editing_keep(editing, &drawn.element);
        if (status == BLITZDB_OK)
            status = bzd_editing_remove(editing, bzd_element_name(&drawn.element), left == 1);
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
 * Takes the member for a move. If `flags` is set, the target is the same set, so the member is not removed.
 */
static blitzdb_status run_take(struct bzd_editing *editing, const struct bzd_request *request) {
    struct bzd_slice name = bzd_element_name(request->elements);
    struct bzd_found found;
    if (bzd_editing_find(editing, name, &found) == NULL)
        return BLITZDB_OK;
    blitzdb_status status = bzd_editing_keep(editing, request->elements);
    return status == BLITZDB_OK && request->flags == 0 ? bzd_editing_remove(editing, name, true) : status;
}

blitzdb_status blitzdb_set_move(blitzdb *db, const void *key, size_t key_size, const void *to, size_t to_size,
                                const void *member, size_t member_size, blitzdb_outcome *outcome_out) {
    const blitzdb_element element = {.data = member, .size = member_size};
    const struct bzd_request take = {.run = run_take,
                                     .type = BLITZDB_TYPE_SET,
                                     .count = 1,
                                     .elements = &element,
                                     .results.outcome = outcome_out};
    const struct bzd_request put = {.run = bzd_run_add, .type = BLITZDB_TYPE_SET};
    return bzd_request_move(&take, &put, db, bzd_slice_of(key, key_size), bzd_slice_of(to, to_size));
}
