/**
 * @file
 * @brief Runs Lua for a command: scripts and functions alike.
 */
#ifndef BLITZDB_SERVER_INVOKE_H
#define BLITZDB_SERVER_INVOKE_H

#include "scripting/scripts.h"
#include "scripting/state.h"

/** Work with an interpreter whose stack is empty; it may raise. False: it has written an error reply. */
typedef bool (*bzs_lua_work)(lua_State *lua, struct bzs_call *call, void *context);

/**
 * Does work with any of the server's interpreters, in which no command can be called. What it puts into the
 * registry is there the next time that this interpreter is met, which may be never.
 * @return false: the error reply is written
 */
bool bzs_lua_with_interpreter(struct bzs_call *call, bzs_lua_work work, void *context);

/** What is about to run. */
struct bzs_lua_target {
    unsigned flags;   /**< ::bzs_script_flags */
    const char *name; /**< for errors; has to last as long as the run */
};

/**
 * Runs a command of the form `NAME WHAT numkeys key... arg...`, whose `numkeys` is checked by the end of
 * `find`, and writes its reply. `find` pushes the function to run and fills its context, a bzs_lua_target; it
 * is called for each run of the execution. A function gets keys and arguments as parameters, a script as KEYS
 * and ARGV.
 */
void bzs_lua_invoke(struct bzs_call *call, bzs_lua_work find, bool is_function);

/** Returns true if `find` finds a script or function with the flag `no-writes`. It writes no reply. */
bool bzs_lua_declares_no_writes(const struct bzs_call *call, bzs_lua_work find);

#endif
