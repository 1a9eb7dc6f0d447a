/**
 * @file
 * @brief Socket pairs that carry RESP between pages and ordinary sessions, each known by a secret token.
 *
 *     page <-- HTTP requests with the token --> near end <-- socket pair --> far end, a connection of a loop
 *
 * Nothing here understands the bytes, so a page can do what any client can and no more. No call waits for the
 * far end. A thread closes the tunnels of pages that are gone, whose sessions might otherwise wait for a list
 * or gather messages for ever. Safe from any thread.
 */
#ifndef BLITZDB_SERVER_TUNNELS_H
#define BLITZDB_SERVER_TUNNELS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/** Most that are open at a time. */
#define BZS_TUNNELS_MAX 64
/** Room for a token: 256 random bits in hexadecimal, and its end. */
#define BZS_TUNNEL_TOKEN_SIZE 65

struct bzs_tunnels;

/** Tunnels end when they were not used for `idle_ms`. NULL: the system refused memory or the thread. */
struct bzs_tunnels *bzs_tunnels_create(int64_t idle_ms);

/** Closes them all. NULL is allowed. */
void bzs_tunnels_destroy(struct bzs_tunnels *tunnels);

/** Returns the far end, which does not block and is the caller's; -1: no place or no descriptor is left. */
int bzs_tunnels_open(struct bzs_tunnels *tunnels, char token_out[BZS_TUNNEL_TOKEN_SIZE]);

/** Closes a tunnel, if there is one with this token. */
void bzs_tunnels_close(struct bzs_tunnels *tunnels, const char *token);

/** Passes bytes on. If they do not fit the tunnel ends: what came behind a gap would mean something else. */
void bzs_tunnels_send(struct bzs_tunnels *tunnels, const char *token, const void *data, size_t size);

/** Takes what has arrived, which may be nothing; -1: there is no such tunnel, or no more. */
ssize_t bzs_tunnels_receive(struct bzs_tunnels *tunnels, const char *token, void *room, size_t size);

#endif
