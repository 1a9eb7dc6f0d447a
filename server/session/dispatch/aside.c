#include "session/dispatch/aside.h"

#include "session/dispatch/serving.h"
#include "session/dispatch/stand_in.h"
#include "sharding/gate.h"

/** Once the side threads stop, no worker is left who would answer. A change is done all the same. */
static void run(struct bzs_job *job) {
    struct bzs_errand *errand = BZS_LINK_OWNER(job, struct bzs_errand, job);
    struct bzs_server *server = errand->worker->server;
    const struct bzs_queued *queued = errand->queued;
    if ((queued->command->flags & (BZS_WRITE | BZS_ADMIN)) != 0 ||
        (errand->session != NULL && !server->side.stopping))
        bzs_stand_in_run(errand);
    if (!server->side.stopping)
        bzs_serving_follow(server, queued->command, queued->argv, queued->argc);
    bzs_gate_return_ticket(server->cluster, errand->ticket);
    bzs_errand_send_back(errand);
}

bool bzs_aside_takes(struct bzs_call *call) {
    return bzs_stand_in_is_possible(call) && call->command->is_long(call) && bzs_aside_hand_over(call);
}

bool bzs_aside_hand_over(struct bzs_call *call) {
    struct bzs_errand *errand = bzs_stand_in_prepare(call);
    if (errand == NULL)
        return false;
    errand->job.run = run;
    uint64_t ticket = errand->ticket = bzs_gate_take_ticket(call->server->cluster, call->command);
    if (bzs_stand_in_hand_over(errand, &call->server->side, call->server->worker_count))
        return true;
    bzs_gate_return_ticket(call->server->cluster, ticket);
    return false;
}
