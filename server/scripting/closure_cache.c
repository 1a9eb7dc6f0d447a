#include "scripting/closure_cache.h"

#include "scripting/sandbox.h"
#include "scripting/source_text.h"

#define CACHE "__cache"
#define OFFER "__offer"

enum { DEFINITIONS_MAX = 200 }; /* Lua allows no more locals in one function. */
enum { TOKEN_WORK = 4 };
/* Rewriting needs another copy of the text, which must fit even into the smallest script-memory-limit. */
enum { TEXT_SIZE_MAX = 128 * 1024 };

/** A statement of the outermost block that declares a helper or an alias. */
struct definition {
    struct bzs_slice name;
    const char *parameters; /**< the opening parenthesis of a helper, or NULL for an alias */
    const char *begin, *end;
    /** The statement has the form `local f = function`, in which the function's body cannot see `f`. */
    bool is_assignment;
};

struct analysis {
    lua_State *lua;
    const char *end;
    int uses; /**< the stack index of a table that counts how often each name is used other than in a call */
    int depth;
    bool is_unsuitable;
    bool may_shadow_redis;
    struct definition *open; /**< the helper whose body is being read, or NULL */
    const char *field;       /**< the `call` in the last `local name = redis.call`, which is no variable */
    int count;
    struct definition definitions[DEFINITIONS_MAX];
};

/* ---- Finding the definitions ---- */

/** Returns true if this token cannot continue the expression before it. */
static bool ends_expression(struct bzs_slice token) {
    return bzs_token_is(token, ";") || (bzs_source_is_name_byte(*token.data) && !bzs_token_is(token, "and") &&
                                        !bzs_token_is(token, "or"));
}

/** Returns the Lua table's value for a name as an integer, which is 0 if there is none. */
static int look_up(lua_State *lua, int table, struct bzs_slice name) {
    lua_pushlstring(lua, name.data, name.size);
    lua_rawget(lua, table);
    const int value = (int)lua_tointeger(lua, -1);
    lua_pop(lua, 1);
    return value;
}

static void store(lua_State *lua, int table, struct bzs_slice name, int value) {
    lua_pushlstring(lua, name.data, name.size);
    lua_pushinteger(lua, value);
    lua_rawset(lua, table);
}

static void count_use(const struct analysis *analysis, struct bzs_slice name) {
    store(analysis->lua, analysis->uses, name, look_up(analysis->lua, analysis->uses, name) + 1);
}

/** Records the statement that begins with this `local`, if it defines a helper or an alias. */
static void read_local(struct analysis *analysis, struct bzs_slice local) {
    enum { TOKEN_COUNT = 7 };
    struct bzs_slice tokens[TOKEN_COUNT] = {local};
    for (size_t i = 1; i < TOKEN_COUNT; i++)
        tokens[i] = bzs_source_token_after(tokens[i - 1], analysis->end);
    struct definition *definition = &analysis->definitions[analysis->count];
    if (bzs_token_is(tokens[1], "function") && bzs_token_is(tokens[3], "("))
        *definition = (struct definition){tokens[2], tokens[3].data, .begin = local.data};
    else if (bzs_token_is(tokens[2], "=") && bzs_token_is(tokens[3], "function") &&
             bzs_token_is(tokens[4], "("))
        *definition = (struct definition){tokens[1], tokens[4].data, local.data, .is_assignment = true};
    else if (bzs_token_is(tokens[2], "=") && bzs_token_is(tokens[3], "redis") &&
             bzs_token_is(tokens[4], ".") && !bzs_token_is(tokens[5], ".") && ends_expression(tokens[6]))
        *definition = (struct definition){.name = tokens[1]};
    else
        return;
    analysis->open = definition->parameters != NULL ? definition : NULL;
    analysis->field = analysis->open == NULL ? tokens[5].data : NULL;
    analysis->count++;
}

static void end_block(struct analysis *analysis, struct bzs_slice token, struct bzs_slice next) {
    struct definition *helper = analysis->open;
    /* In the rewritten source, a surplus `end` would close the surrounding function instead of failing. */
    analysis->is_unsuitable |= --analysis->depth < 0;
    if (analysis->depth > 0 || helper == NULL)
        return;
    helper->end = token.data + token.size;
    if (helper->is_assignment && !ends_expression(next))
        count_use(analysis, helper->name);
    analysis->open = NULL;
}

static void read_variable(struct analysis *analysis, struct bzs_slice previous, struct bzs_slice name,
                          struct bzs_slice next) {
    const struct definition *helper = analysis->open;
    analysis->is_unsuitable |= bzs_token_is(name, CACHE) || bzs_token_is(name, OFFER);
    analysis->may_shadow_redis |= bzs_token_is(name, "redis") && !bzs_token_is(next, ".");
    if (!bzs_token_is(next, "(") || bzs_token_is(previous, "function") ||
        (helper != NULL && helper->is_assignment && bzs_slice_equals(name, helper->name)))
        count_use(analysis, name);
}

static void analyze(struct analysis *analysis, const char *begin) {
    struct bzs_slice previous = {begin, 0}, token = bzs_source_token_after(previous, analysis->end);
    while (token.size > 0 && !analysis->is_unsuitable) {
        const struct bzs_slice next = bzs_source_token_after(token, analysis->end);
        bzs_lua_count_work(analysis->lua, TOKEN_WORK);
        if (bzs_token_is(token, "function") || bzs_token_is(token, "if") || bzs_token_is(token, "do") ||
            bzs_token_is(token, "repeat"))
            analysis->depth++;
        else if (bzs_token_is(token, "end") || bzs_token_is(token, "until"))
            end_block(analysis, token, next);
        else if (bzs_token_is(token, "local") && analysis->depth == 0 && analysis->count < DEFINITIONS_MAX)
            read_local(analysis, token);
        else if (bzs_source_is_name_byte(*token.data) && token.data != analysis->field)
            read_variable(analysis, previous, token, next);
        previous = token;
        token = next;
    }
}

/** Returns true if the name appears only in its declaration and in calls. */
static bool is_only_called(const struct analysis *analysis, const struct definition *definition) {
    return look_up(analysis->lua, analysis->uses, definition->name) == 1;
}

/* ---- The cache ---- */

/*
 * The cache is a Lua table. It maps the name of each suitable definition to its number, and the number to the
 * cached closure, to true for an alias, to false for a helper that cannot be cached, or to nil.
 */

/** Implements `__offer(number, closure)`, which caches the closure if all its upvalues are constant. */
static int offer(lua_State *lua) {
    enum { NUMBER = 1, CLOSURE };
    const int cache = lua_upvalueindex(1), number = (int)lua_tointeger(lua, NUMBER);
    lua_rawgeti(lua, cache, number);
    bool is_constant = lua_isnil(lua, -1);
    const char *name = NULL;
    for (int i = 1; is_constant && (name = lua_getupvalue(lua, CLOSURE, i)) != NULL; i++) {
        const int used = look_up(lua, cache, bzs_slice_of(name));
        lua_rawgeti(lua, cache, used);
        is_constant = used == number || lua_toboolean(lua, -1);
        lua_settop(lua, CLOSURE);
    }
    lua_settop(lua, CLOSURE);
    if (!is_constant)
        lua_pushboolean(lua, false);
    lua_rawseti(lua, cache, number);
    return 0;
}

/** Pushes a new cache. Returns false if the script has no suitable helper. */
static bool push_cache(const struct analysis *analysis) {
    lua_State *lua = analysis->lua;
    bool has_helper = false;
    lua_createtable(lua, analysis->count, analysis->count);
    for (int i = 0; i < analysis->count; i++) {
        const struct definition *definition = &analysis->definitions[i];
        const bool is_alias = definition->parameters == NULL;
        if (!is_only_called(analysis, definition) || (is_alias && analysis->may_shadow_redis))
            continue;
        store(lua, lua_gettop(lua), definition->name, i + 1);
        has_helper |= !is_alias;
        if (is_alias) {
            lua_pushboolean(lua, true);
            lua_rawseti(lua, -2, i + 1);
        }
    }
    return has_helper;
}

/* ---- Rewriting ---- */

static void add_range(luaL_Buffer *out, const char *begin, const char *end) {
    luaL_addlstring(out, begin, (size_t)(end - begin));
}

/** Adds a helper. Its own header is kept, because that may contain line breaks and comments. */
static void add_helper(lua_State *lua, luaL_Buffer *out, const struct definition *helper, int number) {
    luaL_addstring(out, "local ");
    luaL_addlstring(out, helper->name.data, helper->name.size);
    lua_pushfstring(lua, " = " CACHE "[%d] if not ", number);
    luaL_addvalue(out);
    luaL_addlstring(out, helper->name.data, helper->name.size);
    luaL_addstring(out, " then");
    add_range(out, helper->begin + strlen("local"), helper->end);
    lua_pushfstring(lua, " " OFFER "(%d, ", number);
    luaL_addvalue(out);
    luaL_addlstring(out, helper->name.data, helper->name.size);
    luaL_addstring(out, ") end");
}

static void push_rewritten(const struct analysis *analysis, const char *copied) {
    luaL_Buffer out;
    luaL_buffinit(analysis->lua, &out);
    luaL_addstring(&out,
                   "local " CACHE ", " OFFER " = ... return function(...) local " CACHE " = " CACHE " ");
    for (int i = 0; i < analysis->count; i++) {
        const struct definition *definition = &analysis->definitions[i];
        if (definition->parameters == NULL || !is_only_called(analysis, definition))
            continue;
        add_range(&out, copied, definition->begin);
        add_helper(analysis->lua, &out, definition, i + 1);
        copied = definition->end;
    }
    add_range(&out, copied, analysis->end);
    luaL_addstring(&out, "\nend");
    luaL_pushresult(&out);
}

/** Pushes some values and, if it returns true, the script's function on top of them. */
static bool compile_rewritten(lua_State *lua, struct bzs_slice text, const char *name) {
    luaL_checkstack(lua, 2 * LUA_MINSTACK, "script");
    lua_pushlstring(lua, text.data, text.size);
    const char *begin = lua_tostring(lua, -1);
    lua_newtable(lua);
    struct analysis analysis = {.lua = lua, .end = begin + text.size, .uses = lua_gettop(lua)};
    analyze(&analysis, begin);
    if (analysis.is_unsuitable || analysis.depth != 0 || analysis.open != NULL || !push_cache(&analysis))
        return false;
    const int cache = lua_gettop(lua);
    push_rewritten(&analysis, begin);
    if (!bzs_lua_compile(lua, bzs_lua_check_text(lua, -1), name))
        return false;
    lua_pushvalue(lua, cache);
    lua_pushvalue(lua, cache);
    lua_pushcclosure(lua, offer, 1);
    lua_call(lua, 2, 1);
    return true;
}

bool bzs_lua_compile_with_closure_cache(lua_State *lua, struct bzs_slice text, const char *name) {
    const int top = lua_gettop(lua);
    const bool may_rewrite =
        text.size <= TEXT_SIZE_MAX && memmem(text.data, text.size, "function", strlen("function")) != NULL;
    if (may_rewrite && compile_rewritten(lua, text, name)) {
        lua_replace(lua, top + 1);
        lua_settop(lua, top + 1);
        return true;
    }
    /* A syntax error is reported for the original text. */
    lua_settop(lua, top);
    return bzs_lua_compile(lua, text, name);
}
