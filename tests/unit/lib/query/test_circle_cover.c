/** A radius query finds every point of its circle once, and examines few others. */
#include <blitzdb/filters.h>

#include "query/distance.h"

#include "db_fixture.h"
#include "rng.h"

enum { POINT_COUNT = 1000 };

static double points[POINT_COUNT][2];

static void open_with_index(void) {
    const blitzdb_field field = {"at", BLITZDB_FIELD_POINT, .size = sizeof *points};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_STRING, .fields = &field, .field_count = 1};
    fixture_open();
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
}

TestSuite(circle_cover, .init = open_with_index, .fini = fixture_close);

static void set_point(unsigned number, double longitude, double latitude) {
    points[number][0] = longitude;
    points[number][1] = latitude;
    cr_assert_eq(blitzdb_set(db, &number, sizeof number, points[number], sizeof *points), BLITZDB_OK);
}

static uint64_t count_within(const double center[2], double radius_m, uint32_t effort) {
    uint64_t total;
    const blitzdb_filter filter = {.test = BLITZDB_TEST_WITHIN,
                                   .field = "at",
                                   .value = blitzdb_datum_bytes(center, sizeof *points),
                                   .upper = blitzdb_datum_real(radius_m)};
    const blitzdb_query query = {
        .struct_size = sizeof query, .index = "i", .filter = &filter, .total_out = &total, .effort = effort};
    cr_assert_eq(blitzdb_query_execute(db, &query, NULL, NULL), BLITZDB_OK);
    return total;
}

/** Returns degrees up to a limit. Most are near 0 or near the limit, where the squares of the grid meet. */
static double draw_degrees(struct rng *rng, double limit) {
    const double offset = limit * (double)rng_below(rng, 20) / 19 /
                          (double)(UINT64_C(1) << rng_below(rng, 6) * rng_below(rng, 7));
    return (rng_below(rng, 2) == 0 ? offset : limit - offset) * (rng_below(rng, 2) == 0 ? 1 : -1);
}

/* Each circle passes exactly through a point. Many cross the antimeridian or contain a pole. */
Test(circle_cover, finds_what_a_full_scan_finds) {
    struct rng rng = {1};
    cr_assert_eq(count_within(points[0], 1000, 0), 0);
    for (unsigned i = 0; i < POINT_COUNT; i++) {
        const double longitude = draw_degrees(&rng, 180);
        set_point(i, longitude, draw_degrees(&rng, 90));
    }

    for (unsigned i = 0; i < POINT_COUNT; i++) {
        const double radius_m =
            bzd_distance_m(points[i], points[i % 50 == 0 ? i : rng_below(&rng, POINT_COUNT)]);
        uint64_t expected = 0;
        for (unsigned k = 0; k < POINT_COUNT; k++)
            expected += bzd_distance_m(points[i], points[k]) <= radius_m;
        cr_assert_eq(count_within(points[i], radius_m, 0), expected, "around point %u", i);
    }
    cr_assert_eq(count_within(points[0], 1e300, 0), POINT_COUNT);
    cr_assert_eq(count_within(points[0], -1e300, 0), 0);
}

/* The points lie along a parallel and along a meridian, 111 m apart. */
Test(circle_cover, examines_only_nearby_points) {
    for (unsigned i = 0; i < POINT_COUNT / 2; i++) {
        set_point(2 * i, 10 + i * 0.002, 60);
        set_point(2 * i + 1, 10, 60.001 + i * 0.001);
    }

    cr_assert_eq(count_within(points[400], 150, 10), 3);
    cr_assert_eq(count_within(points[401], 150, 10), 3);
}
