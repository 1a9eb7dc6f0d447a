/*
 * The `cmsgpack` library: MessagePack without the types bin and ext. It is implemented here because Debian
 * does not package it, and other Lua bindings differ from it in their encodings and error messages.
 */
#include "scripting/libraries/coding.h"
#include "scripting/libraries/libraries.h"

/**
 * The type bytes of MessagePack. A FIX type has a small value or length added to it. For the other types, the
 * following byte values are the wider forms, such as UNSIGNED_8 + 1 for 16 bits.
 */
enum {
    FIX_MAP = 0x80,
    FIX_ARRAY = 0x90,
    FIX_STRING = 0xa0,
    NIL = 0xc0,
    NO = 0xc2,
    YES = 0xc3,
    FLOAT_32 = 0xca,
    UNSIGNED_8 = 0xcc,
    SIGNED_8 = 0xd0,
    SIGNED_64 = 0xd3,
    STRING_8 = 0xd9,
    ARRAY_16 = 0xdc,
    MAP_16 = 0xde,
    FIX_NEGATIVE = 0xe0,
};

/** A table at this depth is packed as nil, which also ends the recursion for a table that contains itself. */
enum { PACK_DEPTH_MAX = 16 };

static void pop_value(struct bzs_lua_buffer *out, int depth);

/**
 * Appends a type byte and `bits`, in the narrowest form that can hold `magnitude`. The narrowest candidate
 * has the type byte `tag` and `size` bytes, and each following type byte doubles the size.
 */
static void add_fitting(struct bzs_lua_buffer *out, int tag, size_t size, uint64_t bits, uint64_t magnitude) {
    for (; size < 8 && magnitude >> (8 * size) != 0; size *= 2)
        tag++;
    bzs_lua_buffer_byte(out, tag);
    bzs_lua_buffer_bits(out, bits, size, true);
}

static void add_integer(struct bzs_lua_buffer *out, int64_t number) {
    uint64_t bits = (uint64_t)number;
    if (number >= -32 && number < 128)
        bzs_lua_buffer_byte(out, (int)number);
    else if (number > 0)
        add_fitting(out, UNSIGNED_8, 1, bits, bits);
    else
        add_fitting(out, SIGNED_8, 1, bits, ~bits << 1);
}

static void add_number(struct bzs_lua_buffer *out, double number) {
    if (number >= -0x1p63 && number < 0x1p63 && number == (double)(int64_t)number) {
        add_integer(out, (int64_t)number);
        return;
    }
    size_t size = number == (double)(float)number ? 4 : 8;
    bzs_lua_buffer_byte(out, FLOAT_32 + (size == 8));
    bzs_lua_buffer_bits(out, bzs_bits_of_floating(number, size), size, true);
}

static void add_string(struct bzs_lua_buffer *out) {
    size_t size = 0;
    const char *text = lua_tolstring(out->lua, -1, &size);
    if (size < 32)
        bzs_lua_buffer_byte(out, FIX_STRING + (int)size);
    else
        add_fitting(out, STRING_8, 1, size, size);
    bzs_lua_buffer_add(out, text, size);
}

static void add_count(struct bzs_lua_buffer *out, int fix, int tag, int count) {
    if (count < 16)
        bzs_lua_buffer_byte(out, fix + count);
    else
        add_fitting(out, tag, 2, (uint64_t)count, (uint64_t)count);
}

static void add_table(struct bzs_lua_buffer *out, int depth) {
    int last = 0;
    int count = 0;
    if (bzs_table_is_array(out->lua, &last, &count) && last == count) {
        add_count(out, FIX_ARRAY, ARRAY_16, count);
        for (int i = 0; i < count; i++) {
            lua_rawgeti(out->lua, -1, i + 1);
            pop_value(out, depth);
        }
        return;
    }
    struct bzs_table_iterator iterator;
    bzs_table_iterator_begin(&iterator, out->lua);
    add_count(out, FIX_MAP, MAP_16, iterator.count);
    while (bzs_table_iterator_next(&iterator)) {
        pop_value(out, depth);
        pop_value(out, depth);
    }
}

static void pop_value(struct bzs_lua_buffer *out, int depth) {
    lua_State *lua = out->lua;
    int type = lua_type(lua, -1);
    bzs_lua_count_work(lua, 8);
    if (type == LUA_TSTRING)
        add_string(out);
    else if (type == LUA_TNUMBER)
        add_number(out, lua_tonumber(lua, -1));
    else if (type == LUA_TBOOLEAN)
        bzs_lua_buffer_byte(out, lua_toboolean(lua, -1) ? YES : NO);
    else if (type != LUA_TTABLE || depth == PACK_DEPTH_MAX)
        bzs_lua_buffer_byte(out, NIL);
    else if (bzs_coding_has_room(lua, depth))
        add_table(out, depth + 1);
    else
        luaL_argerror(lua, 0, "Too many arguments for MessagePack pack.");
    lua_pop(lua, 1);
}

static int pack(lua_State *lua) {
    int count = lua_gettop(lua);
    struct bzs_lua_buffer out;
    luaL_argcheck(lua, count > 0, 0, "MessagePack pack needs input.");
    bzs_lua_buffer_init(&out, lua);
    for (int i = 1; i <= count; i++) {
        lua_pushvalue(lua, i);
        pop_value(&out, 0);
    }
    return bzs_lua_buffer_push(&out);
}

struct reader {
    lua_State *lua;
    const char *at;
    size_t left;
    int depth;
};

static void push_value(struct reader *reader);

static const char *take(struct reader *reader, size_t size) {
    if (size > reader->left)
        luaL_error(reader->lua, "Missing bytes in input.");
    bzs_lua_count_work(reader->lua, 4 + size / 8);
    reader->left -= size;
    reader->at += size;
    return reader->at - size;
}

static uint64_t take_bits(struct reader *reader, size_t size) {
    return bzs_bits_of_bytes(take(reader, size), size, true);
}

static void push_string(struct reader *reader, uint64_t size) {
    lua_pushlstring(reader->lua, take(reader, size), size);
}

static void push_table(struct reader *reader, uint64_t count, bool is_map) {
    lua_State *lua = reader->lua;
    if (!bzs_coding_has_room(lua, ++reader->depth))
        luaL_error(lua, "stack overflow (too many nested tables)");
    int room = count < 16 ? (int)count : 16; /* The count in the input is not trusted. */
    lua_createtable(lua, is_map ? 0 : room, is_map ? room : 0);
    for (uint64_t i = 1; i <= count; i++) {
        push_value(reader);
        if (is_map) {
            push_value(reader);
            lua_rawset(lua, -3);
        } else {
            lua_rawseti(lua, -2, (int)i);
        }
    }
    reader->depth--;
}

static double take_number(struct reader *reader, unsigned tag) {
    size_t size = (size_t)1 << (tag & 3);
    uint64_t bits = take_bits(reader, size);
    if (tag < UNSIGNED_8)
        return bzs_bits_floating(bits, size);
    /* As in Redis, unsigned values from 2^63 up become negative. */
    return (double)bzs_bits_signed(bits, tag < SIGNED_8 ? 8 : size);
}

static void push_value(struct reader *reader) {
    unsigned tag = (uint8_t)*take(reader, 1);
    if (tag < FIX_MAP || tag >= FIX_NEGATIVE)
        lua_pushnumber(reader->lua, (int8_t)tag);
    else if (tag < FIX_STRING)
        push_table(reader, tag & 15, tag < FIX_ARRAY);
    else if (tag < NIL)
        push_string(reader, tag - FIX_STRING);
    else if (tag == NIL)
        lua_pushnil(reader->lua);
    else if (tag == NO || tag == YES)
        lua_pushboolean(reader->lua, tag == YES);
    else if (tag >= FLOAT_32 && tag <= SIGNED_64)
        lua_pushnumber(reader->lua, take_number(reader, tag));
    else if (tag >= ARRAY_16)
        push_table(reader, take_bits(reader, (size_t)2 << (tag & 1)), tag >= MAP_16);
    else if (tag >= STRING_8)
        push_string(reader, take_bits(reader, (size_t)1 << (tag - STRING_8)));
    else
        luaL_error(reader->lua, "Bad data format in input.");
}

/**
 * Returns the offset of the remaining input (-1 at its end) and up to `limit` values. If `offset` and `limit`
 * are both 0, it returns all values and no offset.
 */
static int unpack_from(lua_State *lua, int64_t offset, int64_t limit) {
    size_t size = 0;
    const char *data = luaL_checklstring(lua, 1, &size);
    /* The message shows the input size where it should show the limit, as Redis's message does. */
    if (offset < 0 || limit < 0)
        return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.", (int)offset,
                          (int)size);
    if ((size_t)offset > size)
        return luaL_error(lua, "Start offset %d greater than input length %d.", (int)offset, (int)size);
    struct reader reader = {.lua = lua, .at = data + offset, .left = size - (size_t)offset};
    bool wants_all = offset == 0 && limit == 0;
    int count = 0;
    for (; reader.left > 0 && (wants_all || count < limit); count++) {
        luaL_checkstack(lua, 2, "too many return values at once; use unpack_one or unpack_limit instead.");
        push_value(&reader);
    }
    if (wants_all)
        return count;
    lua_pushinteger(lua, reader.left > 0 ? reader.at - data : -1);
    lua_insert(lua, -count - 1);
    return count + 1;
}

static int unpack(lua_State *lua) {
    return unpack_from(lua, 0, 0);
}

static int unpack_one(lua_State *lua) {
    return unpack_from(lua, bzs_lua_opt_int64(lua, 2, 0), 1);
}

static int unpack_limit(lua_State *lua) {
    int64_t limit = bzs_lua_check_int64(lua, 2);
    return unpack_from(lua, bzs_lua_opt_int64(lua, 3, 0), limit);
}

int bzs_lua_open_cmsgpack(lua_State *lua) {
    static const luaL_Reg functions[] = {{"pack", pack},
                                         {"unpack", unpack},
                                         {"unpack_one", unpack_one},
                                         {"unpack_limit", unpack_limit},
                                         {NULL, NULL}};
    luaL_newlib(lua, functions);
    lua_pushliteral(lua, "cmsgpack");
    lua_setfield(lua, -2, "_NAME");
    lua_pushliteral(lua, "lua-cmsgpack 0.4.0");
    lua_setfield(lua, -2, "_VERSION");
    return 1;
}
