/**
 * @file
 * @brief Encodes positions as scores of a sorted set, and finds the ranges of scores that cover an area.
 *
 * The map is halved 26 times in both directions. A score interleaves the bits of the column and the row, so
 * every cell of every coarser grid is one range of scores. Scores, distances and the cells of a search are
 * the same as in Redis, including the gaps that blitzdb_geo_search() describes.
 */
#ifndef BZD_GEOHASH_H
#define BZD_GEOHASH_H

#include <stdbool.h>

#include <blitzdb/geo.h>

enum { BZD_GEOHASH_RANGES_MAX = 9 };

/** A circle or a box. An area of size zero serves only to measure distances from its center. */
struct bzd_area {
    blitzdb_geo_math math;
    blitzdb_geo_point center;
    double center_cosine; /**< the cosine of the center's latitude */
    bool is_box;
    double east_m, north_m; /**< from the center to the edge; for a circle, both are its radius */
};

/** The scores from `min` to just below `end`. */
struct bzd_geohash_range {
    double min, end;
};

/** Returns true if the position is on the map, which ends near 85 degrees north and south. */
bool bzd_geohash_is_valid(blitzdb_geo_point point);
/** Returns the score of a valid position. */
double bzd_geohash_encode(blitzdb_geo_point point);
/** Returns the middle of a score's cell. Any score gives a valid position. */
blitzdb_geo_point bzd_geohash_decode(double score);
/** Writes the standard geohash string. Unlike a score, it covers latitudes from -90 to 90 degrees. */
void bzd_geohash_text(blitzdb_geo_point point, char text_out[BLITZDB_GEO_HASH_SIZE]);

/** Returns an area of size zero around a valid position. `math` may be NULL. */
struct bzd_area bzd_geohash_area(blitzdb_geo_point center, const blitzdb_geo_math *math);
/** Returns the great-circle distance from the center of the area. */
double bzd_geohash_distance_m(const struct bzd_area *area, blitzdb_geo_point point);
/** Returns true if the position is in the area, and then writes its distance from the center. */
bool bzd_geohash_contains(const struct bzd_area *area, blitzdb_geo_point point, double *distance_m_out);
/** Lists the cell of the center and those neighbours that the area reaches. Returns their number. */
size_t bzd_geohash_cover(const struct bzd_area *area,
                         struct bzd_geohash_range ranges_out[BZD_GEOHASH_RANGES_MAX]);

#endif
