/** A list is a tree whose items are the bytes of its elements, in the order of their indexes. */
#include "types/load.h"

static void decode(struct bzd_slice item, struct bzd_decoded *out) {
    out->element = (blitzdb_element){.data = item.data, .size = item.size};
}

static blitzdb_status apply(struct bzd_tree *tree, const struct bzd_edit *edit, struct bzd_found *found) {
    (void)found;
    if (edit->kind == BZD_EDIT_CUT)
        return bzd_tree_cut(tree, edit->rank, edit->count);
    const struct bzd_item item = {.parts = {bzd_element_name(&edit->element)}};
    struct bzd_place place;
    bzd_place_at_rank(&place, tree,
                      edit->kind == BZD_EDIT_PUT ? bzd_tree_count(tree->home.heap, tree->root) : edit->rank);
    if (edit->kind == BZD_EDIT_REPLACE)
        return bzd_tree_replace(tree, &place, &item);
    return bzd_tree_insert(tree, &place, &item);
}

static struct bzd_item item_at(const void *load, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH]) {
    (void)scratch;
    return (struct bzd_item){.parts = {bzd_element_name(bzd_load_element(load, index))}};
}

static blitzdb_status load_all(struct bzd_tree *tree, struct bzd_load *load) {
    return bzd_tree_load(tree, &(struct bzd_item_source){.count = load->count, .at = item_at, .user = load});
}

const struct bzd_type bzd_type_list = {
    .name = "list",
    .number = BLITZDB_TYPE_LIST,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_INSERT | 1 << BZD_EDIT_REPLACE | 1 << BZD_EDIT_CUT,
    .tree_count = 1,
    .decode = decode,
    .apply = apply,
    .load = load_all,
};
