/**
 * @file
 * @brief Up to 64 keys that go through a question together, so that their waits for memory overlap.
 *
 * A set of them is a mask. No entry is touched until something is needed that the codes do not tell.
 */
#ifndef BZD_BUNCH_H
#define BZD_BUNCH_H

#include "questions/asking.h"
#include "questions/distance.h"

enum { BZD_BUNCH_MAX = 64 };

struct bzd_bunch {
    struct bzd_asking *asking;
    const struct bzd_field *coded; /**< each key has this field, with the code of its pair; or NULL */
    uint64_t loaded;
    uint64_t started; /**< keys that were loaded ahead with the bunch before */
    unsigned filled;  /**< pairs; behind those of the bunch come those of the next */
    struct bzd_pair pairs[2 * BZD_BUNCH_MAX];
};

/** Takes some keys of a bunch, at least one; false: it wants no more. */
typedef bool (*bzd_bunch_fn)(void *user, struct bzd_bunch *bunch, uint64_t keys);

/** What distances in a field are taken from. */
struct bzd_gauge {
    const struct bzd_field *field;
    struct bzd_origin origin;
    double point[2];
};

/** Takes the first key out of a set that has one. */
static inline unsigned bzd_bunch_next(uint64_t *keys) {
    unsigned index = (unsigned)__builtin_ctzll(*keys);
    *keys &= *keys - 1;
    return index;
}

/** The set of the first keys, 1 to 64. */
static inline uint64_t bzd_bunch_first(unsigned count) {
    return UINT64_MAX >> (BZD_BUNCH_MAX - count);
}

/** Starts loading entries, and `with_fields` what the fields are in. */
void bzd_bunch_load(struct bzd_bunch *bunch, uint64_t keys, bool with_fields);

/* These three read a field of some keys, and return those that have it. */
uint64_t bzd_bunch_bytes(struct bzd_bunch *bunch, uint64_t keys, const struct bzd_field *field,
                         struct bzd_slice bytes_out[]);
uint64_t bzd_bunch_numbers(struct bzd_bunch *bunch, uint64_t keys, const struct bzd_field *field,
                           uint64_t codes_out[]);
uint64_t bzd_bunch_distances(struct bzd_bunch *bunch, uint64_t keys, const struct bzd_gauge *gauge,
                             double distances_out[]);

/** Those that have a field of any kind. */
uint64_t bzd_bunch_having(struct bzd_bunch *bunch, uint64_t keys, const struct bzd_field *field);

/** NULL: the question has failed. */
const struct bzd_gauge *bzd_gauge_create(struct bzd_asking *asking, const struct bzd_field *field,
                                         blitzdb_bytes from);
/** NaN: the bytes of the field have none. */
double bzd_gauge_distance(const struct bzd_gauge *gauge, struct bzd_slice bytes);

#endif
