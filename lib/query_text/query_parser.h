/**
 * @file
 * @brief The query language of FT.SEARCH and FT.AGGREGATE: a pure function from a text to a filter.
 *
 * docs/search.md describes the language. Work and memory are bounded by the limits of query_reader.h.
 */
#ifndef BZD_QUERY_PARSER_H
#define BZD_QUERY_PARSER_H

#include <blitzdb/env.h>
#include <blitzdb/search.h>

/** A text and its options, which were checked and have their defaults filled in. */
struct bzd_query_source {
    const blitzdb_env *env;
    blitzdb_bytes text;
    const blitzdb_search_options *options;
    blitzdb_error *error; /**< empty on entry; may be NULL */
};

/**
 * Parses a query text for a valid index declaration. The result does not point into the text or the
 * declaration.
 */
blitzdb_status bzd_query_parse(const struct bzd_query_source *source, const blitzdb_index *index,
                               blitzdb_search **search_out);

#endif
