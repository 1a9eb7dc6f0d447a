/** Functions of `string`. */
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/decimal.h"
#include "scripting/standard/pattern.h"
#include "scripting/standard/standard.h"
#include "scripting/values.h"

/** Returns the bytes from position `first` to position `last`. A negative position counts from the end. */
static struct bzs_slice substring(struct bzs_slice text, int64_t first, int64_t last) {
    int64_t size = (int64_t)text.size;
    first += first < 0 ? size + 1 : 0;
    last += last < 0 ? size + 1 : 0;
    first = first < 1 ? 1 : first;
    last = last > size ? size : last;
    if (first > last)
        return (struct bzs_slice){"", 0};
    return (struct bzs_slice){text.data + first - 1, (size_t)(last - first + 1)};
}

static int string_sub(lua_State *lua) {
    struct bzs_slice text = bzs_lua_check_text(lua, 1);
    int64_t first = bzs_lua_check_int64(lua, 2);
    struct bzs_slice part = substring(text, first, bzs_lua_opt_int64(lua, 3, -1));
    lua_pushlstring(lua, part.data, part.size);
    return 1;
}

static int string_byte(lua_State *lua) {
    struct bzs_slice text = bzs_lua_check_text(lua, 1);
    int64_t first = bzs_lua_opt_int64(lua, 2, 1);
    struct bzs_slice part = substring(text, first, bzs_lua_opt_int64(lua, 3, first));
    luaL_checkstack(lua, part.size < INT_MAX ? (int)part.size : INT_MAX, "string slice too long");
    for (size_t i = 0; i < part.size; i++)
        lua_pushinteger(lua, (unsigned char)part.data[i]);
    return (int)part.size;
}

static int string_char(lua_State *lua) {
    int count = lua_gettop(lua);
    luaL_Buffer result;
    luaL_buffinit(lua, &result);
    for (int i = 1; i <= count; i++) {
        int code = bzs_lua_check_int(lua, i);
        luaL_argcheck(lua, code >= 0 && code <= UCHAR_MAX, i, "invalid value");
        luaL_addchar(&result, code);
    }
    luaL_pushresult(&result);
    return 1;
}

/** Reads the text, pattern and start arguments of find() and match(). Returns the start as an offset. */
static size_t begin_search(lua_State *lua, struct bzs_pattern *pattern) {
    struct bzs_slice text = bzs_lua_check_text(lua, 1);
    bzs_pattern_init(pattern, lua, text, luaL_checkstring(lua, 2), true);
    int64_t start = bzs_lua_opt_int64(lua, 3, 1);
    start += start < 0 ? (int64_t)text.size : -1;
    return start < 0 ? 0 : (size_t)start > text.size ? text.size : (size_t)start;
}

static bool find_plain(struct bzs_pattern *pattern, struct bzs_slice wanted, size_t offset) {
    size_t size = (size_t)(pattern->end - pattern->begin) - offset;
    pattern->from = memmem(pattern->begin + offset, size, wanted.data, wanted.size);
    pattern->to = pattern->from != NULL ? pattern->from + wanted.size : pattern->end;
    pattern->capture_count = 0;
    bzs_lua_count_work(pattern->lua, ((size_t)(pattern->to - pattern->begin) - offset) / 16);
    return pattern->from != NULL;
}

static int string_find(lua_State *lua) {
    struct bzs_pattern pattern;
    size_t offset = begin_search(lua, &pattern);
    struct bzs_slice wanted = bzs_lua_check_text(lua, 2);
    bool is_plain = lua_toboolean(lua, 4) || strpbrk(wanted.data, "$%(*+-.?[^") == NULL;
    if (!(is_plain ? find_plain(&pattern, wanted, offset) : bzs_pattern_find(&pattern, offset))) {
        lua_pushnil(lua);
        return 1;
    }
    lua_pushinteger(lua, pattern.from - pattern.begin + 1);
    lua_pushinteger(lua, pattern.to - pattern.begin);
    return 2 + (pattern.capture_count > 0 ? bzs_pattern_push_all(&pattern) : 0);
}

static int string_match(lua_State *lua) {
    struct bzs_pattern pattern;
    if (bzs_pattern_find(&pattern, begin_search(lua, &pattern)))
        return bzs_pattern_push_all(&pattern);
    lua_pushnil(lua);
    return 1;
}

static size_t next_offset(const struct bzs_pattern *pattern) {
    return (size_t)(pattern->to - pattern->begin) + (pattern->to == pattern->from);
}

/** The iterator of gmatch(). Its upvalues are the text, the pattern and the offset. */
static int next_match(lua_State *lua) {
    struct bzs_pattern pattern;
    bzs_pattern_init(&pattern, lua, bzs_lua_check_text(lua, lua_upvalueindex(1)),
                     lua_tostring(lua, lua_upvalueindex(2)), false);
    if (!bzs_pattern_find(&pattern, (size_t)lua_tointeger(lua, lua_upvalueindex(3))))
        return 0;
    lua_pushinteger(lua, (lua_Integer)next_offset(&pattern));
    lua_replace(lua, lua_upvalueindex(3));
    return bzs_pattern_push_all(&pattern);
}

static int string_gmatch(lua_State *lua) {
    bzs_lua_check_text(lua, 1);
    bzs_lua_check_text(lua, 2);
    lua_settop(lua, 2);
    lua_pushinteger(lua, 0);
    lua_pushcclosure(lua, next_match, 3);
    return 1;
}

static void add_between(luaL_Buffer *result, const char *from, const char *to) {
    bzs_lua_count_work(result->L, 8 + (size_t)(to - from) / 16);
    luaL_addlstring(result, from, (size_t)(to - from));
}

/** Appends argument 3 of gsub(), a text in which `%1` refers to a capture. */
static void add_template(luaL_Buffer *result, const struct bzs_pattern *pattern) {
    struct bzs_slice template = bzs_lua_check_text(pattern->lua, 3);
    bzs_lua_count_work(pattern->lua, template.size);
    for (size_t i = 0; i < template.size; i++) {
        bool is_escaped = template.data[i] == '%';
        i += is_escaped;
        char byte = template.data[i];
        if (!is_escaped || byte < '0' || byte > '9') {
            luaL_addchar(result, byte);
        } else if (byte == '0') {
            add_between(result, pattern->from, pattern->to);
        } else {
            bzs_pattern_push(pattern, byte - '1');
            luaL_addvalue(result);
        }
    }
}

/** Appends the replacement that argument 3, a table or a function, gives for the match. */
static void add_computed(luaL_Buffer *result, const struct bzs_pattern *pattern) {
    lua_State *lua = pattern->lua;
    if (lua_istable(lua, 3)) {
        bzs_pattern_push(pattern, 0);
        lua_gettable(lua, 3);
    } else {
        lua_pushvalue(lua, 3);
        lua_call(lua, bzs_pattern_push_all(pattern), 1);
    }
    if (lua_isstring(lua, -1)) {
        luaL_addvalue(result);
    } else if (lua_toboolean(lua, -1)) {
        luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
    } else {
        lua_pop(lua, 1);
        add_between(result, pattern->from, pattern->to);
    }
}

static int string_gsub(lua_State *lua) {
    struct bzs_pattern pattern;
    struct bzs_slice text = bzs_lua_check_text(lua, 1);
    bzs_pattern_init(&pattern, lua, text, luaL_checkstring(lua, 2), true);
    int count = 0, max = bzs_lua_opt_int(lua, 4, INT32_MAX);
    bool is_template = lua_isstring(lua, 3);
    luaL_argcheck(lua, is_template || lua_istable(lua, 3) || lua_isfunction(lua, 3), 3,
                  "string/function/table expected");
    if (pattern.is_anchored && max > 1)
        max = 1;
    luaL_Buffer result;
    luaL_buffinit(lua, &result);
    const char *done = text.data;
    for (size_t offset = 0; count < max && bzs_pattern_find(&pattern, offset); count++) {
        add_between(&result, done, pattern.from);
        (is_template ? add_template : add_computed)(&result, &pattern);
        done = pattern.to;
        offset = next_offset(&pattern);
    }
    add_between(&result, done, pattern.end);
    luaL_pushresult(&result);
    lua_pushinteger(lua, count);
    return 2;
}

/**
 * Implements string.rep(). As in Lua 5.1, there is no separator argument. Repeating an empty string returns
 * at once, however large the count is.
 */
static int string_rep(lua_State *lua) {
    size_t size = bzs_lua_check_text(lua, 1).size;
    int count = bzs_lua_check_int(lua, 2);
    count = size > 0 && count > 0 ? count : 0;
    bzs_lua_count_work(lua, size * (size_t)count / 4);
    lua_pushinteger(lua, count);
    lua_replace(lua, 2);
    return bzs_lua_forward(lua, 2);
}

static void add_quoted(luaL_Buffer *result, struct bzs_slice text) {
    static const char *const escapes[256] = {
        [0] = "\\000", ['\n'] = "\\\n", ['\r'] = "\\r", ['"'] = "\\\"", ['\\'] = "\\\\"};
    luaL_addchar(result, '"');
    for (size_t i = 0; i < text.size; i++) {
        const char *escape = escapes[(unsigned char)text.data[i]];
        if (i % 64 == 0)
            bzs_lua_count_work(result->L, 64);
        if (escape != NULL)
            luaL_addstring(result, escape);
        else
            luaL_addchar(result, text.data[i]);
    }
    luaL_addchar(result, '"');
}

/** Returns the number of characters, at most ten, between a `%` and its conversion letter. */
static size_t measure_options(lua_State *lua, const char *options) {
    if (options[0] >= 'A') /* Most conversions have no options. */
        return 0;
    size_t flags = strspn(options, " #+-0"), width = strspn(options + flags, "0123456789");
    size_t precision =
        options[flags + width] == '.' ? 1 + strspn(options + flags + width + 1, "0123456789") : 0;
    if (flags > 5)
        luaL_error(lua, "invalid format (repeated flags)");
    if (width > 2 || precision > 3)
        luaL_error(lua, "invalid format (width or precision too long)");
    return flags + width + precision;
}

/** Appends one value with printf(). The options must have passed measure_options(). */
static void add_printed(luaL_Buffer *result, struct bzs_slice options, const char *conversion, ...) {
    char format[16] = "%", text[512]; /* The largest number has 309 digits, and 99 decimals may follow. */
    memcpy(format + 1, options.data, options.size);
    memcpy(format + 1 + options.size, conversion, strlen(conversion) + 1);
    va_list value;
    va_start(value, conversion);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    vsnprintf(text, sizeof(text), format, value);
#pragma GCC diagnostic pop
    va_end(value);
    luaL_addstring(result, text);
}

static void add_integer(luaL_Buffer *result, struct bzs_slice options, char letter, lua_Number number) {
    char text[BZS_DECIMAL_SIZE];
    int64_t whole = bzs_lua_truncate(number);
    if (letter != 'd' && letter != 'i' && number >= 0x1p63)
        whole = number < 0x1p64 ? (int64_t)(uint64_t)number : 0;
    if (letter == 'd' && options.size == 0)
        luaL_addlstring(result, text, bzs_format_integer(whole, text));
    else
        add_printed(result, options, (char[]){'l', 'l', letter, '\0'}, (long long)whole);
}

/**
 * Appends the argument of `%s`. As in Lua 5.1, the string is cut at its first zero byte, unless it has at
 * least 100 bytes and the conversion has no precision.
 */
static void add_text(luaL_Buffer *result, struct bzs_slice options, int index) {
    enum { LONG_SIZE = 100 };
    if (lua_type(result->L, index) == LUA_TNUMBER) {
        bzs_lua_push_text_of(result->L, index);
        lua_replace(result->L, index);
    }
    struct bzs_slice text = bzs_lua_check_text(result->L, index);
    if (text.size >= LONG_SIZE && memchr(options.data, '.', options.size) == NULL)
        add_between(result, text.data, text.data + text.size);
    else if (options.size == 0)
        luaL_addstring(result, text.data);
    else
        add_printed(result, options, "s", text.data);
}

/**
 * Returns the character code that `%c` prints for a number. Redis converts the argument of `%c` straight to
 * an int, so a number beyond 32 bits gives a zero byte.
 */
static int character_of(lua_Number number) {
    return fabs(number) < 0x1p31 ? (int)number : 0;
}

static void add_formatted(luaL_Buffer *result, struct bzs_slice options, int index) {
    lua_State *lua = result->L;
    const char letter[] = {options.data[options.size], '\0'};
    bzs_lua_count_work(lua, 32);
    if (letter[0] == 's')
        add_text(result, options, index);
    else if (letter[0] == 'd' || strspn(letter, "iouxX") > 0)
        add_integer(result, options, letter[0], luaL_checknumber(lua, index));
    else if (strspn(letter, "eEfgG") > 0)
        add_printed(result, options, letter, luaL_checknumber(lua, index));
    else if (letter[0] == 'c')
        add_printed(result, options, letter, character_of(luaL_checknumber(lua, index)));
    else if (letter[0] == 'q')
        add_quoted(result, bzs_lua_check_text(lua, index));
    else
        luaL_error(lua, "invalid option '%%%s' to 'format'", letter);
}

/** Implements string.format(). LuaJIT's version rounds ties and quotes strings differently from Lua 5.1. */
static int string_format(lua_State *lua) {
    struct bzs_slice format = bzs_lua_check_text(lua, 1);
    int index = 1, count = lua_gettop(lua);
    luaL_Buffer result;
    luaL_buffinit(lua, &result);
    bzs_lua_count_work(lua, format.size);
    for (const char *at = format.data; at < format.data + format.size; at++) {
        if (*at != '%' || *++at == '%') {
            luaL_addchar(&result, *at);
            continue;
        }
        index++;
        luaL_argcheck(lua, index <= count, index, "no value");
        struct bzs_slice options = {at, measure_options(lua, at)};
        add_formatted(&result, options, index);
        at += options.size;
    }
    luaL_pushresult(&result);
    return 1;
}

/** Returns all its arguments except the first. compile.c explains its purpose. */
static int string_pass(lua_State *lua) {
    int count = lua_gettop(lua);
    return count > 0 ? count - 1 : 0;
}

const luaL_Reg bzs_lua_string[] = {
    {"find", string_find}, {"match", string_match}, {"gmatch", string_gmatch}, {"gfind", string_gmatch},
    {"gsub", string_gsub}, {"rep", string_rep},     {"format", string_format}, {"sub", string_sub},
    {"byte", string_byte}, {"char", string_char},   {"_pass", string_pass},    {NULL, NULL},
};
