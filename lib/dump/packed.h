/**
 * @file
 * @brief Reads the forms in which Redis packs the items of a small value into one string.
 *
 *     form      head, in bytes                      item                                        end
 *     ziplist   4 size, 4 offset of last, 2 count   previous item's size, string or integer     0xFF
 *     listpack  4 size, 2 count                     string or integer, its own size backwards   0xFF
 *     intset    4 width, 4 count                    an integer; they ascend
 *     zipmap    1 count of pairs                    a string; values have spare bytes           0xFF
 *
 * Every size, offset and count is checked against the actual bytes.
 */
#ifndef BZD_RDB_PACKED_H
#define BZD_RDB_PACKED_H

#include "dump/cursor.h"

enum bzd_rdb_form {
    BZD_RDB_PLAIN, /**< not packed: the string is its only item */
    BZD_RDB_ZIPLIST,
    BZD_RDB_LISTPACK,
    BZD_RDB_INTSET,
    BZD_RDB_ZIPMAP,
};

/** A reader of a packed string. A zeroed reader has no more items. */
struct bzd_rdb_packed {
    struct bzd_rdb_cursor cursor; /**< reads the items, and keeps any failure */
    enum bzd_rdb_form form;
    uint64_t count;       /**< the count from the header, or UINT64_MAX if it was too large to store there */
    uint64_t taken;       /**< the items read so far */
    uint64_t size_before; /**< in a ziplist, the size of the item that was read last */
    uint64_t last_size;   /**< in a ziplist, the size of the final item according to the header */
    unsigned width;       /**< in an intset, the bytes of each item */
    int64_t number;       /**< in an intset or a listpack, the integer that was read last */
};

/** Reads the header of a packed string. The bytes are borrowed. */
void bzd_rdb_packed_begin(struct bzd_rdb_packed *packed, enum bzd_rdb_form form, struct bzd_slice bytes);

/** Returns true if another item follows. If not, the cursor's status shows whether the string was valid. */
bool bzd_rdb_packed_has_more(struct bzd_rdb_packed *packed);

/** Returns the next item. An integer is returned as its digits. */
struct bzd_slice bzd_rdb_packed_take(struct bzd_rdb_packed *packed, struct bzd_rdb_scratch *scratch);

/** The general path of bzd_rdb_packed_take_integer(), which decodes an item of any size. */
uint64_t bzd_rdb_packed_decode_integer(struct bzd_rdb_cursor *cursor);

/** Returns the next item of a listpack, which must be an integer or its digits, modulo 2^64. */
static inline uint64_t bzd_rdb_packed_take_integer(struct bzd_rdb_packed *listpack) {
    struct bzd_rdb_cursor *cursor = &listpack->cursor;
    listpack->taken++;
    /* Most of these items are an integer of 7 bits, followed by the size 1. */
    if (bzd_rdb_is_good(cursor) && cursor->end - cursor->at >= 2 && (uint8_t)cursor->at[0] < 0x80 &&
        cursor->at[1] == 1) {
        cursor->at += 2;
        return (uint8_t)cursor->at[-2];
    }
    return bzd_rdb_packed_decode_integer(cursor);
}

#endif
