/**
 * @file
 * @brief Sorts any rows with the query's top-N sort. Only the rows that may be among the first N are copied.
 */
#ifndef BZD_SORT_STAGE_H
#define BZD_SORT_STAGE_H

#include "aggregate/stage.h"

/** Prepares the stage. The caller checks the status of the execution, also after the next function. */
void bzd_sort_stage_init(struct bzd_stage *stage, struct bzd_execution *execution);

/** Offers the input row. */
void bzd_sort_stage_take(struct bzd_stage *stage, struct bzd_execution *execution);

/** Makes the next row in sorted order the output row. Returns false after the last one. */
bool bzd_sort_stage_next(struct bzd_stage *stage);

#endif
