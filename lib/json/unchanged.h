/**
 * @file
 * @brief Finds out how much of a large value is the same in two versions of a document, without reading it.
 *
 * The versions share every page that the edit has not touched, so the changed rows are quick to find. Each
 * run (json/format.h) is referenced from only one place. If a changed run is found elsewhere in the document,
 * it therefore cannot be part of the value.
 */
#ifndef BZD_JSON_UNCHANGED_H
#define BZD_JSON_UNCHANGED_H

#include "json/node.h"

/** The numbers of children at the start and at the end of a container that are the same in both versions. */
struct bzd_json_common_ends {
    size_t head, tail;
};

/**
 * Returns true if `before`, a value in the document `old_root`, is known to equal `after`. False means only
 * that the values have to be compared. The result is false for small values, after large edits, and if memory
 * runs out. It is also false if locating the changed runs exceeds a work limit, which grows with the length
 * of the value.
 *
 * If the value is a container of which only some children have to be compared, the function returns false and
 * sets `ends_out`. Otherwise it leaves `ends_out` alone.
 */
bool bzd_json_is_unchanged(const struct bzd_json_node *old_root, const struct bzd_json_node *before,
                           const struct bzd_json_node *after, const blitzdb_env *env,
                           struct bzd_json_common_ends *ends_out);

#endif
