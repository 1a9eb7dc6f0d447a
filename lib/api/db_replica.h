/**
 * @file
 * @brief The part of a replica that a consensus database also uses while it is a follower.
 */
#ifndef BZD_DB_REPLICA_H
#define BZD_DB_REPLICA_H

#include "write/core.h"

/** Discards everything that came from the primary. The caller has set `is_busy`, and holds no lock. */
void bzd_replica_clear(struct bzd_core *core);

#endif
