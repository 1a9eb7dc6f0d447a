/**
 * @file
 * @brief Gathers elements that arrive one at a time, and adds them to a value without a key in few calls.
 *
 * One call with many elements can build whole pages (types/value_load.h), which is several times as fast.
 */
#ifndef BZD_BULK_ADD_H
#define BZD_BULK_ADD_H

#include "write/core.h"

/** A buffer of elements that have yet to be added. Every bzd_bulk_add_begin() needs a bzd_bulk_add_end(). */
struct bzd_bulk_add {
    blitzdb *value;
    uint32_t type;
    struct bzd_buffer elements; /**< an array of ::blitzdb_element, whose pointers are not yet valid */
    struct bzd_buffer bytes;    /**< the name and the value of each element, in the same order */
};

/** Begins to add elements of a type through the handle of a value without a key. The elements of a stream are
 * its rows. */
void bzd_bulk_add_begin(struct bzd_bulk_add *bulk, blitzdb *value, uint32_t type);
/**
 * Copies an element into the buffer, and adds the buffered elements to the value when the buffer is full.
 * Returns CONDITION_FAILED if an element already existed, and otherwise the statuses of
 * blitzdb_collection_add(). The element must not have expired.
 */
blitzdb_status bzd_bulk_add_element(struct bzd_bulk_add *bulk, const blitzdb_element *element);
/** Adds the buffered elements now. It returns the same statuses as bzd_bulk_add_element(). */
blitzdb_status bzd_bulk_add_flush(struct bzd_bulk_add *bulk);
/**
 * Adds the buffered elements if `status` is OK, frees the buffers, and returns the first failure. It accepts
 * a zeroed structure.
 */
blitzdb_status bzd_bulk_add_end(struct bzd_bulk_add *bulk, blitzdb_status status);

#endif
