/**
 * @file
 * @brief Marks the words of a text that the query looks for (::BLITZDB_COLUMN_HIGHLIGHT).
 */
#ifndef BZD_HIGHLIGHT_H
#define BZD_HIGHLIGHT_H

#include "query/planner.h"

/** The output of one column. A zeroed structure is ready for use. */
struct bzd_highlight {
    uint8_t *bytes;
    size_t size, capacity;
};

/** Replaces a BYTES datum of a field with a marked copy, which is valid until the next call with `output`. */
void bzd_highlight(struct bzd_highlight *output, struct bzd_execution *execution,
                   const struct bzd_field *field, blitzdb_datum *datum);

#endif
