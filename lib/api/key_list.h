/**
 * @file
 * @brief The keys of one call as a section or a batch takes them, and the section that makes the call atomic.
 */
#ifndef BZD_KEY_LIST_H
#define BZD_KEY_LIST_H

#include "waiting/wait.h"

/** Returns the keys of an operation in memory that the caller frees, or NULL if there is no memory. */
blitzdb_key *bzd_key_list_create(const struct bzd_operation *operation);

/** Runs `step` with all keys of an operation locked, in a new section of this ::blitzdb_section_kind unless
 * there is only one key or the handle holds the locks already. */
blitzdb_status bzd_key_list_run(struct bzd_operation *operation, unsigned kind,
                                blitzdb_status (*step)(struct bzd_operation *operation, blitzdb *db));

#endif
