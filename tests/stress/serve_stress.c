/* A program works on its database in four threads and serves it to 50 clients: all calls and commands
 * together are linearizable, and no client stays blocked on a list that the program has pushed to.
 *
 * Batches and transactions use only two of the keys, and most clients each keep to one other key, because the
 * search for a linearization grows with the number of overlapping calls.
 *
 * Arguments: rounds (default 60), seed.
 */
#include <inttypes.h>
#include <pthread.h>
#include <sched.h>
#include <time.h>

#include "linear_caller.h"
#include "served.h"

enum { HOSTS = 4, CLIENTS = 50, THREADS = HOSTS + CLIENTS, PAIR_CLIENTS = 4, CALLS = 8, HOST_CALLS = 100 };

struct actor {
    struct linear_caller caller;
    redisContext *client; /* NULL: a thread of the program */
    pthread_t thread;
};

static struct linear_call calls[CLIENTS * CALLS + HOSTS * HOST_CALLS + LINEAR_KEYS_MAX];
static _Atomic unsigned call_count, commands_done;
static pthread_barrier_t barrier;
static unsigned long rounds;

static uint64_t now_ns(void) {
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static void append_step(redisContext *client, const struct linear_step *step) {
    static const char *const formats[] = {[LINEAR_GET] = "GET %s",
                                          [LINEAR_SET] = "SET %s %lld",
                                          [LINEAR_SET_IF_ABSENT] = "SET %s %lld NX",
                                          [LINEAR_SET_IF_PRESENT] = "SET %s %lld XX",
                                          [LINEAR_ADD] = "INCRBY %s %lld",
                                          [LINEAR_REMOVE] = "GETDEL %s"};
    const char key[] = {(char)('a' + step->key), 0};
    redisAppendCommand(client, formats[step->kind], key, (long long)step->argument);
}

static void note_step(struct linear_step *step, const redisReply *reply) {
    expect(reply->type != REDIS_REPLY_ERROR, reply->str);
    step->outcome = reply->type == REDIS_REPLY_NIL ? LINEAR_REFUSED : LINEAR_DONE;
    step->result =
        step->kind == LINEAR_GET && reply->str != NULL ? strtoll(reply->str, NULL, 10) : reply->integer;
}

/** Sends one command, or a transaction of several. */
static void ask(redisContext *client, struct linear_call *call) {
    bool is_multi = call->step_count > 1;
    call->invoked = now_ns();
    if (is_multi)
        redisAppendCommand(client, "MULTI");
    for (unsigned i = 0; i < call->step_count; i++)
        append_step(client, &call->steps[i]);
    if (is_multi)
        redisAppendCommand(client, "EXEC");
    for (unsigned i = 0; is_multi && i <= call->step_count; i++)
        freeReplyObject(next_reply(client));
    redisReply *reply = next_reply(client);
    call->returned = now_ns();
    for (unsigned i = 0; i < call->step_count; i++)
        note_step(&call->steps[i], is_multi ? reply->element[i] : reply);
    freeReplyObject(reply);
}

static void be_client(struct actor *actor) {
    unsigned thread = actor->caller.thread;
    bool has_pair = thread < HOSTS + PAIR_CLIENTS;
    for (unsigned i = 0; i < CALLS; i++, commands_done++) {
        unsigned number = call_count++;
        struct linear_call *call = &calls[number];
        linear_make_up(&actor->caller.rng, &(struct linear_mix){2, has_pair}, number, call);
        call->thread = thread;
        call->rolls_back = false;
        for (struct linear_step *step = call->steps; step < call->steps + call->step_count; step++) {
            step->kind = step->kind == LINEAR_SET_IF_EQUAL ? LINEAR_GET : step->kind;
            step->key = has_pair ? step->key : 2 + thread % (LINEAR_KEYS_MAX - 2);
        }
        ask(actor->client, call);
    }
    redisAppendCommand(actor->client, "BLPOP jobs%u 0", thread % HOSTS);
    redisReply *job = next_reply(actor->client);
    expect(job->elements == 2, "a client gets its job");
    freeReplyObject(job);
}

/** Spreads the host's calls over those of the clients. Otherwise the host would finish before they begin. */
static void be_host(struct linear_caller *caller) {
    const struct linear_mix mix = {caller->thread < 2 ? 2 : LINEAR_KEYS_MAX, caller->thread < 2};
    const char jobs[] = {'j', 'o', 'b', 's', (char)('0' + caller->thread)};
    for (unsigned i = 0; i < HOST_CALLS; i++) {
        for (; commands_done < i * CLIENTS * CALLS / HOST_CALLS; sched_yield())
            check(blitzdb_increment(caller->db, "load", 4, 1, NULL), "work");
        unsigned number = call_count++;
        linear_caller_call(caller, &mix, number, &calls[number]);
    }
    for (unsigned client = HOSTS + caller->thread; client < THREADS; client += HOSTS)
        check(blitzdb_list_push(caller->db, jobs, sizeof(jobs), BLITZDB_LIST_TAIL, "x", 1), "push");
}

static void *act(void *argument) {
    struct actor *actor = argument;
    for (unsigned long round = 0; round < rounds; round++) {
        (void)pthread_barrier_wait(&barrier);
        if (actor->client != NULL)
            be_client(actor);
        else
            be_host(&actor->caller);
        (void)pthread_barrier_wait(&barrier);
    }
    return NULL;
}

/** Returns how many calls overlapped. */
static uint64_t run_round(blitzdb *db) {
    struct linear_caller reader = {.db = db, .thread = THREADS};
    struct linear_history history = {.calls = calls, .count = sizeof(calls) / sizeof(calls[0])};
    struct linear_verdict verdict;
    call_count = commands_done = 0;
    check(blitzdb_flush_all(db), "flush");
    (void)pthread_barrier_wait(&barrier);
    (void)pthread_barrier_wait(&barrier);
    for (unsigned key = 0; key < LINEAR_KEYS_MAX; key++) {
        history.initial[key] = LINEAR_ABSENT;
        linear_caller_read(&reader, key, &calls[call_count++]);
    }
    if (!linear_check(&history, &verdict))
        linear_print(stderr, &history, verdict.stuck);
    expect(verdict.is_linearizable, "linearizable");
    return verdict.overlaps;
}

int main(int argc, char **argv) {
    static struct actor actors[THREADS];
    const blitzdb_options options = {.struct_size = sizeof(options), .shard_count = 8};
    uint64_t seed = rng_seed(argc > 2 ? argv[2] : NULL), overlaps = 0;
    blitzdb *db = NULL;
    rounds = argc > 1 ? strtoul(argv[1], NULL, 10) : 60;
    printf("seed %" PRIu64 "\n", seed);
    check(blitzdb_open(NULL, &options, &db), "open");
    blitzdb_server *server = serve(db, "port 0\nthreads 2", 0);
    expect(pthread_barrier_init(&barrier, NULL, THREADS + 1) == 0, "make a barrier");
    for (unsigned i = 0; i < THREADS; i++) {
        actors[i].caller = (struct linear_caller){.db = db, .thread = i, .rng = {seed + i}};
        actors[i].client = i < HOSTS ? NULL : connect_to(server);
        expect(pthread_create(&actors[i].thread, NULL, act, &actors[i]) == 0, "start a thread");
    }
    for (unsigned long round = 0; round < rounds; round++)
        overlaps += run_round(db);
    blitzdb_serve_stop(server);
    for (unsigned i = 0; i < THREADS; i++) {
        expect(pthread_join(actors[i].thread, NULL) == 0, "join a thread");
        redisFree(actors[i].client);
    }
    check(blitzdb_close(db), "close");
    printf("operations %lu, overlapping %" PRIu64 ", violations 0\n", rounds * call_count, overlaps);
    expect(overlaps > rounds, "calls were concurrent");
    return 0;
}
