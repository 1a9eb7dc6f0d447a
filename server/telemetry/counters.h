/**
 * @file
 * @brief The counters of each worker, and their totals and rates; see session/shared/totals.h.
 */
#ifndef BLITZDB_SERVER_COUNTERS_H
#define BLITZDB_SERVER_COUNTERS_H

#include <stdatomic.h>
#include <stdint.h>

/** The counters that every worker keeps. */
#define BZS_COUNTERS(X)                                                                                      \
    X(iterations)   /* event loop iterations; the watchdog checks that they advance */                       \
    X(iteration_ns) /* the time that iterations took, without the wait for events */                         \
    X(command_ns)   /* the part of that time that commands took */                                           \
    X(commands)     /* the load, including commands that are only queued, rejected or forwarded */           \
    X(executed)     /* the commands that have run */                                                         \
    X(hits)         /* keys found by reading commands */                                                     \
    X(misses)       /* keys not found */                                                                     \
    X(errors)       /* error replies */                                                                      \
    X(input_bytes)  /* bytes read from sockets */                                                            \
    X(output_bytes) /* bytes written to sockets */                                                           \
    X(reads)        /* socket reads that returned data */                                                    \
    X(writes)       /* socket writes that sent data */

#define BZS_ATOMIC_COUNTER(name) _Atomic uint64_t name;
#define BZS_PLAIN_COUNTER(name) uint64_t name;

/** The counters of one worker. Only its own thread writes them, so adding needs no locked instruction. */
struct bzs_counters {
    BZS_COUNTERS(BZS_ATOMIC_COUNTER)
};

/** Adds to a counter that only the calling thread writes. */
static inline void bzs_counter_add(_Atomic uint64_t *counter, uint64_t amount) {
    uint64_t value = atomic_load_explicit(counter, memory_order_relaxed);
    atomic_store_explicit(counter, value + amount, memory_order_relaxed);
}

/** The sums of the counters of all workers; see bzs_counters. */
struct bzs_totals {
    BZS_COUNTERS(BZS_PLAIN_COUNTER)
};

/** The values that the counters had at the last reset. */
struct bzs_baseline {
    struct bzs_counters counters;
    _Atomic uint64_t expired, evicted, expired_fields, lazy_freed; /**< counted by the library */
    _Atomic uint64_t saves, rewrites;
};

/** The last measurement of the buffers of all connections, in bytes. */
struct bzs_buffer_sample {
    _Atomic uint64_t memory, largest_input, largest_output;
    _Atomic int64_t valid_until_ms;
};

/** The values that are sampled once a second. */
struct bzs_rates {
    /* Only the maintenance job (jobs/keeper.h) uses these fields. */
    struct bzs_totals sampled;
    int64_t sampled_ms;

    _Atomic uint64_t commands_per_second, input_bytes_per_second, output_bytes_per_second;
    _Atomic uint64_t iterations_per_second, mean_iteration_ns;
    _Atomic uint64_t memory_peak;
    _Atomic uint64_t resident_bytes; /**< the resident memory of the process at the last sample */
};

#endif
