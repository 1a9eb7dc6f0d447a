/* A search with a limit returns the beginning of the same search without one, and does far less work. */
#include <math.h>

#include "../collections/collection_fixture.h"

enum { MEMBERS = 3000 };

struct distances {
    size_t count;
    double list[MEMBERS + 1]; /* One test adds a member to the crowd. */
};

static uint64_t arcsines;

TestSuite(geo_limit, .init = fixture_open, .fini = fixture_close);

/** Returns a random number from -1 to 1. */
static double draw(void) {
    static uint64_t state = 1;
    state = state * 6364136223846793005 + 1;
    return (double)(state >> 11) * 0x1p-52 - 1;
}

static blitzdb_geo_point point_near(blitzdb_geo_point center, double degrees) {
    return (blitzdb_geo_point){remainder(center.longitude + degrees * draw(), 360),
                               fmax(-85, fmin(85, center.latitude + degrees * draw()))};
}

/** Replaces the members. If `is_clustered`, their distances from the center span six powers of ten. */
static void scatter(blitzdb_geo_point center, double degrees, bool is_clustered) {
    for (unsigned i = 0; i < MEMBERS; i++) {
        const double spread = is_clustered ? degrees * pow(10, 3 * draw() - 3) : degrees;
        const blitzdb_geo_member member = {&i, sizeof i, .point = point_near(center, spread)};
        OK(blitzdb_geo_add(db, T("places"), 1, &member, 0, &outcome));
    }
}

static int note_distance(void *user, const blitzdb_geo_member *member) {
    struct distances *distances = user;
    distances->list[distances->count++] = member->distance;
    return 0;
}

/** Compares a search with the same search without its limit, and returns the number of its results. */
static size_t expect_prefix(blitzdb_geo_query query) {
    static struct distances few, all;
    const uint64_t limit = query.limit;
    few.count = all.count = 0;
    OK(blitzdb_geo_search(db, T("places"), &query, note_distance, &few, NULL));
    query.limit = 0;
    OK(blitzdb_geo_search(db, T("places"), &query, note_distance, &all, NULL));
    cr_assert_eq(few.count, all.count < limit ? all.count : limit);
    cr_assert_arr_eq(few.list, all.list, few.count * sizeof *few.list, "around %f, %f within %f m",
                     query.center.longitude, query.center.latitude, query.radius);
    return few.count;
}

Test(geo_limit, finds_the_same_members) {
    static const blitzdb_geo_point centers[] = {{10, 50}, {179.99, -20}, {0, 0}, {-60, 75}, {120, -84}};
    size_t results = 0;
    for (unsigned round = 0; round < 10; round++) {
        const blitzdb_geo_point center = centers[round / 2];
        scatter(center, 10, round % 2 == 0);
        for (unsigned i = 0; i < 40; i++) {
            /* Every fourth area is the whole earth. The others are too small to include a pole. */
            const double radius = i % 4 == 0 ? 1e300 : pow(10, 4.4 + draw());
            const uint32_t order = i % 5 == 0 ? BLITZDB_GEO_FARTHEST_FIRST : BLITZDB_GEO_NEAREST_FIRST;
            results += expect_prefix((blitzdb_geo_query){
                sizeof(blitzdb_geo_query), .center = point_near(center, pow(10, 3 * draw() - 1)),
                .radius = radius, .width = 2 * radius, .height = radius / (1 + i % 7),
                .limit = 1 + i * i / 20, .flags = order | (i % 3 == 0 ? BLITZDB_GEO_BOX : 0)});
        }
    }
    cr_assert_gt(results, 3000);
}

Test(geo_limit, ends_if_all_members_share_one_position) {
    const blitzdb_geo_point center = {10, 50};
    scatter(center, 0, false);
    const blitzdb_geo_query query = {sizeof query, .center = center, .radius = 1000, .limit = 5,
                                     .flags = BLITZDB_GEO_NEAREST_FIRST};
    cr_assert_eq(expect_prefix(query), 5);
}

/* The crowd is 600 km to the west, and a single member is 617 km to the south. The pole is 556 km away. */
Test(geo_limit, misses_nothing_near_a_pole) {
    const blitzdb_geo_member south = {"south", 5, .point = {1, 79.45}};
    const blitzdb_geo_query query = {sizeof query, .center = {1, 85}, .radius = 1e300, .limit = 1,
                                     .flags = BLITZDB_GEO_NEAREST_FIRST};
    scatter((blitzdb_geo_point){-64.4, 85}, 0.001, false);
    OK(blitzdb_geo_add(db, T("places"), 1, &south, 0, &outcome));
    cr_assert_eq(expect_prefix(query), 1);
}

static double count_arcsine(double sine) {
    arcsines++;
    return asin(sine);
}

/* Each distance takes one arcsine. */
Test(geo_limit, measures_only_the_members_near_the_center) {
    static const blitzdb_geo_math math = {sin, cos, count_arcsine};
    const blitzdb_geo_query query = {sizeof query, .center = {10, 50}, .radius = 1e6, .limit = 5,
                                     .math = &math};
    scatter(query.center, 1, false);
    OK(blitzdb_geo_search(db, T("places"), &query, NULL, NULL, &outcome.length));
    cr_assert_eq(outcome.length, 5);
    cr_assert_lt(arcsines, MEMBERS / 10);
}
