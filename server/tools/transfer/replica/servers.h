/**
 * @file
 * @brief The addresses of the source's servers that can name a master, and the functions to connect to them.
 */
#ifndef BLITZDB_TRANSFER_REPLICA_SERVERS_H
#define BLITZDB_TRANSFER_REPLICA_SERVERS_H

#include "base/slice.h"
#include "bzt_client.h"

/** A host and a port. An empty port means the address that the user has given. */
struct bzx_address {
    char host[256];
    char port[8];
};

/**
 * Sets the host and the port. Returns false if the port is invalid or the host is too long. An empty host
 * means the host of the user's URL.
 */
bool bzx_address_set(struct bzx_address *address, struct bzs_slice host, struct bzs_slice port);

/** A list of servers. It starts zeroed, and its owner frees `addresses`. */
struct bzx_servers {
    struct bzx_address *addresses;
    size_t count, capacity;
};

/** Appends a copy of the address to the list. Returns false if memory ran out. */
bool bzx_servers_add(struct bzx_servers *servers, const struct bzx_address *address);

/** Connects with the login, the TLS settings and the timeouts of `login`. Returns NULL with an error. */
struct bzt_client *bzx_address_connect(const struct bzx_address *address, const struct bzt_endpoint *login,
                                       int interrupt_fd, struct bzt_error *error);

/**
 * Runs a command of two or three words whose reply must have a certain type. Returns NULL with an error.
 * @param argument may be NULL
 */
struct bzt_reply *bzx_servers_ask(struct bzt_client *client, const char *command, const char *subcommand,
                                  const char *argument, enum bzt_type type, struct bzt_error *error);

#endif
