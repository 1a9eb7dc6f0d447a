#include "geo/geohash.h"

#include <math.h>

#include "base/sphere.h"
#include "base/z_order.h"

enum { GEOHASH_DEPTH = 26 };

static const double half_equator_m = 20037726.37;

/** A column or a row: one of the 2^depth parts of the degrees from -limit to limit. */
struct geohash_strip {
    double limit;
    int depth;
    uint32_t index;
};

static struct geohash_strip strip_at(double degrees, double limit, int depth) {
    return (struct geohash_strip){limit, depth, (uint32_t)((degrees + limit) / (2 * limit) * (1 << depth))};
}

/** Returns the degrees at which a strip begins (side 0) or ends (side 1). */
static double edge(struct geohash_strip strip, unsigned side) {
    double share = ((double)strip.index + side) / (1 << strip.depth);
    /* The product is a separate statement, because a fused multiply-add would round differently. */
    double degrees = share * (2 * strip.limit);
    return degrees - strip.limit;
}

/** Returns the previous (-1) or the next (1) strip. The first strip follows the last. */
static struct geohash_strip beside(struct geohash_strip strip, int way) {
    if (way != 0)
        strip.index = (strip.index + (uint32_t)way) % (1u << strip.depth);
    return strip;
}

static uint64_t cell_of(struct geohash_strip column, struct geohash_strip row) {
    return bzd_z_order(column.index, row.index);
}

static uint64_t finest_cell(blitzdb_geo_point point, double latitude_limit) {
    return cell_of(strip_at(point.longitude, BLITZDB_GEO_LONGITUDE_MAX, GEOHASH_DEPTH),
                   strip_at(point.latitude, latitude_limit, GEOHASH_DEPTH));
}

bool bzd_geohash_is_valid(blitzdb_geo_point point) {
    return fabs(point.longitude) <= BLITZDB_GEO_LONGITUDE_MAX &&
           fabs(point.latitude) <= BLITZDB_GEO_LATITUDE_MAX;
}

double bzd_geohash_encode(blitzdb_geo_point point) {
    return (double)finest_cell(point, BLITZDB_GEO_LATITUDE_MAX);
}

static double middle(uint64_t bits, double limit) {
    struct geohash_strip strip = {limit, GEOHASH_DEPTH, (uint32_t)bzd_z_order_gather(bits)};
    double degrees = (edge(strip, 0) + edge(strip, 1)) / 2;
    return degrees < limit ? degrees : limit;
}

blitzdb_geo_point bzd_geohash_decode(double score) {
    uint64_t cell = 0;
    if (score < 0x1p64)
        cell = score >= 0 ? (uint64_t)score : (uint64_t)(int64_t)(score > -0x1p63 ? score : -0x1p63);
    return (blitzdb_geo_point){middle(cell >> 1, BLITZDB_GEO_LONGITUDE_MAX),
                               middle(cell, BLITZDB_GEO_LATITUDE_MAX)};
}

void bzd_geohash_text(blitzdb_geo_point point, char text_out[BLITZDB_GEO_HASH_SIZE]) {
    static const char letters[] = "0123456789bcdefghjkmnpqrstuvwxyz";
    uint64_t cell = finest_cell(point, 90);
    for (int i = 0; i < 10; i++)
        text_out[i] = letters[cell >> (2 * GEOHASH_DEPTH - 5 * (i + 1)) & 31];
    text_out[10] = '0';
    text_out[11] = '\0';
}

struct bzd_area bzd_geohash_area(blitzdb_geo_point center, const blitzdb_geo_math *math) {
    struct bzd_area area = {.math = math != NULL ? *math : (blitzdb_geo_math)BZD_OWN_MATH, .center = center};
    area.center_cosine = area.math.cosine(center.latitude * BZD_DEGREE);
    return area;
}

/**
 * Returns the difference of two angles in radians. Both are converted first, in a separate statement, so that
 * the compiler does not use a fused multiply-add.
 */
static double radians_between(double from_degrees, double to_degrees) {
    double from = from_degrees * BZD_DEGREE, to = to_degrees * BZD_DEGREE;
    return to - from;
}

static double arc_m(const struct bzd_area *area, double north, double east, double to_cosine) {
    if (east == 0)
        return BZD_EARTH_RADIUS_M * fabs(north);
    return bzd_haversine_m(&area->math, north, east, area->center_cosine, to_cosine);
}

double bzd_geohash_distance_m(const struct bzd_area *area, blitzdb_geo_point point) {
    return arc_m(area, radians_between(area->center.latitude, point.latitude),
                 radians_between(area->center.longitude, point.longitude),
                 area->math.cosine(point.latitude * BZD_DEGREE));
}

/**
 * Rules out most points outside a circle without trigonometry. The distance from the center to a point is at
 * least the distance to the point's parallel or meridian, and sin(x) is at least x - x^3 / 6. The margin
 * covers rounding.
 */
static bool is_far_outside(const struct bzd_area *circle, double north, double east) {
    const double radius = circle->east_m * (1.001 / BZD_EARTH_RADIUS_M);
    return fabs(north) > radius || circle->center_cosine * fabs(east) * (1 - east * east / 6) > radius;
}

bool bzd_geohash_contains(const struct bzd_area *area, blitzdb_geo_point point, double *distance_m_out) {
    double north = radians_between(area->center.latitude, point.latitude);
    double east = radians_between(area->center.longitude, point.longitude);
    if (area->is_box ? BZD_EARTH_RADIUS_M * fabs(north) > area->north_m : is_far_outside(area, north, east))
        return false;
    double cosine = area->math.cosine(point.latitude * BZD_DEGREE);
    if (area->is_box && bzd_haversine_m(&area->math, 0, east, cosine, cosine) > area->east_m)
        return false;
    *distance_m_out = arc_m(area, north, east, cosine);
    return area->is_box || *distance_m_out <= area->east_m;
}

/**
 * Returns the depth of the grid whose cells are about as large as the area. Cells get narrower towards the
 * poles.
 */
static int depth_for(const struct bzd_area *area) {
    double reach_m =
        area->is_box ? bzd_sqrt(area->east_m * area->east_m + area->north_m * area->north_m) : area->east_m;
    double latitude = fabs(area->center.latitude);
    int margin = 1 + (latitude > 66) + (latitude > 80);
    int depth = 1;
    while (depth < GEOHASH_DEPTH && reach_m * (1 << (depth + margin)) < half_equator_m)
        depth++;
    return depth;
}

/** The range of longitudes or latitudes that an area spans, and the strip that contains its center. */
struct geohash_span {
    struct geohash_strip strip;
    double min, max;
};

static struct geohash_span span_of(double center, double reach, double limit, int depth) {
    return (struct geohash_span){strip_at(center, limit, depth), center - reach, center + reach};
}

static bool fits_three_strips(const struct geohash_span *span) {
    return edge(beside(span->strip, -1), 0) <= span->min && edge(beside(span->strip, 1), 1) >= span->max;
}

static void coarsen(struct geohash_strip *strip) {
    strip->depth--;
    strip->index /= 2;
}

static bool reaches(const struct geohash_span *span, int way) {
    if (way == 0 || span->strip.depth == 1) /* With two strips, both neighbours are the same. */
        return way >= 0;
    return way < 0 ? span->min <= edge(span->strip, 0) : span->max >= edge(span->strip, 1);
}

size_t bzd_geohash_cover(const struct bzd_area *area,
                         struct bzd_geohash_range ranges_out[BZD_GEOHASH_RANGES_MAX]) {
    static const struct {
        int8_t east, north;
    } ways[BZD_GEOHASH_RANGES_MAX] = {{0, 0}, {0, 1},  {0, -1}, {1, 0},  {-1, 0},
                                      {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};
    int depth = depth_for(area);
    double north = area->north_m / BZD_EARTH_RADIUS_M / BZD_DEGREE;
    /* At depth 1 all cells are searched, and the area may be too large for the cosine. */
    double cosine = depth > 1 ? area->math.cosine((fabs(area->center.latitude) + north) * BZD_DEGREE) : 1;
    double east = area->east_m / BZD_EARTH_RADIUS_M / cosine / BZD_DEGREE;
    struct geohash_span columns = span_of(area->center.longitude, east, BLITZDB_GEO_LONGITUDE_MAX, depth);
    struct geohash_span rows = span_of(area->center.latitude, north, BLITZDB_GEO_LATITUDE_MAX, depth);
    if (depth > 1 && !(fits_three_strips(&columns) && fits_three_strips(&rows))) {
        coarsen(&columns.strip);
        coarsen(&rows.strip);
    }
    int finer_bits = 2 * (GEOHASH_DEPTH - rows.strip.depth);
    size_t count = 0;
    for (size_t i = 0; i < BZD_GEOHASH_RANGES_MAX; i++) {
        uint64_t cell = cell_of(beside(columns.strip, ways[i].east), beside(rows.strip, ways[i].north));
        if (reaches(&columns, ways[i].east) && reaches(&rows, ways[i].north))
            ranges_out[count++] =
                (struct bzd_geohash_range){(double)(cell << finer_bits), (double)((cell + 1) << finer_bits)};
    }
    return count;
}
