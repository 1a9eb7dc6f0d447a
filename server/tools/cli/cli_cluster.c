/*
 * The subcommands cluster status, add, remove, hand-over and move. Each sends its request to the right leader
 * and waits for it to complete.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "bzt_group.h"
#include "bzt_info.h"
#include "bzt_interrupt.h"
#include "bzt_nodes.h"
#include "cli_modes.h"
#include "progress_line.h"

enum { SILENCE_MAX_MS = 60000, POLLS_MAX = 200, POLLS_PER_STORAGE_CHECK = 20, NUMBER_SIZE = 24 };
enum { NODE_ID_DIGITS = 40, DETAIL_SIZE = 64 };

struct task {
    struct bzt_group_client group_client;
    struct progress_line progress;
    const char *given;                    /**< the address that the user has given, or NULL */
    char address[BZT_ENDPOINT_NAME_SIZE]; /**< the same address as the group lists it */
    uint64_t first, last;                 /**< the slots that are still to move */
};

/** Adds advice to the errors that result from naming a server by another name of its host. */
static void explain_unknown_address(struct bzt_error *error) {
    if (strstr(error->text, "no empty server answers") != NULL ||
        strstr(error->text, "no member has this address") != NULL ||
        strstr(error->text, "the other group does not answer") != NULL)
        bzt_error_add(error, ". Write the address exactly as in that server's group-address; for example, "
                             "localhost does not match 127.0.0.1");
}

static bool send_request(struct task *task, const char *const words[]) {
    struct bzt_reply *reply = bzt_group_client_call(&task->group_client, words);
    bool is_done = reply != NULL;
    if (!is_done)
        explain_unknown_address(&task->group_client.error);
    bzt_reply_destroy(reply);
    return is_done;
}

static bool poll_leader(struct task *task) {
    return !bzt_interrupt_wait(BZT_GROUP_PAUSE_MS) && bzt_group_client_find_leader(&task->group_client);
}

static const struct bzt_member *find_member(const struct task *task) {
    const struct bzt_group *group = &task->group_client.group;
    for (unsigned i = 0; i < group->count; i++)
        if (bzt_address_is(group->members[i].address, task->address))
            return &group->members[i];
    return NULL;
}

/**
 * Looks up a node of the cluster. The lookup fails with version 0.1.1, but is not needed there, because that
 * version's endpoints are the member addresses.
 */
static bool find_addresses(struct task *task, const char *name, struct bzt_node_addresses *node_out) {
    struct bzt_reply *list =
        bzt_group_client_call(&task->group_client, (const char *[]){"CLUSTER", "ADDRESSES", NULL});
    bool is_found =
        list != NULL && bzt_nodes_find_addresses(list->text, task->group_client.endpoint, name, node_out);
    bzt_reply_destroy(list);
    return is_found;
}

/* ---- Members ---- */

/**
 * Asks a member for its own view of the group, because the leader cannot know that the member has just
 * stopped, is still loading or has a full disk. If the member does not reply, this returns false and an empty
 * view.
 */
static bool ask_member(const struct bzt_group_client *group_client, const struct bzt_member *member,
                       struct bzt_group *view_out) {
    /* The copy borrows all strings except the host and the port. */
    struct bzt_endpoint endpoint = *group_client->endpoint;
    endpoint.host = strdup(endpoint.host);
    endpoint.port = endpoint.socket = NULL;
    struct bzt_group_client direct = {
        .endpoint = &endpoint, .group = group_client->group, .goes_direct = group_client->goes_direct};
    const bool has_answer = endpoint.host != NULL &&
                            bzt_group_client_select_member(&direct, member->address) &&
                            bzt_group_client_refresh(&direct);
    bzt_client_close(direct.client);
    free(endpoint.host);
    free(endpoint.port);
    *view_out = has_answer ? direct.group : (struct bzt_group){.count = 0};
    return has_answer;
}

/** Returns the state of a member, from the leader's view of the group and the member's own view. */
static const char *state_of(const struct bzt_group *group, const struct bzt_member *member,
                            const struct bzt_group *own) {
    if (strcmp(own->state, "waiting") != 0 && strcmp(own->id, group->id) != 0)
        return "foreign";
    if (own->is_disk_full)
        return "disk-full";
    if (strcmp(own->state, "follower") != 0)
        return own->state;
    return member->silent_ms > group->lag_max_ms ? "silent" : member->role;
}

static void warn_of_disk(const struct bzt_member *member, const struct bzt_group *own) {
    if (own->slow_sync_ms != 0)
        printf("warning: the disk of %s is slow: a sync takes %" PRIu64 " ms\n", member->address,
               own->slow_sync_ms);
    if (own->has_snapshot_failed)
        printf("warning: %s could not store a Raft snapshot; check its log and its free disk space, and then "
               "run BGSAVE on it\n",
               member->address);
}

/**
 * Prints the members, and returns how many are not ready. A read replica is not counted, because the group
 * does not depend on it.
 */
static unsigned print_group(const struct bzt_group_client *group_client) {
    const struct bzt_group *group = &group_client->group;
    unsigned unhealthy = 0;
    struct bzt_group views[BZT_MEMBERS_MAX];
    printf("group %s, term %" PRIu64 "\n", group->id, group->term);
    printf("  %-24s %-11s %12s %12s %11s\n", "member", "state", "position", "lag (bytes)", "heard (ms)");
    for (const struct bzt_member *member = group->members; member < group->members + group->count; member++) {
        struct bzt_group *own = &views[member - group->members];
        const char *state =
            ask_member(group_client, member, own) ? state_of(group, member, own) : "unreachable";
        bool is_replica = own->is_replica || strcmp(member->role, "replica") == 0;
        printf("  %-24s %-11s %12" PRIu64 " %12" PRIu64 " %11" PRIu64 "%s\n", member->address, state,
               member->position, member->lag_bytes, member->silent_ms,
               is_replica && strcmp(state, "replica") != 0 ? "  (read replica, not needed for a quorum)"
                                                           : "");
        unhealthy += !is_replica && strcmp(state, "leader") != 0 && strcmp(state, "follower") != 0;
    }
    for (unsigned i = 0; i < group->count; i++)
        warn_of_disk(&group->members[i], &views[i]);
    return unhealthy;
}

/** Prints a `group_difference` field of INFO, such as "setting=databases,a:1=16,b:1=32". */
static void warn_of_difference(const struct bzt_info_line *line) {
    const char *end = line->value + line->value_size, *part = line->value + strlen("setting=");
    int size = (int)strcspn(part, ",\r\n");
    fprintf(stderr, "warning: the members differ in %.*s", size, part);
    for (char joint = ':'; (part += size + 1) < end; joint = ',') {
        int member_size = (int)strcspn(part, "=,\r\n");
        size = (int)strcspn(part, ",\r\n");
        if (member_size < size)
            fprintf(stderr, "%c %.*s has \"%.*s\"", joint, member_size, part, size - member_size - 1,
                    part + member_size + 1);
    }
    fputc('\n', stderr);
}

/**
 * Warns of settings that differ between the members. This does not change the exit status, because a script
 * that changes a setting on one member after another waits for status 0 between its steps.
 */
static void warn_of_differences(struct bzt_group_client *group_client) {
    static const char prefix[] = "group_difference";
    struct bzt_reply *info =
        bzt_group_client_call(group_client, (const char *[]){"INFO", "replication", NULL});
    const char *rest = info != NULL ? info->text : "";
    fflush(stdout);
    for (struct bzt_info_line line; bzt_info_next(&rest, &line);)
        if (strncmp(line.name, prefix, sizeof prefix - 1) == 0 &&
            strncmp(line.value, "setting=", strlen("setting=")) == 0)
            warn_of_difference(&line);
    bzt_reply_destroy(info);
}

static bool status(struct task *task) {
    unsigned unhealthy = print_group(&task->group_client);
    struct bzt_reply *nodes =
        bzt_group_client_call(&task->group_client, (const char *[]){"CLUSTER", "NODES", NULL});
    if (nodes == NULL)
        return false;
    struct bzt_node node;
    bool lacks_slots = false;
    for (const char *rest = nodes->text; bzt_nodes_next(&rest, &node);) {
        if (!node.is_leader)
            continue;
        printf("slots of %s:%.*s%s\n", node.is_myself ? "this group" : node.address, (int)(rest - node.slots),
               node.slots,
               rest == node.slots ? " none"
               : node.has_failed  ? ", silent"
                                  : "");
        lacks_slots |= node.has_failed && rest != node.slots;
    }
    bzt_reply_destroy(nodes);
    warn_of_differences(&task->group_client);
    if (lacks_slots)
        return bzt_error_set(&task->group_client.error, "not ready: another group that has slots is silent");
    if (task->group_client.group.missing_founders > 0)
        return bzt_error_set(&task->group_client.error,
                             "not ready: %" PRIu64 " of the servers in 'group' have yet to join",
                             task->group_client.group.missing_founders);
    return unhealthy == 0 || bzt_error_set(&task->group_client.error, "not ready: %u of %u members",
                                           unhealthy, task->group_client.group.count);
}

/** Returns true if a member has caught up and still replies to the leader. */
static bool has_joined(const struct bzt_group *group, const struct bzt_member *member) {
    if (member->silent_ms > group->lag_max_ms)
        return false;
    return strcmp(member->role, "replica") == 0 ? member->position > 0 || member->lag_bytes == 0
                                                : strcmp(member->role, "joining") != 0;
}

/**
 * Returns false, with an error, if a new member reports that it cannot store the data. An earlier failure
 * does not count while the member is trying again.
 */
static bool check_storage(struct task *task, const struct bzt_member *member) {
    struct bzt_group own;
    return !ask_member(&task->group_client, member, &own) ||
           !(own.is_disk_full || (own.has_snapshot_failed && strcmp(own.state, "loading") != 0)) ||
           bzt_error_set(&task->group_client.error,
                         "%s could not store the data at its last attempt; check its log and its free disk "
                         "space. It stays listed and retries by itself",
                         task->address);
}

static bool add(struct task *task) {
    if (find_member(task) == NULL &&
        !send_request(task, (const char *[]){"CLUSTER", "MEMBER", "ADD", task->given, NULL}))
        return false;
    progress_line_begin(&task->progress, "catching up", false);
    for (unsigned polls = 1; poll_leader(task); polls++) {
        const struct bzt_member *member = find_member(task);
        if (member == NULL || member->silent_ms > SILENCE_MAX_MS)
            return bzt_error_set(&task->group_client.error, "%s %s; see its log, and `cluster status`",
                                 task->address,
                                 member == NULL ? "is not listed any more" : "is listed, but silent");
        if (has_joined(&task->group_client.group, member)) {
            progress_line_clear(&task->progress);
            printf("%s %s; members: %u\n", task->address,
                   strcmp(member->role, "replica") == 0 ? "is a read replica" : "votes",
                   task->group_client.group.count);
            return true;
        }
        if (polls % POLLS_PER_STORAGE_CHECK == 0 && !check_storage(task, member))
            return false;
        char detail[64];
        snprintf(detail, sizeof detail, "%" PRIu64 " bytes behind", member->lag_bytes);
        progress_line_show(&task->progress, -1, member->position > 0 ? detail : "fetching the data");
    }
    return false;
}

static bool hand_over_to(struct task *task, const char *address) {
    if (!send_request(task, (const char *[]){"CLUSTER", "HANDOVER", address, NULL}) ||
        !bzt_group_client_find_leader(&task->group_client))
        return false;
    printf("%s leads, in term %" PRIu64 "\n", task->group_client.group.leader, task->group_client.group.term);
    return true;
}

static bool hand_over(struct task *task) {
    return hand_over_to(task, task->given);
}

static bool remove_member(struct task *task) {
    bool leads = bzt_address_is(task->group_client.group.leader, task->address);
    if (leads && task->group_client.group.count == 1)
        return bzt_error_set(&task->group_client.error, "%s is the only member; a group cannot be empty",
                             task->address);
    if ((leads && !hand_over_to(task, NULL)) ||
        !send_request(task, (const char *[]){"CLUSTER", "MEMBER", "REMOVE", task->given, NULL}))
        return false;
    printf("%s is removed and can be stopped; members: %u\n", task->address,
           task->group_client.group.count - 1);
    return true;
}

/* ---- Slots ---- */

/** The next range of slots and its owner, according to the slot map of the connected leader. */
struct slot_range {
    struct bzt_node owner;
    uint64_t last;
    bool knows_target, is_at_target;
};

static bool read_slot_range(struct task *task, struct slot_range *slot_range) {
    struct bzt_node_addresses known;
    const char *name = find_addresses(task, task->address, &known) ? known.id : task->address;
    struct bzt_reply *nodes =
        bzt_group_client_call(&task->group_client, (const char *[]){"CLUSTER", "NODES", NULL});
    if (nodes == NULL)
        return false;
    struct bzt_node target;
    *slot_range = (struct slot_range){.knows_target = bzt_nodes_find(nodes->text, name, &target)};
    bool has_owner = bzt_nodes_owner(nodes->text, task->first, &slot_range->owner, &slot_range->last);
    bzt_reply_destroy(nodes);
    slot_range->last = slot_range->last < task->last ? slot_range->last : task->last;
    slot_range->is_at_target =
        slot_range->knows_target && strcmp(target.leader_id, slot_range->owner.leader_id) == 0;
    return has_owner ||
           bzt_error_set(&task->group_client.error, "no leader is known to have slot %" PRIu64, task->first);
}

static bool meet(struct task *task) {
    char host[BZT_ENDPOINT_NAME_SIZE];
    const char *colon = strrchr(task->address, ':'), *at = strchr(task->given, '@');
    int bracket = task->address[0] == '[';
    snprintf(host, sizeof host, "%.*s", (int)(colon - task->address) - 2 * bracket, task->address + bracket);
    return send_request(
        task, (const char *[]){"CLUSTER", "MEET", host, colon + 1, at != NULL ? at + 1 : NULL, NULL});
}

static bool select_node(struct task *task, const struct bzt_node *node) {
    struct bzt_node_addresses known;
    return find_addresses(task, node->id, &known)
               ? bzt_group_client_select(&task->group_client, &known.addresses)
               : bzt_group_client_select_member(&task->group_client, node->address);
}

/**
 * Connects to the leader that owns the next slots, and waits until that leader knows the target group,
 * because gossip takes a moment to spread the slot map.
 */
static bool find_slot_range(struct task *task, struct slot_range *slot_range) {
    bool has_met = false;
    for (unsigned polls = 0; polls < POLLS_MAX; polls++) {
        if (!read_slot_range(task, slot_range))
            return false;
        if (slot_range->knows_target && slot_range->owner.is_myself)
            return true;
        bool is_fine = slot_range->owner.is_myself ? has_met || (has_met = meet(task))
                                                   : select_node(task, &slot_range->owner);
        if (!is_fine || !poll_leader(task))
            return false;
    }
    return bzt_error_set(&task->group_client.error,
                         "the group with slot %" PRIu64 " was not found, or has not met %s", task->first,
                         task->address);
}

/**
 * Waits until the connected group has no migration in progress, even if its leader changes. It also returns
 * true once the migration has shown no progress for `stall_max_ms`.
 */
static bool watch_move(struct task *task, uint64_t stall_max_ms, struct bzt_error *reason_out) {
    char previous[DETAIL_SIZE] = "";
    uint64_t stall_ms = 0;
    progress_line_begin(&task->progress, "moving", false);
    while (poll_leader(task)) {
        struct bzt_reply *info =
            bzt_group_client_call(&task->group_client, (const char *[]){"CLUSTER", "INFO", NULL});
        if (info == NULL && task->group_client.client != NULL)
            return false;
        if (info == NULL)
            continue;
        char state[16], detail[DETAIL_SIZE];
        bzt_info_text(info->text, "cluster_move_state", state, sizeof state);
        bzt_info_text(info->text, "cluster_move_error", reason_out->text, sizeof reason_out->text);
        snprintf(detail, sizeof detail, "%s, %" PRIu64 " keys", state,
                 bzt_info_number(info->text, "cluster_move_keys"));
        bzt_reply_destroy(info);
        stall_ms = strcmp(detail, previous) == 0 ? stall_ms + BZT_GROUP_PAUSE_MS : 0;
        memcpy(previous, detail, sizeof previous);
        if (strcmp(state, "none") == 0 || stall_ms > stall_max_ms) {
            progress_line_clear(&task->progress);
            return true;
        }
        progress_line_show(&task->progress, -1, detail);
    }
    return false;
}

static bool move_slot_range(struct task *task, struct slot_range *slot_range) {
    char first[NUMBER_SIZE], last[NUMBER_SIZE];
    struct bzt_error reason = {""};
    /* The migration of an interrupted run continues in the servers, and may be moving these slots. */
    if (!watch_move(task, SILENCE_MAX_MS, &reason) || !find_slot_range(task, slot_range))
        return false;
    if (slot_range->is_at_target)
        return true;
    snprintf(first, sizeof first, "%" PRIu64, task->first);
    snprintf(last, sizeof last, "%" PRIu64, slot_range->last);
    if (!send_request(task, (const char *[]){"CLUSTER", "MOVE", first, last, task->given, NULL}) ||
        !watch_move(task, UINT64_MAX, &reason) || !read_slot_range(task, slot_range))
        return false;
    return slot_range->is_at_target ||
           bzt_error_set(&task->group_client.error, "slots %s-%s stay where they were: %s", first, last,
                         reason.text[0] != '\0' ? reason.text : "the migration was aborted; try again");
}

static bool move(struct task *task) {
    for (struct slot_range slot_range = {0}; task->first <= task->last; task->first = slot_range.last + 1) {
        if (!find_slot_range(task, &slot_range) ||
            (!slot_range.is_at_target && !move_slot_range(task, &slot_range)))
            return false;
        printf("slots %" PRIu64 "-%" PRIu64 " belong to the group of %s\n", task->first, slot_range.last,
               task->address);
    }
    return true;
}

/* ---- All tasks ---- */

/** As in the server, an address without a port gets the port of the leader. */
static void complete_address(struct task *task) {
    const char *colon = strrchr(task->given, ':'), *port = strrchr(task->group_client.group.leader, ':');
    if (colon != NULL && strchr(colon, ']') == NULL)
        port = "";
    snprintf(task->address, sizeof task->address, "%.*s%s", (int)strcspn(task->given, "@"), task->given,
             port != NULL ? port : "");
}

/** Replaces a node ID, or the endpoint that clients see, with the member address. */
static void translate_endpoint(struct task *task) {
    struct bzt_node_addresses known;
    bool is_id = strlen(task->given) == NODE_ID_DIGITS && find_addresses(task, task->given, &known);
    if (!(is_id || find_addresses(task, task->address, &known)) ||
        bzt_address_is(known.addresses.address, task->address))
        return;
    memcpy(task->address, known.addresses.address, sizeof task->address);
    task->given = task->address;
}

static bool run(struct task *task, enum cli_task kind) {
    static bool (*const runners[CLI_TASKS])(struct task *) = {[CLI_TASK_STATUS] = status,
                                                              [CLI_TASK_ADD] = add,
                                                              [CLI_TASK_REMOVE] = remove_member,
                                                              [CLI_TASK_HAND_OVER] = hand_over,
                                                              [CLI_TASK_MOVE] = move};
    struct bzt_group_client *group_client = &task->group_client;
    if (!bzt_group_client_find_leader(group_client)) {
        if (kind == CLI_TASK_STATUS && group_client->group.count > 0)
            (void)print_group(group_client);
        return false;
    }
    if (group_client->group.state[0] == '\0')
        return bzt_error_set(&group_client->error, "%s is not a member of a BlitzDB group",
                             bzt_client_name(group_client->client));
    if (task->given != NULL)
        complete_address(task);
    if (task->given != NULL && strchr(task->address, ':') == NULL)
        return bzt_error_set(&group_client->error, "an address looks like HOST:PORT");
    if (task->given != NULL && kind != CLI_TASK_ADD)
        translate_endpoint(task);
    return runners[kind](task);
}

int cli_cluster(struct cli_session *session) {
    const char *const *operands = session->settings->operands;
    bool is_move = session->settings->task == CLI_TASK_MOVE;
    struct task task = {.group_client.endpoint = session->endpoint, .given = operands[is_move ? 2 : 0]};
    struct bzt_error *error = &task.group_client.error;
    if (is_move &&
        !(bzt_number_read("the first slot", operands[0], 0, BZT_SLOTS - 1, &task.first, error) &&
          bzt_number_read("the last slot", operands[1], task.first, BZT_SLOTS - 1, &task.last, error))) {
        fprintf(stderr, "blitzdb-cli: %s\n", error->text);
        return CLI_EXIT_USAGE;
    }
    bool is_done = run(&task, session->settings->task);
    progress_line_clear(&task.progress);
    bzt_client_close(task.group_client.client);
    return is_done ? CLI_EXIT_OK : cli_mode_fail(error);
}
