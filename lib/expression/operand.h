/**
 * @file
 * @brief The values of expressions: null, numbers, strings and lists, each held in a ::blitzdb_datum.
 *
 * Every number has `real` set. A number may also have its text in `bytes`.
 */
#ifndef BZD_OPERAND_H
#define BZD_OPERAND_H

#include <blitzdb/aggregate.h>
#include <blitzdb/filters.h>

#include "base/bytes.h"

/**
 * The memory for the strings and lists that expressions compute, and a callback that limits their running
 * time.
 */
struct bzd_scratch {
    void *spare; /**< the free memory, aligned to 8 bytes; it may be on the caller's stack */
    size_t spare_size;
    /** Makes `spare` at least `size` bytes large, or returns false. It may be NULL. */
    bool (*refill)(struct bzd_scratch *scratch, size_t size);
    /** Accounts for work on long strings, and returns false to end the evaluation. It may be NULL. */
    bool (*step)(struct bzd_scratch *scratch, size_t steps);
    bool has_failed;
};

/** Returns uninitialized memory, or sets `has_failed` and returns NULL. */
void *bzd_scratch_alloc(struct bzd_scratch *scratch, size_t size);

static inline bool bzd_operand_is_number(const blitzdb_datum *value) {
    return value->kind >= BLITZDB_DATUM_INTEGER && value->kind <= BLITZDB_DATUM_REAL;
}

static inline struct bzd_slice bzd_operand_bytes(const blitzdb_datum *value) {
    return bzd_slice_of(value->bytes.data, value->bytes.size);
}

static inline blitzdb_datum bzd_operand_list(const blitzdb_datum *items, size_t count) {
    return (blitzdb_datum){BLITZDB_DATUM_LIST, (int64_t)count, 0, {items, count * sizeof *items}};
}

/** Returns the truth of a value. Null, 0, the empty string and the empty list are false. */
static inline bool bzd_operand_is_true(const blitzdb_datum *value) {
    return bzd_operand_is_number(value) ? value->real != 0
                                        : value->kind != BLITZDB_DATUM_NONE && value->bytes.size > 0;
}

/** Converts a string to a number in place. Returns false if the value is not a number afterwards. */
bool bzd_operand_to_number(blitzdb_datum *value);

/**
 * Formats the text of a number, unless it already has a text. As in Redis, an integer gets all its digits,
 * and any other number gets 12 significant digits.
 */
void bzd_operand_add_text(blitzdb_datum *value, struct bzd_scratch *scratch);

/** Compares without conversions. Numbers come first, then NaN, strings, lists and null. */
int bzd_operand_compare(const blitzdb_datum *a, const blitzdb_datum *b);

#endif
