#include "query/planner.h"

#include "query/datum.h"

enum {
    DEPTH_MAX = 64,
    COMPARED_MAX = 64, /* at most this many parts of an AND or OR are compared with each other */
    LOADED_EARLY = 8,  /* the entries that are prefetched while the candidates are counted */
    /* the number of leading bytes of a word that determine the order of its 64-bit index code */
    ORDERED_BYTES = 4,
};

static bool refuse(struct bzd_execution *execution, const struct bzd_plan *test, const char *text) {
    return bzd_execution_fail(execution, BLITZDB_INVALID, test->filter->field, text);
}

static void pass_none(struct bzd_plan *test) {
    test->low = UINT64_MAX;
    test->high = 0;
}

/**
 * Returns true if all candidates for a long word contain that word. That is known if all candidates have the
 * same word and the first one matches.
 */
static bool all_have_word(const struct bzd_execution *execution, const struct bzd_plan *test) {
    if (test->cost == 0 || test->field->is.kind != BLITZDB_FIELD_WORD ||
        test->filter->test != BLITZDB_TEST_EQUAL ||
        !bzd_view_has_one_word(&execution->view, test->field, test->low))
        return false;
    return bzd_field_has_word(test->field, *test->first.pairs, bzd_datum_bytes(&test->filter->value));
}

static uint64_t count_candidates(const struct bzd_pairs *tree, const struct bzd_plan *test) {
    const struct bzd_pair_run *first = &test->first;
    unsigned count = 0;
    for (; count < LOADED_EARLY && count < first->count && first->pairs[count].code <= test->high; count++)
        __builtin_prefetch(first->pairs[count].entry);
    if (test->high == UINT64_MAX)
        return bzd_pairs_count(tree) - first->rank;
    if (first->count == 0 || first->pairs[first->count - 1].code > test->high)
        return count < LOADED_EARLY ? count : bzd_pair_run_below(first, test->high + 1);
    (void)bzd_pairs_run(tree, first->rank); /* This prefetches the second run. */
    return bzd_pairs_rank(tree, test->high + 1) - first->rank;
}

/** Finds the predicate's range of codes in the tree, which gives its first candidate and its cost. */
static void locate(const struct bzd_execution *execution, struct bzd_plan *test) {
    if (test->low > test->high) {
        test->cost = test->count = 0;
    } else if (test->field->is_sorted) {
        const struct bzd_pairs *tree = bzd_execution_tree(execution, test->field);
        test->first = bzd_pairs_seek(tree, test->low);
        test->cost = count_candidates(tree, test);
        test->repeats = test->low != test->high && !bzd_has_one_pair(test->field);
        test->is_exact = !execution->view.has_expired && (test->is_exact || all_have_word(execution, test));
        test->count = test->is_exact && !test->repeats ? test->cost : BZD_UNKNOWN;
    }
}

/**
 * Returns true if a bound is open. A datum with a value but without a kind is a caller's mistake, and is not
 * treated as open.
 */
static bool is_open(const blitzdb_datum *end) {
    return end->kind == BLITZDB_DATUM_NONE && end->integer == 0 && end->real == 0 && end->bytes.size == 0;
}

static bool bound_number(struct bzd_execution *execution, struct bzd_plan *test) {
    const blitzdb_filter *filter = test->filter;
    const bool is_range = filter->test == BLITZDB_TEST_RANGE;
    bool has_codes = true;
    for (int side = 1; side >= -1; side -= 2) {
        const blitzdb_datum *end = is_range && side < 0 ? &filter->upper : &filter->value;
        const uint32_t excluding = side > 0 ? BLITZDB_FILTER_ABOVE : BLITZDB_FILTER_BELOW;
        blitzdb_datum number;
        if (is_range && is_open(end))
            continue;
        if (filter->test == BLITZDB_TEST_PREFIX || !bzd_datum_to_number(end, &number))
            return refuse(execution, test, "is a number; test it by EQUAL or RANGE with data of such a kind");
        has_codes &= bzd_datum_bound(&number, test->field->is.format, side,
                                     is_range && (filter->flags & excluding) != 0,
                                     side > 0 ? &test->low : &test->high);
    }
    if (!has_codes)
        pass_none(test);
    test->is_exact = true;
    return true;
}

/** Plans a phrase. Its candidates are those of its rarest word. */
static void bound_phrase(struct bzd_execution *execution, struct bzd_plan *test) {
    struct bzd_plan one = *test;
    struct bzd_slice word;
    size_t count = 0;
    pass_none(test);
    for (size_t at = 0; bzd_execution_step(execution, 1) &&
                        bzd_words_next(&test->field->is, bzd_datum_bytes(&test->filter->value), &at, &word);
         count++) {
        one.low = one.high = bzd_code_of_word(test->field, word);
        locate(execution, &one);
        if (one.cost <= test->cost)
            *test = one;
    }
    test->is_exact = count == 1 && bzd_code_is_whole_word(test->low);
}

static bool is_word(const blitzdb_datum *datum, bool may_be_open) {
    if (is_open(datum))
        return may_be_open;
    return datum->kind == BLITZDB_DATUM_BYTES && (datum->bytes.data != NULL || datum->bytes.size == 0);
}

static bool bound_words(struct bzd_execution *execution, struct bzd_plan *test) {
    const blitzdb_filter *filter = test->filter;
    const bool is_range = filter->test == BLITZDB_TEST_RANGE;
    if (!is_word(&filter->value, is_range) || (is_range && !is_word(&filter->upper, true)))
        return refuse(execution, test, "holds words; compare it with data of the kind BYTES");
    const struct bzd_slice word = bzd_datum_bytes(&filter->value);
    const uint64_t code = filter->value.kind == BLITZDB_DATUM_BYTES ? bzd_code_of_word(test->field, word) : 0;
    test->low = code & ~(uint64_t)UINT32_MAX;
    if (is_range) {
        if (filter->upper.kind == BLITZDB_DATUM_BYTES)
            test->high = bzd_code_of_word(test->field, bzd_datum_bytes(&filter->upper)) | UINT32_MAX;
    } else if (filter->test == BLITZDB_TEST_PREFIX) {
        test->high = code | UINT64_MAX >> 8 * (word.size < ORDERED_BYTES ? word.size : ORDERED_BYTES);
        /* A zero byte at the end of the prefix looks like the padding in the code of a shorter word. */
        test->is_exact = word.size - 1 < ORDERED_BYTES && ((const uint8_t *)word.data)[word.size - 1] != 0;
    } else if (test->field->is.kind == BLITZDB_FIELD_TEXT) {
        bound_phrase(execution, test);
    } else {
        test->low = test->high = code;
        test->is_exact = bzd_code_is_whole_word(code);
    }
    return true;
}

static bool bound_distance(struct bzd_execution *execution, struct bzd_plan *test) {
    blitzdb_datum radius;
    if (test->filter->value.kind != BLITZDB_DATUM_BYTES ||
        !bzd_datum_to_number(&test->filter->upper, &radius))
        return refuse(execution, test,
                      "is tested by WITHIN, which takes bytes as value and a number as upper");
    test->radius = radius.real;
    test->measure = bzd_field_distance_create(execution, test->field, test->filter->value.bytes);
    if (test->measure != NULL && test->field->is.kind == BLITZDB_FIELD_POINT) {
        test->low = bzd_code_of_real(test->measure->point[1] - radius.real / BZD_METRES_PER_DEGREE);
        test->high = bzd_code_of_real(test->measure->point[1] + radius.real / BZD_METRES_PER_DEGREE);
    }
    return test->measure != NULL;
}

static bool bound(struct bzd_execution *execution, struct bzd_plan *test) {
    const uint32_t kind = test->field->is.kind;
    if (test->filter->test == BLITZDB_TEST_WITHIN)
        return bound_distance(execution, test);
    if (kind == BLITZDB_FIELD_POINT || kind == BLITZDB_FIELD_VECTOR)
        return refuse(execution, test, "is a point or a vector; test it by WITHIN or PRESENT");
    return kind == BLITZDB_FIELD_NUMBER ? bound_number(execution, test) : bound_words(execution, test);
}

static void plan_test(struct bzd_execution *execution, struct bzd_plan *test) {
    test->field = bzd_execution_field(execution, test->filter->field);
    test->high = UINT64_MAX;
    test->is_exact = test->filter->test == BLITZDB_TEST_PRESENT;
    if (test->field == NULL)
        refuse(execution, test, "is not a field of the index; declare it to filter by it");
    else if (test->is_exact ? bzd_has_one_pair(test->field) : bound(execution, test))
        locate(execution, test);
}

/** Merges a predicate on a number into an earlier predicate of the AND on the same field. Returns false if
 * there is none. */
static bool narrow(const struct bzd_execution *execution, struct bzd_plan *all, const struct bzd_plan *part) {
    if (part->field == NULL || part->field->is.kind != BLITZDB_FIELD_NUMBER)
        return false;
    for (size_t i = 0; i < all->part_count && i < COMPARED_MAX; i++) {
        struct bzd_plan *other = &all->parts[i];
        if (other->field != part->field)
            continue;
        other->low = part->low > other->low ? part->low : other->low;
        other->high = part->high < other->high ? part->high : other->high;
        locate(execution, other);
        return true;
    }
    return false;
}

static void plan_and(struct bzd_plan *all) {
    for (size_t i = 0; i < all->part_count; i++) {
        const struct bzd_plan *part = &all->parts[i];
        all->count = i == 0 ? part->count : BZD_UNKNOWN;
        if (part->cost < all->cost) {
            all->cheapest = part;
            all->cost = part->cost;
            all->repeats = part->repeats;
        }
    }
}

static bool are_disjoint(const struct bzd_plan *a, const struct bzd_plan *b) {
    return a->field != NULL && a->field == b->field && bzd_has_one_pair(a->field) &&
           (a->high < b->low || b->high < a->low);
}

static uint64_t add_known(uint64_t a, uint64_t b) {
    return a > BZD_UNKNOWN - b ? BZD_UNKNOWN : a + b;
}

static void plan_or(struct bzd_plan *any) {
    any->cost = any->count = 0;
    for (size_t i = 0; i < any->part_count; i++) {
        const struct bzd_plan *part = &any->parts[i];
        any->repeats |= part->repeats || i >= COMPARED_MAX;
        for (size_t j = 0; j < i && !any->repeats; j++)
            any->repeats = !are_disjoint(part, &any->parts[j]);
        any->cost = add_known(any->cost, part->cost);
        any->count = any->repeats ? BZD_UNKNOWN : add_known(any->count, part->count);
    }
}

static void combine(const struct bzd_execution *execution, struct bzd_plan *whole) {
    const uint64_t all = execution->view.has_expired ? BZD_UNKNOWN : execution->key_count;
    if (whole->filter->test == BLITZDB_TEST_AND) {
        whole->count = all;
        plan_and(whole);
        return;
    }
    plan_or(whole);
    if (whole->filter->test == BLITZDB_TEST_NOT) {
        whole->cost = BZD_UNKNOWN;
        whole->count = all != BZD_UNKNOWN && whole->count != BZD_UNKNOWN ? all - whole->count : BZD_UNKNOWN;
    }
}

static bool is_complete(const blitzdb_filter *filter) {
    if (filter->test == 0 || filter->test > BLITZDB_TEST_NOT ||
        filter->flags > (BLITZDB_FILTER_ABOVE | BLITZDB_FILTER_BELOW))
        return false;
    return filter->test < BLITZDB_TEST_AND ? filter->field != NULL
                                           : filter->parts != NULL || filter->part_count == 0;
}

/** Validates a filter, and builds its plan in the zeroed node `whole`. */
static bool plan_filter(struct bzd_execution *execution, struct bzd_plan *whole, const blitzdb_filter *filter,
                        unsigned depth) {
    if (depth > DEPTH_MAX)
        return bzd_execution_fail(execution, BLITZDB_INVALID, NULL,
                                  "the filter is deeper than 64 levels; give AND and OR more parts each");
    if (!is_complete(filter))
        return bzd_execution_fail(execution, BLITZDB_INVALID, NULL,
                                  "a filter needs a known test and flags, and its field or its parts");
    whole->filter = filter;
    whole->cost = whole->count = BZD_UNKNOWN;
    if (filter->test < BLITZDB_TEST_AND) {
        plan_test(execution, whole);
        return bzd_execution_step(execution, 1);
    }
    whole->parts = bzd_execution_alloc(execution, filter->part_count, sizeof *whole);
    for (size_t i = 0; whole->parts != NULL && i < filter->part_count; i++) {
        struct bzd_plan *part = &whole->parts[whole->part_count];
        *part = (struct bzd_plan){.parent = whole};
        if (!plan_filter(execution, part, &filter->parts[i], depth + 1))
            return false;
        if (filter->test != BLITZDB_TEST_AND || !narrow(execution, whole, part))
            whole->part_count++;
    }
    combine(execution, whole);
    return bzd_execution_step(execution, 1);
}

const struct bzd_plan *bzd_plan_create(struct bzd_execution *execution) {
    static const blitzdb_filter everything = {.test = BLITZDB_TEST_AND};
    const blitzdb_filter *filter = execution->query.filter;
    struct bzd_plan *root = bzd_execution_alloc(execution, 1, sizeof *root);
    return root != NULL && plan_filter(execution, root, filter != NULL ? filter : &everything, 1) ? root
                                                                                                  : NULL;
}
