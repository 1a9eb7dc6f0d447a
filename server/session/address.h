/**
 * @file
 * @brief Interprets a peer's address in the form that a session stores: "1.2.3.4:5", "[2001:db8::1]:5", or
 *        the path of a Unix socket followed by ":0".
 */
#ifndef BLITZDB_SERVER_ADDRESS_H
#define BLITZDB_SERVER_ADDRESS_H

#include <stdbool.h>

/** The size of a buffer for an address, including the terminating null byte. */
#define BZS_ADDRESS_SIZE 128

/** Returns true for the address of a Unix socket. */
bool bzs_address_is_path(const char *address);

/** Returns true if the peer is on this machine. */
bool bzs_address_is_local(const char *address);

/**
 * Writes the key under which the login attempts of a peer are counted. It is the IPv4 address, the first 64
 * bits of an IPv6 address, or zeros for a Unix socket.
 */
void bzs_address_key(const char *address, unsigned char key_out[16]);

#endif
