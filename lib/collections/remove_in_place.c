#include "collections/remove_in_place.h"

#include "base/invariant.h"
#include "pages/tree_bulk.h"
#include "write/txn_edit.h"

/**
 * Logs the removal of each given name that exists. Returns NOT_FOUND if none exists, or BUSY if a page is
 * shared or a field has expired. A name that is given twice is logged twice, which is harmless, because a
 * replay skips names that do not exist. `found` receives the result of the search for the last name.
 */
static blitzdb_status log_removals(struct bzd_editing *editing, const blitzdb_element names[], size_t count,
                                   struct bzd_found *found) {
    const struct bzd_value *value = &editing->value;
    blitzdb_status status = BLITZDB_NOT_FOUND;
    for (size_t i = 0; i < count; i++) {
        const struct bzd_edit edit = bzd_edit_of_removal(names[i].data, names[i].size);
        const bool is_live = bzd_editing_find(editing, bzd_element_name(&names[i]), found) != NULL;
        if (!found->is_there)
            continue;
        /* Preparing may save a rollback state that shares the pages, so sharing is checked afterwards. */
        if ((status = bzd_editing_prepare(editing, &edit, found)) != BLITZDB_OK)
            return status;
        if (!is_live || bzd_place_is_shared(&found->places[0]) ||
            (value->trees[1].root != 0 && bzd_place_is_shared(&found->places[1])))
            return BLITZDB_BUSY;
    }
    return status;
}

/**
 * Lowers `*count` until the last name exists, and leaves the result of its search in `found`. Returns
 * NOT_FOUND if no name exists. Otherwise it logs the remaining names without searching, only to reserve room
 * for them. It uses the order of remove_names(), so the buffer cannot grow and move while the record points
 * into it.
 */
static blitzdb_status reserve_for_all(struct bzd_editing *editing, const blitzdb_element names[],
                                      size_t *count, struct bzd_found *found) {
    enum { NAME_SIZE_MAX = 32 * 1024 };
    while (bzd_editing_find(editing, bzd_element_name(&names[*count - 1]), found) == NULL)
        if (--*count == 0)
            return BLITZDB_NOT_FOUND;
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = *count; i-- > 0 && bzd_editing_is_logged(editing) && status == BLITZDB_OK;) {
        const struct bzd_edit edit = bzd_edit_of_removal(names[i].data, names[i].size);
        /* A long name may be absent, and must then not take room in the log. */
        status = names[i].size <= NAME_SIZE_MAX ? bzd_editing_prepare(editing, &edit, found) : BLITZDB_BUSY;
    }
    return status;
}

/**
 * Removes the names from last to first. With `owns_all`, no page is shared, so it searches only once for each
 * name. Those that exist are then logged again, which cannot fail, because reserve_for_all() has made room
 * for all of them. Without `owns_all`, it searches twice for all names but the last.
 */
static blitzdb_status remove_names(struct bzd_editing *editing, const blitzdb_element names[], size_t count,
                                   bool owns_all) {
    struct bzd_value *value = &editing->value;
    struct bzd_record record;
    struct bzd_found found;
    blitzdb_status status = owns_all ? reserve_for_all(editing, names, &count, &found)
                                     : log_removals(editing, names, count, &found);
    if (status == BLITZDB_OK)
        status = bzd_editing_begin_in_place(editing, &record);
    /* The edits are logged again, either below or by the caller after BUSY. */
    if (status != BLITZDB_OK || owns_all)
        editing->edits.size = 0;
    if (status != BLITZDB_OK)
        return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
    const size_t capacity = editing->edits.capacity;
    for (size_t i = count; i-- > 0;) {
        const struct bzd_edit edit = bzd_edit_of_removal(names[i].data, names[i].size);
        if (i + 1 < count) /* The result of the search for the last name is still valid. */
            value->type->find(value->trees, bzd_element_name(&names[i]), &found);
        if (found.is_there && owns_all && bzd_editing_is_logged(editing))
            status = bzd_editing_prepare(editing, &edit, &found);
        BZD_ASSERT(status == BLITZDB_OK && editing->edits.capacity == capacity);
        editing->outcome.removed +=
            found.is_there && value->type->apply(value->trees, &edit, &found) == BLITZDB_OK;
    }
    (void)capacity;
    record.value.size = editing->edits.size; /* This may be less than the reserved room. */
    return bzd_editing_end_in_place(editing, &record, BLITZDB_OK);
}

blitzdb_status bzd_remove_in_place(struct bzd_editing *editing, const blitzdb_element names[], size_t count) {
    /*
     * These are limits for the length of the collection divided by the number of names. Below the first
     * limit, checking all pages for sharing costs less than searching twice for each name. Below the second
     * limit, copying the pages costs less than searching twice.
     */
    enum { CHECK_RATIO_MAX = 256, COPY_RATIO_MAX = 32 };
    const struct bzd_value *value = &editing->value;
    const struct bzd_heap *heap = value->trees->home.heap;
    const bool has_deadlines = bzd_value_has_deadlines(value);
    const uint64_t length = bzd_value_length(value, has_deadlines ? bzd_editing_now_ms(editing) : 0);
    /* With as many names as elements, the key might have to be deleted. */
    if (count >= length || !bzd_editing_allows_in_place(editing))
        return BLITZDB_BUSY;
    const bool owns_all = count > length / CHECK_RATIO_MAX && !has_deadlines &&
                          !bzd_txn_needs_reverse(editing->subject.txn, editing->subject.txn_key) &&
                          bzd_tree_owns_all(heap, value->trees[0].root) &&
                          bzd_tree_owns_all(heap, value->trees[1].root);
    return owns_all || count < length / COPY_RATIO_MAX ? remove_names(editing, names, count, owns_all)
                                                       : BLITZDB_BUSY;
}
