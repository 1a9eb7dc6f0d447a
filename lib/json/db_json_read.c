/* The calls of json.h that read a document. */
#include "collections/reading.h"
#include "json/arguments.h"
#include "json/path_match.h"
#include "json/text.h"
#include "json/traversal.h"

/** A call of blitzdb_json_read(). Its functions return CANCELED when the callback has asked to stop. */
struct read {
    struct bzd_json_arguments arguments;
    struct bzd_reading reading;
    struct bzd_json_node root;
    blitzdb_json_fn see;
    void *user;
    struct bzd_buffer text;
    struct bzd_json_printer printer;
    size_t index, count;  /**< the index of the current match, and the number of matches */
    unsigned match_depth; /**< the depth of the current match */
};

static blitzdb_status begin_reading(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                    struct bzd_json_node *root_out) {
    const blitzdb_status status = bzd_reading_begin_collection(reading, db, key, BLITZDB_TYPE_JSON);
    if (status != BLITZDB_OK)
        return status;
    bzd_json_root(reading->value.trees, root_out);
    if (reading->value.trees->root != 0)
        return BLITZDB_OK;
    bzd_reading_end(reading);
    return BLITZDB_NOT_FOUND;
}

/**
 * Prepares for work that may read the whole document. If the document is large, this switches from the key's
 * lock to a read view.
 */
static void expect_long_work(struct bzd_reading *reading) {
    bzd_reading_expect(reading, bzd_value_count(&reading->value));
}

/** Calls expect_long_work() before a whole value is read, unless the value is certainly small. */
static void expect_value(struct bzd_reading *reading, const struct bzd_json_node *node) {
    if (bzd_json_is_container(node) || bzd_json_has_run(node))
        expect_long_work(reading);
}

static blitzdb_status pass(struct read *read, blitzdb_json_value *value) {
    value->index = read->index;
    value->count = read->count;
    return read->see(read->user, value) == 0 ? BLITZDB_OK : BLITZDB_CANCELED;
}

static blitzdb_status pass_node(void *user, struct bzd_slice name, const struct bzd_json_node *node) {
    struct read *read = user;
    const unsigned operation = read->arguments.request.operation;
    blitzdb_json_value value = bzd_json_describe(node);
    struct bzd_slice string = {NULL, 0};
    if (node->kind == BLITZDB_JSON_STRING &&
        (operation == BLITZDB_JSON_VALUES || operation == BLITZDB_JSON_WALK) &&
        bzd_json_string(node, &read->text, &string) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    value.depth = node->depth - read->match_depth;
    value.data = string.data;
    value.size = string.size;
    value.name = name.data;
    value.name_size = name.size;
    value.result = (int64_t)bzd_json_length(node);
    return pass(read, &value);
}

static blitzdb_status pass_with_children(struct read *read, const struct bzd_json_node *node) {
    struct bzd_json_children children;
    struct bzd_json_node child;
    struct bzd_slice name = {NULL, 0};
    blitzdb_status status = pass_node(read, name, node);
    bzd_json_children_init(&children, node, 0);
    while (status == BLITZDB_OK && bzd_json_next(&children, &name, &child))
        status = pass_node(read, name, &child);
    return status;
}

/** Returns the index of the request's value in an array, or -1. Indexes beyond the ends are clamped. */
static int64_t find(const struct read *read, const struct bzd_json_node *array) {
    const blitzdb_json_request *request = &read->arguments.request;
    const int64_t length = (int64_t)bzd_json_length(array);
    const int64_t stop = request->stop + (request->stop <= 0 ? length : 0);
    int64_t index = request->start < 0        ? request->start + length
                    : request->start < length ? request->start
                                              : length - 1;
    struct bzd_json_children children;
    struct bzd_json_node wanted, child;
    index = index > 0 ? index : 0;
    bzd_json_of_packed(bzd_slice_of(read->arguments.values.data, read->arguments.values.size), &wanted);
    bzd_json_children_init(&children, array, (size_t)index);
    for (; index < stop && bzd_json_next(&children, NULL, &child); index++)
        if (bzd_json_equal(&child, &wanted))
            return index;
    return -1;
}

/** Adds to `*sum` the bytes that a value occupies in runs (see json/format.h). */
static blitzdb_status add_memory(void *sum, struct bzd_slice name, const struct bzd_json_node *node) {
    size_t bytes = node->depth == node->row_depth ? name.size + bzd_json_bytes(node).size : 0;
    if (node->kind == BLITZDB_JSON_STRING && node->run != 0)
        bytes += bzd_json_length(node);
    *(int64_t *)sum += (int64_t)bytes;
    return BLITZDB_OK;
}

static blitzdb_status measure(const struct bzd_json_node *node, int64_t *bytes_out) {
    if (node->depth == 0) {
        *bytes_out = (int64_t)bzd_tree_bytes(node->tree->home.heap, node->tree->root);
        return BLITZDB_OK;
    }
    *bytes_out = node->depth != node->row_depth ? (int64_t)bzd_json_bytes(node).size : 0;
    return bzd_json_walk(node, add_memory, bytes_out);
}

static blitzdb_status pass_text(struct read *read, blitzdb_json_value *value) {
    value->data = (const char *)read->text.data;
    value->size = read->text.size;
    return read->printer.status == BLITZDB_OK ? pass(read, value) : read->printer.status;
}

static blitzdb_status read_match(struct read *read, const struct bzd_json_node *node) {
    const unsigned operation = read->arguments.request.operation;
    blitzdb_json_value value = bzd_json_describe(node);
    read->match_depth = node->depth;
    if (operation != BLITZDB_JSON_LENGTHS && (operation != BLITZDB_JSON_MEMORY || node->depth > 0))
        expect_value(&read->reading, node);
    switch (operation) {
    case BLITZDB_JSON_CHILDREN:
        return pass_with_children(read, node);
    case BLITZDB_JSON_WALK:
        return bzd_json_walk(node, pass_node, read);
    case BLITZDB_JSON_TEXTS:
        read->text.size = 0;
        bzd_json_print_value(&read->printer, node);
        return pass_text(read, &value);
    case BLITZDB_JSON_FIND:
        value.is_skipped = node->kind != BLITZDB_JSON_ARRAY;
        value.result = value.is_skipped ? -1 : find(read, node);
        return pass(read, &value);
    case BLITZDB_JSON_MEMORY: {
        const blitzdb_status status = measure(node, &value.result);
        return status == BLITZDB_OK ? pass(read, &value) : status;
    }
    default:
        return pass_node(read, bzd_slice_of(NULL, 0), node);
    }
}

static blitzdb_status list_match(void *list, const struct bzd_json_match *match) {
    return bzd_buffer_append(list, &match->value, sizeof match->value);
}

static blitzdb_status read_matches(struct read *read) {
    const struct bzd_json_path *path = &read->arguments.path;
    struct bzd_buffer list = {.env = read->text.env};
    struct bzd_json_node only;
    if (path->is_definite) {
        read->count = 1;
        return bzd_json_path_first(path, &read->root, &only) == BLITZDB_OK ? read_match(read, &only)
                                                                           : BLITZDB_OK;
    }
    expect_long_work(&read->reading);
    blitzdb_status status = bzd_json_path_evaluate(path, &read->root, 0, list_match, &list);
    const struct bzd_json_node *nodes = (const void *)list.data;
    for (read->count = list.size / sizeof *nodes; read->index < read->count && status == BLITZDB_OK;
         read->index++)
        status = read_match(read, &nodes[read->index]);
    bzd_buffer_deinit(&list);
    return status;
}

static blitzdb_status print_node(struct read *read, const struct bzd_json_node *node) {
    /* The size is limited, because a short path can match a large value thousands of times. */
    if (read->text.size > BLITZDB_SIZE_MAX)
        return BLITZDB_TOO_LARGE;
    expect_value(&read->reading, node);
    bzd_json_print_value(&read->printer, node);
    return read->printer.status;
}

static blitzdb_status print_match(void *user, const struct bzd_json_match *match) {
    struct read *read = user;
    bzd_json_print_child(&read->printer, bzd_slice_of(NULL, 0));
    return print_node(read, &match->value);
}

/**
 * Prints the first match of a legacy path, and returns NOT_FOUND if there is none. For any other path, it
 * prints an array of all matches.
 */
static blitzdb_status print_path(struct read *read, const struct bzd_json_path *path, bool is_legacy) {
    struct bzd_json_node first;
    blitzdb_status status;
    if (!path->is_definite)
        expect_long_work(&read->reading);
    if (is_legacy) {
        status = bzd_json_path_first(path, &read->root, &first);
        return status == BLITZDB_OK ? print_node(read, &first) : status;
    }
    bzd_json_print_open(&read->printer, '[');
    status = bzd_json_path_evaluate(path, &read->root, 0, print_match, read);
    bzd_json_print_close(&read->printer, ']');
    return status;
}

static bool is_duplicate_path(const blitzdb_element paths[], size_t index) {
    enum { COMPARED_MAX = 256 }; /* This keeps a call with very many paths from taking quadratic time. */
    for (size_t i = 0; i < index && i < COMPARED_MAX; i++)
        if (bzd_slice_equal(bzd_element_name(&paths[i]), bzd_element_name(&paths[index])))
            return true;
    return false;
}

/**
 * Prints the matches of all paths of the request. After a failure, `index` identifies the path that failed.
 */
static blitzdb_status print_paths(struct read *read, blitzdb_json_error *error_out) {
    const size_t count = read->arguments.request.count;
    const blitzdb_element *paths = read->arguments.request.values;
    bool is_legacy = true;
    for (size_t i = 0; i < count; i++)
        is_legacy = is_legacy && bzd_json_path_is_legacy(bzd_element_name(&paths[i]));
    if (count > 1)
        bzd_json_print_open(&read->printer, '{');
    for (; read->index < count; read->index++) {
        const struct bzd_slice text = bzd_element_name(&paths[read->index]);
        struct bzd_json_path path;
        if (is_duplicate_path(paths, read->index))
            continue;
        blitzdb_status status = bzd_json_path_init(&path, read->text.env, text, error_out);
        if (status != BLITZDB_OK)
            return status;
        if (count > 1)
            bzd_json_print_child(&read->printer, text);
        status = print_path(read, &path, is_legacy);
        bzd_json_path_deinit(&path);
        if (status != BLITZDB_OK)
            return status;
    }
    if (count > 1)
        bzd_json_print_close(&read->printer, '}');
    read->index = 0;
    return BLITZDB_OK;
}

static blitzdb_status print_reply(struct read *read, blitzdb_json_error *error_out) {
    const struct bzd_json_path *path = &read->arguments.path;
    const blitzdb_status status = read->arguments.request.count > 0 ? print_paths(read, error_out)
                                                                    : print_path(read, path, path->is_legacy);
    blitzdb_json_value value = {.is_skipped = status == BLITZDB_NOT_FOUND};
    read->count = 1;
    if (status == BLITZDB_INVALID && error_out != NULL)
        error_out->argument = (uint32_t)read->index;
    return status == BLITZDB_OK ? pass_text(read, &value) : value.is_skipped ? pass(read, &value) : status;
}

static struct bzd_slice slice_of_string(const char *string) {
    return bzd_slice_of(string, string != NULL ? strlen(string) : 0);
}

blitzdb_status blitzdb_json_read(blitzdb *db, const void *key, size_t key_size,
                                 const blitzdb_json_request *request, blitzdb_json_fn see, void *user,
                                 blitzdb_json_error *error_out) {
    struct read read; /* The structure is large, so it is not zeroed. */
    blitzdb_status status =
        bzd_json_arguments_init(&read.arguments, db, see != NULL ? request : NULL, false, error_out);
    if (status != BLITZDB_OK)
        return status;
    read.see = see;
    read.user = user;
    read.index = 0;
    read.text = (struct bzd_buffer){.env = read.arguments.values.env};
    read.printer = (struct bzd_json_printer){.text = &read.text,
                                             .style = {slice_of_string(request->indent),
                                                       slice_of_string(request->newline),
                                                       slice_of_string(request->space)}};
    status = begin_reading(&read.reading, db, bzd_slice_of(key, key_size), &read.root);
    if (status == BLITZDB_OK) {
        status =
            request->operation == BLITZDB_JSON_PRINT ? print_reply(&read, error_out) : read_matches(&read);
        bzd_reading_end(&read.reading);
    }
    bzd_free(read.text.env, read.text.data);
    bzd_json_arguments_deinit(&read.arguments);
    return status == BLITZDB_CANCELED ? BLITZDB_OK : status;
}

/**
 * Begins to read a key, and finds the first match of a path. The caller must call bzd_reading_end() only if
 * this succeeds.
 */
static blitzdb_status begin_at_path(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                    const char *text, struct bzd_json_node *node_out) {
    struct bzd_json_path path;
    blitzdb_status status = bzd_enter_any(db);
    if (status == BLITZDB_OK)
        status = bzd_json_path_init(&path, &db->core->env, slice_of_string(text != NULL ? text : "$"), NULL);
    if (status != BLITZDB_OK)
        return status;
    status = begin_reading(reading, db, key, node_out);
    if (status == BLITZDB_OK) {
        if (!path.is_definite)
            expect_long_work(reading);
        status = bzd_json_path_first(&path, node_out, node_out);
        if (status != BLITZDB_OK)
            bzd_reading_end(reading);
    }
    bzd_json_path_deinit(&path);
    return status;
}

/**
 * Copies the first match of a path. The copy is JSON text if `is_json` is true, and otherwise the contents of
 * a string.
 */
static blitzdb_status get(blitzdb *db, struct bzd_slice key, const char *path, bool is_json, char *buffer,
                          size_t buffer_size, size_t *size_out) {
    struct bzd_reading reading;
    struct bzd_json_node node;
    blitzdb_status status =
        buffer != NULL || buffer_size == 0 ? begin_at_path(&reading, db, key, path, &node) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    struct bzd_buffer text = {.env = &db->core->env};
    struct bzd_slice bytes = {NULL, 0};
    expect_value(&reading, &node);
    if (is_json) {
        status = bzd_json_print(&node, NULL, 0, &text);
        bytes = bzd_slice_of(text.data, text.size);
    } else {
        status =
            node.kind == BLITZDB_JSON_STRING ? bzd_json_string(&node, &text, &bytes) : BLITZDB_WRONG_TYPE;
    }
    if (status == BLITZDB_OK)
        status = bzd_copy_value(bytes, buffer, buffer_size, size_out);
    if (status == BLITZDB_OK && bytes.size < buffer_size)
        buffer[bytes.size] = '\0';
    bzd_reading_end(&reading);
    bzd_free(text.env, text.data);
    return status;
}

blitzdb_status blitzdb_json_get(blitzdb *db, const void *key, size_t key_size, const char *path, char *buffer,
                                size_t buffer_size, size_t *size_out) {
    return get(db, bzd_slice_of(key, key_size), path, true, buffer, buffer_size, size_out);
}

blitzdb_status blitzdb_json_get_string(blitzdb *db, const void *key, size_t key_size, const char *path,
                                       char *buffer, size_t buffer_size, size_t *size_out) {
    return get(db, bzd_slice_of(key, key_size), path, false, buffer, buffer_size, size_out);
}

blitzdb_status blitzdb_json_get_number(blitzdb *db, const void *key, size_t key_size, const char *path,
                                       int64_t *integer_out, double *number_out) {
    struct bzd_reading reading;
    struct bzd_json_node node;
    const blitzdb_status status = begin_at_path(&reading, db, bzd_slice_of(key, key_size), path, &node);
    if (status != BLITZDB_OK)
        return status;
    bzd_reading_end(&reading);
    if (node.kind == BLITZDB_JSON_NULL || node.kind > BLITZDB_JSON_DOUBLE)
        return BLITZDB_NOT_A_NUMBER;
    const double number = bzd_json_number(&node);
    if (integer_out != NULL && node.kind > BLITZDB_JSON_INTEGER &&
        !(number >= -0x1p63 && number < 0x1p63 && (double)(int64_t)number == number))
        return BLITZDB_NOT_A_NUMBER;
    if (integer_out != NULL)
        *integer_out = node.kind == BLITZDB_JSON_DOUBLE ? (int64_t)number : node.integer;
    if (number_out != NULL)
        *number_out = number;
    return BLITZDB_OK;
}
