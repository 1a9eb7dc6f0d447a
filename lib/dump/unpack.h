/**
 * @file
 * @brief Gives the elements of a value in RDB one by one, whatever its encoding. A string is one element, and
 * so are the bytes of a stream (stream_read.h).
 *
 * What is given out is fit for the library: no NaN, no negative time, nothing larger than ::BLITZDB_SIZE_MAX.
 * Duplicate names are not detected here.
 */
#ifndef BZD_RDB_UNPACK_H
#define BZD_RDB_UNPACK_H

#include "dump/packed.h"

/** A value that is being read. */
struct bzd_rdb_unpack {
    struct bzd_rdb_cursor from; /**< has the failure */
    uint32_t type;              /**< ::blitzdb_type */
    unsigned encoding;
    uint64_t left; /**< elements, or strings of packed ones, that were not begun */
    uint64_t earliest_ms;
    struct bzd_rdb_packed packed;
    struct bzd_rdb_room name, value, block;
};

void bzd_rdb_unpack_begin(struct bzd_rdb_unpack *unpack, const blitzdb_env *env,
                          const blitzdb_rdb_value *value);

/** The next element, valid until the next call; false at the end, and after a failure. */
bool bzd_rdb_unpack_next(struct bzd_rdb_unpack *unpack, blitzdb_element *element_out);

void bzd_rdb_unpack_end(struct bzd_rdb_unpack *unpack);

#endif
