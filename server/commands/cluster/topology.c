/**
 * @file
 * @brief Reports the cluster in the format of Redis Cluster. A Raft group appears as a shard, its leader as
 * the master and its followers as replicas.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "commands/cluster/handlers.h"
#include "commands/server/info_commands.h"
#include "session/endpoint.h"
#include "session/shared/sentinel.h"
#include "session/suspend.h"

enum { ID_SIZE = 41 };

/** One member of one shard in the topology. */
struct node {
    const struct bzs_topology *topology;
    unsigned shard, index;
};

struct id {
    char text[ID_SIZE];
};

/**
 * Formats a node id of 40 hex digits. The 16 digits of `number` come first and zeros follow, because people
 * tell ids apart by their first digits.
 */
static struct id id_of(uint64_t number) {
    struct id id;
    snprintf(id.text, sizeof(id.text), "%016" PRIx64 "%024d", number, 0);
    return id;
}

static const struct bzs_shard_node *member_of(struct node node) {
    return &node.topology->map.shards[node.shard].members[node.index];
}

static struct bzs_endpoint endpoint_of(const struct bzs_call *call, struct node node) {
    struct bzs_endpoint endpoint;
    bzs_session_endpoint(call->session, member_of(node)->address, &endpoint);
    return endpoint;
}

static enum bzs_health health_of(struct node node) {
    return node.topology->map.shards[node.shard].is_failed ? BZS_HEALTH_FAILED : member_of(node)->health;
}

/** Returns the number of members to list, which is 0 for a forgotten shard. */
static unsigned size_of(const struct bzs_topology *topology, unsigned shard) {
    return bzs_slot_map_is_active(&topology->map, shard) ? topology->map.shards[shard].count : 0;
}

/**
 * Advances `range` to the next slot range of a shard, and returns false if there is none. Before the first
 * call, `range->last` must be -1.
 */
static bool next_range(const struct bzs_slot_map *map, unsigned shard, struct bzs_slot_range *range) {
    const uint8_t *first =
        memchr(map->owners + (range->last + 1), (int)shard, (size_t)(BZS_SLOTS - 1 - range->last));
    if (first == NULL)
        return false;
    range->first = (int)(first - map->owners);
    range->last = bzs_slot_map_range_end(map, range->first);
    return true;
}

/** Finds a node by its id. If there is none, it writes the error reply and returns false. */
static bool find(struct bzs_call *call, struct bzs_slice id, struct node *node) {
    for (node->shard = 0; node->shard < node->topology->map.count; node->shard++)
        for (node->index = 0; node->index < size_of(node->topology, node->shard); node->index++)
            if (bzs_arg_is(id, id_of(member_of(*node)->id).text))
                return true;
    bzs_reply_error(call->reply, "ERR Unknown node %.*s", bzs_shown_size(id), id.data);
    return false;
}

/** Returns the topology, which the caller frees. On failure it writes the error reply and returns NULL. */
static struct bzs_topology *load_topology(struct bzs_call *call) {
    if (!bzs_call_has_cluster(call))
        return NULL;
    struct bzs_topology *topology = malloc(sizeof(*topology));
    if (topology != NULL)
        bzs_cluster_topology(call->server->cluster, topology);
    else
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    return topology;
}

static void reply_with(struct bzs_call *call,
                       void (*write_reply)(struct bzs_call *call, const struct bzs_topology *topology)) {
    struct bzs_topology *topology = load_topology(call);
    if (topology != NULL)
        write_reply(call, topology);
    free(topology);
}

static bool has_status_changed(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    return wait->value != state->worker->role_epoch.status_changes_seen;
}

/**
 * Suspends a command until the Raft status changes. The suspension's `value` is the number of status changes
 * that the worker had seen when the wait began.
 */
static const struct bzs_suspend_reason for_slot_map = {.resumption = BZS_RESUME_DISPATCH,
                                                       .at_shutdown = BZS_SHUTDOWN_WAKES,
                                                       .shown_as = BZS_POSTPONED,
                                                       .is_over = has_status_changed};

/**
 * Returns true if the owners of the slots are known. Otherwise it returns false and postpones the command or,
 * once the deadline has passed, replies with LOADING, which makes a cluster client ask another node.
 */
static bool check_knows_slots(struct bzs_call *call) {
    const struct bzs_worker *worker = call->session->worker;
    if (!bzs_call_has_cluster(call))
        return false;
    if (bzs_cluster_knows_slots(call->server->cluster, call->session->in_exec))
        return true;
    int64_t until_ms = bzs_cluster_map_deadline_ms(call->server->cluster, worker->tick_ms);
    if (worker->tick_ms >= until_ms || call->server->stopping || !bzs_call_may_suspend(call))
        return bzs_refuse(call, "LOADING This member has not loaded its slot map yet");
    bzs_session_suspend(call, (struct bzs_suspension){.reason = &for_slot_map,
                                                      .until_ms = until_ms,
                                                      .value = worker->role_epoch.status_changes_seen});
    return false;
}

static void reply_gathered(struct bzs_reply *reply, size_t count, struct bzs_reply *elements) {
    bzs_reply_array(reply, count);
    bzs_reply_take(reply, elements);
}

__attribute__((format(printf, 2, 3))) static void print(struct bzs_reply *text, const char *format, ...) {
    char piece[2 * BZS_MEMBER_ADDRESS_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(piece, sizeof(piece), format, arguments);
    va_end(arguments);
    bzs_reply_raw(text, piece, strlen(piece));
}

static void reply_field(struct bzs_reply *reply, const char *name, const char *value) {
    bzs_reply_text(reply, name);
    bzs_reply_text(reply, value);
}

/* ---- SLOTS ---- */

/** Writes a member's preferred endpoint, followed by the other ways to name its host. */
static void reply_owner(const struct bzs_call *call, struct bzs_reply *reply, struct node node) {
    struct bzs_endpoint endpoint = endpoint_of(call, node);
    int64_t type = call->server->config->announce.endpoint_type;
    bool adds_ip = type != BZS_ENDPOINT_IP;
    bool adds_hostname = type != BZS_ENDPOINT_HOSTNAME && endpoint.hostname[0] != '\0';
    bzs_reply_array(reply, 4);
    if (endpoint.preferred[0] != '\0')
        bzs_reply_text(reply, endpoint.preferred);
    else
        bzs_reply_null(reply);
    bzs_reply_integer(reply, endpoint.port);
    bzs_reply_text(reply, id_of(member_of(node)->id).text);
    bzs_reply_map(reply, (size_t)adds_ip + adds_hostname);
    if (adds_ip)
        reply_field(reply, "ip", endpoint.ip);
    if (adds_hostname)
        reply_field(reply, "hostname", endpoint.hostname);
}

static void reply_range(const struct bzs_call *call, struct bzs_reply *reply,
                        const struct bzs_topology *topology, struct bzs_slot_range range) {
    struct bzs_reply parts = {.protocol = reply->protocol};
    size_t count = 2;
    bzs_reply_integer(&parts, range.first);
    bzs_reply_integer(&parts, range.last);
    for (struct node node = {topology, topology->map.owners[range.first], 0};
         node.index < size_of(topology, node.shard); node.index++) {
        if (node.index > 0 && health_of(node) != BZS_HEALTH_ONLINE)
            continue;
        reply_owner(call, &parts, node);
        count++;
    }
    reply_gathered(reply, count, &parts);
}

static void reply_slots(struct bzs_call *call, const struct bzs_topology *topology) {
    struct bzs_reply ranges = {.protocol = call->reply->protocol};
    size_t count = 0;
    for (struct bzs_slot_range range = {0, 0}; range.first < BZS_SLOTS;
         range.first = range.last + 1, count++) {
        range.last = bzs_slot_map_range_end(&topology->map, range.first);
        reply_range(call, &ranges, topology, range);
    }
    reply_gathered(call->reply, count, &ranges);
}

/**
 * Works like check_knows_slots(), and also refuses if this member has had no leader for longer than an
 * election takes. During an election a member lists itself as the master, because it holds commands until it
 * can redirect them. A member that stays cut off must stop doing so, or its clients would never find the real
 * leader. CLUSTER NODES is exempt, because operators need it during an outage.
 */
static bool check_can_route(struct bzs_call *call) {
    return check_knows_slots(call) && (!bzs_sentinel_is_leader_overdue(call->server) ||
                                       bzs_refuse(call, "LOADING This member is waiting for a leader"));
}

void bzs_run_cluster_slots(struct bzs_call *call) {
    if (check_can_route(call))
        reply_with(call, reply_slots);
}

/* ---- SHARDS ---- */

/** Returns a member's replication offset, which is known only for this shard and is 0 otherwise. */
static uint64_t position_of(struct node node) {
    const struct bzs_group_view *view = &node.topology->view;
    for (unsigned i = 0; i < view->count; i++)
        if (view->peers[i].id == member_of(node)->id)
            return view->peers[i].position;
    return 0;
}

static void reply_number(struct bzs_reply *reply, const char *name, int64_t value) {
    bzs_reply_text(reply, name);
    bzs_reply_integer(reply, value);
}

/**
 * Writes one member for CLUSTER SHARDS. Unlike Redis, it reports `port` even for a member that has only a TLS
 * port, because version 0.1.1 did so.
 */
static void reply_node(struct bzs_call *call, struct node node) {
    static const char *const healths[] = {"online", "loading", "fail"};
    struct bzs_reply *reply = call->reply;
    struct bzs_endpoint endpoint = endpoint_of(call, node);
    bool has_hostname = endpoint.hostname[0] != '\0';
    bzs_reply_map(reply, 7U + (endpoint.tls_port != 0) + has_hostname);
    reply_field(reply, "id", id_of(member_of(node)->id).text);
    reply_number(reply, "port", endpoint.plain_port != 0 ? endpoint.plain_port : endpoint.tls_port);
    if (endpoint.tls_port != 0)
        reply_number(reply, "tls-port", endpoint.tls_port);
    reply_field(reply, "ip", endpoint.ip);
    reply_field(reply, "endpoint", endpoint.preferred);
    if (has_hostname)
        reply_field(reply, "hostname", endpoint.hostname);
    reply_field(reply, "role", node.index == 0 ? "master" : "replica");
    reply_number(reply, "replication-offset", (int64_t)position_of(node));
    reply_field(reply, "health", healths[health_of(node)]);
}

static void reply_shard(struct bzs_call *call, const struct bzs_topology *topology, unsigned shard) {
    struct bzs_reply *reply = call->reply;
    struct bzs_reply ends = {.protocol = reply->protocol};
    size_t count = 0;
    for (struct bzs_slot_range range = {.last = -1}; next_range(&topology->map, shard, &range); count += 2) {
        bzs_reply_integer(&ends, range.first);
        bzs_reply_integer(&ends, range.last);
    }
    bzs_reply_map(reply, 2);
    bzs_reply_text(reply, "slots");
    reply_gathered(reply, count, &ends);
    bzs_reply_text(reply, "nodes");
    bzs_reply_array(reply, size_of(topology, shard));
    for (unsigned i = 0; i < size_of(topology, shard); i++)
        reply_node(call, (struct node){topology, shard, i});
}

static void reply_shards(struct bzs_call *call, const struct bzs_topology *topology) {
    size_t count = 0;
    for (unsigned shard = 0; shard < topology->map.count; shard++)
        count += size_of(topology, shard) > 0;
    bzs_reply_array(call->reply, count);
    for (unsigned shard = 0; shard < topology->map.count; shard++)
        if (size_of(topology, shard) > 0)
            reply_shard(call, topology, shard);
}

void bzs_run_cluster_shards(struct bzs_call *call) {
    if (check_can_route(call))
        reply_with(call, reply_shards);
}

/* ---- NODES and REPLICAS ---- */

/** Returns the highest version among a shard's slots, which is reported as its configuration epoch. */
static uint32_t epoch_of(const struct bzs_slot_map *map, unsigned shard) {
    uint32_t epoch = 0;
    for (struct bzs_slot_range range = {.last = -1}; next_range(map, shard, &range);)
        for (int slot = range.first; slot <= range.last; slot++)
            epoch = map->versions[slot] > epoch ? map->versions[slot] : epoch;
    return epoch;
}

static void print_node(const struct bzs_call *call, struct bzs_reply *text, struct node node) {
    const struct bzs_slot_map *map = &node.topology->map;
    struct bzs_endpoint endpoint = endpoint_of(call, node);
    struct id leader = id_of(map->shards[node.shard].members[0].id);
    bool has_failed = health_of(node) == BZS_HEALTH_FAILED;
    print(text, "%s %s:%d", id_of(member_of(node)->id).text, endpoint.ip, endpoint.port);
    print(text, "%s%s%s ", member_of(node)->address + strcspn(member_of(node)->address, "@"),
          endpoint.hostname[0] != '\0' ? "," : "", endpoint.hostname);
    print(text, "%s%s%s%s ", member_of(node)->id == node.topology->view.id ? "myself," : "",
          node.index == 0 ? "master" : "slave", has_failed ? ",fail" : "",
          (member_of(node)->id & BZS_ID_MAY_VOTE) == 0 ? ",nofailover" : "");
    print(text, "%s 0 0 %" PRIu32 " %s", node.index == 0 ? "-" : leader.text, epoch_of(map, node.shard),
          has_failed ? "disconnected" : "connected");
    for (struct bzs_slot_range range = {.last = -1};
         node.index == 0 && next_range(map, node.shard, &range);) {
        print(text, " %d", range.first);
        if (range.last > range.first)
            print(text, "-%d", range.last);
    }
}

static void reply_nodes(struct bzs_call *call, const struct bzs_topology *topology) {
    struct bzs_reply text = {0};
    for (unsigned shard = 0; shard < topology->map.count; shard++)
        for (unsigned i = 0; i < size_of(topology, shard); i++) {
            print_node(call, &text, (struct node){topology, shard, i});
            print(&text, "\n");
        }
    bzs_reply_take_verbatim(call->reply, &text);
}

void bzs_run_cluster_nodes(struct bzs_call *call) {
    if (check_knows_slots(call))
        reply_with(call, reply_nodes);
}

static void reply_replicas(struct bzs_call *call, const struct bzs_topology *topology) {
    struct node node = {.topology = topology};
    if (!find(call, call->argv[2], &node))
        return;
    if (node.index != 0) {
        bzs_reply_error(call->reply, "ERR The specified node is not a master");
        return;
    }
    bzs_reply_array(call->reply, size_of(topology, node.shard) - 1);
    while (++node.index < size_of(topology, node.shard)) {
        struct bzs_reply line = {0};
        print_node(call, &line, node);
        bzs_reply_bulk(call->reply, line.data, line.size);
        call->reply->failed |= line.failed;
        bzs_reply_deinit(&line);
    }
}

void bzs_run_cluster_replicas(struct bzs_call *call) {
    reply_with(call, reply_replicas);
}

/* ---- ADDRESSES ---- */

static void reply_addresses(struct bzs_call *call, const struct bzs_topology *topology) {
    struct bzs_reply text = {0};
    for (struct node node = {topology, 0, 0}; node.shard < topology->map.count; node.shard++)
        for (node.index = 0; node.index < size_of(topology, node.shard); node.index++) {
            print(&text, "%s:", id_of(member_of(node)->id).text);
            bzs_info_put_endpoint(call->session, member_of(node)->address, &text);
        }
    bzs_reply_take_verbatim(call->reply, &text);
}

void bzs_run_cluster_addresses(struct bzs_call *call) {
    reply_with(call, reply_addresses);
}

/* ---- INFO and the ids ---- */

/**
 * Writes the reply of CLUSTER INFO. `cluster_state` describes only this shard, because a shard keeps serving
 * its slots even if other shards have failed.
 */
static void reply_info(struct bzs_call *call, const struct bzs_topology *topology) {
    const struct bzs_slot_map *map = &topology->map;
    struct bzs_reply text = {0};
    unsigned nodes = 0, owners = 0, epoch = 0;
    int failed = 0;
    for (unsigned shard = 0; shard < map->count; shard++) {
        bool is_down = shard == BZS_OWN_SHARD ? topology->view.leader_id == 0 : map->shards[shard].is_failed;
        for (struct bzs_slot_range range = {.last = -1}; is_down && next_range(map, shard, &range);)
            failed += range.last - range.first + 1;
        unsigned shard_epoch = epoch_of(map, shard);
        epoch = shard_epoch > epoch ? shard_epoch : epoch;
        nodes += size_of(topology, shard);
        owners += bzs_slot_map_has_slots(map, shard);
    }
    print(&text, "cluster_state:%s\r\n", topology->view.leader_id != 0 ? "ok" : "fail");
    print(&text, "cluster_slots_assigned:%d\r\ncluster_slots_ok:%d\r\n", BZS_SLOTS, BZS_SLOTS - failed);
    print(&text, "cluster_slots_pfail:0\r\ncluster_slots_fail:%d\r\n", failed);
    print(&text, "cluster_known_nodes:%u\r\ncluster_size:%u\r\n", nodes, owners);
    print(&text, "cluster_current_epoch:%u\r\ncluster_my_epoch:%u\r\n", epoch, epoch_of(map, BZS_OWN_SHARD));
    print(&text, "cluster_move_state:%s\r\ncluster_move_keys:%" PRIu64 "\r\ncluster_move_error:%s\r\n",
          topology->migration_state, topology->migrated_keys, topology->migration_error);
    bzs_reply_take_verbatim(call->reply, &text);
}

void bzs_run_cluster_info(struct bzs_call *call) {
    reply_with(call, reply_info);
}

static void reply_id(struct bzs_call *call, const struct bzs_topology *topology) {
    bzs_reply_text(call->reply, id_of(topology->view.id).text);
}

void bzs_run_cluster_myid(struct bzs_call *call) {
    reply_with(call, reply_id);
}

static void reply_shard_id(struct bzs_call *call, const struct bzs_topology *topology) {
    bzs_reply_text(call->reply, id_of(topology->map.shards[BZS_OWN_SHARD].name).text);
}

void bzs_run_cluster_myshardid(struct bzs_call *call) {
    reply_with(call, reply_shard_id);
}

bool bzs_arg_member(struct bzs_call *call, size_t index, char address_out[BZS_MEMBER_ADDRESS_SIZE]) {
    struct bzs_slice word = call->argv[index];
    snprintf(address_out, BZS_MEMBER_ADDRESS_SIZE, "%.*s", (int)word.size, word.data);
    if (strlen(address_out) != word.size || word.size == 0)
        return bzs_refuse(call, "ERR Invalid node address specified");
    if (word.size != ID_SIZE - 1 || strspn(address_out, "0123456789abcdef") != word.size)
        return true;
    struct bzs_topology *topology = load_topology(call);
    struct node node = {.topology = topology};
    bool is_known = topology != NULL && find(call, word, &node);
    if (is_known)
        memcpy(address_out, member_of(node)->address, BZS_MEMBER_ADDRESS_SIZE);
    free(topology);
    return is_known;
}
