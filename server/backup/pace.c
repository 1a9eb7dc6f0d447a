#include "backup/pace.h"

#include <assert.h>

#include "session/shared/totals.h"
#include "session/shared/worker.h"

enum {
    SHARE_MIN_PERCENT = 3,
    SAMPLE_MS = 20,
    BUSY_COMMANDS_PER_MS = 2, /* Fewer commands leave the processors mostly idle. */
    LOAD_DECAY_PERCENT = 4,   /* The load falls slowly, because it may come in bursts. */
    WAIT_MS = 4,              /* The view's memory is checked this often during a pause. */
    WAITS_MAX = 10,           /* A step pauses no longer, so that the backup notices when it has to end. */
    /* The view's marks take up to 1/32 of the size of very small entries, and no scan releases them. */
    URGENT_BYTES_MIN = 4 << 20,
    URGENT_DIVISOR = 32,
};

static void take_sample(const struct bzs_server *server, struct bzs_load_sample *sample_out) {
    sample_out->at_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    sample_out->commands = bzs_totals_since_start(server).commands;
    for (unsigned i = 0; i < server->worker_count; i++)
        sample_out->busy_ns[i] =
            atomic_load_explicit(&server->workers[i]->counters.iteration_ns, memory_order_relaxed);
}

unsigned bzs_pace_load_percent(const struct bzs_load_sample *before, const struct bzs_load_sample *after,
                               unsigned worker_count) {
    assert(after->at_ms > before->at_ms);
    const uint64_t elapsed_ms = (uint64_t)(after->at_ms - before->at_ms);
    if (after->commands - before->commands <= elapsed_ms * BUSY_COMMANDS_PER_MS)
        return 0;
    uint64_t most_ns = 0;
    for (unsigned i = 0; i < worker_count; i++)
        if (after->busy_ns[i] - before->busy_ns[i] > most_ns)
            most_ns = after->busy_ns[i] - before->busy_ns[i];
    /* An iteration is counted when it ends, so it may have begun before the first sample. */
    const uint64_t percent = most_ns * 100 / (elapsed_ms * 1000000);
    return percent < 100 ? (unsigned)percent : 100;
}

/**
 * The share is halved because sending and storing the output cost about as much again. The idle time is
 * squared because the latency of a busy worker suffers long before the worker is saturated.
 */
unsigned bzs_pace_share_percent(unsigned load_percent) {
    if (load_percent == 0)
        return 100;
    const unsigned idle_percent = 100 - load_percent;
    const unsigned share = idle_percent * idle_percent / 100 / 2;
    return share > SHARE_MIN_PERCENT ? share : SHARE_MIN_PERCENT;
}

void bzs_pace_init(struct bzs_pace *pace, struct bzs_server *server) {
    blitzdb_stats_info stats = {.struct_size = sizeof(stats)};
    uint64_t data_bytes = blitzdb_stats(server->db, &stats) == BLITZDB_OK ? stats.memory_bytes : 0;
    *pace = (struct bzs_pace){.server = server,
                              .urgent_bytes = URGENT_BYTES_MIN + data_bytes / URGENT_DIVISOR,
                              .cpu_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID)};
    take_sample(server, &pace->sample);
}

static void update_load(struct bzs_pace *pace) {
    if (bzs_clock_ms(CLOCK_MONOTONIC) - pace->sample.at_ms < SAMPLE_MS)
        return;
    const struct bzs_load_sample before = pace->sample;
    take_sample(pace->server, &pace->sample);
    const unsigned load = bzs_pace_load_percent(&before, &pace->sample, pace->server->worker_count);
    pace->load_percent =
        load + LOAD_DECAY_PERCENT < pace->load_percent ? pace->load_percent - LOAD_DECAY_PERCENT : load;
}

static bool is_urgent(const struct bzs_pace *pace, blitzdb_read_view *view) {
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    return blitzdb_read_view_describe(view, &info) != BLITZDB_OK || info.memory_bytes > pace->urgent_bytes ||
           info.memory_bytes > info.memory_limit / 4;
}

void bzs_pace_step(struct bzs_pace *pace, blitzdb_read_view *view) {
    update_load(pace);
    const int64_t share = bzs_pace_share_percent(pace->load_percent);
    const int64_t cpu_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID);
    pace->owed_ns = share < 100 ? pace->owed_ns + (cpu_ns - pace->cpu_ns) * (100 - share) / share : 0;
    pace->cpu_ns = cpu_ns;
    for (int i = 0; i < WAITS_MAX && pace->owed_ns >= WAIT_MS * INT64_C(1000000) && !is_urgent(pace, view);
         i++) {
        int64_t before_ns = bzs_clock_ns(CLOCK_MONOTONIC);
        bzs_backups_wait(&pace->server->backups, WAIT_MS);
        const int64_t waited_ns = bzs_clock_ns(CLOCK_MONOTONIC) - before_ns;
        /* A thread that was kept waiting for longer must not make up for that in a burst. */
        pace->owed_ns -= waited_ns < pace->owed_ns ? waited_ns : pace->owed_ns;
    }
}
