/**
 * @file
 * @brief The table `redis`, and the functions of Lua's own library that are not LuaJIT's here.
 *
 * A function is replaced where LuaJIT's answers otherwise than that of Lua 5.1, could write to a view
 * (sandbox.h), or could run for long without an instruction that the hook counts. Its first upvalue is the
 * function that it replaces. Source: Lua 5.1 Reference Manual, chapter 5.
 */
#ifndef BLITZDB_SERVER_STANDARD_H
#define BLITZDB_SERVER_STANDARD_H

#include "scripting/state.h"

/** Each ends with a row without name. */
extern const luaL_Reg bzs_lua_base[], bzs_lua_coroutine[], bzs_lua_table[], bzs_lua_math[], bzs_lua_string[];

/** Pushes the table `redis`. */
int bzs_lua_open_redis(lua_State *lua);

/** Pushes the table `os`, which has nothing but `clock`. */
int bzs_lua_open_os(lua_State *lua);

/** Leaves the call to the function that was replaced, with the first `count` arguments, for one result. */
static inline int bzs_lua_forward(lua_State *lua, int count) {
    lua_settop(lua, count);
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_insert(lua, 1);
    lua_call(lua, count, 1);
    return 1;
}

#endif
