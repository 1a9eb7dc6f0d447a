/**
 * @file
 * @brief Changes the rows of a document: it stores packed values of any size, and removes the runs of the
 * values that they replace.
 *
 * A new value is written to the end of `work`, where it may be large and may refer to existing runs. Storing
 * it moves its large parts to new runs. The latest edit is *pending*, which means that it is not applied yet,
 * so that a call which makes only one edit can apply it in place. The first failure is kept in `status`, and
 * makes all later calls do nothing.
 *
 * A *run* is the series of rows that holds the contents of a large value (json/format.h).
 */
#ifndef BZD_JSON_EDITOR_H
#define BZD_JSON_EDITOR_H

#include "collections/editing.h"
#include "json/node.h"

struct bzd_json_editor {
    struct bzd_editing *editing;
    blitzdb_status status;
    struct bzd_buffer work;
    struct bzd_buffer shrunk; /**< values whose large parts have been moved to runs */
    struct bzd_buffer row;    /**< the row of the pending edit */
    struct bzd_edit pending;  /**< Its kind is 0 if no edit is pending. */
    uint64_t next_run;        /**< 0 until a run is needed */
};

/** Begins to edit a document. The buffers are allocated through `env`. */
void bzd_json_editor_begin(struct bzd_json_editor *editor, struct bzd_editing *editing,
                           const blitzdb_env *env);
/**
 * Applies the pending edit, frees the buffers and returns the status. The edit may be made in place, so the
 * caller must not fail after this function has succeeded.
 */
blitzdb_status bzd_json_editor_end(struct bzd_json_editor *editor);
/** Records a status, unless an earlier one was a failure. Returns true if there has been no failure. */
bool bzd_json_editor_note(struct bzd_json_editor *editor, blitzdb_status status);
/** Returns the tree with all edits so far. Its nodes and rows are valid until the next edit. */
const struct bzd_tree *bzd_json_editor_tree(struct bzd_json_editor *editor);

/** Appends bytes to `work`. The bytes must not point into `work`. */
void bzd_json_editor_write(struct bzd_json_editor *editor, struct bzd_slice bytes);
/** Appends a packed string to `work`. */
void bzd_json_editor_write_string(struct bzd_json_editor *editor, struct bzd_slice string);
/** Starts a string or a container in `work`, and returns the offset to pass to bzd_json_editor_close(). */
size_t bzd_json_editor_open(struct bzd_json_editor *editor);
void bzd_json_editor_close(struct bzd_json_editor *editor, size_t offset, unsigned kind);

/**
 * Inserts or replaces the row at a rank. The row's body is a packed value, which is preceded by its name if
 * it is a member. The body may point into `work`, but not into the tree.
 */
void bzd_json_editor_store(struct bzd_json_editor *editor, enum bzd_edit_kind kind, uint64_t rank,
                           const struct bzd_json_row *row);
/**
 * Inserts or replaces a row whose body needs no new run, without copying the body: only `row->body.size` is
 * used. The caller must write the body to the returned address before the next call. Returns NULL after a
 * failure.
 */
uint8_t *bzd_json_editor_defer(struct bzd_json_editor *editor, enum bzd_edit_kind kind, uint64_t rank,
                               const struct bzd_json_row *row);
/** Removes the rows in the range [begin, end), but not the runs to which they refer. */
void bzd_json_editor_cut(struct bzd_json_editor *editor, uint64_t begin, uint64_t end);
/** Removes the runs to which a value or anything in it refers. */
void bzd_json_editor_drop(struct bzd_json_editor *editor, const struct bzd_json_node *value);
/** Removes a range of the elements of an array that has a run, with the runs to which they refer. */
void bzd_json_editor_drop_elements(struct bzd_json_editor *editor, const struct bzd_json_node *array,
                                   size_t begin, size_t end);

/**
 * Adds a member, given as a packed name and value, to the object in a run. The object must not have a member
 * of that name yet.
 */
void bzd_json_editor_add_member(struct bzd_json_editor *editor, uint64_t run, struct bzd_slice body);
/** Removes the rows of a member of the object in a run, but not the runs to which its value refers. */
void bzd_json_editor_cut_member(struct bzd_json_editor *editor, uint64_t run, struct bzd_slice name);
/** Appends bytes to the string in a run, which has `size` bytes so far. */
void bzd_json_editor_extend(struct bzd_json_editor *editor, uint64_t run, size_t size,
                            struct bzd_slice bytes);

#endif
