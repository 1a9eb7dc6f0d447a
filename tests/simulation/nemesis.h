/**
 * @file
 * @brief The faults and orders of a run. Each run has its own choice of kinds, so that rare ones meet.
 */
#ifndef BLITZDB_TESTS_NEMESIS_H
#define BLITZDB_TESTS_NEMESIS_H

/** Ends the calm. */
void nemesis_begin(void);
/** Heals everything, and waits until a member that was wiped is replaced. */
void nemesis_end(void);

#endif
