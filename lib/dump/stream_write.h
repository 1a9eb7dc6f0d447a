/**
 * @file
 * @brief Writes a stream in RDB, in the layout that stream_read.h describes.
 */
#ifndef BZD_RDB_STREAM_WRITE_H
#define BZD_RDB_STREAM_WRITE_H

#include "dump/payload.h"
#include "dump/stream_read.h"

/**
 * Begins the payload and writes the stream in `stream`, which is the handle of a ::blitzdb_value. It uses the
 * oldest encoding that can hold all parts of the stream. Before RDB version 14, pending entries without a
 * consumer are assigned to the first consumer.
 */
blitzdb_status bzd_rdb_stream_write(struct bzd_rdb_payload *payload, blitzdb *stream,
                                    const blitzdb_dump_options *options);

#endif
