/**
 * @file
 * @brief Applies the operation of an update to one match.
 *
 * A *packed* value is a value in its stored encoding. A *run* is the series of rows that holds the contents
 * of a large value. json/format.h describes both.
 */
#ifndef BZD_JSON_OPERATION_H
#define BZD_JSON_OPERATION_H

#include "json/editor.h"

/** The operation of an update. Apart from `values` it has no pointers, so that a batch can copy it. */
struct bzd_json_operation {
    uint32_t number; /**< a ::blitzdb_json_operation */
    uint32_t flags;
    uint32_t depth; /**< the deepest nesting of a value */
    int64_t start, stop;
    size_t count;
    struct bzd_slice values; /**< `count` packed values */
};

/** A match, and what an update did with it. */
struct bzd_json_target {
    struct bzd_json_node node; /**< the match; the update stores a new scalar value here */
    struct bzd_slice name;     /**< the name of a missing member of `node`, or NULL data if `node` matched */
    int64_t result;
    size_t text_offset, text_size; /**< the text of a popped element, in the editing's `taken` */
    bool is_changed;
    bool is_hidden; /**< The target is skipped, because a match that contains it is removed. */
};

/** The effect of an operation on the matched value. */
enum bzd_json_effect {
    BZD_JSON_KEPT,    /**< The packed value stays, although its run may have changed. */
    BZD_JSON_WRITTEN, /**< The new value has been appended to the editor's `work`. */
    BZD_JSON_REMOVED,
};

/**
 * Applies an operation to `value`, which is the current form of a match and must not point into `work` or
 * into a row that has changed. `is_member` says that the match is a member of an object.
 */
enum bzd_json_effect bzd_json_operate(struct bzd_json_editor *editor,
                                      const struct bzd_json_operation *operation,
                                      const struct bzd_json_node *value, bool is_member,
                                      struct bzd_json_target *target);

#endif
