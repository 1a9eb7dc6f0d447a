/**
 * @file
 * @brief One Unix socket connection of blitzdb-crashtest to the server. It wraps the tools' client
 * (bzt_client.h) and keeps the last reply.
 *
 * A connection belongs to one thread.
 */
#ifndef BLITZDB_CRASHTEST_WIRE_H
#define BLITZDB_CRASHTEST_WIRE_H

#include "bzt_client.h"

/** A connection. A zeroed one is closed. */
struct wire {
    struct bzt_client *client;
    struct bzt_reply *reply; /**< the last reply */
};

/** Connects; false if nobody listens there. */
bool wire_open(struct wire *wire, const char *socket_path);
void wire_close(struct wire *wire);

/**
 * Sends the appended commands. Returns false if the connection broke. Any part of them may have arrived then,
 * and the replies so far can still be read.
 */
bool wire_send(struct wire *wire);

/**
 * Reads one reply, which is valid until the next one is read. Returns NULL if the connection broke or was
 * silent for too long.
 */
const struct bzt_reply *wire_read(struct wire *wire);

/** Sends a command of one or two words and reads its reply. */
const struct bzt_reply *wire_ask(struct wire *wire, const char *command, const char *argument);

/** Selects a keyspace. Returns false if the connection broke. */
bool wire_select(struct wire *wire, unsigned keyspace);

#endif
