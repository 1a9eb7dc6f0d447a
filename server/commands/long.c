#include "commands/long.h"

#include <blitzdb/eviction.h>

#include "catalog/key_search.h"
#include "commands/data.h"

/* The numbers of bytes that cost about as much as one element: in arguments, and in a stored string. */
enum { ARGUMENT_BYTES = 16, STRING_BYTES = 64 };

static int64_t length_of(const struct bzs_call *call, struct bzs_slice key) {
    uint64_t length = 0;
    size_t size = 0;
    blitzdb_status status =
        blitzdb_collection_length(call->db, key.data, key.size, BLITZDB_TYPE_NONE, &length);
    if (status == BLITZDB_WRONG_TYPE &&
        blitzdb_get(call->db, key.data, key.size, NULL, 0, &size) == BLITZDB_BUFFER_TOO_SMALL)
        return (int64_t)(size / STRING_BYTES);
    return status == BLITZDB_OK ? (int64_t)length : 0;
}

bool bzs_long_length(const struct bzs_call *call) {
    return length_of(call, call->argv[1]) >= BZS_LONG_ELEMENTS;
}

bool bzs_long_memory(const struct bzs_call *call) {
    enum { LONG_BYTES = 256 << 10 };
    const struct bzs_slice key = call->argv[1];
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    return blitzdb_inspect(call->db, key.data, key.size, &info) == BLITZDB_OK &&
           info.memory_bytes >= LONG_BYTES;
}

uint64_t bzs_long_weight(const struct bzs_call *call, struct bzs_slice key, uint64_t count) {
    if (count < BZS_WEIGHED_ELEMENTS || count >= BZS_LONG_ELEMENTS)
        return count;
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    if (blitzdb_inspect(call->db, key.data, key.size, &info) != BLITZDB_OK || info.value_size == 0)
        return count;
    const uint64_t weight = info.memory_bytes / info.value_size * count / BZS_WEIGHT_BYTES;
    return weight > count ? weight : count;
}

static uint64_t weight_of(const struct bzs_call *call, struct bzs_slice key) {
    return bzs_long_weight(call, key, (uint64_t)length_of(call, key));
}

bool bzs_long_keys(const struct bzs_call *call) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = bzs_keys_find(call->command, call->argv, call->argc, ranges);
    uint64_t elements = 0;
    for (size_t i = 0; i < count; i++) {
        if ((ranges[i].flags & BZS_OW) != 0)
            continue;
        for (size_t key = ranges[i].first; key <= ranges[i].last && elements < BZS_LONG_ELEMENTS;
             key += ranges[i].step)
            elements += weight_of(call, call->argv[key]);
    }
    return elements >= BZS_LONG_ELEMENTS;
}

bool bzs_long_listing(const struct bzs_call *call) {
    return bzs_long_keys(call) && bzs_long_memory(call);
}

bool bzs_long_range(const struct bzs_call *call, struct bzs_slice key, uint64_t count) {
    /* bzs_long_memory() checks argument 1, which is `key` in every command that only reads. */
    return bzs_long_weight(call, key, count) >= BZS_LONG_ELEMENTS &&
           ((call->command->flags & BZS_WRITE) != 0 || bzs_long_memory(call));
}

/**
 * Returns true if looking up the members of one source key in all source keys is enough work to offload. That
 * key is the smallest source if `uses_smallest` is true, and otherwise the first.
 */
static bool has_many_lookups(const struct bzs_call *call, bool uses_smallest) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = bzs_keys_find(call->command, call->argv, call->argc, ranges);
    if (count == 0 || (ranges[count - 1].flags & BZS_OW) != 0)
        return false;
    const struct bzs_key_range *sources = &ranges[count - 1];
    const size_t source_count = sources->last - sources->first + 1;
    for (size_t key = sources->first; key <= (uses_smallest ? sources->last : sources->first); key++)
        if (weight_of(call, call->argv[key]) * source_count < BZS_LONG_ELEMENTS)
            return false;
    /* If the smallest source has passed the test above, the sum of all sources passes this one. */
    return uses_smallest || bzs_long_keys(call);
}

bool bzs_long_intersection(const struct bzs_call *call) {
    return has_many_lookups(call, true);
}

/** Random members of the first source of an intersection, which are looked up in the other sources. */
struct sample {
    int64_t size; /**< the maximum number of members to draw */
    blitzdb *const *sources;
    size_t source_count;
    unsigned common; /**< the number of members that all sources have */
};

/* A sample needs SAMPLE_COMMON members that all sources have, so that one lucky draw does not decide. */
enum { SAMPLE_SIZE_MAX = 128, SAMPLE_COMMON = 3, SAMPLE_SOURCES_MAX = 16 };

static int note_presence(void *is_present, const blitzdb_element *member) {
    *(bool *)is_present = member != NULL;
    return 0;
}

static int look_up_sampled(void *user, const blitzdb_element *member) {
    struct sample *sample = user;
    bool is_present = true;
    for (size_t i = 1; i < sample->source_count && is_present; i++)
        if (blitzdb_collection_find(sample->sources[i], NULL, 0, BLITZDB_TYPE_NONE, 1, member, note_presence,
                                    &is_present) != BLITZDB_OK)
            return 1;
    sample->common += is_present;
    return sample->common == SAMPLE_COMMON;
}

static blitzdb_status draw_sample(void *user, size_t count, blitzdb *const sources[], blitzdb *result) {
    struct sample *sample = user;
    (void)result;
    sample->sources = sources;
    sample->source_count = count;
    return blitzdb_collection_sample(sources[0], NULL, 0, BLITZDB_TYPE_NONE, -sample->size, look_up_sampled,
                                     sample, NULL);
}

/**
 * Returns true if an intersection is likely to reach its limit within ::BZS_LONG_ELEMENTS lookups. A random
 * sample can predict this, because blitzdb_combine() visits the members of the smallest source in a scattered
 * order. The sample is drawn from the first source. That errs on the safe side, because the share of common
 * members is highest in the smallest source.
 */
static bool reaches_limit_early(const struct bzs_call *call, size_t count, int64_t limit) {
    const int64_t tries_per_common = BZS_LONG_ELEMENTS / (int64_t)count / limit;
    struct sample sample = {.size = tries_per_common < SAMPLE_SIZE_MAX ? tries_per_common : SAMPLE_SIZE_MAX};
    blitzdb_key sources[SAMPLE_SOURCES_MAX];
    if (count > SAMPLE_SOURCES_MAX || sample.size < SAMPLE_COMMON)
        return false;
    for (size_t i = 0; i < count; i++)
        sources[i] = bzs_data_key(call, 2 + i);
    return blitzdb_derive(call->db, count, sources, NULL, draw_sample, &sample, NULL) == BLITZDB_OK &&
           sample.common == SAMPLE_COMMON;
}

bool bzs_long_intersection_count(const struct bzs_call *call) {
    int64_t count = 0, limit = 0;
    const bool has_limit = bzs_parse_integer(call->argv[1], &count) && count > 0 &&
                           count == (int64_t)call->argc - 4 &&
                           bzs_parse_integer(call->argv[call->argc - 1], &limit) && limit > 0;
    return bzs_long_intersection(call) && !(has_limit && reaches_limit_early(call, (size_t)count, limit));
}

bool bzs_long_difference(const struct bzs_call *call) {
    return has_many_lookups(call, false);
}

/** Converts a rank, which may be negative, into an index from 0 to `length`. */
static int64_t index_of(int64_t rank, int64_t length) {
    if (rank < 0)
        return rank < -length ? 0 : rank + length;
    return rank < length ? rank : length;
}

bool bzs_long_ranks(const struct bzs_call *call) {
    int64_t first, last;
    if (!bzs_parse_integer(call->argv[2], &first) || !bzs_parse_integer(call->argv[3], &last))
        return false;
    if ((first < 0) == (last < 0) && last - first < BZS_WEIGHED_LIMIT)
        return false;
    int64_t length = length_of(call, call->argv[1]);
    int64_t count = index_of(last, length) - index_of(first, length);
    return count > 0 && bzs_long_range(call, call->argv[1], (uint64_t)count);
}

bool bzs_long_limit_on_keys(const struct bzs_call *call, uint64_t limit) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    if (bzs_keys_find(call->command, call->argv, call->argc, ranges) == 0)
        return false;
    for (size_t key = ranges[0].first; key <= ranges[0].last; key += ranges[0].step)
        if (bzs_long_limit(call, call->argv[key], limit))
            return true;
    return false;
}

bool bzs_long_count(const struct bzs_call *call) {
    size_t index = call->argc > 4 && bzs_arg_is(call->argv[call->argc - 2], "count") ? call->argc - 1 : 2;
    int64_t count;
    if (call->argc <= 2 || !bzs_parse_integer(call->argv[index], &count))
        return false;
    const uint64_t limit = count < 0 ? -(uint64_t)count : (uint64_t)count;
    return limit >= BZS_WEIGHED_LIMIT && bzs_long_limit_on_keys(call, limit) &&
           (count < 0 || bzs_long_keys(call));
}

bool bzs_long_arguments(const struct bzs_call *call) {
    if (call->argc >= BZS_LONG_ELEMENTS)
        return true;
    size_t size = 0;
    for (size_t i = 1; i < call->argc; i++)
        size += call->argv[i].size;
    return size / ARGUMENT_BYTES >= BZS_LONG_ELEMENTS;
}
