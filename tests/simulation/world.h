/**
 * @file
 * @brief The core of the deterministic simulation: simulated time, random numbers, and the actors that model
 * threads.
 *
 * A whole Raft group runs in one real thread. An actor that takes time calls world_pass(), and all other
 * actors run inside that call. So a client can read in the middle of its member's tick, and a tick can happen
 * while a snapshot is written. The seed determines the whole run.
 */
#ifndef BLITZDB_TESTS_WORLD_H
#define BLITZDB_TESTS_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "rng.h"

/** All times are in microseconds. */
#define MS INT64_C(1000)
#define TIMEOUT (500 * MS)
#define LAG_MAX (2 * TIMEOUT)
#define NEVER INT64_MAX

/** The counted events, and how often each must occur at least in a thousand runs. */
#define WORLD_COUNTS(X)                                                                                      \
    X(ticks, 500000)                                                                                         \
    X(messages, 500000)                                                                                      \
    X(lost_messages, 15000)                                                                                  \
    X(duplicated_messages, 15000)                                                                            \
    X(late_messages, 15000)                                                                                  \
    X(cuts, 1500)                                                                                            \
    X(pauses, 500)                                                                                           \
    X(timeout_changes, 300)                                                                                  \
    X(clock_jumps, 500)                                                                                      \
    X(kills, 1500)                                                                                           \
    X(power_failures, 1500)                                                                                  \
    X(blackouts, 150)                                                                                        \
    X(ends_at_file_calls, 1000)                                                                              \
    X(torn_files, 300)                                                                                       \
    X(damaged_tails, 100)                                                                                    \
    X(slow_syncs, 1500)                                                                                      \
    X(stalls, 500)                                                                                           \
    X(ticks_during_work, 5000)                                                                               \
    X(commits_without_leader, 1000)                                                                          \
    X(full_disks, 4000)                                                                                      \
    X(failed_syncs, 300)                                                                                     \
    X(refused_memory, 500)                                                                                   \
    X(failed_members, 800)                                                                                   \
    X(wipes, 150)                                                                                            \
    X(additions, 150)                                                                                        \
    X(conversions, 100)                                                                                      \
    X(ticks_with_replica, 5000)                                                                              \
    X(applied_reports, 5000)                                                                                 \
    X(removals, 80)                                                                                          \
    X(transfers, 300)                                                                                        \
    X(elections, 2500)                                                                                       \
    X(reloads, 500)                                                                                          \
    X(snapshots_written, 3000)                                                                               \
    X(snapshots_installed, 200)                                                                              \
    X(user_changes, 2000)                                                                                    \
    X(fuzzy_snapshots, 1000)                                                                                 \
    X(writes, 15000) X(reads, 15000) X(follower_reads, 15000) X(unknown_outcomes, 2000) X(undone_writes, 1000)

/** The counts, summed over all runs. */
extern struct counts {
#define FIELD(name, least) uint64_t name;
    WORLD_COUNTS(FIELD)
#undef FIELD
} counts;

/** A simulated thread. */
struct actor {
    int64_t due;
    bool is_acting;
    void (*act)(void *user);
    void *user;
};

/** The state of one run. */
extern struct world {
    uint64_t seed;
    struct rng rng;
    int64_t now;
    bool is_traced;
    bool is_calm; /**< No faults are injected. */
    unsigned actor_count;
    struct actor *actors[48];
    const struct actor *running; /**< The innermost actor that is acting, or NULL. */
} world;

/** Begins a run without faults and without actors. */
void world_begin(uint64_t seed);
/** Adds an actor, which sleeps until it is woken. */
void world_add(struct actor *actor, void (*act)(void *user), void *user);
/** Advances the time by `span`, and runs the actors that become due. These may make it take longer. */
void world_pass(int64_t span);
/**
 * Advances the time until a condition holds. The run fails if it does not hold within 30 election timeouts.
 */
void world_await(bool (*holds)(void), const char *what);
/** Prints a line if the run is traced. */
__attribute__((format(printf, 1, 2))) void trace(const char *format, ...);
/** Prints the failure with its seed, and exits. */
__attribute__((format(printf, 1, 2))) _Noreturn void fail(const char *format, ...);
/** Allocates memory for the simulation itself, like realloc(). It is exempt from fault injection. */
void *resize(void *memory, size_t size);

/** Schedules an actor for a time, unless it is already scheduled earlier. */
static inline void wake(struct actor *actor, int64_t moment) {
    if (moment < actor->due)
        actor->due = moment;
}

/**
 * Returns a random number from 0 to `bound` - 1. Call it at most once in an expression, because compilers
 * differ in their order of evaluation.
 */
static inline uint32_t below(uint64_t bound) {
    return (uint32_t)((rng_next(&world.rng) >> 32) * bound >> 32);
}

/** Returns true with a probability of 1 / `calls`, and never if `calls` is 0. */
static inline bool one_in(unsigned calls) {
    return calls > 0 && below(calls) == 0;
}

/** Returns a random duration up to `span`, spread evenly over several orders of magnitude. */
static inline int64_t up_to(int64_t span) {
    return 1 + below((uint64_t)span >> below(8));
}

/** Lets a random time of up to `span` pass, but only while faults are injected. */
static inline void linger(int64_t span) {
    if (!world.is_calm)
        world_pass(up_to(span));
}

#endif
