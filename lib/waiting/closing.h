/**
 * @file
 * @brief Counts the calls that may block, so that blitzdb_close() can end them before it frees anything.
 */
#ifndef BZD_CLOSING_H
#define BZD_CLOSING_H

#include "write/core.h"

/** Registers a call. bzd_closing_leave() must follow. */
void bzd_closing_enter(struct bzd_core *core);
/** Unregisters a call. The database may be freed before this function returns. */
void bzd_closing_leave(struct bzd_core *core);
bool bzd_closing_has_begun(const struct bzd_core *core);
/** Wakes the waiting calls, and returns when all registered calls have called bzd_closing_leave(). */
void bzd_closing_end_waits(struct bzd_core *core);

#endif
