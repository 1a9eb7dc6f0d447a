/**
 * @file
 * @brief Lists the keys of a blocking call, and runs a step of the call with all of them locked.
 */
#ifndef BZD_KEY_LIST_H
#define BZD_KEY_LIST_H

#include "waiting/wait.h"

/** Returns the keys of an operation in memory that the caller frees, or NULL if there is no memory. */
blitzdb_key *bzd_key_list_create(const struct bzd_operation *operation);

/**
 * Runs `step` with all keys of an operation locked, in a new section whose ::blitzdb_section_kind is `kind`.
 * If there is only one key, or the handle already holds the locks, it calls `step` directly.
 */
blitzdb_status bzd_key_list_run(struct bzd_operation *operation, unsigned kind,
                                blitzdb_status (*step)(struct bzd_operation *operation, blitzdb *db));

#endif
