#include "session/dispatch/stand_in.h"

#include "pubsub/broadcast.h"
#include "session/shared/publish_queue.h"
#include "session/shared/shared.h"

struct bzs_errand *bzs_stand_in_prepare(const struct bzs_call *call) {
    struct bzs_session *session = call->session;
    struct bzs_errand *errand = bzs_errand_create(session->worker, call->command, call->argv, call->argc);
    if (errand == NULL)
        return NULL;
    errand->session = session;
    errand->session_id = session->id;
    errand->since_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    errand->leader_epoch = session->worker->role_epoch.leads ? session->worker->role_epoch.number : 0;
    errand->caller = bzs_user_hold(session->user);
    errand->db = call->db;
    errand->keyspace = session->keyspace;
    errand->reply.protocol = call->reply->protocol;
    errand->behind.protocol = call->reply->protocol;
    return errand;
}

bool bzs_stand_in_hand_over(struct bzs_errand *errand, struct bzs_job_pool *side, unsigned worker_count) {
    struct bzs_session *session = errand->session;
    if (!bzs_job_pool_submit(side, &errand->job, worker_count)) {
        bzs_errand_destroy(errand);
        return false;
    }
    session->errand = errand;
    session->wait = BZS_WAIT_FOR_ERRAND;
    return true;
}

void bzs_stand_in_run_with(struct bzs_errand *errand, bzs_handler handler) {
    struct bzs_worker worker = {.server = errand->worker->server, .owner = &bzs_worker_owner_none};
    struct bzs_session session = {.worker = &worker,
                                  .reply = &errand->reply,
                                  .address = BZS_NO_ADDRESS,
                                  .id = errand->session_id,
                                  .user = errand->caller,
                                  .fd = -1,
                                  .multi_commands = -1,
                                  .command = errand->queued->command,
                                  .db = errand->db,
                                  .errand = errand,
                                  .keyspace = errand->keyspace,
                                  .protocol = (uint8_t)errand->reply.protocol};
    struct bzs_call call = {.server = worker.server,
                            .session = &session,
                            .command = errand->queued->command,
                            .db = errand->db,
                            .argc = errand->queued->argc,
                            .argv = errand->queued->argv,
                            .reply = &errand->reply};
    int64_t begin_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    bzs_worker_read_clocks(&worker);
    session.created_ms = worker.tick_ms;
    atomic_init(&session.last_ms, worker.tick_ms);
    errand->log_begin = bzs_server_log_position(worker.server);
    uint64_t role_epoch = bzs_publish_queue_set_epoch(errand->leader_epoch);
    bzs_broadcast_begin();
    handler(&call);
    bzs_broadcast_end(&worker.server->hub);
    bzs_publish_queue_assign_position(worker.server);
    bzs_publish_queue_set_epoch(role_epoch);
    errand->taken_ns += bzs_clock_ns(CLOCK_MONOTONIC) - begin_ns;
    errand->hits = worker.counters.hits;
    errand->misses = worker.counters.misses;
}
