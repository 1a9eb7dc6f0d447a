/**
 * @file
 * @brief Keeps the cells of an inverted file fitted to the data, with a little work at each write.
 *
 * One cell at a time is replaced: by two cells if it is too large, by one if most of its points came after
 * its centre was computed, and by none if it is nearly empty. First one pass over its points computes the new
 * centres. Then each of its points moves to the nearest of all centres. The cell can be searched throughout.
 */
#ifndef BZD_TRAINING_H
#define BZD_TRAINING_H

#include "vector/ivf.h"

/** The owner of the entries. */
struct bzd_training_host {
    /** Returns the vector with which an entry was added. NULL counts as a lack of memory. */
    const void *(*read)(struct bzd_training_host *host, const uint8_t *entry);
    /** Reports that an entry has moved to another cell. Returns false if memory runs out. */
    bool (*move)(struct bzd_training_host *host, const uint8_t *entry, uint32_t from, uint32_t to);
};

/** Does the work that one added or removed point pays for, which is to read a few vectors at most. Returns
 * false if memory runs out. */
bool bzd_training_step(struct bzd_ivf *ivf, struct bzd_training_host *host);

#endif
