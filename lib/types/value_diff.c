#include "types/value_diff.h"

#include "pages/shared_runs.h"

/* Work is counted in comparisons of two elements. A call that may append N bytes may do N units of work. */
enum { COST_SEARCH = 16, COST_EDIT = 64 };

/** The elements of one view in a gap. */
struct side {
    const struct bzd_value *value;
    uint64_t rank, end;
    struct bzd_place place;
    struct bzd_decoded it; /**< the element at `rank`, if that is before `end` */
};

struct gap {
    struct bzd_value_diff *diff;
    struct side before, after;
    struct bzd_buffer *edits;
    size_t cost;
};

static uint64_t left_of(const struct side *side) {
    return side->end - side->rank;
}

static void open_side(struct side *side, const struct bzd_value *value, uint64_t rank, uint64_t end) {
    side->value = value;
    side->rank = rank;
    side->end = end;
    if (rank == end)
        return;
    bzd_place_at_rank(&side->place, value->trees, rank);
    value->type->decode(bzd_place_item(&side->place), &side->it);
}

static void step(struct side *side) {
    if (++side->rank < side->end && bzd_place_step(&side->place, false))
        side->value->type->decode(bzd_place_item(&side->place), &side->it);
}

static bool have_same_contents(const blitzdb_element *left, const blitzdb_element *right) {
    return bzd_bits_of_double(left->score) == bzd_bits_of_double(right->score) &&
           left->expire_at_ms == right->expire_at_ms &&
           bzd_slice_equal(bzd_slice_of(left->value, left->value_size),
                           bzd_slice_of(right->value, right->value_size));
}

static blitzdb_status emit(struct gap *gap, const struct bzd_edit *edit) {
    gap->cost += COST_EDIT;
    return bzd_edit_append(gap->edits, edit);
}

/** Searches the other view for the name of a side's element. */
static const blitzdb_element *find_in(struct gap *gap, const struct side *other, const struct side *side,
                                      struct bzd_found *found_out) {
    gap->cost += COST_SEARCH;
    return bzd_value_find(other->value, bzd_element_name(&side->it.element), 0, found_out);
}

/**
 * Advances one side by one element where the two sides differ. If the old element occurs unchanged later in
 * the new view, the new side advances, and otherwise the old side does. The sides therefore reach equal
 * elements again, even where a split has reordered a hashed page.
 */
static blitzdb_status advance_by_name(struct gap *gap) {
    struct side *before = &gap->before, *after = &gap->after;
    struct bzd_found found;
    blitzdb_status status = BLITZDB_OK;
    if (left_of(before) > 0) {
        const blitzdb_element *old = &before->it.element, *twin = find_in(gap, after, before, &found);
        if (twin == NULL) {
            status = emit(gap, &(struct bzd_edit){.kind = BZD_EDIT_REMOVE,
                                                  .element = {.data = old->data, .size = old->size}});
            gap->diff->count--;
        }
        if (twin == NULL || left_of(after) == 0 || !have_same_contents(old, twin) ||
            bzd_place_rank(found.places) < after->rank) {
            step(before);
            return status;
        }
    }
    const blitzdb_element *old = find_in(gap, before, after, &found);
    if (old == NULL || !have_same_contents(old, &after->it.element))
        status = emit(gap, &(struct bzd_edit){.kind = BZD_EDIT_PUT, .element = after->it.element});
    gap->diff->count += old == NULL;
    step(after);
    return status;
}

/**
 * Emits the next edit for a list. At this point the edited list consists of the new elements that have been
 * passed, followed by the old elements that have not.
 */
static blitzdb_status advance_by_rank(struct gap *gap) {
    struct side *before = &gap->before, *after = &gap->after;
    if (left_of(before) > 0 && left_of(before) != left_of(after)) {
        const struct bzd_edit cut = {.kind = BZD_EDIT_CUT, .rank = after->rank, .count = left_of(before)};
        gap->diff->count -= cut.count;
        before->rank = before->end;
        return emit(gap, &cut);
    }
    struct bzd_edit edit = {.kind = BZD_EDIT_INSERT, .element = after->it.element, .rank = after->rank};
    if (left_of(before) > 0) {
        edit.kind = BZD_EDIT_REPLACE;
        step(before);
    } else if (after->rank == gap->diff->count++) {
        edit = (struct bzd_edit){.kind = BZD_EDIT_PUT, .element = after->it.element};
    }
    blitzdb_status status = emit(gap, &edit);
    step(after);
    return status;
}

static blitzdb_status advance(struct gap *gap) {
    const blitzdb_element *old = &gap->before.it.element, *current = &gap->after.it.element;
    gap->cost++;
    if (left_of(&gap->before) == 0 || left_of(&gap->after) == 0 ||
        !bzd_slice_equal(bzd_element_name(old), bzd_element_name(current)) ||
        !have_same_contents(old, current))
        return gap->after.value->type->find != NULL ? advance_by_name(gap) : advance_by_rank(gap);
    gap->cost += (old->size + old->value_size) / COST_EDIT;
    step(&gap->before);
    step(&gap->after);
    return BLITZDB_OK;
}

/** Returns the run that ends the current gap. After the last run, that is an empty one at the end of the
 * views. */
static struct bzd_shared_run next_run(const struct bzd_value_diff *diff) {
    const struct bzd_shared_run *runs = (const void *)diff->runs.data;
    if (diff->next_run < diff->runs.size / sizeof *runs)
        return runs[diff->next_run];
    return (struct bzd_shared_run){(uint32_t)bzd_value_count(&diff->old_value),
                                   (uint32_t)bzd_value_count(&diff->new_value), .count = 0};
}

void bzd_value_diff_init(struct bzd_value_diff *diff, struct bzd_home home, const blitzdb_env *env) {
    *diff = (struct bzd_value_diff){.runs = {.env = env}};
    bzd_value_init(&diff->old_value, home, NULL);
    bzd_value_init(&diff->new_value, home, NULL);
}

void bzd_value_diff_deinit(struct bzd_value_diff *diff) {
    bzd_value_release(&diff->old_value);
    bzd_value_release(&diff->new_value);
    bzd_buffer_deinit(&diff->runs);
}

blitzdb_status bzd_value_diff_begin(struct bzd_value_diff *diff, const struct bzd_value *value) {
    bzd_value_release(&diff->old_value);
    diff->old_value = diff->new_value;
    diff->new_value = *value;
    diff->next_run = 0;
    diff->old_rank = diff->new_rank = 0;
    diff->count = bzd_value_count(&diff->old_value);
    return bzd_shared_runs_find(diff->old_value.trees, diff->new_value.trees, &diff->runs);
}

bool bzd_value_diff_is_done(const struct bzd_value_diff *diff) {
    return diff->old_rank == bzd_value_count(&diff->old_value) &&
           diff->new_rank == bzd_value_count(&diff->new_value);
}

/** Releases the old view, which frees the pages that only it still holds. */
static void forget_old_value(struct bzd_value_diff *diff) {
    bzd_value_release(&diff->old_value);
    bzd_value_init(&diff->old_value, diff->new_value.trees->home, NULL);
    diff->old_rank = 0;
    bzd_buffer_clear(&diff->runs, 0);
}

blitzdb_status bzd_value_diff_next(struct bzd_value_diff *diff, size_t bytes, struct bzd_buffer *edits) {
    struct gap gap = {.diff = diff, .edits = edits};
    const size_t size_max = edits->size + bytes;
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK && gap.cost < bytes && edits->size < size_max &&
           !bzd_value_diff_is_done(diff)) {
        const struct bzd_shared_run run = next_run(diff);
        open_side(&gap.before, &diff->old_value, diff->old_rank, run.old_rank);
        open_side(&gap.after, &diff->new_value, diff->new_rank, run.new_rank);
        while (status == BLITZDB_OK && gap.cost < bytes && edits->size < size_max &&
               left_of(&gap.before) + left_of(&gap.after) > 0)
            status = advance(&gap);
        const bool is_passed = left_of(&gap.before) + left_of(&gap.after) == 0;
        diff->old_rank = gap.before.rank + (is_passed ? run.count : 0);
        diff->new_rank = gap.after.rank + (is_passed ? run.count : 0);
        diff->next_run += is_passed;
    }
    if (bzd_value_diff_is_done(diff))
        forget_old_value(diff);
    return status;
}
