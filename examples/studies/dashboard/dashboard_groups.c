/**
 * @file
 * @brief A dashboard without counters. It stores the orders themselves, and computes its numbers with
 * queries.
 */
#include <inttypes.h>

#include "check.h"
#include "counters.h"

enum { ORDERS = 3000 };

/** The program's own totals for each group, against which the query results are checked. */
struct tally {
    struct numbers groups[PRODUCTS];
    uint64_t rows;
};

static void declare(blitzdb *db) {
    const blitzdb_field fields[] = {{BLITZDB_MEMBER(struct order, region), .kind = BLITZDB_FIELD_NUMBER,
                                     .format = BLITZDB_NUMBER_UNSIGNED},
                                    {BLITZDB_MEMBER(struct order, product), .kind = BLITZDB_FIELD_NUMBER,
                                     .format = BLITZDB_NUMBER_UNSIGNED},
                                    {BLITZDB_MEMBER(struct order, cents), .kind = BLITZDB_FIELD_NUMBER,
                                     .format = BLITZDB_NUMBER_SIGNED, .flags = BLITZDB_FIELD_UNSORTED}};
    const blitzdb_index index = {sizeof index, "orders", BLITZDB_TYPE_STRING, .fields = fields,
                                 .field_count = 3};
    check(blitzdb_index_create(db, &index, NULL), "declaring the index");
}

static int show(void *user, const blitzdb_row *row) {
    struct tally *tally = user;
    const int64_t group = row->columns[0].integer;
    const struct numbers found = {row->columns[1].integer, row->columns[2].integer};
    printf("%8" PRId64 " %5" PRId64 " orders %9" PRId64 " cents\n", group, found.orders, found.cents);

    struct numbers *counted = &tally->groups[group];
    study_expect(found.orders == counted->orders && found.cents == counted->cents, "a group adds up");
    *counted = (struct numbers){0};
    for (size_t i = 0; i < PRODUCTS; i++)
        study_expect(tally->groups[i].cents <= found.cents, "no better group is left");
    tally->rows++;
    return 0;
}

static void show_best(blitzdb *db, const char *field, uint64_t limit, struct tally *tally) {
    printf("%8s\n", field);
    const blitzdb_column columns[] = {{.kind = BLITZDB_COLUMN_GROUP, .field = field},
                                      {.kind = BLITZDB_COLUMN_COUNT},
                                      {.kind = BLITZDB_COLUMN_SUM, .field = "cents", .order = -1}};
    const blitzdb_query best = {sizeof best, "orders", .columns = columns, .column_count = 3, .limit = limit};
    check(blitzdb_query_execute(db, &best, show, tally), "querying the groups");
    study_expect(tally->rows == limit, "no group is missing");
}

static void count(struct numbers *numbers, int64_t cents) {
    numbers->orders++;
    numbers->cents += cents;
}

int main(void) {
    blitzdb *db;
    check(blitzdb_open(NULL, NULL, &db), "opening");
    declare(db);

    struct study_random random = {1};
    struct tally regions = {0}, products = {0};
    for (uint32_t id = 0; id < ORDERS; id++) {
        struct order order = {.region = (unsigned)study_random_below(&random, REGIONS)};
        order.product = (unsigned)study_random_below(&random, PRODUCTS);
        order.cents = 1 + (int64_t)study_random_below(&random, 10000);
        check(blitzdb_set(db, &id, sizeof id, &order, sizeof order), "keeping an order");
        if (id % 10 == 0) {
            check(blitzdb_del(db, &id, sizeof id), "cancelling it");
            continue;
        }
        count(&regions.groups[order.region], order.cents);
        count(&products.groups[order.product], order.cents);
    }

    show_best(db, "region", REGIONS, &regions);
    show_best(db, "product", BEST, &products);
    check(blitzdb_close(db), "closing");
    return 0;
}
