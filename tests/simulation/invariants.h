/**
 * @file
 * @brief Watches votes and leases: a broken one shows here at once, to a client only by a rare coincidence.
 */
#ifndef BLITZDB_TESTS_INVARIANTS_H
#define BLITZDB_TESTS_INVARIANTS_H

#include "machine.h"

/** Sees a letter that a member sends: it has one vote in a term. */
void invariants_check_message(struct machine *sender, const void *bytes, size_t size);
/** Sees a member that has started: it knows its last vote. */
void invariants_check_start(const struct machine *machine);
/** Sees a member behind a turn: a term has one leader, and no lease of an earlier one lasts into it. */
void invariants_check_tick(struct machine *machine);

#endif
