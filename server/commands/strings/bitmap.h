/**
 * @file
 * @brief What the commands on bits share: offsets as arguments, and a value that is changed bit by bit.
 */
#ifndef BLITZDB_SERVER_COMMAND_BITMAP_H
#define BLITZDB_SERVER_COMMAND_BITMAP_H

#include "commands/data.h"
#include "commands/strings/bits.h"

/** The value of a transaction's first key, while bits are written to it. */
struct bzs_bitmap {
    blitzdb_txn *txn;
    const uint8_t *data; /**< borrowed until the next write */
    size_t size;
    bool has_changed;
};

/**
 * Reads the offset of a bit, below 8 * proto-max-bulk-len; "#n" is n times `multiple`, unless that is 0.
 * False: the error reply has been written.
 */
bool bzs_bitmap_offset(struct bzs_call *call, struct bzs_slice text, unsigned multiple, uint64_t *offset_out);

/** Shows the value, after extending it with zeros to at least `size_min` bytes, which is not 0. */
blitzdb_status bzs_bitmap_open(blitzdb_txn *txn, size_t size_min, struct bzs_bitmap *bitmap_out);

/** Stages an integer that lies within the value, unless the value has these bits already. */
blitzdb_status bzs_bitmap_write(struct bzs_bitmap *bitmap, uint64_t at, struct bzs_bits_type type,
                                int64_t value);

#endif
