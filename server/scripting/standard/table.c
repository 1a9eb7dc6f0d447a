/** Functions of `table`. */
#include <limits.h>
#include <math.h>

#include "scripting/sandbox.h"
#include "scripting/standard/standard.h"

static int table_insert(lua_State *lua) {
    bzs_lua_check_writable(lua, 1);
    int count = lua_gettop(lua);
    size_t length = lua_objlen(lua, 1);
    if (count != 2 && count != 3)
        return luaL_error(lua, "wrong number of arguments to 'insert'");
    luaL_argcheck(lua, length < INT_MAX, 1, "table overflow");
    int position = count == 3 ? bzs_lua_check_int(lua, 2) : (int)length + 1;
    for (int i = (int)length + 1; i > position; i--) {
        if (i % 64 == 0)
            bzs_lua_count_work(lua, 256);
        lua_rawgeti(lua, 1, i - 1);
        lua_rawseti(lua, 1, i);
    }
    lua_rawseti(lua, 1, position);
    return 0;
}

static int table_remove(lua_State *lua) {
    luaL_checktype(lua, 1, LUA_TTABLE);
    int length = (int)lua_objlen(lua, 1), position = bzs_lua_opt_int(lua, 2, length);
    if (position < 1 || position > length)
        return 0;
    lua_rawgeti(lua, 1, position);
    for (int i = position; i < length; i++) {
        if (i % 64 == 0)
            bzs_lua_count_work(lua, 256);
        lua_rawgeti(lua, 1, i + 1);
        lua_rawseti(lua, 1, i);
    }
    lua_pushnil(lua);
    lua_rawseti(lua, 1, length);
    return 1;
}

/**
 * Implements table.concat(). It checks the arguments and the elements, and then calls LuaJIT's own function,
 * which needs less memory for joining them than a copy here would.
 */
static int table_concat(lua_State *lua) {
    (void)luaL_optstring(lua, 2, "");
    luaL_checktype(lua, 1, LUA_TTABLE);
    int first = bzs_lua_opt_int(lua, 3, 1), last = bzs_lua_opt_int(lua, 4, (int)lua_objlen(lua, 1));
    lua_settop(lua, 2);
    for (int64_t i = first; i <= last; i++) {
        if (i % 64 == 0)
            bzs_lua_count_work(lua, 256);
        lua_rawgeti(lua, 1, (int)i);
        if (!lua_isstring(lua, -1))
            return luaL_error(lua, "invalid value (%s) at index %d in table for 'concat'",
                              luaL_typename(lua, -1), (int)i);
        lua_pop(lua, 1);
    }
    lua_pushinteger(lua, first);
    lua_pushinteger(lua, last);
    return bzs_lua_forward(lua, 4);
}

/** Compares with the function in its upvalue, or with `<` if that is nil, and counts the work. */
static int compare_counted(lua_State *lua) {
    bzs_lua_count_work(lua, 16);
    if (!lua_isnil(lua, lua_upvalueindex(1)))
        return bzs_lua_forward(lua, 2);
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
}

/**
 * Merge-sorts the `count` numbers in `from`, and uses `to` as scratch space of the same size. Returns
 * whichever of the two arrays holds the result.
 */
static lua_Number *merge_sort(lua_State *lua, lua_Number *from, lua_Number *to, size_t count) {
    for (size_t width = 1; width < count; width *= 2) {
        bzs_lua_count_work(lua, count);
        for (size_t out = 0; out < count;) {
            const size_t middle = out + width < count ? out + width : count;
            const size_t end = middle + width < count ? middle + width : count;
            for (size_t left = out, right = middle; out < end; out++)
                to[out] = right == end || (left < middle && from[left] <= from[right]) ? from[left++]
                                                                                       : from[right++];
        }
        lua_Number *merged = to;
        to = from;
        from = merged;
    }
    return from;
}

/**
 * Sorts the table at index 1 by way of a C array, if the table holds only numbers. Returns false for any
 * other table and for a very long one. It also returns false if there is a NaN or a negative zero, because
 * their final positions would depend on the sorting algorithm.
 */
static bool sort_numbers(lua_State *lua, size_t length) {
    enum { LENGTH_MAX = 32768 }; /* This limits the extra memory, and the time between two ticks. */
    lua_rawgeti(lua, 1, 1);
    if (length > LENGTH_MAX || lua_type(lua, -1) != LUA_TNUMBER)
        return false;
    lua_Number *numbers = lua_newuserdata(lua, 2 * length * sizeof(*numbers));
    bzs_lua_count_work(lua, 4 * length);
    for (size_t i = 0; i < length; i++) {
        lua_rawgeti(lua, 1, (int)i + 1);
        numbers[i] = lua_type(lua, -1) == LUA_TNUMBER ? lua_tonumber(lua, -1) : (lua_Number)NAN;
        if (isnan(numbers[i]) || (numbers[i] == 0 && signbit(numbers[i])))
            return false;
        lua_pop(lua, 1);
    }
    const lua_Number *sorted = merge_sort(lua, numbers, numbers + length, length);
    for (size_t i = 0; i < length; i++) {
        lua_pushnumber(lua, sorted[i]);
        lua_rawseti(lua, 1, (int)i + 1);
    }
    return true;
}

/**
 * Implements table.sort(). Quicksort takes quadratic time on crafted input, so a sort must be stoppable. The
 * count hook runs only in comparison functions that are written in Lua. Other comparisons are therefore
 * wrapped in compare_counted().
 */
static int table_sort(lua_State *lua) {
    enum { SHORT_MAX = 128 };
    luaL_checktype(lua, 1, LUA_TTABLE);
    size_t length = lua_objlen(lua, 1);
    lua_settop(lua, 2);
    if (lua_isnil(lua, 2) && sort_numbers(lua, length))
        return 0;
    lua_settop(lua, 2);
    if (!lua_isnil(lua, 2))
        luaL_checktype(lua, 2, LUA_TFUNCTION);
    if (lua_iscfunction(lua, 2) || (lua_isnil(lua, 2) && length > SHORT_MAX))
        lua_pushcclosure(lua, compare_counted, 1);
    bzs_lua_count_work(lua, 16 * length);
    bzs_lua_forward(lua, 2);
    return 0;
}

static int table_setn(lua_State *lua) {
    return luaL_error(lua, "'setn' is obsolete");
}

const luaL_Reg bzs_lua_table[] = {{"insert", table_insert}, {"remove", table_remove},
                                  {"concat", table_concat}, {"sort", table_sort},
                                  {"setn", table_setn},     {NULL, NULL}};
