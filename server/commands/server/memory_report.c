#include "commands/server/memory_report.h"

#include <unistd.h>

#include "base/clock.h"
#include "session/session.h"
#include "session/shared/shared.h"
#include "session/shared/totals.h"
#include "session/shared/worker.h"

static uint64_t larger(uint64_t left, uint64_t right) {
    return left > right ? left : right;
}

static void add_client(void *user, struct bzs_session *session) {
    struct bzs_clients_report *report = user;
    uint64_t input = atomic_load_explicit(&session->input_room, memory_order_relaxed);
    uint64_t output = atomic_load_explicit(&session->output_room, memory_order_relaxed);
    report->memory += session->worker->owner->session_bytes + input + output;
    report->largest_input = larger(report->largest_input, input);
    report->largest_output = larger(report->largest_output, output);
}

/**
 * Fills in the sizes of the client buffers. Measuring them visits every session, and some clients call INFO
 * on each new connection. A server with many clients therefore reuses a recent measurement.
 */
static void report_buffers(struct bzs_server *server, struct bzs_clients_report *report) {
    enum { ALWAYS_MEASURED_CLIENTS = 128, MEASUREMENT_AGE_MAX_MS = 100 };
    struct bzs_buffer_sample *last = &server->buffer_sample;
    const int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    const bool has_many = server->client_count > ALWAYS_MEASURED_CLIENTS;
    if (has_many && now_ms < last->valid_until_ms) {
        report->memory = last->memory;
        report->largest_input = last->largest_input;
        report->largest_output = last->largest_output;
        return;
    }
    bzs_sessions_of_server(server, add_client, report);
    last->memory = report->memory;
    last->largest_input = report->largest_input;
    last->largest_output = report->largest_output;
    last->valid_until_ms = has_many ? now_ms + MEASUREMENT_AGE_MAX_MS : 0;
}

void bzs_clients_report(struct bzs_server *server, struct bzs_clients_report *report_out) {
    *report_out = (struct bzs_clients_report){0};
    report_buffers(server, report_out);
    /* The lock keeps sessions from moving between workers during this loop, which could make a sum
     * negative. */
    pthread_rwlock_rdlock(&server->session_moves);
    for (unsigned i = 0; i < server->worker_count; i++) {
        const struct bzs_worker *worker = server->workers[i];
        report_out->blocked += worker->blocked_count;
        report_out->with_timeout += worker->timeout_count;
        report_out->subscribers += worker->subscriber_count;
        report_out->watching += worker->watcher_count;
    }
    pthread_rwlock_unlock(&server->session_moves);
}

static void report_compression(blitzdb *db, struct bzs_memory_report *report) {
    blitzdb_compression_info *info = &report->compression;
    info->struct_size = sizeof(*info);
    if (blitzdb_compression_stats(db, info) != BLITZDB_OK)
        return;
    const uint64_t cost = info->compressed_bytes + info->dictionary_bytes;
    report->saved = larger(info->plain_bytes, cost) - cost;
}

void bzs_memory_report(struct bzs_server *server, const blitzdb_stats_info *stats,
                       struct bzs_memory_report *report_out) {
    bzs_rates_note_memory(&server->rates, stats->memory_bytes);
    *report_out = (struct bzs_memory_report){
        .used = stats->memory_bytes,
        .peak = atomic_load(&server->rates.memory_peak),
        .dataset = stats->entry_bytes,
        .overhead = stats->memory_bytes > stats->entry_bytes ? stats->memory_bytes - stats->entry_bytes : 0,
        .resident = atomic_load(&server->rates.resident_bytes),
        .active = stats->arena_bytes,
        .tables = stats->table_bytes,
        .system = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE),
        .log_buffer = stats->log_buffer_bytes,
        .keys = stats->keys,
    };
    bzs_clients_report(server, &report_out->clients);
    report_compression(server->db, report_out);
}
