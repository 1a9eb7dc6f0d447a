#include "backup/pace.h"

#include "session/shared/totals.h"

enum {
    SHARE_PERCENT = 10,
    SAMPLE_MS = 20,
    BUSY_COMMANDS_PER_MS = 10, /* Fewer commands leave the processors mostly idle. */
    PAUSE_MS = 4,              /* The view's memory is checked this often during a pause. */
    OWED_NS_MAX = 40000000,
    URGENT_BYTES = 4 << 20,
};

void bzs_pace_init(struct bzs_pace *pace, struct bzs_server *server) {
    *pace = (struct bzs_pace){.server = server,
                              .cpu_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID),
                              .sampled_ms = bzs_clock_ms(CLOCK_MONOTONIC),
                              .commands = bzs_totals_since_start(server).commands};
}

/** Counts commands instead of processor time, because the workers also spend time on sending the backup. */
static void sample_clients(struct bzs_pace *pace) {
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    if (now_ms - pace->sampled_ms < SAMPLE_MS)
        return;
    uint64_t commands = bzs_totals_since_start(pace->server).commands;
    pace->is_server_busy =
        commands > pace->commands + (uint64_t)(now_ms - pace->sampled_ms) * BUSY_COMMANDS_PER_MS;
    pace->commands = commands;
    pace->sampled_ms = now_ms;
}

static bool is_urgent(blitzdb_read_view *view) {
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    return blitzdb_read_view_describe(view, &info) != BLITZDB_OK || info.memory_bytes > URGENT_BYTES ||
           info.memory_bytes > info.memory_limit / 4;
}

void bzs_pace_step(struct bzs_pace *pace, blitzdb_read_view *view) {
    int64_t cpu_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID);
    int64_t owed_ns = pace->owed_ns + (cpu_ns - pace->cpu_ns) * (100 - SHARE_PERCENT) / SHARE_PERCENT;
    sample_clients(pace);
    pace->cpu_ns = cpu_ns;
    pace->owed_ns = !pace->is_server_busy ? 0 : owed_ns < OWED_NS_MAX ? owed_ns : OWED_NS_MAX;
    while (pace->owed_ns >= PAUSE_MS * 1000000 && !pace->server->stopping && !is_urgent(view)) {
        int64_t before_ns = bzs_clock_ns(CLOCK_MONOTONIC);
        bzs_backups_wait(&pace->server->backups, PAUSE_MS);
        pace->owed_ns -= bzs_clock_ns(CLOCK_MONOTONIC) - before_ns;
    }
}
