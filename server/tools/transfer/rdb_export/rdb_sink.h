/**
 * @file
 * @brief A sink that writes an RDB file for Redis or Valkey, and reports what the file cannot hold.
 */
#ifndef BLITZDB_TRANSFER_RDB_SINK_H
#define BLITZDB_TRANSFER_RDB_SINK_H

#include "entry_source.h"
#include "protocol/rdb/rdb_writer.h"
#include "transfer_progress.h"

struct bzx_rdb_sink_options {
    const char *path; /**< "-" is standard output */
    enum bzs_rdb_target target;
    /**
     * The source may return a key twice, as SCAN does. Redis refuses such a file, so only the first copy is
     * written.
     */
    bool may_repeat_keys;
    struct bzx_progress *progress; /**< The sink erases this progress line before it prints a message. */
};

struct bzx_sink *bzx_rdb_sink_open(const struct bzx_rdb_sink_options *options, struct bzx_tally *tally,
                                   struct bzx_failure *failure);

#endif
