#include "json/path_match.h"

#include "json/path_regex.h"

enum {
    /**
     * Limits the recursion depth. Only filters can reach this limit, because a path without filters descends
     * a document only once.
     */
    RECURSION_MAX = BZD_JSON_PATH_STEPS_MAX + BLITZDB_JSON_DEPTH_MAX + 1,
    BYTES_PER_UNIT = 64,    /* reading this many bytes is one unit of work */
    LARGE_VALUE_UNITS = 256 /* the minimum charge for a match that is stored in a run */
};

struct evaluation {
    const blitzdb_env *env;
    struct bzd_json_match root;
    const struct walk *outermost; /**< the walk of the main path, as opposed to an operand in a filter */
    int64_t work, matches_left;
    unsigned recursion;
    bool reports_missing;
};

/**
 * The state of evaluating the steps of a path or an operand, and the callback that receives their matches.
 */
struct walk {
    struct evaluation *evaluation;
    const struct bzd_json_term *end;
    bzd_json_match_fn visit;
    void *user;
};

/** The state of one comparison. A callback returns BLITZDB_CANCELED as soon as the relation holds. */
struct comparison {
    struct evaluation *evaluation;
    const struct bzd_json_term *test;
    const struct bzd_json_match *current;
    const struct bzd_json_node *left;
};

static blitzdb_status follow(const struct walk *walk, const struct bzd_json_term *step,
                             const struct bzd_json_match *at);

/** Returns the stored size of the document that a value belongs to. */
static int64_t document_bytes(const struct bzd_json_node *node) {
    return (int64_t)(node->tree != NULL ? bzd_tree_bytes(node->tree->home.heap, node->tree->root)
                                        : node->size);
}

/**
 * Compares two numbers, and returns BZD_JSON_LESS, BZD_JSON_EQUAL or BZD_JSON_GREATER. Integers are compared
 * exactly.
 */
static unsigned compare_numbers(const struct bzd_json_node *a, const struct bzd_json_node *b) {
    double x = bzd_json_number(a), y = bzd_json_number(b);
    int order = (x > y) - (x < y);
    if (order == 0 && a->kind != BLITZDB_JSON_DOUBLE && b->kind != BLITZDB_JSON_DOUBLE)
        order = ((uint64_t)a->integer > (uint64_t)b->integer) - ((uint64_t)a->integer < (uint64_t)b->integer);
    return 1u << (order + 1);
}

static __attribute__((noinline)) blitzdb_status compare_strings(const struct comparison *comparison,
                                                                const struct bzd_json_node *right) {
    struct evaluation *evaluation = comparison->evaluation;
    struct bzd_buffer left_scratch, right_scratch;
    struct bzd_slice a, b;
    if ((comparison->test->relation & ~(unsigned)BZD_JSON_NEGATED) == BZD_JSON_EQUAL &&
        bzd_json_length(comparison->left) != bzd_json_length(right))
        return BLITZDB_OK;
    bzd_buffer_init(&left_scratch, evaluation->env);
    bzd_buffer_init(&right_scratch, evaluation->env);
    blitzdb_status status = bzd_json_string(comparison->left, &left_scratch, &a);
    if (status == BLITZDB_OK)
        status = bzd_json_string(right, &right_scratch, &b);
    if (status == BLITZDB_OK) {
        evaluation->work -= (int64_t)((a.size + b.size) / BYTES_PER_UNIT);
        int order = bzd_slice_compare(a, b);
        unsigned found = 1u << ((order > 0) + (order >= 0)), wanted = comparison->test->relation;
        if ((wanted & BZD_JSON_MATCHES) != 0 && bzd_json_regex_search(b, a, &evaluation->work) == BLITZDB_OK)
            found = BZD_JSON_MATCHES;
        status = (found & wanted) != 0 ? BLITZDB_CANCELED : BLITZDB_OK;
    }
    bzd_buffer_deinit(&left_scratch);
    bzd_buffer_deinit(&right_scratch);
    return status;
}

static blitzdb_status visit_right(void *user, const struct bzd_json_match *match) {
    const struct comparison *comparison = user;
    const struct bzd_json_node *a = comparison->left, *b = &match->value;
    unsigned found = 0;
    if (bzd_json_is_number(a) && bzd_json_is_number(b))
        found = compare_numbers(a, b);
    else if (a->kind != b->kind)
        return BLITZDB_OK;
    else if (a->kind == BLITZDB_JSON_STRING)
        return compare_strings(comparison, b);
    else if (a->kind == BLITZDB_JSON_BOOLEAN)
        found = 1u << (1 + a->integer - b->integer);
    else if (bzd_json_equal_charged(a, b, &comparison->evaluation->work))
        found = BZD_JSON_EQUAL;
    /* The size of a large container is not known, so comparing two is charged as reading the document. */
    if (bzd_json_has_run(a) && bzd_json_has_run(b))
        comparison->evaluation->work -= document_bytes(a) / BYTES_PER_UNIT;
    return (found & comparison->test->relation) != 0 ? BLITZDB_CANCELED : BLITZDB_OK;
}

/** Passes the matches of an operand, or its literal value, to `visit`. */
static blitzdb_status evaluate_operand(struct comparison *comparison, const struct bzd_json_term *operand,
                                       bzd_json_match_fn visit) {
    struct evaluation *evaluation = comparison->evaluation;
    if (operand->kind <= BZD_JSON_TERM_ROOT) {
        struct walk walk = {evaluation, operand + operand->span, visit, comparison};
        return follow(&walk, operand + 1,
                      operand->kind == BZD_JSON_TERM_ROOT ? &evaluation->root : comparison->current);
    }
    static const uint8_t kinds[] = {BLITZDB_JSON_STRING, BLITZDB_JSON_INTEGER, BLITZDB_JSON_UNSIGNED,
                                    BLITZDB_JSON_DOUBLE, BLITZDB_JSON_NULL,    BLITZDB_JSON_BOOLEAN,
                                    BLITZDB_JSON_BOOLEAN};
    struct bzd_json_match literal = {.value = {.kind = kinds[operand->kind - BZD_JSON_TERM_STRING]}};
    if (operand->kind == BZD_JSON_TERM_STRING) {
        literal.value.data = (const uint8_t *)operand->text;
        literal.value.size = operand->size;
    } else {
        /* `integer` and `real` share a union, so this also copies a double. */
        literal.value.integer = operand->kind == BZD_JSON_TERM_TRUE ? 1 : operand->integer;
    }
    return visit(comparison, &literal);
}

static blitzdb_status visit_left(void *user, const struct bzd_json_match *match) {
    struct comparison *comparison = user;
    const struct bzd_json_term *test = comparison->test, *right = test + 1 + test[1].span;
    if (right == test + test->span)
        return BLITZDB_CANCELED;
    comparison->left = &match->value;
    return evaluate_operand(comparison, right, visit_right);
}

/** Returns BLITZDB_OK if a condition holds for a value, BLITZDB_NOT_FOUND if it does not, or an error. */
static blitzdb_status check(struct evaluation *evaluation, const struct bzd_json_term *condition,
                            const struct bzd_json_match *current) {
    blitzdb_status status;
    if (condition->kind == BZD_JSON_TERM_TEST) {
        struct comparison comparison = {evaluation, condition, current, NULL};
        status = evaluate_operand(&comparison, condition + 1, visit_left);
        if (--evaluation->work < 0)
            return BLITZDB_TOO_LARGE;
        if (status != BLITZDB_OK && status != BLITZDB_CANCELED)
            return status;
        status = status == BLITZDB_CANCELED ? BLITZDB_OK : BLITZDB_NOT_FOUND;
    } else {
        const blitzdb_status undecided =
            condition->kind == BZD_JSON_TERM_AND ? BLITZDB_OK : BLITZDB_NOT_FOUND;
        const struct bzd_json_term *part = condition + 1;
        for (status = undecided; status == undecided && part < condition + condition->span;
             part += part->span)
            status = check(evaluation, part, current);
    }
    if ((condition->relation & BZD_JSON_NEGATED) == 0 ||
        (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND))
        return status;
    return status == BLITZDB_OK ? BLITZDB_NOT_FOUND : BLITZDB_OK;
}

static blitzdb_status follow_filter(const struct walk *walk, const struct bzd_json_term *filter,
                                    const struct bzd_json_match *at) {
    blitzdb_status status = check(walk->evaluation, filter + 1, at);
    if (status == BLITZDB_OK)
        return follow(walk, filter + filter->span, at);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

/**
 * Converts a negative index, which counts from the end. The result is negative if the index is out of range.
 */
static int64_t resolve(const struct bzd_json_node *array, int64_t index) {
    return index >= 0 ? index : index + (int64_t)bzd_json_length(array);
}

/** Finds the child that a name or an index selects. `out` may be `parent`. */
static inline bool find_child(const struct bzd_json_node *parent, const struct bzd_json_term *selector,
                              size_t *index_out, struct bzd_json_node *out) {
    if (selector->kind == BZD_JSON_TERM_NAME)
        return bzd_json_member(parent, bzd_slice_of(selector->text, selector->size), out);
    int64_t index = resolve(parent, selector->integer);
    *index_out = (size_t)index;
    return index >= 0 && bzd_json_element(parent, (size_t)index, out);
}

static blitzdb_status follow_child(const struct walk *walk, const struct bzd_json_term *selector,
                                   const struct bzd_json_term *next, const struct bzd_json_match *at) {
    struct bzd_json_match child;
    bool is_name = selector->kind == BZD_JSON_TERM_NAME;
    child.parent = at;
    child.name = bzd_slice_of(is_name ? selector->text : NULL, selector->size);
    child.index = 0;
    child.is_missing = !find_child(&at->value, selector, &child.index, &child.value);
    if (!child.is_missing)
        return follow(walk, next, &child);
    if (walk->evaluation->reports_missing && is_name && next == walk->end &&
        at->value.kind == BLITZDB_JSON_OBJECT)
        return walk->visit(walk->user, &child);
    return BLITZDB_OK;
}

/** Continues with `next` for each child that a slice, a wildcard or a filter selects. */
static __attribute__((noinline)) blitzdb_status follow_children(const struct walk *walk,
                                                                const struct bzd_json_term *selector,
                                                                const struct bzd_json_term *next,
                                                                const struct bzd_json_match *at) {
    int64_t start = 0, end = INT64_MAX, stride = 1;
    if (selector->kind == BZD_JSON_TERM_SLICE) {
        if (at->value.kind != BLITZDB_JSON_ARRAY)
            return BLITZDB_OK;
        start = resolve(&at->value, selector->range.start);
        start = start > 0 ? start : 0;
        end = resolve(&at->value, selector->range.end);
        stride = selector->size;
    }
    struct bzd_json_children children;
    struct bzd_json_match child = {.parent = at};
    blitzdb_status status = BLITZDB_OK;
    /* Only an array that is stored in a run (json/format.h) can seek to an index quickly. In any other array,
     * every element is read and the unwanted ones are skipped. */
    const int64_t advance = at->value.run != 0 ? stride : 1;
    for (int64_t index = start; status == BLITZDB_OK && index < end; index += advance) {
        if (index == start || advance > 1)
            bzd_json_children_init(&children, &at->value, (size_t)index);
        if (!bzd_json_next(&children, &child.name, &child.value))
            break;
        if (advance != stride && (index - start) % stride != 0)
            continue;
        child.index = (size_t)index;
        status = selector->kind == BZD_JSON_TERM_FILTER ? follow_filter(walk, selector, &child)
                                                        : follow(walk, next, &child);
    }
    return status;
}

static blitzdb_status follow_selector(const struct walk *walk, const struct bzd_json_term *selector,
                                      const struct bzd_json_term *next, const struct bzd_json_match *at) {
    if (selector->kind <= BZD_JSON_TERM_INDEX)
        return follow_child(walk, selector, next, at);
    if (bzd_json_is_container(&at->value))
        return follow_children(walk, selector, next, at);
    return selector->kind == BZD_JSON_TERM_FILTER ? follow_filter(walk, selector, at) : BLITZDB_OK;
}

/** Charges for reading a value, and returns false if the budget is used up. */
static bool charge(struct evaluation *evaluation, const struct bzd_json_node *value) {
    evaluation->work -= 1 + value->size / BYTES_PER_UNIT;
    return evaluation->work >= 0;
}

/** Applies the steps from `step` on to a value. */
static blitzdb_status follow(const struct walk *walk, const struct bzd_json_term *step,
                             const struct bzd_json_match *at) {
    struct evaluation *evaluation = walk->evaluation;
    if (!charge(evaluation, &at->value) || evaluation->recursion > RECURSION_MAX)
        return BLITZDB_TOO_LARGE;
    if (step == walk->end) {
        evaluation->work -= bzd_json_has_run(&at->value) ? LARGE_VALUE_UNITS : 0;
        evaluation->matches_left -= walk == evaluation->outermost;
        return evaluation->matches_left >= 0 ? walk->visit(walk->user, at) : BLITZDB_TOO_LARGE;
    }
    const struct bzd_json_term *next = step + step->span;
    blitzdb_status status = BLITZDB_OK;
    evaluation->recursion++;
    if (step->kind == BZD_JSON_TERM_UNION) {
        while (status == BLITZDB_OK && ++step < next)
            status =
                charge(evaluation, &at->value) ? follow_selector(walk, step, next, at) : BLITZDB_TOO_LARGE;
    } else if (step->kind != BZD_JSON_TERM_DESCENT) {
        status = follow_selector(walk, step, next, at);
    } else if (bzd_json_is_container(&at->value)) {
        status = follow(walk, next, at);
        if (status == BLITZDB_OK)
            status = follow_children(walk, step, step, at);
    }
    evaluation->recursion--;
    return status;
}

blitzdb_status bzd_json_path_evaluate(const struct bzd_json_path *path, const struct bzd_json_node *root,
                                      unsigned flags, bzd_json_match_fn visit, void *user) {
    const int64_t bytes = path->is_definite ? 0 : document_bytes(root);
    struct evaluation evaluation = {
        .env = path->env,
        .root = {.value = *root},
        .work = path->is_definite ? INT64_MAX : BZD_JSON_PATH_WORK_BASE + BZD_JSON_PATH_WORK_PER_BYTE * bytes,
        .matches_left = BZD_JSON_PATH_MATCHES_BASE + bytes,
        .reports_missing = path->is_definite && (flags & BZD_JSON_PATH_MISSING) != 0};
    const struct bzd_json_term *terms = bzd_json_path_terms(path);
    struct walk walk = {&evaluation, terms + path->term_count, visit, user};
    evaluation.outermost = &walk;
    return follow(&walk, terms, &evaluation.root);
}

static blitzdb_status keep_first(void *value_out, const struct bzd_json_match *match) {
    *(struct bzd_json_node *)value_out = match->value;
    return BLITZDB_CANCELED;
}

blitzdb_status bzd_json_path_first(const struct bzd_json_path *path, const struct bzd_json_node *root,
                                   struct bzd_json_node *value_out) {
    if (!path->is_definite) {
        blitzdb_status status = bzd_json_path_evaluate(path, root, 0, keep_first, value_out);
        return status == BLITZDB_CANCELED ? BLITZDB_OK : status == BLITZDB_OK ? BLITZDB_NOT_FOUND : status;
    }
    if (path->term_count == 0)
        *value_out = *root;
    const struct bzd_json_term *terms = bzd_json_path_terms(path);
    for (uint32_t i = 0; i < path->term_count; i++, root = value_out) {
        size_t index;
        if (!find_child(root, &terms[i], &index, value_out))
            return BLITZDB_NOT_FOUND;
    }
    return BLITZDB_OK;
}
