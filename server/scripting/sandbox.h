/**
 * @file
 * @brief What a script can reach, and that it can change none of it.
 *
 * Scripts never hold a table that outlives them, only a *view* of it: an empty table whose locked metatable
 * reads from the real one and refuses to write. LUA_GLOBALSINDEX is such a view.
 */
#ifndef BLITZDB_SERVER_SANDBOX_H
#define BLITZDB_SERVER_SANDBOX_H

#include "scripting/state.h"

/** Gives a new state its globals. */
void bzs_sandbox_open(lua_State *lua);

/** Replaces the table at the top of the stack by a view of it. */
void bzs_lua_make_readonly(lua_State *lua);

/** The same for a table of globals: to read a name that it lacks is an error. */
void bzs_lua_make_globals_readonly(lua_State *lua);

/** Pushes the table behind the view at `index`; false, and nothing pushed, if that is no view. */
bool bzs_lua_push_proxied(lua_State *lua, int index);

/** Raises unless argument `index` is a table, and no view. */
void bzs_lua_check_writable(lua_State *lua, int index);

/** Pushes the function that a text is, never bytecode, or else the compiler's message and answers false. */
bool bzs_lua_compile(lua_State *lua, struct bzs_slice text, const char *name);

#endif
