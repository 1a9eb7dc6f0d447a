/**
 * @file
 * @brief Counts the visitors of two days, exactly with bitmaps and approximately with a HyperLogLog.
 */
#include <inttypes.h>

#include "check.h"

static void count_exactly(blitzdb *db) {
    check(blitzdb_bitmap_set(db, "mon", 3, 17, 1, NULL, NULL), "noting user 17");
    check(blitzdb_bitmap_set(db, "mon", 3, 5000000, 1, NULL, NULL), "noting user 5000000");
    check(blitzdb_bitmap_set(db, "tue", 3, 17, 1, NULL, NULL), "noting user 17");

    const blitzdb_key days[] = {{"mon", 3, 0}, {"tue", 3, 0}}, both = {"both", 4, 0};
    uint64_t count;
    check(blitzdb_bitmap_combine(db, BLITZDB_BITMAP_AND, 2, days, &both, NULL, NULL), "intersecting");
    check(blitzdb_bitmap_count(db, "both", 4, NULL, &count), "counting");
    printf("users on both days: %" PRIu64 "\n", count);
}

static void count_approximately(blitzdb *db) {
    const blitzdb_element names[] = {{.data = "ann", .size = 3}, {.data = "bob", .size = 3}};
    uint64_t count;
    check(blitzdb_hyperloglog_add(db, "visitors", 8, 2, names, NULL, NULL), "adding visitors");
    check(blitzdb_hyperloglog_count(db, "visitors", 8, &count), "estimating");
    printf("about %" PRIu64 " visitors\n", count);
}

int main(void) {
    blitzdb *db;
    check(blitzdb_open(NULL, NULL, &db), "opening a database in memory");
    count_exactly(db);
    count_approximately(db);
    check(blitzdb_close(db), "closing the database");
    return 0;
}
