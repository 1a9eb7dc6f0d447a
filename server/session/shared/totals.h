/**
 * @file
 * @brief Numbers of all workers together: totals since the start or since CONFIG RESETSTAT, rates, and the
 *        peak of the memory.
 *
 * Counters of the workers are written without locked instructions by their own threads, so nobody else may
 * set them: what they were at a reset is remembered, and subtracted wherever they are shown.
 */
#ifndef BLITZDB_SERVER_TOTALS_H
#define BLITZDB_SERVER_TOTALS_H

#include "session/shared/shared.h"

/** Adds up the counters of the workers, since the start ... */
struct bzs_totals bzs_totals_since_start(const struct bzs_server *server);

/** ... or since CONFIG RESETSTAT. */
struct bzs_totals bzs_totals_since_reset(const struct bzs_server *server);

/** Makes the counters that INFO shows begin again at zero. */
void bzs_totals_reset(struct bzs_server *server);

/** Begins to sample. */
void bzs_rates_init(struct bzs_rates *rates);

/** Samples; `user` is the server. What the keeper calls every second. */
void bzs_rates_sample(void *user, const blitzdb_stats_info *stats);

/** Remembers the highest memory use. */
void bzs_rates_note_memory(struct bzs_rates *rates, uint64_t memory_bytes);

#endif
