/**
 * @file
 * @brief Trims a stream, either on request or as part of an append.
 */
#ifndef BZD_DB_STREAM_REMOVE_H
#define BZD_DB_STREAM_REMOVE_H

#include "streams/stream_update.h"

/**
 * Copies the options, which may be NULL, and their flags into an operation. Returns false if they are not
 * valid.
 */
bool bzd_stream_take_options(const blitzdb_stream_options *given, struct bzd_stream_operation *operation);
/**
 * Returns the ranks of the entries that the options trim. If `coming` is given, it counts that new entry too.
 */
struct bzd_ranks bzd_stream_excess(const struct bzd_stream_update *update, const blitzdb_stream_id *coming);
/** Removes the excess entries, as far as the flags allow it. */
void bzd_stream_trim(struct bzd_stream_update *update, struct bzd_stream_head *head, struct bzd_ranks excess);
/**
 * Trims just before an append if at most one entry has to go. Returns false if the caller must trim
 * afterwards.
 */
bool bzd_stream_trim_ahead(struct bzd_stream_update *update, struct bzd_stream_head head,
                           struct bzd_ranks excess);

#endif
