/**
 * A hash is a hashed tree with one item for each field:
 *
 *     | 1 byte: 0x80 if it expires, and the field's size, or 127 | 4 bytes: that size, only after 127 |
 *     | 6 bytes: the expiry, if it has one | field | value |
 *
 * The expiry of a large field is changed by rewriting only the front of its item, in an alias if necessary
 * (pages/layout.h). Such an item keeps the room for its expiry, which is 0 once it no longer expires.
 */
#include "types/type_hash.h"

#include "types/load.h"

enum { EXPIRES = 0x80, LONG_FIELD = BZD_HASH_LONG_FIELD };

static inline blitzdb_element element_of(struct bzd_slice item) {
    const uint8_t *at = item.data;
    const uint8_t first = *at++;
    blitzdb_element element = {.size = first & LONG_FIELD};
    if (element.size == LONG_FIELD) {
        element.size = bzd_load_u32(at);
        at += 4;
    }
    if ((first & EXPIRES) != 0) {
        element.expire_at_ms = (int64_t)bzd_load_u48(at);
        at += 6;
    }
    const size_t front_size = (size_t)(at - (const uint8_t *)item.data);
    if ((first & EXPIRES) != 0 && item.size >= BZD_BLOB_MARK)
        at = bzd_blob_rest(item.data) + front_size;
    element.data = at;
    element.value = at + element.size;
    element.value_size = item.size - front_size - element.size;
    return element;
}

static void decode(struct bzd_slice item, struct bzd_decoded *out) {
    out->element = element_of(item);
}

static uint64_t hash_of_item(const struct bzd_heap *heap, struct bzd_slice item) {
    blitzdb_element element = element_of(item);
    return bzd_heap_hash(heap, bzd_element_name(&element));
}

static int64_t deadline_of_item(struct bzd_slice item) {
    return element_of(item).expire_at_ms;
}

/** Searches for a name whose hash is already in `out`. */
static void find_hashed(const struct bzd_tree *tree, struct bzd_slice name, struct bzd_found *out) {
    struct bzd_place *place = out->places;
    out->is_there = false;
    bzd_place_at_hash(place, tree, out->hash);
    for (unsigned i = 0; !out->is_there && bzd_place_match(place, i, out->hash); i = place->index + 1) {
        out->it.element = element_of(bzd_place_item(place));
        out->is_there = bzd_slice_equal(name, bzd_element_name(&out->it.element));
    }
}

static void find(const struct bzd_tree *tree, struct bzd_slice name, struct bzd_found *out) {
    out->hash = bzd_heap_hash(tree->home.heap, name);
    find_hashed(tree, name, out);
}

struct bzd_slice bzd_type_hash_value(struct bzd_heap *heap, const uint8_t *entry, struct bzd_slice name,
                                     uint32_t hash, int64_t now_ms) {
    const struct bzd_slice item = bzd_type_hash_guess(heap, bzd_type_hash_load(heap, entry), hash);
    if (bzd_type_hash_is_plain(item, name))
        return bzd_type_hash_plain_value(item, name);
    struct bzd_found found;
    found.hash = hash;
    find_hashed(&(struct bzd_tree){{heap, 0}, bzd_type_hash.shapes, bzd_type_hash_root(entry)}, name, &found);
    if (found.is_there && !bzd_is_past(found.it.element.expire_at_ms, now_ms))
        return bzd_slice_of(found.it.element.value, found.it.element.value_size);
    return bzd_slice_of(NULL, 0);
}

/** Writes the header of an item, which precedes the field's name. */
static inline struct bzd_slice front_of(const blitzdb_element *element, bool has_expiry,
                                        uint8_t front[BZD_FRONT_SIZE]) {
    front[0] = element->size < LONG_FIELD ? (uint8_t)element->size : LONG_FIELD;
    uint8_t *end = element->size < LONG_FIELD ? front + 1 : bzd_put_u32(front + 1, (uint32_t)element->size);
    if (has_expiry) {
        front[0] |= EXPIRES;
        end = bzd_put_u48(end, (uint64_t)element->expire_at_ms);
    }
    return bzd_slice_of(front, (size_t)(end - front));
}

void bzd_type_hash_item(const blitzdb_element *field, uint8_t front[BZD_FRONT_SIZE],
                        struct bzd_item *item_out) {
    const struct bzd_slice head = front_of(field, field->expire_at_ms != 0, front);
    bzd_item_init(item_out, head, bzd_element_name(field));
    item_out->parts[2] = bzd_slice_of(field->value, field->value_size);
    item_out->deadline_ms = field->expire_at_ms;
}

static blitzdb_status put(struct bzd_tree *tree, const blitzdb_element *element, struct bzd_found *found) {
    uint8_t front[BZD_FRONT_SIZE];
    struct bzd_item item;
    bzd_type_hash_item(element, front, &item);
    item.hash = found->hash;
    blitzdb_status status = found->is_there ? bzd_tree_replace(tree, found->places, &item)
                                            : bzd_tree_insert(tree, found->places, &item);
    if (status == BLITZDB_OK && bzd_outgrows_compact(tree, BLITZDB_TYPE_HASH, 0, element))
        bzd_tree_rehash(tree);
    return status;
}

static __attribute__((cold, noinline)) blitzdb_status put_expiry(struct bzd_tree *tree, int64_t expire_at_ms,
                                                                 struct bzd_found *found) {
    uint8_t front[BZD_FRONT_SIZE];
    blitzdb_element element = found->it.element;
    element.expire_at_ms = expire_at_ms;
    if (element.value_size < BZD_HASH_LARGE_VALUE)
        return put(tree, &element, found);
    const size_t old_front_size = bzd_place_item(found->places).size - element.size - element.value_size;
    return bzd_tree_change_deadline(tree, found->places, old_front_size, front_of(&element, true, front),
                                    expire_at_ms);
}

static blitzdb_status apply(struct bzd_tree *tree, const struct bzd_edit *edit, struct bzd_found *found) {
    if (edit->kind == BZD_EDIT_REMOVE)
        return bzd_tree_remove(tree, found->places);
    if (edit->kind == BZD_EDIT_EXPIRE)
        return put_expiry(tree, edit->element.expire_at_ms, found);
    return put(tree, &edit->element, found);
}

static void item_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH], struct bzd_item *out) {
    const struct bzd_load *load = user;
    const blitzdb_element *field = load->order[index];
    bzd_type_hash_item(field, scratch, out);
    out->hash = load->hashes[bzd_load_index(load, field)];
}

static blitzdb_status load_all(struct bzd_tree *tree, struct bzd_load *load) {
    return bzd_load_hashed(tree, BLITZDB_TYPE_HASH, load, item_at);
}

const struct bzd_type bzd_type_hash = {
    .name = "hash",
    .number = BLITZDB_TYPE_HASH,
    .parts = BZD_PART_VALUE | BZD_PART_EXPIRY,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_REMOVE | 1 << BZD_EDIT_EXPIRE,
    .tree_count = 1,
    .shapes =
        {{.is_hashed = true, .starts_compact = true, .key = hash_of_item, .deadline = deadline_of_item}},
    .decode = decode,
    .find = find,
    .apply = apply,
    .load = load_all,
};
