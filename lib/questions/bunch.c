#include "questions/bunch.h"

#include <math.h>

enum { LINE = 64, NAME_BYTES = 24, PAGE_LINES = 3 };

/** Inline, or the compiler finds that it has no effect. */
static inline __attribute__((always_inline)) void load_page(const struct bzd_heap *heap,
                                                            const uint8_t *entry) {
    bzd_ref root = bzd_type_hash_root(entry);
    for (size_t line = 0; root != 0 && line < PAGE_LINES; line++)
        __builtin_prefetch((const uint8_t *)bzd_heap_at(heap, root) + line * LINE);
}

void bzd_bunch_load(struct bzd_bunch *bunch, uint64_t keys, bool with_fields) {
    const struct bzd_view *view = &bunch->asking->view;
    keys &= ~bunch->loaded;
    for (uint64_t left = keys & ~bunch->started; left != 0;) {
        const uint8_t *entry = bunch->pairs[bzd_bunch_next(&left)].entry;
        __builtin_prefetch(entry);
        __builtin_prefetch(entry + (with_fields ? LINE - 1 : NAME_BYTES));
    }
    if (keys != 0)
        bunch->started = 0;
    if (!with_fields)
        return;
    bunch->loaded |= keys;
    while (view->declared->type == BLITZDB_TYPE_HASH && keys != 0)
        load_page(view->heap, bunch->pairs[bzd_bunch_next(&keys)].entry);
}

uint64_t bzd_bunch_bytes(struct bzd_bunch *bunch, uint64_t keys, const struct bzd_field *field,
                         struct bzd_slice bytes_out[]) {
    uint64_t having = 0;
    const struct bzd_field copy = *field; /* which no store can change */
    const uint32_t hash = bzd_field_hash(field);
    const size_t reach = NAME_BYTES + (size_t)field->is.offset + 8;
    bzd_bunch_load(bunch, keys, true);
    bunch->started |= bunch->filled > BZD_BUNCH_MAX ? keys : 0;
    while (keys != 0) {
        unsigned i = bzd_bunch_next(&keys);
        if (i + BZD_BUNCH_MAX < bunch->filled) {
            __builtin_prefetch(bunch->pairs[i + BZD_BUNCH_MAX].entry);
            __builtin_prefetch(bunch->pairs[i + BZD_BUNCH_MAX].entry + reach);
        }
        bytes_out[i] = bzd_field_read(&copy, hash, bunch->pairs[i].entry, bunch->asking->view.now_ms);
        __builtin_prefetch(bytes_out[i].data);
        having |= (uint64_t)(bytes_out[i].data != NULL) << i;
    }
    return having;
}

uint64_t bzd_bunch_numbers(struct bzd_bunch *bunch, uint64_t keys, const struct bzd_field *field,
                           uint64_t codes_out[]) {
    struct bzd_slice bytes[BZD_BUNCH_MAX];
    const bool is_coded = field == bunch->coded;
    uint64_t having = is_coded ? keys : bzd_bunch_bytes(bunch, keys, field, bytes);
    for (uint64_t left = having; left != 0;) {
        unsigned i = bzd_bunch_next(&left);
        if (is_coded)
            codes_out[i] = bunch->pairs[i].code;
        else if (!bzd_field_number(field, bytes[i], &codes_out[i]))
            having ^= (uint64_t)1 << i;
    }
    return having;
}

uint64_t bzd_bunch_distances(struct bzd_bunch *bunch, uint64_t keys, const struct bzd_gauge *gauge,
                             double distances_out[]) {
    struct bzd_slice bytes[BZD_BUNCH_MAX];
    const void *vectors[BZD_BUNCH_MAX] = {NULL};
    double distances[BZD_BUNCH_MAX];
    size_t count = 0;
    uint64_t having = 0;
    keys = bzd_bunch_bytes(bunch, keys, gauge->field, bytes);
    for (uint64_t left = keys; gauge->field->is.kind == BLITZDB_FIELD_VECTOR && left != 0;)
        vectors[count++] = bytes[bzd_bunch_next(&left)].data;
    bzd_distances(&gauge->origin, vectors, count, distances);
    for (size_t n = 0; keys != 0; n++) {
        unsigned i = bzd_bunch_next(&keys);
        distances_out[i] = n < count ? distances[n] : bzd_gauge_distance(gauge, bytes[i]);
        having |= (uint64_t)!isnan(distances_out[i]) << i;
    }
    return having;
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

/** Returns what is wrong, or NULL. */
static const char *aim(struct bzd_gauge *gauge, blitzdb_bytes from) {
    const blitzdb_field *field = &gauge->field->is;
    if (field->kind == BLITZDB_FIELD_VECTOR)
        return from.data != NULL && from.size == field->size &&
                       bzd_origin_init(&gauge->origin, field->format, from.data, from.size)
                   ? NULL
                   : "needs a vector of finite floats in the size that it was declared with";
    if (field->kind != BLITZDB_FIELD_POINT)
        return "has no distances; name a vector or a point of the index";
    if (from.data != NULL && from.size == sizeof gauge->point) {
        memcpy(gauge->point, from.data, from.size);
        if (!isnan(bzd_distance_m(gauge->point, gauge->point)))
            return NULL;
    }
    return "needs two doubles: a longitude within 180 degrees of 0, a latitude within 90";
}

const struct bzd_gauge *bzd_gauge_create(struct bzd_asking *asking, const struct bzd_field *field,
                                         blitzdb_bytes from) {
    struct bzd_gauge *gauge = bzd_asking_alloc(asking, 1, sizeof *gauge);
    if (gauge == NULL)
        return NULL;
    gauge->field = field;
    const char *wrong = aim(gauge, from);
    return wrong == NULL || bzd_asking_fail(asking, BLITZDB_INVALID, field->is.name, wrong) ? gauge : NULL;
}

double bzd_gauge_distance(const struct bzd_gauge *gauge, struct bzd_slice bytes) {
    double point[2];
    if (gauge->field->is.kind == BLITZDB_FIELD_VECTOR)
        return bzd_distance(&gauge->origin, bytes.data);
    return bzd_field_point(gauge->field, bytes, point) ? bzd_distance_m(gauge->point, point) : (double)NAN;
}
