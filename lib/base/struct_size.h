/**
 * @file
 * @brief How public structures grow: the caller says in `struct_size` which fields its header had.
 *
 * A newer library copies that many bytes and takes the fields behind them as zero, which means default.
 */
#ifndef BZD_STRUCT_SIZE_H
#define BZD_STRUCT_SIZE_H

#include <stdbool.h>
#include <stddef.h>

/** False of a structure that was not initialised, or of a newer header, whose fields would be ignored. */
static inline bool bzd_struct_size_is_known(size_t given, size_t ours) {
    return given >= sizeof given && given <= ours;
}

/**
 * Copies the caller's structure `given`, whose first member is its size, over the defaults in `ours`. `given`
 * may be NULL. Returns false, and copies nothing, if its size is not known.
 */
bool bzd_struct_copy(void *ours, const void *given, size_t our_size);

/**
 * Returns true if a caller's structure has the member that ends at offset `end`. This also works for a
 * structure that is refused because its size is zero or comes from a newer header. If the size is implausibly
 * large, the members are taken to be uninitialized too.
 */
static inline bool bzd_struct_has(size_t given, size_t end) {
    const size_t largest = 4096;
    return given == 0 || (given >= end && given <= largest);
}

#endif
