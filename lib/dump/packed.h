/**
 * @file
 * @brief Reads the forms in which Redis packs the items of a small value into one string.
 *
 *     form      head, in bytes                      item                                        end
 *     ziplist   4 size, 4 offset of last, 2 count   size of the one before, string or integer   0xFF
 *     listpack  4 size, 2 count                     string or integer, its own size backwards   0xFF
 *     intset    4 width, 4 count                    an integer; they ascend
 *     zipmap    1 count of pairs                    a string; values have spare bytes           0xFF
 *
 * Every size, offset and count in them is compared with what is there.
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

/** Zeroed, it has no more items. */
struct bzd_rdb_packed {
    struct bzd_rdb_cursor cursor; /**< over the items; has the failure */
    enum bzd_rdb_form form;
    uint64_t count;       /**< as announced; UINT64_MAX: too many to tell */
    uint64_t taken;       /**< items so far */
    uint64_t size_before; /**< ziplist: of the item that was taken last */
    uint64_t last_size;   /**< ziplist: of the last item, as announced */
    unsigned width;       /**< intset */
    int64_t number;       /**< intset: the item that was taken last */
};

/** Reads the head; the bytes are borrowed. */
void bzd_rdb_packed_begin(struct bzd_rdb_packed *packed, enum bzd_rdb_form form, struct bzd_slice bytes);

/** Whether an item follows; if not, the cursor tells whether all was well. */
bool bzd_rdb_packed_has_more(struct bzd_rdb_packed *packed);

/** The next item, an integer as its digits. */
struct bzd_slice bzd_rdb_packed_take(struct bzd_rdb_packed *packed, struct bzd_rdb_room *room);

#endif
