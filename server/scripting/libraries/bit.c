/*
 * The `bit` library is LuaJIT's, except for tohex(), which in LuaJIT can write more than Redis's eight
 * digits.
 */
#include <lualib.h>

#include "scripting/libraries/libraries.h"

/** Converts an argument with bit.tobit(), which is the upvalue. */
static lua_Integer check_bits(lua_State *lua, int index) {
    double number = luaL_checknumber(lua, index);
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_pushnumber(lua, number);
    lua_call(lua, 1, 1);
    lua_Integer bits = lua_tointeger(lua, -1);
    lua_pop(lua, 1);
    return bits;
}

static int to_hex(lua_State *lua) {
    uint32_t bits = (uint32_t)check_bits(lua, 1);
    lua_Integer wanted = lua_isnone(lua, 2) ? 8 : check_bits(lua, 2);
    const char *digits = wanted < 0 ? "0123456789ABCDEF" : "0123456789abcdef";
    size_t size = wanted < -8 || wanted > 8 ? 8 : (size_t)(wanted < 0 ? -wanted : wanted);
    char text[8];
    for (size_t i = size; i-- > 0; bits >>= 4)
        text[i] = digits[bits & 15];
    lua_pushlstring(lua, text, size);
    return 1;
}

int bzs_lua_open_bit(lua_State *lua) {
    lua_pushcfunction(lua, luaopen_bit);
    lua_call(lua, 0, 1);
    lua_getfield(lua, -1, "tobit");
    lua_pushcclosure(lua, to_hex, 1);
    lua_setfield(lua, -2, "tohex");
    return 1;
}
