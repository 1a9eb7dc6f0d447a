/**
 * @file
 * @brief Reads all values at a JSON path as a list, so that a document can belong to several groups.
 *
 * The values are the matches of the path, and the elements of those matches that are arrays.
 */
#ifndef BZD_JSON_VALUES_H
#define BZD_JSON_VALUES_H

#include "expression/operand.h"
#include "query/execution.h"

/** The state of the reader. Once per query, the caller sets the first two members and zeroes the others. */
struct bzd_json_values {
    struct bzd_execution *execution;
    struct bzd_scratch *scratch;
    struct bzd_buffer text;
    blitzdb_datum *items;
    size_t count, capacity;
    bool wants_numbers; /**< The field is numeric, so other values are skipped, as in the index. */
};

/** Reads the list, or only its first value, from the document whose row the query is emitting. The result is
 * in the scratch memory. The caller checks the status of the execution. */
blitzdb_datum bzd_json_values_read(struct bzd_json_values *values, const struct bzd_field *field,
                                   bool wants_first);

#endif
