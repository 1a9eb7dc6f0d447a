#include "scripting/invoke.h"

#include <stdio.h>

#include "base/decimal.h"
#include "scripting/interpreter.h"
#include "scripting/long_scripts.h"
#include "scripting/sandbox.h"
#include "scripting/values.h"

/** One use of an interpreter. */
struct task {
    struct bzs_call *call;
    bzs_lua_work work;
    void *context;
    bool is_done;
    struct bzs_lua_target target;
    char location[96]; /* The position of an error, such as ", on @user_script:1.". */
};

/** The error handler, which records the line before the Lua stack is unwound. */
static int locate(lua_State *lua) {
    enum { LEVELS_MAX = 8 };
    struct task *task = bzs_interpreter_of(lua)->run.task;
    lua_Debug frame;
    for (int level = 1; level < LEVELS_MAX && lua_getstack(lua, level, &frame); level++) {
        if (lua_getinfo(lua, "Sl", &frame) && frame.currentline > 0) {
            snprintf(task->location, sizeof(task->location), ", on %.64s:%d.", frame.source,
                     frame.currentline);
            break;
        }
    }
    return 1;
}

static int run_task(lua_State *lua) {
    struct task *task = bzs_interpreter_of(lua)->run.task;
    task->is_done = task->work(lua, task->call, task->context);
    return 0;
}

/** Converts an error value to the text of its reply. */
static int describe(lua_State *lua) {
    if (!lua_istable(lua, 1))
        lua_pushfstring(lua, "ERR %s", bzs_lua_push_text_of(lua, 1));
    else if (!bzs_lua_push_field(lua, 1, "err", LUA_TSTRING))
        lua_pushliteral(lua, "ERR unknown error");
    return 1;
}

/**
 * These three functions stay at the bottom of the stack. Pushing them later would allocate, and a failed
 * allocation raises an error that only a protected call can catch.
 */
enum { LOCATE = 1, RUN_TASK, DESCRIBE };

/** The upvalues of run_task(): the real table of globals, and two of its keys. */
enum { GLOBALS = 1, KEYS_NAME, ARGV_NAME };

static int init_state(lua_State *lua) {
    static const lua_CFunction functions[] = {
        [LOCATE] = locate, [RUN_TASK] = run_task, [DESCRIBE] = describe};
    bzs_sandbox_open(lua);
    for (int i = LOCATE; i <= DESCRIBE; i++) {
        lua_rawgeti(lua, LUA_REGISTRYINDEX, BZS_LUA_GLOBALS);
        lua_pushliteral(lua, "KEYS");
        lua_pushliteral(lua, "ARGV");
        lua_pushcclosure(lua, functions[i], ARGV_NAME);
        lua_rawseti(lua, LUA_REGISTRYINDEX, i);
    }
    return 0;
}

static bool prepare(lua_State *lua) {
    if (lua_gettop(lua) > 0)
        return true;
    if (lua_cpcall(lua, init_state, NULL) != 0)
        return false;
    for (int i = LOCATE; i <= DESCRIBE; i++)
        lua_rawgeti(lua, LUA_REGISTRYINDEX, i);
    return true;
}

static void reply_raised(struct bzs_interpreter *interpreter, const struct task *task) {
    lua_State *lua = interpreter->lua;
    const char *text = interpreter->run.stop;
    if (text == NULL) {
        lua_pushvalue(lua, DESCRIBE);
        lua_insert(lua, -2);
        text = lua_pcall(lua, 1, 1, 0) == 0 ? lua_tostring(lua, -1) : BZS_SCRIPT_NO_MEMORY;
    }
    if (interpreter->run.execution != NULL)
        bzs_reply_error(task->call->reply, "%s script: %s%s", text, task->target.name, task->location);
    else
        bzs_reply_error(task->call->reply, "%s", text);
}

static void work_protected(struct bzs_interpreter *interpreter, struct task *task) {
    struct bzs_reply *reply = task->call->reply;
    uint64_t begin = bzs_reply_stream_end(reply), errors = reply->errors;
    interpreter->run.task = task;
    lua_pushvalue(interpreter->lua, RUN_TASK);
    if (lua_pcall(interpreter->lua, 0, 0, LOCATE) == 0)
        return;
    bzs_reply_truncate(reply, begin);
    reply->errors = errors;
    reply_raised(interpreter, task);
    lua_settop(interpreter->lua, DESCRIBE);
}

bool bzs_lua_with_interpreter(struct bzs_call *call, bzs_lua_work work, void *context) {
    struct task task = {.call = call, .work = work, .context = context};
    struct bzs_interpreter *interpreter = bzs_interpreter_acquire(call);
    if (interpreter == NULL)
        return false;
    if (prepare(interpreter->lua)) {
        work_protected(interpreter, &task);
    } else {
        interpreter->is_poisoned = true;
        bzs_reply_error(call->reply, BZS_SCRIPT_NO_MEMORY);
    }
    bzs_interpreter_release(interpreter, call);
    return task.is_done;
}

static void push_list(lua_State *lua, const struct bzs_slice *words, size_t count) {
    lua_createtable(lua, (int)count, 0);
    for (size_t i = 0; i < count; i++) {
        lua_pushlstring(lua, words[i].data, words[i].size);
        lua_rawseti(lua, -2, (int)i + 1);
        if (i % 256 == 255)
            bzs_lua_count_work(lua, 4096);
    }
}

/** Sets KEYS or ARGV to a list, or to nil if `words` is NULL. */
static void set_global(lua_State *lua, int name, const struct bzs_slice *words, size_t count) {
    lua_pushvalue(lua, lua_upvalueindex(name));
    if (words != NULL)
        push_list(lua, words, count);
    else
        lua_pushnil(lua);
    lua_rawset(lua, lua_upvalueindex(GLOBALS));
}

/** Passes the keys and arguments of the call to the function on top of the stack, and calls it. */
static void call_with_arguments(lua_State *lua, const struct bzs_call *call, bool is_function) {
    int64_t key_count = 0;
    bzs_parse_integer(call->argv[2], &key_count);
    const struct bzs_slice *keys = call->argv + 3, *arguments = keys + key_count;
    const size_t argument_count = call->argc - 3 - (size_t)key_count;
    if (is_function) {
        push_list(lua, keys, (size_t)key_count);
        push_list(lua, arguments, argument_count);
    } else {
        set_global(lua, KEYS_NAME, keys, (size_t)key_count);
        set_global(lua, ARGV_NAME, arguments, argument_count);
    }
    lua_call(lua, is_function ? 2 : 0, 1);
}

static unsigned execution_flags(unsigned flags, bool is_function) {
    return (flags & BZS_SCRIPT_UNDECLARED ? 0U : BZS_EXECUTION_DECLARED) |
           (flags & BZS_SCRIPT_NO_WRITES ? BZS_EXECUTION_NO_WRITES : 0U) |
           (flags & BZS_SCRIPT_ALLOW_OOM ? BZS_EXECUTION_ALLOW_OOM : 0U) |
           (is_function ? BZS_EXECUTION_FUNCTION : 0U);
}

struct invocation {
    bzs_lua_work find;
    bool is_function;
};

static bool invoke(lua_State *lua, struct bzs_call *call, void *context) {
    const struct invocation *invocation = context;
    struct bzs_lua_run *run = &bzs_interpreter_of(lua)->run;
    struct task *task = run->task;
    if (invocation->is_function) { /* A function must not see KEYS and ARGV of the previous script. */
        set_global(lua, KEYS_NAME, NULL, 0);
        set_global(lua, ARGV_NAME, NULL, 0);
    }
    if (!invocation->find(lua, call, &task->target))
        return false;
    run->deadline_ms = 0;
    run->execution = bzs_execution_begin(call, execution_flags(task->target.flags, invocation->is_function));
    if (run->execution == NULL)
        return false;
    const uint64_t name_hash = bzs_long_scripts_hash(task->target.name);
    if (bzs_long_scripts_offload(call, run->execution, name_hash))
        return false;
    call_with_arguments(lua, call, invocation->is_function);
    bzs_lua_reply(lua, call->reply);
    bzs_long_scripts_note(call, run->execution, name_hash);
    return true;
}

void bzs_lua_invoke(struct bzs_call *call, bzs_lua_work find, bool is_function) {
    bzs_lua_with_interpreter(call, invoke, &(struct invocation){find, is_function});
}

bool bzs_lua_declares_no_writes(const struct bzs_call *call, bzs_lua_work find) {
    struct bzs_lua_target target = {.flags = 0};
    struct bzs_reply ignored;
    bzs_reply_init(&ignored);
    struct bzs_call probe = *call;
    probe.reply = &ignored;
    (void)bzs_lua_with_interpreter(&probe, find,
                                   &target); /* The command reports any error itself when it runs. */
    bzs_reply_deinit(&ignored);
    return (target.flags & BZS_SCRIPT_NO_WRITES) != 0;
}
