#include "scripting/interpreter.h"

#include <stdlib.h>

#include "session/shared/shared.h"

enum {
    /* The number of instructions between two calls of tick(), which checks the script's limits. */
    TICK_WORK = 1000,
    TICK_WORK_SLOW = 50, /* Replaces TICK_WORK while a block of at least LARGE_BYTES is allocated. */
    LARGE_BYTES = 256 * 1024,
    HUGE_BYTES = 4 * 1024 * 1024, /* Filling a block of this size takes a millisecond. */
    SPARE_BYTES_MAX = 1024 * 1024,
    KEPT_BYTES_MAX = 32 * 1024 * 1024,
    /* The C stack that a script may use. A thread has at least 1 MiB, and commands and Lua's parser use the
     * rest. */
    STACK_BYTES_MAX = 400 * 1024,
};

_Thread_local struct bzs_interpreter *bzs_current_interpreter;

static void on_count(lua_State *lua, lua_Debug *where);

static bool exceeds(const struct bzs_interpreter *interpreter, size_t added_max) {
    return interpreter->used > interpreter->run.used_before + added_max;
}

/**
 * Sets how many instructions run between two calls of the count hook, according to the script's state. It may
 * be called even from inside the allocator.
 */
static void update_hook_interval(struct bzs_interpreter *interpreter) {
    int count = interpreter->large_count > 0 ? TICK_WORK_SLOW : TICK_WORK;
    if (interpreter->run.stop != NULL || exceeds(interpreter, interpreter->run.memory_max))
        count = 1;
    if (count != lua_gethookcount(interpreter->lua))
        lua_sethook(interpreter->lua, on_count, LUA_MASKCOUNT, count);
}

/**
 * Sets the garbage collector's pause, which is the heap size at which a collection begins, in percent of the
 * live data. By default the heap doubles. The compiled scripts of a job queue take a few hundred kilobytes,
 * so that much garbage would pass through the processor's cache before any memory is reused. A heap of that
 * size is therefore collected sooner.
 */
static void update_collector_pause(struct bzs_interpreter *interpreter) {
    enum { DEFAULT_PAUSE = 200, SHORT_PAUSE = 130 };
    enum { HEAP_BYTES_MIN = 160 * 1024, HEAP_BYTES_MAX = 640 * 1024 };
    const bool is_short = interpreter->used >= HEAP_BYTES_MIN && interpreter->used <= HEAP_BYTES_MAX;
    if (is_short != interpreter->has_short_pause)
        lua_gc(interpreter->lua, LUA_GCSETPAUSE, is_short ? SHORT_PAUSE : DEFAULT_PAUSE);
    interpreter->has_short_pause = is_short;
}

static void stop(struct bzs_interpreter *interpreter, const char *error) {
    if (interpreter->run.stop == NULL)
        interpreter->run.stop = error;
    update_hook_interval(interpreter);
}

/**
 * Stops the script unless `action` is ::BZS_SCRIPT_CONTINUE. If the script is stopped in order to be
 * restarted, the error reply is discarded.
 */
static void apply_action(struct bzs_interpreter *interpreter, enum bzs_script_action action) {
    if (action != BZS_SCRIPT_CONTINUE)
        stop(interpreter, "ERR Script killed by user with SCRIPT KILL...");
}

static void offload(struct bzs_interpreter *interpreter) {
    if (interpreter->run.execution != NULL)
        apply_action(interpreter, bzs_execution_yield(interpreter->run.execution));
}

static void poison(struct bzs_interpreter *interpreter, const char *error) {
    interpreter->is_poisoned = true;
    stop(interpreter, error);
}

void bzs_lua_check_stop(lua_State *lua, enum bzs_script_action action) {
    struct bzs_interpreter *interpreter = bzs_interpreter_of(lua);
    apply_action(interpreter, action);
    if (interpreter->run.stop != NULL) {
        lua_pushnil(lua);
        lua_error(lua);
    }
}

static __attribute__((noinline)) void tick(lua_State *lua, struct bzs_interpreter *interpreter) {
    const struct bzs_lua_run *run = &interpreter->run;
    interpreter->work = 0;
    if (exceeds(interpreter, run->memory_max)) {
        offload(interpreter);
        bzs_lua_check_stop(lua, BZS_SCRIPT_CONTINUE);
        lua_gc(lua, LUA_GCCOLLECT, 0);
        /* With less than 1/16 of its limit free, the script would spend all its time collecting garbage. */
        if (exceeds(interpreter, run->memory_max - run->memory_max / 16))
            poison(interpreter, BZS_SCRIPT_TOO_LARGE);
    }
    if (run->deadline_ms != 0 && bzs_clock_ms(CLOCK_THREAD_CPUTIME_ID) > run->deadline_ms)
        stop(interpreter, run->timeout_error);
    update_hook_interval(interpreter);
    update_collector_pause(interpreter);
    bzs_lua_check_stop(lua,
                       run->execution != NULL ? bzs_execution_tick(run->execution) : BZS_SCRIPT_CONTINUE);
}

void bzs_lua_count_work(lua_State *lua, size_t work) {
    struct bzs_interpreter *interpreter = bzs_interpreter_of(lua);
    if ((uintptr_t)__builtin_frame_address(0) < interpreter->run.stack_end)
        stop(interpreter, "ERR C stack overflow");
    interpreter->work += work;
    if (interpreter->work >= TICK_WORK || interpreter->run.stop != NULL)
        tick(lua, interpreter);
}

static void on_count(lua_State *lua, lua_Debug *where) {
    (void)where;
    bzs_lua_count_work(lua, TICK_WORK);
}

bool bzs_lua_can_spare(lua_State *lua, size_t size) {
    enum { BLOCK_BYTES_MAX = 1 << 30 }; /* Lua refuses blocks of about 2 GiB. */
    const struct bzs_interpreter *interpreter = bzs_interpreter_of(lua);
    const size_t budget = interpreter->run.memory_max / 4 * 3;
    return size <= BLOCK_BYTES_MAX && size <= budget && !exceeds(interpreter, budget - size);
}

uint64_t bzs_lua_run_number(lua_State *lua) {
    return bzs_interpreter_of(lua)->run_number;
}

void bzs_lua_limit_time(lua_State *lua, int64_t limit_ms, const char *error) {
    struct bzs_lua_run *run = &bzs_interpreter_of(lua)->run;
    run->deadline_ms = limit_ms > 0 ? bzs_clock_ms(CLOCK_THREAD_CPUTIME_ID) + limit_ms : 0;
    run->timeout_error = error;
}

/**
 * Returns true if an allocation that is large or exceeds the memory limit may proceed. `used` already
 * includes the allocation.
 */
static __attribute__((cold)) bool check_allocation(struct bzs_interpreter *interpreter, size_t old_size,
                                                   size_t size) {
    if (size > old_size && exceeds(interpreter, 2 * interpreter->run.memory_max)) {
        poison(interpreter, BZS_SCRIPT_TOO_LARGE);
        return false;
    }
    if (size > old_size && size >= HUGE_BYTES)
        offload(interpreter);
    interpreter->large_count += size >= LARGE_BYTES;
    interpreter->large_count -= old_size >= LARGE_BYTES;
    update_hook_interval(interpreter);
    return true;
}

static __attribute__((noinline)) void *allocate_in_heap(struct bzs_interpreter *interpreter, void *block,
                                                        size_t old_size, size_t size) {
    interpreter->used += size - old_size;
    bool is_ordinary = (size | old_size) < LARGE_BYTES && !exceeds(interpreter, interpreter->run.memory_max);
    void *new_block = NULL;
    if (is_ordinary || check_allocation(interpreter, old_size, size))
        new_block = interpreter->allocate(interpreter->heap, block, old_size, size);
    if (new_block == NULL && size > 0) {
        interpreter->used -= size - old_size;
        poison(interpreter, BZS_SCRIPT_NO_MEMORY);
    }
    return new_block;
}

#ifndef __has_feature
#define __has_feature(name) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__) || __has_feature(address_sanitizer) ||     \
    __has_feature(thread_sanitizer)
/**
 * Sanitizers track only blocks from malloc(), so sanitizer builds use this allocator. Tests inject failures
 * into realloc(), and lua_newstate() crashes if an allocation fails. The allocator therefore uses
 * reallocarray() until the state exists.
 */
static void *allocate_with_malloc(void *lua, void *block, size_t old_size, size_t size) {
    (void)old_size;
    if (size > 0)
        return lua != NULL ? realloc(block, size) : reallocarray(block, 1, size);
    free(block);
    return NULL;
}

static lua_State *new_malloc_state(void) {
    lua_State *lua = lua_newstate(allocate_with_malloc, NULL);
    if (lua != NULL)
        lua_setallocf(lua, allocate_with_malloc, lua);
    return lua;
}
#define NEW_STATE() new_malloc_state()
#define HAS_FREE_LISTS false
#else
#define NEW_STATE() luaL_newstate()
#define HAS_FREE_LISTS true
#endif

static void *take_spare(struct bzs_interpreter *interpreter, size_t size) {
    void **block = interpreter->spare[size];
    interpreter->spare[size] = *block;
    /* Prefetch the next block, which was freed long ago and is probably not in the CPU cache. */
    __builtin_prefetch(*block, 1);
    interpreter->spare_bytes -= size;
    return block;
}

/** Empties all free lists, so that blocks of sizes that scripts no longer use do not hold memory forever. */
static __attribute__((cold, noinline)) void *free_spare(struct bzs_interpreter *interpreter) {
    for (size_t size = 0; size <= BZS_LUA_SMALL_BYTES_MAX; size++)
        while (interpreter->spare[size] != NULL)
            interpreter->allocate(interpreter->heap, take_spare(interpreter, size), size, 0);
    return NULL;
}

static void *allocate(void *context, void *block, size_t old_size, size_t size) {
    struct bzs_interpreter *interpreter = context;
    if (block == NULL && size <= BZS_LUA_SMALL_BYTES_MAX && interpreter->spare[size] != NULL &&
        interpreter->used + size <= interpreter->run.used_before + interpreter->run.memory_max) {
        interpreter->used += size;
        return take_spare(interpreter, size);
    }
    if (!HAS_FREE_LISTS || size > 0 || old_size < sizeof(void *) || old_size > BZS_LUA_SMALL_BYTES_MAX)
        return allocate_in_heap(interpreter, block, old_size, size);
    *(void **)block = interpreter->spare[old_size];
    interpreter->spare[old_size] = block;
    interpreter->spare_bytes += old_size;
    interpreter->used -= old_size;
    return interpreter->spare_bytes > SPARE_BYTES_MAX ? free_spare(interpreter) : NULL;
}

static void destroy(struct bzs_interpreter *interpreter) {
    lua_setallocf(interpreter->lua, interpreter->allocate, interpreter->heap);
    lua_close(interpreter->lua);
    free(interpreter);
}

static struct bzs_interpreter *create(struct bzs_scripts *scripts) {
    struct bzs_interpreter *interpreter = calloc(1, sizeof(*interpreter));
    lua_State *lua = interpreter != NULL ? NEW_STATE() : NULL;
    if (lua == NULL) {
        free(interpreter);
        return NULL;
    }
    scripts->destroy_interpreter = destroy;
    interpreter->lua = lua;
    interpreter->used = (size_t)lua_gc(lua, LUA_GCCOUNT, 0) * 1024 + (size_t)lua_gc(lua, LUA_GCCOUNTB, 0);
    interpreter->allocate = lua_getallocf(lua, &interpreter->heap);
    lua_setallocf(lua, allocate, interpreter);
    return interpreter;
}

struct bzs_interpreter *bzs_interpreter_acquire(struct bzs_call *call) {
    if (!bzs_scripts_ensure_enabled(call))
        return NULL;
    struct bzs_idle *idle = &call->server->scripts->idle[call->session->worker->index];
    struct bzs_interpreter *interpreter = NULL;
    for (size_t i = 0; i < BZS_IDLE_MAX && interpreter == NULL; i++)
        interpreter = atomic_exchange(&idle->interpreters[i], NULL);
    if (interpreter == NULL)
        interpreter = create(call->server->scripts);
    if (interpreter == NULL) {
        bzs_reply_error(call->reply, BZS_SCRIPT_NO_MEMORY);
        return NULL;
    }
    interpreter->outer = bzs_current_interpreter;
    bzs_current_interpreter = interpreter;
    interpreter->run_number++;
    interpreter->run = (struct bzs_lua_run){
        .server = call->server,
        .stack_end = (uintptr_t)__builtin_frame_address(0) - STACK_BYTES_MAX,
        .used_before = interpreter->used,
        .memory_max = (size_t)call->server->config->script_memory_max,
    };
    update_hook_interval(interpreter);
    update_collector_pause(interpreter);
    return interpreter;
}

void bzs_interpreter_begin_setup(struct bzs_interpreter *interpreter) {
    if (interpreter->run.used_before < KEPT_BYTES_MAX)
        interpreter->run.used_before = KEPT_BYTES_MAX;
}

void bzs_interpreter_end_setup(struct bzs_interpreter *interpreter) {
    if (interpreter->used < interpreter->run.used_before)
        interpreter->run.used_before = interpreter->used;
}

/**
 * Adds this interpreter's change in memory use to the server's total. Small changes are not reported yet, to
 * avoid contention on that shared counter.
 */
static void report(struct bzs_interpreter *interpreter, struct bzs_scripts *scripts) {
    size_t used = interpreter->used, reported = interpreter->reported;
    if (used > reported + reported / 4 || used < reported / 2) {
        scripts->interpreter_bytes += used - reported;
        interpreter->reported = used;
    }
}

void bzs_interpreter_release(struct bzs_interpreter *interpreter, struct bzs_call *call) {
    struct bzs_scripts *scripts = call->server->scripts;
    struct bzs_idle *idle = &scripts->idle[call->session->worker->index];
    bool is_kept = !interpreter->is_poisoned && interpreter->used <= KEPT_BYTES_MAX;
    bzs_current_interpreter = interpreter->outer;
    report(interpreter, scripts);
    for (size_t i = 0; is_kept && i < BZS_IDLE_MAX; i++) {
        struct bzs_interpreter *none = NULL;
        if (atomic_compare_exchange_strong(&idle->interpreters[i], &none, interpreter))
            return;
    }
    if (interpreter->used >= HUGE_BYTES)
        offload(interpreter);
    scripts->interpreter_bytes -= interpreter->reported;
    destroy(interpreter);
}
