/**
 * @file
 * @brief The addresses at which a tool may reach one member of a Raft group.
 *
 * An announced endpoint may work only outside the members' network, and a member address only inside it. A
 * tool can run on either side, so it knows both.
 */
#ifndef BLITZDB_TOOLS_ADDRESSES_H
#define BLITZDB_TOOLS_ADDRESSES_H

#include "bzt_endpoint.h"

/** The addresses of one member. Each has the form "host:port". */
struct bzt_addresses {
    char address[BZT_ENDPOINT_NAME_SIZE];  /**< identifies the member */
    char endpoint[BZT_ENDPOINT_NAME_SIZE]; /**< the address that is announced to clients */
    char direct[BZT_ENDPOINT_NAME_SIZE];   /**< the host of `address`, with the plain or the TLS port */
};

/** Sets all three addresses to `address`, for a member that has announced no endpoint. */
void bzt_addresses_init(struct bzt_addresses *addresses, const char *address);

/**
 * Parses the value of a `group_endpoint` field of INFO, or of a line of CLUSTER ADDRESSES. An endpoint
 * without a host gets the host of `source`, the server that has sent the text.
 */
bool bzt_addresses_read(const char *text, const struct bzt_endpoint *source,
                        struct bzt_addresses *addresses_out);

#endif
