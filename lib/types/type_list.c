/**
 * A list is a tree of its elements in the order of their indexes, encoded as integer_item.h describes. A JSON
 * document is stored like a list of plain bytes that users do not see; json/format.h gives them their
 * meaning.
 */
#include "types/load.h"

static void decode_row(struct bzd_slice item, struct bzd_decoded *out) {
    out->element = (blitzdb_element){.data = item.data, .size = item.size};
}

static void make_item(const struct bzd_tree *tree, const blitzdb_element *element, uint8_t *scratch,
                      struct bzd_item *out) {
    if (tree->shape == bzd_type_json.shapes)
        *out = (struct bzd_item){.parts = {bzd_element_name(element)}};
    else
        bzd_item_of_name(bzd_element_name(element), scratch, out);
}

static blitzdb_status apply(struct bzd_tree *tree, const struct bzd_edit *edit, struct bzd_found *found) {
    (void)found;
    if (edit->kind == BZD_EDIT_CUT)
        return bzd_tree_cut(tree, edit->rank, edit->count);
    uint8_t scratch[BZD_INTEGER_ITEM_MAX];
    struct bzd_item item;
    make_item(tree, &edit->element, scratch, &item);
    item.stub = edit->stub;
    struct bzd_place place;
    bzd_place_at_rank(&place, tree,
                      edit->kind == BZD_EDIT_PUT ? bzd_tree_count(tree->home.heap, tree->root) : edit->rank);
    if (edit->kind == BZD_EDIT_REPLACE)
        return bzd_tree_replace(tree, &place, &item);
    return bzd_tree_insert(tree, &place, &item);
}

static void item_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH], struct bzd_item *out) {
    const struct bzd_load *load = user;
    make_item(load->trees, bzd_load_element(load, index), scratch, out);
}

static blitzdb_status load_all(struct bzd_tree *tree, struct bzd_load *load) {
    return bzd_load_at_end(tree, load, item_at);
}

const struct bzd_type bzd_type_list = {
    .name = "list",
    .number = BLITZDB_TYPE_LIST,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_INSERT | 1 << BZD_EDIT_REPLACE | 1 << BZD_EDIT_CUT,
    .tree_count = 1,
    .decode = bzd_type_decode_name,
    .apply = apply,
    .load = load_all,
};

/** Returns the length of a JSON document, which counts as one value however many rows it has. */
static uint64_t length_of_document(const struct bzd_tree *tree) {
    return tree->root != 0;
}

const struct bzd_type bzd_type_json = {
    .name = "ReJSON-RL",
    .number = BLITZDB_TYPE_JSON,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_INSERT | 1 << BZD_EDIT_REPLACE | 1 << BZD_EDIT_CUT,
    .tree_count = 1,
    .decode = decode_row,
    .apply = apply,
    .load = load_all,
    .length = length_of_document,
};
