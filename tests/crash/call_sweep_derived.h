/**
 * @file
 * @brief The calls that compute with a whole collection. call_sweep.c sweeps them in a database that has
 * collections.
 */
#ifndef BLITZDB_TESTS_CALL_SWEEP_DERIVED_H
#define BLITZDB_TESTS_CALL_SWEEP_DERIVED_H

#include "call_sweep_collections.h"

static const blitzdb_geo_query whole_earth = {sizeof whole_earth, .radius = 1e8, .limit = 3};

static blitzdb_status do_geo_add(struct probe *probe) {
    static const blitzdb_geo_member members[40] = {{"place", 5, .point = {13, 38}}};
    return blitzdb_geo_add(probe->db, "z0", 2, 40, members, 0, NULL);
}

static blitzdb_status do_geo_reads(struct probe *probe) {
    const blitzdb_element name = {.data = "1", .size = 1};
    blitzdb *db = probe->db;
    blitzdb_geo_point point;
    char text[BLITZDB_GEO_HASH_SIZE];
    double distance_m;
    uint64_t count = 0;
    blitzdb_status status = blitzdb_geo_positions(db, "z0", 2, 1, &name, &point);
    status = status == BLITZDB_OK ? blitzdb_geo_hash(&point, text) : status;
    status = status == BLITZDB_OK ? blitzdb_geo_distance(db, "z0", 2, "1", 1, "2", 1, &distance_m) : status;
    status = status == BLITZDB_OK ? blitzdb_geo_estimate(db, "z0", 2, &whole_earth, &count) : status;
    status =
        status == BLITZDB_OK ? blitzdb_geo_search(db, "z0", 2, &whole_earth, NULL, NULL, &count) : status;
    return status == BLITZDB_OK && count != 3 ? BLITZDB_CORRUPT : status;
}

static blitzdb_status do_geo_store(struct probe *probe) {
    static const blitzdb_key keys[] = {{"z0", 2, 0}, {"z1", 2, 0}};
    return blitzdb_geo_store(probe->db, &keys[0], &keys[1], &whole_earth, NULL);
}

static void sweep_derived(void (*sweep)(const struct world *, const struct call *)) {
    static blitzdb_status (*const runs[])(struct probe *) = {do_geo_add, do_geo_reads, do_geo_store};
    swept = (struct operation){0};
    for (unsigned i = 0; i < sizeof runs / sizeof *runs; i++)
        sweep_in_turn(runs[i], 100 + i, sweep);
}

#endif
