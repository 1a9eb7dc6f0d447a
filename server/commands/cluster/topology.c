/**
 * @file
 * @brief Groups and members as Redis Cluster shows its shards and nodes: a leader is a master.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "commands/cluster/handlers.h"

enum { ID_SIZE = 41 };

/** A member in the survey. */
struct node {
    const struct bzs_survey *survey;
    unsigned group, index;
};

struct id {
    char text[ID_SIZE];
};

/** The digits that differ come first, where people look. */
static struct id id_of(uint64_t number) {
    struct id id;
    snprintf(id.text, sizeof(id.text), "%016" PRIx64 "%024d", number, 0);
    return id;
}

static const struct bzs_atlas_member *member_of(struct node node) {
    return &node.survey->atlas.groups[node.group].members[node.index];
}

static struct bzs_member_address address_of(struct node node) {
    struct bzs_member_address address = {.port = 0};
    (void)bzs_member_address_parse(member_of(node)->address, &address);
    return address;
}

static enum bzs_health health_of(struct node node) {
    return node.survey->atlas.groups[node.group].is_silent ? BZS_HEALTH_FAILED : member_of(node)->health;
}

/** How many members a group shows. */
static unsigned size_of(const struct bzs_survey *survey, unsigned group) {
    return bzs_atlas_lists(&survey->atlas, group) ? survey->atlas.groups[group].count : 0;
}

/** Steps to the next run of slots of a group; `last` is -1 at first. */
static bool next_run(const struct bzs_atlas *atlas, unsigned group, struct bzs_slots *run) {
    const uint8_t *first =
        memchr(atlas->owners + (run->last + 1), (int)group, (size_t)(BZS_SLOTS - 1 - run->last));
    if (first == NULL)
        return false;
    run->first = (int)(first - atlas->owners);
    run->last = bzs_atlas_run_end(atlas, run->first);
    return true;
}

/** False: the error reply has been written. */
static bool find(struct bzs_call *call, struct bzs_slice id, struct node *node) {
    for (node->group = 0; node->group < node->survey->atlas.count; node->group++)
        for (node->index = 0; node->index < size_of(node->survey, node->group); node->index++)
            if (bzs_arg_is(id, id_of(member_of(*node)->id).text))
                return true;
    bzs_reply_error(call->reply, "ERR Unknown node %.*s", bzs_shown_size(id), id.data);
    return false;
}

/** To be freed. NULL: the error reply has been written. */
static struct bzs_survey *take_survey(struct bzs_call *call) {
    if (!bzs_call_has_cluster(call))
        return NULL;
    struct bzs_survey *survey = malloc(sizeof(*survey));
    if (survey != NULL)
        bzs_cluster_survey(call->server->cluster, survey);
    else
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    return survey;
}

static void answer(struct bzs_call *call,
                   void (*tell)(struct bzs_call *call, const struct bzs_survey *survey)) {
    struct bzs_survey *survey = take_survey(call);
    if (survey != NULL)
        tell(call, survey);
    free(survey);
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

/* ---- SLOTS ---- */

static void reply_run(struct bzs_reply *reply, const struct bzs_survey *survey, struct bzs_slots run) {
    struct bzs_reply parts = {.protocol = reply->protocol};
    size_t count = 2;
    bzs_reply_integer(&parts, run.first);
    bzs_reply_integer(&parts, run.last);
    for (struct node node = {survey, survey->atlas.owners[run.first], 0};
         node.index < size_of(survey, node.group); node.index++) {
        if (node.index > 0 && health_of(node) != BZS_HEALTH_ONLINE)
            continue;
        struct bzs_member_address address = address_of(node);
        bzs_reply_array(&parts, 4);
        bzs_reply_text(&parts, address.host);
        bzs_reply_integer(&parts, address.port);
        bzs_reply_text(&parts, id_of(member_of(node)->id).text);
        bzs_reply_map(&parts, 0);
        count++;
    }
    reply_gathered(reply, count, &parts);
}

static void tell_slots(struct bzs_call *call, const struct bzs_survey *survey) {
    struct bzs_reply runs = {.protocol = call->reply->protocol};
    size_t count = 0;
    for (struct bzs_slots run = {0, 0}; run.first < BZS_SLOTS; run.first = run.last + 1, count++) {
        run.last = bzs_atlas_run_end(&survey->atlas, run.first);
        reply_run(&runs, survey, run);
    }
    reply_gathered(call->reply, count, &runs);
}

void bzs_run_cluster_slots(struct bzs_call *call) {
    answer(call, tell_slots);
}

/* ---- SHARDS ---- */

/** Known of the own group only. */
static uint64_t position_of(struct node node) {
    const struct bzs_group_view *view = &node.survey->view;
    for (unsigned i = 0; i < view->count; i++)
        if (view->peers[i].id == member_of(node)->id)
            return view->peers[i].position;
    return 0;
}

static void reply_field(struct bzs_reply *reply, const char *name, const char *value) {
    bzs_reply_text(reply, name);
    bzs_reply_text(reply, value);
}

static void reply_node(struct bzs_reply *reply, struct node node) {
    static const char *const healths[] = {"online", "loading", "fail"};
    struct bzs_member_address address = address_of(node);
    bzs_reply_map(reply, 7);
    reply_field(reply, "id", id_of(member_of(node)->id).text);
    bzs_reply_text(reply, "port");
    bzs_reply_integer(reply, address.port);
    reply_field(reply, "ip", address.host);
    reply_field(reply, "endpoint", address.host);
    reply_field(reply, "role", node.index == 0 ? "master" : "replica");
    bzs_reply_text(reply, "replication-offset");
    bzs_reply_integer(reply, (int64_t)position_of(node));
    reply_field(reply, "health", healths[health_of(node)]);
}

static void reply_shard(struct bzs_reply *reply, const struct bzs_survey *survey, unsigned group) {
    struct bzs_reply ends = {.protocol = reply->protocol};
    size_t count = 0;
    for (struct bzs_slots run = {.last = -1}; next_run(&survey->atlas, group, &run); count += 2) {
        bzs_reply_integer(&ends, run.first);
        bzs_reply_integer(&ends, run.last);
    }
    bzs_reply_map(reply, 2);
    bzs_reply_text(reply, "slots");
    reply_gathered(reply, count, &ends);
    bzs_reply_text(reply, "nodes");
    bzs_reply_array(reply, size_of(survey, group));
    for (unsigned i = 0; i < size_of(survey, group); i++)
        reply_node(reply, (struct node){survey, group, i});
}

static void tell_shards(struct bzs_call *call, const struct bzs_survey *survey) {
    size_t count = 0;
    for (unsigned group = 0; group < survey->atlas.count; group++)
        count += size_of(survey, group) > 0;
    bzs_reply_array(call->reply, count);
    for (unsigned group = 0; group < survey->atlas.count; group++)
        if (size_of(survey, group) > 0)
            reply_shard(call->reply, survey, group);
}

void bzs_run_cluster_shards(struct bzs_call *call) {
    answer(call, tell_shards);
}

/* ---- NODES and REPLICAS ---- */

/** The highest version among the slots of a group. */
static uint32_t epoch_of(const struct bzs_atlas *atlas, unsigned group) {
    uint32_t epoch = 0;
    for (struct bzs_slots run = {.last = -1}; next_run(atlas, group, &run);)
        for (int slot = run.first; slot <= run.last; slot++)
            epoch = atlas->versions[slot] > epoch ? atlas->versions[slot] : epoch;
    return epoch;
}

static void print_node(struct bzs_reply *text, struct node node) {
    const struct bzs_atlas *atlas = &node.survey->atlas;
    struct bzs_member_address address = address_of(node);
    struct id leader = id_of(atlas->groups[node.group].members[0].id);
    bool has_failed = health_of(node) == BZS_HEALTH_FAILED;
    print(text, "%s %s:%d@%d ", id_of(member_of(node)->id).text, address.host, address.port,
          address.group_port);
    print(text, "%s%s%s ", member_of(node)->id == node.survey->view.id ? "myself," : "",
          node.index == 0 ? "master" : "slave", has_failed ? ",fail" : "");
    print(text, "%s 0 0 %" PRIu32 " %s", node.index == 0 ? "-" : leader.text, epoch_of(atlas, node.group),
          has_failed ? "disconnected" : "connected");
    for (struct bzs_slots run = {.last = -1}; node.index == 0 && next_run(atlas, node.group, &run);) {
        print(text, " %d", run.first);
        if (run.last > run.first)
            print(text, "-%d", run.last);
    }
}

static void tell_nodes(struct bzs_call *call, const struct bzs_survey *survey) {
    struct bzs_reply text = {0};
    for (unsigned group = 0; group < survey->atlas.count; group++)
        for (unsigned i = 0; i < size_of(survey, group); i++) {
            print_node(&text, (struct node){survey, group, i});
            print(&text, "\n");
        }
    bzs_reply_take_verbatim(call->reply, &text);
}

void bzs_run_cluster_nodes(struct bzs_call *call) {
    answer(call, tell_nodes);
}

static void tell_replicas(struct bzs_call *call, const struct bzs_survey *survey) {
    struct node node = {.survey = survey};
    if (!find(call, call->argv[2], &node))
        return;
    if (node.index != 0) {
        bzs_reply_error(call->reply, "ERR The specified node is not a master");
        return;
    }
    bzs_reply_array(call->reply, size_of(survey, node.group) - 1);
    while (++node.index < size_of(survey, node.group)) {
        struct bzs_reply line = {0};
        print_node(&line, node);
        bzs_reply_bulk(call->reply, line.data, line.size);
        call->reply->failed |= line.failed;
        bzs_reply_deinit(&line);
    }
}

void bzs_run_cluster_replicas(struct bzs_call *call) {
    answer(call, tell_replicas);
}

/* ---- INFO and the ids ---- */

/** The state is that of the own group: it serves its slots, whatever has become of the others. */
static void tell_info(struct bzs_call *call, const struct bzs_survey *survey) {
    const struct bzs_atlas *atlas = &survey->atlas;
    struct bzs_reply text = {0};
    unsigned nodes = 0, owners = 0, epoch = 0;
    int failed = 0;
    for (unsigned group = 0; group < atlas->count; group++) {
        bool is_down = group == BZS_OWN_GROUP ? survey->view.leader_id == 0 : atlas->groups[group].is_silent;
        for (struct bzs_slots run = {.last = -1}; is_down && next_run(atlas, group, &run);)
            failed += run.last - run.first + 1;
        unsigned its_epoch = epoch_of(atlas, group);
        epoch = its_epoch > epoch ? its_epoch : epoch;
        nodes += size_of(survey, group);
        owners += bzs_atlas_has_slots(atlas, group);
    }
    print(&text, "cluster_state:%s\r\n", survey->view.leader_id != 0 ? "ok" : "fail");
    print(&text, "cluster_slots_assigned:%d\r\ncluster_slots_ok:%d\r\n", BZS_SLOTS, BZS_SLOTS - failed);
    print(&text, "cluster_slots_pfail:0\r\ncluster_slots_fail:%d\r\n", failed);
    print(&text, "cluster_known_nodes:%u\r\ncluster_size:%u\r\n", nodes, owners);
    print(&text, "cluster_current_epoch:%u\r\ncluster_my_epoch:%u\r\n", epoch,
          epoch_of(atlas, BZS_OWN_GROUP));
    print(&text, "cluster_move_state:%s\r\ncluster_move_keys:%" PRIu64 "\r\ncluster_move_error:%s\r\n",
          survey->move_state, survey->moved_keys, survey->move_error);
    bzs_reply_take_verbatim(call->reply, &text);
}

void bzs_run_cluster_info(struct bzs_call *call) {
    answer(call, tell_info);
}

static void tell_id(struct bzs_call *call, const struct bzs_survey *survey) {
    bzs_reply_text(call->reply, id_of(survey->view.id).text);
}

void bzs_run_cluster_myid(struct bzs_call *call) {
    answer(call, tell_id);
}

static void tell_shard_id(struct bzs_call *call, const struct bzs_survey *survey) {
    bzs_reply_text(call->reply, id_of(survey->atlas.groups[BZS_OWN_GROUP].name).text);
}

void bzs_run_cluster_myshardid(struct bzs_call *call) {
    answer(call, tell_shard_id);
}

bool bzs_arg_member(struct bzs_call *call, size_t index, char address_out[BZS_MEMBER_ADDRESS_SIZE]) {
    struct bzs_slice word = call->argv[index];
    snprintf(address_out, BZS_MEMBER_ADDRESS_SIZE, "%.*s", (int)word.size, word.data);
    if (strlen(address_out) != word.size || word.size == 0)
        return bzs_refuse(call, "ERR Invalid node address specified");
    if (word.size != ID_SIZE - 1 || strspn(address_out, "0123456789abcdef") != word.size)
        return true;
    struct bzs_survey *survey = take_survey(call);
    struct node node = {.survey = survey};
    bool is_known = survey != NULL && find(call, word, &node);
    if (is_known)
        memcpy(address_out, member_of(node)->address, BZS_MEMBER_ADDRESS_SIZE);
    free(survey);
    return is_known;
}
