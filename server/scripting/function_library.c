#include "scripting/function_library.h"

#include <string.h>

#include "protocol/rdb/libraries.h"
#include "scripting/sandbox.h"
#include "scripting/scripts.h"

#define REGISTER "redis.register_function"
#define WHILE_RUNNING "Error registering functions: ERR "

/** The upvalue of redis.register_function(): the functions registered so far, or nil after loading. */
#define REGISTERED lua_upvalueindex(1)

/** Raises an error without a line number unless the condition holds. */
static void require(lua_State *lua, bool holds, const char *error) {
    if (holds)
        return;
    lua_pushstring(lua, error);
    lua_error(lua);
}

void bzs_library_push_key(lua_State *lua, struct bzs_slice name) {
    luaL_Buffer key;
    luaL_buffinit(lua, &key);
    for (size_t i = 0; i < name.size; i++)
        luaL_addchar(&key, bzs_lower(name.data[i]));
    luaL_pushresult(&key);
}

/** Replaces the list of flag names on top of the stack by a bit mask of ::bzs_script_flags. */
static void take_flags(lua_State *lua) {
    unsigned flags = 0;
    require(lua, lua_istable(lua, -1),
            "flags argument to " REGISTER " must be a table representing function flags");
    for (int i = 1; lua_rawgeti(lua, -1, i), !lua_isnil(lua, -1); i++) {
        require(lua, lua_isstring(lua, -1), "unknown flag given");
        unsigned flag = bzs_script_flag(bzs_lua_check_text(lua, -1));
        require(lua, flag != 0, "unknown flag given");
        flags |= flag;
        lua_pop(lua, 1);
        bzs_lua_count_work(lua, 10);
    }
    lua_pop(lua, 2);
    lua_pushinteger(lua, (lua_Integer)flags);
}

/**
 * Checks the value of a named argument of register_function(), which is on top of the stack. Returns the
 * index at which the function's table stores that value.
 */
static enum bzs_function_slot slot_of(lua_State *lua, struct bzs_slice name) {
    if (bzs_slice_is(name, "function_name")) {
        require(lua, lua_tostring(lua, -1) != NULL,
                "function_name argument given to " REGISTER " must be a string");
        return BZS_FUNCTION_NAME;
    }
    if (bzs_slice_is(name, "description")) {
        require(lua, lua_tostring(lua, -1) != NULL,
                "description argument given to " REGISTER " must be a string");
        return BZS_FUNCTION_DESCRIPTION;
    }
    if (bzs_slice_is(name, "callback")) {
        require(lua, lua_isfunction(lua, -1), "callback argument given to " REGISTER " must be a function");
        return BZS_FUNCTION_CALLBACK;
    }
    require(lua, bzs_slice_is(name, "flags"), "unknown argument given to " REGISTER);
    take_flags(lua);
    return BZS_FUNCTION_FLAGS;
}

/* These two functions fill the function table at index 1 from the arguments after it. */

static void take_named(lua_State *lua) {
    require(lua, lua_istable(lua, 2),
            "calling " REGISTER " with a single argument is only applicable to Lua table "
            "(representing named arguments).");
    for (lua_pushnil(lua); lua_next(lua, 2) != 0;) {
        require(lua, lua_isstring(lua, -2), "named argument key given to " REGISTER " is not a string");
        lua_rawseti(lua, 1, (int)slot_of(lua, bzs_lua_check_text(lua, -2)));
        bzs_lua_count_work(lua, 10);
    }
    lua_rawgeti(lua, 1, BZS_FUNCTION_NAME);
    require(lua, !lua_isnil(lua, -1), REGISTER " must get a function name argument");
    lua_rawgeti(lua, 1, BZS_FUNCTION_CALLBACK);
    require(lua, !lua_isnil(lua, -1), REGISTER " must get a callback argument");
}

static void take_positional(lua_State *lua) {
    require(lua, lua_gettop(lua) == 3, "wrong number of arguments to " REGISTER);
    require(lua, lua_tostring(lua, 2) != NULL, "first argument to " REGISTER " must be a string");
    require(lua, lua_isfunction(lua, 3), "second argument to " REGISTER " must be a function");
    lua_rawseti(lua, 1, BZS_FUNCTION_CALLBACK);
    lua_rawseti(lua, 1, BZS_FUNCTION_NAME);
}

static int register_function(lua_State *lua) {
    require(lua, lua_istable(lua, REGISTERED), REGISTER " can only be called on FUNCTION LOAD command");
    lua_createtable(lua, BZS_FUNCTION_FLAGS, 0);
    lua_insert(lua, 1);
    (lua_gettop(lua) == 2 ? take_named : take_positional)(lua);
    struct bzs_slice name = bzs_library_text(lua, 1, BZS_FUNCTION_NAME);
    const char *error = bzs_library_name_error(name);
    require(lua, error == NULL, error);
    bzs_library_push_key(lua, name);
    lua_pushvalue(lua, -1);
    lua_rawget(lua, REGISTERED);
    require(lua, lua_isnil(lua, -1), "Function already exists in the library");
    lua_pop(lua, 1);
    lua_pushvalue(lua, 1);
    lua_rawset(lua, REGISTERED);
    return 0;
}

/** Pushes the globals for loading a library. redis.register_function() must be on top of the stack. */
static void push_globals(lua_State *lua) {
    static const char *const shared[] = {"log",         "LOG_DEBUG",     "LOG_VERBOSE",      "LOG_NOTICE",
                                         "LOG_WARNING", "REDIS_VERSION", "REDIS_VERSION_NUM"};
    lua_newtable(lua);
    lua_newtable(lua);
    lua_pushvalue(lua, -3);
    lua_setfield(lua, -2, "register_function");
    lua_getglobal(lua, "redis");
    for (size_t i = 0; i < sizeof shared / sizeof shared[0]; i++) {
        lua_getfield(lua, -1, shared[i]);
        lua_setfield(lua, -3, shared[i]);
    }
    lua_pop(lua, 1);
    bzs_lua_make_globals_readonly(lua);
    lua_pushvalue(lua, -1);
    lua_setfield(lua, -3, "redis");
    lua_setfield(lua, -2, "server"); /* `server` is Valkey's name for the table `redis`. */
    bzs_lua_make_globals_readonly(lua);
}

/**
 * Adds a prefix to the error on top of the stack and returns false. If the script was stopped for lack of
 * memory or time, it raises that error instead.
 */
static bool prefix_error(lua_State *lua, const char *prefix) {
    bzs_lua_count_work(lua, 0);
    if (lua_istable(lua, -1))
        lua_getfield(lua, -1, "err");
    const char *error = lua_isstring(lua, -1) ? lua_tostring(lua, -1) : "unknown error";
    lua_pushfstring(lua, "%s%s", prefix, error + (strncmp(error, "ERR ", 4) == 0 ? 4 : 0));
    return false;
}

/** Runs the chunk on top of the stack, and pushes the functions that it has registered. */
static bool run_chunk(lua_State *lua, int64_t limit_ms) {
    int chunk = lua_gettop(lua), registrar = chunk + 1, globals = chunk + 2;
    lua_newtable(lua);
    lua_pushcclosure(lua, register_function, 1);
    push_globals(lua);
    lua_pushvalue(lua, chunk);
    lua_pushvalue(lua, globals);
    lua_setfenv(lua, -2);
    bzs_lua_limit_time(lua, limit_ms, "ERR " WHILE_RUNNING "FUNCTION LOAD timeout");
    int status = lua_pcall(lua, 0, 0, 0);
    bzs_lua_limit_time(lua, 0, NULL);
    if (status != 0)
        return prefix_error(lua, WHILE_RUNNING);
    /* The registered functions keep the read-only proxy `globals` as their environment. From now on, that
     * proxy gives access to the normal globals. */
    lua_getmetatable(lua, LUA_GLOBALSINDEX);
    lua_setmetatable(lua, globals);
    lua_getupvalue(lua, registrar, 1);
    lua_pushnil(lua);
    lua_setupvalue(lua, registrar, 1);
    return true;
}

bool bzs_library_run(lua_State *lua, int64_t limit_ms) {
    int library = lua_gettop(lua);
    struct bzs_slice engine = bzs_library_text(lua, library, BZS_LIBRARY_ENGINE);
    struct bzs_slice code = bzs_library_text(lua, library, BZS_LIBRARY_CODE);
    size_t skipped = bzs_library_head_size(code) - 1; /* The newline stays, so line numbers do not change. */
    luaL_checkstack(lua, LUA_MINSTACK, "library");
    if (!bzs_slice_is(engine, "lua")) {
        lua_pushfstring(lua, "Engine '%s' not found", engine.data);
        return false;
    }
    if (!bzs_lua_compile(lua, (struct bzs_slice){code.data + skipped, code.size - skipped}, "@user_function"))
        return prefix_error(lua, "Error compiling function: ");
    if (!run_chunk(lua, limit_ms))
        return false;
    lua_pushnil(lua);
    if (lua_next(lua, -2) == 0) {
        lua_pushliteral(lua, "No functions registered");
        return false;
    }
    lua_pop(lua, 2);
    lua_rawseti(lua, library, BZS_LIBRARY_FUNCTIONS);
    lua_settop(lua, library);
    return true;
}

bool bzs_library_create(lua_State *lua) {
    struct bzs_slice code = bzs_lua_check_text(lua, -1);
    struct bzs_library_head head =
        bzs_library_head_read(code, lua_newuserdata(lua, bzs_library_head_size(code)));
    if (head.error != NULL) {
        lua_pushstring(lua, head.error);
        lua_pushlstring(lua, head.bad_word.data, head.bad_word.size);
        lua_concat(lua, 2);
        return false;
    }
    lua_createtable(lua, BZS_LIBRARY_FUNCTIONS, 0);
    lua_pushlstring(lua, head.name.data, head.name.size);
    lua_rawseti(lua, -2, BZS_LIBRARY_NAME);
    lua_pushvalue(lua, -3);
    lua_rawseti(lua, -2, BZS_LIBRARY_CODE);
    lua_pushlstring(lua, head.engine.data, head.engine.size);
    lua_rawseti(lua, -2, BZS_LIBRARY_ENGINE);
    lua_newtable(lua);
    lua_rawseti(lua, -2, BZS_LIBRARY_FUNCTIONS);
    lua_replace(lua, -3);
    lua_pop(lua, 1);
    return true;
}
