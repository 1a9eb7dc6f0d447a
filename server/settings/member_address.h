/**
 * @file
 * @brief The address of a member of a group: "host:port@port", for clients and then for members.
 *
 * Members compare addresses as texts, so there is one way to write each: both ports, names in lower case,
 * IPv6 in its shortest form and in brackets.
 */
#ifndef BLITZDB_SERVER_MEMBER_ADDRESS_H
#define BLITZDB_SERVER_MEMBER_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>

/** An address in its parts. */
struct bzs_member_address {
    char host[254];       /**< without brackets */
    int port, group_port; /**< 0: left out */
};

/** Room for an address as text. */
enum { BZS_ADDRESS_TEXT_SIZE = 272 };

/** Reads HOST[:PORT][\@PORT]; false if it is something else. */
bool bzs_member_address_parse(const char *text, struct bzs_member_address *address_out);

/** Writes one that has both ports. */
void bzs_member_address_show(const struct bzs_member_address *address, char text_out[BZS_ADDRESS_TEXT_SIZE]);

/** Writes in full what an operator has written: what is left out is the port of the `own` address, and the
 * distance between its two. Returns NULL, or what is wrong. */
const char *bzs_member_address_complete(const char *text, const char *own,
                                        char text_out[BZS_ADDRESS_TEXT_SIZE]);

/** True for "localhost" and the numbers that never leave a machine. */
bool bzs_host_is_loopback(const char *host);

/** AF_INET, AF_INET6, or AF_UNSPEC for a name. */
int bzs_host_family(const char *host);

#endif
