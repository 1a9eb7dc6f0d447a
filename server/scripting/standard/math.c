/** The functions of `math`. As in Redis, random numbers come from the algorithm of POSIX lrand48(). */
#include <math.h>

#include "scripting/interpreter.h"
#include "scripting/standard/standard.h"
#include "session/shared/shared.h"

#define IS_SEEDED (UINT64_C(1) << 48)

/** Returns a random number in [0, 1). A script that has not called math.randomseed() gets a unique seed. */
static lua_Number next_random(struct bzs_interpreter *interpreter) {
    struct bzs_lua_run *run = &interpreter->run;
    if (run->random == 0) {
        uint64_t unique[] = {(uintptr_t)interpreter, interpreter->run_number,
                             (uint64_t)bzs_clock_ns(CLOCK_MONOTONIC)};
        run->random = bzs_hash(&run->server->hash_key, unique, sizeof(unique));
    }
    uint64_t bits = (run->random * UINT64_C(0x5deece66d) + 0xb) % IS_SEEDED;
    run->random = bits | IS_SEEDED;
    return (lua_Number)((bits >> 17) % INT32_MAX) / INT32_MAX;
}

static int math_random(lua_State *lua) {
    lua_Number number = next_random(bzs_interpreter_of(lua));
    int count = lua_gettop(lua);
    if (count > 2)
        return luaL_error(lua, "wrong number of arguments");
    if (count > 0) {
        lua_Number min = count == 2 ? bzs_lua_check_int(lua, 1) : 1, max = bzs_lua_check_int(lua, count);
        luaL_argcheck(lua, min <= max, count, "interval is empty");
        number = floor(number * (max - min + 1)) + min;
    }
    lua_pushnumber(lua, number);
    return 1;
}

static int math_randomseed(lua_State *lua) {
    uint64_t seed = (uint32_t)bzs_lua_truncate(luaL_checknumber(lua, 1));
    bzs_interpreter_of(lua)->run.random = IS_SEEDED | seed << 16 | 0x330e;
    return 0;
}

/**
 * Implements math.log(). As in Lua 5.1, a second argument is ignored, whereas LuaJIT would use it as the
 * base.
 */
static int math_log(lua_State *lua) {
    lua_pushnumber(lua, log(luaL_checknumber(lua, 1)));
    return 1;
}

static int math_mod(lua_State *lua) {
    lua_Number dividend = luaL_checknumber(lua, 1);
    lua_pushnumber(lua, fmod(dividend, luaL_checknumber(lua, 2)));
    return 1;
}

static int math_ldexp(lua_State *lua) {
    lua_Number fraction = luaL_checknumber(lua, 1);
    lua_pushnumber(lua, ldexp(fraction, bzs_lua_check_int(lua, 2)));
    return 1;
}

static int math_deg(lua_State *lua) {
    lua_pushnumber(lua, luaL_checknumber(lua, 1) / (M_PI / 180));
    return 1;
}

static int math_rad(lua_State *lua) {
    lua_pushnumber(lua, luaL_checknumber(lua, 1) * (M_PI / 180));
    return 1;
}

/**
 * Implements math.min() and math.max() as Lua 5.1 does. Of two arguments that are equal or unordered (NaN),
 * Lua 5.1 keeps the first and LuaJIT the second.
 */
static int push_extreme(lua_State *lua, bool is_maximum) {
    lua_Number extreme = luaL_checknumber(lua, 1);
    for (int i = 2, count = lua_gettop(lua); i <= count; i++) {
        lua_Number number = luaL_checknumber(lua, i);
        if (is_maximum ? number > extreme : number < extreme)
            extreme = number;
    }
    lua_pushnumber(lua, extreme);
    return 1;
}

static int math_min(lua_State *lua) {
    return push_extreme(lua, false);
}

static int math_max(lua_State *lua) {
    return push_extreme(lua, true);
}

const luaL_Reg bzs_lua_math[] = {
    {"random", math_random}, {"randomseed", math_randomseed},
    {"log", math_log},       {"mod", math_mod},
    {"ldexp", math_ldexp},   {"deg", math_deg},
    {"rad", math_rad},       {"min", math_min},
    {"max", math_max},       {NULL, NULL},
};
