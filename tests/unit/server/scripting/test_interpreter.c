/* Tests scripts that run out of memory, by making each allocation fail in turn. */
#include "scripting/interpreter.h"
#include "session_fixture.h"

TestSuite(interpreter, .init = open_worker, .fini = close_worker);

static lua_Alloc allocate;
static long granted; /* The number of allocations before one fails. */

static void *allocate_or_refuse(void *heap, void *block, size_t old_size, size_t size) {
    return size > old_size && granted-- == 0 ? NULL : allocate(heap, block, old_size, size);
}

/**
 * Leaves a new, empty interpreter for the next script, in which `count` allocations succeed before one fails.
 */
static void prepare_refusal(struct talk *talk, long count) {
    struct bzs_call call = {.server = server, .session = &talk->session, .reply = &talk->reply};
    struct bzs_interpreter *interpreter = bzs_interpreter_acquire(&call);
    cr_assert_eq(lua_gettop(interpreter->lua), 0, "one that ran out of memory is used again");
    allocate = interpreter->allocate;
    interpreter->allocate = allocate_or_refuse;
    granted = count;
    bzs_interpreter_release(interpreter, &call);
}

static void sweep(const char *command, const char *wanted) {
    struct talk talk;
    begin_talk(&talk);
    for (long count = 0;; count++) {
        prepare_refusal(&talk, count);
        const char *reply_bytes = ask(&talk, command);
        if (granted >= 0) {
            cr_assert_str_eq(reply_bytes, wanted);
            break;
        }
        cr_assert_eq(strstr(reply_bytes, BZS_SCRIPT_NO_MEMORY), reply_bytes + 1, "%ld: %s", count,
                     reply_bytes);
        cr_assert_str_eq(strchr(reply_bytes, '\r'), "\r\n", "%ld: more than one reply", count);
    }
    end_talk(&talk);
}

/* The failure may come while creating the globals, compiling, calling commands and libraries, or replying. */
Test(interpreter, answers_one_error_wherever_memory_ends) {
    sweep("EVAL "
          "#!lua\nreturn{redis.call('set',KEYS[1],1),redis.call('mget','k'),{set={a=1}},(('ab'):gsub('.','%0-"
          "')),"
          "cmsgpack.unpack(cmsgpack.pack(cjson.decode(cjson.encode{2})))} 1 k",
          "*5\r\n+OK\r\n*1\r\n$1\r\n1\r\n*1\r\n$1\r\na\r\n$4\r\na-b-\r\n*1\r\n:2\r\n");
}

/*
 * A script cannot catch the failure, whether in a handler, a coroutine, the parser, or while its stack grows.
 */
Test(interpreter, lets_nobody_catch_the_error) {
    sweep(
        "EVAL local\tfunction\tf(n)return(n>0)and(f(n-1)..n)or''end;pcall(f,60);xpcall(redis.call,tostring);"
        "coroutine.resume(coroutine.create(f),30);loadstring('(');pcall(unpack,{},1,900);return(1) 0",
        ":1\r\n");
}
