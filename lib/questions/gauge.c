#include "questions/gauge.h"

#include <math.h>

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

/** A key whose vector has not been touched yet: each such look would wait for memory by itself. */
struct prospect {
    struct bzd_slice block; /**< in which the vector probably is: the entry of a struct, the item of a hash */
    unsigned key;
};

static unsigned foresee(const struct bzd_field *field, struct bzd_bunch *bunch, uint64_t keys,
                        struct prospect prospects_out[]) {
    const bool is_hash = field->source.data != NULL;
    unsigned count = 0;
    if (is_hash)
        bzd_bunch_load(bunch, keys, true);
    for (; keys != 0; count++) {
        unsigned i = bzd_bunch_next(&keys);
        prospects_out[count] = (struct prospect){{bunch->pairs[i].entry, 0}, i};
        if (!is_hash)
            continue;
        prospects_out[count].block = bzd_type_hash_guess(field->heap, bunch->roots[i], field->hash);
        bzd_bunch_load_ahead(bunch, i + BZD_BUNCH_MAX, sizeof(bzd_ref));
    }
    return count;
}

/** NULL: it has none. */
static const uint8_t *vector_of(const struct bzd_field *field, const struct bzd_bunch *bunch,
                                const struct prospect *prospect) {
    const struct bzd_slice block = prospect->block;
    if (field->source.data == NULL)
        return bzd_field_member(field, block.data).data;
    if (block.size == 1 + field->source.size + field->is.size && bzd_type_hash_is_plain(block, field->source))
        return bzd_type_hash_plain_value(block, field->source).data;
    return bzd_field_bytes(field, bunch->pairs[prospect->key].entry, bunch->asking->view.now_ms).data;
}

/** Where vectors follow each other, a small lead leaves the rest to the processor, which is better at it. */
static const uint8_t *load_ahead(const uint8_t *vector, size_t size, const uint8_t *next) {
    enum { LEAD = 256 };
    if (next == NULL || (uintptr_t)next - (uintptr_t)vector < size + LEAD)
        return vector + LEAD;
    __builtin_prefetch(next);
    return next;
}

/** Measures the first few of the prospects that are `left`. */
static void measure_front(const struct bzd_gauge *gauge, const struct bzd_bunch *bunch,
                          const struct prospect prospects[], unsigned left, double distances_out[]) {
    struct bzd_front front;
    const uint8_t *vectors[BZD_STREAMS];
    double distances[BZD_STREAMS];
    for (unsigned i = 0; i < BZD_STREAMS; i++) {
        const uint8_t *next = i + BZD_STREAMS < left ? prospects[i + BZD_STREAMS].block.data : NULL;
        vectors[i] = i < left ? vector_of(gauge->field, bunch, &prospects[i]) : NULL;
        front.vectors[i] = vectors[i] != NULL ? vectors[i] : gauge->origin.vector;
        front.ahead[i] = load_ahead(front.vectors[i], gauge->origin.size, next);
    }
    bzd_distances(&gauge->origin, &front, distances);
    for (unsigned i = 0; i < BZD_STREAMS && i < left; i++)
        distances_out[prospects[i].key] = vectors[i] != NULL ? distances[i] : (double)NAN;
}

static void measure_vectors(const struct bzd_gauge *gauge, struct bzd_bunch *bunch, uint64_t keys,
                            double distances_out[]) {
    struct prospect prospects[BZD_BUNCH_MAX];
    const unsigned count = foresee(gauge->field, bunch, keys, prospects);
    for (unsigned first = 0; first < count; first += BZD_STREAMS)
        measure_front(gauge, bunch, prospects + first, count - first, distances_out);
}

uint64_t bzd_gauge_distances(const struct bzd_gauge *gauge, struct bzd_bunch *bunch, uint64_t keys,
                             double distances_out[]) {
    struct bzd_slice bytes[BZD_BUNCH_MAX];
    const bool is_point = gauge->field->is.kind == BLITZDB_FIELD_POINT;
    if (is_point)
        keys = bzd_bunch_bytes(bunch, keys, gauge->field, bytes);
    else
        measure_vectors(gauge, bunch, keys, distances_out);
    for (uint64_t left = keys; left != 0;) {
        unsigned i = bzd_bunch_next(&left);
        if (is_point)
            distances_out[i] = bzd_gauge_distance(gauge, bytes[i]);
        if (isnan(distances_out[i]))
            keys ^= (uint64_t)1 << i;
    }
    return keys;
}
