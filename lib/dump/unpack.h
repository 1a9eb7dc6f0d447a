/**
 * @file
 * @brief Returns the elements of an RDB value one by one, whatever its encoding. A string is one element, and
 * so are the bytes of a stream (stream_read.h) and the text of a JSON document (json_read.h).
 *
 * The elements are valid for the library: they have no NaN, no negative time, and nothing larger than
 * ::BLITZDB_SIZE_MAX. Duplicate names are not detected here.
 */
#ifndef BZD_RDB_UNPACK_H
#define BZD_RDB_UNPACK_H

#include "dump/packed.h"

/** A value that is being read. */
struct bzd_rdb_unpack {
    struct bzd_rdb_cursor from; /**< keeps any failure */
    uint32_t type;              /**< ::blitzdb_type */
    unsigned encoding;
    uint64_t left; /**< the elements, or packed strings of elements, that are still unread */
    uint64_t earliest_ms;
    struct bzd_rdb_packed packed;
    struct bzd_rdb_scratch name, value, block;
};

void bzd_rdb_unpack_begin(struct bzd_rdb_unpack *unpack, const blitzdb_env *env,
                          const blitzdb_rdb_value *value);

/**
 * Reads the next element, which is valid until the next call. Returns false at the end, and after a failure.
 */
bool bzd_rdb_unpack_next(struct bzd_rdb_unpack *unpack, blitzdb_element *element_out);

void bzd_rdb_unpack_end(struct bzd_rdb_unpack *unpack);

#endif
