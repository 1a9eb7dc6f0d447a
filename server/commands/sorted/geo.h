/**
 * @file
 * @brief Parses and formats positions and distances. A function that returns false has written the error
 * reply.
 */
#ifndef BLITZDB_SERVER_GEO_H
#define BLITZDB_SERVER_GEO_H

#include "commands/data.h"

/** Parses a longitude and the latitude after it. */
bool bzs_geo_point(struct bzs_call *call, size_t index, blitzdb_geo_point *point_out);
/** Parses the name of a unit, and stores the unit's length in metres in `unit_m_out`. */
bool bzs_geo_unit(struct bzs_call *call, size_t index, double *unit_m_out);

void bzs_geo_reply_point(struct bzs_reply *reply, blitzdb_geo_point point);
void bzs_geo_reply_distance(struct bzs_reply *reply, double distance);

/** The notation of the unit argument in a command's declaration. */
#define BZS_GEO_UNIT "unit(m=M km=KM ft=FT mi=MI)"

#endif
