#include "index/json_field.h"

#include "base/alloc.h"
#include "base/error.h"
#include "vector/component.h"
#include "json/format.h"

void bzd_json_document_init(struct bzd_json_document *document, struct bzd_heap *heap, const uint8_t *entry) {
    struct bzd_entry parts;
    bzd_entry_decode_general(entry, &parts);
    bzd_value_of_entry(&document->value, (struct bzd_home){.heap = heap}, &parts);
    bzd_json_root(document->value.trees, &document->root);
}

/** Fills in the `scope` and the `rest` of a field whose path has been compiled. */
static void split_path(struct bzd_json_field *field) {
    struct bzd_json_term *terms = (void *)(uintptr_t)bzd_json_path_terms(&field->path);
    uint32_t count = 0;
    while (count < field->path.term_count && terms[count].kind <= BZD_JSON_TERM_INDEX)
        count++;
    field->scope.is_definite = true;
    field->scope.allocated_terms = terms;
    field->scope.term_count = count;
    count += count < field->path.term_count;
    field->rest.allocated_terms = terms + count;
    field->rest.term_count = field->path.term_count - count;
}

static blitzdb_status compile_path(struct bzd_json_field *field, blitzdb_error *error) {
    const blitzdb_field *declared = field->declared;
    const char *text = declared->source != NULL ? declared->source : declared->name;
    blitzdb_json_error problem;
    const blitzdb_status status =
        bzd_json_path_init(&field->path, field->env, bzd_slice_of(text, strlen(text)), &problem);
    if (status == BLITZDB_INVALID)
        return bzd_error_set(error, status, 0, "invalid JSON path '%.64s': %s at offset %zu", text,
                             problem.message, problem.offset);
    if (status == BLITZDB_OK)
        split_path(field);
    return status;
}

__attribute__((cold)) blitzdb_status bzd_json_field_create(const blitzdb_field *declared,
                                                           struct bzd_heap *heap, const blitzdb_env *env,
                                                           struct bzd_json_field **field_out,
                                                           blitzdb_error *error) {
    struct bzd_json_field *field = bzd_alloc_zeroed(env, sizeof *field);
    if (field == NULL)
        return BLITZDB_NO_MEMORY;
    field->declared = declared;
    field->heap = heap;
    field->env = env;
    const blitzdb_status status = compile_path(field, error);
    if (status == BLITZDB_OK)
        *field_out = field;
    else
        bzd_json_field_destroy(field);
    return status;
}

void bzd_json_field_destroy(struct bzd_json_field *field) {
    if (field == NULL)
        return;
    bzd_json_path_deinit(&field->path);
    bzd_free(field->env, field);
}

struct element_walk {
    bzd_json_node_fn visit;
    void *user;
};

static blitzdb_status visit_match(void *user, const struct bzd_json_match *match) {
    const struct element_walk *walk = user;
    struct bzd_json_children children;
    struct bzd_json_node element;
    blitzdb_status status = BLITZDB_OK;
    if (match->value.kind != BLITZDB_JSON_ARRAY)
        return walk->visit(walk->user, &match->value);
    bzd_json_children_init(&children, &match->value, 0);
    while (status == BLITZDB_OK && bzd_json_next(&children, NULL, &element))
        status = walk->visit(walk->user, &element);
    return status;
}

static blitzdb_status each_element(const struct bzd_json_path *path, const struct bzd_json_node *root,
                                   bzd_json_node_fn visit, void *user) {
    return bzd_json_path_evaluate(path, root, 0, visit_match, &(struct element_walk){visit, user});
}

blitzdb_status bzd_json_field_each_element(const struct bzd_json_field *field, const uint8_t *entry,
                                           bzd_json_node_fn visit, void *user) {
    struct bzd_json_document document;
    bzd_json_document_init(&document, field->heap, entry);
    return each_element(&field->path, &document.root, visit, user);
}

/** A walk over the values of a field. */
struct value_walk {
    struct bzd_json_field *field;
    /** The callback for each value. It returns CANCELED to stop the walk. */
    blitzdb_status (*visit)(struct value_walk *walk, const struct bzd_json_node *value);
    size_t count;                            /**< the number of values before the current one */
    const struct bzd_json_difference *known; /**< the unchanged values to skip, or NULL */
    struct bzd_buffer *buffer;
    bzd_field_value_fn fn;
    void *user;
};

bool bzd_json_field_is_suitable(const struct bzd_json_field *field, const struct bzd_json_node *node) {
    static const uint8_t suitable_kinds[BLITZDB_FIELD_VECTOR + 1] = {
        [BLITZDB_FIELD_WORD] = 1 << BLITZDB_JSON_STRING | 1 << BLITZDB_JSON_BOOLEAN,
        [BLITZDB_FIELD_NUMBER] =
            1 << BLITZDB_JSON_INTEGER | 1 << BLITZDB_JSON_UNSIGNED | 1 << BLITZDB_JSON_DOUBLE,
        [BLITZDB_FIELD_TEXT] = 1 << BLITZDB_JSON_STRING,
        [BLITZDB_FIELD_POINT] = 1 << BLITZDB_JSON_STRING};
    return (suitable_kinds[field->declared->kind] >> node->kind & 1) != 0;
}

bool bzd_json_field_has_wrong_type(const struct bzd_json_field *field, const uint8_t *entry) {
    struct bzd_json_document document;
    struct bzd_json_node value;
    bzd_json_document_init(&document, field->heap, entry);
    if (!field->path.is_definite || bzd_json_path_first(&field->path, &document.root, &value) != BLITZDB_OK)
        return false;
    const bool is_vector = field->declared->kind == BLITZDB_FIELD_VECTOR;
    if (value.kind == BLITZDB_JSON_ARRAY) {
        if (is_vector && bzd_json_length(&value) != bzd_component_count(field->declared))
            return true;
        if (!bzd_json_element(&value, 0, &value) || (is_vector && bzd_json_is_number(&value)))
            return false;
    }
    return value.kind != BLITZDB_JSON_NULL && !bzd_json_field_is_suitable(field, &value);
}

static blitzdb_status visit_if_suitable(void *user, const struct bzd_json_node *node) {
    struct value_walk *walk = user;
    if (!bzd_json_field_is_suitable(walk->field, node))
        return BLITZDB_OK;
    const blitzdb_status status =
        walk->known == NULL || walk->count >= walk->known->common ? walk->visit(walk, node) : BLITZDB_OK;
    walk->count += status == BLITZDB_OK;
    return status;
}

/**
 * Visits only the values in the changed part of the array or object that the leading steps of the
 * field's path (`scope`) select. `walk->known->ends` says how many children at its start and at its end are
 * equal in the old and the new document, and those children are skipped.
 */
static blitzdb_status walk_changed_children(struct value_walk *walk,
                                            const struct bzd_json_document *document) {
    struct bzd_json_field *field = walk->field;
    const struct bzd_json_common_ends ends = walk->known->ends;
    struct bzd_json_children children;
    struct bzd_json_node node;
    blitzdb_status status = bzd_json_path_first(&field->scope, &document->root, &node);
    if (status != BLITZDB_OK)
        return status;
    bzd_json_children_init(&children, &node, ends.head);
    for (size_t left = bzd_json_length(&node) - ends.head - ends.tail;
         left > 0 && status == BLITZDB_OK && bzd_json_next(&children, NULL, &node); left--)
        status = field->path.is_definite ? visit_if_suitable(walk, &node)
                                         : each_element(&field->rest, &node, visit_if_suitable, walk);
    return status;
}

static bool has_common_ends(const struct bzd_json_difference *difference) {
    return difference != NULL && (difference->ends.head | difference->ends.tail) != 0;
}

static blitzdb_status walk_values(struct value_walk *walk, const struct bzd_json_document *document) {
    if (has_common_ends(walk->known))
        return walk_changed_children(walk, document);
    return each_element(&walk->field->path, &document->root, visit_if_suitable, walk);
}

static bool read_string(const struct bzd_json_node *string, struct bzd_buffer *scratch,
                        struct bzd_slice *bytes_out) {
    if (scratch != NULL)
        return bzd_json_string(string, scratch, bytes_out) == BLITZDB_OK;
    *bytes_out = bzd_json_chunk(string, 0);
    return bytes_out->size == bzd_json_length(string);
}

static blitzdb_status pass_bytes(struct value_walk *walk, const struct bzd_json_node *value) {
    double number;
    struct bzd_slice bytes = {&number, sizeof number};
    if (value->kind == BLITZDB_JSON_BOOLEAN)
        bytes = value->integer != 0 ? bzd_slice_of("true", 4) : bzd_slice_of("false", 5);
    else if (value->kind != BLITZDB_JSON_STRING)
        number = bzd_json_number(value);
    else if (!read_string(value, walk->buffer, &bytes))
        return BLITZDB_NO_MEMORY;
    if (bytes.size == 0)
        bytes.data = "";
    return walk->fn(walk->user, bytes) ? BLITZDB_OK : BLITZDB_CANCELED;
}

/**
 * Visits the field's values in an entry. If the path exceeds its work limit, the field has only the values
 * that were found before that.
 */
static blitzdb_status read_values(struct value_walk *walk, const uint8_t *entry) {
    struct bzd_json_document document;
    bzd_json_document_init(&document, walk->field->heap, entry);
    return walk_values(walk, &document);
}

bool bzd_json_field_read(struct bzd_json_field *field, const uint8_t *entry, struct bzd_buffer *scratch,
                         bzd_field_value_fn fn, void *user) {
    return read_values(&(struct value_walk){field, pass_bytes, .buffer = scratch, .fn = fn, .user = user},
                       entry) != BLITZDB_NO_MEMORY;
}

blitzdb_status bzd_json_field_each_value(struct bzd_json_field *field, const uint8_t *entry,
                                         const struct bzd_json_difference *difference, bzd_field_value_fn fn,
                                         void *user) {
    struct bzd_buffer scratch = {.env = field->env};
    const blitzdb_status status =
        read_values(&(struct value_walk){field, pass_bytes, 0, difference, &scratch, fn, user}, entry);
    bzd_buffer_deinit(&scratch);
    return status;
}

/** A walk over the vectors of a field. */
struct vector_walk {
    const blitzdb_field *declared;
    void *vector;
    bzd_field_value_fn fn;
    void *user;
    size_t loose_count; /**< the matches so far that are single numbers; SIZE_MAX after any other match */
};

static void store_numbers(const struct vector_walk *walk, size_t at, const double *numbers, size_t count) {
    const enum bzd_component type = bzd_component_of(walk->declared);
    for (size_t i = 0; walk->vector != NULL && i < count; i++) {
        const float single = (float)numbers[i];
        if (type == BZD_FLOAT32)
            memcpy((uint8_t *)walk->vector + (at + i) * sizeof single, &single, sizeof single);
        else
            bzd_component_store(type, walk->vector, at + i, numbers[i]);
    }
}

static bool convert_array(const struct vector_walk *walk, const struct bzd_json_node *array) {
    enum { CHUNK = 64 };
    const size_t dimensions = bzd_component_count(walk->declared);
    struct bzd_json_children children;
    struct bzd_json_node surplus;
    double numbers[CHUNK];
    bzd_json_children_init(&children, array, 0);
    for (size_t at = 0; at < dimensions; at += CHUNK) {
        const size_t count = dimensions - at < CHUNK ? dimensions - at : CHUNK;
        if (bzd_json_next_numbers(&children, numbers, count) != count)
            return false;
        store_numbers(walk, at, numbers, count);
    }
    return !bzd_json_next(&children, NULL, &surplus);
}

static blitzdb_status visit_vector(void *user, const struct bzd_json_match *match) {
    struct vector_walk *walk = user;
    if (bzd_json_is_number(&match->value) && walk->loose_count < bzd_component_count(walk->declared)) {
        store_numbers(walk, walk->loose_count++, &(double){bzd_json_number(&match->value)}, 1);
        return BLITZDB_OK;
    }
    walk->loose_count = SIZE_MAX;
    const bool is_vector = match->value.kind == BLITZDB_JSON_ARRAY && convert_array(walk, &match->value);
    return !is_vector || walk->fn(walk->user, bzd_slice_of(walk->vector, walk->declared->size))
               ? BLITZDB_OK
               : BLITZDB_CANCELED;
}

bool bzd_json_field_each_vector(struct bzd_json_field *field, const uint8_t *entry, void *scratch,
                                bzd_field_value_fn fn, void *user) {
    struct vector_walk walk = {field->declared, scratch, fn, user, field->path.is_definite ? SIZE_MAX : 0};
    struct bzd_json_document document;
    bzd_json_document_init(&document, field->heap, entry);
    const blitzdb_status status =
        bzd_json_path_evaluate(&field->path, &document.root, 0, visit_vector, &walk);
    if (status == BLITZDB_OK && walk.loose_count == bzd_component_count(field->declared))
        (void)fn(user, bzd_slice_of(scratch, field->declared->size));
    return status != BLITZDB_NO_MEMORY;
}

static bool note_vector(void *has_vector, struct bzd_slice vector) {
    (void)vector;
    *(bool *)has_vector = true;
    return false;
}

bool bzd_json_field_vector(struct bzd_json_field *field, const uint8_t *entry, void *vector_out) {
    bool has_vector = false;
    return bzd_json_field_each_vector(field, entry, vector_out, note_vector, &has_vector) && has_vector;
}

/**
 * Returns true if the field's `scope` selects equal JSON in both documents, so that the field is unchanged.
 * Otherwise it may store in `difference` how many children at each end of a container are unchanged. The
 * shortcut is valid only if names, indexes, slices and wildcards alone follow the scope. A filter can read
 * the root, and a recursive descent or a union can exceed a work limit that depends on the whole document.
 */
static bool has_same_scope(const struct bzd_json_field *field, const struct bzd_json_document documents[2],
                           struct bzd_json_difference *difference) {
    const struct bzd_json_term *terms = bzd_json_path_terms(&field->path);
    struct bzd_json_common_ends ends = {0, 0};
    struct bzd_json_node nodes[2];
    for (uint32_t i = field->scope.term_count; i < field->path.term_count; i++)
        if (terms[i].kind > BZD_JSON_TERM_WILDCARD)
            return false;
    const bool had = bzd_json_path_first(&field->scope, &documents[0].root, &nodes[0]) == BLITZDB_OK;
    const bool has = bzd_json_path_first(&field->scope, &documents[1].root, &nodes[1]) == BLITZDB_OK;
    if (!had || !has)
        return had == has;
    if (bzd_json_is_unchanged(&documents[0].root, &nodes[0], &nodes[1], field->env, &ends))
        return true;
    /*
     * Unchanged elements cannot be skipped for a slice, because a change in the middle of the array may shift
     * their positions. A definite path does not select the members of an object.
     */
    const bool is_object = nodes[0].kind == BLITZDB_JSON_OBJECT;
    if (field->path.is_definite ? !is_object : terms[field->scope.term_count].kind == BZD_JSON_TERM_WILDCARD)
        difference->ends = ends;
    /* For an object, or if the path has more steps, it is cheaper to compare only the field's values. */
    return !has_common_ends(difference) && !is_object && field->rest.term_count == 0 &&
           bzd_json_equal(&nodes[0], &nodes[1]);
}

static blitzdb_status collect_value(struct value_walk *walk, const struct bzd_json_node *value) {
    return bzd_buffer_append(walk->buffer, value, sizeof *value);
}

static blitzdb_status compare_value(struct value_walk *walk, const struct bzd_json_node *value) {
    const struct bzd_json_node *collected = (const void *)walk->buffer->data;
    return walk->count < walk->buffer->size / sizeof *value && bzd_json_equal(&collected[walk->count], value)
               ? BLITZDB_OK
               : BLITZDB_CANCELED;
}

struct bzd_json_difference bzd_json_field_compare(struct bzd_json_field *field, const uint8_t *before,
                                                  const uint8_t *after) {
    struct bzd_json_difference difference = {.removes = before != NULL, .adds = after != NULL};
    struct bzd_json_document documents[2];
    if (before == NULL || after == NULL)
        return difference;
    bzd_json_document_init(&documents[0], field->heap, before);
    bzd_json_document_init(&documents[1], field->heap, after);
    if (documents[0].value.trees->root == documents[1].value.trees->root ||
        has_same_scope(field, documents, &difference))
        return (struct bzd_json_difference){0};
    struct bzd_buffer old_values = {.env = field->env};
    struct value_walk old_walk = {field, collect_value, .known = &difference, .buffer = &old_values};
    struct value_walk new_walk = {field, compare_value, .known = &difference, .buffer = &old_values};
    if (field->declared->kind != BLITZDB_FIELD_VECTOR &&
        walk_values(&old_walk, &documents[0]) == BLITZDB_OK) {
        difference.adds = walk_values(&new_walk, &documents[1]) != BLITZDB_OK;
        difference.common = new_walk.count;
        difference.removes = new_walk.count < old_walk.count;
    }
    bzd_buffer_deinit(&old_values);
    return difference;
}
