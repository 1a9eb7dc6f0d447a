/**
 * Finds the script for EVAL or EVALSHA, either compiled in the interpreter or as text in the script cache.
 */
#include <sha1.h>
#include <string.h>

#include "base/words.h"
#include "scripting/closure_cache.h"
#include "scripting/interpreter.h"
#include "scripting/invoke.h"
#include "scripting/sandbox.h"
#include "session/shared/shared.h"

/** A compiled script is a Lua table with its fields at these indexes. */
enum { FUNCTION = 1, DIGEST, FLAGS };

enum { COMPILE_MS_MAX = 2000 };

static bool refuse(struct bzs_call *call, const char *error) {
    bzs_reply_error(call->reply, "%s", error);
    return false;
}

static bool refuse_word(struct bzs_call *call, const char *error, struct bzs_slice word) {
    bzs_reply_error(call->reply, "%s%.*s", error, bzs_shown_size(word), word.data);
    return false;
}

static bool begins_with(struct bzs_slice text, const char *prefix) {
    return text.size >= strlen(prefix) && memcmp(text.data, prefix, strlen(prefix)) == 0;
}

static bool read_option(struct bzs_call *call, struct bzs_slice option, unsigned *flags) {
    size_t first = strlen("flags=");
    if (!begins_with(option, "flags="))
        return refuse_word(call, "ERR Unknown lua shebang option: ", option);
    for (size_t at = first; option.size > first && at <= option.size; at++) {
        struct bzs_slice name = {option.data + at, 0};
        for (; at < option.size && option.data[at] != ','; at++)
            name.size++;
        if (bzs_script_flag(name) == 0)
            return refuse_word(call, "ERR Unexpected flag in script shebang: ", name);
        *flags |= bzs_script_flag(name);
    }
    return true;
}

/** Parses the line `#!lua flags=...` and removes it from the text, except for its newline. */
static bool read_shebang(lua_State *lua, struct bzs_call *call, struct bzs_slice *text, unsigned *flags_out) {
    const char *line_end = memchr(text->data, '\n', text->size);
    if (line_end == NULL)
        return refuse(call, "ERR Invalid script shebang");
    size_t size = (size_t)(line_end - text->data);
    char *cursor = memcpy(lua_newuserdata(lua, size), text->data, size);
    const char *end = cursor + size;
    *text = (struct bzs_slice){line_end, text->size - size};
    *flags_out = 0;
    struct bzs_slice word;
    enum bzs_words_result found = bzs_words_next(&cursor, end, &word);
    if (found == BZS_WORDS_WORD && (word.size != strlen("#!lua") || !begins_with(word, "#!lua")))
        return refuse_word(call, "ERR Unexpected engine in script shebang: ", word);
    while (found == BZS_WORDS_WORD) {
        found = bzs_words_next(&cursor, end, &word);
        if (found == BZS_WORDS_WORD && !read_option(call, word, flags_out))
            return false;
    }
    return found == BZS_WORDS_END || refuse(call, "ERR Invalid engine in script shebang");
}

/**
 * Pushes the script that was compiled last, if it has this digest. Clients usually send a script with EVAL
 * once, and then call it with EVALSHA.
 */
static bool push_last_compiled(lua_State *lua, const char *digest) {
    const int top = lua_gettop(lua);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, BZS_LUA_LAST_COMPILED);
    if (lua_istable(lua, -1))
        lua_rawgeti(lua, -1, DIGEST);
    const bool is_same = lua_isstring(lua, -1) && strcmp(lua_tostring(lua, -1), digest) == 0;
    lua_settop(lua, top + is_same);
    return is_same;
}

/** Compiles a script and pushes its table. */
static bool compile(lua_State *lua, struct bzs_call *call, struct bzs_slice text,
                    char digest_out[BZS_DIGEST_SIZE + 1]) {
    unsigned flags = BZS_SCRIPT_UNDECLARED;
    SHA1Data((const uint8_t *)text.data, text.size, digest_out);
    if (push_last_compiled(lua, digest_out))
        return true;
    if (begins_with(text, "#!") && !read_shebang(lua, call, &text, &flags))
        return false;
    lua_createtable(lua, FLAGS, 0);
    bzs_lua_limit_time(lua, COMPILE_MS_MAX, "ERR Error compiling script (new function): it takes too long");
    if (!bzs_lua_compile_with_closure_cache(lua, text, "@user_script")) {
        bzs_reply_error(call->reply, "ERR Error compiling script (new function): %s", lua_tostring(lua, -1));
        return false;
    }
    bzs_lua_bypass_globals_proxy(lua, text);
    lua_rawseti(lua, -2, FUNCTION);
    lua_pushstring(lua, digest_out);
    lua_rawseti(lua, -2, DIGEST);
    lua_pushinteger(lua, (lua_Integer)flags);
    lua_rawseti(lua, -2, FLAGS);
    lua_pushvalue(lua, -1);
    lua_rawseti(lua, LUA_REGISTRYINDEX, BZS_LUA_LAST_COMPILED);
    return true;
}

/**
 * Adds a successfully compiled script to the cache, or marks it as recently used there. On a Raft leader it
 * also replicates the script. Returns false after an error reply.
 */
static bool remember(struct bzs_call *call, const char *digest, struct bzs_slice text, bool is_loaded) {
    const size_t bytes_max = (size_t)call->server->config->script_cache_max;
    if (!bzs_script_cache_add(&call->server->scripts->cache, digest, text, is_loaded, bytes_max))
        return refuse(call, BZS_SCRIPT_NO_MEMORY);
    return bzs_scripts_replicate(call, digest, text, is_loaded);
}

static bool fits_cache(struct bzs_call *call, struct bzs_slice text) {
    return text.size <= (size_t)call->server->config->script_cache_max ||
           refuse(call, "ERR The script is larger than script-cache-size");
}

static bool is_cached(const struct bzs_call *call, const char *digest) {
    return bzs_script_cache_read(&call->server->scripts->cache, bzs_slice_of(digest), NULL, 0) != SIZE_MAX;
}

/**
 * Compiles and pushes the script of an EVAL, and adds it to the cache. `is_known_out` is set if the cache had
 * the script already.
 */
static bool compile_sent(lua_State *lua, struct bzs_call *call, struct bzs_slice text, bool *is_known_out) {
    char digest[BZS_DIGEST_SIZE + 1];
    if (!fits_cache(call, text) || !compile(lua, call, text, digest))
        return false;
    *is_known_out = is_cached(call, digest);
    return remember(call, digest, text, false);
}

/** Compiles and pushes a script from the cache, or from the scripts that a Raft group has replicated. */
static bool compile_cached(lua_State *lua, struct bzs_call *call, struct bzs_slice name) {
    struct bzs_script_cache *cache = &call->server->scripts->cache;
    char digest[BZS_DIGEST_SIZE + 1];
    size_t size = bzs_script_cache_read(cache, name, NULL, 0);
    bool is_fetched = size == SIZE_MAX && bzs_scripts_fetch(call, name);
    if (is_fetched)
        size = bzs_script_cache_read(cache, name, NULL, 0);
    char *text = size != SIZE_MAX ? lua_newuserdata(lua, size) : NULL;
    if (text == NULL || bzs_script_cache_read(cache, name, text, size) != size)
        return refuse(call, BZS_NO_SCRIPT);
    const struct bzs_slice script = {text, size};
    return compile(lua, call, script, digest) &&
           (is_fetched || bzs_scripts_replicate(call, digest, script, false));
}

static void drop_stale_scripts(lua_State *lua, uint64_t epoch) {
    struct bzs_interpreter *interpreter = bzs_interpreter_of(lua);
    if (interpreter->cache_epoch == epoch)
        return;
    lua_newtable(lua);
    lua_rawseti(lua, LUA_REGISTRYINDEX, BZS_LUA_BY_DIGEST);
    lua_newtable(lua);
    lua_rawseti(lua, LUA_REGISTRYINDEX, BZS_LUA_BY_TEXT);
    interpreter->cache_epoch = epoch;
}

/**
 * Finds the compiled script of a call, and compiles it if necessary. EVAL looks up a compiled script by its
 * text, which is much faster than computing its digest. Some programs put their arguments into the text, so a
 * compiled script is kept only when its text has been seen before.
 */
static bool find(lua_State *lua, struct bzs_call *call, enum bzs_lua_registry_key table_key,
                 struct bzs_lua_target *target) {
    struct bzs_slice name = call->argv[1];
    drop_stale_scripts(lua, call->server->scripts->cache.epoch);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, table_key);
    lua_pushlstring(lua, name.data, name.size);
    lua_rawget(lua, 1);
    if (lua_isnil(lua, -1)) {
        bool is_known = true;
        if (!(table_key == BZS_LUA_BY_TEXT ? compile_sent(lua, call, name, &is_known)
                                           : compile_cached(lua, call, name)))
            return false;
        if (is_known) {
            lua_pushlstring(lua, name.data, name.size);
            lua_pushvalue(lua, -2);
            lua_rawset(lua, 1);
        }
    }
    lua_rawgeti(lua, -1, DIGEST);
    target->name = lua_tostring(lua, -1);
    lua_rawgeti(lua, -2, FLAGS);
    target->flags = (unsigned)lua_tointeger(lua, -1);
    lua_rawgeti(lua, -3, FUNCTION);
    return true;
}

static bool find_by_text(lua_State *lua, struct bzs_call *call, void *target) {
    return find(lua, call, BZS_LUA_BY_TEXT, target);
}

static bool find_by_digest(lua_State *lua, struct bzs_call *call, void *target) {
    return find(lua, call, BZS_LUA_BY_DIGEST, target);
}

void bzs_script_run(struct bzs_call *call, bool is_digest) {
    bzs_lua_invoke(call, is_digest ? find_by_digest : find_by_text, false);
}

bool bzs_script_declares_no_writes(const struct bzs_call *call, bool is_digest) {
    if (is_digest)
        return bzs_lua_declares_no_writes(call, find_by_digest);
    return begins_with(call->argv[1], "#!") && bzs_lua_declares_no_writes(call, find_by_text);
}

/**
 * Runs SCRIPT LOAD. Many clients load their scripts repeatedly, so a script that is already cached is not
 * compiled again.
 */
static bool load(lua_State *lua, struct bzs_call *call, void *context) {
    const struct bzs_slice text = call->argv[2];
    char digest[BZS_DIGEST_SIZE + 1];
    (void)context;
    if (!fits_cache(call, text))
        return false;
    SHA1Data((const uint8_t *)text.data, text.size, digest);
    if ((!is_cached(call, digest) && !compile(lua, call, text, digest)) ||
        !remember(call, digest, text, true))
        return false;
    bzs_reply_text(call->reply, digest);
    return true;
}

void bzs_script_load(struct bzs_call *call) {
    bzs_lua_with_interpreter(call, load, NULL);
}
