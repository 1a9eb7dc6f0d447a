/**
 * @file
 * @brief Reads the values at a JSON path as a list, so that a document can belong to several groups.
 */
#ifndef BZD_JSON_VALUES_H
#define BZD_JSON_VALUES_H

#include "expression/operand.h"
#include "query/execution.h"

/** No index has JSON documents yet. */
static inline blitzdb_datum bzd_json_values_read(struct bzd_execution *execution,
                                                 const struct bzd_field *field, bool wants_first,
                                                 struct bzd_scratch *scratch) {
    (void)execution, (void)field, (void)wants_first, (void)scratch;
    return blitzdb_datum_none();
}

#endif
