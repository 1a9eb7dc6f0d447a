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
 * Returns the ranks of the entries that the call's options trim. `coming` is NULL, or the id of an entry that
 * is about to be appended and is counted as if it were already there.
 */
struct bzd_ranks bzd_stream_excess(const struct bzd_stream_update *update, const blitzdb_stream_id *coming);
/** Removes the excess entries. With ONLY_ACKED, it keeps the entries that a consumer group still needs. */
void bzd_stream_trim(struct bzd_stream_update *update, struct bzd_stream_head *head, struct bzd_ranks excess);
/**
 * Trims the stream before an append, which is possible if exactly one existing entry is to be removed and the
 * flags do not involve consumer groups. Returns true if nothing is left to trim, and false if the caller must
 * call bzd_stream_trim() after the append.
 */
bool bzd_stream_trim_ahead(struct bzd_stream_update *update, struct bzd_stream_head head,
                           struct bzd_ranks excess);

#endif
