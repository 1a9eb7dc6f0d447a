/**
 * @file
 * @brief Bulk loading: the new elements of a collection are sorted once, and are written a page at a time.
 *
 * A load adds only the first element with each new name. The caller then adds the other elements, the
 * *repeats*, one by one. After that, the result has the elements, the order and the compact form that adding
 * all of them one by one would give. This module finds the repeats and orders the elements by hash. The
 * `load` function of the type (type.h) turns the elements into the items of its trees.
 */
#ifndef BZD_VALUE_LOAD_H
#define BZD_VALUE_LOAD_H

#include "base/alloc.h"
#include "types/load.h"
#include "types/value.h"

/**
 * Chooses the elements to load, and counts them in `taken`. It takes none if adding them one by one is likely
 * to be faster, if a score is NaN, if an element expires without `takes_expiring`, or if the type's
 * `can_append` refuses. The caller must call bzd_value_load_end() in any case.
 */
blitzdb_status bzd_value_load_begin(const struct bzd_value *value, struct bzd_load *load);
/**
 * Adds the chosen elements, of which there must be at least one. After NO_MEMORY the elements are unchanged,
 * but the roots of the trees may have changed.
 */
blitzdb_status bzd_value_load(struct bzd_value *value, struct bzd_load *load);

static inline void bzd_value_load_end(const struct bzd_value *value, struct bzd_load *load) {
    if (load->by_hash != NULL)
        bzd_free(value->trees->home.heap->arenas->env, load->by_hash);
}

/**
 * Adds or updates elements, with a bulk load where that is faster. After a failure, the value may have some
 * of the elements.
 */
blitzdb_status bzd_value_put_all(struct bzd_value *value, const blitzdb_element elements[], size_t count);

#endif
