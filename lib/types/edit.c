#include "types/edit.h"

#include <math.h>

#include <blitzdb/expiry.h>

enum { KIND_MASK = 0x8F };

unsigned bzd_element_parts(const blitzdb_element *element) {
    return (element->value_size != 0 ? BZD_PART_VALUE : 0u) | (element->score != 0 ? BZD_PART_SCORE : 0u) |
           (element->expire_at_ms != 0 ? BZD_PART_EXPIRY : 0u);
}

blitzdb_status bzd_edit_append(struct bzd_buffer *edits, const struct bzd_edit *edit) {
    const blitzdb_element *element = &edit->element;
    blitzdb_status status = bzd_buffer_reserve(edits, bzd_edit_size_max(edit));
    if (status != BLITZDB_OK)
        return status;
    const bool has_prefix = edit->value_prefix != 0;
    const unsigned parts = bzd_element_parts(element) | (has_prefix ? BZD_PART_VALUE : 0u);
    uint8_t *to = edits->data + edits->size;
    *to++ = (uint8_t)(edit->kind | parts);
    if (bzd_edit_has_rank(edit->kind))
        to = bzd_put_varint(to, edit->rank);
    to = edit->kind == BZD_EDIT_CUT ? bzd_put_varint(to, edit->count)
                                    : bzd_put_sized(to, bzd_element_name(element));
    if ((parts & BZD_PART_VALUE) != 0) {
        to = bzd_put_varint(to, has_prefix + element->value_size);
        *to = edit->value_prefix;
        to += has_prefix;
        bzd_copy_long(to, element->value, element->value_size);
        to += element->value_size;
    }
    if ((parts & BZD_PART_SCORE) != 0)
        to = bzd_put_u64(to, bzd_bits_of_double(element->score));
    if ((parts & BZD_PART_EXPIRY) != 0)
        to = bzd_put_varint(to, (uint64_t)element->expire_at_ms);
    edits->size = (size_t)(to - edits->data);
    return BLITZDB_OK;
}

/** Decodes an element into `out`, which the caller has zeroed. */
static bool decode_element(struct bzd_cursor *cursor, unsigned parts, blitzdb_element *out) {
    const struct bzd_slice name = bzd_cursor_sized(cursor, BLITZDB_SIZE_MAX);
    out->data = name.data;
    out->size = name.size;
    if ((parts & BZD_PART_VALUE) != 0) {
        const struct bzd_slice value = bzd_cursor_sized(cursor, BLITZDB_SIZE_MAX);
        out->value = value.data;
        out->value_size = value.size;
    }
    if ((parts & BZD_PART_SCORE) != 0) {
        const struct bzd_slice bits = bzd_cursor_bytes(cursor, 8);
        if (bits.size != 8 || isnan(out->score = bzd_double_of_bits(bzd_load_u64(bits.data))))
            return false;
    }
    if ((parts & BZD_PART_EXPIRY) != 0)
        out->expire_at_ms = (int64_t)bzd_cursor_varint(cursor);
    return !cursor->failed && (uint64_t)out->expire_at_ms <= (uint64_t)BLITZDB_EXPIRE_MAX_MS;
}

bool bzd_edit_decode(struct bzd_cursor *cursor, struct bzd_edit *edit_out) {
    unsigned byte = bzd_cursor_u8(cursor);
    unsigned kind = byte & KIND_MASK;
    bool has_element = kind == BZD_EDIT_PUT || kind == BZD_EDIT_INSERT || kind == BZD_EDIT_REPLACE;
    if (!has_element && byte != BZD_EDIT_REMOVE && byte != BZD_EDIT_CUT &&
        (byte & ~(unsigned)BZD_PART_EXPIRY) != BZD_EDIT_EXPIRE)
        return false;
    *edit_out = (struct bzd_edit){.kind = (enum bzd_edit_kind)kind};
    if (bzd_edit_has_rank(kind))
        edit_out->rank = bzd_cursor_varint(cursor);
    if (kind != BZD_EDIT_CUT)
        return decode_element(cursor, byte, &edit_out->element);
    edit_out->count = bzd_cursor_varint(cursor);
    return !cursor->failed;
}

void bzd_edits_show(const struct bzd_buffer *edits, blitzdb_element_fn see, void *user) {
    struct bzd_cursor cursor = bzd_cursor_over(bzd_slice_of(edits->data, edits->size));
    struct bzd_edit edit;
    while (see != NULL && bzd_edit_decode(&cursor, &edit) && see(user, &edit.element) == 0)
        continue;
}
