/**
 * @file
 * @brief Moves an element from one collection to another atomically, with an editing (editing.h) for each.
 */
#ifndef BZD_MOVE_H
#define BZD_MOVE_H

#include "collections/editing.h"

/** The two edits of a move. `source.places[0]` is at the element, even in a type without names. */
struct bzd_move {
    struct bzd_edit take, put;
    struct bzd_found source, target;
};

/**
 * Arranges for the edits of `to` to be logged as a COPY_ELEMENT record, if the moved element is a large
 * element of a list and the record is safe. Call it before any edit. `to` and `from` are the same for a
 * rotation. Otherwise the record of `to` must be added before any record of `from`.
 */
void bzd_editing_name_source(struct bzd_editing *to, const struct bzd_editing *from,
                             const struct bzd_move *move);

/**
 * Moves an element to another key without copying pages. The transaction must do nothing else, and must abort
 * after a failure. If the move cannot be made in place, it returns CONDITION_FAILED and changes nothing, and
 * the caller must stage the removal and the insertion separately.
 */
blitzdb_status bzd_editing_move(struct bzd_editing *from, struct bzd_editing *to, struct bzd_move *move);

#endif
