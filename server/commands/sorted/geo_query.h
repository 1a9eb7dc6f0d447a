/**
 * @file
 * @brief What GEOSEARCH, GEORADIUS and their relatives ask for.
 */
#ifndef BLITZDB_SERVER_GEO_QUERY_H
#define BLITZDB_SERVER_GEO_QUERY_H

#include "commands/sorted/geo.h"

#define BZS_GEO_NO_MEMBER "ERR could not decode requested zset member"

/** How a command tells its area. Whether it may store follows from ::BZS_WRITE. */
enum bzs_geo_form {
    BZS_GEO_BY_OPTIONS,    /**< GEOSEARCH */
    BZS_GEO_AROUND_POINT,  /**< GEORADIUS */
    BZS_GEO_AROUND_MEMBER, /**< GEORADIUSBYMEMBER */
};

struct bzs_geo_query {
    size_t target;            /**< the argument that is the key of the result; 0: nothing is stored */
    uint64_t length;          /**< of the sorted set that is searched */
    blitzdb_geo_query search; /**< its `unit_m` is 0 if the area was given no size */
    bool with_distance, with_hash, with_point;
};

/** The argument that is the key to be searched. */
size_t bzs_geo_query_source(const struct bzs_call *call, enum bzs_geo_form form);

/**
 * Reads the arguments; false: the error reply has been written. `source` is the handle of a frozen value: the
 * centre may be a member of it, and which error is told depends on it.
 */
bool bzs_geo_query_parse(struct bzs_geo_query *query, struct bzs_call *call, enum bzs_geo_form form,
                         blitzdb *source);

#endif
