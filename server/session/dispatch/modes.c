#include "session/dispatch/modes.h"

#include <stdlib.h>
#include <string.h>

#include "catalog/key_search.h"
#include "pubsub/tracking.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/monitor.h"
#include "session/dispatch/scope.h"
#include "session/dispatch/transaction.h"
#include "session/forwarding.h"
#include "session/routing.h"
#include "session/shared/deferred.h"
#include "session/shared/offloaded_scripts.h"
#include "session/shared/worker.h"
#include "session/suspend.h"

/* ---- Deciding whether a command may run ---- */

static bool refuses_mode(struct bzs_call *call) {
    unsigned modes = call->session->modes;
    bool is_subscriber = (modes & BZS_MODE_SUBSCRIBED) != 0 && call->reply->protocol < 3;
    if (is_subscriber && (call->command->traits & BZS_FOR_SUBSCRIBERS) == 0) {
        bzs_transaction_refuse(
            call,
            "ERR Can't execute '%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET "
            "are allowed in this context",
            call->command->name);
        return true;
    }
    if ((modes & BZS_MODE_MONITOR) != 0 &&
        ((call->command->flags & (BZS_READONLY | BZS_WRITE)) != 0 ||
         (call->command->traits & (BZS_PUBLISHES | BZS_RUNS_SCRIPT)) != 0)) {
        bzs_reply_error(call->reply, "ERR Replica can't interact with the keyspace");
        return true;
    }
    return false;
}

/** Returns true if the command may write or publish, so that CLIENT PAUSE WRITE postpones it. */
static bool has_effects(const struct bzs_call *call) {
    const struct bzs_command *command = call->command;
    if (command->declares_no_writes != NULL && command->declares_no_writes(call))
        return false;
    return bzs_command_may_write(command) || (command->traits & BZS_PUBLISHES) != 0;
}

/** Returns true if the command has no effects. EXEC is judged by the commands of its transaction. */
static bool is_read_only(const struct bzs_call *call) {
    const struct bzs_multi *multi = call->session->multi;
    if ((call->command->traits & BZS_RUNS_QUEUE) != 0 && call->session->has_tunnel)
        return false; /* Only the leader knows the queued commands. */
    if ((call->command->traits & BZS_RUNS_QUEUE) == 0 || multi == NULL)
        return !has_effects(call);
    struct bzs_call queued = *call;
    for (size_t i = 0; i < multi->command_count; i++) {
        queued.command = multi->commands[i]->command;
        queued.argc = multi->commands[i]->argc;
        queued.argv = multi->commands[i]->argv;
        if (has_effects(&queued))
            return false;
    }
    return true;
}

/** Returns the end of the pause that applies to the command, or 0 if none does. */
static int64_t paused_until(const struct bzs_worker *worker, bool reads_only) {
    const struct bzs_server *server = worker->server;
    int64_t until_ms = atomic_load(&server->hub.pause_until_ms);
    bool concerned = atomic_load(&server->hub.pause_all) || !reads_only;
    return concerned && until_ms > worker->tick_ms ? until_ms : 0;
}

static bool is_pause_over(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    return paused_until(state->worker, wait->value != 0) == 0;
}

/** CLIENT PAUSE is in effect. The suspension's `value` is 1 if the command only reads. */
static const struct bzs_suspend_reason for_pause = {.resumption = BZS_RESUME_DISPATCH,
                                                    .shown_as = BZS_POSTPONED,
                                                    .is_open_ended = true,
                                                    .is_over = is_pause_over};

/**
 * Postpones the command if CLIENT PAUSE applies to it, and returns true then. The first command that finds
 * the pause expired clears it, so that later commands skip this check.
 */
static bool postpones(struct bzs_call *call) {
    struct bzs_session *session = call->session;
    struct bzs_hub *hub = &call->server->hub;
    if ((atomic_load(&hub->watching) & BZS_WATCHING_PAUSE) == 0 || (session->modes & BZS_MODE_MONITOR) != 0)
        return false;
    if (atomic_load(&hub->pause_until_ms) <= session->worker->tick_ms)
        bzs_hub_end_old_pause(hub, session->worker->tick_ms);
    bool reads_only = is_read_only(call);
    int64_t until_ms = paused_until(session->worker, reads_only);
    if (until_ms == 0)
        return false;
    bzs_session_suspend(
        call, (struct bzs_suspension){.reason = &for_pause, .until_ms = until_ms, .value = reads_only});
    return true;
}

bool bzs_modes_pause_forwarded(struct bzs_call *call) {
    if ((atomic_load(&call->server->hub.watching) & BZS_WATCHING_PAUSE) == 0)
        return false;
    call->command = bzs_command_of_call(call->argv, call->argc);
    if (call->command == NULL || !bzs_command_fits_arity(call->command, call->argc) || !postpones(call))
        return false;
    bzs_command_wipe(call->command, call->argv, call->argc);
    return true;
}

static struct bzs_blocking_claim blocking_claim_of(const struct bzs_call *call) {
    const struct bzs_multi *multi = call->session->multi;
    bool writes = bzs_command_may_write(call->command) && !bzs_multi_is_open(multi);
    struct bzs_scope scope;
    if (bzs_multi_is_open(multi) && (call->command->traits & BZS_RUNS_QUEUE) != 0) {
        bzs_scope_of_queue(&scope, multi, call->session);
        writes = multi->may_write;
    } else {
        bzs_scope_of_call(&scope, call);
    }
    struct bzs_intended_access intended = {NULL, writes && (scope.whole || scope.count > 0), scope.keys,
                                           scope.count};
    struct bzs_blocking_claim claim = bzs_offloaded_scripts_find_claim(call->server, &intended);
    bzs_scope_deinit(&scope);
    return claim;
}

static bool is_claim_released(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    return wait->value != state->worker->server->offloaded_scripts.releases;
}

/** An offloaded script has claimed the keys. The suspension's `value` is the count of releases so far. */
static const struct bzs_suspend_reason for_claim = {
    .resumption = BZS_RESUME_DISPATCH, .shown_as = BZS_POSTPONED, .is_over = is_claim_released};

/** Postpones or refuses the command if an offloaded script has claimed its keys, and returns true then. */
static bool waits_for_claim(struct bzs_call *call) {
    if ((call->server->hub.watching & BZS_WATCHING_CLAIMS) == 0 ||
        (call->command->flags & BZS_ALLOW_BUSY) != 0)
        return false;
    /* The count is read first, so that no release is missed. */
    uint64_t releases = call->server->offloaded_scripts.releases;
    struct bzs_blocking_claim claim = blocking_claim_of(call);
    if (claim.busy == NULL)
        return false;
    if (claim.until_ms <= call->session->worker->tick_ms) {
        bzs_transaction_refuse(call, "%s", claim.busy);
        return true;
    }
    bzs_session_suspend(
        call, (struct bzs_suspension){.reason = &for_claim, .until_ms = claim.until_ms, .value = releases});
    return true;
}

bool bzs_modes_admit(struct bzs_call *call) {
    /* Sentinel commands depend neither on the data nor on the member's role. */
    if (call->session->is_sentinel)
        return !refuses_mode(call);
    return !refuses_mode(call) && !postpones(call) && !waits_for_claim(call) &&
           (call->server->raft_status == NULL || bzs_routing_admit(call));
}

/* ---- Running a command ---- */

/** Returns true if CLIENT TRACKING has to remember the keys of this command. */
static bool is_tracked(const struct bzs_call *call, const struct bzs_peer *peer) {
    unsigned flags = peer != NULL ? atomic_load_explicit(&peer->tracking, memory_order_relaxed) : 0;
    bool is_marked = (call->session->modes & BZS_MODE_CACHING) != 0;
    if ((flags & BZS_TRACKING_ON) == 0 || (flags & BZS_TRACKING_BCAST) != 0 ||
        (call->command->flags & BZS_READONLY) == 0)
        return false;
    if ((flags & BZS_TRACKING_OPTIN) != 0)
        return is_marked;
    return (flags & BZS_TRACKING_OPTOUT) == 0 || !is_marked;
}

static void track_keys(const struct bzs_call *call,
                       void (*remember)(struct bzs_server *, struct bzs_peer *, struct bzs_slice)) {
    struct bzs_peer *peer = atomic_load_explicit(&call->session->peer, memory_order_acquire);
    if (!is_tracked(call, peer))
        return;
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = bzs_keys_find(call->command, call->argv, call->argc, ranges);
    for (size_t i = 0; i < count; i++)
        for (size_t key = ranges[i].first; key <= ranges[i].last; key += ranges[i].step)
            remember(call->server, peer, call->argv[key]);
}

static void remember_now(struct bzs_server *server, struct bzs_peer *peer, struct bzs_slice key) {
    bzs_tracking_remember(&server->hub, peer, key);
}

void bzs_modes_track(const struct bzs_call *call) {
    track_keys(call, remember_now);
}

static void remember_deferred(struct bzs_server *server, const struct bzs_action *action) {
    remember_now(server, (struct bzs_peer *)(intptr_t)action->numbers[0], action->parts[0]);
}

/** The action needs no reference to the peer, because the script's session outlives the script's queue. */
static void remember_at_commit(struct bzs_server *server, struct bzs_peer *peer, struct bzs_slice key) {
    bzs_defer(server, &(struct bzs_action){remember_deferred, {(intptr_t)peer}, &key, .part_count = 1});
}

void bzs_modes_track_at_commit(const struct bzs_call *call) {
    track_keys(call, remember_at_commit);
}

void bzs_modes_handle(struct bzs_call *call, bzs_handler handler) {
    bzs_modes_track(call);
    if (!call->session->has_tunnel || !bzs_forwarding_set_events(call))
        handler(call);
    bzs_modes_track(call);
    if ((atomic_load(&call->server->hub.watching) & BZS_WATCHING_MONITORS) != 0)
        bzs_monitor_show(call);
}

/**
 * Returns true if the command has confirmed a subscription. That is a push, which is never muted, unlike
 * +QUEUED or an error.
 */
static bool is_push(const struct bzs_call *call, uint64_t output_begin) {
    const struct bzs_reply *reply = call->reply;
    bool pushes = call->command != NULL && (call->command->traits & BZS_PUSHES) != 0;
    if (!pushes || bzs_reply_stream_end(reply) == output_begin)
        return false;
    char first = reply->data[output_begin - reply->discarded];
    return first != '+' && first != '-';
}

/**
 * Ends the effect of CLIENT CACHING. It lasts for the next command other than CLIENT, even a refused one, or
 * for a whole transaction.
 */
static void forget_caching(const struct bzs_call *call) {
    bool is_client = call->command != NULL && (call->command->traits & BZS_KEEPS_CACHING) != 0;
    bool is_queueing = bzs_multi_is_open(call->session->multi);
    const struct bzs_suspend_reason *reason = call->session->suspension.reason;
    bool is_postponed = reason != NULL && reason->resumption == BZS_RESUME_DISPATCH;
    if (!is_client && !is_queueing && !is_postponed && call->session->background == NULL)
        bzs_session_set_mode(call->session, BZS_MODE_CACHING, false);
}

/** Removes the command's reply if CLIENT REPLY has muted it, and advances CLIENT REPLY SKIP. */
static void mute(struct bzs_call *call, uint64_t output_begin) {
    struct bzs_session *session = call->session;
    unsigned modes = session->modes;
    if (bzs_session_is_waiting(session)) /* The reply does not exist yet. */
        return;
    if ((modes & (BZS_MODE_REPLY_OFF | BZS_MODE_REPLY_SKIP)) != 0 && !is_push(call, output_begin))
        bzs_reply_truncate(call->reply, output_begin);
    if ((modes & BZS_MODE_REPLY_SKIP_NEXT) != 0)
        modes = (modes & ~(unsigned)BZS_MODE_REPLY_SKIP_NEXT) | BZS_MODE_REPLY_SKIP;
    else
        modes &= ~(unsigned)BZS_MODE_REPLY_SKIP;
    atomic_store_explicit(&session->modes, (uint8_t)modes, memory_order_relaxed);
}

void bzs_modes_conclude(struct bzs_call *call, uint64_t output_begin) {
    if ((call->session->modes & BZS_MODE_CACHING) != 0)
        forget_caching(call);
    mute(call, output_begin);
}
