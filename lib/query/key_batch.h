/**
 * @file
 * @brief Up to 64 keys that go through a query together, so that their waits for memory overlap.
 *
 * A set of them is a mask. No entry is touched until something is needed that the codes do not tell.
 */
#ifndef BZD_KEY_BATCH_H
#define BZD_KEY_BATCH_H

#include "query/execution.h"

enum { BZD_KEY_BATCH_MAX = 64 };

struct bzd_key_batch {
    struct bzd_execution *execution;
    const struct bzd_field *coded; /**< each key has this field, with the code of its pair; or NULL */
    uint64_t loaded;
    uint64_t started; /**< keys that were loaded ahead with the bunch before */
    unsigned filled;  /**< pairs; behind those of the bunch come those of the next */
    const struct bzd_page *roots[BZD_KEY_BATCH_MAX]; /**< of the hashes that are `loaded` */
    struct bzd_pair pairs[2 * BZD_KEY_BATCH_MAX];
};

/** Takes some keys of a bunch, at least one; false: it wants no more. */
typedef bool (*bzd_key_batch_fn)(void *user, struct bzd_key_batch *batch, uint64_t keys);

/** Takes the first key out of a set that has one. */
static inline unsigned bzd_key_batch_next(uint64_t *keys) {
    unsigned index = (unsigned)__builtin_ctzll(*keys);
    *keys &= *keys - 1;
    return index;
}

/** The set of the first keys, 1 to 64. */
static inline uint64_t bzd_key_batch_first(unsigned count) {
    return UINT64_MAX >> (BZD_KEY_BATCH_MAX - count);
}

/** Starts loading the entry of a pair, if there are so many: a usual key, and some bytes of its value.
 * Inline, or the compiler finds that it has no effect. */
static inline __attribute__((always_inline)) void bzd_key_batch_prefetch(const struct bzd_key_batch *batch,
                                                                         unsigned index, size_t bytes) {
    enum { NAME_BYTES = 22 };
    if (index < batch->filled) {
        bzd_prefetch_outer(batch->pairs[index].entry);
        bzd_prefetch_outer(batch->pairs[index].entry + NAME_BYTES + bytes);
    }
}

/** Starts loading entries, and `with_fields` what the fields are in. */
void bzd_key_batch_load(struct bzd_key_batch *batch, uint64_t keys, bool with_fields);

/* These two read a field of some keys, and return those that have it. */
uint64_t bzd_key_batch_bytes(struct bzd_key_batch *batch, uint64_t keys, const struct bzd_field *field,
                             struct bzd_slice bytes_out[]);
uint64_t bzd_key_batch_numbers(struct bzd_key_batch *batch, uint64_t keys, const struct bzd_field *field,
                               uint64_t codes_out[]);

/** Those that have a field of any kind. */
uint64_t bzd_key_batch_having(struct bzd_key_batch *batch, uint64_t keys, const struct bzd_field *field);

#endif
