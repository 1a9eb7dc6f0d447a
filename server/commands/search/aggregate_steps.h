/**
 * @file
 * @brief Translates the arguments of FT.AGGREGATE into a pipeline of the library.
 *
 * The steps keep their order, except for the limits of Redis's SORTBY. A SORTBY returns MAX rows, or 10. A
 * LIMIT next to it replaces that number, even if the LIMIT comes first.
 */
#ifndef BLITZDB_SERVER_AGGREGATE_STEPS_H
#define BLITZDB_SERVER_AGGREGATE_STEPS_H

#include "commands/search/query_context.h"
#include "cursors/cursors.h"

/** The parsed arguments of one FT.AGGREGATE. The caller sets `context` and zeroes the rest. */
struct bzs_steps {
    struct bzs_query_context *context;
    blitzdb_pipeline pipeline;
    bool has_cursor;
    struct bzs_cursor rows;
    /* Only the parser uses the following members. */
    blitzdb_step *next_step;
    blitzdb_step_term *next_term;
    blitzdb_step *sort_limit;  /**< the limit of the latest SORTBY, until a LIMIT or a GROUPBY follows */
    blitzdb_step *early_limit; /**< a LIMIT that also applies to a SORTBY that follows it */
    bool is_sorted, has_max, is_filtered; /**< these describe the steps since the latest SORTBY */
};

/** Parses the arguments and the query text. Returns false after an error reply. */
bool bzs_steps_read(struct bzs_steps *steps);

#endif
