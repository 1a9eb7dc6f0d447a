#include "types/load.h"

static bool is_compact(const struct bzd_heap *heap, unsigned type, const struct bzd_load *load) {
    const struct bzd_compact_limit *limit = type == BLITZDB_TYPE_HASH ? &heap->hash_limit : &heap->set_limit;
    const size_t size_max = limit->size_max;
    bool fits = load->taken <= limit->length_max;
    for (size_t i = 0; i < load->taken && fits; i++)
        fits = load->order[i]->size <= size_max &&
               (type != BLITZDB_TYPE_HASH || load->order[i]->value_size <= size_max);
    return fits;
}

blitzdb_status bzd_load_hashed(struct bzd_tree *tree, unsigned type, struct bzd_load *load,
                               bzd_item_at_fn item_at) {
    const uint64_t old_count = bzd_tree_count(tree->home.heap, tree->root);
    const struct bzd_item_source source = {.count = load->taken,
                                           .is_compact =
                                               old_count == 0 && is_compact(tree->home.heap, type, load),
                                           .at = item_at,
                                           .user = load};
    /* A collection of one page keeps the order of insertion. A larger one is loaded in hash order. */
    if (old_count > 0 ? old_count + load->taken > BZD_PAGE_ITEMS
                      : !source.is_compact && !bzd_tree_load_fits_page(tree, &source))
        load->order = load->by_hash;
    return bzd_tree_load(tree, &source);
}

static size_t seek_end(const void *user, size_t index, struct bzd_place *place_out) {
    const struct bzd_load *load = user;
    const struct bzd_tree *tree = load->trees;
    bzd_place_at_rank(place_out, tree,
                      load->is_reversed ? index : bzd_tree_count(tree->home.heap, tree->root));
    return load->count - index;
}

blitzdb_status bzd_load_at_end(struct bzd_tree *tree, const struct bzd_load *load, bzd_item_at_fn item_at) {
    const struct bzd_item_source source = {
        .count = load->count, .at = item_at, .user = load, .seek = seek_end};
    return bzd_tree_load(tree, &source);
}
