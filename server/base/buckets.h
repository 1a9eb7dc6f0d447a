/**
 * @file
 * @brief The log-linear buckets that all histograms use.
 *
 * Each value below 2^bits has its own bucket. Above that, each power of two is divided into 2^bits equal
 * buckets. So the relative error of a value is at most 2^-bits, and finding its bucket takes a shift and an
 * addition.
 */
#ifndef BLITZDB_SERVER_BUCKETS_H
#define BLITZDB_SERVER_BUCKETS_H

#include <stddef.h>
#include <stdint.h>

/** The number of buckets that cover the values below 2^value_bits. */
#define BZS_BUCKETS(bits, value_bits) (((value_bits) - (bits) + 1) << (bits))

/** Returns the histogram bucket of a value. A larger value never has a lower bucket. */
static inline size_t bzs_bucket_of(uint64_t value, unsigned bits) {
    if (value < (uint64_t)1 << bits)
        return (size_t)value;
    unsigned shift = 63u - (unsigned)__builtin_clzll(value) - bits;
    return ((size_t)shift << bits) + (size_t)(value >> shift);
}

/** Returns the largest value that belongs to a bucket. */
static inline uint64_t bzs_bucket_end(size_t bucket, unsigned bits) {
    const size_t parts = (size_t)1 << bits;
    if (bucket < parts)
        return bucket;
    size_t shift = bucket / parts - 1;
    return ((uint64_t)(bucket % parts + parts) << shift) + (((uint64_t)1 << shift) - 1);
}

/**
 * Returns the first bucket at which the cumulative count reaches `rank` and is not 0. Returns `size` if there
 * is no such bucket.
 */
static inline size_t bzs_bucket_by_rank(const uint64_t counts[], size_t size, double rank) {
    uint64_t seen = 0;
    for (size_t i = 0; i < size; i++) {
        seen += counts[i];
        if (seen > 0 && (double)seen >= rank)
            return i;
    }
    return size;
}

#endif
