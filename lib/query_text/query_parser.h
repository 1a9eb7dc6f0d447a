/**
 * @file
 * @brief The query language of FT.SEARCH and FT.AGGREGATE: a pure function from a text to a filter.
 *
 * docs/search.md has the language. Work and memory are linear in the text, within the limits of query.h.
 */
#ifndef BLITZDB_SERVER_PARSER_H
#define BLITZDB_SERVER_PARSER_H

#include "search/query.h"

/** False: `error` of the query is the reply. */
bool bzs_parse_query(const struct bzs_query_source *source, struct bzs_pile *pile,
                     struct bzs_query *query_out);

#endif
