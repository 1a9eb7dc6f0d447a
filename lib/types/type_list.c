/**
 * A list is a tree whose items are the bytes of its elements, in the order of their indexes. A JSON document
 * is stored as a list whose elements users do not see; json/format.h gives them their meaning.
 */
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

/** A document counts as one value, however many rows it has. */
static uint64_t length_of_document(const struct bzd_tree *tree) {
    return tree->root != 0;
}

const struct bzd_type bzd_type_json = {
    .name = "ReJSON-RL",
    .number = BLITZDB_TYPE_JSON,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_INSERT | 1 << BZD_EDIT_REPLACE | 1 << BZD_EDIT_CUT,
    .tree_count = 1,
    .decode = decode,
    .apply = apply,
    .load = load_all,
    .length = length_of_document,
};
