/**
 * @file
 * @brief Visits all values of a JSON document, or of a part of it.
 */
#ifndef BZD_JSON_TRAVERSAL_H
#define BZD_JSON_TRAVERSAL_H

#include "json/node.h"

/** Receives a value of a walk. `name` has NULL data unless the value is a member. */
typedef blitzdb_status (*bzd_json_visit_fn)(void *user, struct bzd_slice name,
                                            const struct bzd_json_node *node);
/**
 * Visits a value and everything in it, in the order of its text, until `visit` returns a status other than
 * OK. It may return DAMAGED_VALUE.
 */
blitzdb_status bzd_json_walk(const struct bzd_json_node *node, bzd_json_visit_fn visit, void *user);

#endif
