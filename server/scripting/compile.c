/**
 * @file
 * @brief Compiles Lua 5.1. LuaJIT differs from it in three ways, so it is given a rewritten copy of the
 * source with the same line numbers:
 *
 * 1. An escape that Lua 5.1 does not know, such as "\." or "\x", becomes the character alone.
 * 2. Numbers such as 1LL and 1i are refused, because they would load the foreign function interface.
 * 3. `return unpack(...)` becomes `return (""):_pass(unpack(...))`, and likewise for every global. LuaJIT
 *    drops the caller's frame even for a tail call to C, so an error would lose its line number. For
 *    redis.call(), which has one result, parentheses are enough.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "scripting/interpreter.h"
#include "scripting/sandbox.h"
#include "scripting/source_text.h"

enum { NESTING_MAX = 256 }; /* Lua's parser fails before this depth. */
enum { TOKENS_PER_COUNT = 64 };

struct scanner {
    lua_State *lua;
    const char *at, *end;         /* There is a zero byte at `end`. */
    const char *copied;           /* The text before this position is already in `copy`. */
    size_t depth;                 /* The nesting depth of parentheses. */
    bool is_wrapped[NESTING_MAX]; /* The call that ends at this depth needs an extra ')'. */
    luaL_Buffer copy;
};

/** Replaces the next `size` bytes by a text. */
static void replace(struct scanner *scanner, size_t size, const char *text) {
    luaL_addlstring(&scanner->copy, scanner->copied, (size_t)(scanner->at - scanner->copied));
    luaL_addstring(&scanner->copy, text);
    scanner->at += size;
    scanner->copied = scanner->at;
}

static void scan_string(struct scanner *scanner) {
    char quote = *scanner->at++;
    while (scanner->at < scanner->end && *scanner->at != quote)
        if (*scanner->at != '\\' || scanner->at + 1 == scanner->end)
            scanner->at++;
        else if (scanner->at[1] != '\0' && strchr("abfnrtv\\\"'\r\n0123456789", scanner->at[1]) != NULL)
            scanner->at += 2;
        else
            replace(scanner, 1, "");
    scanner->at += scanner->at < scanner->end;
}

/**
 * Skips a number and returns true. If the number is invalid in Lua 5.1, it pushes the number's text and
 * returns false without advancing.
 */
static bool scan_number(struct scanner *scanner) {
    const char *read = scanner->at;
    while (isdigit((unsigned char)*read))
        read++;
    if (bzs_source_is_name_byte(*read) || *read == '.') { /* The number is not a plain integer. */
        char *parsed = NULL;
        (void)strtod(scanner->at, &parsed);
        read = parsed;
    }
    const char *end = read;
    while (bzs_source_is_name_byte(*end) || *end == '.')
        end++;
    if (end == read)
        scanner->at = end;
    else
        lua_pushlstring(scanner->lua, scanner->at, (size_t)(end - scanner->at));
    return end == read;
}

/** Returns true if the text starts with `name(` or `name.field(`, where `name` is a global. */
static bool calls_global(lua_State *lua, const char *name) {
    const char *end = bzs_source_skip_name(name), *call = *end == '.' ? bzs_source_skip_name(end + 1) : end;
    if (call[strspn(call, " \t")] != '(')
        return false;
    lua_rawgeti(lua, LUA_REGISTRYINDEX, BZS_LUA_GLOBALS);
    lua_pushlstring(lua, name, (size_t)(end - name));
    lua_rawget(lua, -2);
    bool is_global = !lua_isnil(lua, -1);
    lua_pop(lua, 2);
    return is_global;
}

static void scan_name(struct scanner *scanner) {
    const char *name = scanner->at;
    scanner->at = bzs_source_skip_name(name);
    if (scanner->at - name != 6 || memcmp(name, "return", 6) != 0 || scanner->depth >= NESTING_MAX)
        return;
    scanner->at += strspn(scanner->at, " \t\r\n");
    if (calls_global(scanner->lua, scanner->at)) {
        bool has_one_result = strncmp(scanner->at, "redis.call(", strlen("redis.call(")) == 0;
        replace(scanner, 0, has_one_result ? "(" : "(\"\"):_pass(");
        scanner->is_wrapped[scanner->depth] = true;
    }
}

static void scan_punctuation(struct scanner *scanner) {
    char sign = *scanner->at++;
    scanner->depth += sign == '(';
    if (sign == ')' && --scanner->depth < NESTING_MAX && scanner->is_wrapped[scanner->depth]) {
        replace(scanner, 0, ")");
        scanner->is_wrapped[scanner->depth] = false;
    }
}

/**
 * Pushes the rewritten source and returns true. If the source has a malformed number, it pushes that number's
 * text instead and returns false.
 */
static bool scan(struct scanner *scanner) {
    luaL_buffinit(scanner->lua, &scanner->copy);
    /* The space prevents LuaJIT from reading the text as bytecode or skipping its first line. */
    replace(scanner, 0, " ");
    for (unsigned tokens = 1; scanner->at < scanner->end; tokens++) {
        const char *at = scanner->at;
        if (tokens % TOKENS_PER_COUNT == 0)
            bzs_lua_count_work(scanner->lua, TOKENS_PER_COUNT);
        if (*at == ' ')
            scanner->at++;
        else if (*at == '"' || *at == '\'')
            scan_string(scanner);
        else if (at[0] == '-' && at[1] == '-')
            scanner->at = bzs_source_skip_comment(at, scanner->end);
        else if (bzs_source_bracket_size(at, '[') > 0)
            scanner->at = bzs_source_skip_long_string(at, scanner->end);
        else if (!bzs_source_is_name_byte(*at))
            scan_punctuation(scanner);
        else if (*at < '0' || *at > '9')
            scan_name(scanner);
        else if (!scan_number(scanner))
            return false;
    }
    replace(scanner, 0, "");
    luaL_pushresult(&scanner->copy);
    return true;
}

/**
 * Feeds the source to Lua's parser in small chunks, so that the compilation can be stopped between them. Some
 * sources take quadratic time to parse.
 */
static const char *read_piece(lua_State *lua, void *context, size_t *size_out) {
    enum { PIECE_BYTES = 1024 };
    struct bzs_slice *rest = context;
    *size_out = rest->size < PIECE_BYTES ? rest->size : PIECE_BYTES;
    bzs_lua_count_work(lua, *size_out);
    rest->data += *size_out;
    rest->size -= *size_out;
    return rest->data - *size_out;
}

bool bzs_lua_compile(lua_State *lua, struct bzs_slice text, const char *name) {
    lua_pushlstring(lua, text.data, text.size);
    int result = lua_gettop(lua);
    const char *begin = lua_tostring(lua, result);
    struct scanner scanner = {.lua = lua, .at = begin, .end = begin + text.size, .copied = begin};
    bool is_compiled = scan(&scanner);
    struct bzs_slice pushed = bzs_lua_check_text(lua, -1);
    if (is_compiled) {
        is_compiled = lua_loadx(lua, read_piece, &pushed, name, "t") == 0;
    } else {
        int line = 1;
        for (const char *at = begin; at < scanner.at; at++)
            line += *at == '\n';
        lua_pushfstring(lua, "%s:%d: malformed number near '%s'", name + (*name == '@'), line, pushed.data);
    }
    bzs_lua_check_stop(lua, BZS_SCRIPT_CONTINUE);
    lua_replace(lua, result);
    lua_settop(lua, result);
    return is_compiled;
}
