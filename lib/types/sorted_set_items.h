/**
 * @file
 * @brief The items in the ordered tree of a sorted set, for type_sorted_set.c and name_index.c.
 *
 *     | 1 byte: a flag and the score's size | score: big-endian, without trailing zeros | name |
 */
#ifndef BZD_SORTED_SET_ITEMS_H
#define BZD_SORTED_SET_ITEMS_H

#include "types/type.h"

enum { MEMBERS, NAME_INDEX }; /* the indexes of the two trees */
/*
 * This flag in the first byte of a member is set if the name index has a copy of its name. If the flag is
 * clear, the index may still have a copy.
 */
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

static inline struct member member_of_element(const blitzdb_element *element) {
    return (struct member){bits_of(element->score), bzd_element_name(element)};
}

static inline void make_item(struct member member, uint8_t front[1 + 8], struct bzd_item *item_out) {
    front[0] = (uint8_t)put_score(front + 1, member.bits);
    bzd_item_init(item_out, bzd_slice_of(front, 1u + front[0]), member.name);
}

/**
 * Returns the last byte of a name, which is also the last byte of a member's item. Most names differ there.
 */
static inline uint8_t last_byte_of(struct bzd_slice name) {
    return name.size > 0 ? ((const uint8_t *)name.data)[name.size - 1] : 0;
}

static inline bool has_name(const struct bzd_place *place, struct bzd_slice name) {
    const struct bzd_slice own = member_of(bzd_place_item(place)).name;
    return last_byte_of(own) == last_byte_of(name) && bzd_slice_equal(own, name);
}

/**
 * Compares like bzd_slice_compare(). A search among equal scores compares many names, and most of them differ
 * in their first 16 bytes, so those are compared without a call if both names have at least 8 bytes.
 * Big-endian words have the same order as their bytes.
 */
static inline int compare_names(struct bzd_slice a, struct bzd_slice b) {
    const size_t size = a.size < b.size ? a.size : b.size;
    if (size >= 8) {
        const uint8_t *left = a.data, *right = b.data;
        const size_t second_word = size < 16 ? size - 8 : 8; /* It may overlap the first word. */
        const size_t at = bzd_load_u64(left) == bzd_load_u64(right) ? second_word : 0;
        const uint64_t left_word = __builtin_bswap64(bzd_load_u64(left + at));
        const uint64_t right_word = __builtin_bswap64(bzd_load_u64(right + at));
        if (left_word != right_word)
            return left_word < right_word ? -1 : 1;
    }
    return bzd_slice_compare(a, b);
}

static inline bool is_below(const struct bzd_bound *bound, struct bzd_slice item) {
    return bound->bytes.size > 0 && compare_names(member_of(item).name, bound->bytes) < 0;
}

static inline bool is_at_most(const struct bzd_bound *bound, struct bzd_slice item) {
    return compare_names(member_of(item).name, bound->bytes) <= 0;
}

/** Moves to where a member is or belongs. Returns false if that is after the last member. */
static inline bool seek_member(struct bzd_place *place, const struct bzd_tree *trees, struct member member) {
    return bzd_place_at_bound(place, &trees[MEMBERS],
                              &(struct bzd_bound){key_of_bits(member.bits), is_below, member.name});
}

#endif
