/**
 * @file
 * @brief The checks that an import makes before it changes a server or a deployment of several groups.
 *
 * The baseline is read first. preflight.h measures the source and calls bzx_target_check(), and evictions
 * are reported after the run.
 */
#ifndef BLITZDB_TRANSFER_TARGET_CHECK_H
#define BLITZDB_TRANSFER_TARGET_CHECK_H

#include "put_mode.h"
#include "source_stats.h"
#include "tally.h"
#include "target/evictions.h"

/** The state of the target before the run. */
struct bzx_target_baseline {
    char name[BZT_ENDPOINT_NAME_SIZE]; /**< the leader of group 0, for messages */
    uint64_t keys;                     /**< the keys of all groups */
    char run_ids[BZX_GROUPS_MAX][64];  /**< the run_id of each leader, or "-" */
    uint64_t flushes[BZX_GROUPS_MAX];  /**< the blitzdb_flushes of each leader */
    bool has_unfinished_import;        /**< A run of import --follow has not ended in some group. */
    bool has_partial_import;           /**< Some group has the mark of bzx_target_mark_partial(). */
    bool lacks_import_command;         /**< Some leader is not BlitzDB 0.1.2 or later. */
    struct bzx_evictions evictions[BZX_GROUPS_MAX];
};

/** Reads the state of every group. */
bool bzx_target_read_baseline(struct bzx_deployment *deployment, struct bzx_target_baseline *baseline_out,
                              struct bzx_failure *failure);

/**
 * Fails if the target certainly cannot take the data in `stats`, because it lacks a database or has too
 * little memory. Prints a warning on standard error if that is in doubt. The target is not changed. Whether
 * it may hold keys is decided by bzx_put_rule_admits(), with the keys of the baseline.
 */
bool bzx_target_check(struct bzx_deployment *deployment, const struct bzx_source_stats *stats,
                      enum bzx_put_mode mode, struct bzx_failure *failure);

/** Returns true if an estimate suggests that the data does not fit, so that it is worth reading the keys. */
bool bzx_target_needs_exact_stats(struct bzx_deployment *deployment, const struct bzx_source_stats *stats);

/**
 * Sets or clears `import_partial` in the INFO of each group, so that an interrupted run does not look
 * complete. A target that lacks the command IMPORT, or forbids it to this user, gets no mark. Returns false,
 * after a warning, if a group keeps its mark because a database was flushed or swapped meanwhile.
 */
bool bzx_target_mark_partial(struct bzx_deployment *deployment, const struct bzx_target_baseline *baseline,
                             bool is_partial);

/**
 * Warns if the target has evicted keys since the baseline. If the target was empty at the baseline, those
 * keys came from this run and are counted as left out. `advice` says how to repeat the run.
 */
void bzx_target_report_evictions(struct bzx_deployment *deployment,
                                 const struct bzx_target_baseline *baseline, const char *advice,
                                 struct bzx_tally *tally);

#endif
