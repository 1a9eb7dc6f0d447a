#include "session/routing.h"

#include <stdio.h>

#include "catalog/key_search.h"
#include "catalog/lookup.h"
#include "pubsub/peer.h"
#include "session/drain.h"
#include "session/endpoint.h"
#include "session/forwarding.h"
#include "session/multi.h"
#include "session/shared/group_users.h"
#include "session/shared/replication.h"
#include "session/shared/sentinel.h"
#include "session/suspend.h"
#include "session/users_wait.h"
#include "sharding/cluster.h"
#include "sharding/router.h"

enum {
    LEADER_WAIT_TIMEOUTS = 3,
    /*
     * A command that waits for the uncommitted data to shrink polls this often, because the commit queue can
     * drain without a notification.
     */
    ROOM_POLL_MS = 100,
    MESSAGES_POLL_MS = 1, /* A command that waits for the delivery of messages polls for the same reason. */
    UNCOMMITTED_BYTES_MAX = 16 << 20, /* Each thread may exceed this limit by one command. */
};

/**
 * What a command requires of the member. Each value includes those before it. ROOM means that the uncommitted
 * data must also be below UNCOMMITTED_BYTES_MAX.
 */
enum need { NOTHING, FRESH_DATA, LEADER, ROOM };

/**
 * Returns true for a read with BLOCK. It needs the leader, because changes that a follower applies wake no
 * client.
 */
static bool may_block(const struct bzs_call *call) {
    for (size_t i = 1; (call->command->flags & BZS_BLOCKING) != 0 && i < call->argc; i++)
        if (bzs_slice_is(call->argv[i], "block"))
            return true;
    return false;
}

/**
 * Returns true if CLIENT TRACKING is on. Such a client must use the leader, because a follower sends no
 * invalidations for the changes that it applies.
 */
static bool is_tracked(const struct bzs_session *session) {
    const struct bzs_peer *peer = session->peer;
    return peer != NULL && (peer->tracking & BZS_TRACKING_ON) != 0;
}

/** Returns the transaction that the call would execute, or NULL. */
static const struct bzs_multi *queue_of(const struct bzs_call *call) {
    const struct bzs_multi *multi = call->session->multi;
    bool runs = (call->command->traits & BZS_RUNS_QUEUE) != 0 && bzs_multi_is_open(multi) && !multi->spoiled;
    return runs ? multi : NULL;
}

/**
 * Returns true if a script may be tried on this follower although it might write. The client must have sent
 * READONLY, and the call must contain no write command. A transaction that cannot be rolled back is left to
 * the leader.
 */
static bool tries_scripts_here(const struct bzs_call *call, const struct bzs_multi *queue) {
    return call->session->accepts_lag && !call->session->worker->role_epoch.leads &&
           ((queue != NULL ? queue->flags : call->command->flags) & BZS_WRITE) == 0 &&
           (queue == NULL || !queue->runs_once);
}

static bool changes_users(const struct bzs_call *call) {
    return (call->command->traits & (BZS_CHANGES_USERS | BZS_CHANGES_SETTINGS)) != 0 &&
           bzs_group_users_are_changed_by(call->server, call->command, call->argv, call->argc);
}

static enum need need_of(const struct bzs_call *call) {
    const struct bzs_multi *queue = queue_of(call);
    unsigned flags = queue != NULL ? queue->flags : call->command->flags;
    unsigned traits = queue != NULL ? queue->traits : call->command->traits;
    if (queue != NULL ? queue->may_write : bzs_command_may_write(call->command))
        return tries_scripts_here(call, queue) ? FRESH_DATA : ROOM;
    if ((traits & BZS_PUBLISHES) != 0 && call->session->worker->role_epoch.leads)
        return ROOM;
    if (changes_users(call) || ((traits & BZS_CHANGES_SCRIPTS) != 0 && call->server->group_users != NULL &&
                                call->session->worker->role_epoch.leads))
        return ROOM;
    if ((traits & BZS_SEES_DATA) != 0 && bzs_keys_are_declared(call->command)) /* The command is WATCH. */
        return LEADER;
    bool watches = queue != NULL && queue->watch_count > 0;
    return (flags & BZS_READONLY) != 0 || (traits & BZS_SEES_DATA) != 0 || watches ? FRESH_DATA : NOTHING;
}

static const struct bzs_slice *first_key(const struct bzs_command *command, const struct bzs_slice *argv,
                                         size_t argc) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    return bzs_keys_find(command, argv, argc, ranges) > 0 ? &argv[ranges[0].first] : NULL;
}

/** Returns the first key of the call or of its transaction, or NULL if there is none. */
static const struct bzs_slice *key_of(const struct bzs_call *call, const struct bzs_multi *queue) {
    const struct bzs_slice *key = first_key(call->command, call->argv, call->argc);
    for (size_t i = 0; key == NULL && queue != NULL && i < queue->command_count; i++)
        key = first_key(queue->commands[i]->command, queue->commands[i]->argv, queue->commands[i]->argc);
    return key;
}

/**
 * Returns true if the member has this role in the worker's role epoch, and its lease or its lag limit will
 * hold for a short margin beyond now.
 */
static bool has_fresh_role(const struct bzs_worker *worker, enum bzs_role role) {
    const struct bzs_raft_status *raft_status = worker->server->raft_status;
    const struct bzs_group_settings *group = &worker->server->config->group;
    int64_t margin_ms =
        (group->election_ms < group->lag_max_ms ? group->election_ms : group->lag_max_ms) / 10;
    int64_t now_ms = worker->tick_ms + worker->lease_offset_ms;
    return raft_status->role == (int)role &&
           bzs_raft_status_is_fresh(raft_status, worker->role_epoch.number, now_ms + margin_ms) &&
           bzs_group_users_are_current(worker->server->group_users, worker->role_epoch.number,
                                       role == BZS_ROLE_LEADER, now_ms);
}

static bool has_room(const struct bzs_worker *worker) {
    const struct bzs_server *server = worker->server;
    return blitzdb_log_position(server->db) + server->commit_queue.size_bytes <
           worker->role_epoch.committed + UNCOMMITTED_BYTES_MAX;
}

static bool find_other_leader(const struct bzs_worker *worker, char address_out[BZS_MEMBER_ADDRESS_SIZE]) {
    struct bzs_group_view view;
    bzs_raft_status_view(worker->server->raft_status, &view);
    return !worker->role_epoch.leads && view.leader_id != view.id &&
           bzs_replication_leader(&view, address_out);
}

bool bzs_routing_has_leader(const struct bzs_worker *worker) {
    char leader[BZS_MEMBER_ADDRESS_SIZE];
    return has_fresh_role(worker, BZS_ROLE_LEADER) || find_other_leader(worker, leader);
}

static bool has_status_changed(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    return wait->value != state->worker->role_epoch.status_changes_seen;
}

static bool may_have_room(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    return has_status_changed(wait, state) || has_room(state->worker);
}

/* The `value` of these suspensions is the number of changes of the Raft status that the worker had seen. */
static const struct bzs_suspend_reason for_status = {.resumption = BZS_RESUME_DISPATCH,
                                                     .at_shutdown = BZS_SHUTDOWN_WAKES,
                                                     .shown_as = BZS_POSTPONED,
                                                     .is_over = has_status_changed};
static const struct bzs_suspend_reason for_room = {.resumption = BZS_RESUME_DISPATCH,
                                                   .at_shutdown = BZS_SHUTDOWN_WAKES,
                                                   .shown_as = BZS_POSTPONED,
                                                   .is_over = may_have_room};

/**
 * Replies with a routing error, and discards the transaction if the command is EXEC. Cluster clients expect
 * the error itself from EXEC, not EXECABORT.
 */
static void refuse(struct bzs_call *call, const char *error) {
    bzs_reply_error(call->reply, "%s", error);
    if ((call->command->traits & BZS_RUNS_QUEUE) != 0) {
        bzs_multi_destroy(call->session->multi);
        call->session->multi = NULL;
    }
}

/**
 * Closes a client that Sentinel may have sent here while this member was the leader, and returns true then.
 * Such a client does not understand a routing error, but asks Sentinel again when it reconnects. Redis
 * Sentinel closes the clients of a former master for the same reason.
 */
static bool closes_sentinel_client(const struct bzs_call *call) {
    struct bzs_session *session = call->session;
    bool closes = !session->finds_leader && !session->accepts_lag &&
                  bzs_sentinel_may_have_misled(call->server, session->created_ms);
    session->close_when_sent |= closes;
    return closes;
}

/** Refuses a command because this member is not the leader. */
static void turn_away(struct bzs_call *call, const char *error) {
    if (!closes_sentinel_client(call))
        refuse(call, error);
}

static void postpone(struct bzs_call *call, const struct bzs_suspend_reason *reason, int64_t until_ms) {
    uint64_t changes = call->session->worker->role_epoch.status_changes_seen;
    if (call->server->stopping && (call->session->is_forwarded || bzs_forwarding_applies_to(call->session)))
        call->session->close_when_sent =
            true; /* An ordinary client reconnects, but gives up after an error. */
    else if (call->server->stopping)
        turn_away(call, "CLUSTERDOWN This member is stopping");
    else
        bzs_session_suspend(
            call, (struct bzs_suspension){.reason = reason, .until_ms = until_ms, .value = changes});
}

static bool is_disk_full(const struct bzs_server *server) {
    struct bzs_group_view view;
    bzs_raft_status_view(server->raft_status, &view);
    return view.lacks_space;
}

/**
 * Postpones a command until there is a leader, or refuses it with CLUSTERDOWN after a deadline. The deadline
 * belongs to the worker, because otherwise each command of a pipeline would wait anew.
 */
static void await_leader(struct bzs_call *call) {
    struct bzs_worker *worker = call->session->worker;
    if (worker->role_epoch.down_since_ms == 0 ||
        worker->role_epoch.number != call->server->raft_status->role_epoch)
        worker->role_epoch.down_since_ms = worker->tick_ms;
    int64_t until_ms =
        worker->role_epoch.down_since_ms + LEADER_WAIT_TIMEOUTS * call->server->config->group.election_ms;
    if (worker->tick_ms < until_ms)
        postpone(call, &for_status, until_ms);
    else if (call->session->is_forwarded || bzs_forwarding_applies_to(call->session))
        /* Ordinary clients retry after LOADING, whereas CLUSTERDOWN makes a Celery worker exit. */
        turn_away(call, "LOADING This member is waiting for a leader");
    else if (is_disk_full(call->server))
        turn_away(call, "CLUSTERDOWN The cluster is down, and the disk of this member is full");
    else
        turn_away(call, "CLUSTERDOWN The cluster is down");
}

enum { REDIRECTION_SIZE = BZS_ADDRESS_TEXT_SIZE + 32 };

/**
 * Writes the MOVED error that sends the client to a member. A command without a key gets ASK, because after
 * MOVED redis-py needs a key to choose the server.
 */
static void format_redirection(const struct bzs_call *call, const struct bzs_slice *key, const char *address,
                               char error_out[REDIRECTION_SIZE]) {
    struct bzs_endpoint endpoint;
    bzs_session_endpoint(call->session, address, &endpoint);
    snprintf(error_out, REDIRECTION_SIZE, "%s %d %s:%d", key != NULL ? "MOVED" : "ASK",
             key != NULL ? bzs_slot_of(*key) : 0, endpoint.preferred, endpoint.port);
}

static void redirect(struct bzs_call *call, const struct bzs_slice *key, const char *address) {
    char error[REDIRECTION_SIZE];
    format_redirection(call, key, address, error);
    turn_away(call, error);
}

void bzs_routing_redirect_script(const struct bzs_call *call, const struct bzs_multi *queue) {
    char leader[BZS_MEMBER_ADDRESS_SIZE], error[REDIRECTION_SIZE] = "CLUSTERDOWN The cluster is down";
    if (find_other_leader(call->session->worker, leader))
        format_redirection(call, key_of(call, queue), leader, error);
    bzs_reply_error(call->reply, "%s", error);
}

static void refuse_change_of_users(struct bzs_call *call, const char *leader) {
    struct bzs_endpoint endpoint;
    bzs_session_endpoint(call->session, leader, &endpoint);
    bzs_reply_error(call->reply,
                    "READONLY You can't write against a read only replica. Change users on the "
                    "leader, %s:%d",
                    endpoint.preferred, endpoint.port);
}

/** Scripts and index queries read keys that they do not declare. */
static bool reads_unnamed_keys(const struct bzs_call *call) {
    const struct bzs_multi *queue = queue_of(call);
    return ((queue != NULL ? queue->traits : call->command->traits) & (BZS_RUNS_SCRIPT | BZS_ON_INDEX)) != 0;
}

/** Returns true for a transaction that may turn CLIENT TRACKING on before it reads. */
static bool may_begin_tracking(const struct bzs_call *call) {
    const struct bzs_multi *queue = queue_of(call);
    for (size_t i = 0; queue != NULL && i < queue->command_count; i++)
        if ((queue->commands[i]->command->traits & BZS_NEEDS_LEADERS_SESSION) != 0 &&
            bzs_slice_is(queue->commands[i]->argv[1], "tracking"))
            return true;
    return false;
}

static bool admit_as_non_leader(struct bzs_call *call, enum need need, bool follows) {
    const struct bzs_session *session = call->session;
    const struct bzs_slice *key = key_of(call, queue_of(call));
    char leader[BZS_MEMBER_ADDRESS_SIZE];
    if (need == FRESH_DATA && follows &&
        ((key == NULL && !reads_unnamed_keys(call)) ||
         (session->accepts_lag && !may_block(call) && !is_tracked(session) && !may_begin_tracking(call))))
        return true;
    if (!find_other_leader(session->worker, leader))
        await_leader(call);
    else if (key != NULL || (call->command->traits & BZS_ON_INDEX) != 0 ||
             (need == FRESH_DATA && reads_unnamed_keys(call)))
        redirect(call, key, leader);
    else if (changes_users(call))
        refuse_change_of_users(call, leader);
    else if (need == FRESH_DATA)
        turn_away(call, "LOADING This member is catching up with its leader");
    else
        turn_away(call, "READONLY You can't write against a read only replica.");
    return false;
}

static bool admit_as_leader(struct bzs_call *call, enum need need) {
    if (need == ROOM) /* The command may publish messages or keyspace events. */
        call->session->published_up_to = UINT64_MAX;
    if (need != ROOM || has_room(call->session->worker))
        return true;
    postpone(call, &for_room, call->session->worker->tick_ms + ROOM_POLL_MS);
    return false;
}

static struct bzs_router_call router_call_of(const struct bzs_call *call, char *error) {
    return (struct bzs_router_call){call->command,
                                    call->argv,
                                    call->argc,
                                    call->session->keyspace,
                                    BZS_NO_SLOT,
                                    error,
                                    call->session->speaks_tls};
}

/**
 * Returns true if the worker has checked its sessions against every slot that the group has lost
 * (net/role_epoch.h). A follower has to read the database to find out, so it does that only once in each
 * batch.
 */
static bool knows_losses(struct bzs_worker *worker) {
    if ((!worker->role_epoch.leads && worker->role_epoch.saw_data) ||
        bzs_router_loss_count(worker->server->cluster) == worker->role_epoch.losses)
        return true;
    bzs_replication_wake_workers(worker->server);
    return false;
}

static bool passes_router(struct bzs_call *call) {
    struct bzs_worker *worker = call->session->worker;
    const struct bzs_multi *queue = queue_of(call);
    char error[BZS_ROUTER_ERROR_SIZE];
    struct bzs_router_call routed = router_call_of(call, error);
    enum bzs_router_verdict verdict = call->session->is_on_data && !knows_losses(worker)
                                          ? BZS_ROUTER_WAIT
                                          : bzs_router_admit(call->server->cluster, &routed);
    for (size_t i = 0; verdict == BZS_ROUTER_ADMITTED && queue != NULL && i < queue->command_count; i++) {
        routed.command = queue->commands[i]->command;
        routed.argv = queue->commands[i]->argv;
        routed.argc = queue->commands[i]->argc;
        verdict = bzs_router_admit(call->server->cluster, &routed);
    }
    if (verdict == BZS_ROUTER_REFUSED)
        refuse(call, error);
    else if (verdict == BZS_ROUTER_WAIT)
        postpone(call, &for_status, worker->tick_ms + call->server->config->group.election_ms);
    return verdict == BZS_ROUTER_ADMITTED;
}

/**
 * Checks that this node can serve the call's slot. A script gets a plain error instead of a redirection,
 * because it may have written already and the client must not send it again.
 */
bool bzs_routing_admit_nested(struct bzs_call *call, bool is_of_script) {
    char error[BZS_ROUTER_ERROR_SIZE];
    struct bzs_router_call routed = router_call_of(call, error);
    if (!bzs_router_is_sharded(call->server->cluster) ||
        bzs_router_admit_nested(call->server->cluster, &routed))
        return true;
    if (!is_of_script)
        bzs_reply_error(call->reply, "%s", error);
    else if (strncmp(error, "CROSSSLOT", strlen("CROSSSLOT")) == 0)
        bzs_reply_error(
            call->reply,
            "ERR Command '%s' in script attempted to access keys that don't hash to the same slot",
            call->command->name);
    else
        bzs_reply_error(call->reply, "ERR Script attempted to access a non local key in a cluster node");
    return false;
}

/** Returns true if a follower's users are recent enough for the leader to trust the logins that it checks. */
static bool may_vouch(const struct bzs_worker *worker) {
    return bzs_group_users_are_current(worker->server->group_users, worker->role_epoch.number, false,
                                       worker->tick_ms + worker->lease_offset_ms);
}

/**
 * Postpones a command if its permissions may have been checked against outdated users, and returns true then.
 * has_fresh_role() already stops most commands on data. This function stops the rest: pub/sub, the login of a
 * client with a tunnel, and a command that was checked just before the member caught up. It also postpones a
 * command that would show outdated users.
 */
static bool awaits_users(struct bzs_call *call, enum need need) {
    const struct bzs_session *session = call->session;
    if (call->server->group_users == NULL)
        return false;
    if ((call->command->traits & BZS_SHOWS_USERS) != 0)
        return bzs_users_wait_for_reader(call);
    bool is_pubsub = (call->command->flags & BZS_PUBSUB) != 0;
    if ((is_pubsub && call->server->group_users->role_epoch == 0) ||
        (bzs_command_is_login(call->command) && session->has_tunnel && !may_vouch(session->worker)))
        await_leader(call);
    else if ((is_pubsub || need != NOTHING) && session->user->is_outdated)
        postpone(call, &for_status, session->worker->tick_ms);
    else
        return false;
    return true;
}

static enum bzs_place place_of(const struct bzs_call *call, enum need need) {
    return bzs_forwarding_place_of(call, need != NOTHING, need >= LEADER);
}

bool bzs_routing_awaits_rights(const struct bzs_call *call) {
    if (call->server->group_users == NULL)
        return false;
    const bool opens_tunnel =
        bzs_forwarding_applies_to(call->session) && place_of(call, need_of(call)) >= BZS_PLACE_LEADER;
    return bzs_users_wait_for_rights(call, opens_tunnel);
}

bool bzs_routing_forward(struct bzs_call *call) {
    const struct bzs_command *command = bzs_command_find(call->argv[0]);
    if (command != NULL && command->subcommands != NULL && call->argc > 1)
        command = bzs_command_find_child(command, call->argv[1]);
    call->command = command;
    bool is_valid = command != NULL && bzs_command_fits_arity(command, call->argc);
    if (is_valid)
        bzs_drain_note_call(call);
    if (is_valid && changes_users(call))
        bzs_users_wait_note_forwarded(call);
    return bzs_forwarding_pass(call, is_valid ? place_of(call, need_of(call)) : BZS_PLACE_SESSION);
}

/** Returns true if the command now waits for a tunnel or a leader, or has been refused for lack of a leader.
 */
static bool begins_forwarding(struct bzs_call *call, enum need need) {
    struct bzs_group_view view;
    char leader[BZS_MEMBER_ADDRESS_SIZE];
    if (!bzs_forwarding_applies_to(call->session) || place_of(call, need) < BZS_PLACE_LEADER)
        return false;
    bzs_raft_status_view(call->server->raft_status, &view);
    /* A CONFIG SET that also changes this member's own settings must work while there is no leader. */
    if (view.leader_id == 0 && call->argc > 4 && place_of(call, need) == BZS_PLACE_BOTH)
        return false;
    if (view.leader_id != view.id && bzs_replication_leader(&view, leader) && !call->server->stopping &&
        may_vouch(call->session->worker))
        return awaits_users(call, LEADER) || bzs_forwarding_open(call, &view);
    await_leader(call);
    return true;
}

/** Checks a command that another member has forwarded. Such a client is never sent to another member. */
static bool admit_forwarded(struct bzs_call *call, enum need need) {
    if (!call->session->worker->role_epoch.leads) {
        call->session->close_when_sent = true;
        return false;
    }
    if (!bzs_forwarding_forbids(call) || place_of(call, need) != BZS_PLACE_MEMBER)
        return true;
    bzs_reply_error(call->reply,
                    "ERR '%s' would run on the leader instead of this member; send it outside a transaction",
                    call->command->name);
    return false;
}

/**
 * Postpones a consumer during a drain, and returns true then. A command need not wait if it is only going to
 * be queued in a transaction, or redirected.
 */
static bool awaits_drain(struct bzs_call *call) {
    const struct bzs_session *session = call->session;
    bzs_drain_note_call(call);
    if (!bzs_drain_postpones(session, call->command) || bzs_multi_is_open(session->multi) ||
        !(session->worker->role_epoch.leads || bzs_forwarding_applies_to(session)))
        return false;
    postpone(call, &for_status, INT64_MAX);
    return true;
}

/** Returns true for commands such as SUBSCRIBE and UNSUBSCRIBE, and for a subscriber's RESET or QUIT. */
static bool changes_subscriptions(const struct bzs_call *call) {
    const unsigned traits = call->command->traits, reset_or_quit = BZS_FOR_SUBSCRIBERS | BZS_NOT_QUEUED;
    return (traits & BZS_PUSHES) != 0 ||
           ((traits & reset_or_quit) == reset_or_quit && (call->session->modes & BZS_MODE_SUBSCRIBED) != 0);
}

/**
 * Postpones a change of subscriptions while messages that the client may have caused await their commit, and
 * returns true then. The receivers of a message are chosen only when it is delivered, so the change would
 * affect those earlier messages.
 */
static bool awaits_own_messages(struct bzs_call *call) {
    struct bzs_session *session = call->session;
    if (!changes_subscriptions(call) || call->server->stopping)
        return false;
    if (session->published_up_to == UINT64_MAX)
        session->published_up_to = call->server->actions_queued;
    if (session->published_up_to <= call->server->actions_finished)
        return false;
    postpone(call, &for_status, session->worker->tick_ms + MESSAGES_POLL_MS);
    return true;
}

/**
 * Returns true if the call names a shard channel that is not known to belong to this member's group.
 * `is_routed` says that the router has already checked the call against the slot map.
 */
static bool may_name_foreign_channel(const struct bzs_call *call, bool is_routed) {
    const struct bzs_key_spec *channels = &call->command->keys[0];
    if ((channels->flags & BZS_NOT_KEY) == 0)
        return false;
    if (call->server->cluster != NULL && !bzs_cluster_knows_slots(call->server->cluster, false))
        return true;
    for (size_t i = 1; !is_routed && i < call->argc && (i == 1 || channels->last < 0); i++)
        if (bzs_router_is_foreign_key(call->server->cluster, call->argv[i]))
            return true;
    return false;
}

bool bzs_routing_admit(struct bzs_call *call) {
    struct bzs_worker *worker = call->session->worker;
    enum need need = need_of(call);
    call->session->is_on_data = need != NOTHING;
    bzs_forwarding_note_call(call);
    if (awaits_drain(call))
        return false;
    if (call->session->is_forwarded ? !admit_forwarded(call, need)
                                    : !worker->role_epoch.leads && begins_forwarding(call, need))
        return false;
    bool leads = has_fresh_role(worker, BZS_ROLE_LEADER);
    bool follows = !leads && has_fresh_role(worker, BZS_ROLE_FOLLOWER);
    if (awaits_users(call, need))
        return false;
    if ((leads || follows) && !passes_router(call))
        return false;
    /* After a restart or without a fresh role, the slot map is too old for a redirection. */
    if (may_name_foreign_channel(call, leads || follows)) {
        await_leader(call);
        return false;
    }
    if (need == NOTHING)
        return !awaits_own_messages(call);
    bool runs = leads ? admit_as_leader(call, need) : admit_as_non_leader(call, need, follows);
    worker->role_epoch.saw_data |= runs;
    worker->role_epoch.whole_log_commands += runs;
    return runs;
}
