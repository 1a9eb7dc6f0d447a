/**
 * @file
 * @brief Searches one version of the cells for the points that are nearest to a query.
 *
 * The search scans the cells in the order of their centres' distances, in rounds. A round collects the
 * *candidates*, which are the points whose lower bound does not exceed the distance of the farthest neighbour
 * so far. The caller takes the candidates in the order of their bounds, applies its filter, and reports their
 * exact distances.
 *
 * The search ends when the most recently scanned cells have contributed almost none of the neighbours. It
 * therefore needs no tuning: it stops early on clustered data, and it scans everything if the data has no
 * structure or few keys match.
 */
#ifndef BZD_IVF_PROBE_H
#define BZD_IVF_PROBE_H

#include "vector/ivf.h"

struct bzd_candidate {
    float key;         /**< the sort key in a heap; the smallest comes first */
    uint32_t position; /**< the number of blocks scanned up to the middle of the point's cell */
    const uint8_t *entry;
};

struct bzd_query_candidates {
    struct bzd_candidate *all;
    size_t count;
};

struct bzd_ivf_probe {
    const struct bzd_ivf_cells *cells;
    struct bzd_estimator estimator;
    uint32_t metric;
    size_t wanted;
    float spread;                           /**< for the inner product, the weight of a cell's radius */
    struct bzd_query_candidates unscanned;  /**< a heap of cells */
    struct bzd_query_candidates candidates; /**< a heap of points */
    struct bzd_query_candidates neighbours; /**< a heap of the nearest points, with the farthest first */
    const struct bzd_ivf_cell *cell;        /**< the cell that is being scanned */
    uint32_t at;                            /**< the next point of that cell */
    uint32_t position;                      /**< the `position` of the candidates from that cell */
    uint32_t blocks;                        /**< the number of scanned blocks */
};

/** Returns the size of the memory that a search needs. */
size_t bzd_ivf_probe_size(const struct bzd_ivf_cells *cells, const blitzdb_field *field, size_t wanted);
/**
 * Starts a search for `wanted` neighbours, in zeroed memory whose size bzd_ivf_probe_size() has returned.
 * Returns NULL if the vector is irregular (rotation.h).
 */
struct bzd_ivf_probe *bzd_ivf_probe_begin(void *memory, const struct bzd_ivf_cells *cells,
                                          const blitzdb_field *field, const void *vector, size_t wanted);

/** Scans the next round. Returns false if the search has ended. */
bool bzd_ivf_probe_scan(struct bzd_ivf_probe *probe);
/** Takes the next candidate of the round. Returns false if there is none. */
bool bzd_ivf_probe_take(struct bzd_ivf_probe *probe, struct bzd_candidate *candidate_out);
/** Reports the exact distance of a candidate that matches. */
void bzd_ivf_probe_report(struct bzd_ivf_probe *probe, struct bzd_candidate candidate, double distance);

#endif
