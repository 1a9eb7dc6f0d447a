#include "query/key_batch.h"

#include "base/prefetch.h"
#include "query/json_column.h"

enum { FIRST_FIELDS_SIZE = 40 };

static void load_roots(struct bzd_key_batch *batch, uint64_t keys) {
    const struct bzd_heap *heap = batch->execution->view.heap;
    while (keys != 0) {
        unsigned i = bzd_key_batch_next(&keys);
        batch->roots[i] = bzd_type_hash_load(heap, batch->pairs[i].entry);
    }
}

void bzd_key_batch_load(struct bzd_key_batch *batch, uint64_t keys, bool with_fields) {
    keys &= ~batch->loaded;
    for (uint64_t left = keys & ~batch->started; left != 0;)
        bzd_key_batch_prefetch(batch, bzd_key_batch_next(&left), with_fields ? FIRST_FIELDS_SIZE : 0);
    if (keys != 0)
        batch->started = 0;
    if (!with_fields)
        return;
    batch->loaded |= keys;
    if (batch->execution->view.declared->type != BLITZDB_TYPE_STRING)
        load_roots(batch, keys);
}

static uint64_t read_hashes(const struct bzd_key_batch *batch, uint64_t keys, const struct bzd_field *field,
                            struct bzd_slice *restrict bytes_out) {
    const struct bzd_field copy = *field; /* The compiler need not reload a local copy after each store. */
    for (uint64_t left = keys; left != 0;) {
        unsigned i = bzd_key_batch_next(&left);
        bzd_key_batch_prefetch(batch, i + BZD_KEY_BATCH_MAX, sizeof(bzd_ref));
        const struct bzd_slice item = bzd_type_hash_guess(copy.heap, batch->roots[i], copy.hash);
        if (copy.is.kind != BLITZDB_FIELD_VECTOR && bzd_type_hash_is_plain(item, copy.source)) {
            bytes_out[i] = bzd_type_hash_plain_value(item, copy.source);
            continue;
        }
        bytes_out[i] = bzd_field_bytes(field, batch->pairs[i].entry, batch->execution->view.now_ms);
        keys ^= (uint64_t)(bytes_out[i].data == NULL) << i;
    }
    return keys;
}

static uint64_t read_structs(const struct bzd_key_batch *batch, uint64_t keys, struct bzd_field field,
                             struct bzd_slice *restrict bytes_out) {
    for (uint64_t left = keys; left != 0;) {
        unsigned i = bzd_key_batch_next(&left);
        bzd_key_batch_prefetch(batch, i + BZD_KEY_BATCH_MAX, field.is.offset + sizeof(uint64_t));
        bytes_out[i] = bzd_field_member(&field, batch->pairs[i].entry);
        bzd_prefetch(bytes_out[i].data);
        keys ^= (uint64_t)(bytes_out[i].data == NULL) << i;
    }
    return keys;
}

/**
 * Returns those of `keys` whose document has a value for a field. It stores the first value of each in the
 * output arrays that are not NULL. If `bytes_out` is NULL, all values are read into one reused buffer.
 */
static __attribute__((noinline)) uint64_t read_documents(struct bzd_key_batch *batch, uint64_t keys,
                                                         const struct bzd_field *field,
                                                         struct bzd_slice *bytes_out, uint64_t *codes_out) {
    struct bzd_execution *execution = batch->execution;
    bzd_key_batch_load(batch, keys, true);
    for (uint64_t left = keys; left != 0;) {
        const unsigned i = bzd_key_batch_next(&left);
        blitzdb_datum value;
        if (bytes_out == NULL && field->is.kind == BLITZDB_FIELD_VECTOR) {
            keys ^= (uint64_t)!bzd_json_field_vector(field->json, batch->pairs[i].entry, NULL) << i;
            continue;
        }
        bzd_json_column_value(execution, field, batch->pairs[i].entry,
                              bytes_out != NULL ? &(struct bzd_buffer){0} : &execution->json_text, &value);
        keys ^= (uint64_t)(value.kind == BLITZDB_DATUM_NONE) << i;
        if (bytes_out != NULL)
            bytes_out[i] = bzd_slice_of(value.bytes.data, value.bytes.size);
        if (codes_out != NULL)
            codes_out[i] = bzd_code_of_real(value.real);
    }
    return keys;
}

uint64_t bzd_key_batch_bytes(struct bzd_key_batch *batch, uint64_t keys, const struct bzd_field *field,
                             struct bzd_slice bytes_out[]) {
    if (field->json != NULL)
        return read_documents(batch, keys, field, bytes_out, NULL);
    bzd_key_batch_load(batch, keys, true);
    batch->started |= batch->filled > BZD_KEY_BATCH_MAX ? keys : 0;
    return field->source.data != NULL ? read_hashes(batch, keys, field, bytes_out)
                                      : read_structs(batch, keys, *field, bytes_out);
}

uint64_t bzd_key_batch_numbers(struct bzd_key_batch *batch, uint64_t keys, const struct bzd_field *field,
                               uint64_t codes_out[]) {
    struct bzd_slice bytes[BZD_KEY_BATCH_MAX];
    if (field != batch->coded)
        return field->json != NULL
                   ? read_documents(batch, keys, field, NULL, codes_out)
                   : bzd_field_numbers(field, bytes, bzd_key_batch_bytes(batch, keys, field, bytes),
                                       codes_out);
    for (uint64_t left = keys; left != 0;) {
        unsigned i = bzd_key_batch_next(&left);
        codes_out[i] = batch->pairs[i].code;
    }
    return keys;
}

uint64_t bzd_key_batch_with_field(struct bzd_key_batch *batch, uint64_t keys, const struct bzd_field *field) {
    struct bzd_slice bytes[BZD_KEY_BATCH_MAX];
    uint64_t codes[BZD_KEY_BATCH_MAX];
    double point[2];
    if (field == batch->coded)
        return keys;
    if (field->is.kind == BLITZDB_FIELD_NUMBER)
        return bzd_key_batch_numbers(batch, keys, field, codes);
    if (field->json != NULL)
        return read_documents(batch, keys, field, NULL, NULL);
    uint64_t present = bzd_key_batch_bytes(batch, keys, field, bytes);
    for (uint64_t left = present; field->is.kind == BLITZDB_FIELD_POINT && left != 0;) {
        unsigned i = bzd_key_batch_next(&left);
        present ^= (uint64_t)!bzd_field_point(field, bytes[i], point) << i;
    }
    return present;
}
