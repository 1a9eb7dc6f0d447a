/**
 * @file
 * @brief Sorts Lua values in a C array, for table.sort() and for the keys of encoded tables.
 *
 * Numbers come first, then strings in the order of their bytes, then `false`, and then all other values.
 */
#ifndef BLITZDB_SERVER_SCRIPTING_SORT_H
#define BLITZDB_SERVER_SCRIPTING_SORT_H

#include "scripting/state.h"

/** The sort key of one value. The caller must keep a string alive as long as it uses the key. */
struct bzs_sort_key {
    /** The rank of the value's type and the value's leading bits, which decide most comparisons. */
    uint64_t abbreviation;
    union {
        lua_Number number;
        const char *text;
    };
    uint32_t size; /**< The size of `text`. A Lua string is smaller than 2 GiB. */
    int position;  /**< Where the caller keeps the value. The sort does not read this field. */
};

/** Returns the size of an array for `count` keys, including the scratch space of bzs_lua_sort(). */
static inline size_t bzs_lua_sort_bytes(size_t count) {
    return (count + count / 2) * sizeof(struct bzs_sort_key);
}

/** Pops a value, makes its sort key, and returns its Lua type. */
int bzs_lua_sort_pop_key(lua_State *lua, int position, struct bzs_sort_key *key_out);

/** Sorts keys, of which none may be NaN. It raises an error if the script has to stop. */
void bzs_lua_sort(lua_State *lua, struct bzs_sort_key *keys, size_t count);

#endif
