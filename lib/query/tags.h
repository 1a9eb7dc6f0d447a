/**
 * @file
 * @brief The set of distinct words of a field, which are the rows of a ::BLITZDB_COLUMN_TAG.
 */
#ifndef BZD_TAGS_H
#define BZD_TAGS_H

#include "query/lookup_table.h"

/** The caller sets the first two members and zeroes the table. */
struct bzd_tags {
    struct bzd_execution *execution;
    const struct bzd_field *field;
    struct bzd_lookup_table table; /**< Each item is a blitzdb_datum with a case-folded word. */
};

/**
 * Adds the words of the keys of a batch that the mask `keys` selects. It is a ::bzd_key_batch_fn whose `user`
 * is the set.
 */
bool bzd_tags_take(void *user, struct bzd_key_batch *batch, uint64_t keys);

/**
 * Adds the words of all keys by reading at most one unexpired key for each sort code in the field's tree.
 * Returns false if that is not possible, for example because several words share a code. Some words may have
 * been added by then, and the caller must scan the keys.
 */
bool bzd_tags_take_from_tree(struct bzd_tags *tags);

#endif
