/**
 * @file
 * @brief A dump.rdb of Redis or Valkey as a source. Arrays, functions and what belongs to modules
 * are passed over and counted.
 */
#ifndef BLITZDB_TRANSFER_RDB_SOURCE_H
#define BLITZDB_TRANSFER_RDB_SOURCE_H

#include "entry_source.h"
#include "file_in.h"
#include "protocol/rdb/rdb_file.h"

/** The RDB at the beginning of a file. The caller sets the first three members and zeroes the rest. */
struct bzx_rdb_reader {
    struct bzx_file_in *in;
    struct bzx_tally *tally;
    struct bzx_choice choice; /**< other keys are neither given out nor missed */
    struct bzs_rdb_file file;
    struct bzx_packing value;
    uint64_t records;             /**< keys and foreign things so far */
    struct bzs_slice placeholder; /**< if set, a key of an unknown type is returned as this string */
    bool has_placed;              /**< the placeholder was used */
};

/** RDB begins with REDIS or VALKEY. */
static inline bool bzx_rdb_may_begin_with(int byte) {
    return byte == 'R' || byte == 'V';
}

/** Nothing of the file may have been read. */
bool bzx_rdb_reader_begin(struct bzx_rdb_reader *reader, struct bzx_failure *failure);

/** The next entry. At the end the checksum has been compared, and the file stands behind it. */
enum bzx_step bzx_rdb_reader_next(struct bzx_rdb_reader *reader, struct bzx_entry *entry_out,
                                  struct bzx_failure *failure);

void bzx_rdb_reader_deinit(struct bzx_rdb_reader *reader);

/** A source that reads a path or "-", which is checked as a whole before the first entry is given out. */
struct bzx_source *bzx_rdb_source_open(const char *path, struct bzx_choice choice, struct bzx_tally *tally,
                                       struct bzx_failure *failure);

#endif
