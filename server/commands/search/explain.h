/**
 * @file
 * @brief A query as it was understood, for people.
 */
#ifndef BLITZDB_SERVER_EXPLAIN_H
#define BLITZDB_SERVER_EXPLAIN_H

#include <blitzdb/search.h>

#include "base/floating.h"
#include "protocol/reply.h"

/** Appends plain text, a line a test. */
void bzs_explain_query(const blitzdb_search *query, const blitzdb_index *index, struct bzs_reply *text);

/** Room for a number, or for a point. */
enum { BZS_EXPLAIN_DATUM_SIZE = 2 * BZS_DOUBLE_SIZE + 1 };

/** A datum as text, which may lie in the buffer. A point is two doubles. */
struct bzs_slice bzs_explain_datum(const blitzdb_datum *datum, bool is_point,
                                   char buffer[BZS_EXPLAIN_DATUM_SIZE]);

#endif
