/**
 * @file
 * @brief Converts between JSON text and the packed values of json/format.h.
 */
#ifndef BZD_JSON_TEXT_H
#define BZD_JSON_TEXT_H

#include "json/node.h"

/**
 * Parses a text and appends its packed value to a buffer. `depth_out` receives its nesting. It may
 * return INVALID, which fills in `error_out` unless that is NULL, NO_MEMORY or TOO_LARGE.
 */
blitzdb_status bzd_json_pack(struct bzd_slice text, struct bzd_buffer *packed, unsigned *depth_out,
                             blitzdb_json_error *error_out);

/**
 * Appends a value as JSON text. `style` may be NULL, and `level` is the indentation at which the value
 * starts. It may return NO_MEMORY or DAMAGED_VALUE.
 */
blitzdb_status bzd_json_print(const struct bzd_json_node *node, const struct bzd_json_style *style,
                              unsigned level, struct bzd_buffer *text);

#endif
