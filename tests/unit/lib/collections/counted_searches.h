/**
 * @file
 * @brief Counts the searches in ordered trees. The test has to be linked with `--wrap=bzd_place_at_bound`.
 */
#ifndef BLITZDB_TESTS_COUNTED_SEARCHES_H
#define BLITZDB_TESTS_COUNTED_SEARCHES_H

#include "pages/place.h"

static unsigned searches;

bool real_search(struct bzd_place *place, const struct bzd_tree *tree,
                 const struct bzd_bound *bound) __asm__("__real_bzd_place_at_bound");
bool counted_search(struct bzd_place *place, const struct bzd_tree *tree,
                    const struct bzd_bound *bound) __asm__("__wrap_bzd_place_at_bound");

bool counted_search(struct bzd_place *place, const struct bzd_tree *tree, const struct bzd_bound *bound) {
    searches++;
    return real_search(place, tree, bound);
}

#endif
