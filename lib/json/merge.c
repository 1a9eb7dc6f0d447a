#include "json/merge.h"

/** Appends a patched member to `work`, unless the patch removes it. */
static void merge_member(struct bzd_json_editor *editor, struct bzd_slice name,
                         const struct bzd_json_node *value, const struct bzd_json_node *patch) {
    if (patch->kind != BLITZDB_JSON_NULL) {
        bzd_json_editor_write_string(editor, name);
        bzd_json_merge(editor, value, patch);
    } else if (value != NULL) {
        bzd_json_editor_drop(editor, value);
    }
}

static void merge_inline(struct bzd_json_editor *editor, const struct bzd_json_node *object,
                         const struct bzd_json_node *patch) {
    struct bzd_json_children children;
    struct bzd_json_node value, change;
    struct bzd_slice name;
    const size_t offset = bzd_json_editor_open(editor);
    bzd_json_children_init(&children, object, 0);
    while (bzd_json_next(&children, &name, &value)) {
        if (bzd_json_member(patch, name, &change)) {
            merge_member(editor, name, &value, &change);
        } else {
            bzd_json_editor_write_string(editor, name);
            bzd_json_editor_write(editor, bzd_json_bytes(&value));
        }
    }
    bzd_json_children_init(&children, patch, 0);
    while (bzd_json_next(&children, &name, &change))
        if (!bzd_json_member(object, name, &value))
            merge_member(editor, name, NULL, &change);
    bzd_json_editor_close(editor, offset, BLITZDB_JSON_OBJECT);
}

/** Patches one member of an object that has a run. `copy` keeps the old row while edits move the pages. */
static void merge_row(struct bzd_json_editor *editor, const struct bzd_json_node *object,
                      struct bzd_slice name, const struct bzd_json_node *patch, struct bzd_buffer *copy) {
    struct bzd_json_node value = {.depth = (uint8_t)(object->depth + 1)};
    struct bzd_json_row row;
    uint64_t index_rank;
    const size_t offset = editor->work.size;
    const bool is_there =
        bzd_json_find_name(bzd_json_editor_tree(editor), object->run, name, &index_rank, &row);
    copy->size = 0;
    if (is_there) {
        if (!bzd_json_editor_note(editor, bzd_buffer_append(copy, row.body.data, row.body.size)))
            return;
        row.body.data = copy->size > 0 ? (const void *)copy->data : "";
        (void)bzd_json_row_value(&row, &(struct bzd_slice){0}, &value);
    }
    merge_member(editor, name, is_there ? &value : NULL, patch);
    if (editor->status == BLITZDB_OK && patch->kind != BLITZDB_JSON_NULL) {
        row.body = bzd_slice_of(editor->work.data + offset, editor->work.size - offset);
        if (is_there)
            bzd_json_editor_store(editor, BZD_EDIT_REPLACE,
                                  bzd_json_rank(bzd_json_editor_tree(editor), row.run, row.number), &row);
        else
            bzd_json_editor_add_member(editor, object->run, row.body);
    } else if (is_there) {
        bzd_json_editor_cut_member(editor, object->run, name);
    }
    editor->work.size = offset;
}

static void merge_run(struct bzd_json_editor *editor, const struct bzd_json_node *object,
                      const struct bzd_json_node *patch) {
    struct bzd_buffer copy = {.env = editor->work.env};
    struct bzd_json_children children;
    struct bzd_json_node change;
    struct bzd_slice name;
    bzd_json_children_init(&children, patch, 0);
    while (editor->status == BLITZDB_OK && bzd_json_next(&children, &name, &change))
        merge_row(editor, object, name, &change, &copy);
    bzd_buffer_deinit(&copy);
    bzd_json_editor_write(editor, bzd_json_bytes(object));
}

void bzd_json_merge(struct bzd_json_editor *editor, const struct bzd_json_node *value,
                    const struct bzd_json_node *patch) {
    static const struct bzd_json_node nothing;
    const bool is_object = value != NULL && value->kind == BLITZDB_JSON_OBJECT;
    if (value != NULL && (!is_object || patch->kind != BLITZDB_JSON_OBJECT))
        bzd_json_editor_drop(editor, value);
    if (patch->kind != BLITZDB_JSON_OBJECT)
        bzd_json_editor_write(editor, bzd_json_bytes(patch));
    else if (is_object && value->run != 0)
        merge_run(editor, value, patch);
    else
        merge_inline(editor, is_object ? value : &nothing, patch);
}
