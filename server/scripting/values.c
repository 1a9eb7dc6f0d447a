#include "scripting/values.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "scripting/interpreter.h"
#include "scripting/number_text.h"

enum { DEPTH_MAX = 1000, VALUE_WORK = 8, FORMAT_SIZE = 3 };

void bzs_lua_wrap(lua_State *lua, const char *name) {
    lua_createtable(lua, 0, 1);
    lua_insert(lua, -2);
    lua_setfield(lua, -2, name);
}

bool bzs_lua_push_field(lua_State *lua, int table, const char *name, int type) {
    lua_pushstring(lua, name);
    lua_rawget(lua, table);
    if (lua_type(lua, -1) == type)
        return true;
    lua_pop(lua, 1);
    return false;
}

static void push_number_text(lua_State *lua, lua_Number number) {
    char text[BZS_DOUBLE_SIZE];
    lua_pushlstring(lua, text, bzs_lua_number_text(number, BZS_LUA_PRECISION, text));
}

const char *bzs_lua_push_text_of(lua_State *lua, int index) {
    int type = lua_type(lua, index);
    if (type == LUA_TSTRING)
        lua_pushvalue(lua, index);
    else if (type == LUA_TNUMBER)
        push_number_text(lua, lua_tonumber(lua, index));
    else if (type == LUA_TBOOLEAN)
        lua_pushstring(lua, lua_toboolean(lua, index) ? "true" : "false");
    else if (type == LUA_TNIL)
        lua_pushliteral(lua, "nil");
    else if (lua_topointer(lua, index) == NULL)
        lua_pushliteral(lua, "userdata: (nil)");
    else
        lua_pushfstring(lua, "%s: %p", lua_typename(lua, type), lua_topointer(lua, index));
    return lua_tostring(lua, -1);
}

/* Conversion from a reply to Lua. Each function returns the start of the next reply. */

static const char *push_reply(lua_State *lua, const char *at);

static const char *push_aggregate(lua_State *lua, char kind, int count, const char *at) {
    luaL_checkstack(lua, 4, "reply");
    lua_createtable(lua, kind == '*' ? count : 0, kind == '*' ? 0 : count);
    for (int i = 0; i < count; i++) {
        bzs_lua_count_work(lua, VALUE_WORK);
        at = push_reply(lua, at);
        if (kind == '*') {
            lua_rawseti(lua, -2, i + 1);
            continue;
        }
        if (kind == '%')
            at = push_reply(lua, at);
        else
            lua_pushboolean(lua, true);
        lua_rawset(lua, -3);
    }
    if (kind != '*')
        bzs_lua_wrap(lua, kind == '%' ? "map" : "set");
    return at;
}

/** Pushes a reply whose first line is a number. */
static const char *push_counted(lua_State *lua, char kind, int64_t count, const char *at) {
    if (kind == ':') {
        lua_pushnumber(lua, (lua_Number)count);
    } else if (count < 0) {
        lua_pushboolean(lua, false);
    } else if (kind == '$') {
        lua_pushlstring(lua, at, (size_t)count);
        at += count + 2;
    } else if (kind == '=') {
        lua_pushlstring(lua, at, FORMAT_SIZE);
        bzs_lua_wrap(lua, "format");
        lua_pushlstring(lua, at + FORMAT_SIZE + 1, (size_t)count - FORMAT_SIZE - 1);
        lua_setfield(lua, -2, "string");
        bzs_lua_wrap(lua, "verbatim_string");
        at += count + 2;
    } else {
        at = push_aggregate(lua, kind, (int)count, at);
    }
    return at;
}

/** Reads an integer and its line end. The server has written them, so they need no checks. */
static const char *read_integer(const char *at, int64_t *number_out) {
    const bool is_negative = *at == '-';
    uint64_t magnitude = 0;
    for (at += is_negative; *at != '\r'; at++)
        magnitude = magnitude * 10 + (uint64_t)(*at - '0');
    *number_out = (int64_t)(is_negative ? 0 - magnitude : magnitude);
    return at + 2;
}

/** Pushes a reply that consists of one line of text. */
static const char *push_line(lua_State *lua, char kind, const char *at) {
    size_t size = 0;
    while (at[size] != '\r')
        size++;
    if (kind == '+' || kind == '-' || kind == '(') {
        lua_pushlstring(lua, at, size);
        bzs_lua_wrap(lua, kind == '+' ? "ok" : kind == '-' ? "err" : "big_number");
    } else if (kind == ',') {
        lua_pushnumber(lua, strtod(at, NULL));
        bzs_lua_wrap(lua, "double");
    } else if (kind == '#') {
        lua_pushboolean(lua, at[0] == 't');
    } else {
        lua_pushnil(lua);
    }
    return at + size + 2;
}

static const char *push_reply(lua_State *lua, const char *at) {
    const char kind = *at++;
    int64_t count = 0;
    if (kind != '$' && kind != ':' && kind != '*' && kind != '%' && kind != '~' && kind != '=' && kind != '>')
        return push_line(lua, kind, at);
    at = read_integer(at, &count);
    return push_counted(lua, kind, count, at);
}

void bzs_lua_push_reply(lua_State *lua, struct bzs_slice reply_bytes) {
    push_reply(lua, reply_bytes.data);
}

/* Conversion from Lua to a reply. Each function writes the value on top of the stack, and may push others. */

struct writer {
    lua_State *lua;
    struct bzs_reply *reply;
    /* The offset in the output stream that the reply may not exceed. The limit is needed because a small
     * table that refers to another table many times gives a large reply. */
    uint64_t end_max;
    int depth;
    bool has_booleans;
};

static void write_and_pop(struct writer *writer);

/** Writes a text with its line breaks replaced by spaces, followed by CRLF. */
static void write_line(struct bzs_reply *reply, struct bzs_slice text) {
    bzs_reply_raw(reply, text.data, text.size);
    for (size_t i = reply->size - text.size; !reply->failed && i < reply->size; i++)
        if (reply->data[i] == '\r' || reply->data[i] == '\n')
            reply->data[i] = ' ';
    bzs_reply_raw(reply, "\r\n", 2);
}

static void write_status(struct writer *writer) {
    const char *text = lua_tostring(writer->lua, -1);
    bzs_reply_raw(writer->reply, "+", 1);
    write_line(writer->reply, (struct bzs_slice){text, strlen(text)});
}

static void write_big_number(struct writer *writer) {
    struct bzs_slice text = bzs_lua_check_text(writer->lua, -1);
    if (writer->reply->protocol == 2)
        bzs_reply_bulk_head(writer->reply, text.size);
    else
        bzs_reply_raw(writer->reply, "(", 1);
    write_line(writer->reply, text);
}

/** Pushes the format and the text if the table represents a verbatim string. */
static bool push_verbatim(lua_State *lua, int table) {
    int inner = lua_gettop(lua) + 1;
    return bzs_lua_push_field(lua, table, "verbatim_string", LUA_TTABLE) &&
           bzs_lua_push_field(lua, inner, "format", LUA_TSTRING) &&
           bzs_lua_push_field(lua, inner, "string", LUA_TSTRING);
}

static void write_verbatim(struct writer *writer) {
    struct bzs_slice text = bzs_lua_check_text(writer->lua, -1);
    if (writer->reply->protocol == 2) {
        bzs_reply_bulk(writer->reply, text.data, text.size);
        return;
    }
    char head[32];
    int size = snprintf(head, sizeof(head), "=%zu\r\n%-3.3s:", text.size + FORMAT_SIZE + 1,
                        lua_tostring(writer->lua, -2));
    bzs_reply_raw(writer->reply, head, (size_t)size);
    bzs_reply_raw(writer->reply, text.data, text.size);
    bzs_reply_raw(writer->reply, "\r\n", 2);
}

static void write_entries(struct writer *writer, bool has_values) {
    lua_State *lua = writer->lua;
    int table = lua_gettop(lua), count = 0;
    /* The entries are copied, because a weak table may lose some after their count is written. */
    lua_newtable(lua);
    for (lua_pushnil(lua); lua_next(lua, table) != 0; count += 2) {
        bzs_lua_count_work(lua, VALUE_WORK);
        lua_rawseti(lua, table + 1, count + 2);
        lua_pushvalue(lua, -1);
        lua_rawseti(lua, table + 1, count + 1);
    }
    (has_values ? bzs_reply_map : bzs_reply_set)(writer->reply, (size_t)count / 2);
    for (int i = 1; i <= count; i += has_values ? 1 : 2) {
        lua_rawgeti(lua, table + 1, i);
        write_and_pop(writer);
    }
}

static bool has_element(lua_State *lua, int table, int index) {
    lua_rawgeti(lua, table, index);
    bool is_there = !lua_isnil(lua, -1);
    lua_pop(lua, 1);
    return is_there;
}

static void write_array(struct writer *writer, int table) {
    int count = 0;
    while (has_element(writer->lua, table, count + 1))
        count++;
    bzs_reply_array(writer->reply, (size_t)count);
    for (int i = 1; i <= count; i++) {
        lua_rawgeti(writer->lua, table, i);
        write_and_pop(writer);
    }
}

/**
 * Returns false if the table is short and has only numeric keys. This test is faster than looking up each
 * field name that marks a special reply, such as `err`.
 */
static bool may_have_names(lua_State *lua, int table) {
    enum { PROBES_MAX = 8 };
    if (lua_objlen(lua, table) > PROBES_MAX)
        return true;
    lua_pushnil(lua);
    for (int i = 0; lua_next(lua, table) != 0; i++) {
        if (i == PROBES_MAX || lua_type(lua, -2) != LUA_TNUMBER)
            return true;
        lua_pop(lua, 1);
    }
    return false;
}

/** Writes a table that represents a reply other than an array. Returns false for any other table. */
static bool write_named(struct writer *writer, int table) {
    lua_State *lua = writer->lua;
    if (bzs_lua_push_field(lua, table, "err", LUA_TSTRING))
        bzs_reply_error(writer->reply, "%s", lua_tostring(lua, -1));
    else if (bzs_lua_push_field(lua, table, "ok", LUA_TSTRING))
        write_status(writer);
    else if (bzs_lua_push_field(lua, table, "double", LUA_TNUMBER))
        bzs_reply_double(writer->reply, lua_tonumber(lua, -1));
    else if (bzs_lua_push_field(lua, table, "big_number", LUA_TSTRING))
        write_big_number(writer);
    else if (push_verbatim(lua, table))
        write_verbatim(writer);
    else if (bzs_lua_push_field(lua, table, "map", LUA_TTABLE))
        write_entries(writer, true);
    else if (bzs_lua_push_field(lua, table, "set", LUA_TTABLE))
        write_entries(writer, false);
    else
        return false;
    return true;
}

static void write_table(struct writer *writer) {
    int table = lua_gettop(writer->lua);
    if (++writer->depth > DEPTH_MAX || !lua_checkstack(writer->lua, LUA_MINSTACK))
        bzs_reply_error(writer->reply, "ERR reached lua stack limit");
    else if (!may_have_names(writer->lua, table) || !write_named(writer, table))
        write_array(writer, table);
    writer->depth--;
    lua_settop(writer->lua, table);
}

static void write_boolean(struct writer *writer, bool value) {
    if (writer->has_booleans && writer->reply->protocol == 3)
        bzs_reply_raw(writer->reply, value ? "#t\r\n" : "#f\r\n", 4);
    else if (writer->has_booleans || value)
        bzs_reply_integer(writer->reply, value);
    else
        bzs_reply_null(writer->reply);
}

static void write_and_pop(struct writer *writer) {
    lua_State *lua = writer->lua;
    int type = lua_type(lua, -1);
    struct bzs_slice text = {"", 0};
    if (type == LUA_TSTRING)
        text.data = lua_tolstring(lua, -1, &text.size);
    bzs_lua_count_work(lua, VALUE_WORK + text.size / 64);
    if (writer->reply->failed || bzs_reply_stream_end(writer->reply) > writer->end_max)
        luaL_error(lua, "The reply is larger than script-memory-limit");
    if (type == LUA_TSTRING)
        bzs_reply_bulk(writer->reply, text.data, text.size);
    else if (type == LUA_TNUMBER)
        bzs_reply_integer(writer->reply, bzs_lua_truncate(lua_tonumber(lua, -1)));
    else if (type == LUA_TBOOLEAN)
        write_boolean(writer, lua_toboolean(lua, -1));
    else if (type == LUA_TTABLE)
        write_table(writer);
    else
        bzs_reply_null(writer->reply);
    lua_pop(lua, 1);
}

void bzs_lua_reply(lua_State *lua, struct bzs_reply *reply) {
    const struct bzs_lua_run *run = &bzs_interpreter_of(lua)->run;
    write_and_pop(
        &(struct writer){lua, reply, bzs_reply_stream_end(reply) + run->memory_max, 0, run->speaks_resp3});
}
