/*
 * Implements cjson.decode(). The text ends at its first zero byte, and every Lua string is followed by one.
 */
#include <stdlib.h>

#include "base/slice.h"
#include "base/utf8.h"
#include "scripting/libraries/json.h"

/** The tokens before SCALARS are values, which are pushed as they are read. */
enum token {
    STRING,
    NUMBER,
    BOOLEAN,
    NOTHING,
    SCALARS,
    OBJECT_BEGIN,
    OBJECT_END,
    ARRAY_BEGIN,
    ARRAY_END,
    COLON,
    COMMA,
    END,
    BAD_TOKEN,
    BAD_NUMBER,
    BAD_END,
    BAD_ESCAPE,
    BAD_UNICODE,
};

static const char *const token_names[] = {
    [STRING] = "T_STRING",
    [NUMBER] = "T_NUMBER",
    [BOOLEAN] = "T_BOOLEAN",
    [NOTHING] = "T_NULL",
    [OBJECT_BEGIN] = "T_OBJ_BEGIN",
    [OBJECT_END] = "T_OBJ_END",
    [ARRAY_BEGIN] = "T_ARR_BEGIN",
    [ARRAY_END] = "T_ARR_END",
    [COLON] = "T_COLON",
    [COMMA] = "T_COMMA",
    [END] = "T_END",
    [BAD_TOKEN] = "invalid token",
    [BAD_NUMBER] = "invalid number",
    [BAD_END] = "unexpected end of string",
    [BAD_ESCAPE] = "invalid escape code",
    [BAD_UNICODE] = "invalid unicode escape code",
};

struct decoder {
    lua_State *lua;
    const int *settings;
    struct bzs_slice text;
    const char *at;
    const char *token_at;
    enum token token; /**< The last token that was read. */
    int depth;
    struct bzs_lua_buffer unescaped;
};

static void push_value(struct decoder *decoder);

/** Reads an escape sequence, starting at its backslash. Returns STRING if it is valid. */
static enum token read_escape(struct decoder *decoder) {
    const char *escape = decoder->at + 1;
    size_t left = decoder->text.size - (size_t)(escape - decoder->text.data);
    uint8_t character[4];
    uint8_t *end = character;
    size_t size = bzs_utf8_unescape((const uint8_t *)escape, left, &end);
    if (size == 0)
        return *escape == 'u' ? BAD_UNICODE : BAD_ESCAPE;
    bzs_lua_buffer_add(&decoder->unescaped, character, (size_t)(end - character));
    decoder->at = escape + size;
    return STRING;
}

static enum token read_string(struct decoder *decoder) {
    enum token token = STRING;
    decoder->unescaped.size = 0;
    decoder->at++;
    while (token == STRING) {
        size_t size = strcspn(decoder->at, "\"\\");
        bzs_lua_buffer_add(&decoder->unescaped, decoder->at, size);
        decoder->at += size;
        if (*decoder->at == '"') {
            decoder->at++;
            bzs_lua_buffer_push(&decoder->unescaped);
            return STRING;
        }
        token = *decoder->at == '\0' ? BAD_END : read_escape(decoder);
    }
    decoder->token_at = decoder->at;
    return token;
}

static bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

/** Reads a number as strtod() does. Short integers take a much faster path without it. */
static bool take_number(struct decoder *decoder) {
    const char *begin = decoder->at;
    const char *at = begin;
    double number = 0;
    for (; is_digit(*at) && at - begin < 15; at++)
        number = 10 * number + (*at - '0');
    if (*at != ',' && *at != '}' && *at != ']') {
        char *end = NULL;
        locale_t former = bzs_json_use_c_locale();
        number = strtod(begin, &end);
        uselocale(former);
        at = end;
    }
    lua_pushnumber(decoder->lua, number);
    decoder->at = at;
    return at > begin;
}

/**
 * Returns true for the forms that need decode_invalid_numbers: inf and nan, leading zeros and hexadecimal
 * digits. The caller handles a leading plus sign.
 */
static bool is_unusual_number(const char *at) {
    at += *at == '-';
    if (*at == '0')
        return is_digit(at[1]) || bzs_lower(at[1]) == 'x';
    return !is_digit(*at) && *at != '.';
}

static bool take_word(struct decoder *decoder, const char *word) {
    bool is_there = strncmp(decoder->at, word, strlen(word)) == 0;
    decoder->at += is_there ? strlen(word) : 0;
    return is_there;
}

static enum token read_scalar(struct decoder *decoder) {
    char first = *decoder->at;
    bool is_lenient = decoder->settings[BZS_JSON_DECODE_INVALID];
    if (first == '"')
        return read_string(decoder);
    if (is_digit(first) || first == '-' || (is_lenient && first == '+'))
        return (is_lenient || !is_unusual_number(decoder->at)) && take_number(decoder) ? NUMBER : BAD_NUMBER;
    if (take_word(decoder, "true") || take_word(decoder, "false")) {
        lua_pushboolean(decoder->lua, first == 't');
        return BOOLEAN;
    }
    if (take_word(decoder, "null")) {
        lua_pushlightuserdata(decoder->lua, NULL);
        return NOTHING;
    }
    bool may_be_number = bzs_lower(first) == 'i' || bzs_lower(first) == 'n'; /* inf, nan */
    return is_lenient && may_be_number && take_number(decoder) ? NUMBER : BAD_TOKEN;
}

/** Reads the next token. It must not be called again after END. */
static enum token next(struct decoder *decoder) {
    static const uint8_t signs[256] = {
        ['{'] = OBJECT_BEGIN, ['}'] = OBJECT_END, ['['] = ARRAY_BEGIN, [']'] = ARRAY_END,
        [':'] = COLON,        [','] = COMMA,      ['\0'] = END};
    const char *at = decoder->at;
    while (*at == ' ' || *at == '\n' || *at == '\t' || *at == '\r')
        at++;
    uint8_t sign = signs[(uint8_t)*at];
    decoder->token_at = at;
    decoder->at = at + (sign != 0);
    decoder->token = sign != 0 ? (enum token)sign : read_scalar(decoder);
    return decoder->token;
}

static int position(const struct decoder *decoder) {
    return (int)(decoder->token_at - decoder->text.data) + 1;
}

static void expect(const struct decoder *decoder, bool is_there, const char *what) {
    if (!is_there)
        luaL_error(decoder->lua, "Expected %s but found %s at character %d", what,
                   token_names[decoder->token], position(decoder));
}

/**
 * Reads on after an element. Returns true if another element follows, whose first token has then been read.
 */
static bool has_next_element(struct decoder *decoder, enum token end, const char *expected) {
    if (next(decoder) == end)
        return false;
    expect(decoder, decoder->token == COMMA, expected);
    next(decoder);
    return true;
}

static void push_object(struct decoder *decoder) {
    lua_createtable(decoder->lua, 0, 4);
    if (next(decoder) == OBJECT_END)
        return;
    do {
        expect(decoder, decoder->token == STRING, "object key string");
        expect(decoder, next(decoder) == COLON, "colon");
        next(decoder);
        push_value(decoder);
        lua_rawset(decoder->lua, -3);
    } while (has_next_element(decoder, OBJECT_END, "comma or object end"));
}

static void push_array(struct decoder *decoder) {
    lua_State *lua = decoder->lua;
    lua_newtable(lua);
    if (decoder->settings[BZS_JSON_MARK_ARRAYS]) {
        lua_createtable(lua, 0, 1); /* Each array gets its own metatable, because a script can change it. */
        lua_pushboolean(lua, true);
        lua_setfield(lua, -2, BZS_JSON_ARRAY_MARK);
        lua_setmetatable(lua, -2);
    }
    if (next(decoder) == ARRAY_END)
        return;
    int count = 0;
    do {
        push_value(decoder);
        lua_rawseti(lua, -2, ++count);
    } while (has_next_element(decoder, ARRAY_END, "comma or array end"));
}

/** Reads the rest of the value that starts with the last token, and leaves the value on the stack. */
static void push_value(struct decoder *decoder) {
    bzs_lua_count_work(decoder->lua, 8);
    if (decoder->token < SCALARS)
        return;
    expect(decoder, decoder->token == OBJECT_BEGIN || decoder->token == ARRAY_BEGIN, "value");
    int depth = ++decoder->depth;
    if (depth > decoder->settings[BZS_JSON_DECODE_DEPTH] || !bzs_coding_has_room(decoder->lua, depth))
        luaL_error(decoder->lua, "Found too many nested data structures (%d) at character %d", depth,
                   position(decoder));
    if (decoder->token == OBJECT_BEGIN)
        push_object(decoder);
    else
        push_array(decoder);
    decoder->depth--;
}

int bzs_json_decode(lua_State *lua, const int settings[]) {
    struct decoder decoder = {.lua = lua, .settings = settings};
    decoder.at = decoder.text.data = luaL_checklstring(lua, 1, &decoder.text.size);
    if (decoder.text.size >= 2 && memchr(decoder.at, 0, 2) != NULL)
        return luaL_error(lua, "JSON parser does not support UTF-16 or UTF-32");
    bzs_lua_count_work(lua, decoder.text.size / 8);
    bzs_lua_buffer_init(&decoder.unescaped, lua);
    next(&decoder);
    push_value(&decoder);
    expect(&decoder, next(&decoder) == END, "the end");
    return 1;
}
