/* Implements cjson.encode(). Each function takes its value from the top of the Lua stack. */
#include <math.h>

#include "scripting/libraries/json.h"
#include "scripting/number_text.h"

struct encoder {
    lua_State *lua;
    const int *settings;
    int depth;
    struct bzs_lua_buffer out;
};

static void pop_value(struct encoder *encoder);

static void refuse(lua_State *lua, const char *why) {
    luaL_error(lua, "Cannot serialise %s: %s", luaL_typename(lua, -1), why);
}

static void add_word(struct bzs_lua_buffer *out, const char *word) {
    bzs_lua_buffer_add(out, word, strlen(word));
}

static void add_escaped(struct bzs_lua_buffer *out, uint8_t byte) {
    static const char letters[128] = {['"'] = '"',  ['\\'] = '\\', ['/'] = '/',  ['\b'] = 'b',
                                      ['\f'] = 'f', ['\n'] = 'n',  ['\r'] = 'r', ['\t'] = 't'};
    static const char digits[] = "0123456789abcdef";
    if (letters[byte] != '\0')
        bzs_lua_buffer_add(out, (char[]){'\\', letters[byte]}, 2);
    else
        bzs_lua_buffer_add(out, (char[]){'\\', 'u', '0', '0', digits[byte >> 4], digits[byte & 15]}, 6);
}

static void add_string(struct bzs_lua_buffer *out) {
    size_t size = 0;
    const char *text = lua_tolstring(out->lua, -1, &size);
    size_t done = 0;
    bzs_lua_buffer_byte(out, '"');
    for (size_t at = 0; at < size; at++) {
        uint8_t byte = (uint8_t)text[at];
        if (byte >= ' ' && byte != '"' && byte != '\\' && byte != '/' && byte != 0x7f)
            continue;
        bzs_lua_buffer_add(out, text + done, at - done);
        add_escaped(out, byte);
        done = at + 1;
    }
    bzs_lua_buffer_add(out, text + done, size - done);
    bzs_lua_buffer_byte(out, '"');
}

static void add_number(struct encoder *encoder) {
    double number = lua_tonumber(encoder->lua, -1);
    int invalid = encoder->settings[BZS_JSON_ENCODE_INVALID];
    char text[BZS_DOUBLE_SIZE];
    if (isfinite(number))
        bzs_lua_buffer_add(&encoder->out, text,
                           bzs_lua_number_text(number, encoder->settings[BZS_JSON_PRECISION], text));
    else if (invalid == BZS_JSON_ON)
        add_word(&encoder->out, isnan(number) ? "nan" : number < 0 ? "-inf" : "inf");
    else if (invalid == BZS_JSON_NULL)
        add_word(&encoder->out, "null");
    else
        refuse(encoder->lua, "must not be NaN or Inf");
}

static void pop_key(struct encoder *encoder) {
    int type = lua_type(encoder->lua, -1);
    if (type == LUA_TSTRING) {
        add_string(&encoder->out);
    } else if (type == LUA_TNUMBER) {
        bzs_lua_buffer_byte(&encoder->out, '"');
        add_number(encoder);
        bzs_lua_buffer_byte(&encoder->out, '"');
    } else {
        refuse(encoder->lua, "table key must be a number or string");
    }
    lua_pop(encoder->lua, 1);
}

static void add_object(struct encoder *encoder) {
    struct bzs_table_iterator iterator;
    bzs_lua_buffer_byte(&encoder->out, '{');
    for (bzs_table_iterator_begin(&iterator, encoder->lua); bzs_table_iterator_next(&iterator);) {
        if (iterator.done > 1)
            bzs_lua_buffer_byte(&encoder->out, ',');
        pop_key(encoder);
        bzs_lua_buffer_byte(&encoder->out, ':');
        pop_value(encoder);
    }
    bzs_lua_buffer_byte(&encoder->out, '}');
}

static void add_array(struct encoder *encoder, int length) {
    bzs_lua_buffer_byte(&encoder->out, '[');
    for (int i = 0; i < length; i++) {
        if (i > 0)
            bzs_lua_buffer_byte(&encoder->out, ',');
        lua_rawgeti(encoder->lua, -1, i + 1);
        pop_value(encoder);
    }
    bzs_lua_buffer_byte(&encoder->out, ']');
}

static bool is_marked(lua_State *lua) {
    if (!luaL_getmetafield(lua, -1, BZS_JSON_ARRAY_MARK))
        return false;
    bool mark = lua_toboolean(lua, -1);
    lua_pop(lua, 1);
    return mark;
}

/** Returns the table's length as an array, including holes, or -1 if it has to be encoded as an object. */
static int array_length(const struct encoder *encoder) {
    int last = 0;
    int count = 0;
    if (is_marked(encoder->lua))
        return (int)lua_objlen(encoder->lua, -1);
    if (!bzs_table_is_array(encoder->lua, &last, &count) || count == 0)
        return -1;
    int64_t ratio = encoder->settings[BZS_JSON_SPARSE_RATIO];
    if (ratio == 0 || last <= ratio * count || last <= encoder->settings[BZS_JSON_SPARSE_SAFE])
        return last;
    if (!encoder->settings[BZS_JSON_SPARSE_CONVERT])
        refuse(encoder->lua, "excessively sparse array");
    return -1;
}

static void add_table(struct encoder *encoder) {
    int depth = ++encoder->depth;
    if (depth > encoder->settings[BZS_JSON_ENCODE_DEPTH] || !bzs_coding_has_room(encoder->lua, depth))
        luaL_error(encoder->lua, "Cannot serialise, excessive nesting (%d)", depth);
    int length = array_length(encoder);
    if (length < 0)
        add_object(encoder);
    else
        add_array(encoder, length);
    encoder->depth--;
}

static void pop_value(struct encoder *encoder) {
    lua_State *lua = encoder->lua;
    int type = lua_type(lua, -1);
    bzs_lua_count_work(lua, 8);
    if (type == LUA_TSTRING)
        add_string(&encoder->out);
    else if (type == LUA_TNUMBER)
        add_number(encoder);
    else if (type == LUA_TTABLE)
        add_table(encoder);
    else if (type == LUA_TBOOLEAN)
        add_word(&encoder->out, lua_toboolean(lua, -1) ? "true" : "false");
    else if (type == LUA_TNIL || (type == LUA_TLIGHTUSERDATA && lua_touserdata(lua, -1) == NULL))
        add_word(&encoder->out, "null");
    else
        refuse(lua, "type not supported");
    lua_pop(lua, 1);
}

int bzs_json_encode(lua_State *lua, const int settings[]) {
    struct encoder encoder = {.lua = lua, .settings = settings};
    bzs_lua_buffer_init(&encoder.out, lua);
    lua_pushvalue(lua, 1);
    pop_value(&encoder);
    return bzs_lua_buffer_push(&encoder.out);
}
