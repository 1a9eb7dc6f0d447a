/**
 * @file
 * @brief The arena of a parsed query text. blitzdb_search_destroy() frees all of its allocations together.
 */
#ifndef BZD_QUERY_ARENA_H
#define BZD_QUERY_ARENA_H

#include <blitzdb/env.h>
#include <blitzdb/search.h>

/** Returns an empty query, or NULL if there is no memory. */
blitzdb_search *bzd_query_create(const blitzdb_env *env);

/** Returns zeroed memory that lives as long as the query, or NULL. */
void *bzd_query_alloc(blitzdb_search *search, size_t size);

#endif
