/**
 * @file
 * @brief The nemesis injects faults and admin requests. Each run enables a random subset of their kinds, so
 * that rare kinds also occur together.
 */
#ifndef BLITZDB_TESTS_NEMESIS_H
#define BLITZDB_TESTS_NEMESIS_H

/** Starts injecting faults. */
void nemesis_begin(void);
/** Heals all faults, and waits until a wiped member has been replaced. */
void nemesis_end(void);

#endif
