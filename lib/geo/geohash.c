#include "commands/sorted/geohash.h"

#include <math.h>
#include <stdint.h>

enum { DEPTH_MAX = 26 };

static const double longitude_max = 180;
static const double latitude_max = 85.05112878;
static const double earth_radius_m = 6372797.560856;
static const double half_equator_m = 20037726.37;
static const double degree = 3.14159265358979323846 / 180;

/** The lower half of every 2, 4, ... 64 bits. */
static const uint64_t halves[] = {0x5555555555555555, 0x3333333333333333, 0x0F0F0F0F0F0F0F0F,
                                  0x00FF00FF00FF00FF, 0x0000FFFF0000FFFF, 0x00000000FFFFFFFF};

/** Moves bit i to bit 2i. */
static uint64_t spread(uint64_t bits) {
    for (unsigned i = 5; i-- > 0;)
        bits = (bits | bits << (1U << i)) & halves[i];
    return bits;
}

/** Moves bit 2i to bit i. */
static uint64_t gather(uint64_t bits) {
    bits &= halves[0];
    for (unsigned i = 0; i < 5; i++)
        bits = (bits | bits >> (1U << i)) & halves[i + 1];
    return bits;
}

/** A column or a row: one of the 2^depth parts of the degrees from -limit to limit. */
struct strip {
    double limit;
    int depth;
    uint64_t index;
};

static struct strip strip_at(double degrees, double limit, int depth) {
    return (struct strip){limit, depth, (uint64_t)((degrees + limit) / (2 * limit) * (1 << depth))};
}

/** Where it begins (side 0) or ends (1). */
static double edge(struct strip strip, unsigned side) {
    double share = (double)(strip.index + side) / (1 << strip.depth);
    double degrees = share * (2 * strip.limit); /* apart from the sum: fused, they would round otherwise */
    return degrees - strip.limit;
}

/** The strip before (-1) or behind (1); the first follows the last. */
static struct strip beside(struct strip strip, int way) {
    if (way != 0)
        strip.index = (strip.index + (uint64_t)way) % ((uint64_t)1 << strip.depth);
    return strip;
}

static uint64_t cell_of(struct strip column, struct strip row) {
    return spread(column.index) << 1 | spread(row.index);
}

static uint64_t finest_cell(struct bzs_point point, double latitude_limit) {
    return cell_of(strip_at(point.longitude, longitude_max, DEPTH_MAX),
                   strip_at(point.latitude, latitude_limit, DEPTH_MAX));
}

bool bzs_geohash_is_valid(struct bzs_point point) {
    return fabs(point.longitude) <= longitude_max && fabs(point.latitude) <= latitude_max;
}

double bzs_geohash_encode(struct bzs_point point) {
    return (double)finest_cell(point, latitude_max);
}

static double middle(uint64_t bits, double limit) {
    struct strip strip = {limit, DEPTH_MAX, gather(bits)};
    return fmin((edge(strip, 0) + edge(strip, 1)) / 2, limit);
}

struct bzs_point bzs_geohash_decode(double score) {
    uint64_t cell = 0;
    if (score < 0x1p64)
        cell = score >= 0 ? (uint64_t)score : (uint64_t)(int64_t)fmax(score, -0x1p63);
    return (struct bzs_point){middle(cell >> 1, longitude_max), middle(cell, latitude_max)};
}

void bzs_geohash_text(struct bzs_point point, char text_out[BZS_GEOHASH_TEXT_SIZE]) {
    static const char letters[] = "0123456789bcdefghjkmnpqrstuvwxyz";
    uint64_t cell = finest_cell(point, 90);
    for (int i = 1; i < BZS_GEOHASH_TEXT_SIZE; i++)
        text_out[i - 1] = letters[cell >> (2 * DEPTH_MAX - 5 * i) & 31];
    text_out[BZS_GEOHASH_TEXT_SIZE - 1] = '0';
}

double bzs_geohash_distance_m(struct bzs_point from, struct bzs_point to) {
    struct bzs_point a = {from.longitude * degree, from.latitude * degree};
    struct bzs_point b = {to.longitude * degree, to.latitude * degree};
    if (a.longitude == b.longitude)
        return earth_radius_m * fabs(b.latitude - a.latitude);
    double north = sin((b.latitude - a.latitude) / 2);
    double east = sin((b.longitude - a.longitude) / 2);
    double haversine = north * north + cos(a.latitude) * cos(b.latitude) * east * east;
    return 2 * earth_radius_m * asin(sqrt(fmin(haversine, 1)));
}

bool bzs_geohash_contains(const struct bzs_area *area, struct bzs_point point, double *distance_m_out) {
    struct bzs_point corner = {area->centre.longitude, point.latitude};
    if (area->is_box && (bzs_geohash_distance_m(area->centre, corner) > area->north_m ||
                         bzs_geohash_distance_m(point, corner) > area->east_m))
        return false;
    *distance_m_out = bzs_geohash_distance_m(area->centre, point);
    return area->is_box || *distance_m_out <= area->east_m;
}

/** The grid whose cells are about as large as the area; they get narrower towards the poles. */
static int depth_for(const struct bzs_area *area) {
    double reach_m = area->is_box ? hypot(area->east_m, area->north_m) : area->east_m;
    double latitude = fabs(area->centre.latitude);
    int margin = 1 + (latitude > 66) + (latitude > 80);
    int depth = 1;
    while (depth < DEPTH_MAX && reach_m * (1 << (depth + margin)) < half_equator_m)
        depth++;
    return depth;
}

/** The degrees that an area spans in one direction, and the strip of its centre. */
struct span {
    struct strip strip;
    double min, max;
};

static struct span span_of(double centre, double reach, double limit, int depth) {
    return (struct span){strip_at(centre, limit, depth), centre - reach, centre + reach};
}

static bool fits_three_strips(const struct span *span) {
    return edge(beside(span->strip, -1), 0) <= span->min && edge(beside(span->strip, 1), 1) >= span->max;
}

static void coarsen(struct strip *strip) {
    strip->depth--;
    strip->index /= 2;
}

static bool reaches(const struct span *span, int way) {
    if (way == 0 || span->strip.depth == 1) /* of two strips, both neighbours are the same */
        return way >= 0;
    return way < 0 ? span->min <= edge(span->strip, 0) : span->max >= edge(span->strip, 1);
}

size_t bzs_geohash_cover(const struct bzs_area *area,
                         struct bzs_geohash_range ranges_out[BZS_GEOHASH_RANGES_MAX]) {
    static const struct {
        int east, north;
    } ways[BZS_GEOHASH_RANGES_MAX] = {{0, 0}, {0, 1},  {0, -1}, {1, 0},  {-1, 0},
                                      {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};
    int depth = depth_for(area);
    double north = area->north_m / earth_radius_m / degree;
    double east =
        area->east_m / earth_radius_m / cos((fabs(area->centre.latitude) + north) * degree) / degree;
    struct span columns = span_of(area->centre.longitude, east, longitude_max, depth);
    struct span rows = span_of(area->centre.latitude, north, latitude_max, depth);
    if (depth > 1 && !(fits_three_strips(&columns) && fits_three_strips(&rows))) {
        coarsen(&columns.strip);
        coarsen(&rows.strip);
    }
    int finer_bits = 2 * (DEPTH_MAX - rows.strip.depth);
    size_t count = 0;
    for (size_t i = 0; i < BZS_GEOHASH_RANGES_MAX; i++) {
        uint64_t cell = cell_of(beside(columns.strip, ways[i].east), beside(rows.strip, ways[i].north));
        if (reaches(&columns, ways[i].east) && reaches(&rows, ways[i].north))
            ranges_out[count++] =
                (struct bzs_geohash_range){(double)(cell << finer_bits), (double)((cell + 1) << finer_bits)};
    }
    return count;
}
