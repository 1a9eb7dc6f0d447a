#include "raft/group/links.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "raft/group/dial.h"
#include "transport/listener.h"

enum {
    RECONNECT_MS = 50,          /* The pause between two connection attempts. */
    RESOLVE_INTERVAL_MS = 1000, /* The shortest time between two lookups of a host name. */
    /*
     * The minimum timeout for a handshake or a TCP acknowledgement. The timeout for connecting is a quarter
     * of that timeout.
     */
    TIMEOUT_MIN_MS = 2000,
    /*
     * An idle link is closed after this time. The accepting side waits twice as long, so it never cuts off a
     * message.
     */
    IDLE_MS = 60000,
    /* The shortest time between two warnings about incoming connections or lost messages. */
    WARNING_MS = 5000,
    UNAUTHENTICATED_MAX = 32,
    ACCEPTS_MAX = 8,
    EVENTS_MAX = 64,
};

enum purpose { RAFT_OUT, PING_OUT, BUS_OUT, INBOUND };
enum stage { UNUSED, RESOLVING, CONNECTING, CONNECTED, BACKING_OFF };

struct link {
    struct link *next;
    enum purpose purpose;
    enum stage stage;
    int64_t due_ms; /**< When the current stage times out. */
    struct bzs_peer_connection connection;

    /* Only outgoing links use these fields. */
    struct bzs_send_queue queue;
    struct bzs_targets targets;
    unsigned tried; /**< The number of targets tried in this attempt. */
    int64_t resolve_ms;
    /** The error that was logged last, so that it is not repeated. Only the pointer is compared. */
    const char *last_error;
};

struct bzs_links {
    struct bzs_peer_context context;
    struct bzs_listener listener;
    int epoll_fd, wake_fd, io_timeout_ms;
    struct link *newest;
    int64_t now_ms, due_ms, warning_ms;
    bool has_new_bus_messages;
    int event_count;
    struct epoll_event events[EVENTS_MAX];
};

/* ---- One link ---- */

static void enter(struct bzs_links *links, struct link *link, enum stage stage, int duration_ms) {
    link->stage = stage;
    link->due_ms = links->now_ms + duration_ms;
    if (link->due_ms < links->due_ms)
        links->due_ms = link->due_ms;
}

static struct link *add_link(struct bzs_links *links, enum purpose purpose) {
    struct link *link = malloc(sizeof(*link));
    if (link == NULL)
        return NULL;
    *link = (struct link){.next = links->newest,
                          .purpose = purpose,
                          .connection.stream = {.transport = &bzs_transport_plain, .fd = -1}};
    links->newest = link;
    return link;
}

/** Returns the log level for a problem: warning at most once per WARNING_MS, and otherwise verbose. */
static enum bzs_message_level choose_level(struct bzs_links *links) {
    if (links->now_ms < links->warning_ms)
        return BZS_VERBOSE;
    links->warning_ms = links->now_ms + WARNING_MS;
    return BZS_WARNING;
}

static void report_error(struct bzs_links *links, struct link *link, const char *why) {
    char caller[BZS_ADDRESS_TEXT_SIZE];
    if (link->purpose == PING_OUT) /* The Raft link to the same member reports the same errors. */
        return;
    if (link->purpose == INBOUND && !link->connection.stream.has_ended) {
        bzs_stream_describe(link->connection.stream.fd, true, caller, sizeof(caller));
        bzs_say(links->context.messages, choose_level(links), "group: ended the link from %s: %s",
                link->connection.is_open ? link->connection.address : caller, why);
    } else if (link->purpose != INBOUND && why != link->last_error) {
        bzs_say(links->context.messages, BZS_WARNING, "group: no link to %s: %s", link->connection.address,
                why);
        link->last_error = why;
    }
}

/**
 * Closes the connection. The link is freed later by expire_links(), because a pending event may point to it.
 */
static void fail(struct bzs_links *links, struct link *link, const char *why) {
    report_error(links, link, why);
    if (link->purpose == INBOUND && link->connection.is_open && links->context.lose != NULL)
        links->context.lose(links->context.user, link->connection.address);
    bzs_peer_connection_end(&link->connection);
    bzs_send_queue_clear(&link->queue);
    if (link->purpose == INBOUND)
        enter(links, link, UNUSED, 0);
    else
        enter(links, link, BACKING_OFF, RECONNECT_MS);
}

static bool watch(const struct bzs_links *links, int operation, int fd, struct epoll_event event) {
    return epoll_ctl(links->epoll_fd, operation, fd, &event) == 0;
}

static void await(struct bzs_links *links, struct link *link, uint16_t interest) {
    struct bzs_stream *stream = &link->connection.stream;
    int operation = stream->interest == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
    if (stream->fd >= 0 && (interest == stream->interest ||
                            watch(links, operation, stream->fd, (struct epoll_event){interest, {link}})))
        stream->interest = interest;
    else
        fail(links, link, strerror(errno));
}

/** Sends the pending output. If `failure` is not NULL, the link is closed after that. */
static void flush_link(struct bzs_links *links, struct link *link, const char *failure) {
    const char *why = bzs_peer_connection_send(&link->connection, &link->queue);
    if (failure != NULL || why != NULL) {
        fail(links, link, failure != NULL ? failure : why);
        return;
    }
    if (link->connection.is_open) {
        if (link->last_error != NULL)
            bzs_say(links->context.messages, BZS_NOTICE, "group: linked to %s", link->connection.address);
        link->last_error = NULL;
        enter(links, link, CONNECTED, link->purpose == INBOUND ? 2 * IDLE_MS : IDLE_MS);
    }
    await(links, link,
          bzs_peer_connection_has_output(&link->connection, &link->queue) ? EPOLLIN | EPOLLOUT : EPOLLIN);
}

static void begin_handshake(struct bzs_links *links, struct link *link) {
    if (link->purpose != INBOUND && links->context.greet != NULL)
        bzs_send_queue_push_front(&link->queue,
                                  links->context.greet(links->context.user, link->connection.address));
    enter(links, link, CONNECTED, links->io_timeout_ms);
    flush_link(links, link,
               bzs_peer_connection_begin(&link->connection, &links->context, link->purpose != INBOUND));
}

/* ---- Outgoing connections ---- */

/** Connects to the next target. `failure` is the errno of the previous attempt, or 0. */
static void dial(struct bzs_links *links, struct link *link, int failure) {
    bzs_peer_connection_end(&link->connection);
    while (link->tried < link->targets.count) {
        link->connection.stream.fd = bzs_dial(&link->targets.each[link->tried++],
                                              links->context.config->bind_source, links->io_timeout_ms);
        if (link->connection.stream.fd >= 0) {
            enter(links, link, CONNECTING, links->io_timeout_ms / 4);
            await(links, link, EPOLLOUT);
            return;
        }
        failure = errno;
    }
    fail(links, link, failure != 0 ? strerror(failure) : "its host name cannot be resolved");
}

static void connect_link(struct bzs_links *links, struct link *link) {
    struct bzs_member_address address;
    char text[BZS_ADDRESS_TEXT_SIZE];
    const char *why =
        bzs_group_complete_address(&links->context.config->group, link->connection.address, text);
    link->tried = 0;
    if (why != NULL) {
        fail(links, link, why);
    } else if (links->now_ms < link->resolve_ms) {
        dial(links, link, 0);
    } else {
        (void)bzs_member_address_parse(text, &address);
        link->connection.stream.fd = bzs_dial_resolve(&address);
        enter(links, link, RESOLVING, IDLE_MS);
        await(links, link, EPOLLIN);
    }
}

/** Reads the result of a lookup. If the name cannot be resolved, the previous addresses are used. */
static void finish_resolving(struct bzs_links *links, struct link *link) {
    struct bzs_targets targets;
    if (read(link->connection.stream.fd, &targets, sizeof(targets)) == sizeof(targets) && targets.count > 0)
        link->targets = targets;
    link->resolve_ms = links->now_ms + RESOLVE_INTERVAL_MS;
    dial(links, link, 0);
}

static void finish_dialing(struct bzs_links *links, struct link *link) {
    int failure = bzs_dial_result(link->connection.stream.fd);
    if (failure == 0)
        begin_handshake(links, link);
    else
        dial(links, link, failure);
}

static struct link *link_for(struct bzs_links *links, const struct bzs_send_item *item,
                             enum purpose purpose) {
    for (struct link *link = links->newest; link != NULL; link = link->next)
        if (link->purpose == purpose && strcmp(link->connection.address, item->address) == 0)
            return link;
    struct link *link = add_link(links, purpose);
    if (link != NULL)
        snprintf(link->connection.address, sizeof(link->connection.address), "%s", item->address);
    return link;
}

static void send_queued(struct bzs_links *links, struct link *link) {
    if (link->queue.first != NULL && link->connection.is_open &&
        (link->connection.stream.interest & EPOLLOUT) == 0)
        flush_link(links, link, NULL);
}

static void send_item(struct bzs_links *links, struct bzs_send_item *item, enum purpose purpose) {
    struct link *link = item != NULL ? link_for(links, item, purpose) : NULL;
    if (link == NULL) {
        free(item);
        return;
    }
    if (!bzs_send_queue_push(&link->queue, item) && link->purpose == BUS_OUT)
        bzs_say(links->context.messages, choose_level(links),
                "group: the link to %s is congested; dropping published messages", link->connection.address);
    if (link->stage == UNUSED)
        connect_link(links, link);
    else if (link->purpose != BUS_OUT)
        send_queued(links, link);
    else
        links->has_new_bus_messages = true;
    if (link->queue.first != NULL)
        bzs_send_item_copy_rest(link->queue.last);
}

void bzs_links_send(struct bzs_links *links, struct bzs_send_item *item) {
    send_item(links, item, item != NULL && item->kind == BZS_SEND_RAFT ? RAFT_OUT : BUS_OUT);
}

void bzs_links_ping(struct bzs_links *links, struct bzs_send_item *item) {
    send_item(links, item, PING_OUT);
}

/* ---- Incoming connections ---- */

/**
 * Closes the oldest unauthenticated connections, so that peers that connect and send nothing cannot lock a
 * member out.
 */
static void limit_unauthenticated(struct bzs_links *links) {
    unsigned count = 0;
    for (struct link *link = links->newest; link != NULL; link = link->next)
        if (link->purpose == INBOUND && link->stage == CONNECTED && !link->connection.is_open &&
            ++count > UNAUTHENTICATED_MAX)
            fail(links, link, "too many connections are in the handshake");
}

/**
 * Registers a listening socket with epoll as edge-triggered. When descriptors run out, accept() is then
 * retried at the next incoming connection instead of in a busy loop.
 */
static bool watch_port(const struct bzs_links *links, int operation, struct bzs_socket *socket) {
    return watch(links, operation, socket->fd, (struct epoll_event){EPOLLIN | EPOLLET, {socket}});
}

static void accept_links(struct bzs_links *links, struct bzs_socket *socket) {
    struct bzs_stream stream;
    for (int i = 0; i < ACCEPTS_MAX; i++) {
        if (bzs_listener_accept(socket, links->context.config, &stream) != BZS_ACCEPT_DONE)
            return;
        struct link *link = add_link(links, INBOUND);
        if (link == NULL) {
            close(stream.fd);
            continue;
        }
        link->connection.stream = stream;
        begin_handshake(links, link);
        limit_unauthenticated(links);
    }
    /* More connections may be waiting. Rearming the edge-triggered socket makes epoll report them again. */
    (void)watch_port(links, EPOLL_CTL_MOD, socket);
}

/* ---- All links ---- */

/** Handles the timeout of a link's stage. Returns false if the link should be removed. */
static bool expire_stage(struct bzs_links *links, struct link *link) {
    if (link->stage == UNUSED || link->connection.is_open)
        return false;
    if (link->stage == CONNECTING)
        dial(links, link, ETIMEDOUT);
    else if (link->stage != BACKING_OFF)
        fail(links, link, "it timed out");
    else if (link->queue.first != NULL)
        connect_link(links, link);
    else
        enter(links, link, UNUSED, IDLE_MS);
    return true;
}

static void remove_link(struct link **slot) {
    struct link *link = *slot;
    *slot = link->next;
    bzs_peer_connection_end(&link->connection);
    bzs_send_queue_clear(&link->queue);
    free(link);
}

static void expire_links(struct bzs_links *links) {
    links->due_ms = INT64_MAX;
    for (struct link **slot = &links->newest; *slot != NULL;) {
        struct link *link = *slot;
        if (link->due_ms <= links->now_ms && !expire_stage(links, link)) {
            remove_link(slot);
            continue;
        }
        if (link->due_ms < links->due_ms)
            links->due_ms = link->due_ms;
        slot = &link->next;
    }
}

/**
 * Hands a tunnel link, which carries forwarded clients, over to the server. It leaves this thread so that the
 * clients' traffic cannot delay Raft messages.
 */
static void release_link(struct bzs_links *links, struct link *link) {
    if (links->context.adopt != NULL &&
        watch(links, EPOLL_CTL_DEL, link->connection.stream.fd, (struct epoll_event){0}))
        links->context.adopt(links->context.user, &link->connection);
    bzs_peer_connection_end(&link->connection);
    enter(links, link, UNUSED, 0);
}

static void serve_connection(struct bzs_links *links, struct link *link, uint32_t events) {
    const char *failure = events != EPOLLOUT ? bzs_peer_connection_receive(&link->connection) : NULL;
    if (failure == NULL && link->connection.carries_tunnels)
        release_link(links, link);
    else
        flush_link(links, link, failure);
}

static void serve_link(struct bzs_links *links, struct link *link, uint32_t events) {
    if (link->stage == CONNECTED)
        serve_connection(links, link, events);
    else if (link->stage == CONNECTING)
        finish_dialing(links, link);
    else if (link->stage == RESOLVING)
        finish_resolving(links, link);
}

void bzs_links_serve(struct bzs_links *links, int64_t now_ms) {
    links->now_ms = now_ms;
    for (int i = 0; i < links->event_count; i++) {
        void *source = links->events[i].data.ptr;
        if (bzs_listener_has(&links->listener, source))
            accept_links(links, source);
        else if (source != NULL)
            serve_link(links, source, links->events[i].events);
    }
    if (now_ms >= links->due_ms)
        expire_links(links);
}

void bzs_links_wait(struct bzs_links *links, int timeout_ms) {
    for (struct link *link = links->newest; links->has_new_bus_messages && link != NULL; link = link->next)
        send_queued(links, link);
    links->has_new_bus_messages = false;
    if (links->due_ms - links->now_ms < timeout_ms)
        timeout_ms = (int)(links->due_ms - links->now_ms);
    links->event_count = epoll_wait(links->epoll_fd, links->events, EVENTS_MAX, timeout_ms);
    /*
     * The wait was interrupted, for example because the process was suspended and resumed. Poll again, so
     * that waiting messages are read before any peer is treated as silent.
     */
    if (links->event_count < 0)
        links->event_count = epoll_wait(links->epoll_fd, links->events, EVENTS_MAX, 0);
}

void bzs_links_wake(const struct bzs_links *links) {
    eventfd_write(links->wake_fd, 1); /* Each write is a new edge, so the eventfd is never read. */
}

/** Returns 0 or an errno. */
static int open_descriptors(struct bzs_links *links) {
    links->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    links->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (links->epoll_fd < 0 || links->wake_fd < 0 ||
        !watch(links, EPOLL_CTL_ADD, links->wake_fd, (struct epoll_event){EPOLLIN | EPOLLET, {NULL}}))
        return errno;
    if (!bzs_listener_open_for_members(&links->listener, links->context.config, links->context.messages))
        return EADDRINUSE;
    for (size_t i = 0; i < links->listener.count; i++)
        if (!watch_port(links, EPOLL_CTL_ADD, &links->listener.sockets[i]))
            return errno;
    return 0;
}

struct bzs_links *bzs_links_open(const struct bzs_peer_context *context) {
    int io_timeout_ms = 4 * (int)context->config->group.election_ms;
    struct bzs_links *links = sodium_init() >= 0 ? malloc(sizeof(*links)) : NULL;
    if (links == NULL) {
        errno = ENOMEM;
        return NULL;
    }
    *links =
        (struct bzs_links){.context = *context,
                           .io_timeout_ms = io_timeout_ms > TIMEOUT_MIN_MS ? io_timeout_ms : TIMEOUT_MIN_MS,
                           .now_ms = bzs_clock_ms(CLOCK_MONOTONIC),
                           .due_ms = INT64_MAX};
    int failure = open_descriptors(links);
    if (failure == 0)
        return links;
    bzs_links_close(links);
    errno = failure;
    return NULL;
}

void bzs_links_close(struct bzs_links *links) {
    if (links == NULL)
        return;
    bzs_listener_close(&links->listener);
    while (links->newest != NULL)
        remove_link(&links->newest);
    if (links->wake_fd >= 0)
        close(links->wake_fd);
    if (links->epoll_fd >= 0)
        close(links->epoll_fd);
    free(links);
}
