/**
 * @file
 * @brief A source that reads a dump.rdb of Redis or Valkey. Keys of Redis's array type and the data of
 * modules other than JSON are skipped and counted.
 */
#ifndef BLITZDB_TRANSFER_RDB_SOURCE_H
#define BLITZDB_TRANSFER_RDB_SOURCE_H

#include "entry_source.h"
#include "file_in.h"
#include "protocol/rdb/rdb_file.h"

/**
 * A reader of the RDB at the start of a file. The caller sets the first three members and zeroes the rest.
 */
struct bzx_rdb_reader {
    struct bzx_file_in *in;
    struct bzx_tally *tally;
    struct bzx_choice choice; /**< other keys are neither returned nor counted as left out */
    struct bzs_rdb_file file;
    struct bzx_packing value;
    uint64_t records;             /**< the keys and unsupported records so far */
    struct bzs_slice placeholder; /**< if set, a key of an unknown type is returned as this string */
    bool has_placed;              /**< the placeholder was used */
};

/** Returns true for the first byte of REDIS or VALKEY, with which an RDB begins. */
static inline bool bzx_rdb_may_begin_with(int byte) {
    return byte == 'R' || byte == 'V';
}

/** Reads the header. Nothing may have been read from the file yet. */
bool bzx_rdb_reader_begin(struct bzx_rdb_reader *reader, struct bzx_failure *failure);

/** Returns the next entry. At the end the checksum has been verified, and the file is positioned after it. */
enum bzx_step bzx_rdb_reader_next(struct bzx_rdb_reader *reader, struct bzx_entry *entry_out,
                                  struct bzx_failure *failure);

/**
 * Converts the current record into an entry. Returns false if the record is skipped, or the cursor has
 * failed.
 */
bool bzx_rdb_reader_take(struct bzx_rdb_reader *reader, struct bzx_entry *entry_out);

/** Returns true if the result is not an error, and otherwise describes it in the failure. */
bool bzx_rdb_check(enum bzs_rdb_result result, const char *name, uint64_t offset,
                   struct bzx_failure *failure);

void bzx_rdb_reader_deinit(struct bzx_rdb_reader *reader);

/** Opens a source for a path or "-". The whole file is validated before the first entry is returned. */
struct bzx_source *bzx_rdb_source_open(const char *path, struct bzx_choice choice, struct bzx_tally *tally,
                                       struct bzx_failure *failure);

#endif
