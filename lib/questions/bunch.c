#include "questions/bunch.h"

enum { FIRST_FIELDS_SIZE = 40 };

static void load_roots(struct bzd_bunch *bunch, uint64_t keys) {
    const struct bzd_heap *heap = bunch->asking->view.heap;
    while (keys != 0) {
        unsigned i = bzd_bunch_next(&keys);
        bunch->roots[i] = bzd_type_hash_load(heap, bunch->pairs[i].entry);
    }
}

void bzd_bunch_load(struct bzd_bunch *bunch, uint64_t keys, bool with_fields) {
    keys &= ~bunch->loaded;
    for (uint64_t left = keys & ~bunch->started; left != 0;)
        bzd_bunch_load_ahead(bunch, bzd_bunch_next(&left), with_fields ? FIRST_FIELDS_SIZE : 0);
    if (keys != 0)
        bunch->started = 0;
    if (!with_fields)
        return;
    bunch->loaded |= keys;
    if (bunch->asking->view.declared->type == BLITZDB_TYPE_HASH)
        load_roots(bunch, keys);
}

static uint64_t read_hashes(const struct bzd_bunch *bunch, uint64_t keys, const struct bzd_field *field,
                            struct bzd_slice *restrict bytes_out) {
    const struct bzd_field copy = *field; /* which no store can change */
    for (uint64_t left = keys; left != 0;) {
        unsigned i = bzd_bunch_next(&left);
        bzd_bunch_load_ahead(bunch, i + BZD_BUNCH_MAX, sizeof(bzd_ref));
        const struct bzd_slice item = bzd_type_hash_guess(copy.heap, bunch->roots[i], copy.hash);
        if (copy.is.kind != BLITZDB_FIELD_VECTOR && bzd_type_hash_is_plain(item, copy.source)) {
            bytes_out[i] = bzd_type_hash_plain_value(item, copy.source);
            continue;
        }
        bytes_out[i] = bzd_field_bytes(field, bunch->pairs[i].entry, bunch->asking->view.now_ms);
        keys ^= (uint64_t)(bytes_out[i].data == NULL) << i;
    }
    return keys;
}

static uint64_t read_structs(const struct bzd_bunch *bunch, uint64_t keys, struct bzd_field field,
                             struct bzd_slice *restrict bytes_out) {
    for (uint64_t left = keys; left != 0;) {
        unsigned i = bzd_bunch_next(&left);
        bzd_bunch_load_ahead(bunch, i + BZD_BUNCH_MAX, field.is.offset + sizeof(uint64_t));
        bytes_out[i] = bzd_field_member(&field, bunch->pairs[i].entry);
        __builtin_prefetch(bytes_out[i].data);
        keys ^= (uint64_t)(bytes_out[i].data == NULL) << i;
    }
    return keys;
}

uint64_t bzd_bunch_bytes(struct bzd_bunch *bunch, uint64_t keys, const struct bzd_field *field,
                         struct bzd_slice bytes_out[]) {
    bzd_bunch_load(bunch, keys, true);
    bunch->started |= bunch->filled > BZD_BUNCH_MAX ? keys : 0;
    return field->source.data != NULL ? read_hashes(bunch, keys, field, bytes_out)
                                      : read_structs(bunch, keys, *field, bytes_out);
}

uint64_t bzd_bunch_numbers(struct bzd_bunch *bunch, uint64_t keys, const struct bzd_field *field,
                           uint64_t codes_out[]) {
    struct bzd_slice bytes[BZD_BUNCH_MAX];
    if (field != bunch->coded)
        return bzd_field_numbers(field, bytes, bzd_bunch_bytes(bunch, keys, field, bytes), codes_out);
    for (uint64_t left = keys; left != 0;) {
        unsigned i = bzd_bunch_next(&left);
        codes_out[i] = bunch->pairs[i].code;
    }
    return keys;
}

uint64_t bzd_bunch_having(struct bzd_bunch *bunch, uint64_t keys, const struct bzd_field *field) {
    struct bzd_slice bytes[BZD_BUNCH_MAX];
    uint64_t codes[BZD_BUNCH_MAX];
    double point[2];
    if (field == bunch->coded)
        return keys;
    if (field->is.kind == BLITZDB_FIELD_NUMBER)
        return bzd_bunch_numbers(bunch, keys, field, codes);
    uint64_t having = bzd_bunch_bytes(bunch, keys, field, bytes);
    for (uint64_t left = having; field->is.kind == BLITZDB_FIELD_POINT && left != 0;) {
        unsigned i = bzd_bunch_next(&left);
        having ^= (uint64_t)!bzd_field_point(field, bytes[i], point) << i;
    }
    return having;
}
