/**
 * @file
 * @brief Implements SORT for rows from any stage, using the query executor's top-N sort. Only the rows that
 * may be among the first N are copied.
 */
#ifndef BZD_SORT_STAGE_H
#define BZD_SORT_STAGE_H

#include "aggregate/stage.h"

/**
 * Prepares the stage. The caller must check the execution's status after this call and after
 * bzd_sort_stage_take().
 */
void bzd_sort_stage_init(struct bzd_stage *stage, struct bzd_execution *execution);

/** Adds the input row to the sort, unless it cannot be among the first N. */
void bzd_sort_stage_take(struct bzd_stage *stage, struct bzd_execution *execution);

/** Writes the next row in sorted order to the output row. Returns false if no row is left. */
bool bzd_sort_stage_next(struct bzd_stage *stage);

#endif
