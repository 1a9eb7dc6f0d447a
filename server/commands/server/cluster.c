/**
 * @file
 * @brief Cluster: answers of a server that stands alone.
 */
#include "commands/command.h"

static void refuse_cluster(struct bzs_call *call) {
    bzs_reply_error(call->reply, "ERR This instance has cluster support disabled");
}

static void run_cluster_help(struct bzs_call *call) {
    static const char *const lines[] = {"(any subcommand of Redis)", "    Refused: there is no cluster.",
                                        NULL};
    bzs_reply_help(call, lines);
}

enum {
    TELLS = BZS_STALE,
    STEERS = BZS_ADMIN | BZS_STALE | BZS_NO_ASYNC_LOADING,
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
    {.name = "cluster",
     .arity = -2,
     .subcommands = cluster_commands,
     .group = BZS_GROUP_CLUSTER,
     .since = "3.0.0",
     .summary = "Groups the commands about the cluster."},
    {.name = NULL},
};
