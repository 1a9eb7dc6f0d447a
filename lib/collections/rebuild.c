#include "collections/rebuild.h"

#include <math.h>

#include "base/invariant.h"
#include "collections/members.h"

enum {
    REQUEST_MIN = 16,
    REQUEST_MAX = 16 * 1024, /* This keeps the table, which no memory limit counts, below 4 MiB. */
    LOADS_PER_CHANGE = 3,    /* Loading this many members costs about as much as changing one. */
    /* The set may take this many bytes for each member of the request, because all its names are copied. */
    BYTES_PER_CHANGE = 512,
};

bool bzd_rebuild_suits(struct bzd_editing *editing, const struct bzd_request *request) {
    const struct bzd_value *value = &editing->value;
    const size_t count = request->count;
    const uint64_t length = bzd_value_count(value);
    struct bzd_decoded last;
    struct bzd_found found;
    if (value->type != &bzd_type_sorted_set || count < REQUEST_MIN || count > REQUEST_MAX || length == 0 ||
        length + count > LOADS_PER_CHANGE * count || bzd_value_bytes(value) > BYTES_PER_CHANGE * count)
        return false;
    if (bzd_editing_find(editing, bzd_element_name(request->elements), &found) != NULL)
        return true;
    /*
     * The request probably adds new members. Loading them into the existing trees is faster if the set is
     * larger than the request, or if their scores exceed all others, as in a queue of jobs.
     */
    bzd_value_at(value, length - 1, &last);
    return length <= count && request->elements->score <= last.element.score;
}

static int put_old_member(void *members, const blitzdb_element *member, uint32_t hash) {
    blitzdb_element *unused;
    return bzd_members_put(members, member, hash, &unused);
}

/** Adds a member to the table or changes its score, and marks it with a `value_size` of 1. */
static blitzdb_status merge(struct bzd_editing *editing, struct bzd_members *members,
                            const blitzdb_element *element, unsigned flags) {
    const struct bzd_slice name = bzd_element_name(element);
    const uint32_t hash = bzd_heap_hash(members->heap, name);
    blitzdb_element *member = bzd_members_find(members, name, hash);
    if (isnan(element->score))
        return BLITZDB_NOT_A_NUMBER;
    if (!bzd_conditions_allow(flags, member, element->score) ||
        (member != NULL && member->score == element->score))
        return BLITZDB_OK;
    editing->outcome.added += member == NULL;
    editing->outcome.updated += member != NULL;
    if (member == NULL) {
        const blitzdb_status status = bzd_members_put(members, element, hash, &member);
        if (status != BLITZDB_OK)
            return status;
        member = &members->elements[members->count - 1];
    }
    member->score = element->score;
    member->value_size = 1;
    return BLITZDB_OK;
}

/**
 * Logs the marked members, and loads all members as the new set. If only a few are marked, they are put into
 * a copy of the old set instead. Either way, the pages from which the table borrows its names stay unchanged.
 */
static blitzdb_status store(struct bzd_editing *editing, const struct bzd_members *members) {
    const bool loads =
        LOADS_PER_CHANGE * (editing->outcome.added + editing->outcome.updated) >= members->count;
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < members->count && status == BLITZDB_OK; i++) {
        if (members->elements[i].value_size == 0)
            continue;
        members->elements[i].value_size = 0;
        const struct bzd_edit edit = {.kind = BZD_EDIT_PUT, .element = members->elements[i]};
        struct bzd_found found;
        if (!loads) {
            (void)bzd_editing_find(editing, bzd_element_name(&edit.element), &found);
            status = bzd_editing_apply(editing, &edit, &found, false);
        } else if (bzd_editing_is_logged(editing)) {
            status = bzd_editing_log(editing, &edit);
        }
    }
    if (!loads || status != BLITZDB_OK)
        return status;
    bzd_editing_clear(editing);
    editing->ways += members->count;
    return bzd_members_store(members, &editing->value);
}

blitzdb_status bzd_rebuild_with(struct bzd_editing *editing, const struct bzd_request *request) {
    BZD_ASSERT(!editing->has_read_view);
    struct bzd_members members = {.heap = editing->value.trees->home.heap,
                                  .expected_count = bzd_value_count(&editing->value) + request->count};
    blitzdb_status status = bzd_members_show_hashed(&members, &editing->value, put_old_member, &members);
    for (size_t i = 0; i < request->count && status == BLITZDB_OK; i++)
        status = merge(editing, &members, &request->elements[i], request->flags);
    if (status == BLITZDB_OK)
        status = store(editing, &members);
    bzd_members_deinit(&members);
    return status;
}
