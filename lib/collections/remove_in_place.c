#include "collections/remove_in_place.h"

#include "base/invariant.h"
#include "pages/tree_bulk.h"
#include "write/txn_edit.h"

/**
 * Logs the removal of each given name that exists. Returns NOT_FOUND if none exists, or BUSY if a page is
 * shared or a field has expired. A name that is given twice is logged twice, which is harmless, because a
 * replay skips names that do not exist. `found` receives the result of the search for the first name.
 */
static blitzdb_status log_removals(struct bzd_editing *editing, const blitzdb_element names[], size_t count,
                                   struct bzd_found *found) {
    const struct bzd_value *value = &editing->value;
    blitzdb_status status = BLITZDB_NOT_FOUND;
    for (size_t i = count; i-- > 0;) {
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

/** Removes a name that the type's `find` has searched for, if it exists. Its pages must not be shared. */
static void remove_found(struct bzd_editing *editing, const struct bzd_edit *edit, struct bzd_found *found) {
    struct bzd_value *value = &editing->value;
    editing->outcome.removed +=
        found->is_there && value->type->apply(value->trees, edit, found) == BLITZDB_OK;
}

/** Checks and logs each name first, and then searches for it again to remove it. */
static blitzdb_status check_and_remove(struct bzd_editing *editing, const struct bzd_request *request) {
    const blitzdb_element *names = request->elements;
    const size_t count = request->count;
    struct bzd_record record;
    struct bzd_found found;
    blitzdb_status status = log_removals(editing, names, count, &found);
    if (status == BLITZDB_OK)
        status = bzd_editing_begin_in_place(editing, &record);
    if (status != BLITZDB_OK)
        return status;
    for (size_t i = 0; i < count; i++) {
        const struct bzd_edit edit = bzd_edit_of_removal(names[i].data, names[i].size);
        if (i > 0) /* The result of the search for the first name is still valid. */
            editing->value.type->find(editing->value.trees, bzd_element_name(&names[i]), &found);
        if (request->results.see != NULL)
            (void)request->results.see(request->results.user, found.is_there ? &found.it.element : NULL);
        remove_found(editing, &edit, &found);
    }
    return bzd_editing_end_in_place(editing, &record, BLITZDB_OK);
}

/**
 * Logs all names without searching, only to reserve room for them. It uses the order of remove_owned(), so
 * the buffer cannot grow and move while the record points into it.
 */
static blitzdb_status reserve_for_all(struct bzd_editing *editing, const blitzdb_element names[],
                                      size_t count, const struct bzd_found *found,
                                      struct bzd_record *record_out) {
    enum { NAME_SIZE_MAX = 32 * 1024 };
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = count; i-- > 0 && bzd_editing_is_logged(editing) && status == BLITZDB_OK;) {
        const struct bzd_edit edit = bzd_edit_of_removal(names[i].data, names[i].size);
        /* A long name may be absent, and must then not take room in the log. */
        status = names[i].size <= NAME_SIZE_MAX ? bzd_editing_prepare(editing, &edit, found) : BLITZDB_BUSY;
    }
    return status == BLITZDB_OK ? bzd_editing_begin_in_place(editing, record_out) : status;
}

/**
 * Removes names from a collection that shares no page, with one search for each. The names that exist are
 * logged again, which cannot fail, because there is room for all names. Returns NOT_FOUND if none exists.
 */
static blitzdb_status remove_owned(struct bzd_editing *editing, const blitzdb_element names[], size_t count) {
    struct bzd_record record;
    struct bzd_found found;
    while (bzd_editing_find(editing, bzd_element_name(&names[count - 1]), &found) == NULL)
        if (--count == 0)
            return BLITZDB_NOT_FOUND;
    blitzdb_status status = reserve_for_all(editing, names, count, &found, &record);
    if (status != BLITZDB_OK)
        return status;
    const size_t capacity = editing->edits.capacity;
    editing->edits.size = 0;
    for (size_t i = count; i-- > 0;) {
        const struct bzd_edit edit = bzd_edit_of_removal(names[i].data, names[i].size);
        if (i + 1 < count)
            editing->value.type->find(editing->value.trees, bzd_element_name(&names[i]), &found);
        if (found.is_there && bzd_editing_is_logged(editing))
            status = bzd_editing_prepare(editing, &edit, &found);
        BZD_ASSERT(status == BLITZDB_OK && editing->edits.capacity == capacity);
        remove_found(editing, &edit, &found);
    }
    (void)capacity;
    record.value.size = editing->edits.size; /* This may be less than the reserved room. */
    return bzd_editing_end_in_place(editing, &record, BLITZDB_OK);
}

static blitzdb_status remove_names(struct bzd_editing *editing, const struct bzd_request *request) {
    /* With fewer elements than this for each name, copying the pages costs less than searching twice. */
    enum { ELEMENTS_FOR_NAME = 32 };
    const struct bzd_value *value = &editing->value;
    const size_t count = request->count;
    const bool has_deadlines = bzd_value_has_deadlines(value);
    const uint64_t length = bzd_value_length(value, has_deadlines ? bzd_editing_now_ms(editing) : 0);
    /* With as many names as elements, the key might have to be deleted. */
    if (count >= length || !bzd_editing_allows_in_place(editing))
        return BLITZDB_BUSY;
    if (!has_deadlines && request->results.see == NULL &&
        !bzd_txn_needs_reverse(editing->subject.txn, editing->subject.txn_key) &&
        bzd_tree_owns_all(&value->trees[0], count) && bzd_tree_owns_all(&value->trees[1], count))
        return remove_owned(editing, request->elements, count);
    return count < length / ELEMENTS_FOR_NAME ? check_and_remove(editing, request) : BLITZDB_BUSY;
}

blitzdb_status bzd_remove_in_place(struct bzd_editing *editing, const struct bzd_request *request) {
    const blitzdb_status status = remove_names(editing, request);
    if (status != BLITZDB_OK) /* After BUSY, the caller logs the edits again. */
        editing->edits.size = 0;
    if (status != BLITZDB_NOT_FOUND)
        return status;
    for (size_t i = 0; request->results.see != NULL && i < request->count; i++)
        (void)request->results.see(request->results.user, NULL);
    return BLITZDB_OK;
}
