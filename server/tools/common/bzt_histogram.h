/**
 * @file
 * @brief A histogram of the latencies that a tool measures.
 *
 * Every power of two has 64 buckets (buckets.h), so that a percentile is at most 1.6 % above the true value,
 * whatever the range. Minimum, maximum and mean are exact. Adding a value takes a few instructions and never
 * allocates. A histogram belongs to one thread; merge it when that thread is done.
 */
#ifndef BLITZDB_TOOLS_HISTOGRAM_H
#define BLITZDB_TOOLS_HISTOGRAM_H

#include <stddef.h>
#include <stdint.h>

#include "base/buckets.h"

enum {
    BZT_HISTOGRAM_STEP_BITS = 6,
    BZT_HISTOGRAM_BUCKETS = BZS_BUCKETS(BZT_HISTOGRAM_STEP_BITS, 64),
};

/** A zeroed histogram is empty. */
struct bzt_histogram {
    uint64_t count, sum;
    uint64_t smallest, largest; /**< undefined while `count` is 0 */
    uint64_t buckets[BZT_HISTOGRAM_BUCKETS];
};

/** Returns the largest value that belongs to a bucket. */
static inline uint64_t bzt_histogram_bucket_end(size_t bucket) {
    return bzs_bucket_end(bucket, BZT_HISTOGRAM_STEP_BITS);
}

static inline void bzt_histogram_add(struct bzt_histogram *histogram, uint64_t value) {
    histogram->buckets[bzs_bucket_of(value, BZT_HISTOGRAM_STEP_BITS)]++;
    if (histogram->count == 0 || value < histogram->smallest)
        histogram->smallest = value;
    if (histogram->count == 0 || value > histogram->largest)
        histogram->largest = value;
    histogram->count++;
    histogram->sum += value;
}

/** Adds everything in `from` to `into`. */
void bzt_histogram_merge(struct bzt_histogram *into, const struct bzt_histogram *from);

/**
 * Returns the smallest value that is at least as large as `share` (0 to 1) of all values. The result is
 * rounded up to the end of its bucket, but never exceeds the largest value. It is 0 for an empty histogram.
 */
uint64_t bzt_histogram_percentile(const struct bzt_histogram *histogram, double share);

/** Returns the mean of the values, or 0 for an empty histogram. */
double bzt_histogram_mean(const struct bzt_histogram *histogram);

#endif
