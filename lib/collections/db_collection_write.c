/** The writing calls of collection.h. */
#include "collections/db_collection_write.h"

#include <math.h>

#include "collections/rebuild.h"
#include "collections/remove_in_place.h"
#include "types/type_sorted_set.h"

blitzdb_status bzd_put_element(struct bzd_editing *editing, const blitzdb_element *element,
                               const blitzdb_element *old, struct bzd_found *found, bool is_last) {
    if (isnan(element->score))
        return BLITZDB_NOT_A_NUMBER;
    if (element->expire_at_ms > BLITZDB_EXPIRE_MAX_MS)
        return BLITZDB_OUT_OF_RANGE;
    if (element->expire_at_ms != 0 && element->expire_at_ms <= bzd_editing_now_ms(editing))
        return editing->puts != NULL ? BLITZDB_BUSY
                                     : bzd_editing_remove(editing, bzd_element_name(element), is_last);
    if (old != NULL && (editing->value.type->parts & BZD_PART_VALUE) == 0 && old->score == element->score)
        return BLITZDB_OK;
    if (old == NULL && (editing->value.type->parts & BZD_PART_EXPIRY) != 0)
        editing->expired_fields += found->is_there;
    editing->outcome.added += old == NULL;
    editing->outcome.updated += old != NULL;
    return bzd_apply_put(editing, &(struct bzd_edit){.kind = BZD_EDIT_PUT, .element = *element}, found,
                         is_last);
}

static blitzdb_status add_one(struct bzd_editing *editing, const struct bzd_request *request, size_t index) {
    const struct bzd_type *type = editing->value.type;
    blitzdb_element element = bzd_element_with_parts(&request->elements[index], type->parts);
    struct bzd_found found;
    const struct bzd_slice name = bzd_element_name(&element);
    const bool is_sorted_set = type == &bzd_type_sorted_set;
    const blitzdb_element *old = is_sorted_set ? bzd_sorted_set_look_up(editing->value.trees, name, &found)
                                 : type->find != NULL ? bzd_editing_find(editing, name, &found)
                                                      : NULL;
    if (old != NULL && (request->flags & BLITZDB_KEEP_EXPIRY) != 0)
        element.expire_at_ms = old->expire_at_ms;
    if (!isnan(element.score) && !bzd_conditions_allow(request->flags, old, element.score))
        return BLITZDB_OK;
    /* Only a change of the score needs the member's place in the ordered tree. */
    if (is_sorted_set && old != NULL && old->score != element.score)
        bzd_sorted_set_complete_find(editing->value.trees, &found);
    return bzd_put_element(editing, &element, old, &found, index + 1 == request->count);
}

static blitzdb_status add_each(struct bzd_editing *editing, const struct bzd_request *request) {
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < request->count && status == BLITZDB_OK; i++)
        status = add_one(editing, request, i);
    return status;
}

blitzdb_status bzd_run_add(struct bzd_editing *editing, const struct bzd_request *request) {
    if (request->count == 1)
        return add_one(editing, request, 0);
    blitzdb_status status = bzd_put_in_place(editing, request, add_each);
    if (status != BLITZDB_BUSY)
        return status;
    if (bzd_rebuild_suits(editing, request))
        return bzd_rebuild_with(editing, request);
    struct bzd_load load = {.elements = request->elements, .count = request->count};
    status = BLITZDB_OK;
    if ((request->flags & BLITZDB_ONLY_EXISTING) == 0)
        status = bzd_editing_load(editing, &load);
    for (size_t i = 0; i < request->count && load.taken < load.count && status == BLITZDB_OK; i++)
        if (!bzd_load_has_taken(&load, i))
            status = add_one(editing, request, i);
    bzd_value_load_end(&editing->value, &load);
    return status;
}

static unsigned flags_of_type(const struct bzd_type *type) {
    return (type->find != NULL ? BLITZDB_ONLY_NEW | BLITZDB_ONLY_EXISTING : 0u) |
           ((type->parts & BZD_PART_SCORE) != 0 ? BLITZDB_ONLY_GREATER | BLITZDB_ONLY_LESS : 0u) |
           ((type->parts & BZD_PART_EXPIRY) != 0 ? BLITZDB_KEEP_EXPIRY : 0u);
}

blitzdb_status blitzdb_collection_add(blitzdb *db, const void *key, size_t key_size, uint32_t type,
                                      size_t count, const blitzdb_element elements[], unsigned flags,
                                      blitzdb_outcome *outcome_out) {
    const struct bzd_type *known = bzd_type_at(type);
    if (known == NULL || bzd_type_hides_elements(known) || (flags & ~flags_of_type(known)) != 0)
        return BLITZDB_INVALID;
    const struct bzd_request request = {.run = bzd_run_add,
                                        .type = type,
                                        .grows = true,
                                        .has_values = (known->parts & BZD_PART_VALUE) != 0,
                                        .count = count,
                                        .elements = elements,
                                        .flags = flags,
                                        .results.outcome = outcome_out};
    return bzd_request_submit(&request, db, key, key_size);
}

static blitzdb_status run_remove(struct bzd_editing *editing, const struct bzd_request *request) {
    if (bzd_type_refuses(editing->value.type, BZD_EDIT_REMOVE))
        return BLITZDB_WRONG_TYPE;
    const size_t count = request->count;
    blitzdb_status status = count > 1 ? bzd_remove_in_place(editing, request) : BLITZDB_BUSY;
    if (status != BLITZDB_BUSY)
        return status;
    status = BLITZDB_OK;
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++)
        status = bzd_editing_remove(editing, bzd_element_name(&request->elements[i]), i + 1 == count);
    return status;
}

blitzdb_status blitzdb_collection_remove(blitzdb *db, const void *key, size_t key_size, uint32_t type,
                                         size_t count, const blitzdb_element names[],
                                         blitzdb_outcome *outcome_out) {
    const struct bzd_request request = {
        .run = run_remove, .type = type, .count = count, .elements = names, .results.outcome = outcome_out};
    return bzd_request_submit(&request, db, key, key_size);
}

blitzdb_status bzd_remove_one(blitzdb *db, struct bzd_slice key, unsigned type, struct bzd_slice name) {
    const blitzdb_element element = {.data = name.data, .size = name.size};
    /* A batch leaves `outcome` as it is, so the call then returns OK. */
    blitzdb_outcome outcome = {.removed = 1};
    blitzdb_status status = blitzdb_collection_remove(db, key.data, key.size, type, 1, &element, &outcome);
    return status == BLITZDB_OK && outcome.removed == 0 ? BLITZDB_NOT_FOUND : status;
}
