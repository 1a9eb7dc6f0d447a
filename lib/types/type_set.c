/**
 * A set is a hashed tree whose items are its members, encoded as integer_item.h describes. An item's escape
 * prefix is left out of its hash.
 *
 * A set of integers is an intset (intset.h) as long as that does not change the order that users may rely on:
 * either the integers were added in ascending order, or the set has outgrown both its compact form and one
 * page.
 */
#include "pages/integer_item.h"
#include "types/integer_set.h"
#include "types/load.h"

void bzd_type_decode_name(struct bzd_slice item, struct bzd_decoded *out) {
    const struct bzd_slice name =
        bzd_item_is_integer(item)
            ? bzd_slice_of(out->text, bzd_format_integer(bzd_item_integer(item), out->text))
            : bzd_item_unescaped(item);
    out->element = (blitzdb_element){.data = name.data, .size = name.size};
}

static uint64_t hash_of_item(const struct bzd_heap *heap, struct bzd_slice item) {
    return bzd_heap_hash(heap, bzd_item_unescaped(item));
}

static void find(const struct bzd_tree *tree, struct bzd_slice name, struct bzd_found *out) {
    struct bzd_place *place = out->places;
    uint8_t scratch[BZD_INTEGER_ITEM_MAX];
    struct bzd_item wanted;
    bzd_item_of_name(name, scratch, &wanted);
    out->hash = bzd_heap_hash(tree->home.heap, wanted.parts[1]);
    out->is_there = false;
    out->it.element = (blitzdb_element){.data = name.data, .size = name.size};
    bzd_place_at_hash(place, tree, out->hash);
    if (place->page != NULL && bzd_page_is_intset(place->page)) {
        if (wanted.parts[1].data == scratch)
            place->intset_rank =
                bzd_intset_rank(place->page, bzd_item_integer(wanted.parts[1]), &out->is_there);
        return;
    }
    out->is_there =
        bzd_place_match_name(place, out->hash, wanted.parts[0].size + wanted.parts[1].size, wanted.parts[1]);
}

/** Turns a set into an intset if it has only integers, and returns whether it did. */
static __attribute__((noinline)) bool to_intset(struct bzd_tree *tree, bool is_compact) {
    struct bzd_integer_set set;
    bzd_integer_set_init(&set);
    return bzd_integer_set_add(&set, tree, false) &&
           bzd_intset_create(tree, set.numbers, set.count, is_compact);
}

/** Turns an intset into ordinary pages. After NO_MEMORY it is unchanged. */
static blitzdb_status from_intset(struct bzd_tree *tree) {
    const struct bzd_page *page = bzd_heap_at(tree->home.heap, tree->root);
    struct bzd_shape shape = *tree->shape;
    struct bzd_tree paged = {tree->home, &shape, 0};
    blitzdb_status status = BLITZDB_OK;
    shape.starts_compact = bzd_page_is_compact(page);
    for (unsigned i = 0; i < page->head.size && status == BLITZDB_OK; i++) {
        uint8_t scratch[BZD_INTEGER_ITEM_MAX];
        struct bzd_place place;
        struct bzd_item item = {.parts = {bzd_item_of_integer(bzd_intset_at(page, i), scratch)}};
        item.hash = bzd_heap_hash(tree->home.heap, item.parts[0]);
        bzd_place_at_hash(&place, &paged, item.hash);
        status = bzd_tree_insert(&paged, &place, &item);
    }
    bzd_heap_release(tree->home.heap, status == BLITZDB_OK ? tree->root : paged.root);
    if (status == BLITZDB_OK)
        tree->root = paged.root;
    return status;
}

/** Adds a member to an intset. Returns CONDITION_FAILED if the set cannot stay an intset. */
static blitzdb_status add_to_intset(struct bzd_tree *tree, const blitzdb_element *member,
                                    struct bzd_place *place) {
    const unsigned count = place->page->head.size;
    const bool outgrows = bzd_outgrows_compact(tree, BLITZDB_TYPE_SET, 1, member);
    const bool keeps_order =
        outgrows ? count >= BZD_PAGE_ITEMS : !bzd_page_is_compact(place->page) || place->intset_rank == count;
    int64_t number;
    if (!keeps_order || count == BZD_INTSET_MAX || !bzd_parse_integer(bzd_element_name(member), &number))
        return BLITZDB_CONDITION_FAILED;
    blitzdb_status status = bzd_tree_own(tree, place);
    if (status != BLITZDB_OK)
        return status;
    const uint8_t flags = place->page->head.flags;
    if (outgrows)
        bzd_heap_head(tree->home.heap, tree->root)->flags = BZD_IS_INTSET;
    status = bzd_intset_insert(tree, place->intset_rank, number);
    if (status != BLITZDB_OK)
        bzd_heap_head(tree->home.heap, tree->root)->flags = flags;
    return status;
}

static blitzdb_status add_to_pages(struct bzd_tree *tree, const blitzdb_element *member,
                                   struct bzd_found *found) {
    uint8_t scratch[BZD_INTEGER_ITEM_MAX];
    struct bzd_item item;
    bzd_item_of_name(bzd_element_name(member), scratch, &item);
    item.hash = found->hash;
    blitzdb_status status = bzd_tree_insert(tree, found->places, &item);
    const struct bzd_page *page = found->places->page; /* This is NULL if the set was empty. */
    if (status != BLITZDB_OK || (page != NULL && !bzd_page_is_compact(page)) || !bzd_tree_is_compact(tree))
        return status;
    const uint64_t count = bzd_tree_count(tree->home.heap, tree->root);
    if (!bzd_outgrows_compact(tree, BLITZDB_TYPE_SET, 0, member))
        (void)(count == BZD_INTSET_MIN && to_intset(tree, true));
    else if (count <= BZD_PAGE_ITEMS || !to_intset(tree, false))
        bzd_tree_rehash(tree);
    return BLITZDB_OK;
}

static blitzdb_status apply(struct bzd_tree *tree, const struct bzd_edit *edit, struct bzd_found *found) {
    if (edit->kind == BZD_EDIT_REMOVE)
        return bzd_tree_remove(tree, found->places);
    if (found->is_there)
        return BLITZDB_OK;
    if (bzd_tree_is_intset(tree)) {
        blitzdb_status status = add_to_intset(tree, &edit->element, found->places);
        if (status != BLITZDB_CONDITION_FAILED)
            return status;
        if (from_intset(tree) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
        bzd_place_at_hash(found->places, tree, found->hash);
    }
    return add_to_pages(tree, &edit->element, found);
}

static uint32_t hash_of_name(const struct bzd_heap *heap, struct bzd_slice name) {
    uint8_t scratch[BZD_INTEGER_ITEM_MAX];
    struct bzd_item item;
    bzd_item_of_name(name, scratch, &item);
    return bzd_heap_hash(heap, item.parts[1]);
}

static void item_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH], struct bzd_item *out) {
    const struct bzd_load *load = user;
    bzd_item_of_name(bzd_element_name(load->order[index]), scratch, out);
    out->hash = load->hashes[bzd_load_index(load, load->order[index])];
}

/** Loads an empty set as an intset if the members allow that, and returns whether it did. */
static __attribute__((noinline)) bool load_intset(struct bzd_tree *tree, const struct bzd_load *load) {
    int64_t numbers[BZD_INTSET_MAX];
    bool is_compact;
    if (tree->root != 0 || !bzd_integer_set_suits_intset(tree->home.heap, load->taken, &is_compact))
        return false;
    for (size_t i = 0; i < load->taken; i++)
        if (!bzd_parse_integer(bzd_element_name(load->order[i]), &numbers[i]))
            return false;
    return bzd_intset_create(tree, numbers, (unsigned)load->taken, is_compact);
}

static blitzdb_status load_all(struct bzd_tree *tree, struct bzd_load *load) {
    return load_intset(tree, load) ? BLITZDB_OK : bzd_load_hashed(tree, BLITZDB_TYPE_SET, load, item_at);
}

const struct bzd_type bzd_type_set = {
    .name = "set",
    .number = BLITZDB_TYPE_SET,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_REMOVE,
    .tree_count = 1,
    .shapes = {{.is_hashed = true, .starts_compact = true, .key = hash_of_item}},
    .decode = bzd_type_decode_name,
    .find = find,
    .apply = apply,
    .load = load_all,
    .hash = hash_of_name,
};
