/**
 * @file
 * @brief Lets a decoder build the rows of stream entries itself, so that it can add them in bulk.
 */
#ifndef BZD_DB_STREAM_ADD_H
#define BZD_DB_STREAM_ADD_H

#include "streams/stream_update.h"

/**
 * Gets the number with which the row of an entry refers to a field list (rows.h), or 0 if the row must
 * contain the list. It creates the stream and the row of the list if necessary. `stream` is the handle of a
 * value without a key.
 */
blitzdb_status bzd_stream_share_list(blitzdb *stream, struct bzd_slice list, int32_t *number_out);

#endif
