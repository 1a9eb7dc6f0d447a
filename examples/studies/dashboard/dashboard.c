/**
 * @file
 * @brief A dashboard that always adds up: many threads count orders, one reads all counters at one moment.
 */
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "counters.h"

static const char about[] =
    "Counts the orders of a shop with many threads, while a dashboard is read again and again, and counts\n"
    "how often the regions of the dashboard do not add up to its total.\n";

struct shop {
    struct study study;
    struct counters *counters;
    size_t orders; /* that are measured; those under load are fewer */
    struct numbers expected;
    int64_t expected_cents[PRODUCTS];
    _Atomic unsigned writing; /* threads that still count orders */
    _Atomic int64_t reads;    /* that are wanted before they end */
};

static void measure_orders(struct shop *shop);
static void measure_reads(const struct shop *shop);
static uint64_t read_under_load(struct shop *shop, enum how writes, enum how reads);
static void refuse_an_order(const struct shop *shop);

int main(int argc, char **argv) {
    struct shop shop = {.study = study_begin(argc, argv, about)};
    shop.orders = shop.study.is_quick ? 5000 : 100000;
    shop.counters = counters_open(&shop.study);

    study_head();
    measure_orders(&shop);
    measure_reads(&shop);

    printf("\n%-14s %-14s %10s %14s\n", "orders counted", "dashboard read", "reads", "do not add up");
    uint64_t broken = read_under_load(&shop, TOGETHER, TOGETHER);
    read_under_load(&shop, TOGETHER, ONE_BY_ONE);
    read_under_load(&shop, ONE_BY_ONE, TOGETHER);
    study_expect(broken == 0, "what was counted and is read at one moment adds up");
    refuse_an_order(&shop);

    counters_close(shop.counters);
    return 0;
}

/* -- The dashboard --------------------------------------------------------------------------------------- */

static bool is_equal(struct numbers a, struct numbers b) {
    return a.orders == b.orders && a.cents == b.cents;
}

static bool adds_up(const struct dashboard *dashboard) {
    struct numbers sum = {0, 0};
    for (size_t i = 0; i < REGIONS; i++) {
        sum.orders += dashboard->regions[i].orders;
        sum.cents += dashboard->regions[i].cents;
    }
    return is_equal(sum, dashboard->total);
}

/** Each place shows what its product has earned, and only those before it have earned more. */
static void expect_best(const struct shop *shop, struct ranking ranking) {
    study_expect(ranking.count == BEST, "all places are taken");
    for (size_t i = 0; i < BEST; i++) {
        struct place place = ranking.places[i];
        size_t better = 0;
        for (size_t product = 0; product < PRODUCTS; product++)
            better += shop->expected_cents[product] > place.cents;
        study_expect(place.product < PRODUCTS && shop->expected_cents[place.product] == place.cents &&
                         better <= i,
                     "the best products stand in their order");
    }
}

/** When nobody writes, the dashboard shows every order and nothing else. */
static void expect_all_orders(const struct shop *shop) {
    struct counters_client *client = counters_connect(shop->counters);
    struct dashboard dashboard;
    counters_read(client, &dashboard, TOGETHER);
    study_expect(adds_up(&dashboard), "the dashboard adds up in the end");
    study_expect(is_equal(dashboard.total, shop->expected), "no order was lost or counted twice");
    expect_best(shop, counters_best(client));
    counters_disconnect(client);
}

/* -- The threads that count ------------------------------------------------------------------------------ */

struct writer {
    struct shop *shop;
    struct counters_client *client;
    struct study_random random;
    size_t orders; /* that it shall count, and as many more as it takes */
    enum how how;
    size_t counted;
    int64_t cents[PRODUCTS]; /* of all that it counted */
};

static struct order draw_order(struct study_random *random) {
    unsigned region = (unsigned)study_random_below(random, REGIONS);
    unsigned product = (unsigned)study_random_below(random, PRODUCTS);
    return (struct order){region, product, 100 + (int64_t)study_random_below(random, 10000)};
}

static void *count_orders(void *argument) {
    struct writer *writer = argument;
    enum { GROUP_MAX = 1000 };
    struct order orders[GROUP_MAX];
    while (writer->counted < writer->orders || atomic_load(&writer->shop->reads) > 0) {
        size_t count = writer->shop->study.pipeline;
        for (size_t i = 0; i < count; i++) {
            orders[i] = draw_order(&writer->random);
            writer->cents[orders[i].product] += orders[i].cents;
        }
        study_expect(counters_add(writer->client, orders, count, writer->how) == count, "orders are counted");
        writer->counted += count;
    }
    atomic_fetch_sub(&writer->shop->writing, 1);
    return NULL;
}

/** Counts orders, divided among the threads. */
static void run_writers(struct shop *shop, size_t orders, enum how how) {
    unsigned threads = shop->study.threads;
    struct writer *writers = study_allocate(threads, sizeof *writers);
    for (unsigned i = 0; i < threads; i++)
        writers[i] = (struct writer){.shop = shop,
                                     .client = counters_connect(shop->counters),
                                     .random = {shop->study.seed * 1000 + i},
                                     .orders = orders / threads,
                                     .how = how};
    study_run(threads, count_orders, writers, sizeof *writers);
    for (unsigned i = 0; i < threads; i++) {
        shop->expected.orders += (int64_t)writers[i].counted;
        for (size_t product = 0; product < PRODUCTS; product++) {
            shop->expected.cents += writers[i].cents[product];
            shop->expected_cents[product] += writers[i].cents[product];
        }
        counters_disconnect(writers[i].client);
    }
    free(writers);
}

/* -- The thread that reads ------------------------------------------------------------------------------- */

struct reader {
    struct shop *shop;
    struct counters_client *client;
    enum how how;
    uint64_t reads;
    uint64_t broken;
};

static void *read_until_done(void *argument) {
    struct reader *reader = argument;
    do {
        struct dashboard dashboard;
        counters_read(reader->client, &dashboard, reader->how);
        reader->reads++;
        reader->broken += !adds_up(&dashboard);
        atomic_fetch_sub(&reader->shop->reads, 1);
    } while (atomic_load(&reader->shop->writing) > 0);
    return NULL;
}

/** Reads the dashboard while orders come in; answers how often it did not add up. */
static uint64_t read_under_load(struct shop *shop, enum how writes, enum how reads) {
    static const char *const names[] = {[TOGETHER] = "together", [ONE_BY_ONE] = "one by one"};
    struct reader reader = {.shop = shop, .client = counters_connect(shop->counters), .how = reads};
    atomic_store(&shop->writing, shop->study.threads);
    atomic_store(&shop->reads, (int64_t)shop->orders / 40);
    pthread_t thread;
    study_expect(pthread_create(&thread, NULL, read_until_done, &reader) == 0, "a thread can be started");
    run_writers(shop, shop->orders / 5, writes);
    pthread_join(thread, NULL);
    counters_disconnect(reader.client);

    printf("%-14s %-14s %10" PRIu64 " %14" PRIu64 "\n", names[writes], names[reads], reader.reads,
           reader.broken);
    expect_all_orders(shop);
    return reader.broken;
}

/* -- What it costs --------------------------------------------------------------------------------------- */

static struct study_usage usage_of(const struct shop *shop) {
    return study_usage_now(counters_server_cpu_s(shop->counters));
}

static void measure_orders(struct shop *shop) {
    struct study_usage begin = usage_of(shop);
    run_writers(shop, shop->orders, TOGETHER);
    struct study_usage end = usage_of(shop);
    study_row("orders", (uint64_t)shop->expected.orders, &begin, &end);
    expect_all_orders(shop);
}

static void measure_reads(const struct shop *shop) {
    struct counters_client *client = counters_connect(shop->counters);
    size_t count = shop->orders / 10;
    struct study_usage begin = usage_of(shop);
    for (size_t i = 0; i < count; i++) {
        struct dashboard dashboard;
        counters_read(client, &dashboard, TOGETHER);
        study_expect(adds_up(&dashboard), "the dashboard adds up");
    }
    struct study_usage middle = usage_of(shop);
    for (size_t i = 0; i < count; i++)
        (void)counters_best(client);
    struct study_usage end = usage_of(shop);
    study_row("reads", count, &begin, &middle);
    study_row("best", count, &middle, &end);
    counters_disconnect(client);
}

/* -- What happens if it cannot be done ------------------------------------------------------------------- */

/** An order whose money fits no counter. Its number would, but then the dashboard would count it in part. */
static void refuse_an_order(const struct shop *shop) {
    struct counters_client *client = counters_connect(shop->counters);
    struct order order = {.region = 0, .cents = INT64_MAX};
    study_expect(counters_add(client, &order, 1, TOGETHER) == 0, "such an order is refused");
    struct dashboard dashboard;
    counters_read(client, &dashboard, TOGETHER);
    bool left_no_trace = is_equal(dashboard.total, shop->expected) && adds_up(&dashboard);
    study_expect(left_no_trace == counters_roll_back(), "a refused order leaves a trace or not, as is known");
    if (left_no_trace)
        expect_best(shop, counters_best(client));
    printf("\nAn order that cannot be counted %s.\n",
           left_no_trace ? "leaves no trace" : "is counted in part, in spite of MULTI");
    counters_disconnect(client);
}
