/**
 * @file
 * @brief Writes entries as JSON lines, as CSV, or as commands of the Redis protocol.
 *
 * docs/moving-data.md describes the three.
 */
#ifndef BLITZDB_TRANSFER_EXPORT_SINK_H
#define BLITZDB_TRANSFER_EXPORT_SINK_H

#include "entry_source.h"

enum bzx_export_format {
    BZX_EXPORT_JSONL,
    BZX_EXPORT_CSV,
    BZX_EXPORT_RESP,
    BZX_EXPORT_RDB, /**< has a sink of its own (rdb_export/rdb_sink.h) */
};

/** A sink that writes to a path or "-". */
struct bzx_sink *bzx_export_sink_open(const char *path, enum bzx_export_format format,
                                      struct bzx_tally *tally, struct bzx_failure *failure);

#endif
