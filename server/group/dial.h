/**
 * @file
 * @brief From the address of a member to a socket, without waiting.
 */
#ifndef BLITZDB_SERVER_DIAL_H
#define BLITZDB_SERVER_DIAL_H

#include <netinet/in.h>

#include "settings/member_address.h"

/** Most numbers of a name that are tried. */
enum { BZS_TARGETS_MAX = 4 };

/** What a host stands for. */
struct bzs_targets {
    unsigned count;
    union bzs_target {
        struct sockaddr_in6 ipv6;
        struct sockaddr_in ipv4;
        struct sockaddr any;
    } each[BZS_TARGETS_MAX];
};

/** Returns a descriptor from which ::bzs_targets can be read soon, and which may be closed at any time; -1:
 * see errno. A name is looked up in a thread that ends by itself. */
int bzs_dial_resolve(const struct bzs_member_address *address);

/** Returns a socket that is connecting, and that fails when what it sends is not confirmed in time; -1: see
 * errno. `source` is the local address to connect from, or NULL. */
int bzs_dial(const union bzs_target *target, const char *source, int timeout_ms);

/** Once it is writable: 0, or why it is not connected. */
int bzs_dial_result(int fd);

#endif
