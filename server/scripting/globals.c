/**
 * Builds the globals of scripts. Only the LuaJIT functions that are listed here are exposed, so a newer
 * LuaJIT cannot add functions to the sandbox.
 */
#include <lualib.h>
#include <string.h>

#include "scripting/interpreter.h"
#include "scripting/libraries/libraries.h"
#include "scripting/sandbox.h"
#include "scripting/standard/standard.h"
#include "scripting/values.h"

/** One table of Lua's standard library, with the functions that are replaced and those that are kept. */
struct part {
    const char *name;
    const luaL_Reg *replaced;
    const char *kept;
};

static const struct part base = {"_G", bzs_lua_base,
                                 "_VERSION assert gcinfo getmetatable ipairs next rawequal type"};

static const struct part parts[] = {
    {"coroutine", bzs_lua_coroutine, "resume running status yield"},
    {"table", bzs_lua_table, "foreach foreachi getn maxn"},
    {"string", bzs_lua_string, "len lower reverse upper"},
    {"math", bzs_lua_math,
     "abs acos asin atan atan2 ceil cos cosh exp floor fmod frexp huge log10 modf pi pow sin sinh sqrt tan "
     "tanh"},
};

static const luaL_Reg libraries[] = {
    {"redis", bzs_lua_open_redis},   {"cjson", bzs_lua_open_cjson}, {"cmsgpack", bzs_lua_open_cmsgpack},
    {"struct", bzs_lua_open_struct}, {"bit", bzs_lua_open_bit},     {"os", bzs_lua_open_os},
};

static void push_part(lua_State *lua, const struct part *part) {
    lua_newtable(lua);
    lua_getglobal(lua, part->name);
    for (const char *name = part->kept; *name != '\0'; name += *name == ' ') {
        size_t size = strcspn(name, " ");
        lua_pushlstring(lua, name, size);
        lua_pushvalue(lua, -1);
        lua_rawget(lua, -3);
        lua_rawset(lua, -4);
        name += size;
    }
    for (const luaL_Reg *row = part->replaced; row->name != NULL; row++) {
        lua_getfield(lua, -1, row->name);
        lua_pushcclosure(lua, row->func, 1);
        lua_setfield(lua, -3, row->name);
    }
    lua_pop(lua, 1);
}

static void push_globals(lua_State *lua) {
    push_part(lua, &base);
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        push_part(lua, &parts[i]);
        bzs_lua_make_readonly(lua);
        lua_setfield(lua, -2, parts[i].name);
    }
    for (size_t i = 0; i < sizeof(libraries) / sizeof(libraries[0]); i++) {
        lua_pushcfunction(lua, libraries[i].func);
        lua_call(lua, 0, 1);
        bzs_lua_make_readonly(lua);
        lua_setfield(lua, -2, libraries[i].name);
    }
    lua_getfield(lua, -1, "redis");
    lua_setfield(lua, -2, "server");
}

/**
 * Protects the metatable of strings. Strings look up their methods in the real `string` table, but
 * getmetatable("") exposes only proxies.
 */
static void protect_string_metatable(lua_State *lua, int globals) {
    lua_getfield(lua, globals, "string");
    lua_pushliteral(lua, "");
    bzs_lua_push_proxied(lua, -2);
    bzs_lua_wrap(lua, "__index");
    lua_pushvalue(lua, -3);
    bzs_lua_wrap(lua, "__index");
    bzs_lua_make_readonly(lua);
    lua_setfield(lua, -2, "__metatable");
    lua_setmetatable(lua, -2);
    lua_pop(lua, 2);
}

void bzs_sandbox_open(lua_State *lua) {
    /* luaopen_jit() is left out, because it would start the JIT compiler. */
    static const lua_CFunction own[] = {luaopen_base, luaopen_table, luaopen_string, luaopen_math};
    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
        lua_pushcfunction(lua, own[i]);
        lua_call(lua, 0, 0);
    }
    push_globals(lua);
    int globals = lua_gettop(lua);
    protect_string_metatable(lua, globals);
    lua_pushvalue(lua, globals);
    bzs_lua_make_globals_readonly(lua);
    lua_pushliteral(lua, "_G");
    lua_pushvalue(lua, -2);
    lua_rawset(lua, globals);
    lua_replace(lua, LUA_GLOBALSINDEX);
    lua_rawseti(lua, LUA_REGISTRYINDEX, BZS_LUA_GLOBALS);
}
