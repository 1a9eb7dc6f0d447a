/**
 * @file
 * @brief Runs Lua code for a command, for both scripts and functions.
 */
#ifndef BLITZDB_SERVER_INVOKE_H
#define BLITZDB_SERVER_INVOKE_H

#include "scripting/scripts.h"
#include "scripting/state.h"

/**
 * A callback that uses an interpreter. It starts with an empty Lua stack, and may raise a Lua error. If it
 * returns false, it has written an error reply.
 */
typedef bool (*bzs_lua_work)(lua_State *lua, struct bzs_call *call, void *context);

/**
 * Calls `work` with any of the server's interpreters. The Lua code that `work` runs cannot call commands.
 * Values that `work` puts into the registry stay in that one interpreter, so a later call may not find them.
 * Returns false if an error reply was written.
 */
bool bzs_lua_with_interpreter(struct bzs_call *call, bzs_lua_work work, void *context);

/** The script or function that is about to run. */
struct bzs_lua_target {
    unsigned flags;   /**< A bit mask of ::bzs_script_flags. */
    const char *name; /**< The name for error replies. It must stay valid during the run. */
};

/**
 * Runs a command of the form `COMMAND script-or-function numkeys key... arg...` and writes its reply. `find`
 * is called again each time the script is restarted. It pushes the Lua function, and fills the
 * ::bzs_lua_target that it gets as its context. `numkeys` must have been validated when `find` returns. A
 * function gets the keys and arguments as parameters, and a script gets them as KEYS and ARGV.
 */
void bzs_lua_invoke(struct bzs_call *call, bzs_lua_work find, bool is_function);

/** Returns true if `find` finds a script or function with the flag `no-writes`. It writes no reply. */
bool bzs_lua_declares_no_writes(const struct bzs_call *call, bzs_lua_work find);

#endif
