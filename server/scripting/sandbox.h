/**
 * @file
 * @brief The sandbox, which limits what a script can access and prevents it from changing shared state.
 *
 * A script sees every table that outlives the script only through a read-only proxy. The proxy is an empty
 * table whose protected metatable reads from the real table and refuses writes. LUA_GLOBALSINDEX is such a
 * proxy.
 */
#ifndef BLITZDB_SERVER_SANDBOX_H
#define BLITZDB_SERVER_SANDBOX_H

#include "scripting/state.h"

/** Creates the globals of a new Lua state. */
void bzs_sandbox_open(lua_State *lua);

/** Replaces the table on top of the stack by a read-only proxy for it. */
void bzs_lua_make_readonly(lua_State *lua);

/** Like bzs_lua_make_readonly(), but for a table of globals: reading an undefined name raises an error. */
void bzs_lua_make_globals_readonly(lua_State *lua);

/**
 * Makes the real table of globals the environment of the script on top of the stack, if its source `text`
 * cannot assign to an existing global. Reading a global is then several times faster. That table refuses new
 * names itself, and the script cannot get hold of it, because `_G` is the proxy and getfenv() does not exist.
 */
void bzs_lua_bypass_globals_proxy(lua_State *lua, struct bzs_slice text);

/**
 * Pushes the real table of the proxy at `index`. If that is not a proxy, it pushes nothing and returns false.
 */
bool bzs_lua_push_proxied(lua_State *lua, int index);

/** Raises an error unless argument `index` is a table and not a proxy. */
void bzs_lua_check_writable(lua_State *lua, int index);

/**
 * Compiles source text, never bytecode, and pushes the function. On failure it pushes the compiler's message
 * and returns false.
 */
bool bzs_lua_compile(lua_State *lua, struct bzs_slice text, const char *name);

#endif
