#include <poll.h>
#include <time.h>

#include "commands/command.h"
#include "raft/group/group.h"
#include "session/session.h"
#include "session/shared/replication.h"
#include "session/shared/sentinel.h"
#include "session/shared/server.h"

static void run_time(struct bzs_call *call) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    bzs_reply_array(call->reply, 2);
    bzs_reply_bulk_integer(call->reply, now.tv_sec);
    bzs_reply_bulk_integer(call->reply, now.tv_nsec / 1000);
}

static void run_lastsave(struct bzs_call *call) {
    struct bzs_save_status saves;
    blitzdb_status status = bzs_replication_stats(call->server, call->db, &saves);
    if (status != BLITZDB_OK) {
        bzs_reply_status(call, status);
        return;
    }
    bzs_reply_integer(call->reply, bzs_last_save_ms(&saves.stats, call->server->started_ms) / 1000);
}

/** Returns false, after an error reply, if the server has no directory to save to. */
static bool has_directory(struct bzs_call *call) {
    if (call->server->config->dir == NULL)
        bzs_reply_error(call->reply, "ERR this server keeps its data in memory only; start it with "
                                     "--dir DIRECTORY to save it");
    return call->server->config->dir != NULL;
}

#define SAVE_IN_PROGRESS "ERR Background save already in progress"

static bool is_member(const struct bzs_call *call) {
    return call->server->group != NULL;
}

/** Returns true if a member needs a leader to learn which of its data is committed, and cannot find one. */
static bool lacks_committed_data(struct bzs_server *server) {
    struct bzs_group_view view;
    bzs_raft_status_view(server->raft_status, &view);
    if (view.lacks_space) /* The snapshot then fails at once, with an error that names the real cause. */
        return false;
    return server->raft_status->role == BZS_ROLE_NONE && bzs_sentinel_is_leader_overdue(server);
}

/** Returns false, after an error reply, if the server cannot begin a snapshot. */
static bool check_can_save(struct bzs_call *call) {
    if (is_member(call) && lacks_committed_data(call->server))
        return bzs_refuse(call, "ERR this member cannot write a Raft snapshot until it has a leader");
    return has_directory(call);
}

/** Requests a Raft snapshot. Returns false if one is already in progress. */
static bool request_raft_snapshot(struct bzs_server *server) {
    bool is_accepted = bzs_raft_status_request_save(server->raft_status);
    if (is_accepted)
        bzs_group_save(server->group);
    return is_accepted;
}

/** Requests a Raft snapshot and polls for its end, which the member does not announce. */
static blitzdb_status save_raft_snapshot(struct bzs_server *server) {
    enum { LOOK_MS = 10 };
    struct bzs_group_view view;
    if (!request_raft_snapshot(server))
        return BLITZDB_BUSY;
    do {
        poll(NULL, 0, LOOK_MS);
        bzs_raft_status_view(server->raft_status, &view);
    } while (view.is_saving && !server->stopping && !lacks_committed_data(server));
    if (view.is_saving)
        return BLITZDB_CANCELED;
    return !view.has_failed_to_save ? BLITZDB_OK : view.lacks_space ? BLITZDB_NO_SPACE : BLITZDB_IO;
}

static void run_save(struct bzs_call *call) {
    if (!check_can_save(call))
        return;
    blitzdb_status status =
        is_member(call) ? save_raft_snapshot(call->server) : bzs_keeper_snapshot(&call->server->keeper);
    if (status == BLITZDB_OK)
        bzs_reply_simple(call->reply, "OK");
    else if (status == BLITZDB_BUSY)
        bzs_reply_error(call->reply, SAVE_IN_PROGRESS);
    else if (status != BLITZDB_CANCELED || check_can_save(call))
        bzs_reply_error(call->reply, "ERR %s", blitzdb_status_text(status));
}

/** Requests a background snapshot, and replies with the text for its ::bzs_save_verdict. */
static void save_in_background(struct bzs_call *call, enum bzs_save_kind kind, bool may_schedule,
                               const char *const replies[]) {
    if (!check_can_save(call))
        return;
    bool in_exec = call->session->in_exec;
    enum bzs_save_verdict verdict;
    if (is_member(call))
        verdict = request_raft_snapshot(call->server) ? BZS_SAVE_STARTED : BZS_SAVE_SAME_IS_BUSY;
    else
        verdict = bzs_keeper_request_snapshot(&call->server->keeper, kind, may_schedule || in_exec);
    if (verdict == BZS_SAVE_STARTED || verdict == BZS_SAVE_SCHEDULED)
        bzs_reply_simple(call->reply, replies[in_exec ? BZS_SAVE_SCHEDULED : verdict]);
    else
        bzs_reply_error(call->reply, "%s", replies[verdict]);
}

static void cancel_save(struct bzs_call *call) {
    if (bzs_keeper_cancel_snapshot(&call->server->keeper))
        bzs_reply_simple(call->reply, "Background saving cancelled");
    else
        bzs_reply_error(call->reply, "ERR Background saving is currently not in progress or scheduled");
}

/** BGSAVE, BGSAVE SCHEDULE as Redis has it, and BGSAVE CANCEL as Valkey has it. */
static void run_bgsave(struct bzs_call *call) {
    static const char *const replies[] = {
        [BZS_SAVE_STARTED] = "Background saving started",
        [BZS_SAVE_SCHEDULED] = "Background saving scheduled",
        [BZS_SAVE_SAME_IS_BUSY] = SAVE_IN_PROGRESS,
        [BZS_SAVE_OTHER_IS_BUSY] = SAVE_IN_PROGRESS ". Use BGSAVE SCHEDULE to start another one after it",
    };
    if (call->argc == 2 && bzs_arg_is(call->argv[1], "cancel")) {
        cancel_save(call);
        return;
    }
    if (call->argc > 2 || (call->argc == 2 && !bzs_arg_is(call->argv[1], "schedule"))) {
        bzs_reply_syntax_error(call);
        return;
    }
    save_in_background(call, BZS_SAVE_SNAPSHOT, call->argc == 2, replies);
}

/** A snapshot replaces the log before it: just what rewriting the append-only file is for. */
static void run_bgrewriteaof(struct bzs_call *call) {
    static const char *const replies[] = {
        [BZS_SAVE_STARTED] = "Background append only file rewriting started",
        [BZS_SAVE_SCHEDULED] = "Background append only file rewriting scheduled",
        [BZS_SAVE_SAME_IS_BUSY] = "ERR Background append only file rewriting already in progress",
    };
    save_in_background(call, BZS_SAVE_REWRITE, true, replies);
}

/** The words behind SHUTDOWN. */
struct shutdown_options {
    bool no_save, save, now, force, abort;
};

static bool parse_shutdown(const struct bzs_call *call, struct shutdown_options *options) {
    for (size_t i = 1; i < call->argc; i++) {
        options->no_save |= bzs_arg_is(call->argv[i], "nosave");
        options->save |= bzs_arg_is(call->argv[i], "save");
        options->now |= bzs_arg_is(call->argv[i], "now");
        options->force |= bzs_arg_is(call->argv[i], "force");
        options->abort |= bzs_arg_is(call->argv[i], "abort");
    }
    size_t words = (size_t)options->no_save + options->save + options->now + options->force + options->abort;
    return words == call->argc - 1 && !(options->save && options->no_save) && (!options->abort || words == 1);
}

/** A successful SHUTDOWN has no reply. The connection closes after all earlier replies have been sent. */
static void run_shutdown(struct bzs_call *call) {
    struct shutdown_options options = {0};
    if (!parse_shutdown(call, &options)) {
        bzs_reply_syntax_error(call);
        return;
    }
    if (options.abort) {
        bzs_reply_error(call->reply, "ERR No shutdown in progress.");
        return;
    }
    enum bzs_final_snapshot how = options.no_save ? BZS_FINAL_SNAPSHOT_NEVER
                                  : options.save  ? BZS_FINAL_SNAPSHOT_ALWAYS
                                                  : BZS_FINAL_SNAPSHOT_DEFAULT;
    const bool stops_later = bzs_server_stop_member(call->server);
    if (!stops_later && !bzs_server_prepare_stop(call->server, how, options.force)) {
        bzs_reply_error(call->reply, "ERR Errors trying to SHUTDOWN. Check logs.");
        return;
    }
    bzs_say(call->server->messages, BZS_NOTICE, "a client requested a shutdown");
    call->session->close_when_sent = true;
    call->session->ends_server = true;
    if (!stops_later)
        bzs_server_stop(call->server);
}

enum { UPKEEP = BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_ASYNC_LOADING };

const struct bzs_command bzs_commands_server[] = {
    {.name = "bgrewriteaof",
     .handler = run_bgrewriteaof,
     .arity = 1,
     .flags = UPKEEP,
     .traits = BZS_FOR_OWNER,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Replaces the log by a snapshot in the background."},
    {.name = "bgsave",
     .handler = run_bgsave,
     .arity = -1,
     .flags = UPKEEP,
     .traits = BZS_FOR_OWNER,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Writes a snapshot in the background.",
     .arguments = "?schedule=SCHEDULE@3.2.2",
     .history = "3.2.2 SCHEDULE"},
    {.name = "lastsave",
     .handler = run_lastsave,
     .arity = 1,
     .flags = BZS_LOADING | BZS_STALE | BZS_FAST,
     .categories = BZS_AT_ADMIN | BZS_AT_DANGEROUS,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Returns when the last snapshot was written.",
     .tips = "nondeterministic_output"},
    {.name = "save",
     .handler = run_save,
     .is_long = is_member,
     .arity = 1,
     .flags = UPKEEP | BZS_NO_MULTI,
     .traits = BZS_FOR_OWNER,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Writes a snapshot and waits for it.",
     .complexity = "O(N) for N keys"},
    {.name = "shutdown",
     .handler = run_shutdown,
     .arity = -1,
     .flags = BZS_ADMIN | BZS_NOSCRIPT | BZS_LOADING | BZS_STALE | BZS_ALLOW_BUSY | BZS_NO_MULTI,
     .traits = BZS_FOR_OWNER,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Shuts the server down.",
     .complexity = "O(N) for N keys if a snapshot is written, else O(1)",
     .arguments = "?nosave_save(nosave=NOSAVE save=SAVE) ?now=NOW@7.0.0 ?force=FORCE@7.0.0 "
                  "?abort=ABORT@7.0.0",
     .history = "7.0.0 NOW, FORCE and ABORT"},
    {.name = "time",
     .handler = run_time,
     .arity = 1,
     .flags = BZS_LOADING | BZS_STALE | BZS_FAST,
     .traits = BZS_FOLLOWS_SESSION,
     .family = BZS_FAMILY_SERVER,
     .since = "2.6.0",
     .summary = "Returns the current time of the server's clock.",
     .tips = "nondeterministic_output"},
    {.name = NULL},
};
