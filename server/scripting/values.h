/**
 * @file
 * @brief Replies as values of Lua, and values of Lua as replies.
 */
#ifndef BLITZDB_SERVER_VALUES_H
#define BLITZDB_SERVER_VALUES_H

#include "protocol/reply.h"
#include "scripting/state.h"

/** Pushes what a command has answered: one whole reply of the server's own making. */
void bzs_lua_push_reply(lua_State *lua, struct bzs_slice reply_bytes);

/** Pops a value and writes it as a reply. No metamethod is asked. */
void bzs_lua_reply(lua_State *lua, struct bzs_reply *reply);

/** Replaces the value at the top by a table that has it under this name. */
void bzs_lua_wrap(lua_State *lua, const char *name);

/** Pushes a field of the table at a positive index, if it is of this type. No metamethod is asked. */
bool bzs_lua_push_field(lua_State *lua, int table, const char *name, int type);

/** Pushes and returns what tostring() of Lua 5.1 makes of a value without a metatable. */
const char *bzs_lua_push_text_of(lua_State *lua, int index);

#endif
