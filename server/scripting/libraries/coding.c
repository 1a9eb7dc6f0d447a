#include "scripting/libraries/coding.h"

#include <limits.h>
#include <stdlib.h>

void bzs_lua_buffer_init(struct bzs_lua_buffer *out, lua_State *lua) {
    lua_pushnil(lua);
    out->lua = lua;
    out->data = out->first;
    out->size = 0;
    out->capacity = sizeof out->first;
    out->slot = lua_gettop(lua);
}

/* The new capacity cannot overflow, because Lua refuses strings and blocks of 2 GiB or more. */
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

/** The sort key for one table key. */
struct bzs_sort_key {
    enum { NUMBER, STRING, OTHER } rank;
    int index; /**< The index in the Lua list of keys, which keeps `text` alive. */
    double number;
    const char *text;
    size_t size;
};

static struct bzs_sort_key sort_key_of(lua_State *lua, int index) {
    struct bzs_sort_key key = {.index = index, .text = ""};
    int type = lua_type(lua, -1);
    key.rank = type == LUA_TNUMBER ? NUMBER : type == LUA_TSTRING ? STRING : OTHER;
    if (key.rank == STRING)
        key.text = lua_tolstring(lua, -1, &key.size);
    else
        key.number = key.rank == NUMBER ? lua_tonumber(lua, -1) : lua_toboolean(lua, -1);
    return key;
}

static inline int compare_keys(const void *left, const void *right) {
    const struct bzs_sort_key *a = left;
    const struct bzs_sort_key *b = right;
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    if (a->number != b->number)
        return a->number < b->number ? -1 : 1;
    if (a->text[0] != b->text[0]) /* Even an empty text has its terminating zero. */
        return (unsigned char)a->text[0] - (unsigned char)b->text[0];
    int order = memcmp(a->text, b->text, a->size < b->size ? a->size : b->size);
    return order != 0 ? order : (a->size > b->size) - (a->size < b->size);
}

enum { FEW_KEYS_MAX = 16 };

static void sort_keys(struct bzs_sort_key *keys, int count) {
    if (count > FEW_KEYS_MAX) {
        qsort(keys, (size_t)count, sizeof *keys, compare_keys);
        return;
    }
    for (int i = 1; i < count; i++) {
        const struct bzs_sort_key key = keys[i];
        int at = i;
        for (; at > 0 && compare_keys(&keys[at - 1], &key) > 0; at--)
            keys[at] = keys[at - 1];
        keys[at] = key;
    }
}

void bzs_table_iterator_begin(struct bzs_table_iterator *iterator, lua_State *lua) {
    int table = lua_gettop(lua);
    int count = 0;
    lua_createtable(lua, FEW_KEYS_MAX, 0);
    for (lua_pushnil(lua); lua_next(lua, table); lua_pop(lua, 1)) {
        bzs_lua_count_work(lua, 32); /* This count includes the key's share of the work of sorting. */
        lua_pushvalue(lua, -2);
        lua_rawseti(lua, table + 1, ++count);
    }
    struct bzs_sort_key *sorted = lua_newuserdata(lua, (size_t)count * sizeof *sorted);
    for (int i = 0; i < count; i++) {
        lua_rawgeti(lua, table + 1, i + 1);
        sorted[i] = sort_key_of(lua, i + 1);
        lua_pop(lua, 1);
    }
    sort_keys(sorted, count);
    *iterator = (struct bzs_table_iterator){.lua = lua, .sorted = sorted, .table = table, .count = count};
}

bool bzs_table_iterator_next(struct bzs_table_iterator *iterator) {
    if (iterator->done == iterator->count) {
        lua_settop(iterator->lua, iterator->table);
        return false;
    }
    int index = iterator->sorted[iterator->done++].index;
    lua_rawgeti(iterator->lua, iterator->table + 1, index);
    lua_rawget(iterator->lua, iterator->table);
    lua_rawgeti(iterator->lua, iterator->table + 1, index);
    return true;
}
