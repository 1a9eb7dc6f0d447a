#include "query/index_scan.h"

/** A range of a tree that has not been scanned yet. */
struct span {
    const struct bzd_pairs *tree;
    const struct bzd_field *field; /* the field of the tree; NULL for a tree of keys */
    const struct bzd_plan *test;   /* the predicate whose candidates these are, or NULL */
    uint64_t rank;
    uint64_t count;
    struct bzd_pair_run run;
};

static inline const struct bzd_pair *go_to(struct span *span, uint64_t rank) {
    if (rank - span->run.rank >= span->run.count)
        span->run = bzd_pairs_run(span->tree, rank);
    return span->run.pairs + (rank - span->run.rank);
}

static void fill(struct span *span, bool is_descending, struct bzd_pair *to, unsigned count) {
    while (count > 0) {
        const struct bzd_pair *from = go_to(span, is_descending ? span->rank + span->count - 1 : span->rank);
        const unsigned there = is_descending ? 1 : (unsigned)(span->run.pairs + span->run.count - from);
        const unsigned taken = there < count ? there : count;
        memcpy(to, from, taken * sizeof *to);
        to += taken;
        count -= taken;
        span->count -= taken;
        span->rank += is_descending ? 0 : taken;
    }
}

/**
 * Returns the subset of `keys` whose key and field have not expired. For that subset, the sort codes in the
 * index can be used without reading the entries.
 */
static uint64_t select_live(const struct span *span, struct bzd_key_batch *batch, uint64_t keys) {
    uint64_t live = 0;
    if (batch->execution->view.due_count > BZD_VIEW_FILTERED_MAX)
        bzd_key_batch_load(batch, keys, true);
    while (keys != 0) {
        unsigned i = bzd_key_batch_next(&keys);
        live |= (uint64_t)bzd_view_is_live(&batch->execution->view, batch->pairs[i].entry, span->field) << i;
    }
    return live;
}

static uint64_t select_keys(struct bzd_index_scan *scan, const struct span *span, struct bzd_key_batch *batch,
                            uint64_t keys) {
    if (scan->execution->view.due_count > 0)
        keys = select_live(span, batch, keys);
    if (scan->order != NULL)
        keys = bzd_key_batch_with_field(batch, keys, scan->order) ^ (scan->is_at_absent ? keys : 0);
    keys = span->test != NULL ? bzd_plan_recheck(scan->root, span->test, batch, keys)
                              : bzd_plan_select(scan->root, batch, keys);
    return scan->seen != NULL ? bzd_lookup_table_add_keys(scan->seen, batch, keys) : keys;
}

unsigned bzd_index_scan_next_count(const struct bzd_index_scan *scan, uint64_t left) {
    const uint64_t effort = scan->execution->query.effort;
    uint64_t most = scan->is_short ? BZD_KEY_BATCH_MAX / 4 : BZD_KEY_BATCH_MAX;
    if (effort != 0 && effort - scan->examined < most)
        most = effort - scan->examined;
    return (unsigned)(left < most ? left : most);
}

/** Scans one range. This function and those below return false when the whole scan must end. */
static bool scan_range(struct bzd_index_scan *scan, struct span *span) {
    struct bzd_execution *execution = scan->execution;
    struct bzd_key_batch batch;
    batch.execution = execution;
    batch.started = 0;
    batch.coded = span->field != NULL && bzd_has_one_pair(&execution->view, span->field) ? span->field : NULL;
    batch.filled = 0;
    for (uint64_t left = span->count; left > 0;) {
        scan->has_given_up = scan->examined_max != 0 && scan->examined > scan->examined_max;
        if (scan->has_given_up)
            return false;
        const unsigned count = bzd_index_scan_next_count(scan, left);
        if (count == 0)
            return bzd_execution_fail_over_budget(execution);
        scan->examined += count;
        left -= count;
        const unsigned filled = count + (scan->is_short ? 0 : bzd_index_scan_next_count(scan, left));
        scan->is_short = false;
        fill(span, scan->is_descending, batch.pairs + batch.filled, filled - batch.filled);
        batch.filled = filled;
        batch.loaded = 0;
        const uint64_t keys = select_keys(scan, span, &batch, bzd_key_batch_first(count));
        if (!bzd_execution_step(execution, count) || (keys != 0 && !scan->take(scan->user, &batch, keys)))
            return false;
        batch.filled -= count;
        memmove(batch.pairs, batch.pairs + count, batch.filled * sizeof *batch.pairs);
    }
    return true;
}

static bool scan_tree(struct bzd_index_scan *scan, const struct bzd_pairs *tree,
                      const struct bzd_field *field) {
    return scan_range(scan, &(struct span){.tree = tree, .field = field, .count = bzd_pairs_count(tree)});
}

static void scan_all(struct bzd_index_scan *scan) {
    if (scan_tree(scan, scan->execution->view.keys[0], NULL))
        scan_tree(scan, scan->execution->view.keys[1], NULL);
}

static bool scan_predicate(struct bzd_index_scan *scan, const struct bzd_plan *test) {
    struct span span = {.tree = bzd_execution_tree(scan->execution, test->field),
                        .field = test->field,
                        .test = test,
                        .run = test->first,
                        .rank = test->first.rank,
                        .count = test->cost};
    if (test->cover == NULL)
        return scan_range(scan, &span);
    for (unsigned i = 0; i < BZD_COVER_SQUARES_MAX; i++) {
        span.rank = test->cover->ranges[i].rank;
        span.count = test->cover->ranges[i].count;
        if (!scan_range(scan, &span))
            return false;
    }
    return true;
}

static __attribute__((noinline)) bool scan_candidates(struct bzd_index_scan *scan,
                                                      const struct bzd_plan *of) {
    while (of->cheapest != NULL)
        of = of->cheapest;
    if (of->field != NULL)
        return scan_predicate(scan, of);
    for (size_t i = 0; i < of->part_count; i++)
        if (!scan_candidates(scan, &of->parts[i]))
            return false;
    return true;
}

static bool has_all_keys(const struct bzd_execution *execution, const struct bzd_field *field) {
    return bzd_has_one_pair(&execution->view, field) && execution->view.due_count == 0 &&
           bzd_pairs_count(bzd_execution_tree(execution, field)) == execution->key_count;
}

void bzd_index_scan(struct bzd_index_scan *scan, const struct bzd_field *useful) {
    struct bzd_lookup_table seen = {0};
    if (scan->root->is_listed) {
        const struct bzd_listed_keys *listed = &scan->execution->listed;
        scan->seen = &seen;
        scan_range(scan, &(struct span){.count = listed->found_count,
                                        .run = {listed->found, 0, listed->found_count}});
    } else if (scan->root->has_text) {
        scan->execution->text->scan(scan);
    } else if (scan->root->cost <= scan->execution->key_count) {
        scan->seen = scan->root->has_duplicates ? &seen : NULL;
        scan_candidates(scan, scan->root);
    } else if (useful != NULL && has_all_keys(scan->execution, useful)) {
        scan_tree(scan, bzd_execution_tree(scan->execution, useful), useful);
    } else {
        scan_all(scan);
    }
    scan->seen = NULL;
}

static bool count_keys(void *count, struct bzd_key_batch *batch, uint64_t keys) {
    (void)batch;
    *(uint64_t *)count += (uint64_t)__builtin_popcountll(keys);
    return true;
}

/** Counts the matches among the `due_count` keys that have the earliest expiry times. */
static uint64_t count_due(const struct bzd_index_scan *outer, uint64_t due_count) {
    uint64_t count = 0;
    scan_range(&(struct bzd_index_scan){outer->execution, outer->root, count_keys, .user = &count},
               &(struct span){.tree = outer->execution->view.deadlines, .count = due_count});
    return count;
}

uint64_t bzd_index_scan_count(const struct bzd_index_scan *scan) {
    struct bzd_view *view = &scan->execution->view;
    const uint64_t stored = scan->root->count, due_count = view->due_count;
    const int64_t now_ms = view->now_ms;
    if (due_count == 0 || stored == BZD_UNKNOWN)
        return stored;
    if (due_count > scan->root->cost / 2)
        return BZD_UNKNOWN;
    /* The plan's count includes the *due* keys, whose own expiry time or that of a field has passed. To
     * correct the count, the due keys are tested twice: once ignoring expiry, and once at the current time. A
     * plan that matches all keys or none skips the first test, because an OPTIONAL could cache the words of
     * expired fields during that test. */
    uint64_t not_due = stored == 0 ? 0 : stored - due_count;
    if (stored != 0 && stored != scan->execution->key_count) {
        view->due_count = 0;
        view->now_ms = 0;
        not_due = stored - count_due(scan, due_count);
        view->due_count = due_count;
        view->now_ms = now_ms;
    }
    return not_due + count_due(scan, due_count);
}

/**
 * Returns a predicate on `field` that every match must satisfy, or NULL. The function is not inlined, because
 * inlining the recursion would only add code.
 */
static __attribute__((noinline)) const struct bzd_plan *test_of(const struct bzd_plan *whole,
                                                                const struct bzd_field *field) {
    const struct bzd_plan *test = whole->field == field ? whole : NULL;
    for (size_t i = 0; test == NULL && bzd_plan_is_and(whole) && i < whole->part_count; i++)
        test = test_of(&whole->parts[i], field);
    return test;
}

/**
 * Returns true if many values have the same first four bytes as the median value, as URLs do. Their sort
 * codes then give no useful order.
 */
static bool has_common_prefix(const struct bzd_pairs *tree) {
    const uint64_t count = bzd_pairs_count(tree);
    if (count == 0)
        return false;
    const struct bzd_pair_run run = bzd_pairs_run(tree, count / 2);
    const uint64_t last = run.pairs[count / 2 - run.rank].code | UINT32_MAX;
    return bzd_pairs_rank(tree, last) - bzd_pairs_rank(tree, last - UINT32_MAX) > count / 3;
}

bool bzd_index_scan_has_order(const struct bzd_index_scan *scan, const struct bzd_field *field,
                              uint64_t wanted) {
    /*
     * The estimate assumes that the candidates are spread evenly over the order. The margin allows for the
     * case that they are all at the end of the order.
     */
    enum { MARGIN = 4 };
    if (scan->root->is_listed || !bzd_has_one_pair(&scan->execution->view, field) ||
        field->is.kind == BLITZDB_FIELD_POINT)
        return false;
    const struct bzd_plan *test = test_of(scan->root, field);
    if (test == NULL && field->is.kind == BLITZDB_FIELD_WORD &&
        has_common_prefix(bzd_execution_tree(scan->execution, field)))
        return false;
    const uint64_t all = scan->execution->key_count;
    const uint64_t cost = scan->root->cost;
    return (test != NULL ? test->cost : all) <= cost || (cost > 0 && wanted < cost / (all / cost) / MARGIN);
}

bool bzd_index_scan_in_order(struct bzd_index_scan *scan, const struct bzd_field *field, bool is_descending) {
    const struct bzd_execution *execution = scan->execution;
    const struct bzd_plan *test = test_of(scan->root, field);
    scan->order = field;
    scan->is_descending = is_descending;
    scan->examined_max = scan->root->cost < execution->key_count ? scan->root->cost : 0;
    if (test != NULL) {
        scan_candidates(scan, test);
    } else if (scan_tree(scan, bzd_execution_tree(execution, field), field) &&
               !has_all_keys(execution, field)) {
        scan->is_at_absent = true;
        scan_all(scan);
    }
    scan->order = NULL;
    scan->examined_max = 0;
    scan->is_descending = scan->is_at_absent = false;
    return !scan->has_given_up;
}
