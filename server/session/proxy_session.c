#include "session/proxy_session.h"

#include "pubsub/broadcast.h"
#include "session/shared/deferred.h"
#include "session/shared/shared.h"

void bzs_proxy_session_run(struct bzs_background *background, bzs_handler handler) {
    struct bzs_worker worker = {.server = background->worker->server, .owner = &bzs_worker_owner_none};
    struct bzs_session session = {.worker = &worker,
                                  .reply = &background->reply,
                                  .address = background->address,
                                  .id = background->session_id,
                                  .user = background->caller,
                                  .fd = -1,
                                  .speaks_tls = background->speaks_tls,
                                  .multi_commands = -1,
                                  .command = background->queued->command,
                                  .db = background->db,
                                  .background = background,
                                  .keyspace = background->keyspace,
                                  .protocol = (uint8_t)background->reply.protocol};
    struct bzs_call call = {.server = worker.server,
                            .session = &session,
                            .command = background->queued->command,
                            .db = background->db,
                            .argc = background->queued->argc,
                            .argv = background->queued->argv,
                            .reply = &background->reply};
    int64_t begin_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    bzs_worker_read_clocks(&worker);
    session.created_ms = worker.tick_ms;
    atomic_init(&session.last_ms, worker.tick_ms);
    background->log_begin = bzs_server_log_position(worker.server);
    uint64_t role_epoch = bzs_deferred_set_epoch(background->leader_epoch);
    bzs_broadcast_begin();
    handler(&call);
    bzs_broadcast_end(&worker.server->hub);
    bzs_deferred_assign_position(worker.server);
    bzs_deferred_set_epoch(role_epoch);
    background->taken_ns += bzs_clock_ns(CLOCK_MONOTONIC) - begin_ns;
    background->wrote |= session.wrote;
    background->hits = worker.counters.hits;
    background->misses = worker.counters.misses;
}

const char *bzs_proxy_session_check_leadership(const struct bzs_session *session) {
    const uint64_t leader_epoch = session->background->leader_epoch;
    return leader_epoch != 0 && leader_epoch != session->worker->server->raft_status->role_epoch
               ? "ERR The leader has stepped down; the command has changed nothing"
               : NULL;
}
