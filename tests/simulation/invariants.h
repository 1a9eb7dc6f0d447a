/**
 * @file
 * @brief Checks the safety rules for votes and leases. A violation shows here at once, whereas a client would
 * notice it only by a rare coincidence.
 */
#ifndef BLITZDB_TESTS_INVARIANTS_H
#define BLITZDB_TESTS_INVARIANTS_H

#include "machine.h"

/** Forgets what the previous run has sent. */
void invariants_begin(void);
/** Checks an outgoing message: a member votes for at most one candidate in a term. */
void invariants_check_message(struct machine *sender, const void *bytes, size_t size);
/** Checks a member that has just started: it remembers its last vote. */
void invariants_check_start(const struct machine *machine);
/** Checks a member after a tick: a term has at most one leader, and no earlier leader still has a lease. */
void invariants_check_tick(struct machine *machine);

#endif
