#include "commands/long.h"

#include "catalog/key_search.h"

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

bool bzs_long_keys(const struct bzs_call *call) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = bzs_keys_find(call->command, call->argv, call->argc, ranges);
    int64_t elements = 0;
    for (size_t i = 0; i < count; i++) {
        if ((ranges[i].flags & BZS_OW) != 0)
            continue;
        for (size_t key = ranges[i].first; key <= ranges[i].last && elements < BZS_LONG_ELEMENTS;
             key += ranges[i].step)
            elements += length_of(call, call->argv[key]);
    }
    return elements >= BZS_LONG_ELEMENTS;
}

/** Returns true if it is long to look up the members of the first or the smallest source in all sources. */
static bool has_many_lookups(const struct bzs_call *call, bool uses_smallest) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = bzs_keys_find(call->command, call->argv, call->argc, ranges);
    if (count == 0 || (ranges[count - 1].flags & BZS_OW) != 0)
        return false;
    const struct bzs_key_range *sources = &ranges[count - 1];
    const int64_t source_count = (int64_t)(sources->last - sources->first) + 1;
    for (size_t key = sources->first; key <= (uses_smallest ? sources->last : sources->first); key++)
        if (length_of(call, call->argv[key]) * source_count < BZS_LONG_ELEMENTS)
            return false;
    return bzs_long_keys(call);
}

bool bzs_long_intersection(const struct bzs_call *call) {
    return has_many_lookups(call, true);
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
    if ((first < 0) == (last < 0) && last - first < BZS_LONG_ELEMENTS)
        return false;
    int64_t length = length_of(call, call->argv[1]);
    return index_of(last, length) - index_of(first, length) >= BZS_LONG_ELEMENTS;
}

bool bzs_long_count(const struct bzs_call *call) {
    size_t index = call->argc > 4 && bzs_arg_is(call->argv[call->argc - 2], "count") ? call->argc - 1 : 2;
    int64_t count;
    return call->argc > 2 && bzs_parse_integer(call->argv[index], &count) &&
           (count <= -BZS_LONG_ELEMENTS || (count >= BZS_LONG_ELEMENTS && bzs_long_keys(call)));
}

bool bzs_long_arguments(const struct bzs_call *call) {
    if (call->argc >= BZS_LONG_ELEMENTS)
        return true;
    size_t size = 0;
    for (size_t i = 1; i < call->argc; i++)
        size += call->argv[i].size;
    return size / ARGUMENT_BYTES >= BZS_LONG_ELEMENTS;
}
