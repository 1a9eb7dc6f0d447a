/**
 * @file
 * @brief The `redis` table, and our replacements for functions of Lua's standard library.
 *
 * A function is replaced if LuaJIT's version behaves differently from Lua 5.1, could write to a read-only
 * proxy (sandbox.h), or could run for long without executing a Lua instruction, so that the count hook could
 * not stop it. The first upvalue of a replacement is the original function. Source: Lua 5.1 Reference Manual,
 * chapter 5.
 */
#ifndef BLITZDB_SERVER_STANDARD_H
#define BLITZDB_SERVER_STANDARD_H

#include "scripting/state.h"

/** Each table ends with a row whose name is NULL. */
extern const luaL_Reg bzs_lua_base[], bzs_lua_coroutine[], bzs_lua_table[], bzs_lua_math[], bzs_lua_string[];

/** Pushes the table `redis`. */
int bzs_lua_open_redis(lua_State *lua);

/** Pushes the table `os`, which has only `clock`. */
int bzs_lua_open_os(lua_State *lua);

/** Calls the original function with the first `count` arguments, and returns its one result. */
static inline int bzs_lua_forward(lua_State *lua, int count) {
    lua_settop(lua, count);
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_insert(lua, 1);
    lua_call(lua, count, 1);
    return 1;
}

#endif
