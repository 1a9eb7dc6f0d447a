#include "commands/long.h"

#include <blitzdb/eviction.h>

#include "catalog/key_search.h"

/*
 * The numbers of bytes that cost about as much as one element: in arguments that are parsed, in a stored
 * string, and in the names of members, which are only hashed, compared and copied.
 */
enum { ARGUMENT_BYTES = 16, STRING_BYTES = 64, NAME_BYTES = 256 };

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

uint64_t bzs_long_key_weight(const struct bzs_call *call, struct bzs_slice key) {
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
            elements += bzs_long_key_weight(call, call->argv[key]);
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

static bool has_long_arguments(const struct bzs_call *call, size_t bytes_per_element) {
    if (call->argc >= BZS_LONG_ELEMENTS)
        return true;
    size_t size = 0;
    for (size_t i = 1; i < call->argc; i++)
        size += call->argv[i].size;
    return size >= bytes_per_element * BZS_LONG_ELEMENTS;
}

bool bzs_long_arguments(const struct bzs_call *call) {
    return has_long_arguments(call, ARGUMENT_BYTES);
}

bool bzs_long_names(const struct bzs_call *call) {
    return has_long_arguments(call, NAME_BYTES);
}
