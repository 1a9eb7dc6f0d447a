/**
 * A sorted set keeps its members in an ordered tree. Once it has had more than 128, it also has a hashed
 * *name index*, whose items give the score of a member, and so lead to it in the ordered tree.
 *
 *     member   | 1 byte: size of the score | score: highest byte first, without the zeros at its end | name |
 *     index    | 4 bytes: hash of the name | score, likewise |
 *              | 4 bytes: hash of the name | score and zeros: 9 bytes | name |
 *
 * An index item includes the name if another member has, or had, the same score. So each item identifies
 * exactly one member, which a scan in the order of the hashes relies on.
 */
#include <stdlib.h>

#include "types/load.h"

enum { MEMBERS, NAME_INDEX }; /* the indexes of the two trees */
enum { HASH_SIZE = 4, NAME_AT = HASH_SIZE + 9, UNINDEXED_MAX = 128 };

struct member {
    uint64_t bits; /**< the bits of the score */
    struct bzd_slice name;
};

static uint64_t bits_of(double score) {
    return score == 0 ? 0 : bzd_bits_of_double(score);
}

/** Maps the bits of a score to an integer that sorts in the same order. */
static uint64_t key_of_bits(uint64_t bits) {
    return bits >> 63 != 0 ? ~bits : bits | (uint64_t)1 << 63;
}

static size_t put_score(uint8_t *to, uint64_t bits) {
    size_t size = 0;
    for (; bits != 0; bits <<= 8)
        to[size++] = (uint8_t)(bits >> 56);
    return size;
}

/** Reads a score of `size` bytes. At least `room` bytes are readable at `from`. */
static inline uint64_t load_score(const uint8_t *from, size_t size, size_t room) {
    if (room >= 8)
        return __builtin_bswap64(bzd_load_u64(from)) & ~(UINT64_MAX >> 4 * size >> 4 * size);
    uint64_t bits = 0;
    for (size_t i = 0; i < size; i++)
        bits |= (uint64_t)from[i] << (56 - 8 * i);
    return bits;
}

static inline struct member member_of(struct bzd_slice item) {
    const uint8_t *at = item.data;
    return (struct member){load_score(at + 1, at[0], item.size - 1), {at + 1 + at[0], item.size - 1 - at[0]}};
}

static inline struct member member_of_element(const blitzdb_element *element) {
    return (struct member){bits_of(element->score), bzd_element_name(element)};
}

static inline struct bzd_item item_of(struct member member, uint8_t front[1 + 8]) {
    front[0] = (uint8_t)put_score(front + 1, member.bits);
    return (struct bzd_item){.parts = {{front, 1u + front[0]}, member.name}};
}

/** Decodes an index item. The name is empty if the item has none. */
static struct member member_of_index_item(struct bzd_slice item) {
    const uint8_t *at = item.data;
    if (item.size < NAME_AT)
        return (struct member){.bits =
                                   load_score(at + HASH_SIZE, item.size - HASH_SIZE, item.size - HASH_SIZE)};
    return (struct member){load_score(at + HASH_SIZE, 8, 8), {at + NAME_AT, item.size - NAME_AT}};
}

static void decode(struct bzd_slice item, struct bzd_decoded *out) {
    struct member member = member_of(item);
    out->element = (blitzdb_element){
        .data = member.name.data, .size = member.name.size, .score = bzd_double_of_bits(member.bits)};
}

static uint64_t key_of_member(const struct bzd_heap *heap, struct bzd_slice item) {
    (void)heap;
    return key_of_bits(member_of(item).bits);
}

static uint64_t hash_of_index_item(const struct bzd_heap *heap, struct bzd_slice item) {
    (void)heap;
    return bzd_load_u32(item.data);
}

/* -- Searching --------------------------------------------------------------------------------------- */

static bool is_below(const struct bzd_bound *bound, struct bzd_slice item) {
    return bzd_slice_compare(member_of(item).name, bound->bytes) < 0;
}

static bool is_at_most(const struct bzd_bound *bound, struct bzd_slice item) {
    return bzd_slice_compare(member_of(item).name, bound->bytes) <= 0;
}

/** Moves to where a member is or belongs. Returns false if that is after the last member. */
static bool seek(struct bzd_place *place, const struct bzd_tree *trees, struct member member) {
    return bzd_place_at_bound(place, &trees[MEMBERS],
                              &(struct bzd_bound){key_of_bits(member.bits), is_below, member.name});
}

static struct bzd_slice follow(const struct bzd_tree *trees, struct bzd_slice index_item) {
    struct bzd_place place;
    (void)seek(&place, trees, member_of_index_item(index_item));
    return bzd_place_item(&place);
}

static inline bool has_name(const struct bzd_place *place, struct bzd_slice name) {
    const struct bzd_slice item = bzd_place_item(place);
    /* Most names differ in their last byte, which is also the last byte of the item. */
    if (name.size > 0 &&
        ((const uint8_t *)item.data)[item.size - 1] != ((const uint8_t *)name.data)[name.size - 1])
        return false;
    return bzd_slice_equal(member_of(item).name, name);
}

static bool find_by_scan(const struct bzd_tree *trees, struct bzd_slice name, struct bzd_place *place) {
    bzd_place_at_rank(place, &trees[MEMBERS], 0);
    bool is_member = place->page != NULL;
    while (is_member && !has_name(place, name))
        is_member = bzd_place_step(place, false);
    return is_member;
}

static bool find_by_index(const struct bzd_tree *trees, struct bzd_slice name, struct bzd_found *out) {
    struct bzd_place *place = &out->places[NAME_INDEX];
    out->hash = bzd_heap_hash(trees->home.heap, name);
    bzd_place_at_hash(place, &trees[NAME_INDEX], out->hash);
    for (unsigned i = 0; bzd_place_match(place, i, out->hash); i = place->index + 1) {
        struct bzd_slice index_item = bzd_place_item(place);
        if (bzd_load_u32(index_item.data) == out->hash &&
            seek(&out->places[MEMBERS], trees, member_of_index_item(index_item)) &&
            has_name(&out->places[MEMBERS], name))
            return true;
    }
    return false;
}

static void find(const struct bzd_tree *trees, struct bzd_slice name, struct bzd_found *out) {
    out->is_there = trees[NAME_INDEX].root != 0 ? find_by_index(trees, name, out)
                                                : find_by_scan(trees, name, &out->places[MEMBERS]);
    if (out->is_there)
        decode(bzd_place_item(&out->places[MEMBERS]), &out->it);
}

/** Counts the members whose score has a lower key than this one. */
static uint64_t rank_of_key(const struct bzd_tree *trees, uint64_t key) {
    struct bzd_place place;
    (void)bzd_place_at_bound(&place, &trees[MEMBERS], &(struct bzd_bound){.key = key, .is_before = is_below});
    return bzd_place_rank(&place);
}

/** Counts the members before a name, or up to it. Scores are ignored, so the names must be in order. */
static uint64_t rank_of_name(const struct bzd_tree *trees, const void *name, size_t size, bool is_included) {
    const struct bzd_bound bound = {0, is_included ? is_at_most : is_below, bzd_slice_of(name, size)};
    return bzd_tree_count_before(&trees[MEMBERS], &bound);
}

static void locate(const struct bzd_tree *trees, const blitzdb_range *range, uint64_t *begin_out,
                   uint64_t *end_out) {
    const struct bzd_heap *heap = trees->home.heap;
    bool without_min = (range->flags & BLITZDB_RANGE_WITHOUT_MIN) != 0;
    bool with_max = (range->flags & BLITZDB_RANGE_WITHOUT_MAX) == 0;
    if (range->kind == BLITZDB_RANGE_SCORE) {
        *begin_out = rank_of_key(trees, key_of_bits(bits_of(range->min_score)) + without_min);
        *end_out = rank_of_key(trees, key_of_bits(bits_of(range->max_score)) + with_max);
        return;
    }
    *begin_out = range->min == NULL ? 0 : rank_of_name(trees, range->min, range->min_size, without_min);
    *end_out = range->max == NULL ? bzd_tree_count(heap, trees[MEMBERS].root)
                                  : rank_of_name(trees, range->max, range->max_size, with_max);
}

/* -- The name index ---------------------------------------------------------------------------------- */

static inline struct bzd_item index_item_of(struct member member, uint32_t hash, bool is_tied,
                                            uint8_t front[NAME_AT]) {
    memset(front, 0, NAME_AT);
    size_t size = HASH_SIZE + put_score(bzd_put_u32(front, hash), member.bits);
    struct bzd_item item = {.parts = {{front, is_tied ? NAME_AT : size}}, .hash = hash};
    if (is_tied)
        item.parts[1] = member.name;
    return item;
}

/** Writes the index item of a member at the place where the search for its name has ended. */
static blitzdb_status put_index_item(struct bzd_tree *trees, struct member member, bool is_tied,
                                     struct bzd_found *found) {
    uint8_t front[NAME_AT];
    const struct bzd_item item = index_item_of(member, found->hash, is_tied, front);
    if (found->is_there)
        return bzd_tree_replace(&trees[NAME_INDEX], &found->places[NAME_INDEX], &item);
    return bzd_tree_insert(&trees[NAME_INDEX], &found->places[NAME_INDEX], &item);
}

/** Moves to the next or the previous member, and returns true if it exists and has this score. */
static bool steps_to_score(struct bzd_place *place, bool backwards, uint64_t bits) {
    return bzd_place_step(place, backwards) && member_of(bzd_place_item(place)).bits == bits;
}

static bool shares_score(const struct bzd_place *place) {
    uint64_t bits = member_of(bzd_place_item(place)).bits;
    struct bzd_place before = *place, behind = *place;
    return steps_to_score(&before, true, bits) || steps_to_score(&behind, false, bits);
}

/**
 * Builds the name index. Lack of memory is harmless, because searches only take longer until the next
 * attempt.
 */
static void build_name_index(struct bzd_tree *trees) {
    struct bzd_place place;
    struct bzd_found found = {.is_there = false};
    bzd_place_at_rank(&place, &trees[MEMBERS], 0);
    do {
        struct member member = member_of(bzd_place_item(&place));
        found.hash = bzd_heap_hash(place.heap, member.name);
        bzd_place_at_hash(&found.places[NAME_INDEX], &trees[NAME_INDEX], found.hash);
        if (put_index_item(trees, member, shares_score(&place), &found) != BLITZDB_OK) {
            bzd_heap_release(trees->home.heap, trees[NAME_INDEX].root);
            trees[NAME_INDEX].root = 0;
            return;
        }
    } while (bzd_place_step(&place, false));
}

/**
 * Finds out whether a score that is about to be inserted at `place` already exists. If only one member has
 * it, this adds the name to that member's index item.
 */
static blitzdb_status prepare_tie(struct bzd_tree *trees, struct bzd_place place, uint64_t bits,
                                  bool *is_tied_out) {
    *is_tied_out = (place.index < place.page->head.count && member_of(bzd_place_item(&place)).bits == bits) ||
                   steps_to_score(&place, true, bits);
    if (!*is_tied_out || shares_score(&place))
        return BLITZDB_OK;
    struct member other = member_of(bzd_place_item(&place));
    struct bzd_found found;
    found.is_there = find_by_index(trees, other.name, &found);
    return put_index_item(trees, other, true, &found);
}

/* -- Changing ---------------------------------------------------------------------------------------- */

/**
 * Adds a member, and writes its rank to `rank_out`. An old member of the same name stays in the ordered tree.
 */
static blitzdb_status add(struct bzd_tree *trees, struct member member, struct bzd_found *found,
                          uint64_t *rank_out) {
    uint8_t front[1 + 8];
    const struct bzd_item item = item_of(member, front);
    struct bzd_place place;
    (void)seek(&place, trees, member);
    *rank_out = bzd_place_rank(&place);
    if (trees[NAME_INDEX].root == 0)
        return bzd_tree_insert(&trees[MEMBERS], &place, &item);
    bool is_tied;
    blitzdb_status status = prepare_tie(trees, place, member.bits, &is_tied);
    if (status == BLITZDB_OK)
        status = bzd_tree_insert(&trees[MEMBERS], &place, &item);
    if (status != BLITZDB_OK)
        return status;
    status = put_index_item(trees, member, is_tied, found);
    if (status != BLITZDB_OK)
        (void)bzd_tree_cut(&trees[MEMBERS], *rank_out,
                           1); /* This cannot fail, because the path is not shared. */
    return status;
}

/**
 * Changes the score of a member. It adds the new item before it removes the old one, because only adding can
 * fail.
 */
static blitzdb_status move(struct bzd_tree *trees, struct member member, struct bzd_found *found) {
    uint64_t old_rank = bzd_place_rank(&found->places[MEMBERS]);
    uint64_t rank = 0;
    blitzdb_status status = bzd_tree_own(&trees[MEMBERS], &found->places[MEMBERS]);
    if (status == BLITZDB_OK)
        status = add(trees, member, found, &rank);
    return status == BLITZDB_OK ? bzd_tree_cut(&trees[MEMBERS], old_rank + (rank <= old_rank), 1) : status;
}

static blitzdb_status take_out(struct bzd_tree *trees, struct bzd_found *found) {
    blitzdb_status status = bzd_tree_own(&trees[MEMBERS], &found->places[MEMBERS]);
    if (status == BLITZDB_OK && trees[NAME_INDEX].root != 0)
        status = bzd_tree_remove(&trees[NAME_INDEX], &found->places[NAME_INDEX]);
    return status == BLITZDB_OK ? bzd_tree_remove(&trees[MEMBERS], &found->places[MEMBERS]) : status;
}

static blitzdb_status cut(struct bzd_tree *trees, uint64_t rank, uint64_t count) {
    if (count == bzd_tree_count(trees->home.heap, trees[MEMBERS].root)) {
        bzd_heap_release(trees->home.heap, trees[NAME_INDEX].root);
        trees[NAME_INDEX].root = 0;
    }
    if (trees[NAME_INDEX].root == 0)
        return bzd_tree_cut(&trees[MEMBERS], rank, count);
    blitzdb_status status = BLITZDB_OK;
    for (; count > 0 && status == BLITZDB_OK; count--) {
        struct bzd_found found;
        bzd_place_at_rank(&found.places[MEMBERS], &trees[MEMBERS], rank);
        (void)find_by_index(trees, member_of(bzd_place_item(&found.places[MEMBERS])).name, &found);
        status = take_out(trees, &found);
    }
    return status;
}

static blitzdb_status apply(struct bzd_tree *trees, const struct bzd_edit *edit, struct bzd_found *found) {
    if (edit->kind == BZD_EDIT_CUT)
        return cut(trees, edit->rank, edit->count);
    if (edit->kind == BZD_EDIT_REMOVE)
        return take_out(trees, found);
    struct member member = member_of_element(&edit->element);
    if (found->is_there)
        return member.bits == bits_of(found->it.element.score) ? BLITZDB_OK : move(trees, member, found);
    uint64_t rank;
    blitzdb_status status = add(trees, member, found, &rank);
    if (trees[NAME_INDEX].root == 0 && bzd_tree_count(trees->home.heap, trees[MEMBERS].root) > UNINDEXED_MAX)
        build_name_index(trees);
    return status;
}

/* -- Bulk loading ------------------------------------------------------------------------------------ */

/** Compares two pointers to elements by score, and then by name. */
static int compare_elements(const void *left_place, const void *right_place) {
    const blitzdb_element *left = *(const blitzdb_element *const *)left_place;
    const blitzdb_element *right = *(const blitzdb_element *const *)right_place;
    if (left->score != right->score)
        return left->score < right->score ? -1 : 1;
    return bzd_slice_compare(bzd_element_name(left), bzd_element_name(right));
}

/** Sorts the members unless they came in order, and marks those that share their score with another. */
static void sort_members(struct bzd_load *load) {
    const blitzdb_element **order = load->order;
    size_t sorted = 1;
    while (sorted < load->taken && compare_elements(&order[sorted - 1], &order[sorted]) < 0)
        sorted++;
    if (sorted < load->taken)
        qsort(order, load->taken, sizeof(const blitzdb_element *), compare_elements);
    for (size_t i = 0; i < load->taken; i++)
        load->marks[bzd_load_index(load, order[i])] =
            (i > 0 && order[i - 1]->score == order[i]->score) ||
            (i + 1 < load->taken && order[i + 1]->score == order[i]->score);
}

static struct bzd_item member_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH]) {
    const struct bzd_load *load = user;
    return item_of(member_of_element(load->order[index]), scratch);
}

static struct bzd_item index_item_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH]) {
    const struct bzd_load *load = user;
    const size_t at = bzd_load_index(load, load->by_hash[index]);
    return index_item_of(member_of_element(&load->elements[at]), load->hashes[at], load->marks[at] != 0,
                         scratch);
}

/** As in build_name_index(), lack of memory for the index is harmless. */
static blitzdb_status load_all(struct bzd_tree *trees, struct bzd_load *load) {
    struct bzd_item_source source = {.count = load->taken, .at = member_at, .user = load};
    sort_members(load);
    blitzdb_status status = bzd_tree_load(&trees[MEMBERS], &source);
    source.at = index_item_at;
    if (status == BLITZDB_OK && load->taken > UNINDEXED_MAX)
        (void)bzd_tree_load(&trees[NAME_INDEX], &source);
    return status;
}

const struct bzd_type bzd_type_sorted_set = {
    .name = "zset",
    .number = BLITZDB_TYPE_SORTED_SET,
    .parts = BZD_PART_SCORE,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_REMOVE | 1 << BZD_EDIT_CUT,
    .tree_count = 2,
    .shapes = {{.key = key_of_member}, {.is_hashed = true, .key = hash_of_index_item}},
    .decode = decode,
    .follow = follow,
    .find = find,
    .locate = locate,
    .apply = apply,
    .load = load_all,
};
