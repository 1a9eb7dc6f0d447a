/**
 * @file
 * @brief The counters of each worker, and their totals and rates; see session/shared/totals.h.
 */
#ifndef BLITZDB_SERVER_COUNTERS_H
#define BLITZDB_SERVER_COUNTERS_H

#include <stdatomic.h>
#include <stdint.h>

/** The counters of one worker. Only its own thread writes them, so adding needs no locked instruction. */
struct bzs_counters {
    _Atomic uint64_t iterations;   /**< event loop iterations; the watchdog checks that they advance */
    _Atomic uint64_t iteration_ns; /**< the time that these iterations took, without the wait for events */
    _Atomic uint64_t command_ns;   /**< the part of that time that commands took */
    _Atomic uint64_t commands;     /**< commands run */
    _Atomic uint64_t hits;         /**< keys found by reading commands */
    _Atomic uint64_t misses;       /**< keys not found */
    _Atomic uint64_t errors;       /**< error replies */
    _Atomic uint64_t input_bytes;  /**< read from sockets */
    _Atomic uint64_t output_bytes; /**< written to sockets */
    _Atomic uint64_t reads;        /**< socket reads that returned data */
    _Atomic uint64_t writes;       /**< socket writes that sent data */
};

/** Adds to a counter that only the calling thread writes. */
static inline void bzs_counter_add(_Atomic uint64_t *counter, uint64_t amount) {
    uint64_t value = atomic_load_explicit(counter, memory_order_relaxed);
    atomic_store_explicit(counter, value + amount, memory_order_relaxed);
}

/** Sums over all workers; see struct bzs_counters. */
struct bzs_totals {
    uint64_t commands, hits, misses, errors, input_bytes, output_bytes, reads, writes;
    uint64_t iterations, iteration_ns, command_ns;
};

/** The values that the counters had at the last reset. */
struct bzs_baseline {
    _Atomic uint64_t commands, hits, misses, errors, input_bytes, output_bytes, reads, writes;
    _Atomic uint64_t iterations, iteration_ns, command_ns;
    _Atomic uint64_t expired, evicted, expired_fields, lazy_freed; /**< counted by the library */
    _Atomic uint64_t saves, rewrites;
};

/** The values that are sampled once a second. */
struct bzs_rates {
    /* Only the keeper's job uses these fields. */
    struct bzs_totals sampled;
    int64_t sampled_ms;

    _Atomic uint64_t commands_per_second, input_bytes_per_second, output_bytes_per_second;
    _Atomic uint64_t iterations_per_second, mean_iteration_ns;
    _Atomic uint64_t memory_peak;
    _Atomic uint64_t resident_bytes; /**< the resident memory of the process at the last sample */
};

#endif
