/**
 * @file
 * @brief Reads a stored JSON document. A *node* is one of its values, decoded; json/format.h describes the
 * encoding.
 *
 * Nodes are plain structures that may be copied. They borrow the document's tree, including the `struct
 * bzd_tree` itself, and are valid until it changes. These functions take no locks. Damaged bytes read as null
 * or end a container early, and no node is deeper than ::BLITZDB_JSON_DEPTH_MAX, so recursion is bounded.
 */
#ifndef BZD_JSON_NODE_H
#define BZD_JSON_NODE_H

#include "json/format.h"

/** A cursor over the children of an array or an object. */
struct bzd_json_children {
    struct bzd_json_node parent;
    uint32_t position; /**< the offset in `parent.data`, or the index in the run */
    bool is_done;
    struct bzd_place place;
};

/** The strings that lay out JSON text. All are empty in compact text. */
struct bzd_json_style {
    struct bzd_slice indent, newline, space;
};

/** Reads the root of a document. `tree` is the first tree of a `struct bzd_value` of this type. */
void bzd_json_root(const struct bzd_tree *tree, struct bzd_json_node *root_out);
/** Reads a value that bzd_json_pack() has made. */
void bzd_json_of_packed(struct bzd_slice packed, struct bzd_json_node *node_out);

/** Returns the size of a string in bytes or the number of children of a container, and 0 for other kinds. */
size_t bzd_json_length(const struct bzd_json_node *node);
/** Finds a member. Returns false if there is none or `object` is not an object. `out` may be `object`. */
bool bzd_json_member(const struct bzd_json_node *object, struct bzd_slice name, struct bzd_json_node *out);
/** Finds an element. Returns false if there is none or `array` is not an array. `out` may be `array`. */
bool bzd_json_element(const struct bzd_json_node *array, size_t index, struct bzd_json_node *out);

/** Starts at the child with index `first`. A node that is not a container has no children. */
void bzd_json_children_init(struct bzd_json_children *children, const struct bzd_json_node *parent,
                            size_t first);
/**
 * Reads the next child, or returns false if none is left. `name_out` may be NULL. For an element of an array,
 * the name's `data` is NULL.
 */
bool bzd_json_next(struct bzd_json_children *children, struct bzd_slice *name_out,
                   struct bzd_json_node *child_out);

static inline bool bzd_json_is_number(const struct bzd_json_node *node) {
    return node->kind >= BLITZDB_JSON_INTEGER && node->kind <= BLITZDB_JSON_DOUBLE;
}

static inline bool bzd_json_is_container(const struct bzd_json_node *node) {
    return node->kind >= BLITZDB_JSON_ARRAY;
}

/** Returns the value of a number of any kind. */
static inline double bzd_json_number(const struct bzd_json_node *node) {
    if (node->kind == BLITZDB_JSON_DOUBLE)
        return node->real;
    return node->kind == BLITZDB_JSON_UNSIGNED ? (double)(uint64_t)node->integer : (double)node->integer;
}

/**
 * Returns the bytes of a string, without escapes. Only a string of more than 8 KiB, or one that has grown by
 * appending, is stored in several chunks. Such chunks are joined in `scratch`, whose contents are
 * overwritten. It may return NO_MEMORY.
 */
blitzdb_status bzd_json_string(const struct bzd_json_node *string, struct bzd_buffer *scratch,
                               struct bzd_slice *bytes_out);
/**
 * Returns the chunk of a string that starts at `offset`, which is 0 or the end of the previous chunk. After
 * the last chunk it returns an empty slice.
 */
struct bzd_slice bzd_json_chunk(const struct bzd_json_node *string, size_t offset);

/**
 * Reads the next children as numbers. It stops after `count` numbers, at the end, or after a child that is
 * not a number. Returns how many numbers it read.
 */
size_t bzd_json_next_numbers(struct bzd_json_children *children, double numbers_out[], size_t count);

/**
 * Returns true if two values are equal. The order of members does not matter, and 1 differs from 1.0. The
 * running time depends on the size of `a`, however large `b` is.
 */
bool bzd_json_equal(const struct bzd_json_node *a, const struct bzd_json_node *b);

/** Works like bzd_json_equal(), and subtracts at least 1 from `*budget` for each child that it compares. */
bool bzd_json_equal_charged(const struct bzd_json_node *a, const struct bzd_json_node *b, int64_t *budget);

/* The remaining functions are for code that edits rows. */

/**
 * Finds the row of the name index that leads to a member of the object in `run`, and the member's own row.
 * Returns false if there is no such member.
 */
bool bzd_json_find_name(const struct bzd_tree *tree, uint64_t run, struct bzd_slice name,
                        uint64_t *index_rank_out, struct bzd_json_row *row_out);
/**
 * Reads the value of a row, and its name if it is a member. The caller has set the tree, the depth and
 * `address.skip` of `node`. Returns false if the row is damaged.
 */
bool bzd_json_row_value(const struct bzd_json_row *row, struct bzd_slice *name_out,
                        struct bzd_json_node *node);

/**
 * Advances the cursor of a container that has no run, past all children that end at or before `offset` in its
 * content. Returns the offset of the next child.
 */
size_t bzd_json_skip_to(struct bzd_json_children *children, size_t offset);

#endif
