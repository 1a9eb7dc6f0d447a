/**
 * @file
 * @brief The filter of an index: an expression that decides which of the covered keys are indexed.
 *
 * The result depends only on the entry, because a read view relies on an unchanged entry staying in the
 * index. The filter therefore still sees an expired hash field until that field is removed.
 */
#ifndef BZD_INDEX_FILTER_H
#define BZD_INDEX_FILTER_H

#include "index/declaration.h"
#include "index/field.h"

struct bzd_index_filter;

/** Compiles the filter of a declaration, which is borrowed. It can return NO_MEMORY, or INVALID or
 * UNSUPPORTED with the reason. Call bzd_index_filter_destroy() in any case. */
blitzdb_status bzd_index_filter_create(const blitzdb_index *declared, struct bzd_heap *heap,
                                       const blitzdb_env *env, struct bzd_index_filter **filter_out,
                                       blitzdb_error *error);
void bzd_index_filter_destroy(struct bzd_index_filter *filter);

/** Returns OK if a covered entry satisfies the filter, and otherwise CONDITION_FAILED or NO_MEMORY. */
blitzdb_status bzd_index_filter_test(const struct bzd_index_filter *filter, const uint8_t *entry);

#endif
