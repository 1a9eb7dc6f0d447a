/**
 * @file
 * @brief Goes through the trees, and hands on each key that passes a filter once.
 */
#ifndef BZD_WALK_H
#define BZD_WALK_H

#include "questions/plan.h"
#include "questions/slots.h"

/** Zeroed but for the first four. */
struct bzd_walk {
    struct bzd_asking *asking;
    const struct bzd_plan *root;
    bzd_bunch_fn take;
    void *user;
    uint64_t looked_at;
    const struct bzd_field *order;
    struct bzd_slots *seen;
    bool falls;
    bool is_short;     /**< it will probably end after a few keys */
    bool is_at_absent; /**< the keys that have the field of the order are through */
};

/** In the cheapest way. If that is through all keys, then with the codes of `useful`, which may be NULL. */
void bzd_walk(struct bzd_walk *walk, const struct bzd_field *useful);

/** Whether bzd_walk_in_order() can go by a field, and will probably have so many keys sooner. */
bool bzd_walk_has_order(const struct bzd_walk *walk, const struct bzd_field *field, uint64_t wanted);
/** By the codes of a field, and then the keys without it. */
void bzd_walk_in_order(struct bzd_walk *walk, const struct bzd_field *field, bool falls);

#endif
