#include "scripting/libraries/coding.h"

#include <limits.h>

#include "scripting/sort.h"

void bzs_lua_buffer_init(struct bzs_lua_buffer *out, lua_State *lua) {
    lua_pushnil(lua);
    out->lua = lua;
    out->data = out->first;
    out->size = 0;
    out->capacity = sizeof out->first;
    out->slot = lua_gettop(lua);
}

/*
 * Grows the buffer. The new capacity cannot overflow, because Lua refuses strings and blocks of 2 GiB or
 * more.
 */
void bzs_lua_buffer_grow(struct bzs_lua_buffer *out, size_t more) {
    bzs_lua_count_work(out->lua, out->size / 8);
    out->capacity += more > out->capacity ? more : out->capacity;
    out->data = memcpy(lua_newuserdata(out->lua, out->capacity), out->data, out->size);
    lua_replace(out->lua, out->slot);
}

void bzs_lua_buffer_bits(struct bzs_lua_buffer *out, uint64_t bits, size_t size, bool is_big_endian) {
    char *to = bzs_lua_buffer_extend(out, size);
    for (size_t i = 0; i < size; i++, bits >>= 8)
        to[is_big_endian ? size - 1 - i : i] = (char)bits;
}

int bzs_lua_buffer_push(const struct bzs_lua_buffer *out) {
    bzs_lua_count_work(out->lua, out->size / 8);
    lua_pushlstring(out->lua, out->data, out->size);
    return 1;
}

uint64_t bzs_bits_of_bytes(const char *data, size_t size, bool is_big_endian) {
    uint64_t bits = 0;
    for (size_t i = 0; i < size; i++)
        bits = bits << 8 | (uint8_t)data[is_big_endian ? i : size - 1 - i];
    return bits;
}

int64_t bzs_bits_signed(uint64_t bits, size_t size) {
    uint64_t sign = size > 0 && size < 8 ? UINT64_C(1) << (8 * size - 1) : 0;
    return (int64_t)((bits ^ sign) - sign);
}

union narrow {
    uint32_t bits;
    float number;
};

union wide {
    uint64_t bits;
    double number;
};

double bzs_bits_floating(uint64_t bits, size_t size) {
    return size == 4 ? (double)(union narrow){.bits = (uint32_t)bits}.number
                     : (union wide){.bits = bits}.number;
}

uint64_t bzs_bits_of_floating(double number, size_t size) {
    return size == 4 ? (union narrow){.number = (float)number}.bits : (union wide){.number = number}.bits;
}

bool bzs_table_is_array(lua_State *lua, int *last_out, int *count_out) {
    *last_out = *count_out = 0;
    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1)) {
        bzs_lua_count_work(lua, 4);
        double key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
        if (key < 1 || key > INT_MAX || key != (int)key) {
            lua_pop(lua, 2);
            return false;
        }
        if (key > *last_out)
            *last_out = (int)key;
        ++*count_out;
    }
    return true;
}

/*
 * The stack slots in which an iterator keeps the keys alive, as offsets from the table's stack index. The Lua
 * stack is the cheapest place for the keys. Nested tables share that stack, so the keys that do not fit go
 * into a list.
 */
enum { OVERFLOW_LIST = 1, FIRST_KEY };

/** Collects the keys of the table. The stack must have the room that bzs_coding_has_room() reserves. */
static void collect_keys(struct bzs_table_iterator *iterator) {
    lua_State *lua = iterator->lua;
    const int table = iterator->table;
    lua_pushnil(lua);
    for (lua_pushnil(lua); lua_next(lua, table); iterator->count++) {
        lua_copy(lua, -2, -1);
        if (table + iterator->count < BZS_LUA_VALUES_MAX / 4) {
            luaL_checkstack(lua, LUA_MINSTACK, "table keys");
            iterator->stacked_count++;
            continue;
        }
        bzs_lua_count_work(lua, 8);
        if (iterator->count == iterator->stacked_count) {
            lua_newtable(lua);
            lua_replace(lua, table + OVERFLOW_LIST);
        }
        lua_rawseti(lua, table + OVERFLOW_LIST, iterator->count - iterator->stacked_count + 1);
    }
}

static void push_key(const struct bzs_table_iterator *iterator, int position) {
    if (position < iterator->stacked_count)
        lua_pushvalue(iterator->lua, iterator->table + FIRST_KEY + position);
    else
        lua_rawgeti(iterator->lua, iterator->table + OVERFLOW_LIST, position - iterator->stacked_count + 1);
}

void bzs_table_iterator_begin(struct bzs_table_iterator *iterator, lua_State *lua) {
    *iterator = (struct bzs_table_iterator){.lua = lua, .table = lua_gettop(lua)};
    collect_keys(iterator);
    struct bzs_sort_key *keys = lua_newuserdata(lua, bzs_lua_sort_bytes((size_t)iterator->count));
    for (int i = 0; i < iterator->count; i++) {
        push_key(iterator, i);
        bzs_lua_sort_pop_key(lua, i, &keys[i]);
    }
    bzs_lua_sort(lua, keys, (size_t)iterator->count);
    iterator->sorted = keys;
}

bool bzs_table_iterator_next(struct bzs_table_iterator *iterator) {
    if (iterator->done == iterator->count) {
        lua_settop(iterator->lua, iterator->table);
        return false;
    }
    const int position = iterator->sorted[iterator->done++].position;
    push_key(iterator, position);
    lua_rawget(iterator->lua, iterator->table);
    push_key(iterator, position);
    return true;
}
