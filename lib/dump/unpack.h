/**
 * @file
 * @brief Gives the elements of a value in RDB one by one, whatever its encoding. A string is one element, and
 * so are the bytes of a stream (stream_read.h).
 *
 * What is given out is fit for the library: no NaN, no negative time, nothing larger than ::BLITZDB_SIZE_MAX.
 * That no name comes twice shows only where they are collected: bzs_rdb_collect().
 */
#ifndef BLITZDB_SERVER_RDB_UNPACK_H
#define BLITZDB_SERVER_RDB_UNPACK_H

#include <blitzdb/value.h>

#include "rdb/packed.h"

/** A value that is being read. */
struct bzs_rdb_unpack {
    struct bzs_rdb_cursor *from; /**< borrowed; has the failure */
    uint32_t type;               /**< ::blitzdb_type */
    unsigned encoding;
    uint64_t left; /**< elements, or strings of packed ones, that were not begun */
    uint64_t earliest_ms;
    struct bzs_rdb_packed packed;
    struct bzs_rdb_room name, value, block;
};

/** The ::blitzdb_type of an encoding; ::BLITZDB_TYPE_NONE if there is no such type here. */
uint32_t bzs_rdb_type_of(unsigned encoding, unsigned version);

/** Begins the value at the cursor. */
void bzs_rdb_unpack_begin(struct bzs_rdb_unpack *unpack, struct bzs_rdb_cursor *from, unsigned encoding,
                          unsigned version);

/** The next element, valid until the next call; false at the end, and after a failure. */
bool bzs_rdb_unpack_next(struct bzs_rdb_unpack *unpack, blitzdb_element *element_out);

void bzs_rdb_unpack_end(struct bzs_rdb_unpack *unpack);

/** Adds an element to a value that is being built; ::BLITZDB_CORRUPT if its name is there already. */
blitzdb_status bzs_rdb_collect(blitzdb_value *value, uint32_t type, const blitzdb_element *element);

#endif
