/**
 * @file
 * @brief Encodes the members of sets and the elements of lists as items, in which integers take few bytes.
 *
 * No UTF-8 text begins with one of the special bytes, so nearly all other names are stored as they are:
 *
 *     10xxxxxx, and up to 8 more bytes   an integer, lowest bits first, with its sign in the lowest bit
 *     0xC1                               an escape before a name that would look like one of these two forms
 *
 * An item in a page is as short as possible, so equal names have equal items.
 */
#ifndef BZD_INTEGER_ITEM_H
#define BZD_INTEGER_ITEM_H

#include "base/number.h"
#include "pages/page.h"

enum { BZD_INTEGER_ITEM_MAX = 9, BZD_ITEM_ESCAPE = 0xC1 };

static inline bool bzd_item_is_integer(struct bzd_slice item) {
    return item.size - 1 < BZD_INTEGER_ITEM_MAX && *(const uint8_t *)item.data >> 6 == 2;
}

/** Returns the bytes of an item after its escape, if it has one. */
static inline struct bzd_slice bzd_item_unescaped(struct bzd_slice item) {
    const uint8_t *bytes = item.data;
    return item.size > 0 && *bytes == BZD_ITEM_ESCAPE ? bzd_slice_of(bytes + 1, item.size - 1) : item;
}

/**
 * Encodes an integer. It writes all bytes of `bytes_out`, and returns the item without its trailing zeros.
 */
struct bzd_slice bzd_item_of_integer(int64_t number, uint8_t bytes_out[BZD_INTEGER_ITEM_MAX]);
int64_t bzd_item_integer(struct bzd_slice item);

/**
 * Encodes a name. The first part of the item is the escape, which is usually empty. The second part is the
 * name, or an integer that is written to `scratch`.
 */
void bzd_item_of_name(struct bzd_slice name, uint8_t scratch[BZD_INTEGER_ITEM_MAX],
                      struct bzd_item *item_out);

/** Returns true if a stored item equals one that bzd_item_of_name() has made. */
static inline bool bzd_item_is_name(struct bzd_slice stored, const struct bzd_item *name) {
    return stored.size == name->parts[0].size + name->parts[1].size &&
           bzd_slice_equal(bzd_item_unescaped(stored), name->parts[1]);
}

#endif
