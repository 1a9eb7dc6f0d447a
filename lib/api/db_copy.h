/**
 * @file
 * @brief What an agreed database shares with a copy, which it is while it follows.
 */
#ifndef BZD_DB_COPY_H
#define BZD_DB_COPY_H

#include "write/core.h"

/** Forgets all that came from the source. The caller has set `is_busy`, and holds no lock. */
void bzd_copy_clear(struct bzd_core *core);

#endif
