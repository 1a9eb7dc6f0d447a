/**
 * @file
 * @brief Adds members to a sorted set that is not much larger than the request, by building the set again.
 *
 * Changing one score searches both trees and moves two items. If a request names a large share of the
 * members, it is cheaper to put all of them into a hash table, to change them there, and to bulk load the
 * result. Only the members that have changed are logged.
 */
#ifndef BZD_REBUILD_H
#define BZD_REBUILD_H

#include "collections/request.h"

/** Returns true if bzd_rebuild_with() can run a request, and is probably faster than the other methods. */
bool bzd_rebuild_suits(struct bzd_editing *editing, const struct bzd_request *request);
/** Runs a request of blitzdb_collection_add(). No other edit may precede it in the call. */
blitzdb_status bzd_rebuild_with(struct bzd_editing *editing, const struct bzd_request *request);

#endif
