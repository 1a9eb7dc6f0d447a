/**
 * @file
 * @brief Commands on data, by the steps of consensus/raft_status.h, between which time passes.
 */
#ifndef BLITZDB_TESTS_CLIENT_H
#define BLITZDB_TESTS_CLIENT_H

#include "machine.h"

/** Adds the clients, and begins their history. */
void clients_begin(void);
/** Wakes those that wait for a machine. Nothing else does. */
void clients_notify(const struct machine *machine);
/** Waits for a new write to be acknowledged. */
void clients_await_write(void);
/** Does that, stops them, waits until all members vote and have everything, and compares their data. */
void clients_end(void);

#endif
