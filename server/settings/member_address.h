/**
 * @file
 * @brief The address of a member of a Raft group: "host:port@port", with a port for clients (see endpoint.h)
 * and then the port for members.
 *
 * Members compare addresses as texts, so each has one canonical form: both ports, names in lower case, and
 * IPv6 in its shortest form and in brackets.
 */
#ifndef BLITZDB_SERVER_MEMBER_ADDRESS_H
#define BLITZDB_SERVER_MEMBER_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>

/** A parsed address. */
struct bzs_member_address {
    char host[254];       /**< the host, without the brackets of an IPv6 address */
    int port, group_port; /**< 0 if omitted */
};

/** The size of a buffer for an address as text. */
enum { BZS_ADDRESS_TEXT_SIZE = 272 };

/** Parses HOST[:PORT][\@PORT]. Returns false for any other text. */
bool bzs_member_address_parse(const char *text, struct bzs_member_address *address_out);

/** Formats an address that has both ports. */
void bzs_member_address_show(const struct bzs_member_address *address, char text_out[BZS_ADDRESS_TEXT_SIZE]);

/**
 * Writes the canonical form of an address that an operator gave. A missing client port is taken from `own`. A
 * missing member port is derived from the client port, with the same offset as in `own`. Returns NULL or the
 * error.
 */
const char *bzs_member_address_complete(const char *text, const char *own,
                                        char text_out[BZS_ADDRESS_TEXT_SIZE]);

/** Returns true for "localhost" and the loopback addresses. */
bool bzs_host_is_loopback(const char *host);

/** Returns AF_INET, AF_INET6, or AF_UNSPEC for a name. */
int bzs_host_family(const char *host);

#endif
