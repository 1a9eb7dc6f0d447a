/** The counters on a server of the Redis protocol: MULTI with INCRBY and ZINCRBY. See counters.h. */
#include <stdio.h>
#include <stdlib.h>

#include "counters.h"
#include "redis_server.h"

enum { COUNTERS = 2 * (REGIONS + 1) };

/* In the order of struct dashboard. */
#define REGION(n) "orders:region" #n " cents:region" #n
#define ALL_NAMES                                                                                            \
    "orders:total cents:total " REGION(0) " " REGION(1) " " REGION(2) " " REGION(3) " " REGION(              \
        4) " " REGION(5) " " REGION(6) " " REGION(7)
_Static_assert(REGIONS == 8, "ALL_NAMES has them all");

struct counters {
    struct redis_server *server;
    redisContext *control;
};

struct counters_client {
    redisContext *connection;
};

/** Whether all commands of a transaction could be done: if one could not, the others have been done. */
static bool could_be_done(redisContext *connection) {
    redis_skip_replies(connection, 6); /* MULTI, and five times QUEUED */
    redisReply *reply = redis_next_reply(connection);
    bool is_done = true;
    for (size_t i = 0; i < reply->elements; i++)
        is_done = is_done && reply->element[i]->type != REDIS_REPLY_ERROR;
    freeReplyObject(reply);
    return is_done;
}

/** MULTI makes one step of the commands of an order; they travel in one message. */
static size_t add_together(redisContext *connection, const struct order *orders, size_t count) {
    for (size_t i = 0; i < count; i++) {
        long long cents = (long long)orders[i].cents;
        redisAppendCommand(connection, "MULTI");
        redisAppendCommand(connection, "INCRBY orders:total 1");
        redisAppendCommand(connection, "INCRBY cents:total %lld", cents);
        redisAppendCommand(connection, "INCRBY orders:region%u 1", orders[i].region);
        redisAppendCommand(connection, "INCRBY cents:region%u %lld", orders[i].region, cents);
        redisAppendCommand(connection, "ZINCRBY cents:products %lld %u", cents, orders[i].product);
        redisAppendCommand(connection, "EXEC");
    }
    size_t counted = 0;
    for (size_t i = 0; i < count; i++)
        counted += could_be_done(connection);
    return counted;
}

/** What not to do: each command is a step of its own. Sent in one message they often come together, but no
 * server promises that. */
static void add_one_by_one(redisContext *connection, struct order order) {
    redis_do(connection, "INCRBY orders:total 1");
    redis_do(connection, "INCRBY cents:total %lld", (long long)order.cents);
    redis_do(connection, "INCRBY orders:region%u 1", order.region);
    redis_do(connection, "INCRBY cents:region%u %lld", order.region, (long long)order.cents);
    redis_do(connection, "ZINCRBY cents:products %lld %u", (long long)order.cents, order.product);
}

size_t counters_add(struct counters_client *client, const struct order *orders, size_t count, enum how how) {
    if (how == TOGETHER)
        return add_together(client->connection, orders, count);
    for (size_t i = 0; i < count; i++)
        add_one_by_one(client->connection, orders[i]);
    return count;
}

/** One command is one moment. */
static void read_together(redisContext *connection, int64_t values[COUNTERS]) {
    redisReply *reply = redis_ask(connection, "MGET " ALL_NAMES);
    study_expect(reply->elements == COUNTERS, "MGET answers all counters");
    for (size_t i = 0; i < COUNTERS; i++)
        values[i] = strtoll(reply->element[i]->str, NULL, 10);
    freeReplyObject(reply);
}

static int64_t read_one(redisContext *connection, const char *what, unsigned at) {
    redisReply *reply = at == 0 ? redis_ask(connection, "GET %s:total", what)
                                : redis_ask(connection, "GET %s:region%u", what, at - 1);
    int64_t value = strtoll(reply->str, NULL, 10);
    freeReplyObject(reply);
    return value;
}

void counters_read(struct counters_client *client, struct dashboard *dashboard_out, enum how how) {
    int64_t values[COUNTERS];
    if (how == TOGETHER) {
        read_together(client->connection, values);
    } else {
        for (unsigned i = 0; i < REGIONS + 1; i++) {
            values[2 * i] = read_one(client->connection, "orders", i);
            values[2 * i + 1] = read_one(client->connection, "cents", i);
        }
    }
    dashboard_out->total = (struct numbers){values[0], values[1]};
    for (size_t i = 0; i < REGIONS; i++)
        dashboard_out->regions[i] = (struct numbers){values[2 * i + 2], values[2 * i + 3]};
}

struct ranking counters_best(struct counters_client *client) {
    redisReply *reply = redis_ask(client->connection, "ZRANGE cents:products 0 %d REV WITHSCORES", BEST - 1);
    struct ranking ranking = {.count = reply->elements / 2};
    study_expect(ranking.count <= BEST, "no more products come than were asked for");
    for (size_t i = 0; i < ranking.count; i++) {
        ranking.places[i].product = (unsigned)strtoul(reply->element[2 * i]->str, NULL, 10);
        ranking.places[i].cents = (int64_t)strtod(reply->element[2 * i + 1]->str, NULL);
    }
    freeReplyObject(reply);
    return ranking;
}

struct counters *counters_open(const struct study *study) {
    struct counters *counters = study_allocate(1, sizeof *counters);
    counters->server = redis_server_open(study);
    counters->control = redis_server_connect(counters->server);
    redis_do(counters->control, "INCRBY orders:total 0");
    redis_do(counters->control, "INCRBY cents:total 0");
    for (unsigned i = 0; i < REGIONS; i++) {
        redis_do(counters->control, "INCRBY orders:region%u 0", i);
        redis_do(counters->control, "INCRBY cents:region%u 0", i);
    }
    return counters;
}

void counters_close(struct counters *counters) {
    redisFree(counters->control);
    redis_server_close(counters->server);
    free(counters);
}

struct counters_client *counters_connect(struct counters *counters) {
    struct counters_client *client = study_allocate(1, sizeof *client);
    client->connection = redis_server_connect(counters->server);
    return client;
}

void counters_disconnect(struct counters_client *client) {
    redisFree(client->connection);
    free(client);
}

/** A transaction of Redis goes on behind a command that fails. */
bool counters_roll_back(void) {
    return false;
}

double counters_server_cpu_s(struct counters *counters) {
    return redis_server_cpu_s(counters->control);
}
