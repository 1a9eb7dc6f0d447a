#include "backup/pace.h"

#include "session/shared/totals.h"

enum {
    SHARE_PERCENT = 6, /* Sending and storing the output cost about as much again. */
    SAMPLE_MS = 20,
    BUSY_COMMANDS_PER_MS = 2, /* Fewer commands leave the processors mostly idle. */
    STAYS_BUSY_MS = 200,      /* Clients that come in bursts are busy between the bursts too. */
    WAIT_MS = 4,              /* The view's memory is checked this often during a pause. */
    WAITS_MAX = 10,           /* A step pauses no longer, so that the backup notices when it has to end. */
    /* The view's marks take up to 1/32 of the size of very small entries, and no scan releases them. */
    URGENT_BYTES_MIN = 4 << 20,
    URGENT_DIVISOR = 32,
};

void bzs_pace_init(struct bzs_pace *pace, struct bzs_server *server) {
    blitzdb_stats_info stats = {.struct_size = sizeof(stats)};
    uint64_t data_bytes = blitzdb_stats(server->db, &stats) == BLITZDB_OK ? stats.memory_bytes : 0;
    *pace = (struct bzs_pace){.server = server,
                              .urgent_bytes = URGENT_BYTES_MIN + data_bytes / URGENT_DIVISOR,
                              .cpu_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID),
                              .sampled_ms = bzs_clock_ms(CLOCK_MONOTONIC),
                              .commands = bzs_totals_since_start(server).commands};
}

/** Counts commands instead of processor time, because the workers also spend time on sending the backup. */
static bool are_clients_busy(struct bzs_pace *pace) {
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    if (now_ms - pace->sampled_ms >= SAMPLE_MS) {
        uint64_t commands = bzs_totals_since_start(pace->server).commands;
        if (commands - pace->commands > (uint64_t)(now_ms - pace->sampled_ms) * BUSY_COMMANDS_PER_MS)
            pace->busy_until_ms = now_ms + STAYS_BUSY_MS;
        pace->commands = commands;
        pace->sampled_ms = now_ms;
    }
    return now_ms < pace->busy_until_ms;
}

static bool is_urgent(const struct bzs_pace *pace, blitzdb_read_view *view) {
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    return blitzdb_read_view_describe(view, &info) != BLITZDB_OK || info.memory_bytes > pace->urgent_bytes ||
           info.memory_bytes > info.memory_limit / 4;
}

void bzs_pace_step(struct bzs_pace *pace, blitzdb_read_view *view) {
    int64_t cpu_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID);
    int64_t owed_ns = pace->owed_ns + (cpu_ns - pace->cpu_ns) * (100 - SHARE_PERCENT) / SHARE_PERCENT;
    pace->cpu_ns = cpu_ns;
    pace->owed_ns = are_clients_busy(pace) ? owed_ns : 0;
    for (int i = 0; i < WAITS_MAX && pace->owed_ns >= WAIT_MS * INT64_C(1000000) && !is_urgent(pace, view);
         i++) {
        int64_t before_ns = bzs_clock_ns(CLOCK_MONOTONIC);
        bzs_backups_wait(&pace->server->backups, WAIT_MS);
        pace->owed_ns -= bzs_clock_ns(CLOCK_MONOTONIC) - before_ns;
    }
}
