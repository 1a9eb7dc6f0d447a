/**
 * @file
 * @brief Cluster and replication: answers of a server that stands alone.
 */
#include "commands/command.h"
#include "commands/scripts/function.h"

static void refuse_cluster(struct bzs_call *call) {
    bzs_reply_error(call->reply, "ERR This instance has cluster support disabled");
}

static void refuse_replication(struct bzs_call *call) {
    bzs_reply_error(call->reply, "ERR '%s' is not available: this server has no replication.",
                    call->command->name);
}

/** Takes only what `redis-cli --functions-rdb` says before its SYNC. */
static void run_replconf(struct bzs_call *call) {
    struct bzs_slice option = call->argc == 3 ? call->argv[1] : (struct bzs_slice){"", 0};
    bool wants_functions = bzs_arg_is(option, "rdb-filter-only") && bzs_arg_is(call->argv[2], "functions");
    call->session->syncs_functions |= wants_functions;
    if (wants_functions || bzs_arg_is(option, "capa") || bzs_arg_is(option, "rdb-only"))
        bzs_reply_simple(call->reply, "OK");
    else
        refuse_replication(call);
}

static void run_sync(struct bzs_call *call) {
    if (!call->session->syncs_functions) {
        refuse_replication(call);
        return;
    }
    bzs_function_reply_dump(call, true);
    call->session->close_when_sent = true;
}

static void run_cluster_help(struct bzs_call *call) {
    static const char *const lines[] = {"(any subcommand of Redis)", "    Refused: there is no cluster.",
                                        NULL};
    bzs_reply_help(call, lines);
}

static void run_role(struct bzs_call *call) {
    bzs_reply_array(call->reply, 3);
    bzs_reply_text(call->reply, "master");
    bzs_reply_integer(call->reply, 0);
    bzs_reply_array(call->reply, 0);
}

/** REPLICAOF NO ONE is what the server does anyway. */
static void run_replicaof(struct bzs_call *call) {
    int64_t port;
    if (bzs_arg_is(call->argv[1], "no") && bzs_arg_is(call->argv[2], "one"))
        bzs_reply_simple(call->reply, "OK");
    else if (!bzs_parse_integer(call->argv[2], &port) || port < 0 || port > 65535)
        bzs_reply_error(call->reply, "ERR Invalid master port");
    else
        refuse_replication(call);
}

static void run_failover(struct bzs_call *call) {
    if (call->argc == 2 && bzs_arg_is(call->argv[1], "abort"))
        bzs_reply_error(call->reply, "ERR No failover in progress.");
    else
        bzs_reply_error(call->reply, "ERR FAILOVER requires connected replicas.");
}

enum {
    TELLS = BZS_STALE,
    STEERS = BZS_ADMIN | BZS_STALE | BZS_NO_ASYNC_LOADING,
    FOLLOWS = BZS_ADMIN | BZS_NOSCRIPT | BZS_STALE | BZS_NO_ASYNC_LOADING,
};

#define CLUSTER(subcommand, ...)                                                                             \
    {                                                                                                        \
        .name = "cluster|" subcommand, .handler = refuse_cluster, .summary = "Refused: no cluster.",         \
        __VA_ARGS__                                                                                          \
    }

static const struct bzs_command cluster_commands[] = {
    CLUSTER("addslots", .arity = -3, .flags = STEERS, .since = "3.0.0", .arguments = "*slot:integer"),
    CLUSTER("addslotsrange", .arity = -4, .flags = STEERS, .since = "7.0.0",
            .arguments = "*start-slot_end-slot{start-slot:integer end-slot:integer}"),
    CLUSTER("bumpepoch", .arity = 2, .flags = STEERS, .since = "3.0.0", .tips = "nondeterministic_output"),
    CLUSTER("count-failure-reports", .arity = 3, .flags = BZS_ADMIN | BZS_STALE, .since = "3.0.0",
            .arguments = "node-id", .tips = "nondeterministic_output"),
    CLUSTER("countkeysinslot", .arity = 3, .flags = TELLS, .since = "3.0.0", .arguments = "slot:integer"),
    CLUSTER("delslots", .arity = -3, .flags = STEERS, .since = "3.0.0", .arguments = "*slot:integer"),
    CLUSTER("delslotsrange", .arity = -4, .flags = STEERS, .since = "7.0.0",
            .arguments = "*start-slot_end-slot{start-slot:integer end-slot:integer}"),
    CLUSTER("failover", .arity = -2, .flags = STEERS, .since = "3.0.0",
            .arguments = "?options(force=FORCE takeover=TAKEOVER)"),
    CLUSTER("flushslots", .arity = 2, .flags = STEERS, .since = "3.0.0"),
    CLUSTER("forget", .arity = 3, .flags = STEERS, .since = "3.0.0", .arguments = "node-id"),
    CLUSTER("getkeysinslot", .arity = 4, .flags = TELLS, .since = "3.0.0",
            .arguments = "slot:integer count:integer", .tips = "nondeterministic_output"),
    {.name = "cluster|help",
     .handler = run_cluster_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "5.0.0",
     .summary = "Explains the subcommands."},
    CLUSTER("info", .arity = 2, .flags = TELLS, .since = "3.0.0", .tips = "nondeterministic_output"),
    CLUSTER("keyslot", .arity = 3, .flags = TELLS, .since = "3.0.0", .arguments = "key"),
    CLUSTER("links", .arity = 2, .flags = TELLS, .since = "7.0.0", .tips = "nondeterministic_output"),
    CLUSTER("meet", .arity = -4, .flags = STEERS, .since = "3.0.0",
            .arguments = "ip port:integer ?cluster_bus_port:integer@4.0.0",
            .history = "4.0.0 port of the cluster bus"),
    CLUSTER("myid", .arity = 2, .flags = TELLS, .since = "3.0.0"),
    CLUSTER("myshardid", .arity = 2, .flags = TELLS, .since = "7.2.0", .tips = "nondeterministic_output"),
    CLUSTER("nodes", .arity = 2, .flags = TELLS, .since = "3.0.0", .tips = "nondeterministic_output"),
    CLUSTER("replicas", .arity = 3, .flags = BZS_ADMIN | BZS_STALE, .since = "5.0.0", .arguments = "node-id",
            .tips = "nondeterministic_output"),
    CLUSTER("replicate", .arity = 3, .flags = STEERS, .since = "3.0.0", .arguments = "node-id"),
    CLUSTER("reset", .arity = -2, .flags = BZS_ADMIN | BZS_STALE | BZS_NOSCRIPT, .since = "3.0.0",
            .arguments = "?hard_soft(hard=HARD soft=SOFT)"),
    CLUSTER("saveconfig", .arity = 2, .flags = STEERS, .since = "3.0.0"),
    CLUSTER("set-config-epoch", .arity = 3, .flags = STEERS, .since = "3.0.0",
            .arguments = "config-epoch:integer"),
    CLUSTER("setslot", .arity = -4, .flags = STEERS, .since = "3.0.0",
            .arguments = "slot:integer subcommand(node-id:string=IMPORTING node-id:string=MIGRATING "
                         "node-id:string=NODE stable=STABLE)"),
    CLUSTER("shards", .arity = 2, .flags = TELLS, .since = "7.0.0", .tips = "nondeterministic_output"),
    CLUSTER("slaves", .arity = 3, .flags = BZS_ADMIN | BZS_STALE, .since = "3.0.0", .arguments = "node-id",
            .tips = "nondeterministic_output", .replaced = "5.0.0 CLUSTER REPLICAS"),
    CLUSTER("slots", .arity = 2, .flags = TELLS, .since = "3.0.0",
            .history = "4.0.0 node numbers|7.0.0 more about the network", .tips = "nondeterministic_output",
            .replaced = "7.0.0 CLUSTER SHARDS"),
    {.name = NULL},
};

const struct bzs_command bzs_commands_cluster[] = {
    {.name = "asking",
     .handler = refuse_cluster,
     .arity = 1,
     .flags = BZS_FAST,
     .categories = BZS_AT_CONNECTION,
     .group = BZS_GROUP_CLUSTER,
     .since = "3.0.0",
     .summary = "Refused: no cluster."},
    {.name = "cluster",
     .arity = -2,
     .subcommands = cluster_commands,
     .group = BZS_GROUP_CLUSTER,
     .since = "3.0.0",
     .summary = "Groups the commands about the cluster."},
    {.name = "failover",
     .handler = run_failover,
     .arity = -1,
     .flags = BZS_ADMIN | BZS_NOSCRIPT | BZS_STALE,
     .group = BZS_GROUP_SERVER,
     .since = "6.2.0",
     .summary = "Refused: there are no replicas.",
     .arguments = "?target=TO{host port:integer ?force=FORCE} ?abort=ABORT ?milliseconds:integer=TIMEOUT"},
    {.name = "psync",
     .handler = refuse_replication,
     .arity = -3,
     .flags = BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_ASYNC_LOADING | BZS_NO_MULTI,
     .group = BZS_GROUP_SERVER,
     .since = "2.8.0",
     .summary = "Refused: no replication.",
     .arguments = "replicationid offset:integer"},
    {.name = "readonly",
     .handler = refuse_cluster,
     .arity = 1,
     .flags = BZS_FAST | BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .group = BZS_GROUP_CLUSTER,
     .since = "3.0.0",
     .summary = "Refused: no cluster."},
    {.name = "readwrite",
     .handler = refuse_cluster,
     .arity = 1,
     .flags = BZS_FAST | BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .group = BZS_GROUP_CLUSTER,
     .since = "3.0.0",
     .summary = "Refused: no cluster."},
    {.name = "replconf",
     .handler = run_replconf,
     .arity = -1,
     .flags = BZS_ADMIN | BZS_NOSCRIPT | BZS_LOADING | BZS_STALE | BZS_ALLOW_BUSY,
     .group = BZS_GROUP_SERVER,
     .since = "3.0.0",
     .summary = "Lets SYNC send the functions; there is no replication."},
    {.name = "replicaof",
     .handler = run_replicaof,
     .arity = 3,
     .flags = FOLLOWS,
     .group = BZS_GROUP_SERVER,
     .since = "5.0.0",
     .summary = "Accepts NO ONE; there is no replication.",
     .arguments = "args(host-port{host port:integer} no-one{no=NO one=ONE})"},
    {.name = "role",
     .handler = run_role,
     .arity = 1,
     .flags = BZS_FAST | BZS_NOSCRIPT | BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_ADMIN | BZS_AT_DANGEROUS,
     .group = BZS_GROUP_SERVER,
     .since = "2.8.12",
     .summary = "Tells that the server follows nobody."},
    {.name = "slaveof",
     .handler = run_replicaof,
     .arity = 3,
     .flags = FOLLOWS,
     .group = BZS_GROUP_SERVER,
     .since = "1.0.0",
     .summary = "Accepts NO ONE; there is no replication.",
     .arguments = "args(host-port{host port:integer} no-one{no=NO one=ONE})",
     .replaced = "5.0.0 REPLICAOF"},
    {.name = "sync",
     .handler = run_sync,
     .arity = 1,
     .flags = BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_ASYNC_LOADING | BZS_NO_MULTI,
     .group = BZS_GROUP_SERVER,
     .since = "1.0.0",
     .summary = "Sends the functions as an RDB file; there is no replication."},
    {.name = NULL},
};
