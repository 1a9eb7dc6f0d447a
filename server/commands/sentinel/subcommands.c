/**
 * @file
 * @brief The SENTINEL subcommands. Every member runs them itself, and never forwards them to the leader.
 */
#include <string.h>

#include "commands/command.h"
#include "commands/sentinel/report.h"
#include "session/shared/worker.h"
#include "session/suspend.h"

/* A subcommand that asks about the master waits at most this many election timeouts for a leader. */
enum { LEADER_WAIT_TIMEOUTS = 3 };

/** Fills in the report. On a standalone server it writes the error reply and returns false. */
static bool begin(struct bzs_call *call, struct bzs_sentinel_report *report_out) {
    if (call->server->raft_status == NULL)
        return bzs_refuse(call,
                          "ERR this server is not a member of a Raft group, so it is no Sentinel: connect "
                          "to it directly, or start the servers with the setting 'group'");
    bzs_sentinel_report_init(report_out, call);
    return true;
}

static bool names_master(const struct bzs_call *call) {
    const char *name = call->server->config->sentinel.master_name;
    return call->argv[2].size == strlen(name) && memcmp(call->argv[2].data, name, strlen(name)) == 0;
}

/** Works like begin(), and also checks the name of the master. */
static bool begin_named(struct bzs_call *call, struct bzs_sentinel_report *report_out) {
    return begin(call, report_out) &&
           (names_master(call) || bzs_refuse(call, "ERR No such master with that name"));
}

/* ---- Subcommands that ask about the master ---- */

static bool has_master_changed(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    struct bzs_sentinel_master master;
    bzs_sentinel_master(state->worker->server, &master);
    return (uint64_t)master.since_ms != wait->value || (master.is_up && master.doubted_until_ms == 0);
}

/**
 * Suspends a command until the master's state changes. The suspension's `value` is the master's `since_ms`
 * when the wait began.
 */
static const struct bzs_suspend_reason for_leader = {.resumption = BZS_RESUME_DISPATCH,
                                                     .at_shutdown = BZS_SHUTDOWN_WAKES,
                                                     .shown_as = BZS_POSTPONED,
                                                     .is_over = has_master_changed};

/**
 * Postpones the command and returns true during an election, or while the leader seems to have crashed.
 * Waiting is better than replying, because most clients report an error or pause for seconds if they get no
 * master or a dead master. The deadline counts from the loss of the leader, so a member that stays cut off
 * from the others soon stops postponing commands.
 */
static bool awaits_leader(const struct bzs_sentinel_report *report) {
    struct bzs_call *call = report->call;
    const struct bzs_sentinel_master *master = &report->master;
    int64_t until_ms =
        master->is_up ? master->doubted_until_ms
                      : master->since_ms + LEADER_WAIT_TIMEOUTS * call->server->config->group.election_ms;
    if (call->session->worker->tick_ms >= until_ms || call->server->stopping || !bzs_call_may_suspend(call))
        return false;
    bzs_session_suspend(call, (struct bzs_suspension){.reason = &for_leader,
                                                      .until_ms = until_ms,
                                                      .value = (uint64_t)master->since_ms});
    return true;
}

static void run_get_master_addr(struct bzs_call *call) {
    struct bzs_sentinel_report report;
    if (!begin(call, &report))
        return;
    if (!names_master(call))
        bzs_reply_null_array(call->reply);
    else if (!awaits_leader(&report))
        bzs_sentinel_report_address(&report);
}

static void run_master(struct bzs_call *call) {
    struct bzs_sentinel_report report;
    if (begin_named(call, &report) && !awaits_leader(&report))
        bzs_sentinel_report_master(&report);
}

static void run_masters(struct bzs_call *call) {
    struct bzs_sentinel_report report;
    if (!begin(call, &report) || awaits_leader(&report))
        return;
    bzs_reply_array(call->reply, 1);
    bzs_sentinel_report_master(&report);
}

static void run_replicas(struct bzs_call *call) {
    struct bzs_sentinel_report report;
    if (begin_named(call, &report) && !awaits_leader(&report))
        bzs_sentinel_report_replicas(&report);
}

static void run_sentinels(struct bzs_call *call) {
    struct bzs_sentinel_report report;
    if (begin_named(call, &report))
        bzs_sentinel_report_sentinels(&report);
}

static void run_myid(struct bzs_call *call) {
    struct bzs_sentinel_report report;
    if (begin(call, &report))
        bzs_sentinel_report_id(&report);
}

static void run_ckquorum(struct bzs_call *call) {
    struct bzs_sentinel_report report;
    char text[128];
    if (!begin_named(call, &report))
        return;
    if (report.usable_voters < report.quorum) {
        bzs_reply_error(call->reply,
                        "NOQUORUM %u usable Sentinels. An election needs %u of the %u voting members",
                        report.usable_voters, report.quorum, report.voters);
        return;
    }
    snprintf(text, sizeof(text), "OK %u usable Sentinels. Quorum and failover authorization can be reached",
             report.usable_voters);
    bzs_reply_simple(call->reply, text);
}

/* ---- FAILOVER ---- */

static bool has_new_leader(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    struct bzs_sentinel_master master;
    bzs_sentinel_master(state->worker->server, &master);
    return master.is_up && master.id != wait->value;
}

static void reply_to_failover(const struct bzs_suspension *wait, const struct bzs_wait_state *state,
                              struct bzs_reply *reply) {
    if (has_new_leader(wait, state))
        bzs_reply_simple(reply, "OK");
    else
        bzs_reply_error(reply, "ERR no other member has become the leader: see the leader's log, or send it "
                               "CLUSTER HANDOVER");
}

/**
 * Suspends SENTINEL FAILOVER until there is a new leader. The suspension's `value` is the id of the old
 * leader.
 */
static const struct bzs_suspend_reason for_failover = {.resumption = BZS_RESUME_NOTHING,
                                                       .at_shutdown = BZS_SHUTDOWN_WAKES,
                                                       .shown_as = BZS_POSTPONED,
                                                       .is_over = has_new_leader,
                                                       .reply = reply_to_failover};

static void run_failover(struct bzs_call *call) {
    struct bzs_sentinel_report report;
    if (!begin_named(call, &report))
        return;
    if (!bzs_call_may_suspend(call)) {
        bzs_refuse(call,
                   "ERR this command waits for other servers, so it cannot run in a transaction or script");
    } else if (report.usable_voters < 2) {
        bzs_refuse(call, "NOGOODSLAVE No suitable replica to promote");
    } else if (!report.master.is_up) {
        bzs_refuse(call, "INPROG Failover already in progress");
    } else {
        int64_t until_ms = call->session->worker->tick_ms + bzs_sentinel_failover_timeout_ms(call->server);
        bzs_session_suspend(call, (struct bzs_suspension){.reason = &for_failover,
                                                          .until_ms = until_ms,
                                                          .value = report.master.id});
        bzs_sentinel_request_failover(call->server, &report.view);
    }
}

/* ---- Declarations ---- */

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {"CKQUORUM <master-name>",
                                        "    Check that enough members are reachable to elect a leader.",
                                        "FAILOVER <master-name>",
                                        "    Transfer leadership to another member, and wait for the result.",
                                        "GET-MASTER-ADDR-BY-NAME <master-name>",
                                        "    Return the host and port of the leader.",
                                        "MASTER <master-name>",
                                        "    Describe the leader.",
                                        "MASTERS",
                                        "    Describe the leader in a list of one.",
                                        "MYID",
                                        "    Return the id of this member.",
                                        "REPLICAS <master-name>",
                                        "    Describe the followers.",
                                        "SENTINELS <master-name>",
                                        "    Describe the other members as Sentinels.",
                                        NULL};
    bzs_reply_help(call, lines);
}

enum { ANY_TIME = BZS_LOADING | BZS_STALE, QUESTION = ANY_TIME | BZS_NOSCRIPT };

#define SENTINEL(subcommand, run, text, ...)                                                                 \
    { .name = "sentinel|" subcommand, .handler = (run), .summary = (text), __VA_ARGS__ }
#define NAMED(subcommand, run, text, ...)                                                                    \
    SENTINEL(subcommand, run, text, .arity = 3, .arguments = "master-name", __VA_ARGS__)

static const struct bzs_command sentinel_commands[] = {
    NAMED("ckquorum", run_ckquorum, "Checks that the group could elect a leader.", .flags = QUESTION,
          .since = "2.8.4"),
    NAMED("failover", run_failover, "Transfers leadership to another member.", .flags = QUESTION | BZS_ADMIN,
          .since = "2.8.4"),
    NAMED("get-master-addr-by-name", run_get_master_addr, "Returns the host and port of the leader.",
          .flags = QUESTION, .since = "2.8.4"),
    SENTINEL("help", run_help, "Explains the subcommands.", .arity = 2, .flags = ANY_TIME, .since = "6.2.0"),
    NAMED("master", run_master, "Describes the leader.", .flags = QUESTION, .since = "2.8.4"),
    SENTINEL("masters", run_masters, "Describes the leader in a list of one.", .arity = 2, .flags = QUESTION,
             .since = "2.8.4"),
    SENTINEL("myid", run_myid, "Returns the id of this member.", .arity = 2, .flags = QUESTION,
             .since = "6.2.0"),
    NAMED("replicas", run_replicas, "Describes the followers.", .flags = QUESTION, .since = "5.0.0"),
    NAMED("sentinels", run_sentinels, "Describes the other members as Sentinels.", .flags = QUESTION,
          .since = "2.8.4"),
    NAMED("slaves", run_replicas, "Describes the followers.", .flags = QUESTION, .since = "2.8.0",
          .replaced = "5.0.0 SENTINEL REPLICAS"),
    {.name = NULL},
};

const struct bzs_command bzs_commands_sentinel[] = {
    {.name = "sentinel",
     .arity = -2,
     .traits = BZS_ON_SENTINEL_PORT,
     .subcommands = sentinel_commands,
     .family = BZS_FAMILY_CLUSTER,
     .since = "2.8.4",
     .summary = "Groups the commands with which Sentinel clients find the leader."},
    {.name = NULL},
};
