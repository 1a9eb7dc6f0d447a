/** The counters in BlitzDB: a batch for each order, and a sorted set of products. See counters.h. */
#include <inttypes.h>
#include <string.h>

#include "check.h"
#include "counters.h"

enum { COUNTERS = 2 * (REGIONS + 1), NAME_SIZE_MAX = 24, NUMBER_SIZE_MAX = 24 };

static const char products[] = "cents:products";

struct counters {
    blitzdb *db;
    /* The names of the counters, in the order of struct dashboard, as blitzdb_mget() wants them. */
    char names[COUNTERS][NAME_SIZE_MAX];
    const void *keys[COUNTERS];
    size_t key_sizes[COUNTERS];
};

/* A batch belongs to one thread at a time, and is used again and again. */
struct counters_client {
    const struct counters *counters;
    blitzdb_batch *batch;
    blitzdb *into_batch; /* what is written through this becomes a part of it */
};

static void credit_product(blitzdb *db, const struct order *order) {
    check(blitzdb_sorted_set_increment(db, products, strlen(products), &order->product, sizeof order->product,
                                       (double)order->cents, 0, NULL, NULL),
          "crediting a product");
}

//! [add]
/** All numbers of an order change at one moment, or none does: nobody sees, and no crash leaves, some. */
static bool add_together(struct counters_client *client, const struct order *order, const size_t counters[4],
                         const int64_t deltas[4]) {
    const struct counters *all = client->counters;
    blitzdb_batch_clear(client->batch);
    credit_product(client->into_batch, order);
    for (size_t i = 0; i < 4; i++)
        check(blitzdb_batch_increment(client->batch, all->keys[counters[i]], all->key_sizes[counters[i]],
                                      deltas[i]),
              "adding to a batch");
    blitzdb_status status = blitzdb_batch_commit(client->batch, BLITZDB_DURABILITY_DEFAULT, NULL);
    if (status != BLITZDB_OUT_OF_RANGE)
        check(status, "counting an order");
    return status == BLITZDB_OK;
}
//! [add]

/** What not to do: between two of these calls the dashboard does not add up. */
static void add_one_by_one(struct counters_client *client, const size_t counters[4],
                           const int64_t deltas[4]) {
    const struct counters *all = client->counters;
    for (size_t i = 0; i < 4; i++)
        check(
            blitzdb_increment(all->db, all->keys[counters[i]], all->key_sizes[counters[i]], deltas[i], NULL),
            "counting an order");
}

size_t counters_add(struct counters_client *client, const struct order *orders, size_t count, enum how how) {
    size_t counted = 0;
    for (size_t i = 0; i < count; i++) {
        size_t region = 2 * (orders[i].region + 1);
        const size_t counters[4] = {0, 1, region, region + 1};
        const int64_t deltas[4] = {1, orders[i].cents, 1, orders[i].cents};
        if (how == TOGETHER) {
            counted += add_together(client, &orders[i], counters, deltas);
        } else {
            add_one_by_one(client, counters, deltas);
            credit_product(client->counters->db, &orders[i]);
            counted++;
        }
    }
    return counted;
}

//! [read]
/** Reads all counters at one moment, into texts that end with a zero. */
static void read_together(const struct counters *counters, char texts[COUNTERS][NUMBER_SIZE_MAX]) {
    void *buffers[COUNTERS];
    size_t buffer_sizes[COUNTERS], value_sizes[COUNTERS];
    blitzdb_status statuses[COUNTERS];
    for (size_t i = 0; i < COUNTERS; i++) {
        buffers[i] = texts[i];
        buffer_sizes[i] = NUMBER_SIZE_MAX - 1;
    }
    check(blitzdb_mget(counters->db, COUNTERS, counters->keys, counters->key_sizes, buffers, buffer_sizes,
                       value_sizes, statuses),
          "reading the counters");
    for (size_t i = 0; i < COUNTERS; i++) {
        check(statuses[i], counters->names[i]);
        texts[i][value_sizes[i]] = '\0';
    }
}
//! [read]

/** What not to do: between two of these calls orders come in. */
static void read_one_by_one(const struct counters *counters, char texts[COUNTERS][NUMBER_SIZE_MAX]) {
    for (size_t i = 0; i < COUNTERS; i++) {
        size_t size;
        check(blitzdb_get(counters->db, counters->keys[i], counters->key_sizes[i], texts[i],
                          NUMBER_SIZE_MAX - 1, &size),
              counters->names[i]);
        texts[i][size] = '\0';
    }
}

static struct numbers numbers_from(const char *orders, const char *cents) {
    return (struct numbers){strtoll(orders, NULL, 10), strtoll(cents, NULL, 10)};
}

void counters_read(struct counters_client *client, struct dashboard *dashboard_out, enum how how) {
    char texts[COUNTERS][NUMBER_SIZE_MAX];
    if (how == TOGETHER)
        read_together(client->counters, texts);
    else
        read_one_by_one(client->counters, texts);
    dashboard_out->total = numbers_from(texts[0], texts[1]);
    for (size_t i = 0; i < REGIONS; i++)
        dashboard_out->regions[i] = numbers_from(texts[2 * (i + 1)], texts[2 * (i + 1) + 1]);
}

static int take_place(void *user, const blitzdb_element *element) {
    struct ranking *ranking = user;
    struct place *place = &ranking->places[ranking->count++];
    memcpy(&place->product, element->data, sizeof place->product);
    place->cents = (int64_t)element->score;
    return 0;
}

struct ranking counters_best(struct counters_client *client) {
    struct ranking ranking = {0};
    blitzdb_range top = BLITZDB_RANGE_INIT;
    top.flags = BLITZDB_RANGE_REVERSE;
    top.limit = BEST;
    check(blitzdb_collection_range(client->counters->db, products, strlen(products), BLITZDB_TYPE_SORTED_SET,
                                   &top, take_place, &ranking, NULL),
          "reading the best products");
    return ranking;
}

static void begin_at_zero(struct counters *counters, size_t at, const char *what, const char *where) {
    int size = snprintf(counters->names[at], NAME_SIZE_MAX, "%s:%s", what, where);
    counters->keys[at] = counters->names[at];
    counters->key_sizes[at] = (size_t)size;
    check(blitzdb_set(counters->db, counters->keys[at], counters->key_sizes[at], "0", 1), "setting up");
}

struct counters *counters_open(const struct study *study) {
    (void)study;
    struct counters *counters = study_allocate(1, sizeof *counters);
    check(blitzdb_open(NULL, NULL, &counters->db), "opening a database in memory");
    for (unsigned i = 0; i < REGIONS + 1; i++) {
        char where[16] = "total";
        if (i > 0)
            snprintf(where, sizeof where, "region%u", i - 1);
        begin_at_zero(counters, 2 * i, "orders", where);
        begin_at_zero(counters, 2 * i + 1, "cents", where);
    }
    return counters;
}

void counters_close(struct counters *counters) {
    check(blitzdb_close(counters->db), "closing the database");
    free(counters);
}

struct counters_client *counters_connect(struct counters *counters) {
    struct counters_client *client = study_allocate(1, sizeof *client);
    client->counters = counters;
    check(blitzdb_batch_create(counters->db, &client->batch), "creating a batch");
    check(blitzdb_batch_handle(client->batch, &client->into_batch), "getting its handle");
    return client;
}

void counters_disconnect(struct counters_client *client) {
    blitzdb_batch_destroy(client->batch);
    free(client);
}

bool counters_roll_back(void) {
    return true;
}

double counters_server_cpu_s(struct counters *counters) {
    (void)counters;
    return 0;
}
