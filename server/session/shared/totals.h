/**
 * @file
 * @brief Statistics over all workers: totals since the start or since CONFIG RESETSTAT, rates, and peak
 * memory.
 *
 * A worker writes its counters without locked instructions, so no other thread may set them. A reset
 * therefore records their values as a baseline, which is subtracted when they are reported.
 */
#ifndef BLITZDB_SERVER_TOTALS_H
#define BLITZDB_SERVER_TOTALS_H

#include "session/shared/shared.h"

/** Returns the sums of the workers' counters since the start. */
struct bzs_totals bzs_totals_since_start(const struct bzs_server *server);

/** Returns the sums of the workers' counters since CONFIG RESETSTAT. */
struct bzs_totals bzs_totals_since_reset(const struct bzs_server *server);

/** Resets the counters that INFO shows to zero. */
void bzs_totals_reset(struct bzs_server *server);

/** Starts the first sampling interval. */
void bzs_rates_init(struct bzs_rates *rates);

/** Updates the rates. The maintenance job (jobs/keeper.h) calls this every second. */
void bzs_rates_sample(struct bzs_server *server, const blitzdb_stats_info *stats);

/** Records the memory use if it is a new peak. */
void bzs_rates_note_memory(struct bzs_rates *rates, uint64_t memory_bytes);

#endif
