/**
 * @file
 * @brief The libraries that Redis adds to Lua's standard ones. Each function pushes a table and returns 1.
 */
#ifndef BLITZDB_SERVER_SCRIPTING_LIBRARIES_H
#define BLITZDB_SERVER_SCRIPTING_LIBRARIES_H

#include "scripting/state.h"

int bzs_lua_open_bit(lua_State *lua);
int bzs_lua_open_cjson(lua_State *lua);
int bzs_lua_open_cmsgpack(lua_State *lua);
int bzs_lua_open_struct(lua_State *lua);

#endif
