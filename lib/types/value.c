#include "types/value.h"

#include "types/compressed.h"

static const struct bzd_type *const all_types[] = {
    [BLITZDB_TYPE_STRING] = &bzd_type_string, [BLITZDB_TYPE_HASH] = &bzd_type_hash,
    [BLITZDB_TYPE_SET] = &bzd_type_set,       [BLITZDB_TYPE_SORTED_SET] = &bzd_type_sorted_set,
    [BLITZDB_TYPE_LIST] = &bzd_type_list,     [BLITZDB_TYPE_STREAM] = &bzd_type_stream,
    [BLITZDB_TYPE_JSON] = &bzd_type_json,
};

const struct bzd_type *bzd_type_at(unsigned number) {
    return number < sizeof all_types / sizeof all_types[0] ? all_types[number] : NULL;
}

bool bzd_edits_are_valid(const struct bzd_type *type, struct bzd_slice edits, bool only_puts) {
    struct bzd_cursor cursor = bzd_cursor_over(edits);
    struct bzd_edit edit;
    do {
        if (!bzd_edit_decode(&cursor, &edit) || !bzd_type_takes(type, edit.kind) ||
            (bzd_element_parts(&edit.element) & ~type->parts) != 0 ||
            (type->is_name != NULL && edit.kind != BZD_EDIT_CUT &&
             !type->is_name(bzd_element_name(&edit.element))) ||
            (only_puts && edit.kind != BZD_EDIT_PUT))
            return false;
    } while (bzd_cursor_left(&cursor) > 0);
    return true;
}

void bzd_value_init(struct bzd_value *value, struct bzd_home home, const struct bzd_type *type) {
    static const struct bzd_shape shapeless;
    value->type = type;
    value->version = 0;
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        value->trees[i] = (struct bzd_tree){home, type != NULL ? &type->shapes[i] : &shapeless, 0};
}

void bzd_value_of_entry(struct bzd_value *value, struct bzd_home home, const struct bzd_entry *entry) {
    const struct bzd_type *type = all_types[bzd_entry_type(entry)];
    const uint8_t *anchor = entry->value.data;
    bzd_value_init(value, home, type);
    if (type->tree_count == 0 || entry->dictionary != 0)
        return;
    value->version = bzd_load_u48(anchor);
    for (size_t i = 0; i < type->tree_count; i++)
        value->trees[i].root = bzd_load_u48(anchor + 6 + 6 * i);
}

struct bzd_slice bzd_value_anchor(const struct bzd_value *value, uint8_t room[BZD_ANCHOR_SIZE_MAX]) {
    uint8_t *end = bzd_put_u48(room, value->version);
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        end = bzd_put_u48(end, value->trees[i].root);
    return bzd_slice_of(room, 6 + 6 * (size_t)value->type->tree_count);
}

void bzd_value_retain(const struct bzd_value *value) {
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        bzd_heap_retain(value->trees[i].home.heap, value->trees[i].root);
}

void bzd_value_release(const struct bzd_value *value) {
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        bzd_heap_release(value->trees[i].home.heap, value->trees[i].root);
}

void bzd_value_retain_anchor(struct bzd_home home, const uint8_t *block) {
    struct bzd_entry entry;
    struct bzd_value value;
    bzd_entry_decode_general(block, &entry);
    bzd_value_of_entry(&value, home, &entry);
    bzd_value_retain(&value);
    if (entry.blob != NULL)
        bzd_string_blob_retain(entry.blob);
    if (entry.dictionary != 0)
        bzd_compressed_count(home.heap, &entry, 1);
}

void bzd_value_release_anchor(struct bzd_home home, const uint8_t *block) {
    struct bzd_entry entry;
    struct bzd_value value;
    bzd_entry_decode_general(block, &entry);
    bzd_value_of_entry(&value, home, &entry);
    bzd_value_release(&value);
    if (entry.blob != NULL)
        bzd_string_blob_recycle(home.heap, entry.blob);
    if (entry.dictionary != 0)
        bzd_compressed_count(home.heap, &entry, (uint64_t)-1);
}

uint64_t bzd_value_bytes(const struct bzd_value *value) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        bytes += bzd_tree_bytes(value->trees[i].home.heap, value->trees[i].root);
    return bytes;
}

uint64_t bzd_value_length(const struct bzd_value *value, int64_t now_ms) {
    uint64_t count = bzd_value_count(value);
    return now_ms == 0 || count > BZD_FEW_ELEMENTS ? count
                                                   : count - bzd_tree_count_expired(value->trees, now_ms);
}

bool bzd_value_is_spent(const struct bzd_value *value, int64_t now_ms) {
    const struct bzd_tree *tree = value->trees;
    if (tree->root == 0 || !bzd_value_has_deadlines(value) || bzd_value_count(value) > BZD_FEW_ELEMENTS)
        return tree->root == 0;
    return bzd_is_past(tree->shape->deadline(bzd_tree_first(tree->home.heap, tree->root)), now_ms) &&
           bzd_value_length(value, now_ms) == 0;
}

void bzd_value_at(const struct bzd_value *value, uint64_t rank, struct bzd_decoded *out) {
    struct bzd_place place;
    bzd_place_at_rank(&place, value->trees, rank);
    value->type->decode(bzd_place_item(&place), out);
}

bool bzd_value_can_apply(const struct bzd_value *value, const struct bzd_edit *edit,
                         struct bzd_found *found_out) {
    uint64_t count = bzd_value_count(value);
    if (bzd_edit_has_rank(edit->kind))
        return edit->rank <= count && edit->count + (edit->kind == BZD_EDIT_REPLACE) <= count - edit->rank;
    if (value->type->find == NULL)
        return true;
    value->type->find(value->trees, bzd_element_name(&edit->element), found_out);
    return found_out->is_there || edit->kind == BZD_EDIT_PUT;
}

blitzdb_status bzd_value_apply(struct bzd_value *value, struct bzd_slice edits) {
    struct bzd_cursor cursor = bzd_cursor_over(edits);
    struct bzd_edit edit;
    struct bzd_found found;
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK && bzd_edit_decode(&cursor, &edit))
        if (bzd_value_can_apply(value, &edit, &found))
            status = value->type->apply(value->trees, &edit, &found);
    return status;
}

blitzdb_status bzd_value_save(const struct bzd_value *value, uint64_t *rank, size_t bytes,
                              struct bzd_buffer *edits) {
    struct bzd_place place;
    blitzdb_status status;
    bzd_place_at_rank(&place, value->trees, *rank);
    do {
        struct bzd_decoded decoded;
        value->type->decode(bzd_place_item(&place), &decoded);
        status = bzd_edit_append(edits, &(struct bzd_edit){.kind = BZD_EDIT_PUT, .element = decoded.element});
        ++*rank;
    } while (status == BLITZDB_OK && edits->size < bytes && bzd_place_step(&place, false));
    return status;
}
