/**
 * @file
 * @brief What an agreed database shares with a copy, which it is while it follows.
 */
#ifndef BZD_DB_REPLICA_H
#define BZD_DB_REPLICA_H

#include "write/core.h"

/** Forgets all that came from the source. The caller has set `is_busy`, and holds no lock. */
void bzd_replica_clear(struct bzd_core *core);

#endif
