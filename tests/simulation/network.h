/**
 * @file
 * @brief Carries letters between machines, or loses, delays and doubles them.
 */
#ifndef BLITZDB_TESTS_NETWORK_H
#define BLITZDB_TESTS_NETWORK_H

#include "machine.h"

/** A message on its way; an inbox is in the order of arrival. */
struct packet {
    struct packet *next;
    int64_t arrival;
    unsigned sender;
    size_t size;
    uint8_t bytes[];
};

/** Chooses how bad the network of a run is, unless the world is calm. */
void network_begin(void);
/** The `send` of a member whose `user` is its machine. */
void network_send(void *user, const char *address, const void *bytes, size_t size);
/** Hands a member what arrives until a moment. Without a process it is lost. */
void network_deliver(struct machine *machine, int64_t until);

#endif
