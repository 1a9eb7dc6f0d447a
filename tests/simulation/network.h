/**
 * @file
 * @brief The simulated network. It carries Raft messages between machines, and may lose, delay or duplicate
 * them.
 */
#ifndef BLITZDB_TESTS_NETWORK_H
#define BLITZDB_TESTS_NETWORK_H

#include "machine.h"

/** A message in flight. An inbox is sorted by arrival time. */
struct packet {
    struct packet *next;
    int64_t arrival;
    unsigned sender;
    size_t size;
    uint8_t bytes[];
};

/** Chooses the latency and the fault rates of this run. They apply only while faults are injected. */
void network_begin(void);
/** The `send` callback of a member whose `user` is its machine. */
void network_send(void *user, const char *address, struct bzs_slice header, struct bzs_slice body);
/** The `send_ping` callback of such a member. */
void network_send_ping(void *user, const char *address, struct bzs_slice header, struct bzs_slice body);
/** Delivers the messages that arrive up to `until`. They are lost if the process is not running. */
void network_deliver(struct machine *machine, int64_t until);

#endif
