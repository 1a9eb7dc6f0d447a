/**
 * @file
 * @brief A program that serves its database and is its own client, through hiredis.
 */
#ifndef BLITZDB_TESTS_SERVED_H
#define BLITZDB_TESTS_SERVED_H

#include <blitzdb/blitzdb.h>
#include <blitzdb/serve.h>
#include <hiredis/hiredis.h>

#include "expect.h"

static inline blitzdb_server *serve(blitzdb *db, const char *settings, uint64_t flags) {
    blitzdb_error error;
    const blitzdb_serve_options options = {sizeof(options), flags, .error = &error};
    blitzdb_server *server = NULL;
    check(blitzdb_serve(db, settings, &options, &server), error.text);
    return server;
}

static inline redisContext *connect_to(const blitzdb_server *server) {
    redisContext *client = redisConnect("127.0.0.1", blitzdb_serve_port(server));
    expect(client != NULL && client->err == 0, "connect");
    return client;
}

/** Sends the commands that were appended, and does not wait. */
static inline void send_appended(redisContext *client) {
    for (int is_done = 0; !is_done;)
        expect(redisBufferWrite(client, &is_done) == REDIS_OK, "send");
}

static inline redisReply *next_reply(redisContext *client) {
    void *reply = NULL;
    expect(redisGetReply(client, &reply) == REDIS_OK, "receive");
    return reply;
}

#endif
