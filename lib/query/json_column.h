/**
 * @file
 * @brief Reads the columns of a query from JSON documents.
 *
 * A row shows the first match of a field's path. Sorting, and grouping by a declared field, use the first
 * *value* instead (index/json_field.h). The two differ if the match is an array. Any failure ends the query.
 */
#ifndef BZD_JSON_COLUMN_H
#define BZD_JSON_COLUMN_H

#include "query/execution.h"

/**
 * Sets up an undeclared field so that its name is used as its JSON path. Returns false if the query has
 * failed.
 */
bool bzd_json_column_init(struct bzd_execution *execution, struct bzd_field *field);

/**
 * Counts the work of reading a field from a document, unless the path is definite (it has only single names
 * and indexes). Returns false if the query has failed, and the caller then skips the document.
 */
bool bzd_json_column_charge(struct bzd_execution *execution, const struct bzd_field *field,
                            const uint8_t *entry);

/** Calls bzd_json_field_each_element(), and counts its work. `visit` may stop it by returning CANCELED. */
void bzd_json_column_each(struct bzd_execution *execution, const struct bzd_field *field,
                          const uint8_t *entry, bzd_json_node_fn visit, void *user);

/**
 * Reads the value by which a key is sorted and grouped. The bytes may be stored in `text`, which must be
 * zeroed before its first use. They are valid until that buffer is reused or the query ends.
 */
void bzd_json_column_value(struct bzd_execution *execution, const struct bzd_field *field,
                           const uint8_t *entry, struct bzd_buffer *text, blitzdb_datum *datum_out);

/**
 * Works like bzd_json_column_value(), but presents the value as bzd_json_column_show_node() does. If the path
 * is not a declared field, it reads the first value of any kind.
 */
void bzd_json_column_first(struct bzd_execution *execution, const struct bzd_field *field,
                           const uint8_t *entry, struct bzd_buffer *text, blitzdb_datum *datum_out);

/**
 * Reads the value that a result row shows for a field. If `is_text` is true, the value is always JSON text.
 * The bytes may be stored in `text`, which must be zeroed before its first use, is reused for each row, and
 * is freed with the query.
 */
void bzd_json_column_show(struct bzd_execution *execution, const struct bzd_field *field,
                          const uint8_t *entry, bool is_text, struct bzd_buffer *text,
                          blitzdb_datum *datum_out);

/** Works like bzd_json_column_show() for one value of a document. A number is exact and has no text. */
void bzd_json_column_show_node(struct bzd_execution *execution, const struct bzd_json_node *node,
                               struct bzd_buffer *text, blitzdb_datum *datum_out);

#endif
