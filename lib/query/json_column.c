#include "query/json_column.h"

#include "json/text.h"

bool bzd_json_column_init(struct bzd_execution *execution, struct bzd_field *field) {
    blitzdb_env *arena = bzd_execution_alloc(execution, 1, sizeof *arena);
    if (arena == NULL || execution->status != BLITZDB_OK)
        return false;
    *arena = bzd_execution_env(execution);
    /* A name that is not a JSON path gets the path `$[0:0]`, which matches nothing. It then behaves like a
     * hash field that no key has. */
    field->is.source = field->is.name[0] == '$' ? NULL : "$[0:0]";
    if (bzd_field_set_path(field, arena, execution->query.error) == BLITZDB_INVALID)
        execution->status = BLITZDB_INVALID;
    if (execution->status == BLITZDB_OK)
        field->json->takes_any_kind = field->is.kind == BLITZDB_FIELD_WORD;
    return execution->status == BLITZDB_OK;
}

bool bzd_json_column_charge(struct bzd_execution *execution, const struct bzd_field *field,
                            const uint8_t *entry) {
    struct bzd_json_document document;
    if (field->json == NULL || field->json->path.is_definite)
        return true;
    bzd_json_document_init(&document, field->heap, entry);
    return bzd_execution_step(execution, bzd_value_bytes(&document.value) / 64);
}

static void check_read(struct bzd_execution *execution, const struct bzd_field *field,
                       blitzdb_status status) {
    if (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND && status != BLITZDB_CANCELED)
        bzd_execution_fail(execution, status, field->is.name,
                           status == BLITZDB_TOO_LARGE ? "visits too many values; use a simpler path"
                                                       : "could not be read from a document");
}

/** Converts a number. An integer keeps all its 64 bits. */
static blitzdb_datum datum_of_number(const struct bzd_json_node *node) {
    if (node->kind == BLITZDB_JSON_DOUBLE)
        return blitzdb_datum_real(node->real);
    return node->kind == BLITZDB_JSON_INTEGER ? blitzdb_datum_integer(node->integer)
                                              : blitzdb_datum_unsigned((uint64_t)node->integer);
}

static blitzdb_status show_node(const struct bzd_json_node *node, bool is_text, struct bzd_buffer *text,
                                blitzdb_datum *datum_out) {
    struct bzd_slice bytes = {NULL, 0};
    blitzdb_status status;
    if (node->kind == BLITZDB_JSON_NULL && !is_text)
        return BLITZDB_OK;
    if (node->kind == BLITZDB_JSON_BOOLEAN && !is_text) { /* Redis loads a boolean as a number too. */
        *datum_out = blitzdb_datum_real(node->integer != 0);
        datum_out->bytes = (blitzdb_bytes){node->integer != 0 ? "1" : "0", 1};
        return BLITZDB_OK;
    }
    if (node->kind == BLITZDB_JSON_STRING && !is_text) {
        status = bzd_json_string(node, text, &bytes);
    } else {
        status = bzd_json_print(node, NULL, 0, text);
        bytes = bzd_slice_of(text->data, text->size);
    }
    *datum_out = bzd_json_is_number(node) && !is_text ? datum_of_number(node) : blitzdb_datum_bytes(NULL, 0);
    datum_out->bytes = (blitzdb_bytes){bytes.size > 0 ? bytes.data : "", bytes.size};
    return status;
}

void bzd_json_column_show_node(struct bzd_execution *execution, const struct bzd_json_node *node,
                               struct bzd_buffer *text, blitzdb_datum *datum_out) {
    const blitzdb_env arena = bzd_execution_env(execution);
    text->env = &arena;
    text->size = 0;
    *datum_out = blitzdb_datum_none();
    blitzdb_status status = BLITZDB_OK;
    if (bzd_json_is_number(node))
        *datum_out = datum_of_number(node);
    else
        status = show_node(node, false, text, datum_out);
    text->env = NULL;
    execution->steps += datum_out->bytes.size / 64;
    if (status != BLITZDB_OK)
        bzd_execution_fail(execution, status, NULL, "a value could not be read from a document");
}

static blitzdb_status append_match(void *user, const struct bzd_json_match *match) {
    struct bzd_buffer *text = user;
    const blitzdb_status status = bzd_buffer_append(text, text->size == 0 ? "[" : ",", 1);
    return status == BLITZDB_OK ? bzd_json_print(&match->value, NULL, 0, text) : status;
}

static blitzdb_status show_all(const struct bzd_field *field, const struct bzd_json_node *root,
                               struct bzd_buffer *text, blitzdb_datum *datum_out) {
    blitzdb_status status = bzd_json_path_evaluate(&field->json->path, root, 0, append_match, text);
    if (status != BLITZDB_OK || text->size == 0)
        return status;
    status = bzd_buffer_append(text, "]", 1);
    *datum_out = blitzdb_datum_bytes(text->data, text->size);
    return status;
}

void bzd_json_column_each(struct bzd_execution *execution, const struct bzd_field *field,
                          const uint8_t *entry, bzd_json_node_fn visit, void *user) {
    if (bzd_json_column_charge(execution, field, entry))
        check_read(execution, field, bzd_json_field_each_element(field->json, entry, visit, user));
}

struct value_search {
    struct bzd_execution *execution;
    const struct bzd_json_field *field;
    struct bzd_buffer *text;
    blitzdb_datum *datum;
};

/**
 * Stores a node as the result and returns CANCELED, if the node counts as a value of the field. As in the
 * index, null is never a value, and a declared field has only values of its own kind.
 */
static blitzdb_status show_if_value(void *user, const struct bzd_json_node *node) {
    const struct value_search *search = user;
    if (search->field->takes_any_kind ? node->kind == BLITZDB_JSON_NULL
                                      : !bzd_json_field_is_suitable(search->field, node))
        return BLITZDB_OK;
    bzd_json_column_show_node(search->execution, node, search->text, search->datum);
    return BLITZDB_CANCELED;
}

void bzd_json_column_first(struct bzd_execution *execution, const struct bzd_field *field,
                           const uint8_t *entry, struct bzd_buffer *text, blitzdb_datum *datum_out) {
    *datum_out = blitzdb_datum_none();
    bzd_json_column_each(execution, field, entry, show_if_value,
                         &(struct value_search){execution, field->json, text, datum_out});
}

enum shown { FIRST_MATCH, FIRST_MATCH_AS_TEXT, ALL_MATCHES };

static void show_matches(struct bzd_execution *execution, const struct bzd_field *field, const uint8_t *entry,
                         enum shown shown, struct bzd_buffer *text, blitzdb_datum *datum_out) {
    const blitzdb_env arena = bzd_execution_env(execution);
    struct bzd_json_document document;
    struct bzd_json_node match;
    *datum_out = blitzdb_datum_none();
    if (!bzd_json_column_charge(execution, field, entry))
        return;
    bzd_json_document_init(&document, field->heap, entry);
    text->env = &arena;
    text->size = 0;
    blitzdb_status status = shown == ALL_MATCHES
                                ? show_all(field, &document.root, text, datum_out)
                                : bzd_json_path_first(&field->json->path, &document.root, &match);
    if (status == BLITZDB_OK && shown != ALL_MATCHES)
        status = show_node(&match, shown == FIRST_MATCH_AS_TEXT, text, datum_out);
    text->env = NULL;
    execution->steps += text->size / 64;
    check_read(execution, field, status);
}

void bzd_json_column_show(struct bzd_execution *execution, const struct bzd_field *field,
                          const uint8_t *entry, bool is_text, struct bzd_buffer *text,
                          blitzdb_datum *datum_out) {
    const enum shown first = is_text ? FIRST_MATCH_AS_TEXT : FIRST_MATCH;
    show_matches(execution, field, entry,
                 (execution->query.flags & BLITZDB_QUERY_ALL_MATCHES) != 0 ? ALL_MATCHES : first, text,
                 datum_out);
}

struct first_value {
    const struct bzd_field *field;
    blitzdb_datum *datum;
};

static bool take_first_value(void *user, struct bzd_slice bytes) {
    const struct first_value *first = user;
    double point[2];
    if (first->field->is.kind == BLITZDB_FIELD_POINT && !bzd_field_point(first->field, bytes, point))
        return true;
    *first->datum = first->field->is.kind == BLITZDB_FIELD_NUMBER
                        ? blitzdb_datum_real(*(const double *)bytes.data + 0.0)
                        : blitzdb_datum_bytes(bytes.data, bytes.size);
    return false;
}

void bzd_json_column_value(struct bzd_execution *execution, const struct bzd_field *field,
                           const uint8_t *entry, struct bzd_buffer *text, blitzdb_datum *datum_out) {
    const blitzdb_env arena = bzd_execution_env(execution);
    text->env = &arena;
    *datum_out = blitzdb_datum_none();
    if (field->json->takes_any_kind || field->is.kind == BLITZDB_FIELD_VECTOR)
        show_matches(execution, field, entry, FIRST_MATCH, text, datum_out);
    else if (bzd_json_column_charge(execution, field, entry) &&
             !bzd_json_field_read(field->json, entry, text, take_first_value,
                                  &(struct first_value){field, datum_out}))
        check_read(execution, field, BLITZDB_NO_MEMORY);
    text->env = NULL;
}
