#include "session/dispatch/attempt_pace.h"

#include "session/shared/deferred.h"

enum {
    SHORT_NS = 2000000,  /* what a run may take in one go */
    SLICE_NS = 100000,   /* between two pauses from then on */
    DOUBLINGS_MAX = 16,  /* of that, one with each loss that a claim has not prevented */
    PAUSE_SHARE = 4,     /* a slice is at least so many times as long as pausing was */
    NAP_NS = 5000000,    /* between two looks at kills and pauses by who waits */
    STOP_GRACE_MS = 500, /* a script that is younger may come to its end when the server stops */
};

static const char killed[] = "ERR Script killed by user with SCRIPT KILL...";

bool bzs_attempt_give_up(struct bzs_attempt *attempt, enum bzs_run_outcome outcome) {
    bzs_deferred_capture(NULL); /* what the library evicts at either end of a section is gone for good */
    bool is_gone = attempt->run.section == NULL || blitzdb_section_abort(attempt->run.section) == BLITZDB_OK;
    bzs_deferred_capture(&attempt->buffers->effects);
    if (!is_gone)
        return false;
    attempt->run.section = NULL;
    attempt->run.outcome = outcome;
    return true;
}

static bool refuse(struct bzs_attempt *attempt, blitzdb_status status, const char *error) {
    attempt->run.status = status;
    attempt->run.error = error;
    return bzs_attempt_give_up(attempt, BZS_RUN_REFUSED);
}

/* ---- Beginning ---- */

static void meet(struct bzs_attempt *attempt, const struct bzs_scope *scope) {
    if (attempt->aside != NULL)
        bzs_long_scripts_meet(attempt->call->server, attempt->aside, scope->whole ? NULL : scope->keys,
                              scope->count);
}

static uint32_t kind_of(unsigned flags) {
    if ((flags & BZS_ATTEMPT_NO_WRITES) != 0)
        return BLITZDB_SECTION_READS;
    bool needs_room = (flags & (BZS_ATTEMPT_DECLARED | BZS_ATTEMPT_ALLOW_OOM)) == BZS_ATTEMPT_DECLARED;
    return needs_room ? BLITZDB_SECTION_GROWS : BLITZDB_SECTION_WRITES;
}

/** A script that has not said whether it writes may still read when the log has failed. */
static blitzdb_status begin_section(struct bzs_attempt *attempt, struct bzs_scope *scope, unsigned flags) {
    scope->whole |= attempt->aside == NULL && attempt->losses >= BZS_ATTEMPT_CHANCES;
    meet(attempt, scope);
    blitzdb_section_options options = bzs_scope_options(scope, attempt->queue);
    if (attempt->queue == NULL)
        options.kind = kind_of(flags);
    blitzdb_status status =
        blitzdb_section_begin_tentative(attempt->session.db, &options, &attempt->run.section);
    bool is_of_log = status == BLITZDB_LOG_FAILED || status == BLITZDB_IO || status == BLITZDB_NO_SPACE;
    if (!is_of_log || attempt->queue != NULL || (flags & BZS_ATTEMPT_DECLARED) != 0)
        return status;
    attempt->run.log_status = status;
    options.kind = BLITZDB_SECTION_READS;
    return blitzdb_section_begin_tentative(attempt->session.db, &options, &attempt->run.section);
}

bool bzs_attempt_open(struct bzs_attempt *attempt, struct bzs_scope *scope, unsigned flags) {
    struct bzs_attempt_run *run = &attempt->run;
    struct bzs_worker *worker = attempt->call->session->worker;
    bzs_deferred_capture(NULL);
    blitzdb_status status = attempt->borrowed == NULL ? begin_section(attempt, scope, flags) : BLITZDB_OK;
    bzs_deferred_capture(&attempt->buffers->effects);
    run->begin_ns = run->now_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    run->due_ns = run->begin_ns + SHORT_NS;
    bzs_worker_move_time(worker, run->now_ns);
    attempt->worker.now_ms = worker->now_ms;
    attempt->worker.tick_ms = worker->tick_ms;
    if (status != BLITZDB_OK)
        refuse(attempt, status, NULL);
    return status == BLITZDB_OK;
}

/* ---- Letting others go first ---- */

static bool pause_section(struct bzs_attempt *attempt) {
    attempt->run.is_paused =
        attempt->run.is_paused || blitzdb_section_pause(attempt->run.section) == BLITZDB_OK;
    return attempt->run.is_paused;
}

/** Ends a run in a side thread if it was killed, or the server stops. */
static void heed_others(struct bzs_attempt *attempt) {
    const struct bzs_server *server = attempt->call->server;
    bool is_old = attempt->run.now_ns / 1000000 - attempt->aside->since_ms > STOP_GRACE_MS;
    if (attempt->aside->is_killed && attempt->queue == NULL)
        bzs_attempt_give_up(attempt, BZS_RUN_KILLED);
    else if (attempt->aside->is_killed)
        refuse(attempt, BLITZDB_OK, killed);
    else if ((server->stopping && is_old) || server->long_scripts.side.stopping)
        refuse(attempt, BLITZDB_OK, "ERR The server is shutting down; the script has changed nothing");
}

/** SCRIPT KILL may not get through to a script that keeps its worker or its locks, so time does its work. */
static void cut_if_overdue(struct bzs_attempt *attempt) {
    const struct bzs_server *server = attempt->call->server;
    attempt->script.is_cut =
        attempt->script.runs && (!attempt->script.wrote || server->stopping) &&
        attempt->run.now_ns / 1000000 >= bzs_long_scripts_due_ms(server, attempt->run.begin_ns / 1000000);
}

static void begin_slice(struct bzs_attempt *attempt) {
    unsigned doublings = attempt->losses > BZS_ATTEMPT_CHANCES ? attempt->losses - BZS_ATTEMPT_CHANCES : 0;
    int64_t slice_ns = (int64_t)SLICE_NS << (doublings < DOUBLINGS_MAX ? doublings : DOUBLINGS_MAX);
    attempt->run.now_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    attempt->run.due_ns = attempt->run.now_ns + slice_ns + PAUSE_SHARE * attempt->run.pausing_ns;
}

/** By the processor's time: that of the wall would count other threads in. */
static bool pause_timed(struct bzs_attempt *attempt) {
    if (attempt->run.is_paused || !attempt->run.wrote)
        return pause_section(attempt);
    int64_t begin_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID);
    bool is_paused = pause_section(attempt);
    attempt->run.pausing_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID) - begin_ns;
    return is_paused;
}

enum bzs_verdict bzs_attempt_step_aside(struct bzs_attempt *attempt) {
    if (bzs_attempt_verdict(attempt) != BZS_GO_ON)
        return bzs_attempt_verdict(attempt);
    attempt->run.is_long = true;
    if (attempt->aside != NULL && pause_timed(attempt))
        heed_others(attempt);
    else if (!attempt->may_leave || !bzs_attempt_give_up(attempt, BZS_RUN_LEAVES))
        cut_if_overdue(attempt);
    begin_slice(attempt);
    return bzs_attempt_verdict(attempt);
}

enum bzs_verdict bzs_attempt_tick(struct bzs_attempt *attempt) {
    attempt->run.now_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    return bzs_attempt_keep_pace(attempt);
}

/** Waits a moment in a side thread, without locks; false: it cannot, or the run is over. */
static bool nap(struct bzs_attempt *attempt) {
    if (attempt->aside == NULL || !pause_section(attempt))
        return false;
    bzs_long_scripts_await_end(&attempt->call->server->long_scripts, attempt->run.now_ns + NAP_NS);
    begin_slice(attempt);
    heed_others(attempt);
    return attempt->run.outcome == BZS_RUN_COUNTS;
}

static void yield_to_claims(struct bzs_attempt *attempt, const struct bzs_scope *scope) {
    struct bzs_intent intent = {attempt->aside, true, scope->keys, scope->count};
    struct bzs_obstacle obstacle;
    do {
        obstacle = bzs_long_scripts_obstacle(attempt->call->server, &intent);
        if (obstacle.busy != NULL && attempt->run.now_ns / 1000000 >= obstacle.until_ms)
            refuse(attempt, BLITZDB_OK, obstacle.busy);
        else if (obstacle.busy != NULL && attempt->may_leave)
            bzs_attempt_give_up(attempt, BZS_RUN_LEAVES);
    } while (obstacle.busy != NULL && attempt->run.outcome == BZS_RUN_COUNTS && nap(attempt));
}

/* ---- Reaching and ending ---- */

/** Behind a write to whole keyspaces there are no more pauses, so workers have to stay off the locks. */
static void keep_workers_off(struct bzs_attempt *attempt) {
    if (attempt->aside != NULL)
        bzs_long_scripts_claim(attempt->call->server, attempt->aside, BZS_CLAIM_SERVER);
    else if (attempt->may_leave)
        bzs_attempt_give_up(attempt, BZS_RUN_LEAVES);
}

blitzdb_status bzs_attempt_reach(struct bzs_attempt *attempt, const struct bzs_scope *scope, bool writes) {
    struct bzs_attempt_run *run = &attempt->run;
    if (writes && (attempt->call->server->hub.watching & BZS_WATCHING_CLAIMS) != 0)
        yield_to_claims(attempt, scope);
    if (writes && scope->count == 0 && run->outcome == BZS_RUN_COUNTS)
        keep_workers_off(attempt);
    if (run->outcome != BZS_RUN_COUNTS)
        return BLITZDB_CONDITION_FAILED;
    meet(attempt, scope);
    blitzdb_status status = scope->whole ? blitzdb_section_reach(run->section, NULL, 0)
                                         : blitzdb_section_reach(run->section, scope->keys, scope->count);
    if (status == BLITZDB_CONDITION_FAILED)
        bzs_attempt_give_up(attempt, BZS_RUN_LOST);
    if (run->is_paused)
        begin_slice(attempt);
    run->is_paused = false;
    return status;
}

/** Nothing changes during CLIENT PAUSE, not even by a script that began before. */
static void sit_out_pause(struct bzs_attempt *attempt) {
    bool waits = attempt->aside != NULL && attempt->run.wrote;
    while (waits)
        waits = attempt->call->server->hub.pause_until_ms > attempt->run.now_ns / 1000000 && nap(attempt);
    if (attempt->run.outcome == BZS_RUN_KILLED) /* too late for the handler to say so */
        refuse(attempt, BLITZDB_OK, killed);
}

void bzs_attempt_confirm(struct bzs_attempt *attempt) {
    if (attempt->run.section != NULL)
        sit_out_pause(attempt);
    if (attempt->run.section == attempt->borrowed ||
        (attempt->buffers->effects.failed && refuse(attempt, BLITZDB_NO_MEMORY, NULL)))
        return;
    blitzdb_status status = blitzdb_section_confirm(attempt->run.section);
    if (status == BLITZDB_CONDITION_FAILED)
        bzs_attempt_give_up(attempt, BZS_RUN_LOST);
    else if (status != BLITZDB_OK)
        refuse(attempt, status, NULL);
}
