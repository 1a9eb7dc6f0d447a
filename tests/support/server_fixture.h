/**
 * @file
 * @brief A server whose threads were not started, with an empty database, and connections without sockets:
 *        a test runs their turns, and says what time it is.
 */
#ifndef BLITZDB_TESTS_SERVER_FIXTURE_H
#define BLITZDB_TESTS_SERVER_FIXTURE_H

#include <criterion/criterion.h>
#include <string.h>

#include "process/instance.h"

static struct bzs_config config;
static struct bzs_messages messages;
static struct bzs_instance instance;
static struct bzs_server *server;
static struct bzs_loop *loop;

/** The byte behind the settings is to spare. */
static inline void create_server_with(char *text) {
    struct bzs_config_error error = {.all_to = NULL};
    cr_assert(bzs_config_init(&config));
    cr_assert(bzs_config_parse(&config, "settings", text, strlen(text) - 1, &error));
    cr_assert(bzs_messages_open(&messages, &config));
    cr_assert_eq(bzs_instance_open(&instance, &config, &messages), BZS_INSTANCE_OK);
    server = instance.server;
    loop = &instance.network.acceptor.loops[0];
    loop->worker.loading = false;
    loop->worker.has_fixed_time = true;
}

static inline void destroy_server(void) {
    cr_assert_eq(bzs_instance_close(&instance), BLITZDB_OK);
    bzs_messages_close(&messages);
    bzs_config_deinit(&config);
}

static inline struct bzs_connection *connect_client(void) {
    struct bzs_stream stream = {.transport = &bzs_transport_plain, .fd = -1};
    struct bzs_connection *client = bzs_connection_create(&loop->worker, stream);
    cr_assert_not_null(client);
    return client;
}

/** One turn of the loop, whose output is sent at once: what came, with its size. */
static inline struct bzs_slice ask(struct bzs_connection *client, const char *text) {
    static char sent[256 * 1024];
    char bytes[2048];
    struct bzs_reply *reply = &client->reply;
    size_t size = strlen(text);
    cr_assert_leq(size, sizeof(bytes));
    memcpy(bytes, text, size);
    client->iteration_begin = bzs_reply_stream_end(reply);
    bzs_reply_borrow(reply, &loop->buffers);
    bzs_connection_input(client, &loop->batch, bytes, size);
    size_t sendable = bzs_connection_sendable(client);
    size_t kept = sendable < sizeof(sent) ? sendable : sizeof(sent);
    if (kept > 0)
        memcpy(sent, reply->data + reply->sent, kept);
    bzs_reply_consume(reply, sendable);
    bzs_reply_give_back(reply, &loop->buffers);
    bzs_connection_update_stats(client);
    return (struct bzs_slice){sent, kept};
}

/** The same where nobody looks at the answer. */
static inline void run(struct bzs_connection *client, const char *text) {
    (void)ask(client, text);
}

#endif
