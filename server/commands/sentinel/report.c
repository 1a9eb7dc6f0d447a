#include "commands/sentinel/report.h"

#include <inttypes.h>
#include <stdio.h>

#include "commands/command.h"
#include "commands/server/info_commands.h"
#include "session/endpoint.h"
#include "session/shared/worker.h"
#include "sharding/slot_map.h"

enum { ID_SIZE = 41 };

/** The fields of one server. Sentinel sends every value as a string. */
struct fields {
    struct bzs_reply text;
    size_t count;
};

/** A master, replica or Sentinel. */
struct instance {
    const char *name, *flags;
    uint64_t id;
    struct bzs_endpoint endpoint;
    int64_t silent_ms;
    int64_t down_ms; /**< How long the instance has been down, or a negative number if it is up. */
};

static int64_t down_after_ms(const struct bzs_sentinel_report *report) {
    return BZS_FAILURE_TIMEOUTS * report->call->server->config->group.election_ms;
}

static bool has_failed(const struct bzs_sentinel_report *report, const struct bzs_raft_peer *peer) {
    return peer->silent_ms > down_after_ms(report);
}

void bzs_sentinel_report_init(struct bzs_sentinel_report *report, struct bzs_call *call) {
    *report = (struct bzs_sentinel_report){.call = call};
    bzs_sentinel_master(call->server, &report->master);
    bzs_raft_status_view(call->server->raft_status, &report->view);
    for (unsigned i = 0; i < report->view.count; i++) {
        const struct bzs_raft_peer *peer = &report->view.peers[i];
        report->voters += peer->votes;
        report->usable_voters += peer->votes && (peer->id == report->view.id || !has_failed(report, peer));
    }
    report->quorum = report->voters / 2 + 1;
}

static void format_id(uint64_t id, char text_out[ID_SIZE]) {
    snprintf(text_out, ID_SIZE, "%016" PRIx64 "%024d", id, 0);
}

/** Returns how long the leader has been up or down. */
static int64_t master_age_ms(const struct bzs_sentinel_report *report) {
    return bzs_clock_ms(CLOCK_MONOTONIC) - report->master.since_ms;
}

static struct bzs_endpoint master_endpoint(const struct bzs_sentinel_report *report) {
    struct bzs_endpoint endpoint = {.host = "?"};
    if (report->master.id != 0)
        bzs_session_endpoint(report->call->session, report->master.address, &endpoint);
    return endpoint;
}

/** Describes a member as a replica or as a Sentinel. */
static struct instance instance_of(const struct bzs_sentinel_report *report,
                                   const struct bzs_raft_peer *peer) {
    struct instance instance = {.id = peer->id, .silent_ms = peer->silent_ms, .down_ms = -1};
    if (has_failed(report, peer))
        instance.down_ms = peer->silent_ms - down_after_ms(report);
    bzs_session_endpoint(report->call->session, peer->address, &instance.endpoint);
    return instance;
}

/**
 * Describes a member as a Sentinel. Returns false if the member is this server, or if it lacks the kind of
 * port (Sentinel or ordinary) that the client is connected to.
 */
static bool find_sentinel(const struct bzs_sentinel_report *report, const struct bzs_raft_peer *peer,
                          struct instance *instance_out) {
    *instance_out = instance_of(report, peer);
    if (report->call->session->is_sentinel)
        instance_out->endpoint.port = instance_out->endpoint.sentinel_port;
    return peer->id != report->view.id && instance_out->endpoint.port != 0;
}

static unsigned count_replicas(const struct bzs_sentinel_report *report) {
    unsigned count = 0;
    for (unsigned i = 0; i < report->view.count; i++)
        count += report->view.peers[i].id != report->master.id;
    return count;
}

static unsigned count_other_sentinels(const struct bzs_sentinel_report *report) {
    struct instance instance;
    unsigned count = 0;
    for (unsigned i = 0; i < report->view.count; i++)
        count += find_sentinel(report, &report->view.peers[i], &instance);
    return count;
}

/* ---- Fields ---- */

static void put_text(struct fields *fields, const char *name, const char *value) {
    bzs_reply_text(&fields->text, name);
    bzs_reply_text(&fields->text, value);
    fields->count++;
}

static void put_number(struct fields *fields, const char *name, int64_t number) {
    char digits[BZS_DECIMAL_SIZE];
    snprintf(digits, sizeof(digits), "%" PRId64, number);
    put_text(fields, name, digits);
}

static void put_instance(struct fields *fields, const struct bzs_sentinel_report *report,
                         const struct instance *instance) {
    char id[ID_SIZE];
    format_id(instance->id, id);
    put_text(fields, "name", instance->name != NULL ? instance->name : id);
    put_text(fields, "ip", instance->endpoint.host);
    put_number(fields, "port", instance->endpoint.port);
    put_text(fields, "runid", id);
    put_text(fields, "flags", instance->flags);
    put_number(fields, "link-pending-commands", 0);
    put_number(fields, "link-refcount", 1);
    put_number(fields, "last-ping-sent", 0);
    put_number(fields, "last-ok-ping-reply", instance->silent_ms);
    put_number(fields, "last-ping-reply", instance->silent_ms);
    if (instance->down_ms >= 0)
        put_number(fields, "s-down-time", instance->down_ms);
    put_number(fields, "down-after-milliseconds", down_after_ms(report));
}

static void put_role(struct fields *fields, const struct bzs_sentinel_report *report, const char *role) {
    put_number(fields, "info-refresh", 0);
    put_text(fields, "role-reported", role);
    put_number(fields, "role-reported-time", master_age_ms(report));
}

static void reply_fields(struct bzs_reply *reply, struct fields *fields) {
    bzs_reply_map(reply, fields->count);
    bzs_reply_take(reply, &fields->text);
}

/* ---- Replies ---- */

void bzs_sentinel_report_address(const struct bzs_sentinel_report *report) {
    struct bzs_reply *reply = report->call->reply;
    /* After a null reply the client asks the next member, which may reach a quorum and know the leader. */
    if (!report->master.is_up) {
        bzs_reply_null_array(reply);
        return;
    }
    struct bzs_endpoint endpoint = master_endpoint(report);
    bzs_reply_array(reply, 2);
    bzs_reply_text(reply, endpoint.host);
    bzs_reply_bulk_integer(reply, endpoint.port);
}

void bzs_sentinel_report_master(const struct bzs_sentinel_report *report) {
    bool is_up = report->master.is_up;
    const struct instance master = {.name = report->call->server->config->sentinel.master_name,
                                    .flags = is_up ? "master" : "s_down,o_down,master,disconnected",
                                    .id = report->master.id,
                                    .endpoint = master_endpoint(report),
                                    .silent_ms = is_up ? 0 : master_age_ms(report),
                                    .down_ms = is_up ? -1 : master_age_ms(report)};
    struct fields fields = {0};
    put_instance(&fields, report, &master);
    if (!is_up)
        put_number(&fields, "o-down-time", master.down_ms);
    put_role(&fields, report, "master");
    put_number(&fields, "config-epoch", (int64_t)report->view.term);
    put_number(&fields, "num-slaves", count_replicas(report));
    put_number(&fields, "num-other-sentinels", count_other_sentinels(report));
    put_number(&fields, "quorum", report->quorum);
    put_number(&fields, "failover-timeout", bzs_sentinel_failover_timeout_ms(report->call->server));
    put_number(&fields, "parallel-syncs", 1);
    reply_fields(report->call->reply, &fields);
}

static void reply_replica(const struct bzs_sentinel_report *report, const struct bzs_raft_peer *peer) {
    char name[BZS_MEMBER_ADDRESS_SIZE];
    struct bzs_endpoint master = master_endpoint(report);
    struct instance replica = instance_of(report, peer);
    /* As in Redis, the link is down during a synchronization, so that clients do not read from it. */
    bool is_linked = report->master.is_up && replica.down_ms < 0 && bzs_raft_peer_has_data(peer);
    snprintf(name, sizeof(name), strchr(replica.endpoint.host, ':') != NULL ? "[%s]:%d" : "%s:%d",
             replica.endpoint.host, replica.endpoint.port);
    replica.name = name;
    replica.flags = replica.down_ms < 0 ? "slave" : "s_down,slave,disconnected";
    struct fields fields = {0};
    put_instance(&fields, report, &replica);
    put_role(&fields, report, "slave");
    put_number(&fields, "master-link-down-time", is_linked ? 0 : replica.silent_ms);
    put_text(&fields, "master-link-status", is_linked ? "ok" : "err");
    put_text(&fields, "master-host", master.host);
    put_number(&fields, "master-port", master.port);
    put_number(&fields, "slave-priority", peer->votes ? 100 : 0);
    put_number(&fields, "slave-repl-offset", (int64_t)peer->position);
    put_number(&fields, "replica-announced", 1);
    reply_fields(report->call->reply, &fields);
}

void bzs_sentinel_report_replicas(const struct bzs_sentinel_report *report) {
    bzs_reply_array(report->call->reply, count_replicas(report));
    for (unsigned i = 0; i < report->view.count; i++)
        if (report->view.peers[i].id != report->master.id)
            reply_replica(report, &report->view.peers[i]);
}

/**
 * The list is collected in a buffer before its length is written, because the length can change at any time
 * when a member announces its port.
 */
void bzs_sentinel_report_sentinels(const struct bzs_sentinel_report *report) {
    struct bzs_reply list = {.protocol = report->call->reply->protocol};
    struct instance sentinel;
    size_t count = 0;
    for (unsigned i = 0; i < report->view.count; i++) {
        struct fields fields = {0};
        if (!find_sentinel(report, &report->view.peers[i], &sentinel))
            continue;
        sentinel.flags = sentinel.down_ms < 0 ? "sentinel" : "s_down,sentinel,disconnected";
        put_instance(&fields, report, &sentinel);
        put_number(&fields, "last-hello-message", sentinel.silent_ms);
        put_text(&fields, "voted-leader", "?");
        put_number(&fields, "voted-leader-epoch", 0);
        reply_fields(&list, &fields);
        count++;
    }
    bzs_reply_array(report->call->reply, count);
    bzs_reply_take(report->call->reply, &list);
}

void bzs_sentinel_report_id(const struct bzs_sentinel_report *report) {
    char id[ID_SIZE];
    format_id(report->view.id, id);
    bzs_reply_text(report->call->reply, id);
}

void bzs_sentinel_report_role(struct bzs_call *call) {
    bzs_reply_array(call->reply, 2);
    bzs_reply_text(call->reply, "sentinel");
    bzs_reply_array(call->reply, 1);
    bzs_reply_text(call->reply, call->server->config->sentinel.master_name);
}

static bool asks_for_section(const struct bzs_call *call, const char *name) {
    for (size_t i = 1; i < call->argc; i++)
        if (bzs_arg_is(call->argv[i], name) || bzs_arg_is(call->argv[i], "default") ||
            bzs_arg_is(call->argv[i], "all") || bzs_arg_is(call->argv[i], "everything"))
            return true;
    return call->argc == 1;
}

static void put_sentinel_section(const struct bzs_sentinel_report *report, struct bzs_reply *text) {
    struct bzs_endpoint master = master_endpoint(report);
    bzs_info_put(text, "%s# Sentinel\r\nsentinel_masters:1\r\n", text->size > 0 ? "\r\n" : "");
    bzs_info_put(text, "sentinel_tilt:0\r\nsentinel_tilt_since_seconds:-1\r\nsentinel_running_scripts:0\r\n");
    bzs_info_put(text, "sentinel_scripts_queue_length:0\r\nsentinel_simulate_failure_flags:0\r\n");
    bzs_info_put(text, "master0:name=%s,status=%s,", report->call->server->config->sentinel.master_name,
                 report->master.is_up ? "ok" : "odown");
    bzs_info_put(text, "address=%s:%d,", master.host, master.port);
    bzs_info_put(text, "slaves=%u,sentinels=%u\r\n", count_replicas(report),
                 count_other_sentinels(report) + 1);
}

void bzs_sentinel_report_info(struct bzs_call *call) {
    const struct bzs_config *config = call->server->config;
    struct bzs_sentinel_report report;
    struct bzs_reply text = {0};
    char id[ID_SIZE];
    bzs_sentinel_report_init(&report, call);
    format_id(report.view.id, id);
    if (asks_for_section(call, "server")) {
        bzs_info_put(&text, "# Server\r\nredis_version:%s\r\nredis_mode:sentinel\r\n",
                     config->reported_version);
        bzs_info_put(&text, "run_id:%s\r\ntcp_port:%d\r\n", id, (int)config->sentinel.port);
        bzs_info_put_number(&text, "uptime_in_seconds", (uint64_t)bzs_server_uptime_s(call->server));
    }
    if (asks_for_section(call, "sentinel"))
        put_sentinel_section(&report, &text);
    bzs_reply_take_verbatim(call->reply, &text);
}
