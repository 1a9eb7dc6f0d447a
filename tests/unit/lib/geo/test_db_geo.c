/* The calls of geo.h. The expected numbers are the replies of Redis for the same places. */
#include <math.h>

#include "../collections/collection_fixture.h"

static const blitzdb_geo_member places[] = {{"Palermo", 7, .point = {13.361389, 38.115556}},
                                            {"Catania", 7, .point = {15.087269, 37.502669}},
                                            {"west", 4, .point = {12.758489, 38.788135}},
                                            {"", 0, .point = {17.241510, 38.788135}}};
static const blitzdb_key keys[] = {{"sicily", 6, 0}, {"near", 4, 0}};
static blitzdb_geo_query query;

static void open_sicily(void) {
    fixture_open();
    OK(blitzdb_geo_add(db, T("sicily"), 4, places, 0, &outcome));
    query = (blitzdb_geo_query){sizeof query, .center = {15, 37}, .radius = 200, .unit_m = 1000};
}

TestSuite(geo, .init = open_sicily, .fini = fixture_close);

static int note_member(void *user, const blitzdb_geo_member *member) {
    sprintf(seen + strlen(seen), "%.*s:%.4f ", (int)member->size, (const char *)member->data,
            member->distance);
    return user != NULL;
}

static blitzdb_status search(blitzdb *handle, const char *key) {
    seen[0] = '\0';
    return blitzdb_geo_search(handle, T(key), &query, note_member, NULL, &outcome.length);
}

static const char *found(uint32_t flags, uint64_t limit) {
    query.flags = flags;
    query.limit = limit;
    OK(search(db, "sicily"));
    return seen;
}

Test(geo, returns_positions_distances_and_hashes) {
    blitzdb_geo_point points[2];
    char text[BLITZDB_GEO_HASH_SIZE];
    double distance_m;

    OK(blitzdb_geo_positions(db, T("sicily"), parse("Palermo Rome"), parsed, points));
    OK(blitzdb_geo_hash(&points[0], text));
    OK(blitzdb_geo_distance(db, T("sicily"), T("Palermo"), T("Catania"), &distance_m));

    cr_assert(points[0].longitude == 13.36138933897018433 && points[0].latitude == 38.11555639549629859);
    cr_assert(isnan(points[1].longitude) && isnan(points[1].latitude));
    cr_assert_str_eq(text, "sqc8b49rny0");
    cr_assert_float_eq(distance_m, 166274.1516, 1e-4);
    cr_assert_eq(blitzdb_geo_hash(&points[1], text), BLITZDB_OUT_OF_RANGE);
    cr_assert_eq(blitzdb_geo_distance(db, T("sicily"), T("Palermo"), T("Rome"), &distance_m),
                 BLITZDB_NOT_FOUND);
}

Test(geo, adds_all_members_or_none) {
    blitzdb_geo_member many[100];
    for (size_t i = 0; i < 100; i++)
        many[i] = (blitzdb_geo_member){seen, i, .point = {(double)i, i < 99 ? 0 : 85.06}};

    cr_assert_eq(blitzdb_geo_add(db, T("sicily"), 100, many, 0, NULL), BLITZDB_OUT_OF_RANGE);
    cr_assert_eq(blitzdb_geo_add(db, T("sicily"), 1, many, BLITZDB_ONLY_LESS, NULL), BLITZDB_INVALID);
    cr_assert_eq(length(db, "sicily"), 4);
    OK(blitzdb_geo_add(db, T("sicily"), 99, many, BLITZDB_ONLY_EXISTING, &outcome));
    cr_assert(outcome.added == 0 && outcome.updated == 1);
}

Test(geo, searches_circles_and_boxes) {
    uint64_t candidates;

    cr_assert_str_eq(found(0, 0), "Palermo:190.4424 Catania:56.4413 ");
    cr_assert_str_eq(found(0, 1), "Catania:56.4413 ");
    cr_assert_str_eq(found(BLITZDB_GEO_ANY, 1), "Palermo:190.4424 ");
    query.width = query.height = 400;
    cr_assert_str_eq(found(BLITZDB_GEO_BOX | BLITZDB_GEO_FARTHEST_FIRST, 3),
                     "west:279.7405 :279.7403 Palermo:190.4424 ");
    cr_assert_eq(outcome.length, 3);
    OK(blitzdb_geo_estimate(db, T("sicily"), &query, &candidates));
    cr_assert_eq(candidates, 4);
    seen[0] = '\0';
    OK(blitzdb_geo_search(db, T("sicily"), &query, note_member, &query, NULL));
    cr_assert_str_eq(seen, "west:279.7405 ");
}

Test(geo, stops_at_the_work_limit) {
    query.work_max = 4;
    cr_assert_str_eq(found(0, 0), "Palermo:190.4424 Catania:56.4413 ");
    query.work_max = 3;
    cr_assert_eq(search(db, "sicily"), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_geo_store(db, &keys[0], &keys[1], &query, NULL), BLITZDB_TOO_LARGE);
    cr_assert_eq(length(db, "near"), 0);
    cr_assert_str_eq(found(BLITZDB_GEO_ANY, 1), "Palermo:190.4424 ");
    query.limit = 3;
    cr_assert_eq(search(db, "sicily"), BLITZDB_TOO_LARGE);
    cr_assert_str_empty(seen);
}

Test(geo, searches_around_a_member) {
    query.member = "Catania";
    query.member_size = 7;
    query.radius = 170;
    query.math = &(blitzdb_geo_math){sin, cos, asin};

    cr_assert_str_eq(found(BLITZDB_GEO_NEAREST_FIRST, 0), "Catania:0.0000 Palermo:166.2742 ");
    query.member_size = 3;
    cr_assert_eq(search(db, "sicily"), BLITZDB_NOT_FOUND);
    OK(search(db, "absent"));
    cr_assert_eq(outcome.length, 0);
}

Test(geo, refuses_bad_queries) {
    const blitzdb_geo_math incomplete = {sin, cos, NULL};
    const blitzdb_geo_query bad[] = {
        {sizeof query, .radius = -1},
        {sizeof query, .width = NAN},
        {sizeof query, .center = {181, 0}},
        {sizeof query, .flags = BLITZDB_GEO_ANY},
        {sizeof query, .flags = BLITZDB_GEO_NEAREST_FIRST | BLITZDB_GEO_FARTHEST_FIRST},
        {sizeof query, .math = &incomplete},
        {.radius = 1}};
    OK(set_text(db, "near", "text"));

    cr_assert_eq(search(db, "near"), BLITZDB_WRONG_TYPE);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        cr_assert_eq(blitzdb_geo_store(db, &keys[0], &keys[1], &bad[i], NULL),
                     i < 3 ? BLITZDB_OUT_OF_RANGE : BLITZDB_INVALID, "query %zu", i);
    cr_assert_str_eq(get_text(db, "near"), "text");
}

Test(geo, stores_positions_or_distances) {
    OK(blitzdb_geo_store(db, &keys[0], &keys[1], &query, &outcome));
    OK(search(db, "near"));
    cr_assert_str_eq(seen, "Palermo:190.4424 Catania:56.4413 ");

    query.flags = BLITZDB_GEO_STORE_DISTANCE;
    OK(blitzdb_geo_store(db, &keys[0], &keys[1], &query, &outcome));
    cr_assert_str_eq(all(db, "near"), "Catania:56.4413 Palermo:190.442");

    query.radius = 1;
    OK(blitzdb_geo_store(db, &keys[0], &keys[1], &query, &outcome));
    cr_assert(outcome.removed == 1 && exists_text(db, "near") == BLITZDB_NOT_FOUND);
}

/** Adds a member and stores the search around it. The name is overwritten afterwards. */
static void add_and_store(blitzdb *handle) {
    char name[] = "Etna";
    const blitzdb_geo_member etna = {name, 4, .point = {15, 37.75}};
    const blitzdb_geo_query around = {sizeof around, .member = name, .member_size = 4, .radius = 50000};
    OK(blitzdb_geo_add(handle, T("sicily"), 1, &etna, 0, NULL));
    OK(blitzdb_geo_store(handle, &keys[0], &keys[1], &around, NULL));
    name[0] = '?';
}

Test(geo, works_in_a_transaction) {
    blitzdb_txn *txn;
    blitzdb *inside;
    OK(blitzdb_txn_begin(db, keys, 2, &txn));
    OK(blitzdb_txn_handle(txn, 0, &inside));

    add_and_store(inside);
    OK(search(inside, "near"));
    blitzdb_txn_abort(txn);

    cr_assert_eq(outcome.length, 2);
    cr_assert(length(db, "sicily") == 4 && length(db, "near") == 0);
}

Test(geo, works_in_a_batch) {
    blitzdb_batch *batch;
    blitzdb *inside;
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &inside));

    add_and_store(inside);
    cr_assert_eq(length(db, "near"), 0);
    OK(blitzdb_batch_commit(batch, 0, NULL));
    blitzdb_batch_destroy(batch);
    reopen();

    cr_assert(length(db, "sicily") == 5 && length(db, "near") == 2);
}
