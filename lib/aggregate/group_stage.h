/**
 * @file
 * @brief Hash aggregation of any rows. The query's own grouping is faster, but reads only stored fields.
 */
#ifndef BZD_GROUP_STAGE_H
#define BZD_GROUP_STAGE_H

#include "aggregate/stage.h"

/** Prepares the stage. The caller checks the status of the execution, also after the next function. */
void bzd_group_stage_init(struct bzd_stage *stage, struct bzd_execution *execution);

/** Adds the input row to its groups. */
void bzd_group_stage_take(struct bzd_stage *stage, struct bzd_execution *execution);

/** Makes the next group the output row, in the order of their first rows. Returns false after the last one.
 */
bool bzd_group_stage_next(struct bzd_stage *stage, struct bzd_execution *execution);

#endif
