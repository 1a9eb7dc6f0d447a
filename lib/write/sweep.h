/**
 * @file
 * @brief The sweep, which compacts entries so that memory can be given back to the system.
 */
#ifndef BZD_SWEEP_H
#define BZD_SWEEP_H

#include "write/core.h"

/** Removes what has expired and then moves entries, each for about half a millisecond. Returns true if
 * another round should follow at once. No lock is held. */
bool bzd_sweep_round(struct bzd_core *core);

#endif
