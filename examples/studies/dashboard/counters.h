/**
 * @file
 * @brief The numbers of a shop's dashboard: orders and money, for each region and in total, and the products
 * that earn most.
 *
 * counters_blitzdb.c keeps them in the program, counters_redis.c on a server. What has to be done at one
 * moment, and what happens if it is not, is what the study is about: each call says which way it goes.
 */
#ifndef BLITZDB_EXAMPLES_COUNTERS_H
#define BLITZDB_EXAMPLES_COUNTERS_H

#include "study.h"

enum { REGIONS = 8, PRODUCTS = 1000, BEST = 10 };

struct order {
    unsigned region;
    unsigned product;
    int64_t cents;
};

struct numbers {
    int64_t orders;
    int64_t cents;
};

/** The dashboard. If it was read at one moment, the regions add up to the total. */
struct dashboard {
    struct numbers total;
    struct numbers regions[REGIONS];
};

/** The products with the most money, the best one first. */
struct ranking {
    size_t count;
    struct place {
        unsigned product;
        int64_t cents;
    } places[BEST];
};

enum how {
    TOGETHER,   /**< at one moment */
    ONE_BY_ONE, /**< one call after the other */
};

/** Where the counters are. */
struct counters;
/** The way of one thread to them. */
struct counters_client;

/** All counters begin at 0. */
struct counters *counters_open(const struct study *study);
void counters_close(struct counters *counters);
struct counters_client *counters_connect(struct counters *counters);
void counters_disconnect(struct counters_client *client);

/**
 * Counts orders, each for its region, its product and the total. TOGETHER: each order as a whole. Answers how
 * many could be counted: a number may become too large.
 */
size_t counters_add(struct counters_client *client, const struct order *orders, size_t count, enum how how);

/** Reads all counters. */
void counters_read(struct counters_client *client, struct dashboard *dashboard_out, enum how how);

struct ranking counters_best(struct counters_client *client);

/** Whether an order that cannot be counted as a whole is not counted at all. */
bool counters_roll_back(void);

double counters_server_cpu_s(struct counters *counters);

#endif
