/**
 * @file
 * @brief Loads a function library in one interpreter, and implements redis.register_function().
 *
 * A library and a function are Lua tables with the slots below. Scripts never see these tables.
 */
#ifndef BLITZDB_SERVER_FUNCTION_LIBRARY_H
#define BLITZDB_SERVER_FUNCTION_LIBRARY_H

#include "scripting/state.h"

/** The indexes, or slots, of the fields in the Lua table that describes a library. */
enum bzs_library_slot {
    BZS_LIBRARY_NAME = 1,
    BZS_LIBRARY_CODE,
    BZS_LIBRARY_ENGINE,
    BZS_LIBRARY_FUNCTIONS, /**< The functions, keyed by their lower-case names. */
};

/** The indexes of the fields in the Lua table that describes a function. */
enum bzs_function_slot {
    BZS_FUNCTION_NAME = 1,
    BZS_FUNCTION_CALLBACK,
    BZS_FUNCTION_DESCRIPTION, /**< The description may be nil. */
    BZS_FUNCTION_FLAGS,       /**< A bit mask of ::bzs_script_flags, or nil. */
};

/**
 * Replaces the source code on top of the stack by a library table that has no functions yet. On failure it
 * pushes the error and returns false.
 */
bool bzs_library_create(lua_State *lua);

/**
 * Runs the library on top of the stack to register its functions. On failure it pushes the error and returns
 * false.
 */
bool bzs_library_run(lua_State *lua, int64_t limit_ms);

/** Pushes a function's name in lower case, which is its key in the tables of functions. */
void bzs_library_push_key(lua_State *lua, struct bzs_slice name);

/**
 * Returns the zero-terminated string in a slot of the table at `index`, or NULL for nil. It never raises a
 * Lua error.
 */
static inline struct bzs_slice bzs_library_text(lua_State *lua, int index, int slot) {
    struct bzs_slice text;
    lua_rawgeti(lua, index, slot);
    text.data = lua_tolstring(lua, -1, &text.size);
    lua_pop(lua, 1);
    return text;
}

#endif
