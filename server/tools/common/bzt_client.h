/**
 * @file
 * @brief A connection to a RESP server: commands are appended, sent, and answered in order.
 *
 *     struct bzt_client *client = bzt_client_open(&endpoint, &error);
 *     struct bzt_reply *reply = bzt_client_call(client, &error, "GET", "key", NULL);
 *     ...
 *     bzt_reply_destroy(reply);
 *     bzt_client_close(client);
 *
 * For a pipeline append many commands and read as many replies; the first read sends what was appended. While
 * it sends, it also receives, so that neither side waits for the other. An error reply is a reply. What fails
 * with an error has ended the connection: its replies are lost, and only bzt_client_close() is of use then.
 * One thread at a time.
 */
#ifndef BLITZDB_TOOLS_CLIENT_H
#define BLITZDB_TOOLS_CLIENT_H

#include <stdbool.h>
#include <stddef.h>

#include "bzt_endpoint.h"
#include "bzt_error.h"
#include "bzt_reply.h"
#include "bzt_socket.h"

struct bzt_client;

/** An argument of a command; binary-safe. */
struct bzt_slice {
    const void *data;
    size_t size;
};

/** How bzt_client_next() ended. */
enum bzt_outcome {
    BZT_GOT_REPLY,
    BZT_TIMED_OUT,   /**< the connection goes on */
    BZT_INTERRUPTED, /**< the interrupt descriptor is readable; the connection goes on */
    BZT_FAILED,      /**< the connection has ended; see the error */
};

/**
 * Connects, logs in (with HELLO 3 if allowed, otherwise AUTH) and selects the database. Returns NULL with an
 * error. The endpoint must outlive a client that uses TLS.
 */
struct bzt_client *bzt_client_open(const struct bzt_endpoint *endpoint, struct bzt_error *error);

void bzt_client_close(struct bzt_client *client);

/** Frees the client and returns its non-blocking socket to the caller. No reply may be outstanding. */
struct bzt_socket bzt_client_detach(struct bzt_client *client);

/** Appends a command to what is to be sent; false: no memory, and nothing was appended. */
bool bzt_client_append(struct bzt_client *client, size_t argc, const struct bzt_slice argv[]);
/** Appends a command of texts; the last argument is NULL. */
bool bzt_client_append_words(struct bzt_client *client, ...) __attribute__((sentinel));
/** Appends bytes as they are. */
bool bzt_client_append_raw(struct bzt_client *client, const void *data, size_t size);

/**
 * Sends the appended commands. Returns false with an error, but bzt_client_read() still returns the replies
 * that have arrived.
 */
bool bzt_client_flush(struct bzt_client *client, struct bzt_error *error);

/** Tells the server that no more will be sent; its replies can still be read. */
void bzt_client_end_sending(struct bzt_client *client);

/** Bytes that were appended and not yet sent. */
size_t bzt_client_unsent(const struct bzt_client *client);

/** Sends what was appended and waits for the next reply; NULL with an error. Pushes that come before
 * are dropped. */
struct bzt_reply *bzt_client_read(struct bzt_client *client, struct bzt_error *error);

/** Appends a command of texts, the last argument is NULL, and waits for its reply; NULL with an error. No
 * other reply may be owed. */
struct bzt_reply *bzt_client_call(struct bzt_client *client, struct bzt_error *error, ...)
    __attribute__((sentinel));

/**
 * Waits for the next reply or push. `timeout_ms` limits the server's silence, not the time for the transfer.
 * A negative value means no limit, and 0 takes only what has arrived.
 */
enum bzt_outcome bzt_client_next(struct bzt_client *client, int timeout_ms, struct bzt_reply **reply_out,
                                 struct bzt_error *error);

/** From now on a reply may be as large as memory allows. */
void bzt_client_take_any_size(struct bzt_client *client);

/** Replaces the read timeout of the endpoint. 0 means no limit. */
void bzt_client_set_timeout(struct bzt_client *client, unsigned timeout_ms);

/** 2 or 3. */
unsigned bzt_client_protocol(const struct bzt_client *client);
/** Takes note of a HELLO that was sent as any command. */
void bzt_client_set_protocol(struct bzt_client *client, unsigned protocol);

/** The socket, to wait for it together with others; see bzt_client_next(). */
int bzt_client_fd(const struct bzt_client *client);

/** "AUTH failed: ...", if the server has no such password and the endpoint allows to go on; else "". */
const char *bzt_client_login_refusal(const struct bzt_client *client);
/** Takes note of that. */
void bzt_client_note_login_refusal(struct bzt_client *client, const char *answer);

/** What the server is called: "127.0.0.1:6379". */
const char *bzt_client_name(const struct bzt_client *client);

#endif
