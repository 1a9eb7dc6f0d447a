#include "json/unchanged.h"

#include "pages/shared_runs.h"
#include "json/traversal.h"

enum {
    FIRST_WIDTH = 64, /* the number of children per container that a search for a run reads at first */
    /* The work limit of all searches, in values and rows; the value's length is added to it. */
    STEPS_MIN = 4096,
};

struct run_search {
    const struct bzd_json_node *root, *value;
    uint64_t own_run;  /**< the run of the value if that is an array or an object, and otherwise 0 */
    uint64_t last_run; /**< No row of the old version refers to a later run. */
    uint64_t run;      /**< the run that was searched last */
    int64_t steps_left;
    size_t width;                     /**< the number of children of each container that are searched */
    bool has_skipped;                 /**< some container has more than `width` children */
    struct bzd_json_common_ends ends; /**< `head` is SIZE_MAX until a changed child has been found. */
};

/**
 * Returns true if `node` or a descendant refers to `search->run`. The value that is being checked is skipped.
 */
static bool refers_to_run(struct run_search *search, const struct bzd_json_node *node) {
    struct bzd_json_children children;
    struct bzd_json_node child;
    if (--search->steps_left < 0 || node->data == search->value->data)
        return false;
    if (bzd_json_has_run(node) && node->run == search->run)
        return true;
    bzd_json_children_init(&children, node, 0);
    for (size_t i = 0; search->steps_left > 0 && bzd_json_next(&children, NULL, &child); i++) {
        if (i == search->width) {
            search->has_skipped = true;
            break;
        }
        if (refers_to_run(search, &child))
            return true;
    }
    return false;
}

/**
 * Returns true if `search->run` is found outside the value. The search reads only the first `width` children
 * of each container, and is repeated with a growing width. One long container therefore cannot use up the
 * work limit before the other containers have been tried.
 */
static bool is_elsewhere(struct run_search *search) {
    for (search->width = FIRST_WIDTH;; search->width *= 4) {
        search->has_skipped = false;
        if (refers_to_run(search, search->root))
            return true;
        if (!search->has_skipped)
            return false;
    }
}

/** The rows of one version that lie between two ranges of shared pages. */
struct row_gap {
    const struct bzd_tree *tree;
    uint64_t begin, end;
    uint64_t children_begin, children_end; /**< the ranks of the value's children in this version */
};

/** Returns the run of a row. The name index of an object counts as a part of the object's run. */
static uint64_t run_at(const struct bzd_tree *tree, uint64_t rank) {
    struct bzd_json_row row = {0};
    (void)bzd_json_row_at(tree, rank, 0, &row);
    return row.run & ~(uint64_t)1;
}

/** Shortens the common ends of the value, so that they exclude the child whose row has the rank `rank`. */
static void exclude_child(struct bzd_json_common_ends *ends, const struct row_gap *gap, uint64_t rank) {
    const uint64_t before = rank - gap->children_begin, after = gap->children_end - 1 - rank;
    ends->head = before < ends->head ? before : ends->head;
    ends->tail = after < ends->tail ? after : ends->tail;
}

/**
 * Returns true if no row of a gap can belong to the value, apart from the rows of the value's direct
 * children. Those children are excluded from `search->ends`. Run 0 holds the root, so it is never one of the
 * value's runs.
 */
static bool misses_value(struct run_search *search, const struct row_gap *gap) {
    for (uint64_t rank = gap->begin; rank < gap->end; rank++) {
        const uint64_t run = run_at(gap->tree, rank);
        if (run > search->last_run)
            break;
        const bool is_own = run == search->own_run && run != 0;
        const bool is_known = run == search->run || run == 0 || is_own;
        if (is_own && rank >= gap->children_begin && rank < gap->children_end)
            exclude_child(&search->ends, gap, rank);
        search->run = run;
        if (--search->steps_left < 0 || (!is_known && !is_elsewhere(search)))
            return false;
    }
    return true;
}

/** Removes the rows that are equal in both versions from one end of their gaps. */
static void trim_gaps(struct row_gap gaps[2], bool backwards) {
    struct bzd_place places[2];
    for (bool is_first = true; gaps[0].begin < gaps[0].end && gaps[1].begin < gaps[1].end; is_first = false) {
        for (unsigned i = 0; i < 2; i++)
            if (is_first)
                bzd_place_at_rank(&places[i], gaps[i].tree, backwards ? gaps[i].end - 1 : gaps[i].begin);
            else
                (void)bzd_place_step(&places[i], backwards);
        const struct bzd_slice was = bzd_place_item(&places[0]), is = bzd_place_item(&places[1]);
        if (was.data != is.data && !bzd_slice_equal(was, is))
            return;
        for (unsigned i = 0; i < 2; i++) {
            gaps[i].begin += !backwards;
            gaps[i].end -= backwards;
        }
    }
}

static blitzdb_status stop_at_run(void *user, struct bzd_slice name, const struct bzd_json_node *node) {
    (void)user;
    (void)name;
    return bzd_json_has_run(node) ? BLITZDB_CANCELED : BLITZDB_OK;
}

bool bzd_json_is_unchanged(const struct bzd_json_node *old_root, const struct bzd_json_node *before,
                           const struct bzd_json_node *after, const blitzdb_env *env,
                           struct bzd_json_common_ends *ends_out) {
    if (bzd_json_walk(before, stop_at_run, NULL) != BLITZDB_CANCELED ||
        !bzd_slice_equal(bzd_json_bytes(before), bzd_json_bytes(after)))
        return false;
    const struct bzd_heap *heap = before->tree->home.heap;
    const struct bzd_shared_run end = {(uint32_t)bzd_tree_count(heap, before->tree->root),
                                       (uint32_t)bzd_tree_count(heap, after->tree->root), .count = 0};
    struct run_search search = {.root = old_root,
                                .value = before,
                                .own_run = bzd_json_is_container(before) ? before->run : 0,
                                .last_run = run_at(before->tree, end.old_rank - 1),
                                .steps_left = STEPS_MIN + (int64_t)bzd_json_length(before),
                                .ends = {SIZE_MAX, SIZE_MAX}};
    struct row_gap gaps[2] = {{.tree = before->tree}, {.tree = after->tree}};
    for (struct row_gap *gap = gaps; gap < gaps + 2; gap++) {
        gap->children_begin = bzd_json_rank(gap->tree, search.own_run, BZD_JSON_ELEMENT);
        gap->children_end = bzd_json_rank(gap->tree, search.own_run + 1, 0);
    }
    struct bzd_buffer shared_runs = {.env = env};
    bool is_unchanged = bzd_shared_runs_find(before->tree, after->tree, &shared_runs) == BLITZDB_OK &&
                        bzd_buffer_append(&shared_runs, &end, sizeof end) == BLITZDB_OK;
    for (size_t at = 0; is_unchanged && at < shared_runs.size; at += sizeof end) {
        const struct bzd_shared_run *shared = (const void *)(shared_runs.data + at);
        gaps[0].end = shared->old_rank;
        gaps[1].end = shared->new_rank;
        trim_gaps(gaps, false);
        trim_gaps(gaps, true);
        is_unchanged = misses_value(&search, &gaps[0]) && misses_value(&search, &gaps[1]);
        gaps[0].begin = shared->old_rank + shared->count;
        gaps[1].begin = shared->new_rank + shared->count;
    }
    bzd_buffer_deinit(&shared_runs);
    if (!is_unchanged || search.ends.head == SIZE_MAX)
        return is_unchanged;
    *ends_out = search.ends;
    return false;
}
