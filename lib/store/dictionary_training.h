/**
 * @file
 * @brief Trains a dictionary on a random sample of the stored values, and adopts it if it is better.
 */
#ifndef BZD_DICTIONARY_TRAINING_H
#define BZD_DICTIONARY_TRAINING_H

#include "store/store.h"

/**
 * Trains a dictionary if the codec is new, or if the data has doubled since a sample that was too small.
 * Unless `only_urgent` is set, it also trains after a pause in which an eighth of the data has changed.
 * Returns true if all values must be examined again. The caller holds the `training` mutex and no other lock.
 */
bool bzd_dictionary_train_if_due(struct bzd_store *store, bool only_urgent);

#endif
