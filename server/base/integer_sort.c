#include "base/integer_sort.h"

#include <stdbool.h>
#include <string.h>

enum { BUCKET_BITS = 8, BUCKETS = 1 << BUCKET_BITS, BUCKETED_MIN = 24, BUCKETED_MAX = UINT8_MAX };

/**
 * Compares each number at an index `i` that has `(i & bit) == masked` with the number at `i + distance`, and
 * swaps the two if they are out of order.
 */
static void order_pairs(int64_t numbers[], size_t count, size_t bit, size_t masked, size_t distance) {
    for (size_t i = masked; i + distance < count; i = (((i | bit) + 1) & ~bit) | masked) {
        const int64_t first = numbers[i], second = numbers[i + distance];
        numbers[i] = first < second ? first : second;
        numbers[i + distance] = first < second ? second : first;
    }
}

/** Sorts with Batcher's merge exchange. It is a sorting network, so no branch depends on the numbers. */
static void sort_by_network(int64_t numbers[], size_t count) {
    const size_t top = (size_t)1 << (63 - __builtin_clzll(count | 1));
    for (size_t bit = top; bit > 0; bit /= 2) {
        order_pairs(numbers, count, bit, 0, bit);
        for (size_t higher = top; higher > bit; higher /= 2)
            order_pairs(numbers, count, bit, bit, higher - bit);
    }
}

/**
 * Distributes at most BUCKETED_MAX numbers over buckets of equal width, and finishes with an insertion sort.
 * Returns false, and changes nothing, if so many numbers share buckets that this would be slow.
 */
static bool sort_by_buckets(int64_t numbers[], size_t count) {
    int64_t min = numbers[0], max = min, bucketed[BUCKETED_MAX];
    for (size_t i = 1; i < count; i++) {
        min = numbers[i] < min ? numbers[i] : min;
        max = numbers[i] > max ? numbers[i] : max;
    }
    const int shift = 64 - BUCKET_BITS - __builtin_clzll(((uint64_t)max - (uint64_t)min) | (BUCKETS - 1));
    uint8_t ends[BUCKETS] = {0};
    size_t pairs = 0; /* the pairs of numbers that share a bucket */
    for (size_t i = 0; i < count; i++)
        pairs += ends[((uint64_t)numbers[i] - (uint64_t)min) >> shift]++;
    if (pairs > 2 * count)
        return false;
    for (unsigned i = 0, end = 0; i < BUCKETS; i++)
        ends[i] = (uint8_t)(end += ends[i]);
    for (size_t i = 0; i < count; i++)
        bucketed[--ends[((uint64_t)numbers[i] - (uint64_t)min) >> shift]] = numbers[i];
    for (size_t i = 0; i < count; i++) {
        size_t at = i;
        for (; at > 0 && numbers[at - 1] > bucketed[i]; at--)
            numbers[at] = numbers[at - 1];
        numbers[at] = bucketed[i];
    }
    return true;
}

void bzs_sort_integers(int64_t numbers[], size_t count) {
    if (count < BUCKETED_MIN || count > BUCKETED_MAX || !sort_by_buckets(numbers, count))
        sort_by_network(numbers, count);
}
