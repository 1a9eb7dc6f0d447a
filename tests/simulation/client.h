/**
 * @file
 * @brief Simulated clients. They follow the three steps of raft/consensus/raft_status.h, and time passes
 * between the steps.
 */
#ifndef BLITZDB_TESTS_CLIENT_H
#define BLITZDB_TESTS_CLIENT_H

#include "machine.h"

/** Adds the clients and begins their history. */
void clients_begin(void);
/** Wakes the clients that wait for this machine. Nothing else wakes them. */
void clients_notify(const struct machine *machine);
/** Waits until a new write is acknowledged. */
void clients_await_write(void);
/**
 * Waits for a new write, stops the clients, waits until all members vote and are up to date, and compares
 * their data.
 */
void clients_end(void);

#endif
