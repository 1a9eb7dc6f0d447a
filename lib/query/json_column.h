/**
 * @file
 * @brief Reads the columns of a query from JSON documents.
 *
 * A row shows the first match of a field's path. Sorting uses the first *value* (index/json_field.h), which
 * differs if the match is an array, and so does grouping by a declared field. Any failure ends the query.
 */
#ifndef BZD_JSON_COLUMN_H
#define BZD_JSON_COLUMN_H

#include "query/execution.h"

/** Makes an undeclared field read the path that is its name. Returns false if the query has failed. */
bool bzd_json_column_init(struct bzd_execution *execution, struct bzd_field *field);

/**
 * Counts the work of reading a field from a document, unless the path leads straight to its match. Returns
 * false if the query has failed, and the caller then skips the document.
 */
bool bzd_json_column_charge(struct bzd_execution *execution, const struct bzd_field *field,
                            const uint8_t *entry);

/** Reads the value by which a key is sorted and grouped. The bytes may be in `text`, which starts
 * zeroed. They are valid until that buffer is used again, or else until the query ends. */
void bzd_json_column_value(struct bzd_execution *execution, const struct bzd_field *field,
                           const uint8_t *entry, struct bzd_buffer *text, blitzdb_datum *datum_out);

/** Works like bzd_json_column_value(), but reads the first value of any kind, also from an undeclared path.
 */
void bzd_json_column_first(struct bzd_execution *execution, const struct bzd_field *field,
                           const uint8_t *entry, struct bzd_buffer *text, blitzdb_datum *datum_out);

/** Reads what a row shows, or with `is_text` always JSON text. The bytes may be in `text`, which starts
 * zeroed, is reused for each row, and is freed with the query. */
void bzd_json_column_show(struct bzd_execution *execution, const struct bzd_field *field,
                          const uint8_t *entry, bool is_text, struct bzd_buffer *text,
                          blitzdb_datum *datum_out);

/** Works like bzd_json_column_show() for one value of a document. A number is exact and has no text. */
void bzd_json_column_show_node(struct bzd_execution *execution, const struct bzd_json_node *node,
                               struct bzd_buffer *text, blitzdb_datum *datum_out);

#endif
