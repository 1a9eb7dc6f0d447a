#include "backup/pace.h"

#include <assert.h>

#include "session/shared/totals.h"
#include "session/shared/worker.h"

enum {
    SAMPLE_MS = 20,
    /*
     * A server counts as quiet if it runs fewer than QUIET_COMMANDS_PER_MS, and its busiest worker is idle
     * for at least QUIET_IDLE_PERCENT of the time.
     */
    QUIET_COMMANDS_PER_MS = 2,
    QUIET_IDLE_PERCENT = 25,
    LEAST_SHARE_PERCENT = 6,
    /*
     * Above this write rate, keeping the read view costs the writers a noticeable part of their throughput.
     * The backup's minimum share is then halved.
     */
    HEAVY_WRITES_PER_MS = 200,
    LEAST_SHARE_PERCENT_IF_HEAVY = 3,
    PAUSE_NS = BZS_PAUSE_MS * 1000000,
    /* One step pauses at most this many times, so that the backup soon notices when it has to abort. */
    PAUSES_MAX = 10,
    /*
     * A backup stops pausing when its view holds more than this minimum plus 1/32 of the data. The view needs
     * up to that fraction just to mark changed entries (lib/store/ref_marks.h), and scanning does not free
     * that memory.
     */
    URGENT_BYTES_MIN = 4 << 20,
    URGENT_DIVISOR = 32,
};

static void take_sample(const struct bzs_server *server, struct bzs_load_sample *sample_out) {
    blitzdb_stats_info stats = {.struct_size = sizeof(stats)};
    sample_out->writes = blitzdb_stats(server->db, &stats) == BLITZDB_OK ? stats.writes : 0;
    sample_out->at_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    sample_out->commands = bzs_totals_since_start(server).commands;
    for (unsigned i = 0; i < server->worker_count; i++)
        sample_out->busy_ns[i] =
            atomic_load_explicit(&server->workers[i]->counters.iteration_ns, memory_order_relaxed);
}

/** Returns the percentage of the time between two samples in which the busiest worker was idle. */
static uint64_t idle_percent(const struct bzs_load_sample *before, const struct bzs_load_sample *after,
                             unsigned worker_count) {
    uint64_t most_ns = 0;
    for (unsigned i = 0; i < worker_count; i++)
        if (after->busy_ns[i] - before->busy_ns[i] > most_ns)
            most_ns = after->busy_ns[i] - before->busy_ns[i];
    /* This can exceed 100, because an iteration is counted as a whole when it ends. */
    const uint64_t busy_percent = most_ns * 100 / ((uint64_t)(after->at_ms - before->at_ms) * 1000000);
    return busy_percent < 100 ? 100 - busy_percent : 0;
}

unsigned bzs_pace_share_percent(const struct bzs_load_sample *before, const struct bzs_load_sample *after,
                                unsigned worker_count) {
    assert(after->at_ms > before->at_ms);
    const uint64_t elapsed_ms = (uint64_t)(after->at_ms - before->at_ms);
    const uint64_t commands = after->commands - before->commands;
    const uint64_t idle = idle_percent(before, after, worker_count);
    /*
     * A quiet server does not throttle the backup. Without commands it counts as quiet even if its workers
     * are busy, because they are then busy with sending the backup itself.
     */
    if (commands == 0 || (commands < elapsed_ms * QUIET_COMMANDS_PER_MS && idle >= QUIET_IDLE_PERCENT))
        return 100;
    /*
     * The idle time is squared, because latency suffers long before a worker is saturated. It is halved,
     * because sending and storing the output cost about as much as producing it.
     */
    const unsigned share = (unsigned)(idle * idle / 100 / 2);
    const bool is_heavy = after->writes - before->writes > elapsed_ms * HEAVY_WRITES_PER_MS;
    const unsigned least = is_heavy ? LEAST_SHARE_PERCENT_IF_HEAVY : LEAST_SHARE_PERCENT;
    return share > least ? share : least;
}

void bzs_cpu_budget_approach(struct bzs_cpu_budget *budget, unsigned share_percent) {
    const unsigned most = budget->share_percent + budget->share_percent / 4 + 1;
    budget->share_percent = share_percent < most ? share_percent : most;
}

void bzs_cpu_budget_count_work(struct bzs_cpu_budget *budget, int64_t cpu_ns) {
    budget->excess_ns = budget->share_percent < 100 ? budget->excess_ns + cpu_ns : 0;
}

/** Returns the processor time that the thread may use in return for a pause. */
static int64_t pause_credit_ns(const struct bzs_cpu_budget *budget, int64_t paused_ns) {
    assert(budget->share_percent < 100);
    return paused_ns * budget->share_percent / (100 - budget->share_percent);
}

bool bzs_cpu_budget_needs_pause(const struct bzs_cpu_budget *budget) {
    return budget->share_percent < 100 && budget->excess_ns >= pause_credit_ns(budget, PAUSE_NS);
}

void bzs_cpu_budget_count_pause(struct bzs_cpu_budget *budget, int64_t paused_ns) {
    budget->excess_ns -= pause_credit_ns(budget, paused_ns < PAUSE_NS ? paused_ns : PAUSE_NS);
}

void bzs_pace_init(struct bzs_pace *pace, struct bzs_server *server) {
    blitzdb_stats_info stats = {.struct_size = sizeof(stats)};
    uint64_t data_bytes = blitzdb_stats(server->db, &stats) == BLITZDB_OK ? stats.memory_bytes : 0;
    *pace = (struct bzs_pace){.server = server,
                              .budget.share_percent = 100,
                              .urgent_bytes = URGENT_BYTES_MIN + data_bytes / URGENT_DIVISOR,
                              .cpu_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID)};
    take_sample(server, &pace->sample);
}

static void update_share(struct bzs_pace *pace) {
    if (bzs_clock_ms(CLOCK_MONOTONIC) - pace->sample.at_ms < SAMPLE_MS)
        return;
    const struct bzs_load_sample before = pace->sample;
    take_sample(pace->server, &pace->sample);
    bzs_cpu_budget_approach(&pace->budget,
                            bzs_pace_share_percent(&before, &pace->sample, pace->server->worker_count));
}

static bool is_urgent(const struct bzs_pace *pace, blitzdb_read_view *view) {
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    return blitzdb_read_view_describe(view, &info) != BLITZDB_OK || info.memory_bytes > pace->urgent_bytes ||
           info.memory_bytes > info.memory_limit / 4;
}

void bzs_pace_step(struct bzs_pace *pace, blitzdb_read_view *view) {
    update_share(pace);
    const int64_t cpu_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID);
    bzs_cpu_budget_count_work(&pace->budget, cpu_ns - pace->cpu_ns);
    pace->cpu_ns = cpu_ns;
    for (int i = 0; i < PAUSES_MAX && bzs_cpu_budget_needs_pause(&pace->budget) && !is_urgent(pace, view);
         i++) {
        const int64_t before_ns = bzs_clock_ns(CLOCK_MONOTONIC);
        bzs_backups_wait(&pace->server->backups, BZS_PAUSE_MS);
        bzs_cpu_budget_count_pause(&pace->budget, bzs_clock_ns(CLOCK_MONOTONIC) - before_ns);
    }
}
