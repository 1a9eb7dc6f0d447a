/**
 * @file
 * @brief Applies a JSON merge patch (RFC 7396).
 */
#ifndef BZD_JSON_MERGE_H
#define BZD_JSON_MERGE_H

#include "json/editor.h"

/**
 * Appends the patched value to the editor's `work`. `value` is NULL if there is no old value. `value` must
 * not point into `work`, or into a row that the merge may move.
 */
void bzd_json_merge(struct bzd_json_editor *editor, const struct bzd_json_node *value,
                    const struct bzd_json_node *patch);

#endif
