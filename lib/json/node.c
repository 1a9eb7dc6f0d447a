#include "json/node.h"

/** Implements measure() for a value whose tag is at least ::BZD_JSON_TAG_NULL. */
static size_t measure_long(const uint8_t *at, size_t left, size_t *head_out) {
    /* The size of each value, or of its head if a size follows the tag. It is 0 for an unknown tag. */
    static const uint8_t sizes[32] = {1, 1, 1, 3, 5, 9, 9, 5, 9, [16] = 3, 3, 3, 0, 5, 5, 5, 0, 7, 7, 7};
    const size_t head = sizes[*at - BZD_JSON_TAG_NULL];
    *head_out = head;
    if (head == 0 || head > left)
        return 0;
    if (*at < BZD_JSON_TAG_SIZE16 || *at >= BZD_JSON_TAG_RUN)
        return head;
    const size_t size = head == 3 ? bzd_load_u16(at + 1) : bzd_load_u32(at + 1);
    return size <= left - head ? head + size : 0;
}

/** Returns the size of the value at `at`, or 0 if the `left` bytes there do not hold a complete value. */
static __attribute__((noinline)) size_t measure(const uint8_t *at, size_t left, size_t *head_out) {
    if (left == 0)
        return 0;
    if (*at >= BZD_JSON_TAG_NULL)
        return measure_long(at, left, head_out);
    const size_t size = *at < BZD_JSON_TAG_ARRAY ? *at : *at < BZD_JSON_TAG_SMALL ? *at & 31u : 0;
    *head_out = 1;
    return size < left ? size + 1 : 0;
}

/**
 * Works like measure(), but `left` must be at least 1, and the caller must check that a short string fits.
 */
static inline size_t measure_part(const uint8_t *at, size_t left, size_t *head_out) {
    size_t head = 1;
    const size_t size =
        __builtin_expect(*at < BZD_JSON_TAG_ARRAY, true) ? *at + 1u : measure(at, left, &head);
    *head_out = head;
    return size;
}

static void decode_scalar(const uint8_t *at, struct bzd_json_node *node) {
    const unsigned tag = *at++;
    if (tag >= BZD_JSON_TAG_FLOAT) {
        const uint32_t bits = bzd_load_u32(at);
        float narrow;
        memcpy(&narrow, &bits, sizeof narrow);
        node->real = tag == BZD_JSON_TAG_FLOAT ? (double)narrow : bzd_double_of_bits(bzd_load_u64(at));
        node->kind = __builtin_isfinite(node->real) ? BLITZDB_JSON_DOUBLE : BLITZDB_JSON_NULL;
    } else if (tag >= BZD_JSON_TAG_INT16) {
        node->kind = tag == BZD_JSON_TAG_UINT64 ? BLITZDB_JSON_UNSIGNED : BLITZDB_JSON_INTEGER;
        node->integer = tag == BZD_JSON_TAG_INT16   ? (int16_t)bzd_load_u16(at)
                        : tag == BZD_JSON_TAG_INT32 ? (int32_t)bzd_load_u32(at)
                                                    : (int64_t)bzd_load_u64(at);
    } else {
        node->kind = tag == BZD_JSON_TAG_NULL ? BLITZDB_JSON_NULL : BLITZDB_JSON_BOOLEAN;
        node->integer = tag == BZD_JSON_TAG_TRUE;
    }
}

/**
 * Decodes a value into a node whose tree, depth and address are already set. Returns the value's size. If the
 * bytes are damaged, it makes the node a null and returns 0.
 */
static size_t decode(const uint8_t *at, size_t left, struct bzd_json_node *node) {
    static const uint8_t null = BZD_JSON_TAG_NULL;
    size_t head = 0;
    const size_t size = measure(at, left, &head);
    if (size == 0) {
        at = &null;
        head = 1;
    }
    const unsigned tag = *at;
    node->data = at + head;
    node->head_size = (uint8_t)head;
    node->size = size != 0 ? (uint32_t)(size - head) : 0;
    node->run = tag >= BZD_JSON_TAG_RUN ? bzd_load_u48(at + 1) : 0;
    if (tag < BZD_JSON_TAG_SMALL) {
        node->kind =
            (uint8_t)(BLITZDB_JSON_STRING + (tag >= BZD_JSON_TAG_ARRAY) + (tag >= BZD_JSON_TAG_OBJECT));
    } else if (tag < BZD_JSON_TAG_NULL) {
        node->kind = BLITZDB_JSON_INTEGER;
        node->integer = tag - BZD_JSON_TAG_SMALL;
    } else if (tag >= BZD_JSON_TAG_SIZE16) {
        node->kind = (uint8_t)(BLITZDB_JSON_STRING + (tag & 3));
    } else {
        decode_scalar(at, node);
    }
    return size;
}

void bzd_json_of_packed(struct bzd_slice packed, struct bzd_json_node *node_out) {
    *node_out = (struct bzd_json_node){.tree = NULL};
    (void)decode(packed.data, packed.size, node_out);
}

bool bzd_json_row_value(const struct bzd_json_row *row, struct bzd_slice *name_out,
                        struct bzd_json_node *node) {
    const uint8_t *body = row->body.data;
    size_t head = 0, offset = 0;
    *name_out = bzd_slice_of(NULL, 0);
    if (row->number >= BZD_JSON_FIRST_MEMBER && (offset = measure(body, row->body.size, &head)) != 0)
        *name_out = bzd_slice_of(body + head, offset - head);
    node->row_depth = node->depth;
    node->address.run = row->run;
    node->address.number = row->number;
    node->address.offset = (uint32_t)offset;
    return decode(body + offset, row->body.size - offset, node) != 0;
}

void bzd_json_root(const struct bzd_tree *tree, struct bzd_json_node *root_out) {
    struct bzd_json_row row = {.body = {"", 0}};
    if (tree->root != 0) {
        const struct bzd_slice item = bzd_tree_first(tree->home.heap, tree->root);
        bzd_json_prefetch(item);
        bzd_json_row_decode(item, &row);
    }
    bzd_json_of_packed(row.body, root_out);
    root_out->tree = tree;
}

static bool has_children(const struct bzd_json_node *node) {
    return bzd_json_is_container(node) && node->depth < BLITZDB_JSON_DEPTH_MAX;
}

/** Skips up to `count` children of a container without a run, from `*offset` on. Returns their number. */
static size_t skip(const struct bzd_json_node *parent, size_t count, uint32_t *offset) {
    const size_t parts = parent->kind == BLITZDB_JSON_OBJECT ? 2 : 1;
    size_t skipped = 0, at = *offset, head, size;
    count = count < parent->size ? count * parts : SIZE_MAX;
    for (; skipped < count && (size = measure(parent->data + at, parent->size - at, &head)) != 0; skipped++)
        at += size;
    *offset = (uint32_t)at;
    return skipped / parts;
}

/**
 * Returns the end offset of the member at offset `at`, in an object that has no run. It handles only the
 * common case in which the name and the value are short strings, and otherwise returns SIZE_MAX. If the
 * object is damaged, the result may be beyond its end.
 */
static inline size_t end_of_simple_member(const struct bzd_json_node *object, size_t at) {
    if (at >= object->size || object->data[at] >= BZD_JSON_TAG_ARRAY)
        return SIZE_MAX;
    at += 1u + object->data[at];
    return at < object->size && object->data[at] < BZD_JSON_TAG_ARRAY ? at + 1 + object->data[at] : SIZE_MAX;
}

size_t bzd_json_skip_to(struct bzd_json_children *children, size_t offset) {
    const struct bzd_json_node *parent = &children->parent;
    const bool is_object = parent->kind == BLITZDB_JSON_OBJECT;
    offset = offset < parent->size ? offset : parent->size;
    for (size_t begin = children->position, at, head, size;; begin = at) {
        if (is_object && (at = end_of_simple_member(parent, begin)) <= offset)
            continue;
        at = begin + (is_object ? measure(parent->data + begin, parent->size - begin, &head) : 0);
        at += size = measure(parent->data + at, parent->size - at, &head);
        if (size == 0 || at > offset)
            return children->position = (uint32_t)begin;
    }
}

/** Works like bzd_json_length(), but may stop counting at `enough`. */
static size_t length_up_to(const struct bzd_json_node *node, size_t enough) {
    struct bzd_json_row last;
    uint32_t offset = 0;
    if (node->kind != BLITZDB_JSON_STRING && !has_children(node))
        return 0;
    if (node->run == 0)
        return node->kind == BLITZDB_JSON_STRING ? node->size : skip(node, enough, &offset);
    const uint64_t end = bzd_json_rank(node->tree, node->run + 1, 0);
    if (node->kind != BLITZDB_JSON_STRING) {
        const uint64_t begin = bzd_json_rank(node->tree, node->run, 1);
        return end > begin ? (size_t)(end - begin) : 0;
    }
    if (!bzd_json_row_at(node->tree, end - 1, node->run, &last) || last.number - 1 > BLITZDB_SIZE_MAX)
        return 0;
    return (size_t)last.number - 1 + last.body.size;
}

size_t bzd_json_length(const struct bzd_json_node *node) {
    return length_up_to(node, SIZE_MAX);
}

/** Decodes the child at an offset of a container without a run. `out` may be `parent`. */
static size_t enter(const struct bzd_json_node *parent, size_t offset, struct bzd_json_node *out) {
    *out = *parent;
    out->depth++;
    out->address.offset += (uint32_t)(out->head_size + offset);
    return decode(out->data + offset, out->size - offset, out);
}

/** Decodes the child in a row of a container's run. `out` may be `parent`. */
static bool enter_row(const struct bzd_json_node *parent, const struct bzd_json_row *row, uint32_t index,
                      struct bzd_slice *name_out, struct bzd_json_node *out) {
    const bool is_member = parent->kind == BLITZDB_JSON_OBJECT;
    *out = *parent;
    out->depth++;
    out->address.skip = is_member ? 0 : index;
    return bzd_json_row_value(row, name_out, out) && is_member == (name_out->data != NULL);
}

bool bzd_json_find_name(const struct bzd_tree *tree, uint64_t run, struct bzd_slice name,
                        uint64_t *index_rank_out, struct bzd_json_row *row_out) {
    const uint32_t hash = bzd_json_hash(name);
    struct bzd_json_row index;
    for (uint64_t rank = bzd_json_rank(tree, run + 1, hash);
         bzd_json_row_at(tree, rank, run + 1, &index) && index.number == hash; rank++) {
        struct bzd_cursor cursor = bzd_cursor_over(index.body);
        const uint64_t number = bzd_cursor_varint(&cursor);
        struct bzd_json_node found;
        if (number < BZD_JSON_FIRST_MEMBER ||
            !bzd_json_row_at(tree, bzd_json_rank(tree, run, number), run, row_out))
            continue;
        bzd_json_of_packed(row_out->body, &found);
        *index_rank_out = rank;
        if (bzd_slice_equal(bzd_slice_of(found.data, found.size), name))
            return true;
    }
    return false;
}

bool bzd_json_member(const struct bzd_json_node *object, struct bzd_slice name, struct bzd_json_node *out) {
    struct bzd_json_row row;
    uint64_t rank;
    if (object->kind != BLITZDB_JSON_OBJECT || !has_children(object))
        return false;
    if (object->run != 0)
        return bzd_json_find_name(object->tree, object->run, name, &rank, &row) &&
               enter_row(object, &row, 0, &name, out);
    const uint8_t *data = object->data;
    for (size_t at = 0, end = object->size, head, size; at < end; at += size) {
        if ((size = measure_part(data + at, end - at, &head)) == 0 || (at += size) >= end)
            break;
        if (size - head == name.size &&
            (name.size == 0 || data[at - name.size] == *(const uint8_t *)name.data) &&
            bzd_slice_equal(bzd_slice_of(data + at - name.size, name.size), name))
            return enter(object, at, out) != 0;
        if ((size = measure_part(data + at, end - at, &head)) == 0)
            break;
    }
    return false;
}

bool bzd_json_element(const struct bzd_json_node *array, size_t index, struct bzd_json_node *out) {
    struct bzd_json_children children;
    if (array->kind != BLITZDB_JSON_ARRAY)
        return false;
    bzd_json_children_init(&children, array, index);
    return bzd_json_next(&children, NULL, out);
}

void bzd_json_children_init(struct bzd_json_children *children, const struct bzd_json_node *parent,
                            size_t first) {
    children->parent = *parent;
    children->position = 0;
    children->is_done = !has_children(parent) || first >= UINT32_MAX;
    if (children->is_done)
        return;
    if (parent->run == 0) {
        children->is_done = skip(parent, first, &children->position) < first;
        return;
    }
    const uint64_t rank = bzd_json_rank(parent->tree, parent->run, 1) + first;
    children->position = (uint32_t)first;
    children->is_done = rank + 1 >= bzd_json_row_limit(parent);
    if (!children->is_done)
        bzd_place_at_rank(&children->place, parent->tree, rank);
}

bool bzd_json_next(struct bzd_json_children *children, struct bzd_slice *name_out,
                   struct bzd_json_node *child_out) {
    const struct bzd_json_node *parent = &children->parent;
    struct bzd_slice name = {NULL, 0};
    if (children->is_done)
        return false;
    if (parent->run != 0) {
        struct bzd_json_row row;
        bzd_json_row_decode(bzd_place_item(&children->place), &row);
        if (row.run != parent->run || !enter_row(parent, &row, children->position++, &name, child_out))
            return false;
        children->is_done = !bzd_place_step(&children->place, false);
    } else {
        size_t at = children->position, head = 0, size = 0;
        if (parent->kind == BLITZDB_JSON_OBJECT) {
            if ((size = measure(parent->data + at, parent->size - at, &head)) == 0)
                return false;
            name = bzd_slice_of(parent->data + at + head, size - head);
            at += size;
        }
        if (at == parent->size || (size = enter(parent, at, child_out)) == 0)
            return false;
        children->position = (uint32_t)(at + size);
    }
    if (name_out != NULL)
        *name_out = name;
    return true;
}

size_t bzd_json_next_numbers(struct bzd_json_children *children, double numbers_out[], size_t count) {
    struct bzd_json_node child;
    size_t done = 0;
    while (done < count && bzd_json_next(children, NULL, &child) && bzd_json_is_number(&child))
        numbers_out[done++] = bzd_json_number(&child);
    return done;
}

struct bzd_slice bzd_json_chunk(const struct bzd_json_node *string, size_t offset) {
    struct bzd_json_row row;
    if (string->run == 0)
        return bzd_slice_of(string->data, offset == 0 ? string->size : 0);
    const uint64_t rank = bzd_json_rank(string->tree, string->run, offset + 1);
    const bool is_there = bzd_json_row_at(string->tree, rank, string->run, &row) && row.number == offset + 1;
    return is_there ? row.body : bzd_slice_of("", 0);
}

blitzdb_status bzd_json_string(const struct bzd_json_node *string, struct bzd_buffer *scratch,
                               struct bzd_slice *bytes_out) {
    struct bzd_slice chunk = *bytes_out = bzd_json_chunk(string, 0);
    if (string->run == 0 || bzd_json_chunk(string, chunk.size).size == 0)
        return BLITZDB_OK;
    for (scratch->size = 0; chunk.size > 0; chunk = bzd_json_chunk(string, scratch->size))
        if (bzd_buffer_append(scratch, chunk.data, chunk.size) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
    *bytes_out = bzd_slice_of(scratch->data, scratch->size);
    return BLITZDB_OK;
}

/** Compares two strings of the same length, whose chunks may end at different offsets. */
static bool are_equal_strings(const struct bzd_json_node *a, const struct bzd_json_node *b) {
    struct bzd_slice left = {NULL, 0}, right = {NULL, 0};
    for (size_t offset = 0;;) {
        left = left.size > 0 ? left : bzd_json_chunk(a, offset);
        right = right.size > 0 ? right : bzd_json_chunk(b, offset);
        const size_t size = left.size < right.size ? left.size : right.size;
        if (size == 0 || memcmp(left.data, right.data, size) != 0)
            return size == 0;
        left = bzd_slice_of((const uint8_t *)left.data + size, left.size - size);
        right = bzd_slice_of((const uint8_t *)right.data + size, right.size - size);
        offset += size;
    }
}

struct equality_test {
    uint64_t rows_left; /**< The test gives up at 0, which only a damaged document can reach. */
    int64_t work;
};

static __attribute__((cold)) bool are_equal(const struct bzd_json_node *a, const struct bzd_json_node *b,
                                            struct equality_test *test) {
    enum { SCANNED_BYTES_PER_UNIT = 32 };
    if (a->kind != b->kind)
        return false;
    const size_t length = bzd_json_length(a);
    if (length != length_up_to(b, length + 1))
        return false;
    if (a->kind < BLITZDB_JSON_STRING)
        return a->kind == BLITZDB_JSON_DOUBLE ? a->real == b->real : a->integer == b->integer;
    if (a->kind == BLITZDB_JSON_STRING)
        return are_equal_strings(a, b);
    /* If one of the two objects has a name index, names are looked up in that object and the other is
     * scanned. */
    const struct bzd_json_node *scanned = a->run == 0 ? a : b, *searched = a->run == 0 ? b : a;
    struct bzd_json_children children, others;
    struct bzd_json_node child, other;
    struct bzd_slice name;
    bzd_json_children_init(&children, scanned, 0);
    bzd_json_children_init(&others, searched, 0);
    while (bzd_json_next(&children, &name, &child)) {
        const bool is_there = name.data != NULL ? bzd_json_member(searched, name, &other)
                                                : bzd_json_next(&others, NULL, &other);
        test->work += 1 + (name.data != NULL ? searched->size / SCANNED_BYTES_PER_UNIT : 0);
        if (!is_there || (searched->run != 0 && --test->rows_left == 0) || !are_equal(&child, &other, test))
            return false;
    }
    return true;
}

bool bzd_json_equal_charged(const struct bzd_json_node *a, const struct bzd_json_node *b, int64_t *budget) {
    struct equality_test test = {bzd_json_row_limit(a) + bzd_json_row_limit(b), 0};
    const bool is_equal = are_equal(a, b, &test);
    *budget -= test.work;
    return is_equal;
}

bool bzd_json_equal(const struct bzd_json_node *a, const struct bzd_json_node *b) {
    return bzd_json_equal_charged(a, b, &(int64_t){0});
}
