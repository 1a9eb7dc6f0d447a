/** Applies one part of a transferred value (piece_format.h) as an ordinary write of edits or patches. */
#include "api/piece_format.h"
#include "collections/request.h"
#include "write/patch.h"

struct piece {
    const struct bzd_type *type;
    uint64_t base;
    uint64_t size; /**< the size of a string afterwards */
    /** the edits of a collection, or the byte ranges of a string and their final 0 */
    struct bzd_slice changes;
};

static bool are_valid_ranges(const struct piece *piece) {
    struct bzd_cursor cursor = bzd_cursor_over(piece->changes);
    for (struct bzd_patch patch; bzd_record_next_range(&cursor, &patch);)
        if (bzd_patch_end(patch) > piece->size)
            return false;
    return !cursor.failed && bzd_cursor_left(&cursor) == 0;
}

/** Reads the header, and returns false if it is not valid. */
static bool decode(struct bzd_slice bytes, struct piece *piece_out) {
    struct bzd_cursor cursor = bzd_cursor_over(bytes);
    const bool is_marked = bzd_cursor_u8(&cursor) == BLITZDB_PIECE_MARK;
    piece_out->type = bzd_type_at(bzd_cursor_u8(&cursor));
    piece_out->base = bzd_cursor_varint(&cursor);
    piece_out->size = piece_out->type == &bzd_type_string ? bzd_cursor_varint(&cursor) : 0;
    piece_out->changes = bzd_slice_of(cursor.at, bzd_cursor_left(&cursor));
    return !cursor.failed && is_marked && piece_out->type != NULL && piece_out->size <= BLITZDB_SIZE_MAX;
}

/** Returns true if the key has the type and the size that the piece expects from the earlier pieces. */
static bool has_base(const struct bzd_txn_key *txn_key, const struct piece *piece) {
    struct bzd_value value;
    if (!txn_key->present)
        return piece->type == &bzd_type_hash || (piece->base == 1 && piece->type != &bzd_type_string);
    if (!bzd_txn_key_is_collection(txn_key))
        return piece->type == &bzd_type_string && txn_key->now.value.size == piece->base - 1;
    bzd_txn_key_value(txn_key, &value);
    return value.type == piece->type &&
           (value.type == &bzd_type_hash || bzd_value_count(&value) == piece->base - 1);
}

static blitzdb_status stage_ranges(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                   const struct piece *piece) {
    struct bzd_cursor cursor = bzd_cursor_over(piece->changes);
    blitzdb_status status = BLITZDB_OK;
    if (piece->size == 0)
        return bzd_txn_set(txn, txn_key, bzd_slice_of("", 0), 0);
    /* The string gets its final size at once, so that it is not copied again and again as it grows. */
    if (!txn_key->present || txn_key->now.value.size < piece->size)
        status = bzd_patch_stage(txn, txn_key, (struct bzd_patch){(size_t)piece->size - 1, {"", 1}});
    for (struct bzd_patch patch; status == BLITZDB_OK && bzd_record_next_range(&cursor, &patch);)
        status = bzd_patch_stage(txn, txn_key, patch);
    return status;
}

static blitzdb_status run_edits(struct bzd_editing *editing, const struct bzd_request *request) {
    struct bzd_cursor cursor = bzd_cursor_over(bzd_element_name(request->elements));
    struct bzd_found found;
    blitzdb_status status = BLITZDB_OK;
    for (struct bzd_edit edit; status == BLITZDB_OK && bzd_edit_decode(&cursor, &edit);)
        if (bzd_value_can_apply(&editing->value, &edit, &found))
            status = bzd_editing_apply(editing, &edit, &found, false);
    return status;
}

static blitzdb_status stage_edits(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                  const struct piece *piece) {
    const blitzdb_element edits = {.data = piece->changes.data, .size = piece->changes.size};
    const struct bzd_request request = {
        .run = run_edits, .type = piece->type->number, .grows = true, .count = 1, .elements = &edits};
    return bzd_request_stage(&request, txn, txn_key);
}

static blitzdb_status run(const struct bzd_call *call, blitzdb *inside) {
    struct bzd_txn *txn = bzd_call_txn(inside);
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    struct piece piece;
    (void)decode(call->more, &piece);
    const bool is_string = piece.type == &bzd_type_string;
    if (is_string && txn->core->logging && !bzd_txn_may_log_parts(txn))
        return BLITZDB_FORMAT_LIMIT;
    if (piece.base == 0)
        bzd_txn_del(txn_key);
    else if (!has_base(txn_key, &piece))
        return BLITZDB_CONDITION_FAILED;
    return bzd_call_fail_halfway(inside, (is_string ? stage_ranges : stage_edits)(txn, txn_key, &piece));
}

blitzdb_status blitzdb_piece_apply(blitzdb *db, const void *key, size_t key_size, const void *piece,
                                   size_t size) {
    struct piece decoded;
    blitzdb_status status = piece != NULL ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    if (!decode(bzd_slice_of(piece, size), &decoded) ||
        !(decoded.type == &bzd_type_string ? are_valid_ranges(&decoded)
                                           : bzd_edits_are_valid(decoded.type, decoded.changes, false)))
        return BLITZDB_CORRUPT;
    const struct bzd_call call = {.run = run,
                                  .target = bzd_call_key(db, key, key_size),
                                  .growth = key_size + BZD_ANCHOR_SIZE_MAX + size,
                                  .more = {piece, size}};
    return bzd_call_submit(&call, db);
}
