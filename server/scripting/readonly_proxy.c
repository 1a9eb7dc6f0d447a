/** Read-only proxies for tables; see sandbox.h. */
#include "scripting/sandbox.h"

#define READONLY "Attempt to modify a readonly table"

/**
 * The `__newindex` of every read-only proxy. The real table of globals has it too. Scripts can access neither
 * that table nor this function, so any table with it that a script passes is a proxy.
 */
static int refuse_write(lua_State *lua) {
    return luaL_error(lua, READONLY);
}

static int refuse_global(lua_State *lua) {
    if (!lua_isstring(lua, 2))
        return luaL_error(lua, "Second argument to luaProtectedTableError must be a string or number");
    return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                      lua_tostring(lua, 2));
}

void bzs_lua_make_readonly(lua_State *lua) {
    lua_newtable(lua);
    lua_createtable(lua, 0, 3);
    lua_pushvalue(lua, -3);
    lua_setfield(lua, -2, "__index");
    lua_pushcfunction(lua, refuse_write);
    lua_setfield(lua, -2, "__newindex");
    lua_pushvalue(lua, -2); /* getmetatable() returns the proxy itself. */
    lua_setfield(lua, -2, "__metatable");
    lua_setmetatable(lua, -2);
    lua_replace(lua, -2);
}

void bzs_lua_make_globals_readonly(lua_State *lua) {
    lua_createtable(lua, 0, 2);
    lua_pushcfunction(lua, refuse_global);
    lua_setfield(lua, -2, "__index");
    lua_pushcfunction(lua, refuse_write);
    lua_setfield(lua, -2, "__newindex");
    lua_setmetatable(lua, -2);
    bzs_lua_make_readonly(lua);
}

bool bzs_lua_push_proxied(lua_State *lua, int index) {
    if (!luaL_getmetafield(lua, index, "__newindex"))
        return false;
    bool is_view = lua_tocfunction(lua, -1) == refuse_write;
    lua_pop(lua, 1);
    return is_view && luaL_getmetafield(lua, index, "__index");
}

void bzs_lua_check_writable(lua_State *lua, int index) {
    luaL_checktype(lua, index, LUA_TTABLE);
    if (bzs_lua_push_proxied(lua, index)) {
        lua_pushliteral(lua, READONLY);
        lua_error(lua);
    }
}
