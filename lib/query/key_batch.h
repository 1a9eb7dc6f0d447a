/**
 * @file
 * @brief A batch of up to 64 keys that go through a query together, so that their cache misses overlap.
 *
 * A subset of a batch is a bit mask. For each key the batch has a *pair* from the index (index/pairs.h),
 * which consists of a sort code and the address of the key's entry. An entry is read only when the code does
 * not have the needed information.
 */
#ifndef BZD_KEY_BATCH_H
#define BZD_KEY_BATCH_H

#include "base/prefetch.h"
#include "query/execution.h"

enum { BZD_KEY_BATCH_MAX = 64 };

struct bzd_key_batch {
    struct bzd_execution *execution;
    /** The field whose sort codes are in `pairs`, or NULL. Every key of the batch has that field. */
    const struct bzd_field *coded;
    uint64_t loaded;
    uint64_t started; /**< the keys that were already prefetched with the previous batch */
    unsigned filled;  /**< the number of pairs, including those of the next batch, which follow */
    const struct bzd_page *roots[BZD_KEY_BATCH_MAX]; /**< the root pages of the collections in `loaded` */
    struct bzd_pair pairs[2 * BZD_KEY_BATCH_MAX];
};

/** Receives a non-empty subset of a batch. It returns false to end the scan. */
typedef bool (*bzd_key_batch_fn)(void *user, struct bzd_key_batch *batch, uint64_t keys);

/** Removes the first key from a non-empty subset, and returns its index. */
static inline unsigned bzd_key_batch_next(uint64_t *keys) {
    unsigned index = (unsigned)__builtin_ctzll(*keys);
    *keys &= *keys - 1;
    return index;
}

/** Returns the subset of the first `count` keys, where `count` is 1 to 64. */
static inline uint64_t bzd_key_batch_first(unsigned count) {
    return UINT64_MAX >> (BZD_KEY_BATCH_MAX - count);
}

/**
 * Prefetches the entry of the pair at `index`, if that pair exists. The prefetch covers a key of typical size
 * and the first `bytes` bytes of the value. The function must be inlined, or the compiler removes it as
 * having no effect.
 */
static inline __attribute__((always_inline)) void bzd_key_batch_prefetch(const struct bzd_key_batch *batch,
                                                                         unsigned index, size_t bytes) {
    enum { NAME_BYTES = 22 };
    if (index < batch->filled) {
        bzd_prefetch_outer(batch->pairs[index].entry);
        bzd_prefetch_outer(batch->pairs[index].entry + NAME_BYTES + bytes);
    }
}

/** Prefetches the entries of `keys`. With `with_fields`, it also prefetches the memory that holds their
 * fields. */
void bzd_key_batch_load(struct bzd_key_batch *batch, uint64_t keys, bool with_fields);

/* These two functions read a field of `keys`, and return the keys that have the field. If a JSON document has
 * several values for the field, they read the first. */
uint64_t bzd_key_batch_bytes(struct bzd_key_batch *batch, uint64_t keys, const struct bzd_field *field,
                             struct bzd_slice bytes_out[]);
uint64_t bzd_key_batch_numbers(struct bzd_key_batch *batch, uint64_t keys, const struct bzd_field *field,
                               uint64_t codes_out[]);

/** Returns those of `keys` that have the field, which may be of any kind. */
uint64_t bzd_key_batch_with_field(struct bzd_key_batch *batch, uint64_t keys, const struct bzd_field *field);

#endif
