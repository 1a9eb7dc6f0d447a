#include "session/shared/sentinel.h"

#include <endian.h>
#include <stdio.h>
#include <string.h>

#include "pubsub/pubsub.h"
#include "raft/group/group.h"
#include "sharding/directory.h"

/* ---- The leader ---- */

static const char *leader_address(const struct bzs_group_view *view) {
    for (unsigned i = 0; i < view->count; i++)
        if (view->peers[i].id == view->leader_id)
            return view->peers[i].address;
    return NULL;
}

static void publish_switch(struct bzs_server *server, const char *from, const char *to, bool speaks_tls) {
    struct bzs_endpoint old_master, new_master;
    char payload[BZS_SENTINEL_NAME_MAX + 2 * BZS_MEMBER_ADDRESS_SIZE];
    bzs_directory_endpoint(server->directory, from, speaks_tls, &old_master);
    bzs_directory_endpoint(server->directory, to, speaks_tls, &new_master);
    snprintf(payload, sizeof(payload), "%s %s %d %s %d", server->config->sentinel.master_name,
             old_master.host, old_master.port, new_master.host, new_master.port);
    bzs_publish_sentinel_event(&server->hub, bzs_slice_of("+switch-master"), bzs_slice_of(payload),
                               speaks_tls);
}

/**
 * Records the leader and publishes a change. The first leader after the start is published too, as a switch
 * from itself to itself, because a subscriber that has reconnected may have missed a change.
 */
static void set_leader(struct bzs_server *server, uint64_t id, const char *address) {
    struct bzs_sentinel_master *master = &server->sentinel.master;
    const char *previous = master->id != 0 ? master->address : address;
    if (strcmp(master->address, address) != 0) {
        publish_switch(server, previous, address, false);
        publish_switch(server, previous, address, true);
    }
    master->id = id;
    snprintf(master->address, sizeof(master->address), "%s", address);
}

void bzs_sentinel_follow_status(struct bzs_server *server) {
    struct bzs_sentinel_master *master = &server->sentinel.master;
    struct bzs_group_view view;
    pthread_mutex_lock(&server->sentinel.mutex);
    bzs_raft_status_view(server->raft_status, &view);
    const char *address = leader_address(&view);
    /* A leader that is transferring leadership counts as down, so that it gets no new clients. */
    bool is_up =
        address != NULL && (view.leader_id != view.id || server->raft_status->role == BZS_ROLE_LEADER);
    if (is_up != master->is_up || (is_up && view.leader_id != master->id)) {
        master->since_ms = bzs_clock_ms(CLOCK_MONOTONIC);
        master->doubted_until_ms = 0;
        if (master->is_up && master->id == view.id)
            master->deposed_ms = master->since_ms;
    }
    master->is_up = is_up;
    if (is_up)
        set_leader(server, view.leader_id, address);
    pthread_mutex_unlock(&server->sentinel.mutex);
}

void bzs_sentinel_note_lost_link(struct bzs_server *server, const char *address) {
    struct bzs_sentinel_master *master = &server->sentinel.master;
    pthread_mutex_lock(&server->sentinel.mutex);
    if (strcmp(master->address, address) == 0)
        master->doubted_until_ms = bzs_clock_ms(CLOCK_MONOTONIC) + server->config->group.election_ms;
    pthread_mutex_unlock(&server->sentinel.mutex);
}

void bzs_sentinel_note_backlog(struct bzs_server *server) {
    pthread_mutex_lock(&server->sentinel.mutex);
    server->sentinel.master.deposed_ms = bzs_clock_ms(CLOCK_MONOTONIC); /* It may have been the leader. */
    pthread_mutex_unlock(&server->sentinel.mutex);
}

void bzs_sentinel_master(struct bzs_server *server, struct bzs_sentinel_master *master_out) {
    pthread_mutex_lock(&server->sentinel.mutex);
    *master_out = server->sentinel.master;
    pthread_mutex_unlock(&server->sentinel.mutex);
}

bool bzs_sentinel_is_leader_overdue(struct bzs_server *server) {
    enum { OVERDUE_TIMEOUTS = 3 };
    struct bzs_sentinel_master master;
    bzs_sentinel_follow_status(server); /* The caller can see a new role before the notification. */
    bzs_sentinel_master(server, &master);
    const int64_t due_ms = master.since_ms + OVERDUE_TIMEOUTS * server->config->group.election_ms;
    return !master.is_up && bzs_clock_ms(CLOCK_MONOTONIC) >= due_ms;
}

bool bzs_sentinel_may_have_misled(struct bzs_server *server, int64_t connected_ms) {
    struct bzs_sentinel_master master;
    if (server->config->sentinel.port == 0)
        return false;
    bzs_sentinel_follow_status(server); /* A worker can see a new role before the notification. */
    bzs_sentinel_master(server, &master);
    /* The other members learn of a change within an election timeout. */
    return master.deposed_ms != 0 && connected_ms < master.deposed_ms + server->config->group.election_ms;
}

/* ---- Failover. The request is the leader's term (8 bytes, little endian). ---- */

/** The transfer waits for the Raft thread. That thread receives the request, so a job runs the transfer. */
static void run_failover_job(struct bzs_job *job) {
    struct bzs_server *server = BZS_LINK_OWNER(job, struct bzs_server, sentinel.failover_job);
    struct bzs_group_view view;
    bzs_raft_status_view(server->raft_status, &view);
    if (view.term == server->sentinel.failover_term && view.leader_id == view.id) {
        const char *failure = bzs_group_admin_request(server->group, BZS_ADMIN_TRANSFER, "");
        if (failure != NULL)
            bzs_say(server->messages, BZS_WARNING, "SENTINEL FAILOVER has failed: %s", failure);
    }
    server->sentinel.failover_term = 0;
}

void bzs_sentinel_receive_failover(struct bzs_server *server, struct bzs_slice message) {
    uint64_t term, none = 0;
    if (message.size < sizeof(term))
        return;
    memcpy(&term, message.data, sizeof(term));
    if (term != 0 && atomic_compare_exchange_strong(&server->sentinel.failover_term, &none, le64toh(term)) &&
        !bzs_job_pool_submit(&server->jobs, BZS_JOB_COMMAND, &server->sentinel.failover_job))
        server->sentinel.failover_term = 0;
}

void bzs_sentinel_request_failover(struct bzs_server *server, const struct bzs_group_view *view) {
    const uint64_t term = htole64(view->term);
    const struct bzs_slice message = {(const char *)&term, sizeof(term)};
    const char *address = leader_address(view);
    if (view->leader_id == view->id)
        bzs_sentinel_receive_failover(server, message);
    else if (address != NULL)
        bzs_group_send_bus(server->group, address, BZS_BUS_FAILOVER, message);
}

void bzs_sentinel_init(struct bzs_sentinel *sentinel) {
    pthread_mutex_init(&sentinel->mutex, NULL);
    sentinel->master = (struct bzs_sentinel_master){.since_ms = bzs_clock_ms(CLOCK_MONOTONIC)};
    sentinel->failover_job = (struct bzs_job){.run = run_failover_job};
}

void bzs_sentinel_deinit(struct bzs_sentinel *sentinel) {
    pthread_mutex_destroy(&sentinel->mutex);
}
