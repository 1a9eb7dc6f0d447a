/**
 * @file
 * @brief Places and distances in arguments and replies. What answers false has written the error reply.
 */
#ifndef BLITZDB_SERVER_GEO_H
#define BLITZDB_SERVER_GEO_H

#include "commands/data.h"

/** Reads a longitude, and the latitude behind it. */
bool bzs_geo_point(struct bzs_call *call, size_t index, blitzdb_geo_point *point_out);
/** Reads the name of a unit, and tells its length. */
bool bzs_geo_unit(struct bzs_call *call, size_t index, double *unit_m_out);

void bzs_geo_reply_point(struct bzs_reply *reply, blitzdb_geo_point point);
void bzs_geo_reply_distance(struct bzs_reply *reply, double distance);

/** The unit among the arguments of a declaration. */
#define BZS_GEO_UNIT "unit(m=M km=KM ft=FT mi=MI)"

#endif
