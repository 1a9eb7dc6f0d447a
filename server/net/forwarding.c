#include "net/forwarding.h"

#include <sys/epoll.h>

#include "net/receive.h"
#include "net/tunnel_follower.h"
#include "net/tunnel_leader.h"
#include "session/shared/shared.h"

enum {
    REVIEW_MS = 1000,     /* How often the links are compared with the Raft status if it does not change. */
    WARNING_MS = 10000,   /* The shortest time between two warnings about links. */
    VACANCY_TIMEOUTS = 3, /* Tunnels last for this many election timeouts while no leader is known. */
    /* The leader drops the clients of a follower that is silent for this many election timeouts. */
    SILENCE_TIMEOUTS = 10,
    SILENCE_MIN_MS = 5000,
    LINKS_MAX = BZS_MEMBERS_MAX * BZS_THREADS_MAX, /* This is one incoming link for each possible loop. */
};

static const char former_leader[] = "it is no longer the leader";

static struct bzs_tunnel_link *link_at(struct bzs_link *place) {
    return BZS_LINK_OWNER(place, struct bzs_tunnel_link, all);
}

/* ---- Incoming links ---- */

void bzs_forwarding_adopt_link(struct bzs_server *server, struct bzs_peer_connection *connection) {
    struct bzs_worker *worker = server->workers[server->forwarding.links_adopted++ % server->worker_count];
    struct bzs_loop *loop = bzs_loop_of(worker);
    struct bzs_tunnel_link *link =
        server->forwarding.links_in < LINKS_MAX
            ? bzs_tunnel_link_create(worker, loop->epoll_fd, bzs_tunnel_leader_receive)
            : NULL;
    if (link == NULL)
        return;
    server->forwarding.links_in++;
    bzs_tunnel_link_adopt(link, connection);
    link->next_arrival = loop->forwarding.arrivals;
    while (!atomic_compare_exchange_weak(&loop->forwarding.arrivals, &link->next_arrival, link))
        continue;
    bzs_loop_wake(worker);
}

const struct bzs_forwarder bzs_loop_forwarder = {
    .open = bzs_tunnel_follower_open, .send = bzs_tunnel_follower_send, .pause = bzs_tunnel_follower_pause};

static void take_arrivals(struct bzs_forwarding_state *forwarding) {
    for (struct bzs_tunnel_link *link = atomic_exchange(&forwarding->arrivals, NULL); link != NULL;
         link = link->next_arrival) {
        bzs_link_append(&forwarding->links, &link->all);
        bzs_tunnel_link_greet(link);
        forwarding->review_ms = 0; /* The review checks the membership before any record is read. */
    }
}

/* ---- Following the Raft status ---- */

static const struct bzs_raft_peer *peer_of(const struct bzs_tunnel_link *link,
                                           const struct bzs_group_view *view) {
    for (unsigned i = 0; i < view->count; i++)
        if (view->peers[i].id != view->id && strcmp(view->peers[i].address, link->connection.address) == 0)
            return &view->peers[i];
    return NULL;
}

static void review_incoming(struct bzs_tunnel_link *link, const struct bzs_group_view *view) {
    const struct bzs_raft_peer *peer = peer_of(link, view);
    int64_t silence_ms = SILENCE_TIMEOUTS * link->context.config->group.election_ms;
    if (peer == NULL)
        bzs_tunnel_link_fail(link, "it is not a member of this group");
    else if (peer->silent_ms > silence_ms && peer->silent_ms > SILENCE_MIN_MS)
        bzs_tunnel_link_fail(link, "it no longer answers the leader");
}

/**
 * Closes an outgoing link if its peer is no longer the leader. An open link gets a grace period first,
 * because after a leadership transfer the old leader closes its tunnels itself, after their last replies.
 */
static void review_outgoing(struct bzs_tunnel_link *link, const struct bzs_group_view *view) {
    const struct bzs_raft_peer *peer = peer_of(link, view);
    int64_t tick_ms = link->worker->tick_ms, election_ms = link->context.config->group.election_ms;
    int64_t retire_ms = tick_ms + (view->leader_id == 0 ? VACANCY_TIMEOUTS * election_ms : election_ms / 2);
    if (peer != NULL && peer->id == view->leader_id)
        link->retire_ms = INT64_MAX;
    else if (link->stage != BZS_TUNNEL_LINK_OPEN || tick_ms >= link->retire_ms)
        bzs_tunnel_link_fail(link, former_leader);
    else if (retire_ms < link->retire_ms)
        link->retire_ms = retire_ms;
}

/** Schedules all tunnels of a link, so that even idle ones tell the leader that this member will stop. */
static void announce_drain(struct bzs_tunnel_link *link) {
    while (!bzs_link_is_alone(&link->tunnels))
        bzs_tunnel_schedule(BZS_LINK_OWNER(link->tunnels.next, struct bzs_tunnel, place));
}

static void review(struct bzs_loop *loop) {
    struct bzs_forwarding_state *forwarding = &loop->forwarding;
    struct bzs_group_view view;
    forwarding->status_changes_seen = loop->worker.server->raft_status_changes;
    forwarding->review_ms = loop->worker.tick_ms + REVIEW_MS;
    bzs_raft_status_view(loop->worker.server->raft_status, &view);
    for (struct bzs_link *place = forwarding->links.next; place != &forwarding->links; place = place->next) {
        struct bzs_tunnel_link *link = link_at(place);
        (link->is_outgoing ? review_outgoing : review_incoming)(link, &view);
        if (link->is_outgoing && loop->worker.server->raft_status->prepares_stop)
            announce_drain(link);
        if (link->retire_ms < forwarding->review_ms)
            forwarding->review_ms = link->retire_ms;
    }
}

/* ---- Failed links ---- */

static void report_failure(struct bzs_loop *loop, const struct bzs_tunnel_link *link) {
    struct bzs_forwarding_state *forwarding = &loop->forwarding;
    bool is_usual = link->failure == former_leader ||
                    (link->stage == BZS_TUNNEL_LINK_OPEN && link->connection.stream.has_ended);
    bool warns = !is_usual && loop->worker.tick_ms >= forwarding->next_warning_ms;
    if (warns)
        forwarding->next_warning_ms = loop->worker.tick_ms + WARNING_MS;
    bzs_say(link->context.messages, warns ? BZS_WARNING : BZS_VERBOSE,
            link->is_outgoing ? "group: cannot forward clients to %s: %s"
                              : "group: ended the forwarding of clients from %s: %s",
            link->connection.address, link->failure);
}

static void remove_link(struct bzs_loop *loop, struct bzs_tunnel_link *link) {
    for (struct bzs_tunnel *tunnel = bzs_tunnel_any(link); tunnel != NULL; tunnel = bzs_tunnel_any(link)) {
        if (link->is_too_old)
            loop->forwarding.old_leaders_term = tunnel->term;
        (link->is_outgoing ? bzs_tunnel_follower_lose : bzs_tunnel_leader_lose)(tunnel);
    }
    if (link->is_outgoing)
        loop->forwarding.next_connect_ms = loop->worker.tick_ms + BZS_FORWARDING_RETRY_MS;
    else
        loop->worker.server->forwarding.links_in--;
    bzs_tunnel_link_destroy(link);
}

/* ---- The steps of an iteration ---- */

bool bzs_forwarding_note_events(struct bzs_loop *loop, const void *source, uint32_t events) {
    const struct bzs_link *links = &loop->forwarding.links;
    for (struct bzs_link *place = links->next; place != links; place = place->next) {
        if (link_at(place) == source) {
            link_at(place)->events = events;
            return true;
        }
    }
    return false;
}

static void serve_tunnels(struct bzs_loop *loop, struct bzs_tunnel_link *link) {
    link->overtaking_bytes = 0;
    while (!bzs_link_is_alone(&link->ready)) {
        struct bzs_tunnel *tunnel = BZS_LINK_OWNER(link->ready.next, struct bzs_tunnel, place);
        bool has_input = !link->is_outgoing && bzs_tunnel_leader_has_input(tunnel);
        bzs_link_append(&link->tunnels, &tunnel->place);
        bzs_receive_event(loop, tunnel->connection, has_input ? EPOLLIN : EPOLLOUT);
    }
}

void bzs_forwarding_serve(struct bzs_loop *loop) {
    struct bzs_forwarding_state *forwarding = &loop->forwarding;
    if (atomic_load_explicit(&forwarding->arrivals, memory_order_relaxed) != NULL)
        take_arrivals(forwarding);
    if (bzs_link_is_alone(&forwarding->links))
        return;
    if (loop->worker.tick_ms >= forwarding->review_ms ||
        loop->worker.server->raft_status_changes != forwarding->status_changes_seen)
        review(loop);
    struct bzs_link *next;
    for (struct bzs_link *place = forwarding->links.next; place != &forwarding->links; place = next) {
        struct bzs_tunnel_link *link = link_at(place);
        bzs_tunnel_link_serve(link);
        if (link->failure == NULL && !bzs_tunnel_link_is_congested(link))
            serve_tunnels(loop, link);
        next = place->next;
        if (link->failure != NULL) {
            report_failure(loop, link);
            remove_link(loop, link);
        }
    }
}

void bzs_forwarding_flush(struct bzs_loop *loop) {
    const struct bzs_link *links = &loop->forwarding.links;
    for (struct bzs_link *place = links->next; place != links; place = place->next) {
        struct bzs_tunnel_link *link = link_at(place);
        if (link->commands > 0)
            loop->worker.server->forwarding.commands += link->commands;
        link->commands = 0;
        bzs_tunnel_link_flush(link);
    }
}

int64_t bzs_forwarding_due_ms(const struct bzs_loop *loop) {
    const struct bzs_link *links = &loop->forwarding.links;
    int64_t due_ms = bzs_link_is_alone(links) ? INT64_MAX : loop->forwarding.review_ms;
    for (struct bzs_link *place = links->next; place != links; place = place->next) {
        const struct bzs_tunnel_link *link = link_at(place);
        if (link->failure != NULL ||
            (!bzs_link_is_alone(&link->ready) && !bzs_tunnel_link_is_congested(link)))
            return 0;
        due_ms = link->due_ms < due_ms ? link->due_ms : due_ms;
    }
    return due_ms;
}

void bzs_forwarding_close(struct bzs_loop *loop) {
    take_arrivals(&loop->forwarding);
    while (!bzs_link_is_alone(&loop->forwarding.links))
        remove_link(loop, link_at(loop->forwarding.links.next));
}
