#include "scripting/sort.h"

#include <string.h>

/** The rank of a type is in the two highest bits of an abbreviation. */
enum rank { NUMBER, STRING, OTHER };

/** Comparing this many bytes costs about as much as one Lua instruction. */
enum { BYTES_PER_WORK = 64 };

static uint64_t abbreviate(enum rank rank, uint64_t bits) {
    return (uint64_t)rank << 62 | bits >> 2;
}

static bool is_string(const struct bzs_sort_key *key) {
    return key->abbreviation >> 62 == STRING;
}

/** Maps numbers to integers that have the same order. */
static uint64_t ordered_bits(lua_Number number) {
    const uint64_t sign = UINT64_C(1) << 63;
    uint64_t bits = 0;
    memcpy(&bits, &number, sizeof(bits));
    return (bits & sign) != 0 ? ~bits : bits | sign;
}

int bzs_lua_sort_pop_key(lua_State *lua, int position, struct bzs_sort_key *key_out) {
    const int type = lua_type(lua, -1);
    size_t size = 0;
    if (type == LUA_TSTRING) {
        key_out->text = lua_tolstring(lua, -1, &size);
        key_out->abbreviation = abbreviate(STRING, 0);
    } else {
        key_out->number = type == LUA_TNUMBER ? lua_tonumber(lua, -1) : lua_toboolean(lua, -1);
        key_out->abbreviation =
            abbreviate(type == LUA_TNUMBER ? NUMBER : OTHER, ordered_bits(key_out->number));
    }
    key_out->size = (uint32_t)size;
    key_out->position = position;
    lua_pop(lua, 1);
    return type;
}

/** Returns how many leading bytes all strings have in common. The result is limited, to bound the work. */
static size_t common_prefix_size(const struct bzs_sort_key *keys, size_t count) {
    enum { PREFIX_BYTES_MAX = 64 };
    const char *first = NULL;
    size_t common = PREFIX_BYTES_MAX;
    for (const struct bzs_sort_key *key = keys; key < keys + count && common > 0; key++) {
        if (!is_string(key))
            continue;
        first = first != NULL ? first : key->text;
        size_t size = 0;
        while (size < common && size < key->size && key->text[size] == first[size])
            size++;
        common = size;
    }
    return common;
}

/** Abbreviates each string to the bytes that follow a common prefix, such as "user:". */
static void abbreviate_strings(struct bzs_sort_key *keys, size_t count) {
    const size_t common = common_prefix_size(keys, count);
    for (struct bzs_sort_key *key = keys; key < keys + count; key++) {
        if (!is_string(key))
            continue;
        uint64_t bits = 0;
        for (size_t i = 0; i < sizeof(bits) && common + i < key->size; i++)
            bits |= (uint64_t)(uint8_t)key->text[common + i] << (56 - 8 * i);
        key->abbreviation = abbreviate(STRING, bits);
    }
}

static bool is_text_less(lua_State *lua, const struct bzs_sort_key *a, const struct bzs_sort_key *b) {
    const size_t size = a->size < b->size ? a->size : b->size;
    if (size >= BYTES_PER_WORK)
        bzs_lua_count_work(lua, size / BYTES_PER_WORK);
    const int order = memcmp(a->text, b->text, size);
    return order != 0 ? order < 0 : a->size < b->size;
}

static inline bool is_less(lua_State *lua, const struct bzs_sort_key *a, const struct bzs_sort_key *b) {
    if (a->abbreviation != b->abbreviation)
        return a->abbreviation < b->abbreviation;
    return is_string(a) ? is_text_less(lua, a, b) : a->number < b->number;
}

static void insertion_sort(lua_State *lua, struct bzs_sort_key *keys, size_t count) {
    for (size_t i = 1; i < count; i++) {
        const struct bzs_sort_key key = keys[i];
        struct bzs_sort_key *at = keys + i;
        for (; at > keys && is_less(lua, &key, at - 1); at--)
            *at = at[-1];
        *at = key;
    }
}

/** Sorts the keys. `scratch` has room for half of them. */
static void merge_sort(lua_State *lua, struct bzs_sort_key *keys, size_t count,
                       struct bzs_sort_key *scratch) {
    enum { FEW_MAX = 12 };
    if (count <= FEW_MAX) {
        insertion_sort(lua, keys, count);
        return;
    }
    const size_t half = count / 2;
    merge_sort(lua, keys, half, scratch);
    merge_sort(lua, keys + half, count - half, scratch);
    bzs_lua_count_work(lua, count);
    const struct bzs_sort_key *left = memcpy(scratch, keys, half * sizeof(*keys)), *right = keys + half;
    for (struct bzs_sort_key *out = keys; left < scratch + half; out++)
        *out = right < keys + count && is_less(lua, right, left) ? *right++ : *left++;
}

void bzs_lua_sort(lua_State *lua, struct bzs_sort_key *keys, size_t count) {
    bzs_lua_count_work(lua, 8 * count);
    abbreviate_strings(keys, count);
    merge_sort(lua, keys, count, keys + count);
}
