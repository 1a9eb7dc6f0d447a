#include "query/nearest.h"

#include "query/top_n.h"
#include "vector/ivf_probe.h"

enum {
    EXACT_KEYS = 1024,   /**< with up to this many keys, the search is always exact */
    BREADTH_MIN = 16,    /**< an approximate search keeps at least this many neighbours */
    BLOCKS_PER_STEP = 4, /**< scanning this many blocks counts as examining one key */
    SHORT_BATCH = 16,
};

struct nearest {
    struct bzd_index_scan scan;
    const struct bzd_field_distance *measure;
    struct bzd_top_n top;
    struct bzd_ivf_probe *probe;                   /**< NULL in an exact search */
    struct bzd_candidate taken[BZD_KEY_BATCH_MAX]; /**< the candidate of each key of the batch */
};

static bool take_nearest(void *user, struct bzd_key_batch *batch, uint64_t keys) {
    struct nearest *nearest = user;
    double distances[BZD_KEY_BATCH_MAX];
    for (keys = bzd_field_distance_of_keys(nearest->measure, batch, keys, distances); keys != 0;) {
        unsigned i = bzd_key_batch_next(&keys);
        if (nearest->probe != NULL)
            bzd_ivf_probe_report(nearest->probe, nearest->taken[i], distances[i]);
        if (nearest->top.last != NULL && distances[i] > nearest->top.last->data->real)
            continue;
        struct bzd_top_n_row *row = bzd_top_n_prepare(&nearest->top, batch->pairs[i].entry);
        if (row == NULL)
            return false;
        row->data[0] = blitzdb_datum_real(distances[i]);
        bzd_top_n_offer(&nearest->top);
    }
    return true;
}

/** Counts work against the query's `effort` and its time limit. Returns false if the query has failed. */
static bool examine(struct bzd_index_scan *scan, uint64_t count) {
    const uint64_t effort = scan->execution->query.effort;
    scan->examined += count;
    if (effort != 0 && scan->examined > effort)
        bzd_execution_fail_over_budget(scan->execution);
    return bzd_execution_step(scan->execution, count);
}

/**
 * Checks the first `count` candidates, and computes the distances of those that have not expired and match
 * the filter. Returns the number of such matches.
 */
static unsigned check_taken(struct nearest *nearest, unsigned count) {
    struct bzd_key_batch batch;
    batch.execution = nearest->scan.execution;
    batch.coded = NULL;
    batch.loaded = batch.started = 0;
    batch.filled = count;
    uint64_t keys = 0;
    for (unsigned i = 0; i < count; i++) {
        batch.pairs[i] = (struct bzd_pair){0, nearest->taken[i].entry};
        keys |= (uint64_t)bzd_view_is_live(&batch.execution->view, batch.pairs[i].entry, NULL) << i;
    }
    keys = examine(&nearest->scan, count) ? bzd_plan_select(nearest->scan.root, &batch, keys) : 0;
    return keys != 0 && take_nearest(nearest, &batch, keys) ? (unsigned)__builtin_popcountll(keys) : 0;
}

/** Probes the cells. Returns false if it gives up, because the exact search would have examined fewer keys.
 */
static bool probe_cells(struct nearest *nearest) {
    struct bzd_index_scan *scan = &nearest->scan;
    struct bzd_ivf_probe *probe = nearest->probe;
    unsigned most = SHORT_BATCH;
    for (uint32_t steps = 0;
         bzd_ivf_probe_scan(probe) && examine(scan, probe->blocks / BLOCKS_PER_STEP - steps);) {
        steps = probe->blocks / BLOCKS_PER_STEP;
        if (scan->examined > scan->root->cost)
            return false;
        for (;;) {
            unsigned count = 0;
            while (count < most && bzd_ivf_probe_take(probe, &nearest->taken[count]))
                count++;
            if (count == 0)
                break;
            /* Short batches compute the fewest unneeded distances, but long batches are faster if the filter
             * rejects most keys. */
            most = check_taken(nearest, count) * 4 < count ? BZD_KEY_BATCH_MAX : SHORT_BATCH;
        }
    }
    return true;
}

/** Computes the distances of the irregular vectors, which are in no cell (index/vectors.h). */
static void check_irregular(struct nearest *nearest) {
    const struct bzd_pairs *tree = bzd_execution_tree(nearest->scan.execution, nearest->measure->field);
    const uint64_t count = bzd_pairs_rank(tree, 1);
    for (uint64_t rank = 0; rank < count && nearest->scan.execution->status == BLITZDB_OK; rank++) {
        const struct bzd_pair_run run = bzd_pairs_run(tree, rank);
        nearest->taken->entry = run.pairs[rank - run.rank].entry;
        check_taken(nearest, 1);
    }
}

/**
 * Starts an approximate search, or returns NULL if the exact search is required or is about as fast. If a
 * filter matches m of n keys, the exact search computes m distances, and the approximate search checks about
 * k * n / m candidates to find k. The approximate search is therefore used only if m^2 exceeds 4 * k * n.
 */
static struct bzd_ivf_probe *begin_probe(const struct nearest *nearest) {
    struct bzd_execution *execution = nearest->scan.execution;
    const blitzdb_query *query = &execution->query;
    const struct bzd_field *field = nearest->measure->field;
    const struct bzd_ivf_cells *cells = execution->view.cells[field - execution->view.fields];
    const uint64_t all = execution->key_count, cost = nearest->scan.root->cost;
    const uint64_t keys = cost < all ? cost : all;
    const double *weights = execution->view.declared->weights;
    uint64_t wanted = query->breadth == 0 && weights != NULL
                          ? (uint32_t)weights[field - execution->view.fields]
                          : query->breadth;
    wanted = wanted > BREADTH_MIN ? wanted : BREADTH_MIN;
    wanted = query->nearest > wanted ? query->nearest : wanted;
    if (cells == NULL || query->keys != NULL || (query->flags & BLITZDB_QUERY_EXACT) != 0 ||
        keys <= EXACT_KEYS || keys / 4 / wanted <= all / keys)
        return NULL;
    void *memory = bzd_execution_alloc(execution, 1, bzd_ivf_probe_size(cells, &field->is, (size_t)wanted));
    return memory != NULL ? bzd_ivf_probe_begin(memory, cells, &field->is, query->near.data, (size_t)wanted)
                          : NULL;
}

void bzd_nearest_scan(const struct bzd_index_scan *outer, const struct bzd_field_distance *measure) {
    static const struct bzd_sort_key ascending = {.order = 1};
    struct bzd_execution *execution = outer->execution;
    struct nearest nearest = {
        .scan = {.execution = execution, .root = outer->root, .take = take_nearest, .user = &nearest},
        .measure = measure,
        .top = {.execution = execution,
                .sort_keys = &ascending,
                .sort_key_count = 1,
                .wanted = execution->query.nearest}};
    nearest.probe = begin_probe(&nearest);
    const bool is_probed = nearest.probe != NULL && probe_cells(&nearest);
    nearest.probe = NULL;
    if (is_probed) {
        check_irregular(&nearest);
    } else if (execution->status == BLITZDB_OK) {
        (void)bzd_top_n_finish(&nearest.top); /* This discards what a probe has found. */
        bzd_index_scan(&nearest.scan, NULL);
    }
    struct bzd_key_batch one = {.execution = execution};
    const size_t count = bzd_top_n_finish(&nearest.top);
    for (size_t i = 0; i < count && bzd_execution_step(execution, 1); i++) {
        one.pairs->entry = nearest.top.rows[i]->subject;
        one.loaded = 0;
        if (!outer->take(outer->user, &one, 1))
            return;
    }
}
