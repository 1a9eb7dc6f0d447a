/**
 * @file
 * @brief CLUSTER MEMBER, HANDOVER, MEET, MOVE and FORGET. They are requests to the leader, and wait for their
 * result as background commands. CLUSTER MOVE starts a slot migration (sharding/migration.h).
 */
#include <stdio.h>

#include "commands/cluster/handlers.h"
#include "session/endpoint.h"

/**
 * Returns true if this member is the leader and the command may wait. Otherwise it writes the error reply.
 */
static bool check_is_leader(struct bzs_call *call) {
    struct bzs_group_view view;
    struct bzs_endpoint leader;
    if (!bzs_call_has_cluster(call))
        return false;
    if (call->session->in_exec || call->session->background == NULL)
        return bzs_refuse(
            call, "ERR this command waits for other servers, so it cannot run in a transaction or script");
    bzs_raft_status_view(call->server->raft_status, &view);
    if (!bzs_session_leader_endpoint(call->session, &view, &leader))
        return bzs_refuse(call, "CLUSTERDOWN The cluster is down");
    if (view.leader_id != view.id)
        bzs_reply_error(call->reply, "ERR this member does not lead: ask %s:%d", leader.host, leader.port);
    return view.leader_id == view.id;
}

static void reply_outcome(struct bzs_call *call, const char *failure) {
    if (failure != NULL)
        bzs_reply_error(call->reply, "ERR %s", failure);
    else
        bzs_reply_simple(call->reply, "OK");
}

void bzs_run_cluster_member(struct bzs_call *call) {
    char address[BZS_MEMBER_ADDRESS_SIZE];
    bool adds = bzs_arg_is(call->argv[2], "add");
    if (!adds && !bzs_arg_is(call->argv[2], "remove"))
        bzs_reply_syntax_error(call);
    else if (check_is_leader(call) && bzs_arg_member(call, 3, address))
        reply_outcome(call, bzs_group_admin_request(call->server->group,
                                                    adds ? BZS_ADMIN_ADD : BZS_ADMIN_REMOVE, address));
}

void bzs_run_cluster_handover(struct bzs_call *call) {
    char address[BZS_MEMBER_ADDRESS_SIZE] = "";
    if (call->argc > 3)
        bzs_reply_arity_error(call);
    else if (check_is_leader(call) && (call->argc == 2 || bzs_arg_member(call, 2, address)))
        reply_outcome(call, bzs_group_admin_request(call->server->group, BZS_ADMIN_TRANSFER, address));
}

static void submit(struct bzs_call *call, struct bzs_cluster_request *request, const char *address) {
    const char *failure = bzs_group_complete_address(&call->server->config->group, address, request->address);
    if (failure == NULL && !bzs_cluster_submit(call->server->cluster, request))
        failure = request->error;
    reply_outcome(call, failure);
}

static bool parse_port(struct bzs_call *call, size_t index, int *port_out) {
    struct bzs_slice word = call->argv[index];
    int64_t port = 0;
    bool is_port = bzs_parse_integer(word, &port) && port > 0 && port <= UINT16_MAX;
    if (!is_port)
        bzs_reply_error(call->reply, "ERR Invalid %s port specified: %.*s", index == 3 ? "base" : "bus",
                        bzs_shown_size(word), word.data);
    *port_out = (int)port;
    return is_port;
}

void bzs_run_cluster_meet(struct bzs_call *call) {
    char host[BZS_MEMBER_ADDRESS_SIZE], address[2 * BZS_MEMBER_ADDRESS_SIZE];
    int port = 0, group_port = 0;
    if (!check_is_leader(call) || !bzs_arg_member(call, 2, host) || !parse_port(call, 3, &port) ||
        (call->argc > 4 && !parse_port(call, 4, &group_port)))
        return;
    bool needs_brackets = host[0] != '[' && strchr(host, ':') != NULL;
    snprintf(address, sizeof(address), needs_brackets ? "[%s]:%d@%d" : "%s:%d@%d", host, port, group_port);
    if (group_port == 0)
        address[strlen(address) - strlen("@0")] = '\0';
    if (call->argc > 5)
        bzs_reply_arity_error(call);
    else
        submit(call, &(struct bzs_cluster_request){.kind = BZS_CLUSTER_MEET}, address);
}

void bzs_run_cluster_move(struct bzs_call *call) {
    char address[BZS_MEMBER_ADDRESS_SIZE];
    int64_t first, last;
    if (!check_is_leader(call) || !bzs_arg_member(call, 4, address))
        return;
    if (!bzs_parse_integer(call->argv[2], &first) || !bzs_parse_integer(call->argv[3], &last) || first < 0 ||
        last < first || last >= BZS_SLOTS)
        bzs_reply_error(call->reply, "ERR Invalid or out of range slot");
    else
        submit(call,
               &(struct bzs_cluster_request){.kind = BZS_CLUSTER_MOVE, .slots = {(int)first, (int)last}},
               address);
}

void bzs_run_cluster_forget(struct bzs_call *call) {
    char address[BZS_MEMBER_ADDRESS_SIZE];
    if (check_is_leader(call) && bzs_arg_member(call, 2, address))
        submit(call, &(struct bzs_cluster_request){.kind = BZS_CLUSTER_FORGET}, address);
}
