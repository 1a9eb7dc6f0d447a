/**
 * @file
 * @brief Places on the earth as scores of a sorted set, and the ranges of scores that cover an area.
 *
 * The map is halved 26 times in both directions. A score has the bits of column and row in turn, so every
 * cell of every coarser grid is one range of scores. Scores, distances and the cells of a search are those of
 * Redis.
 *
 * So are the gaps: a search may miss a place on the very edge of the map (180 degrees east, the greatest
 * latitude), and places beside its own column if the area reaches over a pole.
 */
#ifndef BLITZDB_SERVER_GEOHASH_H
#define BLITZDB_SERVER_GEOHASH_H

#include <stdbool.h>
#include <stddef.h>

enum { BZS_GEOHASH_TEXT_SIZE = 11, BZS_GEOHASH_RANGES_MAX = 9 };

/** A place, in degrees. */
struct bzs_point {
    double longitude, latitude;
};

/** A circle or a box. */
struct bzs_area {
    struct bzs_point centre;
    bool is_box;
    double east_m, north_m; /**< from the centre to the edge; of a circle both are the radius */
};

/** The scores from `min` to just below `end`. */
struct bzs_geohash_range {
    double min, end;
};

/** True if the place is on the map, which ends near 85 degrees north and south. */
bool bzs_geohash_is_valid(struct bzs_point point);
/** The score of a place on the map. */
double bzs_geohash_encode(struct bzs_point point);
/** The middle of the cell of any score. */
struct bzs_point bzs_geohash_decode(double score);
/** Writes the usual geohash, whose map reaches the poles. */
void bzs_geohash_text(struct bzs_point point, char text_out[BZS_GEOHASH_TEXT_SIZE]);

/** Along a great circle, by the haversine formula. */
double bzs_geohash_distance_m(struct bzs_point from, struct bzs_point to);
/** True if the place is in the area; then its distance from the centre is written. */
bool bzs_geohash_contains(const struct bzs_area *area, struct bzs_point point, double *distance_m_out);
/** Tells the cell of the centre and those of its neighbours that the area reaches; returns their number. */
size_t bzs_geohash_cover(const struct bzs_area *area,
                         struct bzs_geohash_range ranges_out[BZS_GEOHASH_RANGES_MAX]);

#endif
