/* The `cjson` table and its settings, which last until the end of the script that changes them. */
#include <limits.h>

#include "scripting/libraries/json.h"
#include "scripting/libraries/libraries.h"

static const char *const on_off[] = {"off", "on", NULL};
static const char *const on_off_null[] = {"off", "on", "null", NULL};

static const struct setting {
    /**
     * The Lua function that changes the setting, or NULL if the function of the previous row takes it as a
     * further argument.
     */
    const char *function;
    const char *const *words; /**< NULL if the setting is a number. */
    int fallback, min, max;
} settings[BZS_JSON_SETTINGS] = {
    [BZS_JSON_SPARSE_CONVERT] = {"encode_sparse_array", on_off, BZS_JSON_OFF, 0, 0},
    [BZS_JSON_SPARSE_RATIO] = {NULL, NULL, 2, 0, INT_MAX},
    [BZS_JSON_SPARSE_SAFE] = {NULL, NULL, 10, 0, INT_MAX},
    [BZS_JSON_ENCODE_DEPTH] = {"encode_max_depth", NULL, 1000, 1, INT_MAX},
    [BZS_JSON_DECODE_DEPTH] = {"decode_max_depth", NULL, 1000, 1, INT_MAX},
    [BZS_JSON_PRECISION] = {"encode_number_precision", NULL, 14, 1, 14},
    [BZS_JSON_KEEP_BUFFER] = {"encode_keep_buffer", on_off, BZS_JSON_ON, 0, 0},
    [BZS_JSON_ENCODE_INVALID] = {"encode_invalid_numbers", on_off_null, BZS_JSON_OFF, 0, 0},
    [BZS_JSON_DECODE_INVALID] = {"decode_invalid_numbers", on_off, BZS_JSON_ON, 0, 0},
    [BZS_JSON_MARK_ARRAYS] = {"decode_array_with_array_mt", on_off, BZS_JSON_OFF, 0, 0},
};

/** The current settings, which are the first upvalue of every function. */
struct config {
    /**
     * If true, the settings are reset for each script. It is false for a table from cjson.new(), which a
     * function library may keep.
     */
    bool is_shared;
    uint64_t run;
    int values[BZS_JSON_SETTINGS];
};

static void reset(lua_State *lua, struct config *config) {
    config->run = bzs_lua_run_number(lua);
    for (int i = 0; i < BZS_JSON_SETTINGS; i++)
        config->values[i] = settings[i].fallback;
}

static int *values_of(lua_State *lua) {
    struct config *config = lua_touserdata(lua, lua_upvalueindex(1));
    if (config->is_shared && config->run != bzs_lua_run_number(lua))
        reset(lua, config);
    return config->values;
}

static int check_value(lua_State *lua, int index, const struct setting *setting) {
    if (setting->words != NULL)
        return lua_isboolean(lua, index) ? lua_toboolean(lua, index)
                                         : luaL_checkoption(lua, index, NULL, setting->words);
    int value = bzs_lua_check_int(lua, index);
    if (value < setting->min || value > setting->max) /* Redis always reports the error for argument 1. */
        luaL_argerror(lua, 1,
                      lua_pushfstring(lua, "expected integer between %d and %d", setting->min, setting->max));
    return value;
}

static void push_value(lua_State *lua, int value, const struct setting *setting) {
    if (setting->words == NULL)
        lua_pushinteger(lua, value);
    else if (value == BZS_JSON_NULL)
        lua_pushstring(lua, setting->words[value]);
    else
        lua_pushboolean(lua, value);
}

/**
 * Sets the values that are not nil, and returns the resulting values. The second upvalue selects the setting.
 */
static int configure(lua_State *lua) {
    lua_Integer first = lua_tointeger(lua, lua_upvalueindex(2));
    int count = first == BZS_JSON_SPARSE_CONVERT ? 3 : 1;
    int *values = values_of(lua) + first;
    luaL_argcheck(lua, lua_gettop(lua) <= count, count + 1, "found too many arguments");
    lua_settop(lua, count);
    for (int i = 0; i < count; i++) {
        if (!lua_isnil(lua, i + 1))
            values[i] = check_value(lua, i + 1, &settings[first + i]);
        push_value(lua, values[i], &settings[first + i]);
    }
    return count;
}

static int encode(lua_State *lua) {
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    return bzs_json_encode(lua, values_of(lua));
}

static int decode(lua_State *lua) {
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    return bzs_json_decode(lua, values_of(lua));
}

static int create(lua_State *lua);

static int push_library(lua_State *lua, bool is_shared) {
    static const luaL_Reg functions[] = {
        {"encode", encode}, {"decode", decode}, {"new", create}, {NULL, NULL}};
    lua_newtable(lua);
    struct config *config = lua_newuserdata(lua, sizeof *config);
    config->is_shared = is_shared;
    reset(lua, config);
    for (int i = 0; i < BZS_JSON_SETTINGS; i++) {
        if (settings[i].function == NULL)
            continue;
        lua_pushvalue(lua, -1);
        lua_pushinteger(lua, i);
        lua_pushcclosure(lua, configure, 2);
        lua_setfield(lua, -3, settings[i].function);
    }
    luaL_setfuncs(lua, functions, 1);
    lua_pushlightuserdata(lua, NULL);
    lua_setfield(lua, -2, "null");
    lua_pushliteral(lua, "cjson");
    lua_setfield(lua, -2, "_NAME");
    lua_pushliteral(lua, "2.1.0");
    lua_setfield(lua, -2, "_VERSION");
    return 1;
}

static int create(lua_State *lua) {
    return push_library(lua, false);
}

int bzs_lua_open_cjson(lua_State *lua) {
    return push_library(lua, true);
}
