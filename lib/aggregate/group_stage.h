/**
 * @file
 * @brief Implements GROUP by hash aggregation, for rows from any stage. The query executor has a faster
 * grouping, which can read only stored fields.
 */
#ifndef BZD_GROUP_STAGE_H
#define BZD_GROUP_STAGE_H

#include "aggregate/stage.h"

/**
 * Prepares the stage. The caller must check the execution's status after this call and after
 * bzd_group_stage_take().
 */
void bzd_group_stage_init(struct bzd_stage *stage, struct bzd_execution *execution);

/** Adds the input row to its groups. */
void bzd_group_stage_take(struct bzd_stage *stage, struct bzd_execution *execution);

/**
 * Writes the next group to the output row. Groups are returned in the order in which they were first seen.
 * Returns false if no group is left.
 */
bool bzd_group_stage_next(struct bzd_stage *stage, struct bzd_execution *execution);

#endif
