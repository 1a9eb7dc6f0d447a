/** Functions of `table`. */
#include <limits.h>
#include <math.h>

#include "scripting/sandbox.h"
#include "scripting/sort.h"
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
 * Moves the elements of the table at index 1 into the order of their sorted keys, one cycle of the
 * permutation at a time. It counts no work, because a script that stopped here would lose an element of a
 * function library's table.
 */
static void permute(lua_State *lua, struct bzs_sort_key *keys, int length) {
    for (int first = 1; first <= length; first++) {
        if (keys[first - 1].position == first)
            continue;
        lua_rawgeti(lua, 1, first);
        for (int to = first, from = 0; from != first; to = from) {
            from = keys[to - 1].position;
            keys[to - 1].position = to;
            if (from != first)
                lua_rawgeti(lua, 1, from);
            lua_rawseti(lua, 1, to);
        }
    }
}

/**
 * Sorts the table at index 1 by way of a C array, if the table holds only numbers or only strings. Returns
 * false for any other table, and if the array would take too much memory. It also returns false if there is a
 * NaN or a negative zero, because their final positions would depend on the sorting algorithm.
 */
static bool sort_in_array(lua_State *lua, size_t length) {
    const size_t bytes = bzs_lua_sort_bytes(length);
    lua_rawgeti(lua, 1, 1);
    const int type = lua_type(lua, -1);
    if ((type != LUA_TNUMBER && type != LUA_TSTRING) || !bzs_lua_can_spare(lua, bytes))
        return false;
    struct bzs_sort_key *keys = lua_newuserdata(lua, bytes);
    for (int i = 0; i < (int)length; i++) {
        if (i % 64 == 0)
            bzs_lua_count_work(lua, 256);
        lua_rawgeti(lua, 1, i + 1);
        if (bzs_lua_sort_pop_key(lua, i + 1, &keys[i]) != type)
            return false;
        if (type == LUA_TNUMBER &&
            (isnan(keys[i].number) || (keys[i].number == 0 && signbit(keys[i].number))))
            return false;
    }
    bzs_lua_sort(lua, keys, length);
    permute(lua, keys, (int)length);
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
    if (lua_isnil(lua, 2) && sort_in_array(lua, length))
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
