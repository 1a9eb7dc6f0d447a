/*
 * Runs a Lua check, which gets the input as `...`, in a bare interpreter with the script libraries. The check
 * then runs with one allocation refused. That run may fail, but the check must pass again afterwards.
 */
#ifndef BLITZDB_TESTS_LUA_CHECK_H
#define BLITZDB_TESTS_LUA_CHECK_H

#include <stdio.h>
#include <stdlib.h>

#include <lualib.h>

#include "scripting/libraries/libraries.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint64_t run_number, allocations, refused_allocation;

void bzs_lua_count_work(lua_State *lua, size_t work) {
    (void)lua;
    (void)work;
}

uint64_t bzs_lua_run_number(lua_State *lua) {
    (void)lua;
    return run_number;
}

/** Uses a separate malloc() block for each object, so that a sanitizer knows its bounds. */
static void *allocate(void *context, void *block, size_t old_size, size_t size) {
    (void)context;
    if (size == 0) {
        free(block);
        return NULL;
    }
    return size > old_size && ++allocations == refused_allocation ? NULL : realloc(block, size);
}

static void require_ok(lua_State *lua, int status) {
    if (status != LUA_OK) {
        (void)fprintf(stderr, "%s\n", lua_tostring(lua, -1));
        abort();
    }
}

static lua_State *open_interpreter(const char *check) {
    static const luaL_Reg libraries[] = {
        {"_G", luaopen_base},          {"string", luaopen_string},          {"bit", bzs_lua_open_bit},
        {"cjson", bzs_lua_open_cjson}, {"cmsgpack", bzs_lua_open_cmsgpack}, {"struct", bzs_lua_open_struct}};
    lua_State *lua = lua_newstate(allocate, NULL);
    for (size_t i = 0; i < sizeof libraries / sizeof libraries[0]; i++) {
        lua_pushcfunction(lua, libraries[i].func);
        lua_call(lua, 0, 1);
        lua_setglobal(lua, libraries[i].name);
    }
    require_ok(lua, luaL_loadstring(lua, check));
    return lua;
}

static int run_once(lua_State *lua, const uint8_t *data, size_t size, uint64_t refused) {
    lua_settop(lua, 1);
    lua_pushvalue(lua, 1);
    lua_pushlstring(lua, (const char *)data, size);
    run_number++;
    allocations = 0;
    refused_allocation = refused;
    int status = lua_pcall(lua, 1, 0, 0);
    refused_allocation = 0;
    return status;
}

static int check_input(const char *check, const uint8_t *data, size_t size) {
    lua_State *lua = open_interpreter(check);
    require_ok(lua, run_once(lua, data, size, 0));
    (void)run_once(lua, data, size, 1 + size % (allocations + 1));
    require_ok(lua, run_once(lua, data, size, 0));
    lua_close(lua);
    return 0;
}

#endif
