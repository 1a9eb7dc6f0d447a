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

/** A lookup table for the members of an object that has no run. */
struct name_table {
    const struct bzd_json_node *object;
    struct bzd_buffer
        sorted; /**< the hash and the offset of each member; while it is empty, the object is scanned */
};

static void sort_names(struct bzd_json_editor *editor, struct name_table *table) {
    const size_t count = bzd_json_length(table->object);
    struct bzd_json_children children;
    struct bzd_json_node value;
    struct bzd_slice name;
    if (count == 0 ||
        !bzd_json_editor_note(editor, bzd_buffer_reserve(&table->sorted, 2 * count * sizeof(uint64_t))))
        return;
    uint64_t *members = (void *)table->sorted.data;
    size_t found = 0;
    bzd_json_children_init(&children, table->object, 0);
    for (uint32_t offset = 0; found < count && bzd_json_next(&children, &name, &value);
         offset = children.position)
        members[found++] = (uint64_t)bzd_json_hash(name) << 32 | offset;
    bzd_json_sort(members, found, NULL, NULL);
    table->sorted.size = found * sizeof *members;
}

static bool look_up_name(const struct name_table *table, struct bzd_slice name,
                         struct bzd_json_node *value_out) {
    const uint64_t *members = (const void *)table->sorted.data;
    const size_t count = table->sorted.size / sizeof *members;
    if (count == 0)
        return bzd_json_member(table->object, name, value_out);
    const uint32_t hash = bzd_json_hash(name);
    size_t low = 0;
    for (size_t high = count; low < high;) {
        const size_t middle = (low + high) / 2;
        if (members[middle] >> 32 < hash)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < count && members[low] >> 32 == hash; low++) {
        struct bzd_json_children children;
        struct bzd_slice found;
        bzd_json_children_init(&children, table->object, 0);
        children.position = (uint32_t)members[low];
        if (bzd_json_next(&children, &found, value_out) && bzd_slice_equal(found, name))
            return true;
    }
    return false;
}

static void merge_inline(struct bzd_json_editor *editor, const struct bzd_json_node *object,
                         const struct bzd_json_node *patch) {
    enum { SCANNED_BYTES_MAX = 256 };
    struct name_table old_names = {object, {.env = editor->work.env}},
                      new_names = {patch, {.env = editor->work.env}};
    struct bzd_json_children children;
    struct bzd_json_node value, change;
    struct bzd_slice name;
    if (object->size > SCANNED_BYTES_MAX && patch->size > SCANNED_BYTES_MAX) {
        sort_names(editor, &old_names);
        sort_names(editor, &new_names);
    }
    const size_t offset = bzd_json_editor_open(editor);
    bzd_json_children_init(&children, object, 0);
    while (bzd_json_next(&children, &name, &value)) {
        if (look_up_name(&new_names, name, &change)) {
            merge_member(editor, name, &value, &change);
        } else {
            bzd_json_editor_write_string(editor, name);
            bzd_json_editor_write(editor, bzd_json_bytes(&value));
        }
    }
    bzd_json_children_init(&children, patch, 0);
    while (bzd_json_next(&children, &name, &change))
        if (!look_up_name(&old_names, name, &value))
            merge_member(editor, name, NULL, &change);
    bzd_json_editor_close(editor, offset, BLITZDB_JSON_OBJECT);
    bzd_buffer_deinit(&old_names.sorted);
    bzd_buffer_deinit(&new_names.sorted);
}

/**
 * Patches one member of an object that has a run. The old row is saved in `copy`, because edits may move the
 * pages of the tree.
 */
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
