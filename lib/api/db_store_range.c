/** Copies a range of a sorted set to another key. */
#include "collections/call.h"
#include "collections/members.h"
#include "collections/rank_range.h"

static blitzdb_status copy_range(void *range, size_t count, blitzdb *const sources[], blitzdb *result) {
    const struct bzd_value *source = &sources[0]->scope->value->value;
    struct bzd_value *copy = &result->scope->value->value;
    struct bzd_members members = {.heap = copy->trees->home.heap};
    struct bzd_rank_range ranks;
    (void)count;
    blitzdb_status status = bzd_check_type(source, BLITZDB_TYPE_SORTED_SET);
    if (status == BLITZDB_OK)
        status = bzd_rank_range_find(source, range, 0, &ranks);
    if (status != BLITZDB_OK || ranks.count == 0)
        return status;
    ranks.backwards = false; /* The bulk load needs the members in ascending order. */
    members.expected_count = ranks.count;
    bzd_value_init(copy, copy->trees->home, source->type);
    status = bzd_rank_range_show(source, &ranks, bzd_members_append, &members);
    if (status == BLITZDB_OK)
        status = bzd_members_store(&members, copy);
    bzd_members_deinit(&members);
    return status;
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
