/**
 * @file
 * @brief Reads a dump (dump_format.h): what it gives out stood in a block that was checked as a whole.
 *
 * What is read is foreign: memory grows with the bytes that arrive, never with a number that announces them.
 */
#ifndef BLITZDB_TRANSFER_DUMP_READER_H
#define BLITZDB_TRANSFER_DUMP_READER_H

#include "byte_buffer.h"
#include "entry_source.h"
#include "file_in.h"

/** A dump that is being read. */
struct bzx_dump_reader {
    struct bzx_file_in *in; /**< borrowed */
    uint8_t id[8];
    int64_t started_ms;             /**< when the dump was begun */
    struct bzx_byte_buffer payload; /**< the payload of the current block and of its continuation blocks */
    uint32_t first_block;           /**< of these */
    size_t at;                      /**< the next entry in it */
    uint32_t block;                 /**< number of the next block */
    uint32_t block_entries;         /**< entries of the current block that are left */
    uint32_t block_libraries;       /**< how many of all its entries are libraries */
    struct bzx_block whole;         /**< the current block */
    struct bzx_byte_buffer indexes; /**< a well-formed list (index_list.h) */
    uint64_t entries;               /**< in all blocks so far */
    bool is_ended;                  /**< the end block was read */
};

/** Reads the header and the indexes. */
bool bzx_dump_reader_begin(struct bzx_dump_reader *reader, struct bzx_file_in *in,
                           struct bzx_failure *failure);

/** The next entry, valid until the next call. */
enum bzx_step bzx_dump_reader_next(struct bzx_dump_reader *reader, struct bzx_entry *entry_out,
                                   struct bzx_failure *failure);

/** Reads and checks the next block, or the end. The rest of the current block is dropped. */
bool bzx_dump_reader_load(struct bzx_dump_reader *reader, struct bzx_failure *failure);

/** Returns the block that has just been loaded, instead of its entries. It is valid until the next call. */
struct bzx_block bzx_dump_reader_take_block(struct bzx_dump_reader *reader);

/** Passes over the blocks before this number, checking them. */
bool bzx_dump_reader_skip_to(struct bzx_dump_reader *reader, uint32_t block, struct bzx_failure *failure);

void bzx_dump_reader_deinit(struct bzx_dump_reader *reader);

/**
 * A source that reads a dump from a path or "-". A file is checked as a whole before the first entry is given
 * out; of a pipe this can be said of each block only.
 */
struct bzx_source *bzx_dump_source_open(const char *path, struct bzx_tally *tally,
                                        struct bzx_failure *failure);

#endif
