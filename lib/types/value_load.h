/**
 * @file
 * @brief Bulk loading of an empty collection: the elements are sorted once, and each page is written once.
 *
 * A load takes the first element of each name. Once the caller has added the repeats one by one, the result
 * has the elements, the order and the compact form that adding all of them one by one would give. This module
 * finds the repeats and orders the elements by hash. The `load` function of the type (type.h) turns the
 * elements into the items of its trees.
 */
#ifndef BZD_VALUE_LOAD_H
#define BZD_VALUE_LOAD_H

#include "base/alloc.h"
#include "types/load.h"
#include "types/value.h"

/**
 * Fills an empty value, which then owns its trees. It loads nothing if there are few elements, a score is NaN
 * or an element expires. After NO_MEMORY the value is still empty. The caller must call bzd_value_load_end()
 * in any case.
 */
blitzdb_status bzd_value_load(struct bzd_value *value, struct bzd_load *load);

static inline void bzd_value_load_end(const struct bzd_value *value, struct bzd_load *load) {
    if (load->by_hash != NULL)
        bzd_free(value->trees->home.heap->arenas->env, load->by_hash);
}

#endif
