#include "session/dispatch/offload.h"

#include "blocking/wake.h"
#include "catalog/key_search.h"
#include "session/dispatch/scope.h"
#include "session/proxy_session.h"
#include "session/shared/large_change.h"
#include "session/suspend.h"
#include "sharding/router.h"

static void run_handler(struct bzs_call *call) {
    const char *error = bzs_proxy_session_check_leadership(call->session);
    if (error != NULL) {
        bzs_reply_error(call->reply, "%s", error);
        return;
    }
    struct bzs_scope scope;
    bzs_scope_of_call(&scope, call);
    struct bzs_large_change change = {.server = call->server, .keys = scope.keys, .key_count = scope.count};
    bzs_large_change_begin(&change);
    call->command->handler(call);
    bzs_large_change_end(&change);
    bzs_scope_deinit(&scope);
}

/** Counts the end of an offloaded write. After the last one it wakes the workers, for CLIENT PAUSE. */
static void end_write(struct bzs_server *server) {
    if (--server->offloaded_writes == 0 && server->hub.pause_until_ms != 0)
        for (unsigned i = 0; i < server->worker_count; i++)
            bzs_worker_notify(server->workers[i], BZS_WORKER_WAITS);
}

/**
 * Runs an offloaded command in the job pool. A read is skipped if its session has ended or the pool is
 * stopping, because its reply would not be sent. Writes and administrative commands always run.
 */
static void run(struct bzs_job *job) {
    struct bzs_background *background = BZS_LINK_OWNER(job, struct bzs_background, job);
    struct bzs_server *server = background->worker->server;
    const struct bzs_queued *queued = background->queued;
    if ((queued->command->flags & (BZS_WRITE | BZS_ADMIN)) != 0 ||
        (background->session != NULL && !bzs_job_pool_is_stopping(&server->jobs, BZS_JOB_COMMAND)))
        bzs_proxy_session_run(
            background, (queued->command->flags & BZS_WRITE) != 0 ? run_handler : queued->command->handler);
    if (!bzs_job_pool_is_stopping(&server->jobs, BZS_JOB_COMMAND))
        bzs_wake_after_command(server, queued->command, queued->argv, queued->argc);
    if ((queued->command->flags & BZS_WRITE) != 0)
        end_write(server);
    bzs_router_return_ticket(server->cluster, background->ticket);
    bzs_background_complete(background);
}

bool bzs_offload_if_long(struct bzs_call *call) {
    return bzs_call_may_suspend(call) && call->command->is_long(call) && bzs_offload(call);
}

bool bzs_offload(struct bzs_call *call) {
    enum { ORPHANS_MAX = 16 };
    struct bzs_server *server = call->server;
    const bool writes = (call->command->flags & BZS_WRITE) != 0;
    /* An offloaded write still runs after its client has disconnected. Once such writes pile up, new ones run
     * on the worker, which slows their senders down. */
    if (writes && server->offloaded_writes >= server->client_count + ORPHANS_MAX)
        return false;
    struct bzs_background *background = bzs_background_create(call);
    if (background == NULL)
        return false;
    background->job.run = run;
    uint64_t ticket = background->ticket = bzs_router_take_ticket(server->cluster, call->command);
    server->offloaded_writes += writes;
    if (bzs_session_submit_background(call, background, BZS_JOB_COMMAND))
        return true;
    if (writes)
        end_write(server);
    bzs_router_return_ticket(server->cluster, ticket);
    return false;
}

static bool has_large_arguments(const struct bzs_call *call) {
    size_t size = 0;
    for (size_t i = 1; i < call->argc; i++)
        size += call->argv[i].size;
    return size >= BLITZDB_LARGE_CHANGE_BYTES;
}

static bool is_large_write(const struct bzs_call *call) {
    const struct bzs_command *command = call->command;
    return bzs_command_may_write(command) &&
           (has_large_arguments(call) ||
            ((command->traits & BZS_LOGS_RESULT) != 0 && command->is_long(call)));
}

/** Offloads a write with large arguments or a large result. Returns true if it did. */
static bool offload_large_write(struct bzs_call *call) {
    const struct bzs_command *command = call->command;
    if (!is_large_write(call) || !bzs_call_may_suspend(call))
        return false;
    if ((command->traits & BZS_STORES_VALUE) != 0)
        return bzs_offload(call);
    const bool is_repeatable =
        (command->traits & BZS_RUNS_SCRIPT) != 0 ||
        (bzs_keys_are_declared(command) && (command->flags & (BZS_BLOCKING | BZS_NOSCRIPT)) == 0);
    return is_repeatable && bzs_execution_offload(call);
}

void bzs_offload_or_run_in_mode(struct bzs_call *call) {
    if (call->server->group == NULL || !offload_large_write(call))
        bzs_offload_or_run(call);
}
