/** Lets a script read the globals without their read-only proxy; see sandbox.h. */
#include "scripting/interpreter.h"
#include "scripting/sandbox.h"
#include "scripting/source_text.h"

enum { TOKEN_WORK = 4 };

/**
 * Returns false if this name cannot be assigned here. In Lua's grammar, an assigned name either follows
 * `function`, or is followed by `=` or a comma. It is then the first word of a statement or follows a comma.
 */
static bool may_be_assigned(struct bzs_slice previous, struct bzs_slice next) {
    if (bzs_token_is(previous, "(") || bzs_token_is(previous, "local"))
        return false;
    return bzs_token_is(previous, "function") || bzs_token_is(next, ",") ||
           (bzs_token_is(next, "=") && next.data[1] != '=');
}

/** Returns true if the name is in the table on top of the stack, or will be when a script runs. */
static bool is_global(lua_State *lua, struct bzs_slice name) {
    lua_pushlstring(lua, name.data, name.size);
    lua_rawget(lua, -2);
    const bool is_there = !lua_isnil(lua, -1);
    lua_pop(lua, 1);
    return is_there || bzs_token_is(name, "KEYS") || bzs_token_is(name, "ARGV");
}

static bool may_assign_global(lua_State *lua, const char *begin, const char *end) {
    struct bzs_slice previous = {begin, 0}, token = bzs_source_token_after(previous, end);
    while (token.size > 0) {
        const struct bzs_slice next = bzs_source_token_after(token, end);
        bzs_lua_count_work(lua, TOKEN_WORK);
        if (bzs_source_is_name_byte(*token.data) && may_be_assigned(previous, next) && is_global(lua, token))
            return true;
        previous = token;
        token = next;
    }
    return false;
}

void bzs_lua_bypass_globals_proxy(lua_State *lua, struct bzs_slice text) {
    const int function = lua_gettop(lua);
    lua_pushlstring(lua, text.data, text.size);
    const char *begin = lua_tostring(lua, -1);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, BZS_LUA_GLOBALS);
    if (!may_assign_global(lua, begin, begin + text.size))
        lua_setfenv(lua, function);
    lua_settop(lua, function);
}
