/**
 * @file
 * @brief Applies an operation to all matches of a path.
 *
 * The matches are found first, in the unchanged document. Then each row that has matches is rewritten once.
 * Deeper rows come first, and the later rows of a run before the earlier ones, so the addresses of the
 * remaining matches stay valid. Within a row, a match is changed after the matches inside it.
 *
 * A *run* is the series of rows that holds the contents of a large value (json/format.h).
 */
#ifndef BZD_JSON_UPDATE_H
#define BZD_JSON_UPDATE_H

#include "json/operation.h"
#include "json/path_match.h"

/**
 * Changes the document in `editing`. For each match it appends a `struct bzd_json_target` to `targets`, which
 * the caller frees. Afterwards only the kinds and the scalar values of their nodes may be read. It returns
 * the statuses of blitzdb_json_update(), where INVALID means that the document would be too deep.
 */
blitzdb_status bzd_json_update(struct bzd_editing *editing, const struct bzd_json_operation *operation,
                               const struct bzd_json_path *path, struct bzd_buffer *targets);

#endif
