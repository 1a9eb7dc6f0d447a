/* Shows the least that a server must spend on GET, SET and EVALSHA, including the network.
 *
 *     work_floor PORT
 *
 * It parses the commands, and makes one lookup in a hash table for each of them. The table has a fixed size
 * and a weak hash function, and stores only the hash of a key and 7 bytes of its value. There are no locks,
 * permissions, statistics or expiry times.
 *
 * EVALSHA runs the script of the last SCRIPT LOAD in LuaJIT, without a sandbox, a time limit or a rollback.
 * `redis.call()` makes one lookup, changes nothing, and returns "token" for a GET and 2 for other commands.
 */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include <lauxlib.h>
#include <lua.h>

#include "floor_command.h"

enum { SLOT_BITS = 18, SLOT_COUNT = 1 << SLOT_BITS, COMMANDS_MAX = 256, REPLY_SIZE_MAX = 16 };

struct slot {
    uint64_t hash; /**< 0 in an empty slot */
    char value[7];
    uint8_t size;
};

static struct slot slots[SLOT_COUNT];
static size_t key_count;
static lua_State *lua;

/* These values stay on the Lua stack. */
enum { KEYS_AT = 1, ARGV_AT, SCRIPT_AT };

/* -- The table --------------------------------------------------------------------------------------- */

/** Hashes only the last eight bytes of a key, in which the keys of the benchmarks differ. */
static uint64_t hash_of(struct word key) {
    uint64_t end = key.size;
    if (key.size >= sizeof end)
        memcpy(&end, key.data + key.size - sizeof end, sizeof end);
    end *= UINT64_C(0x9E3779B97F4A7C15);
    return (end ^ end >> 32) * UINT64_C(0xD6E8FEB86659FD93) | 1;
}

static struct slot *home_of(uint64_t hash) {
    return &slots[hash >> (64 - SLOT_BITS)];
}

/** Returns the slot that has a hash, or else the empty slot for it. */
static struct slot *find(uint64_t hash) {
    struct slot *slot = home_of(hash);
    while (slot->hash != 0 && slot->hash != hash)
        slot = slot + 1 < slots + SLOT_COUNT ? slot + 1 : slots;
    return slot;
}

/* -- Commands. Each writes its reply at `to`, and returns the end of the reply. ------------------------ */

static char *put(char *to, const char *text) {
    return mempcpy(to, text, strlen(text));
}

static char *run_get(char *to, const struct command *command) {
    const struct slot *slot = find(command->hash);
    memcpy(to, (char[]){'$', (char)('0' + slot->size), '\r', '\n'}, 4);
    memcpy(to + 4, slot->value, sizeof slot->value);
    return put(to + 4 + slot->size, "\r\n");
}

static char *run_set(char *to, const struct command *command) {
    struct slot *slot = find(command->hash);
    const struct word value = command->words[2];
    key_count += slot->hash == 0;
    floor_require(value.size <= sizeof slot->value && key_count < SLOT_COUNT,
                  "the table has no room for a value");
    slot->hash = command->hash;
    slot->size = (uint8_t)value.size;
    memcpy(slot->value, value.data, value.size);
    return put(to, "+OK\r\n");
}

static int call_from_script(lua_State *state) {
    struct word key;
    key.data = luaL_checklstring(state, 2, &key.size);
    const struct slot *slot = find(hash_of(key));
    if (strcmp(luaL_checkstring(state, 1), "get") == 0)
        lua_pushstring(state, slot->hash == 0 ? "token" : "");
    else
        lua_pushinteger(state, 2 + slot->size);
    return 1;
}

static char *run_script_load(char *to, const struct command *command) {
    lua_settop(lua, ARGV_AT);
    floor_require(luaL_loadbuffer(lua, command->words[2].data, command->words[2].size, "script") == 0,
                  "the script does not compile");
    return put(to, "$1\r\n0\r\n");
}

/** Runs the script with one key and one argument. */
static char *run_evalsha(char *to, const struct command *command) {
    for (int table = KEYS_AT; table <= ARGV_AT; table++) {
        lua_pushlstring(lua, command->words[2 + table].data, command->words[2 + table].size);
        lua_rawseti(lua, table, 1);
    }
    lua_pushvalue(lua, SCRIPT_AT);
    floor_require(lua_pcall(lua, 0, 0, 0) == 0, "the script has failed");
    return put(to, ":1\r\n");
}

static char *run(char *to, const struct command *command) {
    const char initial = command->words[0].data[0];
    if (initial == 'G' && command->count == 2)
        return run_get(to, command);
    if (initial == 'S' && command->count == 3)
        return command->words[0].size == 3 ? run_set(to, command) : run_script_load(to, command);
    return initial == 'E' && command->count == 5 ? run_evalsha(to, command) : put(to, "$1\r\n0\r\n");
}

/* -- The protocol ------------------------------------------------------------------------------------ */

/** Parses all commands before it runs the first, so that their cache misses overlap. */
static size_t respond([[maybe_unused]] int client, const char *input, size_t size, const char **replies_out) {
    static struct command commands[COMMANDS_MAX];
    static char replies[COMMANDS_MAX * REPLY_SIZE_MAX];
    struct command *last = commands;
    for (const char *at = input; at < input + size; last++) {
        floor_require(last < commands + COMMANDS_MAX, "a read has too many commands");
        at = parse_command(at, input + size, last);
        last->hash = hash_of(last->words[last->count > 1]);
        __builtin_prefetch(home_of(last->hash));
    }
    char *to = replies;
    for (const struct command *command = commands; command < last; command++)
        to = run(to, command);
    *replies_out = replies;
    return (size_t)(to - replies);
}

int main(int argc, char *argv[]) {
    lua = luaL_newstate();
    floor_require(lua != NULL, "there is no memory for Lua");
    lua_newtable(lua);
    lua_pushcfunction(lua, call_from_script);
    lua_setfield(lua, -2, "call");
    lua_setglobal(lua, "redis");
    for (int table = KEYS_AT; table <= ARGV_AT; table++) {
        lua_newtable(lua);
        lua_pushvalue(lua, table);
        lua_setglobal(lua, table == KEYS_AT ? "KEYS" : "ARGV");
    }
    return floor_serve(argc, argv, respond);
}
