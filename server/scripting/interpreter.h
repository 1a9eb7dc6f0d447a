/**
 * @file
 * @brief An interpreter from inside: its memory, and how what runs in it is stopped.
 *
 * LuaJIT's compiler is never started, so a hook counts every instruction. To *stop* is to raise an error at
 * each further instruction and each call of a command: whatever catches one meets the next.
 *
 * Beyond its limit a script gets memory still, and is stopped at its next instruction unless collecting the
 * garbage helps. Only beyond twice the limit is an allocation refused; that interpreter is not used again.
 */
#ifndef BLITZDB_SERVER_INTERPRETER_H
#define BLITZDB_SERVER_INTERPRETER_H

#include "scripting/scripts.h"
#include "scripting/state.h"
#include "session/dispatch/execution.h"

/** Places in the registry; luaL_ref() uses none below 0. */
enum bzs_lua_registry_key {
    BZS_LUA_GLOBALS = -1,   /**< the table behind their view */
    BZS_LUA_BY_DIGEST = -2, /**< compiled scripts */
    BZS_LUA_BY_TEXT = -3,   /**< the same ones */

};

/** What ends with one use of an interpreter. */
struct bzs_lua_run {
    struct bzs_server *server;
    void *task;                      /**< of invoke.c */
    struct bzs_execution *execution; /**< NULL: no command can be called */
    const char *stop;                /**< the error reply with which it is stopped; NULL: it goes on */
    uintptr_t stack_end;             /**< the C stack may grow down to here */
    size_t used_before, memory_max;  /**< bytes at the beginning, and how many may be added */
    int64_t deadline_ms;             /**< in the thread's processor time; 0: none */
    const char *timeout_error;
    uint64_t random; /**< 48 bits, and one above them once they are set */
    bool speaks_resp3;
};

/** An interpreter. */
struct bzs_interpreter {
    lua_State *lua;
    lua_Alloc allocate; /**< LuaJIT's own allocator, which gives all back when the state is closed */
    void *heap;
    size_t used, reported; /**< bytes, and what bzs_scripts knows of them */
    size_t large_count;    /**< blocks with which one instruction may take long */
    size_t work;           /**< of C since the last tick */
    bool is_poisoned;      /**< ran out of memory */
    uint64_t run_number, cache_epoch;
    struct bzs_lua_run run;
};

/** Takes an idle interpreter or makes one, with nothing in it yet; NULL: the error reply is written. */
struct bzs_interpreter *bzs_interpreter_acquire(struct bzs_call *call);
void bzs_interpreter_release(struct bzs_interpreter *interpreter, struct bzs_call *call);

/** The interpreter of a state or coroutine. */
static inline struct bzs_interpreter *bzs_interpreter_of(lua_State *lua) {
    void *interpreter = NULL;
    lua_getallocf(lua, &interpreter);
    return interpreter;
}

/** Raises if the verdict, or anything before it, stops the script. */
void bzs_lua_check_stop(lua_State *lua, enum bzs_script_action verdict);

#endif
