/**
 * @file
 * @brief Turns the steps of a pipeline into stages, and pushes as many steps as possible down into the query.
 *
 * The query takes over a leading GROUP with simple reducers on stored fields, then a SORT by its columns, and
 * then a LIMIT. A pipeline of only these steps is therefore as fast as the query.
 */
#ifndef BZD_STAGE_PLANNER_H
#define BZD_STAGE_PLANNER_H

#include "aggregate/stage.h"

struct bzd_stage_plan {
    struct bzd_schema *source; /**< the rows that the query returns */
    struct bzd_schema *result;
    struct bzd_stage *stages; /**< one for each step */
    size_t stage_count;
    /**
     * The index of the stage whose input rows are counted for the total, or `stage_count` if the result rows
     * are counted.
     */
    size_t counting;
    bool is_empty;                   /**< the query has taken over a LIMIT of 0 rows */
    uint8_t returned[BZD_SLOTS_MAX]; /**< the slots of the result that have a name */
    size_t returned_count;
};

/** Fills in a zeroed plan, and the columns, flags and limits of the query. Returns false if the query has
 * failed. */
bool bzd_stage_planner_run(struct bzd_stage_plan *plan, struct bzd_execution *execution,
                           const blitzdb_pipeline *pipeline);

#endif
