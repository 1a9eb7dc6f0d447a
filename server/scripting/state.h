/**
 * @file
 * @brief The helpers for C functions that Lua scripts call.
 *
 * Any Lua call that allocates or runs Lua code may raise an error, which unwinds the C stack. Across such a
 * call, hold no lock and no memory other than Lua's own (lua_newuserdata()). No object has a finalizer. An
 * interpreter runs one script at a time, and may move between threads from one script to the next.
 */
#ifndef BLITZDB_SERVER_STATE_H
#define BLITZDB_SERVER_STATE_H

#include <stdint.h>

#include <lauxlib.h>
#include <lua.h>

#include "base/slice.h"

/** The maximum number of values on the stack of a C function. */
enum { BZS_LUA_VALUES_MAX = 8000 };

/**
 * Counts work done in C as this many Lua instructions. It raises an error if the script has to stop or has
 * used up its share of the C stack. Call it in every loop and recursion whose length a script controls.
 */
void bzs_lua_count_work(lua_State *lua, size_t work);

/** Returns true if the script can allocate an optional block of this size and stay well within its memory
 * limit. */
bool bzs_lua_can_spare(lua_State *lua, size_t size);

/** Returns a number that changes with each script. A library resets its settings when the number changes. */
uint64_t bzs_lua_run_number(lua_State *lua);

/**
 * Stops the running code after `limit_ms` of CPU time, or never if `limit_ms` is 0. `error` becomes the error
 * reply, and must be a string constant.
 */
void bzs_lua_limit_time(lua_State *lua, int64_t limit_ms, const char *error);

/** Returns argument `index`, and raises an error unless it is a string or a number. */
static inline struct bzs_slice bzs_lua_check_text(lua_State *lua, int index) {
    struct bzs_slice text;
    text.data = luaL_checklstring(lua, index, &text.size);
    return text;
}

/** Truncates a number to an integer. A result out of range becomes INT64_MIN, as on x86-64. */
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
