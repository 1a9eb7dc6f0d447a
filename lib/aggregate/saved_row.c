#include "aggregate/saved_row.h"

#include <blitzdb/aggregate.h>

/**
 * Copies the values to offset `at` of `memory`, and returns the offset after the copy. If `memory` is NULL,
 * it only computes that offset.
 */
static uint64_t copy_values(uint8_t *memory, uint64_t at, const blitzdb_datum *values, size_t count) {
    blitzdb_datum *copies = memory != NULL ? (blitzdb_datum *)(void *)(memory + at) : NULL;
    at += count * sizeof *values;
    for (size_t i = 0; i < count; i++) {
        const blitzdb_bytes bytes = values[i].bytes;
        if (memory != NULL) {
            copies[i] = values[i];
            copies[i].bytes.data = bytes.data != NULL ? memory + at : NULL;
        }
        if (values[i].kind == BLITZDB_DATUM_LIST) {
            at = copy_values(memory, at, bytes.data, (size_t)values[i].integer);
        } else if (bytes.size > 0) {
            if (memory != NULL)
                memcpy(memory + at, bytes.data, bytes.size);
            at += ((uint64_t)bytes.size + 7) / 8 * 8;
        }
    }
    return at;
}

const blitzdb_datum *bzd_saved_row_store(blitzdb_bytes *buffer, struct bzd_execution *execution,
                                         const blitzdb_datum *values, size_t count) {
    const uint64_t size = copy_values(NULL, 0, values, count);
    if (size > buffer->size) {
        /* The arena does not free outgrown buffers. Growing by a constant factor keeps that waste
         * proportional to the final size. */
        const size_t capacity = size < SIZE_MAX / 2 ? (size_t)size + buffer->size / 2 : SIZE_MAX;
        *buffer = (blitzdb_bytes){bzd_execution_alloc(execution, capacity, 1), capacity};
    }
    if (!bzd_execution_step(execution, size / 64))
        return NULL;
    copy_values((uint8_t *)buffer->data, 0, values, count);
    return buffer->data;
}
