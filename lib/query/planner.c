#include "query/planner.h"

#include "base/prefetch.h"
#include "query/datum.h"
#include "text/word_match.h"

enum {
    DEPTH_MAX = 64,
    COMPARED_MAX = 64,  /* at most this many parts of an AND or OR are compared with each other */
    LIST_PARTS_MIN = 8, /* an OR of this many parts gets a hash table of their values */
    LOADED_EARLY = 8,   /* the number of entries that are prefetched while candidates are counted */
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
 * Returns true if all candidates of an EQUAL predicate are known to match, although the word is too long to
 * be identified by its code. That is the case if only one word in the index has this code, and the first
 * candidate matches.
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
        bzd_prefetch(first->pairs[count].entry);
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
        test->cost = test->cover != NULL
                         ? bzd_circle_cover_init(test->cover, tree, test->measure->point, test->radius)
                         : count_candidates(tree, test);
        test->has_duplicates = test->low != test->high && !bzd_has_one_pair(&execution->view, test->field);
        test->is_exact = test->is_exact || all_have_word(execution, test);
        test->count = test->is_exact && !test->has_duplicates ? test->cost : BZD_UNKNOWN;
    }
}

static bool bound_number(struct bzd_execution *execution, struct bzd_plan *test) {
    const blitzdb_filter *filter = test->filter;
    const bool is_range = filter->test == BLITZDB_TEST_RANGE;
    bool has_codes = true;
    for (int side = 1; side >= -1; side -= 2) {
        const blitzdb_datum *end = is_range && side < 0 ? &filter->upper : &filter->value;
        const uint32_t excluding = side > 0 ? BLITZDB_FILTER_ABOVE : BLITZDB_FILTER_BELOW;
        blitzdb_datum number;
        if (is_range && bzd_datum_is_open(end))
            continue;
        if (filter->test >= BLITZDB_TEST_PREFIX || !bzd_datum_to_number(end, &number))
            return refuse(execution, test, "is a number; test it by EQUAL or RANGE with data of such a kind");
        /* The index rounds the numbers of hashes and documents to doubles. The bound is rounded too, or a
         * query for a large integer would not find that integer. */
        if (test->field->source.data != NULL || test->field->json != NULL)
            number.kind = BLITZDB_DATUM_REAL;
        has_codes &= bzd_datum_bound(&number, test->field->is.format, side,
                                     is_range && (filter->flags & excluding) != 0,
                                     side > 0 ? &test->low : &test->high);
    }
    if (!has_codes)
        pass_none(test);
    test->is_exact = true;
    return true;
}

/** Looks up a predicate on text in the inverted index. */
static void find_terms(struct bzd_execution *execution, struct bzd_plan *test) {
    test->text_fields |= (uint64_t)1 << (test->field - execution->view.fields);
    test->terms = bzd_terms_create(execution, test->words, test->text_fields);
    if (test->terms == NULL)
        return;
    test->has_text = test->has_score = true;
    test->cost = test->terms->cost;
    if (test->cost == 0 ||
        (test->terms->form_count == 1 && test->terms->forms->fields == execution->view.text.fields &&
         !test->terms->needs_text))
        test->count = test->cost;
}

static void bound_prefix(struct bzd_plan *test, struct bzd_slice prefix) {
    const uint64_t code = bzd_code_of_word(test->field, prefix);
    test->low = code & ~(uint64_t)UINT32_MAX;
    test->high = code | UINT64_MAX >> 8 * (prefix.size < ORDERED_BYTES ? prefix.size : ORDERED_BYTES);
}

static bool bound_words(struct bzd_execution *execution, struct bzd_plan *test) {
    const blitzdb_filter *filter = test->filter;
    test->words = bzd_word_test_create(execution, filter, &test->field->is);
    if (test->words == NULL)
        return false;
    const struct bzd_slice word = test->words->operand;
    if (test->field->is_inverted) {
        find_terms(execution, test);
    } else if (filter->test == BLITZDB_TEST_RANGE) {
        test->low = bzd_code_of_word(test->field, word) & ~(uint64_t)UINT32_MAX;
        if (filter->upper.kind == BLITZDB_DATUM_BYTES)
            test->high = bzd_code_of_word(test->field, bzd_datum_bytes(&filter->upper)) | UINT32_MAX;
    } else if (filter->test == BLITZDB_TEST_PREFIX) {
        bound_prefix(test, word);
        /* A zero byte at the end of the prefix looks like the padding in the code of a shorter word. */
        test->is_exact = word.size - 1 < ORDERED_BYTES && ((const uint8_t *)word.data)[word.size - 1] != 0;
    } else if (filter->test == BLITZDB_TEST_PATTERN) {
        bound_prefix(test, bzd_pattern_prefix(word));
    } else if (filter->test == BLITZDB_TEST_EQUAL) {
        test->low = test->high = bzd_code_of_word(test->field, word);
        test->is_exact = bzd_code_is_whole_word(test->low);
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
    if (test->measure != NULL && test->field->is_sorted)
        test->cover = bzd_execution_alloc(execution, 1, sizeof *test->cover);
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
    else if (test->is_exact ? bzd_has_one_pair(&execution->view, test->field) : bound(execution, test))
        locate(execution, test);
}

/**
 * Merges a predicate on a number into an earlier predicate of the AND on the same field. Returns false if
 * there is no such predicate.
 */
static bool narrow(const struct bzd_execution *execution, struct bzd_plan *all, const struct bzd_plan *part) {
    if (part->field == NULL || part->field->is.kind != BLITZDB_FIELD_NUMBER ||
        (part->field->json != NULL && !bzd_has_one_pair(&execution->view, part->field)))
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
            all->has_duplicates = part->has_duplicates;
        }
    }
}

static bool are_disjoint(const struct bzd_view *view, const struct bzd_plan *a, const struct bzd_plan *b) {
    return a->field != NULL && a->field == b->field && bzd_has_one_pair(view, a->field) &&
           (a->high < b->low || b->high < a->low);
}

static uint64_t add_known(uint64_t a, uint64_t b) {
    return a > BZD_UNKNOWN - b ? BZD_UNKNOWN : a + b;
}

static void plan_or(const struct bzd_view *view, struct bzd_plan *any) {
    any->cost = any->count = 0;
    for (size_t i = 0; i < any->part_count; i++) {
        const struct bzd_plan *part = &any->parts[i];
        any->has_duplicates |= part->has_duplicates || i >= COMPARED_MAX;
        for (size_t j = 0; j < i && !any->has_duplicates; j++)
            any->has_duplicates = !are_disjoint(view, part, &any->parts[j]);
        any->cost = add_known(any->cost, part->cost);
        any->count = any->has_duplicates ? BZD_UNKNOWN : add_known(any->count, part->count);
    }
}

static void combine(const struct bzd_execution *execution, struct bzd_plan *whole) {
    const uint64_t all = execution->key_count;
    for (size_t i = 0; i < whole->part_count; i++) {
        whole->has_text |= whole->parts[i].has_text;
        whole->has_score |= whole->parts[i].has_score && whole->filter->test != BLITZDB_TEST_NOT;
    }
    /* OPTIONAL and WEIGHT also give scores to conditions that are not on text. Scoring needs document
     * numbers, which only an index with text fields has. */
    if (whole->filter->test >= BLITZDB_TEST_OPTIONAL && whole->part_count > 0 &&
        execution->view.text.fields != 0)
        whole->has_text = whole->has_score = true;
    if (bzd_plan_is_and(whole)) {
        whole->count = all;
        plan_and(whole);
        return;
    }
    plan_or(&execution->view, whole);
    if (whole->filter->test == BLITZDB_TEST_OPTIONAL) {
        whole->count = all;
    } else if (whole->filter->test == BLITZDB_TEST_NOT) {
        whole->cost = BZD_UNKNOWN;
        whole->count = whole->count != BZD_UNKNOWN ? all - whole->count : BZD_UNKNOWN;
    }
}

static bool is_predicate(const blitzdb_filter *filter) {
    return filter->test < BLITZDB_TEST_AND || filter->test == BLITZDB_TEST_FUZZY ||
           filter->test == BLITZDB_TEST_PATTERN;
}

static bool is_complete(const blitzdb_filter *filter) {
    if (filter->test == 0 || filter->test > BLITZDB_TEST_WEIGHT ||
        filter->flags >= 2 * BLITZDB_FILTER_SKIP_STOP_WORDS) /* SKIP_STOP_WORDS is the highest flag. */
        return false;
    return is_predicate(filter) ? filter->field != NULL : filter->parts != NULL || filter->part_count == 0;
}

static bool is_same_datum(const blitzdb_datum *a, const blitzdb_datum *b) {
    return a->kind == b->kind && a->integer == b->integer && a->real == b->real &&
           a->bytes.size == b->bytes.size &&
           (a->bytes.data == b->bytes.data || (a->bytes.data != NULL && b->bytes.data != NULL &&
                                               bzd_slice_equal(bzd_datum_bytes(a), bzd_datum_bytes(b))));
}

/**
 * Finds the parts of an OR, from `first` on, that apply the same test to different fields of the inverted
 * index. These parts become one term. Returns their fields as a bit mask.
 */
static uint64_t find_text_fields(const struct bzd_execution *execution, const blitzdb_filter *first,
                                 const blitzdb_filter *end) {
    uint64_t fields = 0;
    for (const blitzdb_filter *part = first;
         part < end && is_predicate(part) && part->field != NULL && part->test != BLITZDB_TEST_PRESENT;
         part++) {
        const struct bzd_field *field = bzd_execution_field(execution, part->field);
        const uint64_t bit =
            field != NULL && field->is_inverted ? (uint64_t)1 << (field - execution->view.fields) : 0;
        if ((bit & ~fields) == 0 || part->test != first->test || part->flags != first->flags ||
            !is_same_datum(&part->value, &first->value) || !is_same_datum(&part->upper, &first->upper))
            break;
        fields |= bit;
    }
    return fields;
}

/** Puts a part into the table of values. Returns false if it has to be evaluated by itself. */
static bool add_to_values(struct bzd_execution *execution, struct bzd_plan *any, struct bzd_plan *part) {
    if (part->field != any->values_field || part->low != part->high ||
        !bzd_lookup_table_reserve(&any->values, execution, 1))
        return false;
    const uint64_t hash = bzd_plan_hash_code(part->low);
    uint64_t at = hash;
    struct bzd_lookup_slot *slot = bzd_lookup_table_next(&any->values, hash, &at);
    const struct bzd_plan *other = slot->item;
    if (other != NULL) /* A duplicate value is already in the table, but a hash collision is not. */
        return other->low == part->low &&
               (part->words == NULL || bzd_slice_equal(other->words->operand, part->words->operand));
    *slot = (struct bzd_lookup_slot){hash, part};
    any->values.count++;
    return true;
}

/**
 * Builds a hash table of the values in a long OR, so that a key is not compared with each of them. The table
 * is for one field. It uses the field of the middle part, because most parts usually test the same field.
 */
static void plan_values(struct bzd_execution *execution, struct bzd_plan *any) {
    const struct bzd_field *field = any->values_field = any->parts[any->part_count / 2].field;
    for (size_t i = 0; field != NULL && field->is.kind != BLITZDB_FIELD_TEXT && i < any->part_count; i++)
        any->parts[i].is_in_values = add_to_values(execution, any, &any->parts[i]);
}

/**
 * Returns the part of an AND at `*index`. If many consecutive parts from there on are negations, they are
 * merged into one NOT of an OR, which can use a hash table of values. `*index` is then advanced to the last
 * merged part.
 */
static const blitzdb_filter *merge_negations(struct bzd_execution *execution, const blitzdb_filter *all,
                                             size_t *index) {
    const blitzdb_filter *run = &all->parts[*index];
    size_t count = 0;
    while (*index + count < all->part_count && run[count].test == BLITZDB_TEST_NOT &&
           run[count].part_count == 1 && is_complete(&run[count]))
        count++;
    blitzdb_filter *merged =
        count >= LIST_PARTS_MIN ? bzd_execution_alloc(execution, 1 + count, sizeof *run) : NULL;
    if (merged == NULL)
        return run;
    *merged = blitzdb_filter_of(BLITZDB_TEST_NOT, merged + 1, count);
    for (size_t i = 0; i < count; i++)
        merged[1 + i] = *run[i].parts;
    *index += count - 1;
    return merged;
}

static bool plan_filter(struct bzd_execution *execution, struct bzd_plan *whole, const blitzdb_filter *filter,
                        unsigned depth);

/** Plans the parts of an operator. OPTIONAL becomes an OR that has one more part, which every key matches. */
static bool plan_parts(struct bzd_execution *execution, struct bzd_plan *whole, unsigned depth) {
    const blitzdb_filter *filter = whole->filter;
    const bool is_optional = filter->test == BLITZDB_TEST_OPTIONAL;
    whole->parts = bzd_execution_alloc(
        execution, filter->part_count + (is_optional && filter->part_count < SIZE_MAX), sizeof *whole);
    if (whole->parts == NULL ||
        (is_optional && !plan_filter(execution, &whole->parts[whole->part_count++], NULL, depth)))
        return false;
    for (size_t i = 0; i < filter->part_count;) {
        struct bzd_plan *part = &whole->parts[whole->part_count];
        const uint64_t fields =
            !bzd_plan_is_and(whole) && execution->view.text.fields != 0
                ? find_text_fields(execution, filter->parts + i, filter->parts + filter->part_count)
                : 0;
        *part = (struct bzd_plan){.parent = whole, .text_fields = fields};
        const blitzdb_filter *next =
            bzd_plan_is_and(whole) ? merge_negations(execution, filter, &i) : &filter->parts[i];
        if (!plan_filter(execution, part, next, depth + 1))
            return false;
        if (!bzd_plan_is_and(whole) || !narrow(execution, whole, part))
            whole->part_count++;
        i += fields != 0 ? (size_t)__builtin_popcountll(fields) : 1;
    }
    if (!bzd_plan_is_and(whole) && whole->part_count >= LIST_PARTS_MIN)
        plan_values(execution, whole);
    return true;
}

static bool read_weight(struct bzd_execution *execution, struct bzd_plan *whole) {
    blitzdb_datum weight;
    if (!bzd_datum_to_number(&whole->filter->value, &weight) || weight.real < 0 || weight.real > 1e9)
        return bzd_execution_fail(execution, BLITZDB_INVALID, NULL,
                                  "a weight must be a number from 0 to 1e9");
    whole->weight = (float)weight.real;
    return true;
}

bool bzd_plan_check_depth(struct bzd_execution *execution, unsigned depth) {
    return depth <= DEPTH_MAX ||
           bzd_execution_fail(execution, BLITZDB_INVALID, NULL,
                              "the filter is deeper than 64 levels; give AND and OR more parts each");
}

/** Validates a filter, and builds its plan in the zeroed node `whole`. Every key matches the filter NULL. */
static bool plan_filter(struct bzd_execution *execution, struct bzd_plan *whole, const blitzdb_filter *filter,
                        unsigned depth) {
    if (!bzd_plan_check_depth(execution, depth))
        return false;
    if (filter == NULL) {
        blitzdb_filter *everything = bzd_execution_alloc(execution, 1, sizeof *everything);
        if (everything == NULL)
            return false;
        everything->test = BLITZDB_TEST_AND;
        filter = everything;
    }
    if (!is_complete(filter))
        return bzd_execution_fail(execution, BLITZDB_INVALID, NULL,
                                  "a filter needs a known test and flags, and its field or its parts");
    whole->filter = filter;
    whole->cost = whole->count = BZD_UNKNOWN;
    if (is_predicate(filter))
        plan_test(execution, whole);
    else if ((filter->test != BLITZDB_TEST_WEIGHT || read_weight(execution, whole)) &&
             plan_parts(execution, whole, depth))
        combine(execution, whole);
    return bzd_execution_step(execution, 1);
}

const struct bzd_plan *bzd_plan_create(struct bzd_execution *execution) {
    struct bzd_plan *root = bzd_execution_alloc(execution, 1, sizeof *root);
    if (root == NULL || !plan_filter(execution, root, execution->query.filter, 1))
        return NULL;
    root->is_listed = execution->query.keys != NULL;
    root->count = root->is_listed ? BZD_UNKNOWN : root->count;
    return root;
}
