/**
 * @file
 * @brief Resolves the address of a member and connects to it, without blocking.
 */
#ifndef BLITZDB_SERVER_DIAL_H
#define BLITZDB_SERVER_DIAL_H

#include <netinet/in.h>

#include "settings/member_address.h"

/** At most this many IP addresses of a host name are tried. */
enum { BZS_TARGETS_MAX = 4 };

/** The IP addresses of a host. */
struct bzs_targets {
    unsigned count;
    union bzs_target {
        struct sockaddr_in6 ipv6;
        struct sockaddr_in ipv4;
        struct sockaddr any;
    } each[BZS_TARGETS_MAX];
};

/**
 * Starts resolving a host name, in a detached thread. Returns a descriptor from which a ::bzs_targets can be
 * read when the lookup is done. The descriptor may be closed at any time. Returns -1 and sets errno on
 * failure.
 */
int bzs_dial_resolve(const struct bzs_member_address *address);

/**
 * Returns a socket that is connecting, or -1 with errno set. The connection fails if sent data is not
 * acknowledged within `timeout_ms`. `source` is the local address to connect from, or NULL.
 */
int bzs_dial(const union bzs_target *target, const char *source, int timeout_ms);

/** Called when the socket is writable. Returns 0 if it is connected, and an errno otherwise. */
int bzs_dial_result(int fd);

#endif
