/*
 * The `struct` library, which lays out values like a C structure. It uses the sizes and byte order of x86-64
 * on every machine. LuaJIT offers only the FFI for this, and Debian does not package the library.
 */
#include <limits.h>

#include "base/slice.h"
#include "scripting/libraries/coding.h"
#include "scripting/libraries/libraries.h"

enum { INTEGER_SIZE_MAX = 32 };

enum kind { UNKNOWN, SIGNED, UNSIGNED, FLOATING, CHARACTERS, TERMINATED, NO_VALUE };

static const struct option {
    uint8_t kind;
    uint8_t size;
} options[256] = {
    ['b'] = {SIGNED, 1},     ['B'] = {UNSIGNED, 1}, ['h'] = {SIGNED, 2},   ['H'] = {UNSIGNED, 2},
    ['i'] = {SIGNED, 4},     ['I'] = {UNSIGNED, 4}, ['l'] = {SIGNED, 8},   ['L'] = {UNSIGNED, 8},
    ['T'] = {UNSIGNED, 8},   ['f'] = {FLOATING, 4}, ['d'] = {FLOATING, 8}, ['c'] = {CHARACTERS, 1},
    ['s'] = {TERMINATED, 0}, ['x'] = {NO_VALUE, 1}, [' '] = {NO_VALUE, 0}, ['<'] = {NO_VALUE, 0},
    ['>'] = {NO_VALUE, 0},   ['!'] = {NO_VALUE, 0},
};

/** A format string that is being read, and its current field. */
struct format {
    lua_State *lua;
    const char *at;
    bool is_big_endian;
    size_t alignment;
    char letter;
    enum kind kind;
    size_t size;
};

static struct format format_of(lua_State *lua) {
    return (struct format){.lua = lua, .at = luaL_checkstring(lua, 1), .alignment = 1};
}

static size_t take_size(struct format *format, size_t fallback) {
    const char *begin = format->at;
    uint64_t size = 0;
    for (; *format->at >= '0' && *format->at <= '9'; format->at++) {
        bzs_lua_count_work(format->lua, 1);
        size = 10 * size + (uint64_t)(*format->at - '0');
        if (size > INT_MAX)
            luaL_error(format->lua, "integral size overflow");
    }
    return format->at > begin ? size : fallback;
}

static bool next_field(struct format *format) {
    bzs_lua_count_work(format->lua, 8);
    char letter = format->letter = *format->at++;
    format->kind = options[(uint8_t)letter].kind;
    format->size = options[(uint8_t)letter].size;
    if (letter == '<' || letter == '>') {
        format->is_big_endian = letter == '>';
    } else if (letter == '!') {
        format->alignment = take_size(format, 8);
        if (format->alignment == 0 || (format->alignment & (format->alignment - 1)) != 0)
            luaL_error(format->lua, "alignment %d is not a power of 2", (int)format->alignment);
    } else if (letter == 'c' || letter == 'i' || letter == 'I') {
        format->size = take_size(format, format->size);
        if (letter != 'c' && format->size > INTEGER_SIZE_MAX)
            luaL_error(format->lua, "integral size %d is larger than limit of %d", (int)format->size,
                       INTEGER_SIZE_MAX);
    }
    return letter != '\0';
}

/**
 * Returns the padding before the field. If the size is not a power of two, the result does not align the
 * field, but it matches Redis.
 */
static size_t padding(const struct format *format, size_t offset) {
    if (format->size == 0 || format->kind == CHARACTERS)
        return 0;
    size_t unit = format->size < format->alignment ? format->size : format->alignment;
    return (unit - (offset & (unit - 1))) & (unit - 1);
}

static void refuse_option(const struct format *format) {
    luaL_argerror(format->lua, 1, lua_pushfstring(format->lua, "invalid format option '%c'", format->letter));
}

/**
 * Converts a number to a 64-bit integer. C does not define the conversion of numbers that do not fit, so this
 * function reproduces the results of x86-64.
 */
static uint64_t integer_bits(double number) {
    if (number >= 0)
        return number < 0x1p64 ? (uint64_t)number : 0;
    return (uint64_t)bzs_lua_truncate(number);
}

static void add_field(struct bzs_lua_buffer *out, const struct format *format, int argument) {
    bool is_string = format->kind == CHARACTERS || format->kind == TERMINATED;
    if (argument == out->slot)
        luaL_argerror(out->lua, argument,
                      is_string ? "string expected, got nil" : "number expected, got nil");
    if (is_string) {
        size_t size = 0;
        const char *text = luaL_checklstring(out->lua, argument, &size);
        /* Redis reports the next argument's number here. */
        luaL_argcheck(out->lua, size >= format->size, argument + 1, "string too short");
        bzs_lua_buffer_add(out, text, format->size > 0 ? format->size : size + (format->kind == TERMINATED));
        return;
    }
    double number = luaL_checknumber(out->lua, argument);
    uint64_t bits =
        format->kind == FLOATING ? bzs_bits_of_floating(number, format->size) : integer_bits(number);
    bzs_lua_buffer_bits(out, bits, format->size, format->is_big_endian);
}

static int pack(lua_State *lua) {
    struct format format = format_of(lua);
    struct bzs_lua_buffer out;
    bzs_lua_buffer_init(&out, lua);
    for (int argument = 2; next_field(&format);) {
        bzs_lua_buffer_bits(&out, 0, padding(&format, out.size), false);
        if (format.kind == UNKNOWN)
            refuse_option(&format);
        else if (format.kind == NO_VALUE)
            bzs_lua_buffer_bits(&out, 0, format.size, false);
        else
            add_field(&out, &format, argument++);
    }
    return bzs_lua_buffer_push(&out);
}

/** The number of arguments that stay on the stack below the results of struct.unpack(). */
enum { UNPACK_ARGUMENTS = 2 };

/**
 * Pops the previously unpacked value, which is the size of a `c0` field. That value is therefore not among
 * the results of struct.unpack().
 */
static size_t pop_size(lua_State *lua, size_t left) {
    if (lua_gettop(lua) == UNPACK_ARGUMENTS || !lua_isnumber(lua, -1))
        luaL_error(lua, "format 'c0' needs a previous size");
    uint64_t size = integer_bits(lua_tonumber(lua, -1));
    luaL_argcheck(lua, size <= left, 2, "data string too short");
    lua_pop(lua, 1);
    return size;
}

static double read_number(const struct format *format, const char *data) {
    uint64_t bits = bzs_bits_of_bytes(data, format->size, format->is_big_endian);
    if (format->kind == FLOATING)
        return bzs_bits_floating(bits, format->size);
    return format->kind == SIGNED ? (double)bzs_bits_signed(bits, format->size) : (double)bits;
}

/** Pushes the value of a field, and returns the number of bytes that it used. */
static size_t push_field(const struct format *format, const char *data, size_t left) {
    lua_State *lua = format->lua;
    size_t size = format->size;
    if (format->kind == UNKNOWN) {
        refuse_option(format);
    } else if (format->kind == TERMINATED) {
        size = strnlen(data, left) + 1;
        if (size > left)
            luaL_error(lua, "unfinished string in data");
        lua_pushlstring(lua, data, size - 1);
    } else if (format->kind == CHARACTERS) {
        size = size > 0 ? size : pop_size(lua, left);
        lua_pushlstring(lua, data, size);
    } else if (format->kind != NO_VALUE) {
        lua_pushnumber(lua, read_number(format, data));
    }
    bzs_lua_count_work(lua, size / 8);
    return size;
}

static int unpack(lua_State *lua) {
    struct format format = format_of(lua);
    size_t size = 0;
    const char *data = luaL_checklstring(lua, 2, &size);
    size_t first = (size_t)bzs_lua_opt_int64(lua, 3, 1);
    luaL_argcheck(lua, first != 0, 3, "offset must be 1 or greater");
    lua_settop(lua, UNPACK_ARGUMENTS);
    size_t offset = first - 1;
    while (next_field(&format)) {
        size_t gap = padding(&format, offset);
        luaL_argcheck(lua, offset <= size && gap + format.size <= size - offset, 2, "data string too short");
        luaL_checkstack(lua, 2, "too many results");
        offset += gap;
        offset += push_field(&format, data + offset, size - offset);
    }
    lua_pushinteger(lua, (lua_Integer)(offset + 1));
    return lua_gettop(lua) - UNPACK_ARGUMENTS;
}

static bool is_alphanumeric(char c) {
    return (c >= '0' && c <= '9') || (bzs_lower(c) >= 'a' && bzs_lower(c) <= 'z');
}

static int measure(lua_State *lua) {
    struct format format = format_of(lua);
    size_t size = 0;
    while (next_field(&format)) {
        luaL_argcheck(lua, format.kind != TERMINATED, 1, "option 's' has no fixed size");
        luaL_argcheck(lua, format.kind != CHARACTERS || format.size > 0, 1, "option 'c0' has no fixed size");
        /* Redis ignores unknown letters and digits here. */
        if (format.kind == UNKNOWN && !is_alphanumeric(format.letter))
            refuse_option(&format);
        size += padding(&format, size) + format.size;
    }
    lua_pushnumber(lua, (double)size);
    return 1;
}

int bzs_lua_open_struct(lua_State *lua) {
    static const luaL_Reg functions[] = {{"pack", pack}, {"unpack", unpack}, {"size", measure}, {NULL, NULL}};
    luaL_newlib(lua, functions);
    return 1;
}
