/**
 * @file
 * @brief Converts between JSON text and the packed values of json/format.h.
 */
#ifndef BZD_JSON_TEXT_H
#define BZD_JSON_TEXT_H

#include "json/node.h"

/**
 * Parses a text and appends its packed value to a buffer. `depth_out` receives its nesting depth. It may
 * return NO_MEMORY, TOO_LARGE or INVALID. For INVALID it fills in `error_out`, unless that is NULL.
 */
blitzdb_status bzd_json_pack(struct bzd_slice text, struct bzd_buffer *packed, unsigned *depth_out,
                             blitzdb_json_error *error_out);

/**
 * Appends a value as JSON text. `style` may be NULL, and `level` is the indentation at which the value
 * starts. It may return NO_MEMORY, DAMAGED_VALUE, or TOO_LARGE at 2 GiB.
 */
blitzdb_status bzd_json_print(const struct bzd_json_node *node, const struct bzd_json_style *style,
                              unsigned level, struct bzd_buffer *text);

/**
 * A printer builds one JSON text from several values. `status` keeps the first failure, after which the text
 * is incomplete.
 */
struct bzd_json_printer {
    struct bzd_buffer *text;
    struct bzd_json_style style;
    unsigned level;
    bool is_first; /**< The innermost open container has no child yet. */
    blitzdb_status status;
};

void bzd_json_print_open(struct bzd_json_printer *printer, char bracket);
/** Writes what precedes a child of the open container, including the name unless its data is NULL. */
void bzd_json_print_child(struct bzd_json_printer *printer, struct bzd_slice name);
void bzd_json_print_value(struct bzd_json_printer *printer, const struct bzd_json_node *node);
void bzd_json_print_close(struct bzd_json_printer *printer, char bracket);

/** Describes a ::blitzdb_json_problem at an offset of a text, unless `error_out` is NULL. Returns INVALID. */
blitzdb_status bzd_json_refuse(blitzdb_json_error *error_out, unsigned problem, struct bzd_slice text,
                               size_t offset);

#endif
