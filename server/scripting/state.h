/**
 * @file
 * @brief An interpreter of Lua, as the C functions see it that scripts call.
 *
 * Every call of Lua that allocates or runs Lua may raise an error, which unwinds the C stack: across such a
 * call hold no lock, and no memory but Lua's own (lua_newuserdata()). Nothing has a finalizer. An interpreter
 * serves one script after the other, on any thread, one at a time.
 */
#ifndef BLITZDB_SERVER_STATE_H
#define BLITZDB_SERVER_STATE_H

#include <stdint.h>

#include <lauxlib.h>
#include <lua.h>

#include "base/slice.h"

/** Most values that a C function may have on its stack. */
enum { BZS_LUA_VALUES_MAX = 8000 };

/**
 * Says that C has done as much work as so many instructions of Lua. Raises if the script has to stop, or has
 * used up its share of the C stack: for every loop and recursion whose length a script chooses.
 */
void bzs_lua_count_work(lua_State *lua, size_t work);

/** A number that is new for each script: what a library lets a script set ends when it changes. */
uint64_t bzs_lua_run_number(lua_State *lua);

/** Stops what runs with this error reply, a constant text, if it still runs after so much processor time; 0:
 * never. */
void bzs_lua_limit_time(lua_State *lua, int64_t limit_ms, const char *error);

/** Argument `index`, which has to be a string or a number. */
static inline struct bzs_slice bzs_lua_check_text(lua_State *lua, int index) {
    struct bzs_slice text;
    text.data = luaL_checklstring(lua, index, &text.size);
    return text;
}

/** A number without its fraction; INT64_MIN if there is no such integer, as processors of Intel have it. */
static inline int64_t bzs_lua_truncate(lua_Number number) {
    return number >= -0x1p63 && number < 0x1p63 ? (int64_t)number : INT64_MIN;
}

/*
 * These functions read an integer argument as Redis does on x86-64: the number is truncated to 64 bits, and
 * an int is the low 32 bits of that. What luaL_checkinteger() returns for a large number depends on the
 * processor and on the version of LuaJIT. The `opt` functions return `absent` for nil or a missing argument.
 */

static inline int64_t bzs_lua_check_int64(lua_State *lua, int index) {
    return bzs_lua_truncate(luaL_checknumber(lua, index));
}

static inline int64_t bzs_lua_opt_int64(lua_State *lua, int index, int64_t absent) {
    return lua_isnoneornil(lua, index) ? absent : bzs_lua_check_int64(lua, index);
}

static inline int bzs_lua_check_int(lua_State *lua, int index) {
    return (int)bzs_lua_check_int64(lua, index);
}

static inline int bzs_lua_opt_int(lua_State *lua, int index, int absent) {
    return (int)bzs_lua_opt_int64(lua, index, absent);
}

#endif
