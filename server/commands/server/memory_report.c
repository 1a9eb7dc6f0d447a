#include "commands/server/memory_report.h"

#include <unistd.h>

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
    report->with_timeout += session->blocked != BZS_NOT_BLOCKED && session->has_timeout;
    report->subscribers += (session->modes & BZS_MODE_SUBSCRIBED) != 0;
    report->watching += session->watch_count > 0;
}

void bzs_clients_report(struct bzs_server *server, struct bzs_clients_report *report_out) {
    *report_out = (struct bzs_clients_report){0};
    bzs_sessions_of_server(server, add_client, report_out);
    for (unsigned i = 0; i < server->worker_count; i++)
        report_out->blocked += atomic_load_explicit(&server->workers[i]->blocked_count, memory_order_relaxed);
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
