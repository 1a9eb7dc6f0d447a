#include "session/shared/totals.h"

#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "session/shared/replication.h"
#include "session/shared/worker.h"
#include "telemetry/telemetry.h"

struct bzs_totals bzs_totals_since_start(const struct bzs_server *server) {
    struct bzs_totals totals = {0};
    for (unsigned i = 0; i < server->worker_count; i++) {
        const struct bzs_counters *counters = &server->workers[i]->counters;
#define ADD(name) totals.name += atomic_load_explicit(&counters->name, memory_order_relaxed);
        BZS_COUNTERS(ADD)
#undef ADD
    }
    return totals;
}

/** Subtracts a baseline. A concurrent reset may have made the baseline newer than the count. */
static uint64_t since(uint64_t count, uint64_t baseline) {
    return count > baseline ? count - baseline : 0;
}

struct bzs_totals bzs_totals_since_reset(const struct bzs_server *server) {
    struct bzs_totals totals = bzs_totals_since_start(server);
#define SUBTRACT(name) totals.name = since(totals.name, server->baseline.counters.name);
    BZS_COUNTERS(SUBTRACT)
#undef SUBTRACT
    return totals;
}

static void reset_database_counters(struct bzs_server *server) {
    struct bzs_baseline *baseline = &server->baseline;
    struct bzs_save_status saves;
    if (bzs_replication_stats(server, server->db, &saves) != BLITZDB_OK)
        return;
    baseline->expired = saves.stats.expired;
    baseline->evicted = saves.stats.evicted;
    baseline->expired_fields = saves.stats.expired_fields;
    baseline->lazy_freed = saves.stats.lazy_free_finished;
    baseline->saves = saves.stats.snapshots;
    baseline->rewrites = saves.rewrites;
}

void bzs_totals_reset(struct bzs_server *server) {
    struct bzs_totals totals = bzs_totals_since_start(server);
    for (size_t i = 0; i < BZS_DENIED_KINDS; i++)
        server->access.denials.totals[i] = 0;
#define REMEMBER(name) server->baseline.counters.name = totals.name;
    BZS_COUNTERS(REMEMBER)
#undef REMEMBER
    reset_database_counters(server);
    bzs_telemetry_reset(server->telemetry);
    server->connections_total = 0;
    server->connections_rejected = 0;
    server->input_limit_disconnections = 0;
    server->output_limit_disconnections = 0;
    server->tls.handshakes = 0;
    server->tls.resumed = 0;
    server->tls.failures = 0;
    server->tls.reload_failures = 0;
}

/** Returns the resident memory of the process, or 0 if it is unknown. */
static uint64_t resident_memory(void) {
    unsigned long pages = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file != NULL) {
        if (fscanf(file, "%*u %lu", &pages) != 1)
            pages = 0;
        fclose(file);
    }
    return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

void bzs_rates_init(struct bzs_rates *rates) {
    rates->sampled_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    atomic_store(&rates->resident_bytes, resident_memory());
}

void bzs_rates_note_memory(struct bzs_rates *rates, uint64_t memory_bytes) {
    uint64_t peak = atomic_load(&rates->memory_peak);
    while (memory_bytes > peak && !atomic_compare_exchange_weak(&rates->memory_peak, &peak, memory_bytes)) {
    }
}

static uint64_t rate(uint64_t before, uint64_t now, int64_t elapsed_ms) {
    return (now - before) * 1000 / (uint64_t)elapsed_ms;
}

void bzs_rates_sample(struct bzs_server *server, const blitzdb_stats_info *stats) {
    struct bzs_rates *rates = &server->rates;
    int64_t now = bzs_clock_ms(CLOCK_MONOTONIC);
    int64_t elapsed = now - rates->sampled_ms;
    const struct bzs_totals before = rates->sampled;
    struct bzs_totals totals = bzs_totals_since_start(server);
    if (elapsed > 0) {
        atomic_store(&rates->commands_per_second, rate(before.executed, totals.executed, elapsed));
        atomic_store(&rates->input_bytes_per_second, rate(before.input_bytes, totals.input_bytes, elapsed));
        atomic_store(&rates->output_bytes_per_second,
                     rate(before.output_bytes, totals.output_bytes, elapsed));
        uint64_t iterations = totals.iterations - before.iterations;
        atomic_store(&rates->iterations_per_second, rate(before.iterations, totals.iterations, elapsed));
        atomic_store(&rates->mean_iteration_ns,
                     iterations > 0 ? (totals.iteration_ns - before.iteration_ns) / iterations : 0);
    }
    rates->sampled_ms = now;
    rates->sampled = totals;
    bzs_rates_note_memory(rates, stats->memory_bytes);
    atomic_store(&rates->resident_bytes, resident_memory());
}
