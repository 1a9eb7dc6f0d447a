/**
 * @file
 * @brief What every type of value can do: its descriptor.
 *
 * A string is its bytes, in its entry. Every other type is one or two trees (pages/place.h) and says how its
 * elements are items of them. Saving, loading, copying, freeing and measuring follow from that and are the
 * same for all: see value.h. A new type is a file like type_list.c, a number in `blitzdb/types.h`, and a line
 * in the table of value.c.
 */
#ifndef BZD_TYPE_H
#define BZD_TYPE_H

#include "base/number.h"
#include "pages/tree.h"
#include "types/edit.h"

enum { BZD_TREES_MAX = 2 };

struct bzd_load;

/** An element as it was read. Valid, where it stands, until its trees change. */
struct bzd_decoded {
    blitzdb_element element;
    char text[BZD_INTEGER_TEXT_MAX]; /**< bytes that the item has in another form */
};

/** The end of a search for a name. */
struct bzd_found {
    uint32_t room; /**< for the items of an insert (see ::bzd_item); a type that uses it sets 0 in `find` */
    bool is_there; /**< expired or not */
    uint32_t hash;
    struct bzd_decoded it;
    struct bzd_place places[BZD_TREES_MAX]; /**< in each tree, as far as the type's `apply` needs them */
};

struct bzd_type {
    const char *name;
    unsigned number; /**< ::blitzdb_type */
    unsigned parts;  /**< ::bzd_element_parts that its elements may have */
    unsigned edits;  /**< a bit for each ::bzd_edit_kind that it takes */
    unsigned tree_count;
    /** The first tree has an item for each element. A second one follows from it; if hashed, by name. */
    struct bzd_shape shapes[BZD_TREES_MAX];
    /** Reads an item of the first tree. */
    void (*decode)(struct bzd_slice item, struct bzd_decoded *out);
    /** The item of the first tree that one of the second stands for. */
    struct bzd_slice (*follow)(const struct bzd_tree *trees, struct bzd_slice item);
    /** NULL: names may repeat, and are not searched for. */
    void (*find)(const struct bzd_tree *trees, struct bzd_slice name, struct bzd_found *out);
    /** The ranks at which a range of scores or bytes begins and ends. NULL: there is no such order. */
    void (*locate)(const struct bzd_tree *trees, const blitzdb_range *range, uint64_t *begin_out,
                   uint64_t *end_out);
    /** Makes an edit whose ranks exist, or whose name was searched for and, if it is to be removed, found. A
     * failure changes no element, but in a CUT of more than one. */
    blitzdb_status (*apply)(struct bzd_tree *trees, const struct bzd_edit *edit, struct bzd_found *found);
    /** Bytes that a new one reserves for elements that will follow its first. NULL: none. */
    uint32_t (*room)(const blitzdb_element elements[], size_t count);
    /** Fills empty trees, which stay empty after a failure (value_load.h). NULL: it has no bulk loading. */
    blitzdb_status (*load)(struct bzd_tree *trees, struct bzd_load *load);
    /** Returns the hash under which `find` looks for a name. NULL: that is bzd_heap_hash(). */
    uint32_t (*hash)(const struct bzd_heap *heap, struct bzd_slice name);
    /** Whether an element may have this name. NULL: any. */
    bool (*is_name)(struct bzd_slice name);
    /** The length that users are told of a type that hides its elements from them. NULL: it does not. */
    uint64_t (*length)(const struct bzd_tree *trees);
};

extern const struct bzd_type bzd_type_string, bzd_type_hash, bzd_type_set, bzd_type_sorted_set, bzd_type_list,
    bzd_type_stream;

/** NULL is allowed. */
static inline bool bzd_type_hides_elements(const struct bzd_type *type) {
    return type != NULL && type->length != NULL;
}

/** Returns true if the tree of a hash or set is compact, but is over its limit with this element in it and
 * `added` more elements than it has now. */
static inline bool bzd_outgrows_compact(const struct bzd_tree *tree, unsigned type, unsigned added,
                                        const blitzdb_element *element) {
    const struct bzd_heap *heap = tree->home.heap;
    const struct bzd_compact_limit *limit = type == BLITZDB_TYPE_HASH ? &heap->hash_limit : &heap->set_limit;
    const size_t size_max = atomic_load_explicit(&limit->size_max, memory_order_relaxed);
    const uint64_t length_max = atomic_load_explicit(&limit->length_max, memory_order_relaxed);
    return bzd_tree_is_compact(tree) && (element->size > size_max || element->value_size > size_max ||
                                         bzd_tree_count(heap, tree->root) + added > length_max);
}

static inline bool bzd_type_takes(const struct bzd_type *type, enum bzd_edit_kind kind) {
    return (type->edits >> kind & 1) != 0;
}

#endif
