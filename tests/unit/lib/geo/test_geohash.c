/* Positions as scores, and the cells that cover an area. */
#include "geo/geohash.h"

#include <criterion/criterion.h>
#include <math.h>

#include "base/sphere.h"

/* The results match those of Redis for Palermo and Catania. */
Test(geohash, known_places) {
    double score = bzd_geohash_encode((blitzdb_geo_point){13.361389, 38.115556});
    blitzdb_geo_point palermo = bzd_geohash_decode(score);
    char text[BLITZDB_GEO_HASH_SIZE];

    bzd_geohash_text(palermo, text);

    cr_assert_eq(score, 3479099956230698.0);
    cr_assert_float_eq(palermo.longitude, 13.36138933897018433, 1e-12);
    cr_assert_float_eq(palermo.latitude, 38.11555639549629859, 1e-12);
    cr_assert_arr_eq(text, "sqc8b49rny0", sizeof(text));
    const struct bzd_area origin = bzd_geohash_area(palermo, NULL);
    cr_assert_float_eq(bzd_geohash_distance_m(&origin, bzd_geohash_decode(3479447370796909.0)), 166274.1516,
                       1e-4);
}

/* ZADD may have given a member any score. */
Test(geohash, any_score_is_on_the_map) {
    static const double scores[] = {-HUGE_VAL, -1e30, -1, 0, 0.5, 0x1p52, 0x1p63, 1e30, HUGE_VAL};
    for (size_t i = 0; i < sizeof(scores) / sizeof(scores[0]); i++)
        cr_assert(bzd_geohash_is_valid(bzd_geohash_decode(scores[i])));
}

/** Returns a random number from -1 to 1. */
static double draw(void) {
    static uint64_t state = 1;
    state = state * 6364136223846793005 + 1;
    return (double)(state >> 11) * 0x1p-52 - 1;
}

static size_t times_covered(const struct bzd_area *area, double score) {
    struct bzd_geohash_range ranges[BZD_GEOHASH_RANGES_MAX];
    size_t times = 0;
    for (size_t i = bzd_geohash_cover(area, ranges); i-- > 0;)
        times += ranges[i].min <= score && score < ranges[i].end;
    return times;
}

/*
 * Each position in an area of 1 m to 1000 km is in exactly one cell, even across the date line. The far side
 * of the earth is in none.
 */
Test(geohash, cover) {
    size_t inside = 0;
    for (int i = 0; i < 20000; i++) {
        double reach_m = pow(10, 3 + 3 * draw());
        const double longitude = i % 3 == 0 ? 179.9999 : 180 * draw();
        struct bzd_area area = bzd_geohash_area((blitzdb_geo_point){longitude, 70 * draw()}, NULL);
        area.is_box = i % 2 == 0;
        area.east_m = area.north_m = reach_m;
        blitzdb_geo_point point = area.center;
        point.longitude = remainder(point.longitude + draw() * reach_m / 4e4, 360);
        point.latitude += draw() * reach_m / 1e5;
        double score = bzd_geohash_encode(point), distance_m = 0;
        if (bzd_geohash_contains(&area, bzd_geohash_decode(score), &distance_m)) {
            inside++;
            cr_assert_eq(times_covered(&area, score), 1, "case %d", i);
        }
        point.longitude = remainder(point.longitude + 180, 360);
        cr_assert(reach_m > 1e5 || times_covered(&area, bzd_geohash_encode(point)) == 0, "case %d", i);
    }
    cr_assert_gt(inside, 5000);
}

/* The quick test for distant points rejects no point on the edge, from centimeters to half of the earth. */
Test(geohash, a_circle_ends_exactly_at_its_radius) {
    for (int i = 0; i < 20000; i++) {
        struct bzd_area area = bzd_geohash_area((blitzdb_geo_point){180 * draw(), 85 * draw()}, NULL);
        const double east = draw() * pow(10, 5 * draw() - 2), north = draw() * pow(10, 5 * draw() - 2);
        const blitzdb_geo_point point = {remainder(area.center.longitude + east, 360),
                                         remainder(area.center.latitude + north, 170)};
        double distance_m;
        area.east_m = bzd_geohash_distance_m(&area, point);
        cr_assert(bzd_geohash_contains(&area, point, &distance_m), "case %d", i);
        area.east_m = nextafter(area.east_m, -1);
        cr_assert_not(bzd_geohash_contains(&area, point, &distance_m), "case %d", i);
    }
}

static size_t differs(double own, double libm) {
    cr_assert(own == libm || nextafter(own, libm) == libm, "%a is not %a", own, libm);
    return own != libm;
}

/* The library's trigonometry is at most one step from that of libm, and rarely differs at all. */
Test(geohash, trigonometry) {
    enum { ROUNDS = 20000 };
    size_t different = 0;
    for (int i = 0; i < ROUNDS; i++) {
        const double share = draw() * pow(10, -(i % 4)), angle = share * M_PI;
        different += differs(bzd_sin(angle), sin(angle)) + differs(bzd_cos(angle), cos(angle));
        different += differs(bzd_asin(fabs(share)), asin(fabs(share)));
    }
    for (int eighths = -4; eighths <= 4; eighths++) {
        const double angle = eighths * M_PI / 4, sine = fabs(eighths / 4.0);
        different += differs(bzd_sin(angle), sin(angle)) + differs(bzd_cos(angle), cos(angle));
        different += differs(bzd_asin(sine), asin(sine));
    }
    cr_assert_lt(different, 3 * ROUNDS / 100);
}
