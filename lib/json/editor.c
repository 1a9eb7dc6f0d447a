#include "json/editor.h"

#include "json/traversal.h"

void bzd_json_editor_begin(struct bzd_json_editor *editor, struct bzd_editing *editing,
                           const blitzdb_env *env) {
    editor->editing = editing;
    editor->status = BLITZDB_OK;
    editor->work = editor->shrunk = editor->row = (struct bzd_buffer){.env = env};
    editor->pending.kind = 0;
    editor->next_run = 0;
}

bool bzd_json_editor_note(struct bzd_json_editor *editor, blitzdb_status status) {
    if (editor->status == BLITZDB_OK)
        editor->status = status;
    return editor->status == BLITZDB_OK;
}

static void apply_pending(struct bzd_json_editor *editor, bool is_last) {
    if (editor->pending.kind != 0 && editor->status == BLITZDB_OK)
        editor->status = bzd_value_can_apply(&editor->editing->value, &editor->pending, NULL)
                             ? bzd_editing_apply(editor->editing, &editor->pending, NULL, is_last)
                             : BLITZDB_DAMAGED_VALUE;
    editor->pending.kind = 0;
}

blitzdb_status bzd_json_editor_end(struct bzd_json_editor *editor) {
    apply_pending(editor, true);
    bzd_free(editor->work.env, editor->work.data);
    bzd_free(editor->work.env, editor->shrunk.data);
    bzd_free(editor->work.env, editor->row.data);
    return editor->status;
}

const struct bzd_tree *bzd_json_editor_tree(struct bzd_json_editor *editor) {
    apply_pending(editor, false);
    return editor->editing->value.trees;
}

static void append(struct bzd_json_editor *editor, struct bzd_buffer *buffer, const void *data, size_t size) {
    /* Sizes within a packed value have 32 bits. */
    if (bzd_json_editor_note(editor, buffer->size + size <= UINT32_MAX ? BLITZDB_OK : BLITZDB_TOO_LARGE))
        editor->status = bzd_buffer_append(buffer, data, size);
}

static size_t open_in(struct bzd_json_editor *editor, struct bzd_buffer *buffer) {
    static const uint8_t head[BZD_JSON_HEAD_MAX];
    const size_t offset = buffer->size;
    append(editor, buffer, head, sizeof head);
    return offset;
}

static void close_in(struct bzd_json_editor *editor, struct bzd_buffer *buffer, size_t offset,
                     unsigned kind) {
    const size_t begin = offset + BZD_JSON_HEAD_MAX;
    if (editor->status == BLITZDB_OK)
        buffer->size = (size_t)(bzd_json_close(buffer->data + offset, kind,
                                               bzd_slice_of(buffer->data + begin, buffer->size - begin)) -
                                buffer->data);
}

static void append_string(struct bzd_json_editor *editor, struct bzd_buffer *buffer,
                          struct bzd_slice string) {
    uint8_t head[BZD_JSON_HEAD_MAX];
    append(editor, buffer, head, (size_t)(bzd_json_put_head(head, BLITZDB_JSON_STRING, string.size) - head));
    append(editor, buffer, string.data, string.size);
}

void bzd_json_editor_write(struct bzd_json_editor *editor, struct bzd_slice bytes) {
    append(editor, &editor->work, bytes.data, bytes.size);
}

void bzd_json_editor_write_string(struct bzd_json_editor *editor, struct bzd_slice string) {
    append_string(editor, &editor->work, string);
}

size_t bzd_json_editor_open(struct bzd_json_editor *editor) {
    return open_in(editor, &editor->work);
}

void bzd_json_editor_close(struct bzd_json_editor *editor, size_t offset, unsigned kind) {
    close_in(editor, &editor->work, offset, kind);
}

uint8_t *bzd_json_editor_defer(struct bzd_json_editor *editor, enum bzd_edit_kind kind, uint64_t rank,
                               const struct bzd_json_row *row) {
    const size_t size_max = 2 * BZD_VARINT_MAX + row->body.size;
    apply_pending(editor, false);
    if (!bzd_json_editor_note(editor, size_max <= BLITZDB_SIZE_MAX
                                          ? bzd_buffer_reserve(&editor->row, size_max)
                                          : BLITZDB_TOO_LARGE))
        return NULL;
    uint8_t *to = bzd_put_varint(bzd_put_varint(editor->row.data, row->run), row->number);
    editor->pending = (struct bzd_edit){
        .kind = kind,
        .rank = rank,
        .element = {.data = editor->row.data, .size = (size_t)(to - editor->row.data) + row->body.size}};
    return to;
}

/** Defers an edit that writes a row unchanged, without moving any part of it to a run. */
static void put_row(struct bzd_json_editor *editor, enum bzd_edit_kind kind, uint64_t rank,
                    const struct bzd_json_row *row) {
    uint8_t *to = bzd_json_editor_defer(editor, kind, rank, row);
    if (to != NULL)
        memcpy(to, row->body.data, row->body.size);
}

static void put_index_row(struct bzd_json_editor *editor, enum bzd_edit_kind kind, uint64_t rank,
                          uint64_t run, uint32_t hash, uint64_t number) {
    uint8_t body[BZD_VARINT_MAX];
    put_row(editor, kind, rank,
            &(struct bzd_json_row){run + 1, hash, {body, (size_t)(bzd_put_varint(body, number) - body)}});
}

/** Adds the rows that hold `bytes`, which are the part of a string that starts at `offset`. */
static void put_chunks(struct bzd_json_editor *editor, enum bzd_edit_kind kind, uint64_t rank, uint64_t run,
                       size_t offset, struct bzd_slice bytes) {
    for (size_t done = 0; done < bytes.size; done += BZD_JSON_CHUNK_MAX) {
        const size_t size = bytes.size - done < BZD_JSON_CHUNK_MAX ? bytes.size - done : BZD_JSON_CHUNK_MAX;
        put_row(editor, kind, rank++,
                &(struct bzd_json_row){run, 1 + offset + done, {(const uint8_t *)bytes.data + done, size}});
    }
}

/** Appends the rows of the children of a container, and its name index if it is an object. */
static void put_children(struct bzd_json_editor *editor, uint64_t run,
                         const struct bzd_json_node *container) {
    const size_t names = container->kind == BLITZDB_JSON_OBJECT ? bzd_json_length(container) : 0;
    uint64_t *index = names > 0 ? bzd_alloc(editor->work.env, 2 * names * sizeof *index) : NULL;
    struct bzd_json_children children;
    struct bzd_json_node child;
    struct bzd_slice name;
    if (names > 0 && index == NULL) {
        (void)bzd_json_editor_note(editor, BLITZDB_NO_MEMORY);
        return;
    }
    bzd_json_children_init(&children, container, 0);
    for (size_t i = 0, begin = 0; bzd_json_next(&children, &name, &child); i++, begin = children.position) {
        const uint64_t number = index != NULL ? BZD_JSON_FIRST_MEMBER + i : BZD_JSON_ELEMENT;
        put_row(editor, BZD_EDIT_PUT, 0,
                &(struct bzd_json_row){run, number, {container->data + begin, children.position - begin}});
        if (index != NULL)
            index[i] = (uint64_t)bzd_json_hash(name) << 32 | number;
    }
    if (index == NULL)
        return;
    bzd_json_sort(index, names, NULL, NULL);
    for (size_t i = 0; i < names; i++)
        put_index_row(editor, BZD_EDIT_PUT, 0, run, (uint32_t)(index[i] >> 32), (uint32_t)index[i]);
    bzd_free(editor->work.env, index);
}

/** Appends a run with the content of a value, and replaces `shrunk` from `offset` on with a reference to it.
 */
static void move_to_run(struct bzd_json_editor *editor, const struct bzd_json_node *value, size_t offset) {
    if (editor->next_run == 0) {
        const struct bzd_tree *tree = bzd_json_editor_tree(editor);
        struct bzd_json_row last = {0};
        (void)bzd_json_row_at(tree, bzd_tree_count(tree->home.heap, tree->root) - 1, 0, &last);
        editor->next_run = (last.run | 1) + 1;
    }
    const uint64_t run = editor->next_run;
    uint8_t reference[7] = {(uint8_t)(BZD_JSON_TAG_RUN + value->kind - BLITZDB_JSON_STRING)};
    editor->next_run += 2;
    put_row(editor, BZD_EDIT_PUT, 0, &(struct bzd_json_row){run, 0, {"", 0}});
    if (value->kind == BLITZDB_JSON_STRING)
        put_chunks(editor, BZD_EDIT_PUT, 0, run, 0, bzd_slice_of(value->data, value->size));
    else
        put_children(editor, run, value);
    (void)bzd_put_u48(reference + 1, run);
    editor->shrunk.size = offset;
    append(editor, &editor->shrunk, reference, sizeof reference);
}

/**
 * Appends a value to `shrunk`. Large children are moved to runs first. If the value is still large after
 * that, it is moved to a run too.
 */
static void shrink(struct bzd_json_editor *editor, const struct bzd_json_node *value) {
    struct bzd_buffer *shrunk = &editor->shrunk;
    struct bzd_json_children children;
    struct bzd_json_node child;
    struct bzd_slice name;
    if (value->size <= BZD_JSON_INLINE_MAX) {
        append(editor, shrunk, bzd_json_bytes(value).data, bzd_json_bytes(value).size);
        return;
    }
    if (value->kind == BLITZDB_JSON_STRING) {
        move_to_run(editor, value, shrunk->size);
        return;
    }
    const size_t offset = open_in(editor, shrunk);
    bzd_json_children_init(&children, value, 0);
    while (editor->status == BLITZDB_OK && bzd_json_next(&children, &name, &child)) {
        if (name.data != NULL)
            append_string(editor, shrunk, name);
        shrink(editor, &child);
    }
    close_in(editor, shrunk, offset, value->kind);
    if (editor->status != BLITZDB_OK)
        return;
    bzd_json_of_packed(bzd_slice_of(shrunk->data + offset, shrunk->size - offset), &child);
    if (child.size > BZD_JSON_INLINE_MAX)
        move_to_run(editor, &child, offset);
}

void bzd_json_editor_store(struct bzd_json_editor *editor, enum bzd_edit_kind kind, uint64_t rank,
                           const struct bzd_json_row *row) {
    struct bzd_json_row stored = *row;
    if (editor->status == BLITZDB_OK && row->body.size > BZD_JSON_INLINE_MAX) {
        struct bzd_json_node value = {0};
        struct bzd_slice name;
        (void)bzd_json_row_value(row, &name, &value);
        editor->shrunk.size = 0;
        append(editor, &editor->shrunk, row->body.data, value.address.offset);
        shrink(editor, &value); /* New runs come after all rows, so `rank` stays valid. */
        stored.body = bzd_slice_of(editor->shrunk.data, editor->shrunk.size);
    }
    put_row(editor, kind, rank, &stored);
}

void bzd_json_editor_cut(struct bzd_json_editor *editor, uint64_t begin, uint64_t end) {
    if (begin >= end)
        return;
    apply_pending(editor, false);
    editor->pending = (struct bzd_edit){.kind = BZD_EDIT_CUT, .rank = begin, .count = end - begin};
}

static blitzdb_status list_run(void *runs, struct bzd_slice name, const struct bzd_json_node *node) {
    (void)name;
    return bzd_json_has_run(node) ? bzd_buffer_append(runs, &node->run, sizeof node->run) : BLITZDB_OK;
}

/** Removes the runs that a buffer lists, and frees the buffer. */
static void cut_runs(struct bzd_json_editor *editor, struct bzd_buffer *runs) {
    const uint64_t *list = (const void *)runs->data;
    for (size_t i = 0; i < runs->size / sizeof *list && editor->status == BLITZDB_OK; i++) {
        const struct bzd_tree *tree = bzd_json_editor_tree(editor);
        bzd_json_editor_cut(editor, bzd_json_rank(tree, list[i], 0), bzd_json_rank(tree, list[i] + 2, 0));
    }
    bzd_free(runs->env, runs->data);
}

void bzd_json_editor_drop(struct bzd_json_editor *editor, const struct bzd_json_node *value) {
    if (!bzd_json_is_container(value) && !bzd_json_has_run(value))
        return;
    struct bzd_buffer runs = {.env = editor->work.env};
    struct bzd_json_node current = *value;
    current.tree = bzd_json_editor_tree(editor);
    if (editor->status == BLITZDB_OK)
        editor->status = bzd_json_walk(&current, list_run, &runs);
    cut_runs(editor, &runs);
}

void bzd_json_editor_drop_elements(struct bzd_json_editor *editor, const struct bzd_json_node *array,
                                   size_t begin, size_t end) {
    struct bzd_buffer runs = {.env = editor->work.env};
    struct bzd_json_children children;
    struct bzd_json_node child;
    if (begin >= end)
        return;
    const uint64_t first = bzd_json_rank(bzd_json_editor_tree(editor), array->run, BZD_JSON_ELEMENT);
    bzd_json_children_init(&children, array, begin);
    for (size_t i = begin; i < end && editor->status == BLITZDB_OK && bzd_json_next(&children, NULL, &child);
         i++)
        editor->status = bzd_json_walk(&child, list_run, &runs);
    bzd_json_editor_cut(editor, first + begin, first + end);
    cut_runs(editor, &runs);
}

void bzd_json_editor_add_member(struct bzd_json_editor *editor, uint64_t run, struct bzd_slice body) {
    const struct bzd_tree *tree = bzd_json_editor_tree(editor);
    struct bzd_json_row row;
    struct bzd_json_node name;
    const uint64_t end = bzd_json_rank(tree, run + 1, 0);
    if (!bzd_json_editor_note(editor,
                              bzd_json_row_at(tree, end - 1, run, &row) ? BLITZDB_OK : BLITZDB_DAMAGED_VALUE))
        return;
    bzd_json_of_packed(body, &name);
    const uint32_t hash = bzd_json_hash(bzd_slice_of(name.data, name.size));
    row.number = row.number < BZD_JSON_FIRST_MEMBER ? BZD_JSON_FIRST_MEMBER : row.number + 1;
    row.body = body;
    put_index_row(editor, BZD_EDIT_INSERT, bzd_json_rank(tree, run + 1, hash), run, hash, row.number);
    bzd_json_editor_store(editor, BZD_EDIT_INSERT, end, &row);
}

void bzd_json_editor_cut_member(struct bzd_json_editor *editor, uint64_t run, struct bzd_slice name) {
    const struct bzd_tree *tree = bzd_json_editor_tree(editor);
    struct bzd_json_row row;
    uint64_t index_rank;
    if (!bzd_json_find_name(tree, run, name, &index_rank, &row)) {
        (void)bzd_json_editor_note(editor, BLITZDB_DAMAGED_VALUE);
        return;
    }
    const uint64_t rank = bzd_json_rank(tree, run, row.number);
    bzd_json_editor_cut(editor, index_rank, index_rank + 1);
    bzd_json_editor_cut(editor, rank, rank + 1);
}

void bzd_json_editor_extend(struct bzd_json_editor *editor, uint64_t run, size_t size,
                            struct bzd_slice bytes) {
    const struct bzd_tree *tree = bzd_json_editor_tree(editor);
    const uint64_t end = bzd_json_rank(tree, run + 1, 0);
    const size_t offset = editor->work.size;
    struct bzd_json_row last;
    if (!bzd_json_row_at(tree, end - 1, run, &last) || last.body.size + bytes.size > BZD_JSON_INLINE_MAX) {
        put_chunks(editor, BZD_EDIT_INSERT, end, run, size, bytes);
        return;
    }
    bzd_json_editor_write(editor, last.body);
    bzd_json_editor_write(editor, bytes);
    if (editor->status != BLITZDB_OK || bytes.size == 0) {
        editor->work.size = offset;
        return;
    }
    last.body = bzd_slice_of(editor->work.data + offset, editor->work.size - offset);
    put_row(editor, BZD_EDIT_REPLACE, end - 1, &last);
    editor->work.size = offset;
}
