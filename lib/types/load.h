/**
 * @file
 * @brief The elements of a bulk load (value_load.h), as the `load` function of a type (type.h) receives them.
 */
#ifndef BZD_LOAD_H
#define BZD_LOAD_H

#include "pages/tree_load.h"
#include "types/type.h"

/** One load. The caller sets the first four fields and zeroes the rest. */
struct bzd_load {
    const blitzdb_element *elements; /**< Only the parts that the type uses are read. */
    size_t count;
    bool is_reversed;       /**< A list takes the last element first. */
    bool takes_expiring;    /**< Elements may have an expiry. The collection must then be empty. */
    struct bzd_tree *trees; /**< the trees that are being loaded */
    size_t taken;           /**< the number of elements that are loaded */
    /*
     * The arrays exist only for a type that has `find` but not `can_append`, and share one allocation. The
     * first two list the loaded elements.
     */
    const blitzdb_element **by_hash; /**< in the order of their hashes */
    const blitzdb_element **order;   /**< in the caller's order, which `load` may change */
    /* The remaining arrays have one slot for each of `elements`. */
    union { /* This array is free for `load` to use, with either type. */
        const blitzdb_element **spare;
        const void **addresses;
    };
    uint32_t *hashes; /**< the hashes of the names */
    uint32_t *marks;  /**< free for `load` to use */
    bool *is_repeat;  /**< The name is in an earlier element or already in the collection. */
};

/** Returns true if the load has put the element with this index into the collection. */
static inline bool bzd_load_has_taken(const struct bzd_load *load, size_t index) {
    return load->taken > 0 && (load->is_repeat == NULL || !load->is_repeat[index]);
}

static inline size_t bzd_load_index(const struct bzd_load *load, const blitzdb_element *element) {
    return (size_t)(element - load->elements);
}

/** Returns the element with an index, counted from the end if the load is reversed. */
static inline const blitzdb_element *bzd_load_element(const struct bzd_load *load, size_t index) {
    return &load->elements[load->is_reversed ? load->count - 1 - index : index];
}

/** Loads the tree of a hash or of a set. `item_at` must make the item for `load->order[index]`. */
blitzdb_status bzd_load_hashed(struct bzd_tree *tree, unsigned type, struct bzd_load *load,
                               bzd_item_at_fn item_at);
/** Appends all elements to a tree or, if the load is reversed, prepends them. */
blitzdb_status bzd_load_at_end(struct bzd_tree *tree, const struct bzd_load *load, bzd_item_at_fn item_at);

#endif
