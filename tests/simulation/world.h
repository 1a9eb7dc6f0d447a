/**
 * @file
 * @brief A group in one thread: time, chance, and the actors that stand for the threads of its machines.
 *
 * An actor that takes time calls world_pass(), inside which all others go on. So a client can read amid a
 * turn of its member, and a turn can happen amid the writing of an image. A seed decides everything.
 */
#ifndef BLITZDB_TESTS_WORLD_H
#define BLITZDB_TESTS_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "rng.h"

/** Times are microseconds. */
#define MS INT64_C(1000)
#define TIMEOUT (500 * MS)
#define LAG_MAX (2 * TIMEOUT)
#define NEVER INT64_MAX

/** What is counted, and how often a thousand runs must see it. */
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
    X(full_disks, 4000)                                                                                      \
    X(failed_syncs, 300)                                                                                     \
    X(refused_memory, 500)                                                                                   \
    X(failed_members, 800)                                                                                   \
    X(wipes, 150)                                                                                            \
    X(additions, 150)                                                                                        \
    X(removals, 80)                                                                                          \
    X(transfers, 300)                                                                                        \
    X(elections, 2500)                                                                                       \
    X(reloads, 500)                                                                                          \
    X(snapshots_written, 3000)                                                                               \
    X(snapshots_installed, 200)                                                                              \
    X(fuzzy_snapshots, 1000)                                                                                 \
    X(writes, 15000) X(reads, 15000) X(follower_reads, 15000) X(unknown_outcomes, 2000) X(undone_writes, 1000)

/** Sums over all runs. */
extern struct counts {
#define FIELD(name, least) uint64_t name;
    WORLD_COUNTS(FIELD)
#undef FIELD
} counts;

/** A thread. */
struct actor {
    int64_t due;
    bool is_acting;
    void (*act)(void *user);
    void *user;
};

/** One run. */
extern struct world {
    uint64_t seed;
    struct rng rng;
    int64_t now;
    bool is_traced;
    bool is_calm; /**< no faults happen */
    unsigned actor_count;
    struct actor *actors[24];
} world;

/** Begins a calm run without actors. */
void world_begin(uint64_t seed);
/** Adds an actor, which sleeps. */
void world_add(struct actor *actor, void (*act)(void *user), void *user);
/** Lets all act who are due within a time. It may take longer. */
void world_pass(int64_t span);
/** Lets time pass until something holds; the run fails if it does not within a hundred timeouts. */
void world_await(bool (*holds)(void), const char *what);
/** Prints a line, if the run is traced. */
__attribute__((format(printf, 1, 2))) void trace(const char *format, ...);
/** Ends the program, and tells the seed. */
__attribute__((format(printf, 1, 2))) _Noreturn void fail(const char *format, ...);
/** As realloc(), for the simulation itself: it is never refused. */
void *resize(void *memory, size_t size);

/** Has an actor act at a moment, unless it does so before. */
static inline void wake(struct actor *actor, int64_t moment) {
    if (moment < actor->due)
        actor->due = moment;
}

/** A random number from 0 to `bound` - 1. At most one in an expression, whose order compilers choose. */
static inline uint32_t below(uint64_t bound) {
    return (uint32_t)((rng_next(&world.rng) >> 32) * bound >> 32);
}

/** True once in so many calls; with 0 never. */
static inline bool one_in(unsigned calls) {
    return calls > 0 && below(calls) == 0;
}

/** A span of which small ones are as likely as large ones, over some orders of magnitude. */
static inline int64_t up_to(int64_t span) {
    return 1 + below((uint64_t)span >> below(8));
}

/** Lets up to so much time pass, unless the world is calm. */
static inline void linger(int64_t span) {
    if (!world.is_calm)
        world_pass(up_to(span));
}

#endif
