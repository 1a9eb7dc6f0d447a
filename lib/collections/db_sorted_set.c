/** The calls of sorted_set.h. */
#include <math.h>

#include "collections/db_collection_write.h"
#include "collections/reading.h"

blitzdb_status blitzdb_sorted_set_add(blitzdb *db, const void *key, size_t key_size, const void *member,
                                      size_t member_size, double score) {
    const blitzdb_element element = {.data = member, .size = member_size, .score = score};
    return blitzdb_collection_add(db, key, key_size, BLITZDB_TYPE_SORTED_SET, 1, &element, 0, NULL);
}

blitzdb_status blitzdb_sorted_set_rank(blitzdb *db, const void *key, size_t key_size, const void *member,
                                       size_t member_size, unsigned flags, uint64_t *rank_out,
                                       double *score_out) {
    struct bzd_reading reading;
    struct bzd_found found;
    if (rank_out == NULL || flags > BLITZDB_RANGE_REVERSE)
        return BLITZDB_INVALID;
    blitzdb_status status =
        bzd_reading_find(&reading, db, bzd_slice_of(key, key_size), BLITZDB_TYPE_SORTED_SET,
                         bzd_slice_of(member, member_size), &found);
    if (status != BLITZDB_OK)
        return status;
    uint64_t rank = bzd_place_rank(found.places);
    *rank_out = flags == 0 ? rank : bzd_value_count(&reading.value) - 1 - rank;
    if (score_out != NULL)
        *score_out = found.it.element.score;
    bzd_reading_end(&reading);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_sorted_set_score(blitzdb *db, const void *key, size_t key_size, const void *member,
                                        size_t member_size, double *score_out) {
    uint64_t rank;
    if (score_out == NULL)
        return BLITZDB_INVALID;
    return blitzdb_sorted_set_rank(db, key, key_size, member, member_size, 0, &rank, score_out);
}

blitzdb_status blitzdb_sorted_set_remove(blitzdb *db, const void *key, size_t key_size, const void *member,
                                         size_t member_size) {
    return bzd_remove_one(db, bzd_slice_of(key, key_size), BLITZDB_TYPE_SORTED_SET,
                          bzd_slice_of(member, member_size));
}

static blitzdb_status run_increment(struct bzd_editing *editing, const struct bzd_request *request) {
    blitzdb_element element = *request->elements;
    struct bzd_found found;
    const blitzdb_element *old = bzd_editing_find(editing, bzd_element_name(&element), &found);
    element.score += old != NULL ? old->score : 0;
    editing->sum.real = element.score;
    unsigned flags = request->flags;
    /* A NaN must be reported as an error, and not as a score that is too low or too high. */
    if (isnan(element.score))
        flags &= BLITZDB_ONLY_NEW | BLITZDB_ONLY_EXISTING;
    if (!bzd_conditions_allow(flags, old, element.score))
        return BLITZDB_CONDITION_FAILED;
    return bzd_put_element(editing, &element, old, &found, true);
}

blitzdb_status blitzdb_sorted_set_increment(blitzdb *db, const void *key, size_t key_size, const void *member,
                                            size_t member_size, double delta, unsigned flags,
                                            double *score_out, blitzdb_outcome *outcome_out) {
    const blitzdb_element element = {.data = member, .size = member_size, .score = delta};
    const struct bzd_request request = {.run = run_increment,
                                        .type = BLITZDB_TYPE_SORTED_SET,
                                        .grows = true,
                                        .count = 1,
                                        .elements = &element,
                                        .flags = flags,
                                        .results = {.outcome = outcome_out, .sum = score_out}};
    return flags < 2 * BLITZDB_ONLY_LESS ? bzd_request_submit(&request, db, key, key_size) : BLITZDB_INVALID;
}
