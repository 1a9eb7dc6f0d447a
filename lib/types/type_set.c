/**
 * A set is a hashed tree whose items are its members. Two first bytes, which no UTF-8 text has, are special:
 *
 *     0xFE   an integer follows, in up to 8 bytes, lowest first, with its sign in the lowest bit
 *     0xFF   a member follows that begins with one of these two
 */
#include "types/load.h"

enum { MARK_NUMBER = 0xFE, MARK_ESCAPE = 0xFF };

/** An item, split into its mark and the rest. Only the rest is hashed. */
struct member {
    uint8_t mark; /**< 0 if there is none */
    struct bzd_slice rest;
};

static inline struct member member_of_item(struct bzd_slice item) {
    const uint8_t *bytes = item.data;
    if (item.size == 0 || bytes[0] < MARK_NUMBER)
        return (struct member){0, item};
    return (struct member){bytes[0], {bytes + 1, item.size - 1}};
}

/** Encodes a name as a member. `digits` receives the bytes of an integer. */
static struct member member_of_name(struct bzd_slice name, uint8_t digits[8]) {
    const uint8_t first = name.size > 0 ? *(const uint8_t *)name.data : 0;
    int64_t number;
    if (first > '9' || !bzd_parse_integer(name, &number))
        return (struct member){first >= MARK_NUMBER ? MARK_ESCAPE : 0, name};
    size_t size = 0;
    for (uint64_t bits = number < 0 ? ~((uint64_t)number << 1) : (uint64_t)number << 1; bits != 0; bits >>= 8)
        digits[size++] = (uint8_t)bits;
    return (struct member){MARK_NUMBER, {digits, size}};
}

static void decode(struct bzd_slice item, struct bzd_decoded *out) {
    struct member member = member_of_item(item);
    out->element = (blitzdb_element){.data = member.rest.data, .size = member.rest.size};
    if (member.mark != MARK_NUMBER)
        return;
    uint64_t bits = 0;
    for (size_t i = member.rest.size; i-- > 0;)
        bits = bits << 8 | ((const uint8_t *)member.rest.data)[i];
    out->element.data = out->text;
    out->element.size = bzd_format_integer((int64_t)((bits & 1) != 0 ? ~(bits >> 1) : bits >> 1), out->text);
}

static uint64_t hash_of_item(const struct bzd_heap *heap, struct bzd_slice item) {
    return bzd_heap_hash(heap, member_of_item(item).rest);
}

static void find(const struct bzd_tree *tree, struct bzd_slice name, struct bzd_found *out) {
    struct bzd_place *place = out->places;
    uint8_t digits[8];
    struct member wanted = member_of_name(name, digits);
    out->hash = bzd_heap_hash(tree->home.heap, wanted.rest);
    out->is_there = false;
    out->it.element = (blitzdb_element){.data = name.data, .size = name.size};
    bzd_place_at_hash(place, tree, out->hash);
    for (unsigned i = 0; !out->is_there && bzd_place_match(place, i, out->hash); i = place->index + 1) {
        struct member member = member_of_item(bzd_place_item(place));
        out->is_there = member.mark == wanted.mark && bzd_slice_equal(member.rest, wanted.rest);
    }
}

static blitzdb_status apply(struct bzd_tree *tree, const struct bzd_edit *edit, struct bzd_found *found) {
    if (edit->kind == BZD_EDIT_REMOVE)
        return bzd_tree_remove(tree, found->places);
    uint8_t digits[8];
    struct member member = member_of_name(bzd_element_name(&edit->element), digits);
    const struct bzd_item item = {.parts = {{&member.mark, member.mark != 0}, member.rest},
                                  .hash = found->hash};
    if (found->is_there)
        return BLITZDB_OK;
    blitzdb_status status = bzd_tree_insert(tree, found->places, &item);
    if (status == BLITZDB_OK && bzd_outgrows_compact(tree, BLITZDB_TYPE_SET, 0, &edit->element))
        bzd_tree_rehash(tree);
    return status;
}

static uint32_t hash_of_name(const struct bzd_heap *heap, struct bzd_slice name) {
    uint8_t digits[8];
    return bzd_heap_hash(heap, member_of_name(name, digits).rest);
}

static struct bzd_item item_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH]) {
    const struct bzd_load *load = user;
    const struct member member = member_of_name(bzd_element_name(load->order[index]), scratch + 1);
    scratch[0] = member.mark;
    return (struct bzd_item){.parts = {{scratch, member.mark != 0}, member.rest},
                             .hash = load->hashes[bzd_load_index(load, load->order[index])]};
}

static blitzdb_status load_all(struct bzd_tree *tree, struct bzd_load *load) {
    return bzd_load_hashed(tree, BLITZDB_TYPE_SET, load, item_at);
}

const struct bzd_type bzd_type_set = {
    .name = "set",
    .number = BLITZDB_TYPE_SET,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_REMOVE,
    .tree_count = 1,
    .shapes = {{.is_hashed = true, .starts_compact = true, .key = hash_of_item}},
    .decode = decode,
    .find = find,
    .apply = apply,
    .load = load_all,
    .hash = hash_of_name,
};
