#include "session/dispatch/write_stop.h"

#include "session/dispatch/transaction.h"

static const char reason[] =
    "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. "
    "Commands that may modify the data set are disabled, because this instance is configured to report "
    "errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the "
    "Redis logs for details about the RDB error.";

bool bzs_write_stop_is_on(const struct bzs_server *server) {
    struct bzs_save_point points[BZS_SAVE_POINTS_MAX];
    return atomic_load_explicit(&server->keeper.has_failed, memory_order_relaxed) &&
           server->config->stops_writes && !server->logs_writes &&
           bzs_config_save_points(server->config, points) > 0;
}

bool bzs_write_stop_refuses_change(struct bzs_call *call) {
    bool is_refused = call->server->is_embedded && call->server->is_read_only;
    if (is_refused)
        bzs_reply_error(call->reply, "READONLY The host program serves its database as read-only.");
    return is_refused;
}

static bool host_refuses(struct bzs_call *call) {
    const struct bzs_command *command = call->command;
    bool changes = (command->flags & BZS_WRITE) != 0 || (command->traits & BZS_ADMINISTERS) != 0;
    if ((command->traits & BZS_FOR_OWNER) == 0)
        return changes && bzs_write_stop_refuses_change(call);
    bzs_reply_error(
        call->reply,
        "ERR '%s' is refused: the process and its files belong to the program that hosts this server",
        command->name);
    return true;
}

bool bzs_write_stop_refuses_now(struct bzs_call *call) {
    if (call->server->is_embedded && host_refuses(call))
        return true;
    if (call->server->is_read_only) { /* a transaction never gets as far as EXEC */
        bool writes = (call->command->flags & BZS_WRITE) != 0;
        if (writes)
            bzs_reply_error(
                call->reply,
                "READONLY The database was opened to read only; blitzdb-cli --write lets it be changed.");
        return writes;
    }
    if (!bzs_write_stop_is_on(call->server))
        return false;
    unsigned flags = call->command->flags;
    if ((call->command->traits & BZS_RUNS_QUEUE) != 0 && bzs_multi_is_open(call->session->multi))
        flags = call->session->multi->flags;
    /* PING as well, as in Redis: so that who looks after the server finds out. */
    if ((flags & BZS_WRITE) == 0 && (call->command->traits & BZS_STOPS_WITH_WRITES) == 0)
        return false;
    bzs_transaction_refuse(call, "%s", reason);
    return true;
}
