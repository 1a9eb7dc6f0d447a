/* Measures how much the calls of a program slow down while it serves its database to 50 clients. It takes a
 * minute.
 *
 * The program has one processor; the server and the clients share another. Both sides read nine times and
 * write once, on the same 100,000 keys. Short phases take turns, and the median of their ratios is reported:
 * against no server, and against the same load on another database, which leaves out what any busy neighbour
 * costs.
 */
#include <pthread.h>
#include <sched.h>
#include <stdbool.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "rng.h"
#include "served.h"

enum { KEYS = 100000, KEY_SIZE = 12, TURNS = 75, WARMING_MS = 15, PHASE_MS = 40 };
static constexpr int CLIENTS = 50;

struct load {
    const char *name;
    bool asks, blocks;
    long period_ns; /* between two commands of a client */
    blitzdb *db;
};

struct cost {
    double elapsed, processor;
};

static blitzdb *db, *other_db;
static char keys[KEYS][KEY_SIZE + 1];
static const char value[] = "a value of thirty-two bytes.....";
static cpu_set_t allowed;
static pthread_barrier_t begun;
static _Atomic bool is_over;
static double commands;

static double seconds(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void keep_to_processor(int nth) {
    cpu_set_t one;
    CPU_ZERO(&one);
    for (size_t cpu = 0; cpu < CPU_SETSIZE; cpu++)
        if (CPU_ISSET(cpu, &allowed) && nth-- == 0)
            CPU_SET(cpu, &one);
    expect(sched_setaffinity(0, sizeof(one), &one) == 0, "there are two processors");
}

/** Runs one phase, and returns the seconds for each call. */
static struct cost work(int phase_ms) {
    static struct rng rng = {1};
    char found[sizeof(value)];
    size_t size;
    double calls = 0, begin = seconds(CLOCK_MONOTONIC), used = seconds(CLOCK_THREAD_CPUTIME_ID);
    for (; seconds(CLOCK_MONOTONIC) - begin < phase_ms / 1e3; calls += 1000)
        for (int i = 0; i < 1000; i++) {
            const char *key = keys[rng_below(&rng, KEYS)];
            check(i % 10 == 0 ? blitzdb_set(db, key, KEY_SIZE, value, sizeof(value) - 1)
                              : blitzdb_get(db, key, KEY_SIZE, found, sizeof(found), &size),
                  "call");
        }
    return (struct cost){(seconds(CLOCK_MONOTONIC) - begin) / calls,
                         (seconds(CLOCK_THREAD_CPUTIME_ID) - used) / calls};
}

static void ask_all(redisContext **clients) {
    static struct rng rng = {2};
    for (int i = 0; i < CLIENTS; i++) {
        redisAppendCommand(clients[i], i % 10 == 0 ? "SET %s %s" : "GET %s", keys[rng_below(&rng, KEYS)],
                           value);
        send_appended(clients[i]);
    }
    for (int i = 0; i < CLIENTS; i++)
        freeReplyObject(next_reply(clients[i]));
    commands += CLIENTS;
}

static void *serve_clients(void *argument) {
    const struct load *load = argument;
    redisContext *clients[CLIENTS];
    keep_to_processor(1);
    blitzdb_server *server = serve(load->db, "port 0", 0);
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = connect_to(server);
        if (load->blocks)
            redisAppendCommand(clients[i], "BLPOP jobs%d 0", i);
        send_appended(clients[i]);
    }
    int timer = timerfd_create(CLOCK_MONOTONIC, 0);
    timerfd_settime(timer, 0, &(struct itimerspec){{0, load->period_ns}, {0, load->period_ns}}, NULL);
    pthread_barrier_wait(&begun);
    while (!is_over) {
        if (load->asks)
            ask_all(clients);
        if (load->period_ns > 0)
            expect(read(timer, &(uint64_t){0}, sizeof(uint64_t)) > 0, "wait for the next period");
    }
    close(timer);
    for (int i = 0; i < CLIENTS; i++)
        redisFree(clients[i]);
    blitzdb_serve_stop(server);
    return NULL;
}

static int compare(const void *a, const void *b) {
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static double median(double numbers[TURNS]) {
    qsort(numbers, TURNS, sizeof(*numbers), compare);
    return numbers[TURNS / 2];
}

static struct cost work_warm(void) {
    work(WARMING_MS);
    return work(PHASE_MS);
}

static struct cost work_beside(struct load load, blitzdb *served) {
    pthread_t thread;
    load.db = served;
    commands = 0;
    is_over = false;
    expect(pthread_create(&thread, NULL, serve_clients, &load) == 0, "start a thread");
    pthread_barrier_wait(&begun);
    struct cost cost = work_warm();
    is_over = true;
    pthread_join(thread, NULL);
    return cost;
}

static void measure(struct load load) {
    double rate[TURNS], alone_ns[TURNS], lost[4][TURNS];
    for (int i = 0; i < TURNS; i++) {
        struct cost alone = work_warm(), apart = work_beside(load, other_db), served = work_beside(load, db);
        rate[i] = commands * 1000 / (WARMING_MS + PHASE_MS);
        alone_ns[i] = alone.processor * 1e9;
        lost[0][i] = 1 - alone.elapsed / served.elapsed;
        lost[1][i] = 1 - alone.processor / served.processor;
        lost[2][i] = 1 - apart.elapsed / served.elapsed;
        lost[3][i] = 1 - apart.processor / served.processor;
    }
    printf("| %s | %.0f | %.1f |", load.name, median(rate), median(alone_ns));
    for (int i = 0; i < 4; i++)
        printf(" %.1f %% |", 100 * median(lost[i]));
    puts("");
}

static blitzdb *open_filled(void) {
    blitzdb *filled = NULL;
    check(blitzdb_open(NULL, NULL, &filled), "open");
    for (unsigned i = 0; i < KEYS; i++) {
        snprintf(keys[i], sizeof(keys[i]), "key:%08u", i);
        check(blitzdb_set(filled, keys[i], KEY_SIZE, value, sizeof(value) - 1), "fill");
    }
    return filled;
}

int main(void) {
    sched_getaffinity(0, sizeof(allowed), &allowed);
    keep_to_processor(0);
    pthread_barrier_init(&begun, NULL, 2);
    db = open_filled();
    other_db = open_filled();
    puts("| 50 clients | commands/s | ns a call alone | calls/s lost against no server | by processor time "
         "| against another database | by processor time |\n|---|---|---|---|---|---|---|");
    measure((struct load){"silent", .period_ns = 5000000});
    measure((struct load){"blocked, each on a key", .blocks = true, .period_ns = 5000000});
    measure((struct load){"asking every 5 ms", .asks = true, .period_ns = 5000000});
    measure((struct load){"asking without a pause", .asks = true});
    check(blitzdb_close(db), "close");
    check(blitzdb_close(other_db), "close");
    return 0;
}
