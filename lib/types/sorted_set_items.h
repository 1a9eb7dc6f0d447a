/**
 * @file
 * @brief The items in the two trees of a sorted set. Only type_sorted_set.c includes this file.
 *
 * A sorted set keeps its members in an ordered tree. Once it has had more than 128, it also has a hashed
 * *name index*, whose items give the score of a member, and so lead to it in the ordered tree.
 *
 *     member   | 1 byte: a flag and the score's size | score: big-endian, without trailing zeros | name |
 *     index    | 4 bytes: hash of the name | score, likewise |
 *              | 4 bytes: hash of the name | score and zeros: 9 bytes | name |
 *
 * An index item includes the name if another member has, or had, the same score. So each item identifies
 * exactly one member, which a scan in the order of the hashes relies on. A short name stays in its item when
 * the score changes, so that the item keeps its size, and the next tie need not rewrite it.
 * bzd_sorted_set_begin_change() never shortens an item, so it keeps any name, and may leave zeros at the end
 * of the score.
 */
#ifndef BZD_SORTED_SET_ITEMS_H
#define BZD_SORTED_SET_ITEMS_H

#include "types/type.h"

enum { HASH_SIZE = 4, NAME_AT = HASH_SIZE + 9 };
/* This flag in the first byte of a member says that its index item includes the name. If the flag is clear,
 * the index item may or may not include the name. */
enum { NAME_IS_INDEXED = 0x10 };

struct member {
    uint64_t bits; /**< the bits of the score */
    struct bzd_slice name;
};

static inline uint64_t bits_of(double score) {
    return score == 0 ? 0 : bzd_bits_of_double(score);
}

/** Maps the bits of a score to an integer that sorts in the same order. */
static inline uint64_t key_of_bits(uint64_t bits) {
    return bits >> 63 != 0 ? ~bits : bits | (uint64_t)1 << 63;
}

/** Writes all 8 bytes of a score, and returns its size without the zeros at its end. */
static inline size_t put_score(uint8_t *to, uint64_t bits) {
    (void)bzd_put_u64(to, __builtin_bswap64(bits));
    return bits != 0 ? 8 - (size_t)__builtin_ctzll(bits) / 8 : 0;
}

/** Reads a score of `size` bytes. At least `room` bytes are readable at `from`. */
static inline uint64_t load_score(const uint8_t *from, size_t size, size_t room) {
    if (room >= 8)
        return __builtin_bswap64(bzd_load_u64(from)) & ~(UINT64_MAX >> 4 * size >> 4 * size);
    if (room >= 4 && size <= 4)
        return (uint64_t)__builtin_bswap32(bzd_load_u32(from)) << 32 & ~(UINT64_MAX >> 8 * size);
    uint64_t bits = 0;
    for (size_t i = 0; i < size; i++)
        bits |= (uint64_t)from[i] << (56 - 8 * i);
    return bits;
}

static inline struct member member_of(struct bzd_slice item) {
    const uint8_t *at = item.data;
    const size_t size = at[0] & (NAME_IS_INDEXED - 1);
    return (struct member){load_score(at + 1, size, item.size - 1), {at + 1 + size, item.size - 1 - size}};
}

static inline bool is_name_indexed(const struct bzd_place *place) {
    return (*(const uint8_t *)bzd_place_item(place).data & NAME_IS_INDEXED) != 0;
}

static inline struct member member_of_element(const blitzdb_element *element) {
    return (struct member){bits_of(element->score), bzd_element_name(element)};
}

static inline struct bzd_item item_of(struct member member, uint8_t front[1 + 8]) {
    front[0] = (uint8_t)put_score(front + 1, member.bits);
    return (struct bzd_item){.parts = {{front, 1u + front[0]}, member.name}};
}

/** Decodes an index item. The name is empty if the item has none. */
static inline struct member member_of_index_item(struct bzd_slice item) {
    const uint8_t *at = item.data;
    if (item.size < NAME_AT)
        return (struct member){.bits =
                                   load_score(at + HASH_SIZE, item.size - HASH_SIZE, item.size - HASH_SIZE)};
    return (struct member){load_score(at + HASH_SIZE, 8, 8), {at + NAME_AT, item.size - NAME_AT}};
}

static inline struct bzd_item index_item_of(struct member member, uint32_t hash, bool is_tied,
                                            uint8_t front[NAME_AT]) {
    front[NAME_AT - 1] = 0;
    size_t size = HASH_SIZE + put_score(bzd_put_u32(front, hash), member.bits);
    struct bzd_item item = {.parts = {{front, is_tied ? NAME_AT : size}}, .hash = hash};
    if (is_tied)
        item.parts[1] = member.name;
    return item;
}

/** Returns true if the index item at a place includes the name. */
static inline bool includes_name(const struct bzd_place *place) {
    return bzd_page_sizes(place->page)[place->index] >= NAME_AT;
}

#endif
