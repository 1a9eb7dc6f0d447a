/* Places as scores, and the cells that cover an area. */
#include "commands/sorted/geohash.h"

#include <criterion/criterion.h>
#include <math.h>
#include <stdint.h>

/* What Redis answers about Palermo and Catania. */
Test(geohash, known_places) {
    double score = bzs_geohash_encode((struct bzs_point){13.361389, 38.115556});
    struct bzs_point palermo = bzs_geohash_decode(score);
    char text[BZS_GEOHASH_TEXT_SIZE];

    bzs_geohash_text(palermo, text);

    cr_assert_eq(score, 3479099956230698.0);
    cr_assert_float_eq(palermo.longitude, 13.36138933897018433, 1e-12);
    cr_assert_float_eq(palermo.latitude, 38.11555639549629859, 1e-12);
    cr_assert_arr_eq(text, "sqc8b49rny0", sizeof(text));
    cr_assert_float_eq(bzs_geohash_distance_m(palermo, bzs_geohash_decode(3479447370796909.0)), 166274.1516,
                       1e-4);
}

/* ZADD may have given a member any score. */
Test(geohash, any_score_is_on_the_map) {
    static const double scores[] = {-HUGE_VAL, -1e30, -1, 0, 0.5, 0x1p52, 0x1p63, 1e30, HUGE_VAL};
    for (size_t i = 0; i < sizeof(scores) / sizeof(scores[0]); i++)
        cr_assert(bzs_geohash_is_valid(bzs_geohash_decode(scores[i])));
}

/** From -1 to 1. */
static double draw(void) {
    static uint64_t state = 1;
    state = state * 6364136223846793005 + 1;
    return (double)(state >> 11) * 0x1p-52 - 1;
}

static size_t times_covered(const struct bzs_area *area, double score) {
    struct bzs_geohash_range ranges[BZS_GEOHASH_RANGES_MAX];
    size_t times = 0;
    for (size_t i = bzs_geohash_cover(area, ranges); i-- > 0;)
        times += ranges[i].min <= score && score < ranges[i].end;
    return times;
}

/* Each place in an area of 1 m to 1000 km is in just one cell, across the date line too; the far side is in
 * none. */
Test(geohash, cover) {
    size_t inside = 0;
    for (int i = 0; i < 20000; i++) {
        double reach_m = pow(10, 3 + 3 * draw());
        struct bzs_area area = {{i % 3 == 0 ? 179.9999 : 180 * draw(), 0}, i % 2 == 0, reach_m, reach_m};
        area.centre.latitude = 70 * draw();
        struct bzs_point point = area.centre;
        point.longitude = remainder(point.longitude + draw() * reach_m / 4e4, 360);
        point.latitude += draw() * reach_m / 1e5;
        double score = bzs_geohash_encode(point), distance_m = 0;
        if (bzs_geohash_contains(&area, bzs_geohash_decode(score), &distance_m)) {
            inside++;
            cr_assert_eq(times_covered(&area, score), 1, "case %d", i);
        }
        point.longitude = remainder(point.longitude + 180, 360);
        cr_assert(reach_m > 1e5 || times_covered(&area, bzs_geohash_encode(point)) == 0, "case %d", i);
    }
    cr_assert_gt(inside, 5000);
}
