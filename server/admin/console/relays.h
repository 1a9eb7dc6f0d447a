/**
 * @file
 * @brief Relays carry RESP between the console's pages and ordinary sessions.
 *
 *     page <-- HTTP requests with a token --> near end <-- socket pair --> far end, a connection of a loop
 *
 * Each relay is a socket pair that is identified by a secret token. A relay does not interpret the bytes, so
 * a page can do exactly what any other client can. No call waits for the far end. A job closes idle relays,
 * because the session of a closed page might otherwise stay blocked or collect messages forever. All
 * functions are thread-safe.
 */
#ifndef BLITZDB_SERVER_RELAYS_H
#define BLITZDB_SERVER_RELAYS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "jobs/job_pool.h"

/** The maximum number of relays that can be open at a time. */
#define BZS_RELAYS_MAX 64
/** The size of a token: 256 random bits in hexadecimal, and a terminating zero. */
#define BZS_RELAY_TOKEN_SIZE 65

struct bzs_relays;

/** Creates an empty set of relays. A relay is closed after `idle_ms` without use. Returns NULL on failure. */
struct bzs_relays *bzs_relays_create(struct bzs_job_pool *jobs, int64_t idle_ms);

/** Closes all relays and frees the set, which may be NULL. */
void bzs_relays_destroy(struct bzs_relays *relays);

/**
 * Opens a relay and returns its far end, a non-blocking socket that the caller owns. Returns -1 if too many
 * relays are open, or if no descriptor or thread is available.
 */
int bzs_relays_open(struct bzs_relays *relays, char token_out[BZS_RELAY_TOKEN_SIZE]);

/** Closes a relay, if there is one with this token. */
void bzs_relays_close(struct bzs_relays *relays, const char *token);

/**
 * Sends bytes to the session. If they do not fit into the socket's buffer, the relay is shut down, because
 * the bytes after a gap would be misread as other commands.
 */
void bzs_relays_send(struct bzs_relays *relays, const char *token, const void *data, size_t size);

/** Reads the session's output. Returns its size, which may be 0, or -1 if the relay is unknown or closed. */
ssize_t bzs_relays_receive(struct bzs_relays *relays, const char *token, void *room, size_t size);

#endif
