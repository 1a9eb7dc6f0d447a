/** Lua's basic functions, and those of `coroutine` and `os`. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "scripting/interpreter.h"
#include "scripting/sandbox.h"
#include "scripting/standard/standard.h"
#include "scripting/values.h"

/** Unwinding the stack costs about as much as this many instructions. */
enum { ERROR_WORK = 1000 };

/**
 * Calls the function at index 2 in protected mode, with the values above it as arguments. It stores a boolean
 * at index 1 that says whether the call succeeded.
 */
static bool call_protected(lua_State *lua, int handler) {
    bzs_lua_count_work(lua, 1);
    bool is_fine = lua_pcall(lua, lua_gettop(lua) - 2, LUA_MULTRET, handler) == 0;
    bzs_lua_count_work(lua, is_fine ? 0 : ERROR_WORK);
    lua_pushboolean(lua, is_fine);
    lua_replace(lua, 1);
    return is_fine;
}

/**
 * Implements pcall(). If the error is a table with an `err` field, as from redis.call(), it returns that
 * field's text.
 */
static int base_pcall(lua_State *lua) {
    luaL_checkany(lua, 1);
    lua_pushnil(lua);
    lua_insert(lua, 1);
    if (!call_protected(lua, 0) && lua_istable(lua, 2) && bzs_lua_push_field(lua, 2, "err", LUA_TSTRING))
        lua_replace(lua, 2);
    return lua_gettop(lua);
}

/**
 * Calls the error handler of xpcall(), unless the script has been stopped. The handler would then run inside
 * the count hook, where nothing could stop it.
 */
static int handle_unless_stopped(lua_State *lua) {
    return bzs_interpreter_of(lua)->run.stop != NULL ? 1 : bzs_lua_forward(lua, 1);
}

static int base_xpcall(lua_State *lua) {
    luaL_checkany(lua, 2);
    lua_settop(lua, 2);
    lua_pushcclosure(lua, handle_unless_stopped, 1);
    lua_insert(lua, 1);
    call_protected(lua, 1);
    return lua_gettop(lua);
}

static int return_failure(lua_State *lua) {
    lua_pushnil(lua);
    lua_insert(lua, -2);
    return 2;
}

static int base_loadstring(lua_State *lua) {
    struct bzs_slice text = bzs_lua_check_text(lua, 1);
    return bzs_lua_compile(lua, text, luaL_optstring(lua, 2, text.data)) ? 1 : return_failure(lua);
}

static int join_pieces(lua_State *lua) {
    luaL_Buffer text;
    luaL_buffinit(lua, &text);
    for (;;) {
        bzs_lua_count_work(lua, 8);
        lua_pushvalue(lua, 1);
        lua_call(lua, 0, 1);
        if (!lua_isnil(lua, -1) && !lua_isstring(lua, -1))
            return luaL_error(lua, "reader function must return a string");
        if (lua_objlen(lua, -1) == 0)
            break;
        luaL_addvalue(&text);
    }
    lua_pop(lua, 1);
    luaL_pushresult(&text);
    return 1;
}

static int base_load(lua_State *lua) {
    const char *name = luaL_optstring(lua, 2, "=(load)");
    luaL_checktype(lua, 1, LUA_TFUNCTION);
    lua_pushcfunction(lua, join_pieces);
    lua_pushvalue(lua, 1);
    bool is_loaded = lua_pcall(lua, 1, 1, 0) == 0 && bzs_lua_compile(lua, bzs_lua_check_text(lua, -1), name);
    return is_loaded ? 1 : return_failure(lua);
}

static int base_tostring(lua_State *lua) {
    luaL_checkany(lua, 1);
    bzs_lua_count_work(lua, 8);
    if (!lua_istable(lua, 1) || !luaL_callmeta(lua, 1, "__tostring"))
        bzs_lua_push_text_of(lua, 1);
    return 1;
}

/**
 * Parses the argument of tonumber() in a base other than 10. Lua 5.1 reads an unsigned 64-bit integer there,
 * so a negative number wraps around.
 */
static bool read_in_base(lua_State *lua, int base, lua_Number *number_out) {
    const char *text = luaL_checkstring(lua, 1);
    char *end = NULL;
    luaL_argcheck(lua, base >= 2 && base <= 36, 2, "base out of range");
    *number_out = (lua_Number)strtoull(text, &end, base);
    return end != text && end[strspn(end, " \f\n\r\t\v")] == '\0';
}

static int base_tonumber(lua_State *lua) {
    int base = bzs_lua_opt_int(lua, 2, 10);
    lua_Number number = 0;
    int is_number = 0;
    if (base == 10) {
        luaL_checkany(lua, 1);
        number = lua_tonumberx(lua, 1, &is_number);
    } else {
        is_number = read_in_base(lua, base, &number);
    }
    if (is_number)
        lua_pushnumber(lua, number);
    else
        lua_pushnil(lua);
    return 1;
}

static int base_select(lua_State *lua) {
    int count = lua_gettop(lua) - 1;
    if (lua_type(lua, 1) == LUA_TSTRING && lua_tostring(lua, 1)[0] == '#') {
        lua_pushinteger(lua, count);
        return 1;
    }
    int first = bzs_lua_check_int(lua, 1);
    first += first < 0 ? count + 1 : 0;
    luaL_argcheck(lua, first >= 1, 1, "index out of range");
    return first <= count ? count - first + 1 : 0;
}

static int base_error(lua_State *lua) {
    int level = bzs_lua_opt_int(lua, 2, 1);
    lua_settop(lua, 1);
    if (level > 0 && lua_isstring(lua, 1)) {
        luaL_where(lua, level);
        lua_insert(lua, 1);
        lua_concat(lua, 2);
    }
    return lua_error(lua);
}

static int base_unpack(lua_State *lua) {
    luaL_checktype(lua, 1, LUA_TTABLE);
    int first = bzs_lua_opt_int(lua, 2, 1), last = bzs_lua_opt_int(lua, 3, (int)lua_objlen(lua, 1));
    int64_t count = first <= last ? (int64_t)last - first + 1 : 0;
    if (count > BZS_LUA_VALUES_MAX || !lua_checkstack(lua, (int)count))
        return luaL_error(lua, "too many results to unpack");
    bzs_lua_count_work(lua, (size_t)count);
    for (int i = 0; i < count; i++)
        lua_rawgeti(lua, 1, first + i);
    return (int)count;
}

/** Implements pairs(). For a read-only proxy, it iterates over a copy of the real table. */
static int base_pairs(lua_State *lua) {
    luaL_checktype(lua, 1, LUA_TTABLE);
    lua_settop(lua, 1);
    if (bzs_lua_push_proxied(lua, 1)) {
        lua_newtable(lua);
        lua_replace(lua, 1);
        for (lua_pushnil(lua); lua_next(lua, 2) != 0; lua_rawset(lua, 1)) {
            lua_pushvalue(lua, -2);
            lua_insert(lua, -2);
        }
    }
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_pushvalue(lua, 1);
    lua_call(lua, 1, 3);
    return 3;
}

static int base_rawget(lua_State *lua) {
    luaL_checktype(lua, 1, LUA_TTABLE);
    luaL_checkany(lua, 2);
    lua_settop(lua, 2);
    if (bzs_lua_push_proxied(lua, 1))
        lua_replace(lua, 1);
    lua_rawget(lua, 1);
    return 1;
}

static int base_rawset(lua_State *lua) {
    bzs_lua_check_writable(lua, 1);
    luaL_checkany(lua, 2);
    luaL_checkany(lua, 3);
    lua_settop(lua, 3);
    lua_rawset(lua, 1);
    return 1;
}

static int base_setmetatable(lua_State *lua) {
    bzs_lua_check_writable(lua, 1);
    luaL_argcheck(lua, lua_isnil(lua, 2) || lua_istable(lua, 2), 2, "nil or table expected");
    if (luaL_getmetafield(lua, 1, "__metatable"))
        return luaL_error(lua, "cannot change a protected metatable");
    lua_settop(lua, 2);
    lua_setmetatable(lua, 1);
    return 1;
}

/**
 * Implements collectgarbage(). Only the option "count" has an effect, because later scripts use the same
 * collector.
 */
static int base_collectgarbage(lua_State *lua) {
    static const char *const options[] = {"count",   "step",     "collect",    "stop",
                                          "restart", "setpause", "setstepmul", NULL};
    int option = luaL_checkoption(lua, 1, "collect", options);
    if (option == 1)
        lua_pushboolean(lua, true);
    else
        lua_pushnumber(lua, option == 0 ? (lua_Number)bzs_interpreter_of(lua)->used / 1024 : 0);
    return 1;
}

const luaL_Reg bzs_lua_base[] = {
    {"pcall", base_pcall},
    {"xpcall", base_xpcall},
    {"loadstring", base_loadstring},
    {"load", base_load},
    {"tostring", base_tostring},
    {"tonumber", base_tonumber},
    {"select", base_select},
    {"error", base_error},
    {"unpack", base_unpack},
    {"pairs", base_pairs},
    {"rawget", base_rawget},
    {"rawset", base_rawset},
    {"setmetatable", base_setmetatable},
    {"collectgarbage", base_collectgarbage},
    {NULL, NULL},
};

/**
 * Creates a coroutine. A C function is refused as its body, because nested coroutines of C functions could
 * overflow the C stack without ever running the count hook, which checks the stack.
 */
static int coroutine_make(lua_State *lua) {
    luaL_argcheck(lua, lua_isfunction(lua, 1) && !lua_iscfunction(lua, 1), 1, "Lua function expected");
    return bzs_lua_forward(lua, 1);
}

const luaL_Reg bzs_lua_coroutine[] = {{"create", coroutine_make}, {"wrap", coroutine_make}, {NULL, NULL}};

/**
 * Implements os.clock() with the thread's CPU time, which works because a running script stays on one thread.
 * The process's CPU time would include the work for other clients.
 */
static int os_clock(lua_State *lua) {
    lua_pushnumber(lua, (lua_Number)bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID) / 1e9);
    return 1;
}

int bzs_lua_open_os(lua_State *lua) {
    lua_pushcfunction(lua, os_clock);
    bzs_lua_wrap(lua, "clock");
    return 1;
}
