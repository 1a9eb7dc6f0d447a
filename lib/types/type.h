/**
 * @file
 * @brief The descriptor of a value type, with the functions that each type provides.
 *
 * A string is stored in its entry. Every other type is one or two trees (pages/place.h), and its descriptor
 * says how its elements are encoded as items of those trees. Saving, loading, copying, freeing and measuring
 * follow from that, and are the same for all types; see value.h. To add a type, write a file like
 * type_list.c, add a number to `blitzdb/types.h`, and add a line to the table in value.c. The calls on the
 * type belong in collections/.
 */
#ifndef BZD_TYPE_H
#define BZD_TYPE_H

#include "base/number.h"
#include "pages/tree.h"
#include "types/edit.h"

enum { BZD_TREES_MAX = 2 };

struct bzd_load;

/**
 * A decoded element. It is valid until its trees change, and must not be copied, because it may point into
 * itself.
 */
struct bzd_decoded {
    blitzdb_element element;
    char text[BZD_INTEGER_TEXT_MAX]; /**< holds the digits of a member that is stored as a number */
};

/** The result of a search for a name. */
struct bzd_found {
    bool is_there; /**< The name exists, although its element may have expired. */
    uint32_t hash;
    struct bzd_decoded it;
    /** The place in each tree, as far as the type's `apply` needs it. */
    struct bzd_place places[BZD_TREES_MAX];
};

struct bzd_type {
    const char *name;
    unsigned number; /**< ::blitzdb_type */
    unsigned parts;  /**< a bit mask of the ::bzd_element_parts that its elements may have */
    unsigned edits;  /**< a bit mask with bit (1 << kind) set for each ::bzd_edit_kind that it accepts */
    unsigned tree_count;
    /**
     * The first tree has an item for each element. A second tree is derived from it, and indexes the names if
     * it is hashed.
     */
    struct bzd_shape shapes[BZD_TREES_MAX];
    /** Reads an item of the first tree. */
    void (*decode)(struct bzd_slice item, struct bzd_decoded *out);
    /** Reads the element to which an item of the second tree refers. */
    void (*follow)(const struct bzd_tree *trees, struct bzd_slice item, blitzdb_element *element_out);
    /** Searches for a name. It is NULL in a type whose names may repeat and are not searched for. */
    void (*find)(const struct bzd_tree *trees, struct bzd_slice name, struct bzd_found *out);
    /**
     * Finds the ranks at which a range of scores or bytes begins and ends. It is NULL in a type without such
     * an order.
     */
    void (*locate)(const struct bzd_tree *trees, const blitzdb_range *range, uint64_t *begin_out,
                   uint64_t *end_out);
    /**
     * Applies an edit. For an edit by rank, the ranks must exist. For an edit by name, `found` must be the
     * result of `find`, and a REMOVE or EXPIRE needs the name to exist. A failure changes no element, except
     * in a CUT of more than one element.
     */
    blitzdb_status (*apply)(struct bzd_tree *trees, const struct bzd_edit *edit, struct bzd_found *found);
    /** Adds the elements of a bulk load to the trees; see value_load.h. It may be NULL. */
    blitzdb_status (*load)(struct bzd_tree *trees, struct bzd_load *load);
    /**
     * Returns true if `load` may append these elements in their given order. If it returns false, they
     * are added one by one. It is NULL unless the type sorts its elements by name.
     */
    bool (*can_append)(const struct bzd_tree *trees, const blitzdb_element elements[], size_t count);
    /**
     * Returns the hash under which `find` looks for a name. If this field is NULL, bzd_heap_hash() is used.
     */
    uint32_t (*hash)(const struct bzd_heap *heap, struct bzd_slice name);
    /** Returns true if an element may have this name. If this field is NULL, every name is allowed. */
    bool (*is_name)(struct bzd_slice name);
    /**
     * Returns the length that users see, for a type whose elements are internal (streams and JSON). It is
     * NULL in other types.
     */
    uint64_t (*length)(const struct bzd_tree *trees);
};

extern const struct bzd_type bzd_type_string, bzd_type_hash, bzd_type_set, bzd_type_sorted_set, bzd_type_list,
    bzd_type_stream, bzd_type_json;

/** The `decode` of sets and lists, whose items are those of pages/integer_item.h. */
void bzd_type_decode_name(struct bzd_slice item, struct bzd_decoded *out);

/** Returns true if users cannot read the elements of a type directly. `type` may be NULL. */
static inline bool bzd_type_hides_elements(const struct bzd_type *type) {
    return type != NULL && type->length != NULL;
}

/**
 * Returns true if a hash or set is compact, but would exceed the compact limit if it held this element and
 * had `added` more elements than now.
 */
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
