/**
 * @file
 * @brief The replication commands of Redis, for a member of a Raft group and for a standalone server.
 */
#include "session/shared/replication.h"
#include "backup/rdb_encoder.h"
#include "commands/command.h"
#include "commands/sentinel/report.h"
#include "session/endpoint.h"

static bool is_member(const struct bzs_call *call) {
    return call->server->raft_status != NULL;
}

/** ASKING has no effect, because a slot changes its owner atomically and never has two owners. */
static void run_asking(struct bzs_call *call) {
    if (is_member(call))
        bzs_reply_simple(call->reply, "OK");
    else
        bzs_reply_error(call->reply, "ERR This instance has cluster support disabled");
}

static void run_readonly(struct bzs_call *call) {
    call->session->accepts_lag = true;
    run_asking(call);
}

static void run_readwrite(struct bzs_call *call) {
    call->session->accepts_lag = false;
    run_asking(call);
}

static void refuse_replication(struct bzs_call *call) {
    bzs_reply_error(call->reply, "ERR '%s' is not available: %s.", call->command->name,
                    is_member(call) ? "only members of its group follow this server"
                                    : "for replication start the servers with the setting 'group'");
}

/**
 * Refuses a command of a Redis replica. The session is marked as a replica, so that the SYNC that a replica
 * tries after a failed PSYNC is refused too.
 */
static void refuse_replica(struct bzs_call *call) {
    call->session->is_replica = true;
    bzs_reply_error(
        call->reply,
        "ERR '%s' is not available: BlitzDB sends no stream of commands. For a replica use the setting "
        "'group', and for a copy use redis-cli --rdb.",
        call->command->name);
}

/** Records one option of REPLCONF in the session. Returns false for an option that only a replica sends. */
static bool take_sync_option(struct bzs_session *session, struct bzs_slice option, struct bzs_slice value) {
    if (bzs_arg_is(option, "capa")) {
        session->syncs_with_mark |= bzs_arg_is(value, "eof");
        session->is_replica |= bzs_arg_is(value, "psync2");
    } else if (bzs_arg_is(option, "rdb-only") && (bzs_arg_is(value, "0") || bzs_arg_is(value, "1"))) {
        session->syncs_rdb_only = bzs_arg_is(value, "1");
    } else if (bzs_arg_is(option, "rdb-filter-only") && bzs_arg_is(value, "functions")) {
        session->syncs_functions = true;
    } else {
        return false;
    }
    return true;
}

/** Accepts the options that `redis-cli --rdb` and `--functions-rdb` send before their SYNC. */
static void run_replconf(struct bzs_call *call) {
    if (call->argc % 2 == 0) {
        bzs_reply_syntax_error(call);
        return;
    }
    for (size_t i = 1; i < call->argc; i += 2)
        if (!take_sync_option(call->session, call->argv[i], call->argv[i + 1])) {
            refuse_replica(call);
            return;
        }
    bzs_reply_simple(call->reply, "OK");
}

static void run_sync(struct bzs_call *call) {
    const struct bzs_session *session = call->session;
    if (session->is_replica && !session->syncs_rdb_only)
        refuse_replica(call);
    else
        bzs_rdb_encoder_start(call, (struct bzs_rdb_request){.accepts_end_mark = session->syncs_with_mark,
                                                             .is_functions_only = session->syncs_functions,
                                                             .is_rdb_only = session->syncs_rdb_only});
}

static void reply_as_leader(const struct bzs_call *call, const struct bzs_group_view *view) {
    struct bzs_reply *reply = call->reply;
    bzs_reply_array(reply, 3);
    bzs_reply_text(reply, "master");
    bzs_reply_integer(reply, (int64_t)view->applied);
    bzs_reply_array(reply, view->count);
    for (unsigned i = 0; i < view->count; i++) {
        struct bzs_endpoint endpoint;
        bzs_session_endpoint(call->session, view->peers[i].address, &endpoint);
        bzs_reply_array(reply, 3);
        bzs_reply_text(reply, endpoint.host);
        bzs_reply_bulk_integer(reply, endpoint.port);
        bzs_reply_bulk_integer(reply, (int64_t)view->peers[i].position);
    }
}

static void reply_as_follower(const struct bzs_call *call, const struct bzs_group_view *view) {
    struct bzs_reply *reply = call->reply;
    struct bzs_endpoint leader = {.host = "?"};
    enum bzs_leader_link link = bzs_replication_leader_link(view, call->server->raft_status->role);
    (void)bzs_session_leader_endpoint(call->session, view, &leader);
    bzs_reply_array(reply, 5);
    bzs_reply_text(reply, "slave");
    bzs_reply_text(reply, leader.host);
    bzs_reply_integer(reply, leader.port);
    bzs_reply_text(reply, link == BZS_LEADER_LINK_DOWN      ? "connect"
                          : link == BZS_LEADER_LINK_SYNCING ? "sync"
                                                            : "connected");
    bzs_reply_integer(reply, (int64_t)view->applied);
}

static void run_role(struct bzs_call *call) {
    if (call->session->is_sentinel) {
        bzs_sentinel_report_role(call);
        return;
    }
    struct bzs_group_view view;
    bzs_replication_view_others(call->server, &view);
    (bzs_server_follows(call->server) ? reply_as_follower : reply_as_leader)(call, &view);
}

/**
 * Runs REPLICAOF. A standalone server accepts only NO ONE, which changes nothing because the server is never
 * a replica.
 */
static void run_replicaof(struct bzs_call *call) {
    int64_t port;
    if (is_member(call))
        bzs_reply_error(call->reply, "ERR REPLICAOF not allowed in cluster mode.");
    else if (bzs_arg_is(call->argv[1], "no") && bzs_arg_is(call->argv[2], "one"))
        bzs_reply_simple(call->reply, "OK");
    else if (!bzs_parse_integer(call->argv[2], &port) || port < 0 || port > 65535)
        bzs_reply_error(call->reply, "ERR Invalid master port");
    else
        refuse_replication(call);
}

static void run_failover(struct bzs_call *call) {
    if (is_member(call))
        bzs_reply_error(call->reply, "ERR FAILOVER not allowed in cluster mode. Use CLUSTER HANDOVER.");
    else if (call->argc == 2 && bzs_arg_is(call->argv[1], "abort"))
        bzs_reply_error(call->reply, "ERR No failover in progress.");
    else
        bzs_reply_error(call->reply, "ERR FAILOVER requires connected replicas.");
}

enum { FOLLOWS = BZS_ADMIN | BZS_NOSCRIPT | BZS_STALE | BZS_NO_ASYNC_LOADING };

const struct bzs_command bzs_commands_replication[] = {
    {.name = "asking",
     .handler = run_asking,
     .arity = 1,
     .flags = BZS_FAST,
     .traits = BZS_FINDS_LEADER,
     .categories = BZS_AT_CONNECTION,
     .family = BZS_FAMILY_CLUSTER,
     .since = "3.0.0",
     .summary = "Accepted in a group, where it changes nothing."},
    {.name = "failover",
     .handler = run_failover,
     .arity = -1,
     .flags = BZS_ADMIN | BZS_NOSCRIPT | BZS_STALE,
     .family = BZS_FAMILY_SERVER,
     .since = "6.2.0",
     .summary = "Refused: use CLUSTER HANDOVER.",
     .arguments = "?target=TO{host port:integer ?force=FORCE} ?abort=ABORT ?milliseconds:integer=TIMEOUT"},
    {.name = "psync",
     .handler = refuse_replica,
     .arity = -3,
     .flags = BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_ASYNC_LOADING | BZS_NO_MULTI,
     .family = BZS_FAMILY_SERVER,
     .since = "2.8.0",
     .summary = "Refused: replication is only between the members of a group.",
     .arguments = "replicationid offset:integer"},
    {.name = "readonly",
     .handler = run_readonly,
     .arity = 1,
     .flags = BZS_FAST | BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .family = BZS_FAMILY_CLUSTER,
     .since = "3.0.0",
     .summary = "Lets a follower answer the reads of the connection."},
    {.name = "readwrite",
     .handler = run_readwrite,
     .arity = 1,
     .flags = BZS_FAST | BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .family = BZS_FAMILY_CLUSTER,
     .since = "3.0.0",
     .summary = "Sends the reads of the connection to the leader again."},
    {.name = "replconf",
     .handler = run_replconf,
     .arity = -1,
     .flags = BZS_ADMIN | BZS_NOSCRIPT | BZS_LOADING | BZS_STALE | BZS_ALLOW_BUSY,
     .family = BZS_FAMILY_SERVER,
     .since = "3.0.0",
     .summary = "Chooses what SYNC sends. The options of a replica are refused."},
    {.name = "replicaof",
     .handler = run_replicaof,
     .arity = 3,
     .flags = FOLLOWS,
     .family = BZS_FAMILY_SERVER,
     .since = "5.0.0",
     .summary = "Accepts only NO ONE, on a standalone server.",
     .arguments = "args(host-port{host port:integer} no-one{no=NO one=ONE})"},
    {.name = "role",
     .handler = run_role,
     .arity = 1,
     .flags = BZS_FAST | BZS_NOSCRIPT | BZS_LOADING | BZS_STALE,
     .traits = BZS_ON_SENTINEL_PORT,
     .categories = BZS_AT_ADMIN | BZS_AT_DANGEROUS,
     .family = BZS_FAMILY_SERVER,
     .since = "2.8.12",
     .summary = "Returns whether the server is the leader, or which server it follows."},
    {.name = "slaveof",
     .handler = run_replicaof,
     .arity = 3,
     .flags = FOLLOWS,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Accepts only NO ONE, on a standalone server.",
     .arguments = "args(host-port{host port:integer} no-one{no=NO one=ONE})",
     .replaced = "5.0.0 REPLICAOF"},
    {.name = "sync",
     .handler = run_sync,
     .traits = BZS_SEES_DATA,
     .arity = 1,
     .flags = BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_ASYNC_LOADING | BZS_NO_MULTI,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Sends an RDB file of one point in time, as for redis-cli --rdb. No commands follow it."},
    {.name = NULL},
};
