/**
 * @file
 * @brief Trimming, which an append does as well.
 */
#ifndef BZD_DB_STREAM_REMOVE_H
#define BZD_DB_STREAM_REMOVE_H

#include "streams/stream_update.h"

/** Takes options, or NULL, and their flags into an order; false: they are not valid. */
bool bzd_stream_take_options(const blitzdb_stream_options *given, struct bzd_stream_operation *operation);
/** The entries that the options want gone; with `coming`, once that one is there too. */
struct bzd_ranks bzd_stream_excess(const struct bzd_stream_update *update, const blitzdb_stream_id *coming);
/** Removes so many, as far as the flags allow it. */
void bzd_stream_trim(struct bzd_stream_update *update, struct bzd_stream_head *head, struct bzd_ranks excess);
/** The same right before an append, if at most one entry has to go; returns whether that is so. */
bool bzd_stream_trim_ahead(struct bzd_stream_update *update, struct bzd_stream_head head,
                           struct bzd_ranks excess);

#endif
