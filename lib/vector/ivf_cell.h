/**
 * @file
 * @brief A cell: a centre, and the codes of the points near it, in one copy-on-write allocation.
 *
 * A cell with several references never changes, so it can be read without a lock. Everything else, including
 * releasing, must be done by one thread at a time. A function that changes a cell may move it. It returns
 * false if memory runs out, and the cell is then unchanged.
 */
#ifndef BZD_IVF_CELL_H
#define BZD_IVF_CELL_H

#include <blitzdb/env.h>

#include "vector/code_block.h"

/** The allocator, the point width and the memory usage that all cells of a field share. */
struct bzd_ivf_space {
    const blitzdb_env *env;
    size_t width;
    uint64_t
        bytes; /**< the memory of the current version; old versions that only views own are not counted */
};

struct bzd_ivf_cell {
    uint32_t owners;
    uint32_t count;
    uint32_t capacity; /**< a multiple of BZD_CODE_SLOTS */
    uint32_t added;    /**< the number of points that the cell has ever received */
    float radius;      /**< the length of its longest residual */
    float *centre;     /**< aligned to a cache line, and followed by the blocks */
};

/** Returns the block that contains the point `at`. */
static inline struct bzd_code_block *bzd_ivf_cell_block(const struct bzd_ivf_cell *cell, size_t width,
                                                        uint32_t at) {
    return (void *)((uint8_t *)(cell->centre + width) + at / BZD_CODE_SLOTS * bzd_code_block_size(width));
}

static inline const uint8_t *bzd_ivf_cell_entry(const struct bzd_ivf_cell *cell, size_t width, uint32_t at) {
    return bzd_ivf_cell_block(cell, width, at)->entries[at % BZD_CODE_SLOTS];
}

/** Returns a bit for each used slot of the block that begins with the point `at`. */
static inline uint64_t bzd_ivf_cell_slots(const struct bzd_ivf_cell *cell, uint32_t at) {
    return cell->count - at < BZD_CODE_SLOTS ? ((uint64_t)1 << (cell->count - at)) - 1 : UINT64_MAX;
}

/** Creates an empty cell, or returns NULL. */
struct bzd_ivf_cell *bzd_ivf_cell_create(struct bzd_ivf_space *space, const float *centre);
/** Drops a reference to a cell, and frees the cell if no reference is left. `cell` may be NULL. */
void bzd_ivf_cell_release(struct bzd_ivf_cell *cell, const blitzdb_env *env);
/** Releases a cell that is removed from the current version, and subtracts its size from the memory usage. */
void bzd_ivf_cell_discard(struct bzd_ivf_cell *cell, struct bzd_ivf_space *space);

bool bzd_ivf_cell_add(struct bzd_ivf_cell **cell, struct bzd_ivf_space *space, const uint8_t *entry,
                      const float *point);
/**
 * Replaces `entry`, which must be in the cell, with the entry `replacement`, and keeps its point. If
 * `replacement` is NULL, it removes the point.
 */
bool bzd_ivf_cell_replace(struct bzd_ivf_cell **cell, struct bzd_ivf_space *space, const uint8_t *entry,
                          const uint8_t *replacement);

#endif
