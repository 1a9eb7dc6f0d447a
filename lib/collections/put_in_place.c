#include "collections/put_in_place.h"

#include "types/type_sorted_set.h"

enum { PUTS_MAX = 128 };

bool bzd_conditions_allow(unsigned flags, const blitzdb_element *old, double score) {
    if (old == NULL)
        return (flags & BLITZDB_ONLY_EXISTING) == 0;
    return (flags & BLITZDB_ONLY_NEW) == 0 && ((flags & BLITZDB_ONLY_GREATER) == 0 || score > old->score) &&
           ((flags & BLITZDB_ONLY_LESS) == 0 || score < old->score);
}

/** The state of several PUTs that are made in place. */
struct putting {
    unsigned flags;
    size_t count, added; /**< the PUTs that change something, and those of them that add an element */
    size_t unfinished_count;
    uint32_t hashes[PUTS_MAX];
    /**
     * The PUTs that still have to shorten a value or to remove an old score. That needs no memory, but
     * undoing it might, so it waits until nothing else can fail.
     */
    struct unfinished {
        const blitzdb_element *element;
        double old_score;
    } unfinished[PUTS_MAX];
};

/**
 * Logs a PUT, and does the part of it that may fail. The reverse edit of a finished PUT is kept in `taken`.
 * It returns BUSY if the name may be a repeat, if a replacement may involve a blob, or if the element has an
 * expiry or a NaN score.
 */
static blitzdb_status begin_put(struct bzd_editing *editing, struct putting *putting,
                                const blitzdb_element *element) {
    enum { REPLACED_SIZE_MAX = BZD_BLOB_MARK - 15 }; /* An item has up to 13 bytes besides name and value. */
    struct bzd_value *value = &editing->value;
    const struct bzd_edit edit = {.kind = BZD_EDIT_PUT,
                                  .element = bzd_element_with_parts(element, value->type->parts)};
    struct bzd_found found;
    const blitzdb_element *old = bzd_editing_find(editing, bzd_element_name(element), &found);
    const bool has_value = (value->type->parts & BZD_PART_VALUE) != 0;
    if (edit.element.expire_at_ms != 0 || __builtin_isnan(edit.element.score))
        return BLITZDB_BUSY;
    for (size_t i = 0; i < putting->count; i++)
        if (putting->hashes[i] == found.hash)
            return BLITZDB_BUSY;
    if (!bzd_conditions_allow(putting->flags, old, edit.element.score) ||
        (old != NULL && !has_value && old->score == edit.element.score))
        return BLITZDB_OK;
    if (old != NULL && (old->size + old->value_size > REPLACED_SIZE_MAX ||
                        old->size + edit.element.value_size > REPLACED_SIZE_MAX))
        return BLITZDB_BUSY;
    putting->hashes[putting->count++] = found.hash;
    putting->added += old == NULL;
    if (bzd_editing_log(editing, &edit) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    blitzdb_status status;
    if (old != NULL && (!has_value || element->value_size < old->value_size)) {
        putting->unfinished[putting->unfinished_count] = (struct unfinished){element, old->score};
        status = has_value ? bzd_tree_own(value->trees, found.places)
                           : bzd_sorted_set_begin_change(value->trees, element, &found);
        putting->unfinished_count += status == BLITZDB_OK;
        return status;
    }
    const struct bzd_edit reverse = {
        .kind = old != NULL ? BZD_EDIT_PUT : BZD_EDIT_REMOVE,
        .element = old != NULL ? *old : (blitzdb_element){.data = element->data, .size = element->size}};
    const size_t taken_size = editing->taken.size;
    status = bzd_editing_keep_edit(editing, &reverse);
    if (status == BLITZDB_OK)
        status = value->type->apply(value->trees, &edit, &found);
    if (status != BLITZDB_OK)
        editing->taken.size = taken_size;
    return status;
}

/** Finishes all PUTs, or undoes them. Neither needs memory. */
static void end_puts(struct bzd_editing *editing, const struct putting *putting, bool is_undone) {
    struct bzd_value *value = &editing->value;
    if (is_undone)
        (void)bzd_value_apply(value, bzd_slice_of(editing->taken.data, editing->taken.size));
    for (size_t i = 0; i < putting->unfinished_count; i++) {
        const struct unfinished *put = &putting->unfinished[i];
        const struct bzd_edit edit = {.kind = BZD_EDIT_PUT, .element = *put->element};
        struct bzd_found found;
        if (value->type == &bzd_type_sorted_set)
            bzd_sorted_set_end_change(value->trees, put->element, put->old_score, is_undone);
        else if (!is_undone && bzd_value_can_apply(value, &edit, &found))
            (void)value->type->apply(value->trees, &edit, &found);
    }
}

/** Returns true if a collection finds its names by their hashes, and its elements do not expire. */
static bool is_plainly_hashed(const struct bzd_value *value) {
    return value->trees[1].root != 0
               ? value->type == &bzd_type_sorted_set
               : value->trees->shape->starts_compact && !bzd_tree_is_compact(value->trees) &&
                     !bzd_tree_is_intset(value->trees) && !bzd_value_has_deadlines(value);
}

blitzdb_status bzd_put_in_place(struct bzd_editing *editing, const blitzdb_element elements[], size_t count,
                                unsigned flags) {
    /* If many elements share each page, copying or loading the pages costs less. */
    enum { ELEMENTS_FOR_PUT = 8, FEW_MEMBERS = 16 };
    if (count > PUTS_MAX || count > bzd_value_count(&editing->value) / ELEMENTS_FOR_PUT ||
        !is_plainly_hashed(&editing->value) || !bzd_editing_allows_in_place(editing))
        return BLITZDB_BUSY;
    /* If the first of many members is new, all probably are, and may be neighbours. That suits a bulk load.
     */
    struct bzd_found found;
    if (count > FEW_MEMBERS && editing->value.type == &bzd_type_sorted_set &&
        bzd_editing_find(editing, bzd_element_name(elements), &found) == NULL)
        return BLITZDB_BUSY;
    struct putting putting; /* It is not zeroed, because that would be slow. */
    struct bzd_record record;
    blitzdb_status status = BLITZDB_OK;
    putting.flags = flags;
    putting.count = putting.added = putting.unfinished_count = 0;
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++)
        status = begin_put(editing, &putting, &elements[i]);
    if (putting.count == 0)
        return status;
    if (status == BLITZDB_OK)
        status = bzd_editing_begin_in_place(editing, &record);
    end_puts(editing, &putting, status != BLITZDB_OK);
    editing->taken.size = 0;
    if (status == BLITZDB_OK) {
        editing->ways += 4 * putting.count; /* A new score takes the most paths, up to four. */
        editing->outcome.added = putting.added;
        editing->outcome.updated = putting.count - putting.added;
    } else {
        editing->edits.size = 0;
    }
    return bzd_editing_end_in_place(editing, &record, status);
}
