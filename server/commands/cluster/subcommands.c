/**
 * @file
 * @brief The declarations of the CLUSTER subcommands, and the handlers of the subcommands about keys.
 */
#include "commands/cluster/handlers.h"
#include "commands/long.h"
#include "sharding/key_set.h"

static void refuse(struct bzs_call *call) {
    if (bzs_call_has_cluster(call))
        bzs_reply_error(
            call->reply,
            "ERR '%s' is not available in a group. See CLUSTER HELP for HANDOVER, MEMBER and MOVE.",
            call->command->name);
}

static void run_cluster_help(struct bzs_call *call) {
    static const char *const alone[] = {"(any subcommand of Redis)", "    Refused: there is no cluster.",
                                        NULL};
    static const char *const lines[] = {
        "INFO | NODES | SHARDS | SLOTS | MYID | MYSHARDID | REPLICAS <id>",
        "    Return the groups, their members and their slots.",
        "ADDRESSES",
        "    Returns the address of each member, and its endpoint for clients.",
        "KEYSLOT <key> | COUNTKEYSINSLOT <slot> | GETKEYSINSLOT <slot> <count>",
        "    Return the slot of a key, or the keys of a slot.",
        "MEMBER ADD|REMOVE <address>",
        "    Changes the members of this group.",
        "HANDOVER [<address>]",
        "    Transfers leadership to another member.",
        "MEET <host> <port> [<group-port>]",
        "    Makes an empty group a part of this cluster.",
        "MOVE <first> <last> <address>",
        "    Begins to move slots to the group of that member.",
        "FORGET <address>",
        "    Drops a group without slots.",
        NULL};
    bzs_reply_help(call, call->server->cluster != NULL ? lines : alone);
}

static void run_keyslot(struct bzs_call *call) {
    if (bzs_call_has_cluster(call))
        bzs_reply_integer(call->reply, bzs_slot_of(call->argv[2]));
}

static bool is_slot(const void *wanted, int slot) {
    return slot == *(const int64_t *)wanted;
}

static void reply_keys(struct bzs_call *call, const struct bzs_key_set *keys, size_t limit) {
    bzs_reply_array(call->reply, keys->map.count < limit ? keys->map.count : limit);
    for (const struct bzs_key_name *key = keys->first; key != NULL && limit > 0; key = key->next, limit--)
        bzs_reply_bulk(call->reply, key->data, key->size);
}

/** Counts the keys of the slot that argument 2 names. Returns false after an error reply. */
static bool count_slot(struct bzs_call *call, int64_t *slot_out, int64_t *limit_out, uint64_t *count_out) {
    bool lists = call->argc == 4;
    if (!bzs_call_has_cluster(call) || !bzs_arg_integer(call, 2, slot_out) ||
        (lists && !bzs_arg_integer(call, 3, limit_out)))
        return false;
    if (*slot_out < 0 || *slot_out >= BZS_SLOTS || *limit_out < 0) {
        bzs_reply_error(call->reply, "ERR Invalid slot%s", lists ? " or number of keys" : "");
        return false;
    }
    blitzdb_status status = blitzdb_count_slot(call->db, (unsigned)*slot_out, count_out);
    if (status != BLITZDB_OK)
        bzs_reply_status(call, status);
    return status == BLITZDB_OK;
}

static void run_countkeysinslot(struct bzs_call *call) {
    int64_t slot = 0, unused = 0;
    uint64_t count = 0;
    if (count_slot(call, &slot, &unused, &count))
        bzs_reply_integer(call->reply, (int64_t)count);
}

/**
 * Runs CLUSTER GETKEYSINSLOT. The scan ends once it has found the requested number of keys, or all keys of
 * the slot.
 */
static void run_getkeysinslot(struct bzs_call *call) {
    int64_t slot = 0, limit = 0;
    uint64_t count = 0;
    if (!count_slot(call, &slot, &limit, &count))
        return;
    size_t wanted = count < (uint64_t)limit ? (size_t)count : (size_t)limit;
    struct bzs_key_set keys = {.secret = &call->server->hash_key};
    struct bzs_slot_scan scan = {call->db, is_slot, &slot, 0};
    blitzdb_status status = BLITZDB_OK;
    for (bool has_more = true; has_more && status == BLITZDB_OK && keys.map.count < wanted;
         has_more = scan.cursor != 0)
        status = bzs_key_set_scan(&keys, &scan);
    if (status == BLITZDB_OK)
        reply_keys(call, &keys, (size_t)limit);
    else
        bzs_reply_status(call, status);
    bzs_key_set_clear(&keys);
}

static bool is_long(const struct bzs_call *call) {
    return call->server->cluster != NULL && bzs_long_once_loaded(call);
}

enum {
    INFO_FLAGS = BZS_STALE,
    ADMIN_FLAGS = BZS_ADMIN | BZS_STALE | BZS_NO_ASYNC_LOADING,
};

#define CLUSTER(subcommand, run, text, ...)                                                                  \
    { .name = "cluster|" subcommand, .handler = (run), .summary = (text), __VA_ARGS__ }
#define REFUSED(subcommand, ...)                                                                             \
    CLUSTER(subcommand, refuse, "Refused: groups are managed with HANDOVER, MEMBER and MOVE.", __VA_ARGS__)

static const struct bzs_command cluster_commands[] = {
    CLUSTER("addresses", bzs_run_cluster_addresses, "Lists the address and the endpoint of each member.",
            .arity = 2, .flags = INFO_FLAGS, .since = "0.1.2", .tips = "nondeterministic_output"),
    REFUSED("addslots", .arity = -3, .flags = ADMIN_FLAGS, .since = "3.0.0", .arguments = "*slot:integer"),
    REFUSED("addslotsrange", .arity = -4, .flags = ADMIN_FLAGS, .since = "7.0.0",
            .arguments = "*start-slot_end-slot{start-slot:integer end-slot:integer}"),
    REFUSED("bumpepoch", .arity = 2, .flags = ADMIN_FLAGS, .since = "3.0.0",
            .tips = "nondeterministic_output"),
    REFUSED("count-failure-reports", .arity = 3, .flags = BZS_ADMIN | BZS_STALE, .since = "3.0.0",
            .arguments = "node-id", .tips = "nondeterministic_output"),
    CLUSTER("countkeysinslot", run_countkeysinslot, "Counts the keys of a slot.",
            .traits = BZS_SEES_DATA | BZS_MORE_KEYS, .arity = 3, .flags = INFO_FLAGS, .since = "3.0.0",
            .arguments = "slot:integer"),
    REFUSED("delslots", .arity = -3, .flags = ADMIN_FLAGS, .since = "3.0.0", .arguments = "*slot:integer"),
    REFUSED("delslotsrange", .arity = -4, .flags = ADMIN_FLAGS, .since = "7.0.0",
            .arguments = "*start-slot_end-slot{start-slot:integer end-slot:integer}"),
    REFUSED("failover", .arity = -2, .flags = ADMIN_FLAGS, .since = "3.0.0",
            .arguments = "?options(force=FORCE takeover=TAKEOVER)"),
    REFUSED("flushslots", .arity = 2, .flags = ADMIN_FLAGS, .since = "3.0.0"),
    CLUSTER("forget", bzs_run_cluster_forget, "Drops a group without slots.", .is_long = is_long, .arity = 3,
            .flags = ADMIN_FLAGS, .since = "3.0.0", .arguments = "node-id"),
    CLUSTER("getkeysinslot", run_getkeysinslot, "Lists keys of a slot.", .is_long = is_long,
            .traits = BZS_SEES_DATA | BZS_MORE_KEYS, .complexity = "O(N) for N keys of the database",
            .arity = 4, .flags = INFO_FLAGS, .since = "3.0.0", .arguments = "slot:integer count:integer",
            .tips = "nondeterministic_output"),
    CLUSTER("handover", bzs_run_cluster_handover, "Transfers leadership to another member.",
            .is_long = is_long, .arity = -2, .flags = ADMIN_FLAGS, .since = "0.1.1", .arguments = "?address"),
    {.name = "cluster|help",
     .handler = run_cluster_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "5.0.0",
     .summary = "Explains the subcommands."},
    CLUSTER("info", bzs_run_cluster_info, "Returns the state of the cluster and of a slot migration.",
            .arity = 2, .flags = INFO_FLAGS, .since = "3.0.0", .tips = "nondeterministic_output"),
    CLUSTER("keyslot", run_keyslot, "Returns the slot of a key.", .arity = 3, .flags = INFO_FLAGS,
            .since = "3.0.0", .arguments = "key"),
    REFUSED("links", .arity = 2, .flags = INFO_FLAGS, .since = "7.0.0", .tips = "nondeterministic_output"),
    CLUSTER("meet", bzs_run_cluster_meet, "Makes an empty group a part of the cluster.", .is_long = is_long,
            .arity = -4, .flags = ADMIN_FLAGS, .since = "3.0.0",
            .arguments = "ip port:integer ?cluster_bus_port:integer@4.0.0",
            .history = "4.0.0 port of the cluster bus"),
    CLUSTER("member", bzs_run_cluster_member, "Adds a member to this group, or removes one.",
            .is_long = is_long, .arity = 4, .flags = ADMIN_FLAGS, .since = "0.1.1",
            .arguments = "change(add=ADD remove=REMOVE) address"),
    CLUSTER("move", bzs_run_cluster_move, "Begins to move slots to another group.", .is_long = is_long,
            .arity = 5, .flags = ADMIN_FLAGS, .since = "0.1.1",
            .arguments = "first:integer last:integer address"),
    CLUSTER("myid", bzs_run_cluster_myid, "Returns the id of this member.", .arity = 2, .flags = INFO_FLAGS,
            .since = "3.0.0"),
    CLUSTER("myshardid", bzs_run_cluster_myshardid, "Returns the id of this group.", .arity = 2,
            .flags = INFO_FLAGS, .since = "7.2.0", .tips = "nondeterministic_output"),
    CLUSTER("nodes", bzs_run_cluster_nodes, "Lists all members, one per line.", .arity = 2,
            .traits = BZS_FINDS_LEADER, .flags = INFO_FLAGS, .since = "3.0.0",
            .tips = "nondeterministic_output"),
    CLUSTER("replicas", bzs_run_cluster_replicas, "Lists the followers of a leader.", .arity = 3,
            .flags = BZS_ADMIN | BZS_STALE, .since = "5.0.0", .arguments = "node-id",
            .tips = "nondeterministic_output"),
    REFUSED("replicate", .arity = 3, .flags = ADMIN_FLAGS, .since = "3.0.0", .arguments = "node-id"),
    REFUSED("reset", .arity = -2, .flags = BZS_ADMIN | BZS_STALE | BZS_NOSCRIPT, .since = "3.0.0",
            .arguments = "?hard_soft(hard=HARD soft=SOFT)"),
    REFUSED("saveconfig", .arity = 2, .flags = ADMIN_FLAGS, .since = "3.0.0"),
    REFUSED("set-config-epoch", .arity = 3, .flags = ADMIN_FLAGS, .since = "3.0.0",
            .arguments = "config-epoch:integer"),
    REFUSED("setslot", .arity = -4, .flags = ADMIN_FLAGS, .since = "3.0.0",
            .arguments = "slot:integer subcommand(node-id:string=IMPORTING node-id:string=MIGRATING "
                         "node-id:string=NODE stable=STABLE)"),
    CLUSTER("shards", bzs_run_cluster_shards, "Lists the groups with their slots and members.", .arity = 2,
            .traits = BZS_FINDS_LEADER, .flags = INFO_FLAGS, .since = "7.0.0",
            .tips = "nondeterministic_output"),
    CLUSTER("slaves", bzs_run_cluster_replicas, "Lists the followers of a leader.", .arity = 3,
            .flags = BZS_ADMIN | BZS_STALE, .since = "3.0.0", .arguments = "node-id",
            .tips = "nondeterministic_output", .replaced = "5.0.0 CLUSTER REPLICAS"),
    CLUSTER("slots", bzs_run_cluster_slots, "Lists the ranges of slots with their members.", .arity = 2,
            .traits = BZS_FINDS_LEADER, .flags = INFO_FLAGS, .since = "3.0.0",
            .history = "4.0.0 node numbers|7.0.0 more about the network", .tips = "nondeterministic_output",
            .replaced = "7.0.0 CLUSTER SHARDS"),
    {.name = NULL},
};

const struct bzs_command bzs_commands_cluster[] = {
    {.name = "cluster",
     .arity = -2,
     .subcommands = cluster_commands,
     .family = BZS_FAMILY_CLUSTER,
     .since = "3.0.0",
     .summary = "Groups the commands about the cluster."},
    {.name = NULL},
};
