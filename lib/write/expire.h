/**
 * @file
 * @brief Removes keys and elements of collections when they expire.
 *
 * The callers must hold no lock, and several threads may call at once.
 */
#ifndef BZD_EXPIRE_H
#define BZD_EXPIRE_H

#include "write/core.h"

/** Removes what is due, for about half a millisecond. Returns true if another round should follow at once. */
bool bzd_expire_round(struct bzd_core *core);

/** Returns the Unix time before which a round would remove nothing, or ::BZD_NEVER. */
int64_t bzd_expire_next_ms(const struct bzd_core *core);

/**
 * Removes all expired elements of collections after a recovery. Replay restores elements that had expired,
 * and even whole large collections that contain only such elements.
 */
void bzd_expire_elements(struct bzd_core *core);

#endif
