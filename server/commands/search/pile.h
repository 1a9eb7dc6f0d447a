/**
 * @file
 * @brief A pile: memory that is taken piece by piece and given back at once. All zeros is an empty one.
 */
#ifndef BLITZDB_SERVER_PILE_H
#define BLITZDB_SERVER_PILE_H

#include "base/slice.h"

/** The pieces of one command. */
struct bzs_pile {
    struct bzs_pile_piece *top;
};

/** An array of zeros, aligned for anything; NULL: no memory. */
void *bzs_pile_take(struct bzs_pile *pile, size_t count, size_t item_size);

/** A copy with a zero behind it; NULL: no memory. */
char *bzs_pile_copy(struct bzs_pile *pile, struct bzs_slice text);

/** Gives everything back. */
void bzs_pile_deinit(struct bzs_pile *pile);

#endif
