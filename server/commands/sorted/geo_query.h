/**
 * @file
 * @brief Parses the arguments of GEOSEARCH, GEORADIUS and their variants.
 */
#ifndef BLITZDB_SERVER_GEO_QUERY_H
#define BLITZDB_SERVER_GEO_QUERY_H

#include "commands/sorted/geo.h"

#define BZS_GEO_NO_MEMBER "ERR could not decode requested zset member"

/** How a command specifies its area. A command may store its result if it has ::BZS_WRITE. */
enum bzs_geo_form {
    BZS_GEO_BY_OPTIONS,    /**< The options give the area, as in GEOSEARCH. */
    BZS_GEO_AROUND_POINT,  /**< The area is a circle around a point, as in GEORADIUS. */
    BZS_GEO_AROUND_MEMBER, /**< The area is a circle around a member, as in GEORADIUSBYMEMBER. */
};

struct bzs_geo_query {
    size_t target;            /**< the index of the result key's argument, or 0 if nothing is stored */
    uint64_t length;          /**< the length of the sorted set that is searched */
    blitzdb_geo_query search; /**< its `unit_m` is 0 if no radius or box was given */
    bool with_distance, with_hash, with_point;
};

/** Returns the index of the argument that names the key to search. */
size_t bzs_geo_query_source(const struct bzs_call *call, enum bzs_geo_form form);

/**
 * Parses the arguments. Returns false after an error reply. `source` is the handle of a read view of the key.
 * The parser needs the view because the centre may be a member, and because the error to report depends on
 * whether the key exists and on its type.
 */
bool bzs_geo_query_parse(struct bzs_geo_query *query, struct bzs_call *call, enum bzs_geo_form form,
                         blitzdb *source);

#endif
