#include "vector/ivf_probe.h"

#include <math.h>

#include "base/sphere.h"
#include "vector/metric.h"
#include "vector/simd.h"

enum { CANDIDATES_MAX = 1024, ROUND_BLOCKS_MAX = 1024 };

/** Puts an item at the position `at` of a heap, and moves it down until the heap is ordered. */
static void sift_down(struct bzd_query_candidates *heap, size_t at, struct bzd_candidate item) {
    for (size_t child; (child = 2 * at + 1) < heap->count; at = child) {
        child += child + 1 < heap->count && heap->all[child + 1].key < heap->all[child].key;
        if (item.key <= heap->all[child].key)
            break;
        heap->all[at] = heap->all[child];
    }
    heap->all[at] = item;
}

static void make_heap(struct bzd_query_candidates *heap) {
    for (size_t at = heap->count / 2; at-- > 0;)
        sift_down(heap, at, heap->all[at]);
}

static struct bzd_candidate pop(struct bzd_query_candidates *heap) {
    const struct bzd_candidate first = heap->all[0];
    heap->count--;
    sift_down(heap, 0, heap->all[heap->count]);
    return first;
}

static float distance_to(const struct bzd_ivf_probe *probe, const struct bzd_ivf_cell *cell) {
    const struct bzd_estimator *estimator = &probe->estimator;
    const float sum =
        bzd_metric_of_floats(estimator->point, cell->centre, estimator->width, estimator->is_inner);
    return estimator->is_inner ? -sum : sum;
}

/** Returns the distance of the farthest neighbour so far, or infinity while there are fewer than `wanted`. */
static float limit_of(const struct bzd_ivf_probe *probe) {
    return probe->neighbours.count < probe->wanted ? INFINITY : -probe->neighbours.all->key;
}

static void begin_cell(struct bzd_ivf_probe *probe, const struct bzd_ivf_cell *cell) {
    probe->cell = cell;
    probe->at = 0;
    probe->position = probe->blocks + cell->count / BZD_CODE_SLOTS / 2 + 1;
    bzd_estimator_prepare(&probe->estimator, cell->centre, distance_to(probe, cell));
}

static void scan_block(struct bzd_ivf_probe *probe, struct bzd_query_candidates *found) {
    float bounds[BZD_CODE_SLOTS];
    const struct bzd_code_block *block = bzd_ivf_cell_block(probe->cell, probe->estimator.width, probe->at);
    uint64_t slots = bzd_estimator_bound(&probe->estimator, block, limit_of(probe), bounds);
    for (slots &= bzd_ivf_cell_slots(probe->cell, probe->at); slots != 0; slots &= slots - 1) {
        const int slot = __builtin_ctzll(slots);
        found->all[found->count++] =
            (struct bzd_candidate){bounds[slot], probe->position, block->entries[slot]};
    }
    probe->at += BZD_CODE_SLOTS;
    probe->blocks++;
}

static const struct bzd_ivf_cell *cell_of(const struct bzd_ivf_probe *probe,
                                          const struct bzd_candidate *listed) {
    return probe->cells->all[(uintptr_t)listed->entry];
}

/**
 * Builds the heap of cells, ordered by the lower bounds from the directory. A cell's `position` is 0 until
 * next_cell() has replaced its bound with the exact distance.
 */
static void list_cells(struct bzd_ivf_probe *probe) {
    begin_cell(probe, probe->cells->all[0]);
    probe->position = 0;
    while (probe->at < probe->cell->count)
        scan_block(probe, &probe->unscanned);
    for (size_t i = 0; probe->estimator.is_inner && i < probe->unscanned.count; i++)
        probe->unscanned.all[i].key -= probe->spread * cell_of(probe, &probe->unscanned.all[i])->radius;
    make_heap(&probe->unscanned);
    probe->blocks = 0;
}

/** Starts to scan the unscanned cell with the nearest centre. Returns false if none is left. */
static bool next_cell(struct bzd_ivf_probe *probe) {
    struct bzd_query_candidates *heap = &probe->unscanned;
    if (heap->count == 0)
        return false;
    while (heap->all->position == 0) {
        const struct bzd_ivf_cell *cell = cell_of(probe, heap->all);
        const float key = distance_to(probe, cell) - probe->spread * cell->radius;
        sift_down(heap, 0, (struct bzd_candidate){key, 1, heap->all->entry});
    }
    const struct bzd_candidate nearest = pop(heap);
    begin_cell(probe, cell_of(probe, &nearest));
    return true;
}

size_t bzd_ivf_probe_size(const struct bzd_ivf_cells *cells, const blitzdb_field *field, size_t wanted) {
    return sizeof(struct bzd_ivf_probe) + 2 * bzd_point_width(field) * sizeof(float) +
           (cells->all[0]->count + CANDIDATES_MAX + wanted) * sizeof(struct bzd_candidate);
}

struct bzd_ivf_probe *bzd_ivf_probe_begin(void *memory, const struct bzd_ivf_cells *cells,
                                          const blitzdb_field *field, const void *vector, size_t wanted) {
    struct bzd_ivf_probe *probe = memory;
    const size_t width = bzd_point_width(field);
    probe->unscanned.all = (struct bzd_candidate *)(probe + 1);
    probe->candidates.all = probe->unscanned.all + cells->all[0]->count;
    probe->neighbours.all = probe->candidates.all + CANDIDATES_MAX;
    float *point = (float *)(probe->neighbours.all + wanted);
    if (!bzd_point_load(field, vector, point))
        return NULL;
    bzd_point_rotate(point, point + width, width);
    probe->cells = cells;
    probe->metric = field->format;
    probe->wanted = wanted;
    probe->estimator = (struct bzd_estimator){.point = point,
                                              .width = width,
                                              .tables = (uint8_t *)(point + width),
                                              .simd = bzd_simd_best(),
                                              .is_inner = field->format == BLITZDB_METRIC_INNER,
                                              .margin = 1.7F};
    if (probe->estimator.is_inner)
        probe->spread = (float)bzd_sqrt(bzd_metric_of_floats(point, point, width, true) /
                                        (double)bzd_component_count(field));
    list_cells(probe);
    return probe;
}

/**
 * Returns true if the distance to the centre of the current cell is more than `multiple` times the distance
 * to the farthest neighbour. It always returns false for the inner product, because those distances can be
 * negative and their ratio means nothing.
 */
static bool is_beyond(const struct bzd_ivf_probe *probe, float multiple) {
    return !probe->estimator.is_inner && probe->estimator.base > multiple * limit_of(probe);
}

/**
 * Returns true if the remaining cells probably have no neighbours. The constants were tuned on images, word
 * vectors and random data. While the centres are hardly farther away than the neighbours, the order of the
 * cells is a poor guide to where the neighbours are. The search then scans at least a tenth of the cells (a
 * fifth for the inner product), and continues for longer after it has last found a neighbour.
 */
static bool has_converged(const struct bzd_ivf_probe *probe) {
    const size_t cells = probe->cells->all[0]->count;
    if (probe->neighbours.count < probe->wanted || probe->at < probe->cell->count ||
        (!is_beyond(probe, 1.2F) &&
         cells - probe->unscanned.count < cells / (probe->estimator.is_inner ? 5 : 10)))
        return false;
    const float blocks = (float)probe->blocks;
    const float early = is_beyond(probe, 1.5F) ? (blocks - 4) / 1.5F : (blocks - 16) / 2.5F;
    size_t late = 0;
    for (size_t i = 0; i < probe->wanted; i++)
        late += (float)probe->neighbours.all[i].position > early;
    return late <= probe->wanted / 64;
}

bool bzd_ivf_probe_scan(struct bzd_ivf_probe *probe) {
    const uint32_t more = probe->blocks / 3;
    const uint32_t end = probe->blocks + (more < ROUND_BLOCKS_MAX ? more : ROUND_BLOCKS_MAX) + 1;
    const uint32_t begin = probe->blocks;
    if (has_converged(probe))
        return false;
    probe->candidates.count = 0;
    while (probe->candidates.count <= CANDIDATES_MAX - BZD_CODE_SLOTS)
        if (probe->at < probe->cell->count)
            scan_block(probe, &probe->candidates);
        else if (probe->blocks >= end || !next_cell(probe))
            break;
    make_heap(&probe->candidates);
    return probe->blocks > begin;
}

bool bzd_ivf_probe_take(struct bzd_ivf_probe *probe, struct bzd_candidate *candidate_out) {
    if (probe->candidates.count == 0 || probe->candidates.all->key > limit_of(probe))
        return false;
    *candidate_out = pop(&probe->candidates);
    return true;
}

void bzd_ivf_probe_report(struct bzd_ivf_probe *probe, struct bzd_candidate candidate, double distance) {
    struct bzd_query_candidates *neighbours = &probe->neighbours;
    /* Converts the distance to the scale of the bounds: the negated inner product, or for the cosine metric
     * the squared L2 distance between unit vectors. */
    candidate.key = -(float)(probe->metric == BLITZDB_METRIC_INNER    ? distance - 1
                             : probe->metric == BLITZDB_METRIC_COSINE ? 2 * distance
                                                                      : distance);
    if (neighbours->count < probe->wanted) {
        neighbours->all[neighbours->count++] = candidate;
        if (neighbours->count == probe->wanted)
            make_heap(neighbours);
    } else if (candidate.key > neighbours->all->key) {
        sift_down(neighbours, 0, candidate);
    }
}
