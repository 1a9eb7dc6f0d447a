/**
 * @file
 * @brief From the code of a library to its functions, in one interpreter: redis.register_function().
 *
 * A library and a function are tables that no script sees, with the slots below.
 */
#ifndef BLITZDB_SERVER_FUNCTION_LIBRARY_H
#define BLITZDB_SERVER_FUNCTION_LIBRARY_H

#include "scripting/state.h"

enum bzs_library_slot {
    BZS_LIBRARY_NAME = 1,
    BZS_LIBRARY_CODE,
    BZS_LIBRARY_ENGINE,
    BZS_LIBRARY_FUNCTIONS, /**< by their names in lower case */
};

enum bzs_function_slot {
    BZS_FUNCTION_NAME = 1,
    BZS_FUNCTION_CALLBACK,
    BZS_FUNCTION_DESCRIPTION, /**< or nil */
    BZS_FUNCTION_FLAGS,       /**< ::bzs_script_flags, or nil */
};

/** Replaces the code at the top by a library without functions. False: the reason is at the top. */
bool bzs_library_create(lua_State *lua);

/** Runs the code of the library at the top, which gets its functions. False: the reason is at the top. */
bool bzs_library_run(lua_State *lua, int64_t limit_ms);

/** Pushes the key under which a function of this name is found. */
void bzs_library_push_key(lua_State *lua, struct bzs_slice name);

/** The text in a slot of the table at `index`, with a zero behind it; NULL for nil. Never raises. */
static inline struct bzs_slice bzs_library_text(lua_State *lua, int index, int slot) {
    struct bzs_slice text;
    lua_rawgeti(lua, index, slot);
    text.data = lua_tolstring(lua, -1, &text.size);
    lua_pop(lua, 1);
    return text;
}

#endif
