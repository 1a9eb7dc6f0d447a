/**
 * @file
 * @brief Keeps the cells of an inverted file fitted to the data, with a little work at each write.
 *
 * One cell at a time is replaced: it is split in two if it is too large, gets a new centre if most of its
 * points were added after its centre was computed, and is removed if it is nearly empty. First one pass over
 * its points computes the new centres. Then each of its points moves to the nearest of all centres. The cell
 * can be searched throughout.
 */
#ifndef BZD_TRAINING_H
#define BZD_TRAINING_H

#include "vector/ivf.h"

/** The callbacks of the index that owns the entries. */
struct bzd_training_host {
    /** Returns the vector with which an entry was added. NULL counts as a lack of memory. */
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
