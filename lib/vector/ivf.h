/**
 * @file
 * @brief An inverted file (IVF): the points of a vector field, each in the cell whose centre was nearest when
 * the point was added.
 *
 * A *point* is a rotated vector (rotation.h), and a *cell* is a cluster of points. Cells are numbered from 1,
 * and their numbers do not change. Cell 0 is the *directory*: its points are the centres of the other cells,
 * so the nearest centres are found in the same way as the nearest vectors.
 *
 * There is no training phase. training.h replaces one cell at a time, in small steps.
 *
 * A version of the cells that has several references never changes, so a thread that has retained it can
 * search it without a lock. All other operations, including retaining and releasing, must be called by one
 * thread at a time. After a function has failed for lack of memory, the inverted file can only be destroyed.
 */
#ifndef BZD_IVF_H
#define BZD_IVF_H

#include "vector/ivf_cell.h"
#include "vector/rotation.h"

/** One version of the cells. */
struct bzd_ivf_cells {
    uint32_t owners;
    uint32_t capacity;
    struct bzd_ivf_cell *all[]; /**< The cells are indexed by number. An unused number has NULL. */
};

/** The progress of replacing a cell (see training.h). Only training.c changes it. */
struct bzd_training {
    uint32_t cell;     /**< the number of the cell, or 0 */
    uint32_t position; /**< the next point to use for computing the new centres */
    uint32_t seen[2];  /**< the number of points that each new centre is the mean of */
    bool is_draining;  /**< the cell receives no more points, and its points are moving to other cells */
    uint32_t turn;     /**< the last cell that the round-robin check has visited */
};

struct bzd_ivf {
    const blitzdb_field *field;
    struct bzd_ivf_space space;
    struct bzd_ivf_cells *cells;
    uint64_t count;  /**< the number of points */
    uint32_t recent; /**< the cell that was last changed */
    struct bzd_training training;
    /* Each of these arrays has the width of a point. */
    float *point; /**< the input of bzd_ivf_add() */
    float *spare;
    float *means[2];  /**< the new centres that training is computing, not rotated yet */
    void *vectors[2]; /**< two buffers for a vector of the field, for the caller's use */
};

/** Creates an empty inverted file for a field, which is borrowed. Returns NULL if memory runs out. */
struct bzd_ivf *bzd_ivf_create(const blitzdb_env *env, const blitzdb_field *field);
void bzd_ivf_destroy(struct bzd_ivf *ivf);

/** Adds an entry, whose vector bzd_point_load() has put into `ivf->point`. Returns the number of its cell, or
 * 0 if memory runs out. */
uint32_t bzd_ivf_add(struct bzd_ivf *ivf, const uint8_t *entry);
/** Works like bzd_ivf_cell_replace() on the cell that has this number. */
bool bzd_ivf_replace(struct bzd_ivf *ivf, uint32_t number, const uint8_t *entry, const uint8_t *replacement);

/** Adds an empty cell whose centre is a rotated point. Returns false if memory runs out. */
bool bzd_ivf_open_cell(struct bzd_ivf *ivf, const float *centre);
/** Removes an empty cell, which must not be the only cell. */
bool bzd_ivf_close_cell(struct bzd_ivf *ivf, uint32_t number);

/** Returns the number of the cell whose centre is the point `at` of the directory. */
static inline uint32_t bzd_ivf_cells_listed(const struct bzd_ivf_cells *cells, size_t width, uint32_t at) {
    return (uint32_t)(uintptr_t)bzd_ivf_cell_entry(cells->all[0], width, at);
}

/** Returns a new reference to the current version of the cells, or NULL if `ivf` is NULL or has no points. */
static inline struct bzd_ivf_cells *bzd_ivf_retain(const struct bzd_ivf *ivf) {
    if (ivf == NULL || ivf->count == 0)
        return NULL;
    ivf->cells->owners++;
    return ivf->cells;
}

/**
 * Drops a reference to a version of the cells, and frees the version if no reference is left. `cells` may be
 * NULL.
 */
void bzd_ivf_cells_release(struct bzd_ivf_cells *cells, const blitzdb_env *env);

#endif
