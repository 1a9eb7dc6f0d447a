#include "target/deployment.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/keyspace.h>

#include "bzt_nodes.h"

struct bzx_deployment {
    struct bzt_endpoint *endpoint;
    bool is_replicated, is_sharded;
    unsigned count;
    /* These clients remember how each group was last reached. None keeps its connection. */
    struct bzt_group_client group_clients[BZX_GROUPS_MAX];
    uint8_t owners[BLITZDB_SLOTS];
    bool is_confirmed[BLITZDB_SLOTS]; /* the owner itself has claimed the slot during this refresh */
};

/* One leader's replies to CLUSTER NODES and CLUSTER ADDRESSES. */
struct listing {
    const char *nodes, *addresses;
    unsigned group;
};

static bool fail_group_client(const struct bzt_group_client *group_client, struct bzx_failure *failure) {
    return bzx_fail_request(failure, group_client->error.text);
}

/* Points the shared endpoint at the member that was reached last, or at the first member of a new group. */
static bool select_last_member(const struct bzx_deployment *deployment,
                               struct bzt_group_client *group_client) {
    const struct bzt_addresses last = group_client->target;
    if (last.address[0] != '\0')
        return bzt_group_client_select(group_client, &last);
    return !deployment->is_sharded ||
           bzt_group_client_select_member(group_client, group_client->group.leader);
}

static bool reach_leader(struct bzx_deployment *deployment, unsigned group, struct bzx_failure *failure) {
    struct bzt_group_client *group_client = &deployment->group_clients[group];
    const struct bzt_group known = group_client->group;
    bool is_reached =
        select_last_member(deployment, group_client) && bzt_group_client_find_leader(group_client);
    if (is_reached && known.state[0] != '\0' &&
        (group_client->group.state[0] == '\0' ||
         (known.id[0] != '\0' && strcmp(known.id, group_client->group.id) != 0))) {
        is_reached = bzt_error_set(&group_client->error, "%s is no longer a member of the same Raft group",
                                   bzt_client_name(group_client->client));
        group_client->group = known;
    }
    if (is_reached)
        return true;
    bzt_client_close(group_client->client);
    group_client->client = NULL;
    return fail_group_client(group_client, failure);
}

struct bzt_client *bzx_deployment_connect(struct bzx_deployment *deployment, unsigned group,
                                          struct bzx_failure *failure) {
    assert(group < deployment->count);
    if (!reach_leader(deployment, group, failure))
        return NULL;
    struct bzt_client *client = deployment->group_clients[group].client;
    deployment->group_clients[group].client = NULL;
    return client;
}

struct bzt_reply *bzx_deployment_follower_info(const struct bzx_deployment *deployment, unsigned group,
                                               unsigned member) {
    struct bzt_group_client group_client = deployment->group_clients[group];
    if (member >= group_client.group.count || strcmp(group_client.group.members[member].role, "leader") == 0)
        return NULL;
    struct bzt_endpoint endpoint =
        *deployment->endpoint; /* The copy borrows all strings except the host and the port. */
    endpoint.host = strdup(endpoint.host);
    endpoint.port = endpoint.socket = NULL;
    group_client.endpoint = &endpoint;
    struct bzt_reply *info = NULL;
    if (endpoint.host != NULL &&
        bzt_group_client_select(&group_client, &group_client.group.members[member].addresses) &&
        bzt_group_client_refresh(&group_client))
        info = bzt_group_client_call(&group_client, (const char *[]){"INFO", NULL});
    bzt_client_close(group_client.client);
    free(endpoint.host);
    free(endpoint.port);
    return info;
}

/* Collects the members of a leader's group. In version 0.1.1 the endpoints are the member addresses. */
static void list_members(const struct bzx_deployment *deployment, const struct listing *listing,
                         const struct bzt_node *leader, struct bzt_group *group_out) {
    struct bzt_node node;
    *group_out = (struct bzt_group){.state = "follower"};
    for (const char *rest = listing->nodes; bzt_nodes_next(&rest, &node);) {
        if (strcmp(node.leader_id, leader->id) != 0 || group_out->count == BZT_MEMBERS_MAX)
            continue;
        struct bzt_node_addresses found;
        if (!bzt_nodes_find_addresses(listing->addresses, deployment->endpoint, node.id, &found))
            bzt_addresses_init(&found.addresses, node.address);
        struct bzt_member *member = &group_out->members[group_out->count++];
        member->addresses = found.addresses;
        memcpy(member->address, found.addresses.address, sizeof member->address);
        if (node.is_leader)
            memcpy(group_out->leader, member->address, sizeof group_out->leader);
    }
}

static bool share_a_member(const struct bzt_group *one, const struct bzt_group *other) {
    for (unsigned i = 0; i < one->count; i++)
        for (unsigned j = 0; j < other->count; j++)
            if (bzt_address_is(one->members[i].address, other->members[j].address))
                return true;
    return false;
}

/*
 * Returns the number of a leader's group, which is added if it is new, or BZX_GROUPS_MAX if there are too
 * many groups.
 */
static unsigned number_of(struct bzx_deployment *deployment, const struct listing *listing,
                          const struct bzt_node *leader) {
    struct bzt_group members;
    list_members(deployment, listing, leader, &members);
    for (unsigned group = 0; group < deployment->count; group++)
        if (share_a_member(&members, &deployment->group_clients[group].group))
            return group;
    if (deployment->count == BZX_GROUPS_MAX)
        return BZX_GROUPS_MAX;
    deployment->group_clients[deployment->count] =
        (struct bzt_group_client){.endpoint = deployment->endpoint,
                                  .group = members,
                                  .goes_direct = deployment->group_clients[listing->group].goes_direct};
    deployment->is_sharded = true;
    return deployment->count++;
}

static void assign_slots(struct bzx_deployment *deployment, const char *ranges, unsigned owner,
                         bool is_own_word) {
    for (uint64_t first, last; bzt_nodes_next_range(&ranges, &first, &last);)
        for (uint64_t slot = first; slot <= last && slot < BLITZDB_SLOTS; slot++) {
            if (is_own_word || !deployment->is_confirmed[slot])
                deployment->owners[slot] = (uint8_t)owner;
            deployment->is_confirmed[slot] |= is_own_word;
        }
}

static void read_listing(struct bzx_deployment *deployment, const struct listing *listing) {
    struct bzt_node node;
    char own_leader[sizeof node.id] = "";
    for (const char *rest = listing->nodes; bzt_nodes_next(&rest, &node);)
        if (node.is_myself)
            memcpy(own_leader, node.leader_id, sizeof own_leader);
    for (const char *rest = listing->nodes; bzt_nodes_next(&rest, &node);) {
        if (!node.is_leader)
            continue;
        bool is_own = strcmp(node.id, own_leader) == 0;
        unsigned owner = is_own ? listing->group : number_of(deployment, listing, &node);
        if (owner < BZX_GROUPS_MAX)
            assign_slots(deployment, node.slots, owner, is_own);
    }
}

/* Reads one group's slot map. A user who may not run CLUSTER NODES can still use a single group. */
static bool ask_group(struct bzx_deployment *deployment, unsigned group, struct bzx_failure *failure) {
    struct bzt_group_client *group_client = &deployment->group_clients[group];
    if (!reach_leader(deployment, group, failure))
        return false;
    deployment->is_replicated |= group_client->group.state[0] != '\0';
    struct bzt_reply *nodes =
        deployment->is_replicated
            ? bzt_group_client_call(group_client, (const char *[]){"CLUSTER", "NODES", NULL})
            : NULL;
    struct bzt_reply *addresses =
        nodes != NULL ? bzt_group_client_call(group_client, (const char *[]){"CLUSTER", "ADDRESSES", NULL})
                      : NULL;
    bool is_asked = group_client->client != NULL && (nodes != NULL || !deployment->is_sharded);
    if (is_asked && nodes != NULL)
        read_listing(deployment,
                     &(struct listing){nodes->text, addresses != NULL ? addresses->text : "", group});
    bzt_reply_destroy(nodes);
    bzt_reply_destroy(addresses);
    bzt_client_close(group_client->client);
    group_client->client = NULL;
    return is_asked || fail_group_client(group_client, failure);
}

/* A group that cannot be reached keeps the slots that the other groups report for it. */
bool bzx_deployment_refresh(struct bzx_deployment *deployment, struct bzx_failure *failure) {
    struct bzx_failure first = {BZX_EXIT_OK, ""};
    bool has_answer = false;
    memset(deployment->is_confirmed, 0, sizeof deployment->is_confirmed);
    for (unsigned group = 0; group < deployment->count; group++)
        has_answer |= ask_group(deployment, group, &first);
    return has_answer || bzx_fail(failure, first.exit, "%s", first.text);
}

struct bzx_deployment *bzx_deployment_open(struct bzt_endpoint *endpoint, struct bzx_failure *failure) {
    struct bzx_deployment *deployment = calloc(1, sizeof *deployment);
    if (deployment == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    deployment->endpoint = deployment->group_clients[0].endpoint = endpoint;
    deployment->count = 1;
    if (bzx_deployment_refresh(deployment, failure))
        return deployment;
    free(deployment);
    return NULL;
}

void bzx_deployment_close(struct bzx_deployment *deployment) {
    free(deployment);
}

unsigned bzx_deployment_count(const struct bzx_deployment *deployment) {
    return deployment->count;
}

bool bzx_deployment_is_replicated(const struct bzx_deployment *deployment) {
    return deployment->is_replicated;
}

bool bzx_deployment_is_sharded(const struct bzx_deployment *deployment) {
    return deployment->is_sharded;
}

unsigned bzx_deployment_owner(const struct bzx_deployment *deployment, unsigned slot) {
    assert(slot < BLITZDB_SLOTS);
    return deployment->owners[slot];
}

unsigned bzx_deployment_group_of(const struct bzx_deployment *deployment, const void *key, size_t key_size) {
    return deployment->is_sharded ? deployment->owners[blitzdb_slot_of(key, key_size)] : 0;
}

const char *bzx_deployment_id(const struct bzx_deployment *deployment, unsigned group) {
    assert(group < deployment->count);
    return deployment->group_clients[group].group.id;
}

bool bzx_deployment_should_retry(const struct bzt_reply *reply) {
    /* CROSSSLOT is retried because a single group starts to reply with it when it joins a cluster. */
    static const char *const words[] = {"MOVED",   "ASK",      "CLUSTERDOWN", "TRYAGAIN",
                                        "LOADING", "READONLY", "CROSSSLOT"};
    for (size_t i = 0; reply->type == BZT_ERROR && i < sizeof words / sizeof words[0]; i++)
        if (bzt_reply_is_error(reply, words[i]))
            return true;
    return false;
}
