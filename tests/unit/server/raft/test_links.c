/*
 * Tests the links of two members over loopback, in one thread and with a clock that only the test advances.
 */
#include <criterion/criterion.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "raft/group/group.h"
#include "raft/group/links.h"
#include "refuse_allocations.h"
#include "telemetry/messages.h"

static struct side {
    struct bzs_config config;
    char address[BZS_ADDRESS_TEXT_SIZE];
    struct sockaddr_in port;
    int claim_fd; /**< Reserves the port. */
    struct bzs_links *links;
} caller, called;

static char secret[] = "what members know", other_secret[] = "what others guess", loopback[] = "127.0.0.1";
static char bytes[6 << 20], said[16384];
static size_t sizes[64], count; /* These describe the received messages. */
static int64_t now_ms;

static void hear(void *user, enum bzs_message_level level, const char *text) {
    (void)user, (void)level;
    snprintf(said + strlen(said), sizeof(said) - strlen(said), "%s\n", text);
}

static void take(void *user, const char *from, uint8_t kind, struct bzs_slice message) {
    (void)user, (void)kind;
    cr_assert_str_eq(from, caller.address);
    cr_assert_eq(memcmp(message.data, bytes, message.size), 0);
    sizes[count++] = message.size;
}

static bool reopen(struct side *side) {
    static struct bzs_messages messages = {.fd = -1, .hear = hear};
    bzs_links_close(side->links);
    side->links = bzs_links_open(
        &(struct bzs_peer_context){.config = &side->config, .messages = &messages, .receive = take});
    if (side->links != NULL)
        bzs_links_serve(side->links, now_ms);
    return side->links != NULL;
}

static void open_side(struct side *side, const char *host) {
    socklen_t size = sizeof(side->port);
    side->port = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    side->claim_fd = socket(AF_INET, SOCK_STREAM, 0);
    cr_assert_eq(bind(side->claim_fd, (struct sockaddr *)&side->port, size), 0);
    cr_assert_eq(setsockopt(side->claim_fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)), 0);
    cr_assert_eq(getsockname(side->claim_fd, (struct sockaddr *)&side->port, &size), 0);
    int port = ntohs(side->port.sin_port);
    snprintf(side->address, sizeof(side->address), "%s:1@%d", host, port);
    side->config = (struct bzs_config){.bind = loopback,
                                       .tcp_backlog = 64,
                                       .group = {.address = side->address, .secret = secret, .port = port}};
    cr_assert(reopen(side));
}

static void open_both(void) {
    for (size_t i = 0; i < sizeof(bytes); i += 1021)
        bytes[i] = (char)i;
    open_side(&caller, loopback);
    open_side(&called, loopback);
}

static void close_both(void) {
    bzs_links_close(caller.links);
    bzs_links_close(called.links);
}

TestSuite(links, .init = open_both, .fini = close_both);

static void turn_of(const struct side *side) {
    static int turns;
    cr_assert_lt(turns++, 40000, "no progress after %zu messages; the log: %s", count, said);
    if (side->links != NULL) {
        bzs_links_wait(side->links, 1);
        bzs_links_serve(side->links, now_ms);
    }
}

static void turn(void) {
    turn_of(&caller);
    turn_of(&called);
}

static void post(uint8_t kind, size_t size) {
    bzs_links_send(caller.links, bzs_send_item_create(called.address, kind, (struct bzs_slice){bytes, size}));
}

static void await_messages(size_t wanted) {
    while (count < wanted)
        turn();
}

static void await_line(const char *part) {
    while (strstr(said, part) == NULL)
        turn();
}

/* ---- Between members ---- */

/* Messages arrive whole and in order, with and without a secret. */
Test(links, carry_every_size) {
    static const size_t sent[] = {
        0, 1, BZS_FRAME_CONTENT_MAX, BZS_FRAME_CONTENT_MAX + 1, BZS_RAFT_MESSAGE_SIZE_MAX, 2};
    for (int run = 0; run < 2; run++, count = 0) {
        for (size_t i = 0; i < 6; i++)
            post(BZS_SEND_RAFT, sent[i]);
        await_messages(6);
        cr_assert_arr_eq(sizes, sent, sizeof(sent));
        caller.config.group.secret = called.config.group.secret = NULL;
        cr_assert(reopen(&caller));
    }
}

/* The sender may overwrite a borrowed body at once, whether the link is connecting, idle or congested. */
Test(links, do_not_keep_a_borrowed_body) {
    enum { HEADER_SIZE = 100, BURST = 6 };
    static char body[BZS_RAFT_MESSAGE_SIZE_MAX - HEADER_SIZE];
    for (size_t i = 0; i <= BURST; i++) {
        memcpy(body, bytes + HEADER_SIZE, sizeof(body));
        bzs_links_send(caller.links, bzs_send_item_borrow(called.address, BZS_SEND_RAFT,
                                                          (struct bzs_slice){bytes, HEADER_SIZE},
                                                          (struct bzs_slice){body, sizeof(body)}));
        memset(body, '?', sizeof(body));
        await_messages(1);
    }
    await_messages(1 + BURST);

    cr_assert_eq(sizes[BURST], BZS_RAFT_MESSAGE_SIZE_MAX);
}

/* A host name is resolved, and each of its addresses is tried. */
Test(links, follow_a_name) {
    open_side(&called, "localhost");
    post(BZS_BUS_SLOTS, 1);
    await_messages(1);
}

/* A Raft message does not wait for a large bus message. */
Test(links, let_raft_messages_pass_bus_messages) {
    post(BZS_SEND_RAFT, 1);
    await_messages(1);

    post(BZS_BUS_PUBLISH, sizeof(bytes));
    post(BZS_SEND_RAFT, 2);
    await_messages(3);

    cr_assert(sizes[1] == 2 && sizes[2] == sizeof(bytes));
}

/* The send queue of a link is bounded. */
Test(links, drop_messages_when_the_queue_is_full) {
    for (int i = 0; i < 10; i++)
        post(BZS_SEND_RAFT, BZS_RAFT_MESSAGE_SIZE_MAX);
    await_messages(8);
    post(BZS_SEND_RAFT, 1);
    await_messages(9);

    cr_assert_eq(sizes[8], 1);
}

/* A member that was down is connected to again after 50 ms. */
Test(links, reconnect) {
    bzs_links_close(called.links);
    called.links = NULL;
    post(BZS_SEND_RAFT, 1);
    await_line(strerror(ECONNREFUSED));

    cr_assert(reopen(&called));
    post(BZS_SEND_RAFT, 2);
    now_ms += 50;
    await_messages(1);

    cr_assert_eq(sizes[0], 2);
    await_line("linked to");
}

/* An idle link closes silently. The next message needs a new handshake, which fails here. */
Test(links, end_when_idle) {
    post(BZS_SEND_RAFT, 1);
    await_messages(1);
    now_ms += 60000;
    turn();
    cr_assert_str_empty(said);

    caller.config.group.secret = other_secret;
    post(BZS_SEND_RAFT, 1);
    await_line("no link to");

    cr_assert(count == 1 && strstr(strstr(said, "no link to"), "'group-secret' is different") != NULL);
}

/* A connection that reaches the wrong member is refused. */
Test(links, check_who_answers) {
    post(BZS_SEND_RAFT, 1);
    called.config.group.address = caller.address;
    await_line("'group-address' is different");
}

/* A caller without a secret is refused by a member that has one. */
Test(links, insist_on_the_secret) {
    caller.config.group.secret = NULL;
    post(BZS_SEND_RAFT, 1);
    await_line("only one of the two");
}

/* Whichever allocation fails, later messages arrive. */
Test(links, go_on_without_memory) {
    bool was_refused = true;
    for (int allowed = 0; was_refused; allowed++) {
        allocations_left = allowed;
        if (!reopen(&caller))
            continue;
        post(BZS_SEND_RAFT, 3 * BZS_FRAME_CONTENT_MAX);
        for (count = 0; count == 0 && allocations_left > 0;)
            turn();
        was_refused = count == 0;
        for (int i = 0; i < 3; i++)
            turn();
        allocations_left = -1;
        for (count = 0; count == 0; now_ms += 50) {
            post(BZS_SEND_RAFT, 1);
            turn();
        }
        cr_assert(reopen(&called));
    }
}

/* ---- A caller that the test plays ---- */

static int connect_and_say(const void *words, size_t size) {
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    cr_assert_eq(connect(fd, (struct sockaddr *)&called.port, sizeof(called.port)), 0);
    cr_assert_eq(write(fd, words, size), (ssize_t)size);
    return fd;
}

static ssize_t listen_to(int fd, void *room, size_t size) {
    ssize_t received;
    while ((received = recv(fd, room, size, MSG_DONTWAIT)) < 0 && errno == EAGAIN)
        turn_of(&called);
    return received;
}

static void expect_end(int fd, const char *reason) {
    char room[512];
    while (listen_to(fd, room, sizeof(room)) > 0)
        continue;
    close(fd);
    cr_assert(strstr(said, reason) != NULL, "%s", said);
    said[0] = '\0';
}

/** Exchanges the hellos. */
static int greet(struct bzs_wire *wire) {
    struct bzs_hello hello;
    bzs_wire_init(wire, &caller.config.group, true);
    int fd = connect_and_say(&wire->hello, sizeof(hello));
    cr_assert_eq(listen_to(fd, &hello, sizeof(hello)), (ssize_t)sizeof(hello));
    cr_assert_null(bzs_wire_receive_hello(wire, &hello, secret));
    return fd;
}

static void say(int fd, const void *words, size_t size) {
    for (size_t done = 0; done < size; turn_of(&called)) {
        ssize_t sent = send(fd, (const char *)words + done, size - done, MSG_DONTWAIT | MSG_NOSIGNAL);
        cr_assert(sent > 0 || errno == EAGAIN);
        done += sent > 0 ? (size_t)sent : 0;
    }
}

/* Anything but a hello with a common version closes the connection. */
Test(links, refuse_bad_hellos) {
    struct bzs_wire wire;
    bzs_wire_init(&wire, &caller.config.group, true);
    expect_end(connect_and_say("PING\r\n", 6), "not a group member");
    memset(wire.hello.address, 'a', sizeof(wire.hello.address));
    expect_end(connect_and_say(&wire.hello, sizeof(wire.hello)), "no address");
    wire.hello.oldest = wire.hello.newest = 4;
    expect_end(connect_and_say(&wire.hello, sizeof(wire.hello)), "version");
}

/* A proof is valid for one side of one connection, and a wrong proof does not get the right one in reply. */
Test(links, refuse_borrowed_proofs) {
    struct bzs_wire wire;
    char answer[BZS_PROOF_SIZE];
    int fd = greet(&wire);
    say(fd, wire.expected_proof, BZS_PROOF_SIZE);
    cr_assert_eq(listen_to(fd, answer, sizeof(answer)), BZS_PROOF_SIZE);
    cr_assert_not(bzs_wire_verify_proof(&wire, answer));
    expect_end(fd, "'group-secret' is different");

    fd = connect_and_say(&wire.hello, sizeof(wire.hello));
    say(fd, wire.proof, BZS_PROOF_SIZE);
    expect_end(fd, "'group-secret' is different");
}

/* A frame that is repeated, or changed after its size field, is not delivered. */
Test(links, refuse_changed_frames) {
    enum { FRAME_SIZE = 4 + 1 + 16 };
    for (size_t context = 2; context <= FRAME_SIZE; context++) {
        struct bzs_wire wire;
        struct bzs_input frame = {0};
        int fd = greet(&wire);
        say(fd, wire.proof, BZS_PROOF_SIZE);
        cr_assert(bzs_wire_encode(&wire, &(struct bzs_wire_frame){.content = {bytes, 1}}, &frame));
        if (context < FRAME_SIZE)
            frame.data[context] ^= 1;
        else
            say(fd, frame.data, FRAME_SIZE);
        say(fd, frame.data, FRAME_SIZE);
        expect_end(fd, "damaged");
        cr_assert_eq(count, context == FRAME_SIZE ? 1U : 0U);
        bzs_input_deinit(&frame);
        bzs_wire_deinit(&wire);
    }
}

/* The frames of a message cannot exceed the largest message size. */
Test(links, refuse_endless_messages) {
    const struct bzs_wire_frame frame = {BZS_SEND_RAFT, true, {bytes, BZS_FRAME_CONTENT_MAX}};
    struct bzs_wire wire;
    struct bzs_input frames = {0};
    int fd = greet(&wire);
    for (size_t size = 0; size <= BZS_RAFT_MESSAGE_SIZE_MAX; size += frame.content.size)
        cr_assert(bzs_wire_encode(&wire, &frame, &frames));

    say(fd, wire.proof, BZS_PROOF_SIZE);
    say(fd, frames.data, frames.end);

    expect_end(fd, "too large");
    bzs_input_deinit(&frames);
    bzs_wire_deinit(&wire);
}

/* Silent callers do not lock a member out, and are disconnected. */
Test(links, limit_unauthenticated_callers) {
    int fds[40];
    for (size_t i = 0; i < 40; i++)
        fds[i] = connect_and_say("B", 1);
    expect_end(fds[0], "too many connections");
    post(BZS_SEND_RAFT, 1);
    await_messages(1);

    now_ms += 2000;

    expect_end(fds[39], "timed out");
}
