/** Copies a range of a sorted set to another key. */
#include "collections/call.h"
#include "collections/rank_range.h"

struct range_copy {
    blitzdb *result;
    blitzdb_status status;
};

static int copy_member(void *user, const blitzdb_element *member) {
    struct range_copy *copy = user;
    copy->status = blitzdb_sorted_set_add(copy->result, NULL, 0, member->data, member->size, member->score);
    return copy->status != BLITZDB_OK;
}

static blitzdb_status copy_range(void *range, size_t count, blitzdb *const sources[], blitzdb *result) {
    struct range_copy copy = {result, BLITZDB_OK};
    blitzdb_status status = blitzdb_collection_range(sources[0], NULL, 0, BLITZDB_TYPE_SORTED_SET, range,
                                                     copy_member, &copy, NULL);
    (void)count;
    return status != BLITZDB_OK ? status : copy.status;
}

static blitzdb_status run_batched(const struct bzd_call *call, blitzdb *inside) {
    blitzdb_range range = *(const blitzdb_range *)call->arguments.data;
    range.min = call->elements[0].data;
    range.max = call->elements[1].data;
    return blitzdb_derive(inside, 1, call->sources, &call->target, copy_range, &range, NULL);
}

blitzdb_status blitzdb_sorted_set_store_range(blitzdb *db, const blitzdb_key *source,
                                              const blitzdb_key *target, const blitzdb_range *range,
                                              blitzdb_outcome *outcome_out) {
    blitzdb_range checked;
    if (db == NULL || target == NULL || bzd_range_read(range, &checked) != BLITZDB_OK)
        return BLITZDB_INVALID;
    if (db->scope == NULL || db->scope->batch == NULL)
        return blitzdb_derive(db, 1, source, target, copy_range, &checked, outcome_out);
    const blitzdb_element ends[] = {{.data = checked.min, .size = checked.min_size},
                                    {.data = checked.max, .size = checked.max_size}};
    const struct bzd_call call = {.run = run_batched,
                                  .target = *target,
                                  .count = 1,
                                  .sources = source,
                                  .growth = target->size + BZD_ANCHOR_SIZE_MAX,
                                  .arguments = bzd_slice_of(&checked, sizeof checked),
                                  .element_count = 2,
                                  .elements = ends};
    return bzd_call_submit(&call, db);
}
