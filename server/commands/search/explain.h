/**
 * @file
 * @brief Formats a parsed query as readable text.
 */
#ifndef BLITZDB_SERVER_EXPLAIN_H
#define BLITZDB_SERVER_EXPLAIN_H

#include <blitzdb/search.h>

#include "base/floating.h"
#include "protocol/reply.h"

/** Appends the query as plain text, with one condition on each line. */
void bzs_explain_query(const blitzdb_search *query, const blitzdb_index *index, struct bzs_reply *text);

/** The size of a buffer for a number or a point. */
enum { BZS_EXPLAIN_DATUM_SIZE = 2 * BZS_DOUBLE_SIZE + 1 };

/**
 * Returns a datum as text, which may be stored in `buffer`. If `is_point` is true, the datum's bytes are read
 * as the two doubles of a geographic point.
 */
struct bzs_slice bzs_explain_datum(const blitzdb_datum *datum, bool is_point,
                                   char buffer[BZS_EXPLAIN_DATUM_SIZE]);

#endif
