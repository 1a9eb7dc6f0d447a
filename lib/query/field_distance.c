#include "query/field_distance.h"

#include <math.h>

#include "base/prefetch.h"

enum {
    PREFETCH_BYTES = 8192,     /* the prefetch distance in bytes */
    PREFETCH_VECTORS_MAX = 16, /* the largest prefetch distance, in vectors */
    ANCHOR_END = 32, /* the offset in a typical entry at which the reference to the hash's pages ends */
};

/** Sets the vector or point from which to measure. Returns an error text, or NULL on success. */
static const char *set_origin(struct bzd_field_distance *measure, blitzdb_bytes from) {
    const blitzdb_field *field = &measure->field->is;
    if (field->kind == BLITZDB_FIELD_VECTOR)
        return from.data != NULL && from.size == field->size &&
                       bzd_origin_init(&measure->origin, field, from.data)
                   ? NULL
                   : "needs a vector of finite floats in the size that it was declared with";
    if (field->kind != BLITZDB_FIELD_POINT)
        return "has no distances; name a vector or a point of the index";
    if (from.data != NULL && from.size == sizeof measure->point) {
        memcpy(measure->point, from.data, from.size);
        if (!isnan(bzd_distance_m(measure->point, measure->point)))
            return NULL;
    }
    return "needs two doubles: a longitude within 180 degrees of 0, a latitude within 90";
}

__attribute__((cold)) const struct bzd_field_distance *
bzd_field_distance_create(struct bzd_execution *execution, const struct bzd_field *field,
                          blitzdb_bytes from) {
    struct bzd_field_distance *measure = bzd_execution_alloc(execution, 1, sizeof *measure);
    if (measure == NULL)
        return NULL;
    measure->field = field;
    if (execution->view.declared->type == BLITZDB_TYPE_JSON && field->is.kind == BLITZDB_FIELD_VECTOR &&
        (measure->scratch = bzd_execution_alloc(execution, 1, field->is.size)) == NULL)
        return NULL;
    const char *wrong = set_origin(measure, from);
    return wrong == NULL || bzd_execution_fail(execution, BLITZDB_INVALID, field->is.name, wrong) ? measure
                                                                                                  : NULL;
}

double bzd_field_distance_of(const struct bzd_field_distance *measure, struct bzd_slice bytes) {
    double point[2];
    if (measure->field->is.kind == BLITZDB_FIELD_VECTOR)
        return bzd_distance(&measure->origin, bytes.data, bytes.data);
    return bzd_field_point(measure->field, bytes, point) ? bzd_distance_m(measure->point, point)
                                                         : (double)NAN;
}

/**
 * Returns where the vector of a key probably is, without reading that memory. If the key holds a struct, the
 * vector is in its entry. If it holds a hash, the vector is in an item of the hash.
 */
static struct bzd_slice block_of(const struct bzd_field *field, const uint8_t *entry) {
    if (field->source.data == NULL)
        return bzd_slice_of(entry, 0);
    return bzd_type_hash_guess(field->heap, bzd_type_hash_load(field->heap, entry), field->hash);
}

/** Returns the vector of a key, or NULL if the key has none. */
static const uint8_t *vector_of(const struct bzd_field *field, const uint8_t *entry, struct bzd_slice block,
                                int64_t now_ms) {
    if (field->source.data == NULL)
        return bzd_field_member(field, entry).data;
    if (block.size == 1 + field->source.size + field->is.size && bzd_type_hash_is_plain(block, field->source))
        return bzd_type_hash_plain_value(block, field->source).data;
    return bzd_field_bytes(field, entry, now_ms).data;
}

/**
 * Lists the entries of `keys`. If all keys of the batch are selected, it also lists those of the next batch,
 * which will probably be measured too.
 */
static unsigned list_entries(const struct bzd_key_batch *batch, uint64_t keys, const uint8_t *entries_out[]) {
    const unsigned end = keys == UINT64_MAX ? batch->filled : 0;
    unsigned count = 0;
    while (keys != 0)
        entries_out[count++] = batch->pairs[bzd_key_batch_next(&keys)].entry;
    for (; count < end; count++)
        entries_out[count] = batch->pairs[count].entry;
    return count;
}

/**
 * Prefetches hashes. Reaching a hash takes two dependent loads, so the first load starts one batch ahead of
 * the key `at`, and the second starts half a batch ahead.
 */
static inline __attribute__((always_inline)) void
prefetch_hashes(const struct bzd_heap *heap, const uint8_t *const entries[], unsigned at, unsigned count) {
    if (at + BZD_KEY_BATCH_MAX < count) {
        bzd_prefetch(entries[at + BZD_KEY_BATCH_MAX]);
        bzd_prefetch(entries[at + BZD_KEY_BATCH_MAX] + ANCHOR_END);
    }
    if (at + BZD_KEY_BATCH_MAX / 2 < count)
        (void)bzd_type_hash_load(heap, entries[at + BZD_KEY_BATCH_MAX / 2]);
}

/** Prefetches the first vectors of a sparse batch, which no earlier batch has prefetched. */
static inline __attribute__((always_inline)) void
prefetch_vectors(const blitzdb_field *field, const struct bzd_slice blocks[], unsigned count) {
    for (unsigned i = 0; i < count; i++)
        for (size_t at = 0; blocks[i].data != NULL && at < field->size + 64 && at < PREFETCH_BYTES; at += 64)
            bzd_prefetch_outer((const uint8_t *)blocks[i].data + field->offset + at);
}

/** Measures the vectors of `keys`. While one vector is summed, a later one is prefetched, far enough ahead to
 * keep the memory busy. */
static void measure_vectors(const struct bzd_field_distance *measure, struct bzd_key_batch *batch,
                            uint64_t keys, double distances_out[]) {
    /* The compiler need not reload a local copy after each store. */
    const struct bzd_field field = *measure->field;
    const unsigned lead = field.is.size > PREFETCH_BYTES / PREFETCH_VECTORS_MAX
                              ? 1 + PREFETCH_BYTES / field.is.size
                              : PREFETCH_VECTORS_MAX;
    const uint8_t *entries[2 * BZD_KEY_BATCH_MAX];
    struct bzd_slice blocks[BZD_KEY_BATCH_MAX + PREFETCH_VECTORS_MAX];
    const unsigned count = list_entries(batch, keys, entries);
    if (field.source.data != NULL && batch->started != keys)
        bzd_key_batch_load(batch, keys, true);
    batch->started = field.source.data != NULL && count > BZD_KEY_BATCH_MAX ? keys : 0;
    for (unsigned i = 0, found = 0; keys != 0; i++) {
        for (; found <= i + lead && found < count; found++)
            blocks[found] = block_of(&field, entries[found]);
        if (i == 0 && keys != UINT64_MAX)
            prefetch_vectors(&field.is, blocks, found);
        if (field.source.data != NULL)
            prefetch_hashes(field.heap, entries, i, count);
        const uint8_t *vector =
            vector_of(measure->field, entries[i], blocks[i], batch->execution->view.now_ms);
        const uint8_t *later = blocks[found - 1].data != NULL
                                   ? (const uint8_t *)blocks[found - 1].data + field.is.offset
                                   : vector;
        distances_out[bzd_key_batch_next(&keys)] =
            vector != NULL ? bzd_distance(&measure->origin, vector, later) : (double)NAN;
    }
}

struct nearest_value {
    struct bzd_execution *execution;
    const struct bzd_field_distance *measure;
    double distance;
};

static bool measure_value(void *user, struct bzd_slice bytes) {
    struct nearest_value *nearest = user;
    const double distance = bzd_field_distance_of(nearest->measure, bytes);
    if (isnan(nearest->distance) || distance < nearest->distance)
        nearest->distance = distance;
    return bzd_execution_step(nearest->execution, 1);
}

double bzd_field_distance_of_document(const struct bzd_field_distance *measure,
                                      struct bzd_execution *execution, const uint8_t *entry) {
    const struct bzd_field *field = measure->field;
    struct nearest_value nearest = {execution, measure, (double)NAN};
    if (!(field->is.kind == BLITZDB_FIELD_VECTOR
              ? bzd_json_field_each_vector(field->json, entry, measure->scratch, measure_value, &nearest)
              : bzd_field_each_value(field, entry, 0, measure_value, &nearest)))
        bzd_execution_fail(execution, BLITZDB_NO_MEMORY, field->is.name, "could not be read");
    return nearest.distance;
}

uint64_t bzd_field_distance_of_keys(const struct bzd_field_distance *measure, struct bzd_key_batch *batch,
                                    uint64_t keys, double distances_out[]) {
    struct bzd_slice bytes[BZD_KEY_BATCH_MAX];
    const bool is_point = measure->field->is.kind == BLITZDB_FIELD_POINT && measure->field->json == NULL;
    if (is_point)
        keys = bzd_key_batch_bytes(batch, keys, measure->field, bytes);
    else if (measure->field->json != NULL)
        bzd_key_batch_load(batch, keys, true);
    else
        measure_vectors(measure, batch, keys, distances_out);
    for (uint64_t left = keys; left != 0;) {
        unsigned i = bzd_key_batch_next(&left);
        if (is_point)
            distances_out[i] = bzd_field_distance_of(measure, bytes[i]);
        else if (measure->field->json != NULL)
            distances_out[i] =
                bzd_field_distance_of_document(measure, batch->execution, batch->pairs[i].entry);
        if (isnan(distances_out[i]))
            keys ^= (uint64_t)1 << i;
    }
    return keys;
}
