/**
 * @file
 * @brief Writers of every kind run without pause while two databases alternate as the leader, and snapshots
 * are taken of both. A follower must not change by itself, and must equal the other database at equal log
 * positions.
 */
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>

#include "expect.h"
#include "mem_env.h"
#include "operation.h"

#define OK(call) check(call, #call)

enum { WRITERS = 3, EPOCHS = 100, FRAMES = 12 };

static blitzdb *dbs[2];
static atomic_bool is_over;
static atomic_uint calls;
static _Thread_local bool sees_all; /* This thread also sees expired keys. */

static int64_t now_ms(void *unused) {
    (void)unused;
    if (!sees_all) /* This is usually under a lock, for which admitted writers then wait. */
        (void)sched_yield();
    return sees_all ? 1 : MEM_ENV_START_MS + calls;
}

static void *write_on(void *rng) {
    while (!is_over) {
        uint64_t chance = rng_below(rng, 16);
        struct operation operation = chance < 2
                                         ? operation_large(chance ? STEP_STORE : STEP_COPY, BLITZDB_TYPE_SET)
                                         : operation_random(rng, now_ms(NULL));
        (void)operation_run(dbs[calls++ % 2], &operation);
        if (chance % 4 == 0)
            (void)sched_yield();
    }
    return NULL;
}

static int deliver(void *to, const void *bytes, size_t size) {
    return blitzdb_changes_apply(to, bytes, size);
}

/** Sends snapshots to a third database. */
static void *look_on(void *third) {
    for (uint64_t turn = 0, begin, end; !is_over; turn++) {
        OK(blitzdb_consensus_clear(third));
        blitzdb_status status = blitzdb_consensus_snapshot(dbs[turn % 2], deliver, third, &begin, &end);
        expect(status == BLITZDB_OK ? begin <= end : status == BLITZDB_BUSY || status == BLITZDB_CANCELED,
               "a snapshot");
        OK(blitzdb_pump(dbs[turn % 2], NULL));
        (void)sched_yield();
    }
    return NULL;
}

static void run_epoch(blitzdb *leader, blitzdb *follower) {
    static uint8_t piece[8192];
    OK(blitzdb_format_limit(leader, BLITZDB_FORMAT_PARTIAL_WRITES));
    OK(blitzdb_consensus_lead(leader));
    for (unsigned frames = 0; frames < FRAMES;) {
        size_t size;
        uint64_t position;
        blitzdb_status status;
        OK(blitzdb_consensus_propose(leader, piece, sizeof piece, &size, &position));
        while ((status = deliver(follower, piece, size)) == BLITZDB_BUSY)
            (void)sched_yield();
        OK(status);
        OK(blitzdb_consensus_commit(leader, position));
        frames += position != 0;
        if (size == 0)
            (void)sched_yield();
    }
    OK(blitzdb_consensus_follow(leader));
}

static void compare(blitzdb *resigned, blitzdb *other) {
    struct model model = {0};
    uint64_t position = blitzdb_log_position(resigned), begin, end;
    OK(model_read_database(&model, resigned));
    for (unsigned until = calls + 20; calls < until;)
        (void)sched_yield();
    expect(blitzdb_log_position(resigned) == position && model_matches(&model, resigned, 1),
           "it stands still");
    /* The other database gets the frames that were not proposed. */
    while (blitzdb_changes_position(other) != position) {
        OK(blitzdb_consensus_clear(other));
        if (blitzdb_consensus_snapshot(resigned, deliver, other, &begin, &end) != BLITZDB_OK)
            (void)sched_yield();
    }
    expect(model_matches(&model, other, 1), "both are equal");
    model_deinit(&model);
}

int main(void) {
    struct mem_env *env = mem_env_create(1);
    blitzdb_env table = *mem_env_table(env);
    const blitzdb_options options = {.struct_size = sizeof options,
                                     .flags = BLITZDB_OPEN_CONSENSUS,
                                     .shard_count = 4,
                                     .memory_limit_bytes = 100000,
                                     .eviction = BLITZDB_EVICTION_ALLKEYS_RANDOM,
                                     .env = &table};
    struct rng rngs[WRITERS] = {{1}, {2}, {3}};
    pthread_t threads[WRITERS + 1];
    blitzdb *third;
    table.now_ms = now_ms;
    sees_all = true;
    for (int i = 0; i < 3; i++)
        OK(blitzdb_open(NULL, &options, i < 2 ? &dbs[i] : &third));
    for (int i = 0; i < WRITERS; i++)
        OK(pthread_create(&threads[i], NULL, write_on, &rngs[i]));
    OK(pthread_create(&threads[WRITERS], NULL, look_on, third));
    for (int i = 0; i < EPOCHS; i++) {
        run_epoch(dbs[i % 2], dbs[1 - i % 2]);
        compare(dbs[i % 2], dbs[1 - i % 2]);
    }
    is_over = true;
    for (int i = 0; i <= WRITERS; i++)
        OK(pthread_join(threads[i], NULL));
    for (int i = 0; i < 3; i++)
        OK(blitzdb_close(i < 2 ? dbs[i] : third));
    expect(mem_env_live_memory(env) == 0, "all memory is given back");
    mem_env_destroy(env);
    return 0;
}
