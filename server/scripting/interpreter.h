/**
 * @file
 * @brief The internals of a Lua interpreter: its memory limit, and how a running script is stopped.
 *
 * LuaJIT's compiler is never started, so Lua's count hook sees every instruction. At intervals, the hook runs
 * a *tick*, which checks the script's limits. A stopped script gets an error at each further instruction and
 * command call, so it cannot continue by catching the error.
 *
 * A script that exceeds its memory limit still gets its allocation. It is stopped at the next instruction,
 * unless garbage collection frees enough. An allocation is refused only beyond twice the limit, and that
 * interpreter is not used again.
 *
 * Each run of a script creates the same closures, tables and strings as the last one. Small blocks that the
 * garbage collector frees are therefore kept in one free list for each size, and are used again.
 */
#ifndef BLITZDB_SERVER_INTERPRETER_H
#define BLITZDB_SERVER_INTERPRETER_H

#include "scripting/scripts.h"
#include "scripting/state.h"
#include "session/dispatch/execution.h"

/** Keys in the Lua registry. They are negative so that they cannot collide with the keys of luaL_ref(). */
enum bzs_lua_registry_key {
    BZS_LUA_GLOBALS = -1,   /**< The real table of globals, which scripts see through a proxy. */
    BZS_LUA_BY_DIGEST = -2, /**< The compiled scripts, keyed by digest. */
    BZS_LUA_BY_TEXT = -3,   /**< The compiled scripts, keyed by text. */
    /** The script that was compiled last. It may be in neither table, but an error reply needs its digest
       after the stack is gone. */
    BZS_LUA_LAST_COMPILED = -4,
};

/** The state that lasts for one use of an interpreter. */
struct bzs_lua_run {
    struct bzs_server *server;
    void *task;                      /**< The current task of invoke.c. */
    struct bzs_execution *execution; /**< NULL while the Lua code may not call commands. */
    /** The error reply of a stopped script, or NULL while it may continue. */
    const char *stop;
    uintptr_t stack_end;            /**< The lowest address that the C stack may reach. */
    size_t used_before, memory_max; /**< The bytes in use at the start, and how many more are allowed. */
    int64_t deadline_ms;            /**< A deadline in the thread's CPU time, or 0 for none. */
    const char *timeout_error;
    uint64_t random; /**< The 48-bit state of math.random(). Bit 48 is set once it is seeded. */
    bool speaks_resp3;
};

/** The size of the largest block that is kept in a free list. */
enum { BZS_LUA_SMALL_BYTES_MAX = 512 };

struct bzs_interpreter {
    lua_State *lua;
    lua_Alloc allocate; /**< LuaJIT's own allocator, which frees everything when the state is closed. */
    void *heap;
    size_t used, reported; /**< The bytes in use, and the amount last added to the server's total. */
    /** The number of allocated blocks that are so large that one instruction on them may be slow. */
    size_t large_count;
    size_t work;          /**< The work done in C since the last tick. */
    bool is_poisoned;     /**< The interpreter ran out of memory, and must not be used again. */
    bool has_short_pause; /**< The garbage collector runs more often than by default. */
    uint64_t run_number, cache_epoch;
    struct bzs_lua_run run;
    struct bzs_interpreter *outer; /**< The interpreter that the thread was using before this one, or NULL. */
    size_t spare_bytes;            /**< The bytes in the free lists. They are not part of `used`. */
    /** The free lists, indexed by the exact size. A block begins with a pointer to the next one. */
    void *spare[BZS_LUA_SMALL_BYTES_MAX + 1];
};

/**
 * Takes an idle interpreter, or creates an empty one. On failure it writes the error reply and returns NULL.
 */
struct bzs_interpreter *bzs_interpreter_acquire(struct bzs_call *call);
void bzs_interpreter_release(struct bzs_interpreter *interpreter, struct bzs_call *call);

/** The interpreter that this thread has acquired last and not yet released. */
extern _Thread_local struct bzs_interpreter *bzs_current_interpreter;

/** Returns the interpreter that a running Lua state or coroutine belongs to. */
static inline struct bzs_interpreter *bzs_interpreter_of(lua_State *lua) {
    (void)lua;
    return bzs_current_interpreter;
}

/**
 * Begins a setup phase, which lasts until bzs_interpreter_end_setup(). Memory that is allocated during setup
 * does not count toward the script's memory limit, up to the maximum size of an idle interpreter. A script
 * thus has the same amount of memory whether or not its interpreter first had to compile the function
 * libraries.
 */
void bzs_interpreter_begin_setup(struct bzs_interpreter *interpreter);
void bzs_interpreter_end_setup(struct bzs_interpreter *interpreter);

/** Raises an error if `action` or an earlier event has stopped the script. */
void bzs_lua_check_stop(lua_State *lua, enum bzs_script_action action);

#endif
