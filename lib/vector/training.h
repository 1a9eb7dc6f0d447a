/**
 * @file
 * @brief Keeps the cells of an inverted file fitted to the data, with a little work at each write.
 *
 * Training replaces one cell at a time. A cell that is too large is split in two, and a nearly empty cell is
 * removed. A cell gets a new centre if many points have left it since its centre was computed. First, one
 * pass over the cell's points computes the new centres. Then each point moves to the nearest of all centres.
 * The cell can be searched throughout.
 */
#ifndef BZD_TRAINING_H
#define BZD_TRAINING_H

#include "vector/ivf.h"

/** The callbacks of the index that owns the entries. */
struct bzd_training_host {
    /** Returns the vector with which an entry was added. A result of NULL is treated as a lack of memory. */
    const void *(*read)(struct bzd_training_host *host, const uint8_t *entry);
    /** Reports that an entry has moved to another cell. Returns false if memory runs out. */
    bool (*move)(struct bzd_training_host *host, const uint8_t *entry, uint32_t from, uint32_t to);
};

/**
 * Does the amortized share of training for one added or removed point, which reads at most a few vectors.
 * Returns false if memory runs out.
 */
bool bzd_training_step(struct bzd_ivf *ivf, struct bzd_training_host *host);

#endif
