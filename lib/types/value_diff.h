/**
 * @file
 * @brief Lists, a few at a time, the edits that turn one read view of a collection into a later one.
 *
 * The pages that the two views share are skipped (pages/shared_runs.h), so the work is proportional to the
 * number of pages that were written in between. In each *gap* between shared pages, the elements of both
 * views are compared. A type with names gets PUTs and REMOVEs, which do not depend on the order of a hashed
 * tree. A list gets edits by rank.
 */
#ifndef BZD_VALUE_DIFF_H
#define BZD_VALUE_DIFF_H

#include "types/value.h"

struct bzd_value_diff {
    struct bzd_value old_value, new_value; /**< The diff holds a reference to both. */
    struct bzd_buffer runs;
    size_t next_run;
    uint64_t old_rank, new_rank; /**< The elements before these ranks have been compared. */
    uint64_t count;              /**< the number of elements after the edits so far */
};

/** Initializes a difference whose views are both empty. */
void bzd_value_diff_init(struct bzd_value_diff *diff, struct bzd_home home, const blitzdb_env *env);
void bzd_value_diff_deinit(struct bzd_value_diff *diff);

/**
 * Takes over the caller's reference to a read view, which must not be empty, and begins to compare it with
 * the view of the previous call. That earlier view must have the same type or be empty. It may return
 * NO_MEMORY.
 */
blitzdb_status bzd_value_diff_begin(struct bzd_value_diff *diff, const struct bzd_value *value);
/**
 * Appends the next edits to `edits`. It stops after about `bytes` bytes, or after it has worked for about as
 * long as applying that many bytes would take, so it may append none. After NO_MEMORY, only
 * bzd_value_diff_deinit() may be called.
 */
blitzdb_status bzd_value_diff_next(struct bzd_value_diff *diff, size_t bytes, struct bzd_buffer *edits);
bool bzd_value_diff_is_done(const struct bzd_value_diff *diff);

#endif
