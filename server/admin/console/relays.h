/**
 * @file
 * @brief Socket pairs that carry RESP between pages and ordinary sessions, each known by a secret token.
 *
 *     page <-- HTTP requests with the token --> near end <-- socket pair --> far end, a connection of a loop
 *
 * Nothing here understands the bytes, so a page can do what any client can and no more. No call waits for the
 * far end. A job closes the relays of pages that are gone, whose sessions might otherwise wait for a list
 * or gather messages for ever. Safe from any thread.
 */
#ifndef BLITZDB_SERVER_RELAYS_H
#define BLITZDB_SERVER_RELAYS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "jobs/job_pool.h"

/** Most that are open at a time. */
#define BZS_RELAYS_MAX 64
/** Room for a token: 256 random bits in hexadecimal, and its end. */
#define BZS_RELAY_TOKEN_SIZE 65

struct bzs_relays;

/** Relays end when they were not used for `idle_ms`. NULL: the system refused memory. */
struct bzs_relays *bzs_relays_create(struct bzs_job_pool *jobs, int64_t idle_ms);

/** Closes them all. NULL is allowed. */
void bzs_relays_destroy(struct bzs_relays *relays);

/** Returns the far end, which does not block and is the caller's; -1: no place, descriptor or thread is left.
 */
int bzs_relays_open(struct bzs_relays *relays, char token_out[BZS_RELAY_TOKEN_SIZE]);

/** Closes a relay, if there is one with this token. */
void bzs_relays_close(struct bzs_relays *relays, const char *token);

/** Passes bytes on. If they do not fit the relay ends: what came behind a gap would mean something else. */
void bzs_relays_send(struct bzs_relays *relays, const char *token, const void *data, size_t size);

/** Takes what has arrived, which may be nothing; -1: there is no such relay, or no more. */
ssize_t bzs_relays_receive(struct bzs_relays *relays, const char *token, void *room, size_t size);

#endif
