#include "net/tunnel_link.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

/* The struct tcp_info of glibc lacks the newer fields, while musl comes without the kernel's headers. */
#ifdef __GLIBC__
#include <linux/tcp.h>
#else
#include <netinet/tcp.h>
#endif

#include "base/byte_order.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

enum {
    STAGE_MIN_MS = 2000, /* The least time allowed for a lookup, for connecting or for the handshake. */
    /*
     * The link fails if the leader accepts no bytes for this long. A dead leader is noticed much sooner,
     * through the Raft status.
     */
    STALL_MS = 30000,
    /* Data stops long before this limit, so only a member that never reads makes its link reach it. */
    OUTPUT_MAX = 64 << 20,
};

_Static_assert(BZS_TUNNEL_HEAD_SIZE + BZS_TUNNEL_STATE_MAX <= BZS_FRAME_CONTENT_MAX, "a state fits a frame");

/** Opens a link after its handshake, from which the kernel knows the round-trip time. */
static void open_link(struct bzs_tunnel_link *link) {
    struct tcp_info info = {0};
    socklen_t size = sizeof(info);
    (void)getsockopt(link->connection.stream.fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    link->round_trip_ms = info.tcpi_min_rtt != UINT32_MAX ? info.tcpi_min_rtt / 1000 : 0;
    link->stage = BZS_TUNNEL_LINK_OPEN;
    link->due_ms = INT64_MAX;
}

/* ---- Receiving ---- */

static bool receive_records(struct bzs_tunnel_link *link, struct bzs_slice rest) {
    while (rest.size >= BZS_TUNNEL_HEAD_SIZE) {
        const uint8_t *head = (const uint8_t *)rest.data;
        size_t size = (size_t)head[9] | (size_t)head[10] << 8;
        const struct bzs_tunnel_record record = {
            head[0], bzs_load_u64(head + 1), {rest.data + BZS_TUNNEL_HEAD_SIZE, size}};
        if (size > rest.size - BZS_TUNNEL_HEAD_SIZE || !link->receive(link, &record))
            return false;
        rest = (struct bzs_slice){record.payload.data + size, rest.size - BZS_TUNNEL_HEAD_SIZE - size};
    }
    return rest.size == 0;
}

static void receive_frame(void *user, const char *from, uint8_t kind, struct bzs_slice content) {
    struct bzs_tunnel_link *link = user;
    (void)from;
    if (link->failure != NULL)
        return;
    if (link->stage != BZS_TUNNEL_LINK_OPEN) {
        open_link(link);
        while (!bzs_link_is_alone(&link->tunnels))
            bzs_link_append(&link->ready, link->tunnels.next);
    }
    if (kind != BZS_SEND_TUNNEL || !receive_records(link, content))
        bzs_tunnel_link_fail(link, "it has sent an invalid record");
}

/* ---- Sending ---- */

static void await(struct bzs_tunnel_link *link, uint16_t interest) {
    struct bzs_stream *stream = &link->connection.stream;
    struct epoll_event event = {interest, {link}};
    int operation = stream->interest == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
    if (stream->fd >= 0 &&
        (interest == stream->interest || epoll_ctl(link->epoll_fd, operation, stream->fd, &event) == 0))
        stream->interest = interest;
    else
        bzs_tunnel_link_fail(link, strerror(errno));
}

/** Turns the staged records into a frame. After a failure they are dropped, so that no stream has a gap. */
static void seal(struct bzs_tunnel_link *link) {
    const struct bzs_wire_frame frame = {BZS_SEND_TUNNEL, false, {link->staged, link->staged_size}};
    link->staged_size = 0;
    if (bzs_input_size(&link->connection.output) > OUTPUT_MAX)
        bzs_tunnel_link_fail(link, "it does not read");
    if (link->failure == NULL && !bzs_wire_encode(&link->connection.wire, &frame, &link->connection.output))
        bzs_tunnel_link_fail(link, "out of memory");
}

void bzs_tunnel_link_put(struct bzs_tunnel_link *link, enum bzs_tunnel_record_type type, uint64_t id,
                         struct bzs_slice payload) {
    assert(link->stage == BZS_TUNNEL_LINK_OPEN);
    do {
        size_t least = type == BZS_TUNNEL_DATA ? 1 : payload.size;
        if (link->staged_size + BZS_TUNNEL_HEAD_SIZE + least > sizeof(link->staged))
            seal(link);
        size_t room = sizeof(link->staged) - link->staged_size - BZS_TUNNEL_HEAD_SIZE;
        size_t size = payload.size < room ? payload.size : room;
        uint8_t *head = (uint8_t *)link->staged + link->staged_size;
        head[0] = (uint8_t)type;
        bzs_put_u64(head + 1, id);
        head[9] = (uint8_t)(size & 0xFF);
        head[10] = (uint8_t)(size >> 8);
        memcpy(head + BZS_TUNNEL_HEAD_SIZE, payload.data, size);
        link->staged_size += BZS_TUNNEL_HEAD_SIZE + size;
        payload = (struct bzs_slice){payload.data + size, payload.size - size};
    } while (payload.size > 0);
}

void bzs_tunnel_link_flush(struct bzs_tunnel_link *link) {
    struct bzs_send_queue no_messages = {0};
    if (link->staged_size > 0)
        seal(link);
    if (link->failure != NULL || link->stage < BZS_TUNNEL_LINK_SHAKING_HANDS)
        return;
    bzs_tunnel_link_fail(link, bzs_peer_connection_send(&link->connection, &no_messages));
    await(link,
          bzs_peer_connection_has_output(&link->connection, &no_messages) ? EPOLLIN | EPOLLOUT : EPOLLIN);
}

/* ---- Connecting ---- */

static void enter(struct bzs_tunnel_link *link, enum bzs_tunnel_link_stage stage) {
    int64_t duration_ms = 4 * link->context.config->group.election_ms;
    link->stage = stage;
    link->due_ms = link->worker->tick_ms + (duration_ms > STAGE_MIN_MS ? duration_ms : STAGE_MIN_MS);
}

/** Connects to the next target. `failure` is the errno of the previous attempt, or 0. */
static void dial(struct bzs_tunnel_link *link, int failure) {
    bzs_peer_connection_end(&link->connection);
    while (link->tried < link->targets.count) {
        link->connection.stream.fd =
            bzs_dial(&link->targets.each[link->tried++], link->context.config->bind_source, STALL_MS);
        if (link->connection.stream.fd >= 0) {
            enter(link, BZS_TUNNEL_LINK_CONNECTING);
            await(link, EPOLLOUT);
            return;
        }
        failure = errno;
    }
    bzs_tunnel_link_fail(link, failure != 0 ? strerror(failure) : "its host name cannot be resolved");
}

void bzs_tunnel_link_connect(struct bzs_tunnel_link *link, const char *address) {
    struct bzs_member_address parts;
    char text[BZS_ADDRESS_TEXT_SIZE];
    link->is_outgoing = link->connection.carries_tunnels = true;
    snprintf(link->connection.address, sizeof(link->connection.address), "%s", address);
    bzs_tunnel_link_fail(link, bzs_group_complete_address(&link->context.config->group, address, text));
    if (link->failure != NULL)
        return;
    (void)bzs_member_address_parse(text, &parts);
    enter(link, BZS_TUNNEL_LINK_RESOLVING);
    link->connection.stream.fd = bzs_dial_resolve(&parts);
    await(link, EPOLLIN);
}

static void finish_resolving(struct bzs_tunnel_link *link) {
    if (read(link->connection.stream.fd, &link->targets, sizeof(link->targets)) != sizeof(link->targets))
        link->targets.count = 0;
    dial(link, 0);
}

static void finish_dialing(struct bzs_tunnel_link *link) {
    int failure = bzs_dial_result(link->connection.stream.fd);
    if (failure != 0) {
        dial(link, failure);
        return;
    }
    enter(link, BZS_TUNNEL_LINK_SHAKING_HANDS);
    bzs_tunnel_link_fail(link, bzs_peer_connection_begin(&link->connection, &link->context, true));
}

static void receive(struct bzs_tunnel_link *link) {
    bzs_tunnel_link_fail(link, bzs_peer_connection_receive(&link->connection));
    if (link->stage != BZS_TUNNEL_LINK_SHAKING_HANDS || !link->connection.is_open)
        return;
    link->stage = BZS_TUNNEL_LINK_AWAITING_LOOP;
    link->is_too_old = !link->connection.wire.peer_has_tunnels;
    if (link->is_too_old)
        bzs_tunnel_link_fail(link, "its version of BlitzDB accepts no forwarded clients");
    seal(link);
}

void bzs_tunnel_link_serve(struct bzs_tunnel_link *link) {
    uint32_t events = link->events;
    link->events = 0;
    if (link->failure != NULL)
        return;
    if (events != 0 && link->stage == BZS_TUNNEL_LINK_RESOLVING)
        finish_resolving(link);
    else if (events != 0 && link->stage == BZS_TUNNEL_LINK_CONNECTING)
        finish_dialing(link);
    else if (events != 0 && events != EPOLLOUT)
        receive(link);
    if (link->worker->tick_ms >= link->due_ms && link->stage == BZS_TUNNEL_LINK_CONNECTING)
        dial(link, ETIMEDOUT);
    else if (link->worker->tick_ms >= link->due_ms)
        bzs_tunnel_link_fail(link, "it timed out");
}

/* ---- The life of a link ---- */

struct bzs_tunnel_link *bzs_tunnel_link_create(struct bzs_worker *worker, int epoll_fd,
                                               bzs_tunnel_receiver *receiver) {
    struct bzs_server *server = worker->server;
    struct bzs_tunnel_link *link = calloc(1, sizeof(*link));
    if (link == NULL)
        return NULL;
    link->worker = worker;
    link->receive = receiver;
    link->epoll_fd = epoll_fd;
    link->due_ms = link->retire_ms = INT64_MAX;
    link->context = (struct bzs_peer_context){.config = server->config,
                                              .messages = server->messages,
                                              .tls = &server->tls,
                                              .receive = receive_frame,
                                              .user = link};
    link->connection.stream = (struct bzs_stream){.transport = &bzs_transport_plain, .fd = -1};
    bzs_link_init(&link->all);
    bzs_link_init(&link->tunnels);
    bzs_link_init(&link->ready);
    return link;
}

void bzs_tunnel_link_adopt(struct bzs_tunnel_link *link, struct bzs_peer_connection *connection) {
    link->connection = *connection;
    link->connection.context = &link->context;
    link->connection.stream.interest = 0;
    open_link(link);
    *connection = (struct bzs_peer_connection){.stream = {.transport = &bzs_transport_plain, .fd = -1}};
}

void bzs_tunnel_link_greet(struct bzs_tunnel_link *link) {
    seal(link);
}

void bzs_tunnel_link_destroy(struct bzs_tunnel_link *link) {
    assert(link->by_id.count == 0);
    bzs_link_remove(&link->all);
    bzs_peer_connection_end(&link->connection);
    bzs_map_deinit(&link->by_id);
    free(link);
}
