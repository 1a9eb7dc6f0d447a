/**
 * @file
 * @brief Writes a stream as a JSON array: its entries, its ids, and each group with its consumers and pending
 * entries. json_line.h decodes that array.
 */
#ifndef BLITZDB_TRANSFER_STREAM_JSON_H
#define BLITZDB_TRANSFER_STREAM_JSON_H

#include "stream_entry.h"

/** Appends the stream of a value's handle. Returns false if memory runs out. */
bool bzx_stream_json_encode(struct bzx_byte_buffer *out, blitzdb *stream);

#endif
