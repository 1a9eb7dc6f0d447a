/**
 * @file
 * @brief Converts RESP replies to Lua values, and Lua values to RESP replies.
 */
#ifndef BLITZDB_SERVER_VALUES_H
#define BLITZDB_SERVER_VALUES_H

#include "protocol/reply.h"
#include "scripting/state.h"

/**
 * Pushes the Lua value of a command's reply, which must be one complete reply that this server has written.
 */
void bzs_lua_push_reply(lua_State *lua, struct bzs_slice reply_bytes);

/** Pops a value and writes it as a reply, without calling metamethods. */
void bzs_lua_reply(lua_State *lua, struct bzs_reply *reply);

/** Replaces the value on top of the stack by a table with that value in the field `name`. */
void bzs_lua_wrap(lua_State *lua, const char *name);

/**
 * Pushes the field `name` of the table at the positive index `table` and returns true, if the field has the
 * Lua type `type`. Otherwise it pushes nothing. It calls no metamethod.
 */
bool bzs_lua_push_field(lua_State *lua, int table, const char *name, int type);

/** Pushes and returns the string that tostring() of Lua 5.1 returns for a value without a metatable. */
const char *bzs_lua_push_text_of(lua_State *lua, int index);

#endif
