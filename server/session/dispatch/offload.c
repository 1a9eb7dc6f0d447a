#include "session/dispatch/offload.h"

#include "blocking/wake.h"
#include "session/proxy_session.h"
#include "session/suspend.h"
#include "sharding/router.h"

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
        bzs_proxy_session_run(background);
    if (!bzs_job_pool_is_stopping(&server->jobs, BZS_JOB_COMMAND))
        bzs_wake_after_command(server, queued->command, queued->argv, queued->argc);
    bzs_router_return_ticket(server->cluster, background->ticket);
    bzs_background_complete(background);
}

bool bzs_offload_if_long(struct bzs_call *call) {
    return bzs_call_may_suspend(call) && call->command->is_long(call) && bzs_offload(call);
}

bool bzs_offload(struct bzs_call *call) {
    struct bzs_background *background = bzs_background_create(call);
    if (background == NULL)
        return false;
    background->job.run = run;
    uint64_t ticket = background->ticket = bzs_router_take_ticket(call->server->cluster, call->command);
    if (bzs_session_submit_background(call, background, BZS_JOB_COMMAND))
        return true;
    bzs_router_return_ticket(call->server->cluster, ticket);
    return false;
}
