/** Functions of `table`. */
#include <limits.h>

#include "scripting/sandbox.h"
#include "scripting/standard/standard.h"

static int table_insert(lua_State *lua) {
    bzs_lua_check_writable(lua, 1);
    int count = lua_gettop(lua);
    size_t length = lua_objlen(lua, 1);
    if (count != 2 && count != 3)
        return luaL_error(lua, "wrong number of arguments to 'insert'");
    luaL_argcheck(lua, length < INT_MAX, 1, "table overflow");
    int place = count == 3 ? luaL_checkint(lua, 2) : (int)length + 1;
    for (int i = (int)length + 1; i > place; i--) {
        if (i % 64 == 0)
            bzs_lua_spend(lua, 256);
        lua_rawgeti(lua, 1, i - 1);
        lua_rawseti(lua, 1, i);
    }
    lua_rawseti(lua, 1, place);
    return 0;
}

/** Compares by its upvalue, or by `<` if that is nil. */
static int compare_counted(lua_State *lua) {
    bzs_lua_spend(lua, 16);
    if (!lua_isnil(lua, lua_upvalueindex(1)))
        return bzs_lua_forward(lua, 2);
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
}

/** Quicksort takes quadratic time for input that is made for it; the hook sees only comparisons in Lua. */
static int table_sort(lua_State *lua) {
    enum { SHORT_MAX = 128 };
    luaL_checktype(lua, 1, LUA_TTABLE);
    size_t length = lua_objlen(lua, 1);
    lua_settop(lua, 2);
    if (!lua_isnil(lua, 2))
        luaL_checktype(lua, 2, LUA_TFUNCTION);
    if (lua_iscfunction(lua, 2) || (lua_isnil(lua, 2) && length > SHORT_MAX))
        lua_pushcclosure(lua, compare_counted, 1);
    bzs_lua_spend(lua, 16 * length);
    bzs_lua_forward(lua, 2);
    return 0;
}

static int table_setn(lua_State *lua) {
    return luaL_error(lua, "'setn' is obsolete");
}

const luaL_Reg bzs_lua_table[] = {
    {"insert", table_insert}, {"sort", table_sort}, {"setn", table_setn}, {NULL, NULL}};
