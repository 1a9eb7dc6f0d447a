#include "scripting/functions.h"

#include <stdlib.h>

#include "base/decimal.h"
#include "scripting/function_library.h"
#include "scripting/interpreter.h"
#include "scripting/invoke.h"
#include "session/shared/shared.h"

/**
 * The time limits for running a library's code. Reloading a stored library has a longer limit, so that a
 * library that only just met the limit of FUNCTION LOAD does not fail later.
 */
enum { LOAD_LIMIT_MS = 500, RELOAD_LIMIT_MS = 5000 };

/**
 * A set of libraries is a Lua table with its fields at these indexes. An interpreter keeps its current set in
 * the Lua registry.
 */
enum { LIBRARIES = 1, FUNCTIONS, STORED };
#define CURRENT "functions"

/**
 * Describes the stored libraries that a set was built from. The structure is zeroed whenever the set may
 * differ from those libraries.
 */
struct stored {
    bool is_known;
    uint64_t version;
    struct bzs_rdb_prefix payload;
    struct bzs_function_counts counts;
};

/**
 * A new library is appended only to a stored payload of at least this size. A smaller payload is rewritten
 * whole for each change, which keeps the files readable for release 0.1.1.
 */
enum { APPENDED_PAYLOAD_MIN = 16 * 1024 };

/* ---- Sets ---- */

static int push_new_set(lua_State *lua) {
    lua_createtable(lua, STORED, 0);
    memset(lua_newuserdata(lua, sizeof(struct stored)), 0, sizeof(struct stored));
    lua_rawseti(lua, -2, STORED);
    for (int slot = LIBRARIES; slot <= FUNCTIONS; slot++) {
        lua_newtable(lua);
        lua_rawseti(lua, -2, slot);
    }
    return lua_gettop(lua);
}

/** Pushes the table in a slot and a nil key, ready for lua_next(lua, -2). The table stays on the stack. */
static void begin_iteration(lua_State *lua, int index, int slot) {
    lua_rawgeti(lua, index, slot);
    lua_pushnil(lua);
}

static uint32_t count(lua_State *lua, int index, int slot) {
    uint32_t found = 0;
    for (begin_iteration(lua, index, slot); lua_next(lua, -2) != 0; lua_pop(lua, 1))
        found++;
    lua_pop(lua, 1);
    return found;
}

static struct bzs_function_counts counts_of(lua_State *lua, int set) {
    return (struct bzs_function_counts){count(lua, set, LIBRARIES), count(lua, set, FUNCTIONS)};
}

/** Adds the library on top of the stack, and the number of its functions, to `counts`. */
static void count_library(lua_State *lua, struct bzs_function_counts *counts) {
    counts->libraries++;
    counts->functions += count(lua, -1, BZS_LIBRARY_FUNCTIONS);
}

static struct stored *stored_of(lua_State *lua, int set) {
    lua_rawgeti(lua, set, STORED);
    struct stored *stored = lua_touserdata(lua, -1);
    lua_pop(lua, 1);
    return stored;
}

/** Pushes the set's library that has the same name as the library on top of the stack, or nil. */
static void push_same_name(lua_State *lua, int set) {
    lua_rawgeti(lua, set, LIBRARIES);
    lua_rawgeti(lua, -2, BZS_LIBRARY_NAME);
    lua_rawget(lua, -2);
    lua_remove(lua, -2);
}

static bool has_same_name(lua_State *lua, int set) {
    push_same_name(lua, set);
    bool is_there = !lua_isnil(lua, -1);
    lua_pop(lua, 1);
    return is_there;
}

/** Pops a library and adds it to a set. Returns a function name that was already in use, or NULL. */
static const char *add(lua_State *lua, int set) {
    int library = lua_gettop(lua);
    const char *taken = NULL;
    lua_rawgeti(lua, set, FUNCTIONS);
    for (begin_iteration(lua, library, BZS_LIBRARY_FUNCTIONS); lua_next(lua, -2) != 0;) {
        const char *key = lua_tostring(lua, -2);
        lua_getfield(lua, library + 1, key);
        if (!lua_isnil(lua, -1))
            taken = bzs_library_text(lua, -2, BZS_FUNCTION_NAME).data;
        lua_pop(lua, 1);
        lua_setfield(lua, library + 1, key);
    }
    lua_rawgeti(lua, set, LIBRARIES);
    lua_rawgeti(lua, library, BZS_LIBRARY_NAME);
    lua_pushvalue(lua, library);
    lua_rawset(lua, -3);
    lua_settop(lua, library - 1);
    return taken;
}

/* ---- Reloading from the store ---- */

static bool refuse(struct bzs_call *call, const char *reason) {
    bzs_reply_error(call->reply, "ERR %s", reason);
    return false;
}

static int collect_codes(lua_State *lua) {
    struct bzs_slice code;
    lua_newtable(lua);
    for (int i = 1; bzs_rdb_libraries_next(lua_touserdata(lua, 1), &code); i++) {
        lua_pushlstring(lua, code.data, code.size);
        lua_rawseti(lua, -2, i);
    }
    return 1;
}

/**
 * Pushes the function and the argument that finish_codes() calls. Pushing can raise a Lua error, which would
 * leak an open iterator, so call this before the iterator is opened.
 */
static void begin_codes(lua_State *lua, struct bzs_rdb_libraries *libraries) {
    lua_pushcfunction(lua, collect_codes);
    lua_pushlightuserdata(lua, libraries);
}

/**
 * Pushes a list with the source code of each library that the iterator yields, and closes the iterator.
 * Returns false after an error reply.
 */
static bool finish_codes(lua_State *lua, struct bzs_call *call, struct bzs_rdb_libraries *libraries) {
    static const char *const reasons[] = {
        [BZS_RDB_BAD_CHECKSUM] = "DUMP payload version or checksum are wrong",
        [BZS_RDB_BAD_DATA] = "Failed loading library payload",
        [BZS_RDB_TRUNCATED] = "Failed loading library payload",
        [BZS_RDB_UNKNOWN] = "given type is not a function",
    };
    if (lua_pcall(lua, 1, 1, 0) != 0)
        bzs_rdb_fail(&libraries->cursor, BZS_RDB_NO_MEMORY);
    blitzdb_status status = bzs_rdb_libraries_close(libraries);
    if (status != BLITZDB_NO_MEMORY)
        return status == BLITZDB_OK || refuse(call, reasons[libraries->cursor.result]);
    /* This raises a Lua error if the interpreter's own memory limit was reached. */
    bzs_lua_count_work(lua, 0);
    bzs_reply_error(call->reply, BZS_SCRIPT_NO_MEMORY);
    return false;
}

/**
 * If `set` has a compiled library with the same name and code as the library on top of the stack, this
 * replaces the top of the stack by the compiled library and returns true.
 */
static bool reuse(lua_State *lua, int set) {
    push_same_name(lua, set);
    /* Lua interns strings, so equal strings have the same address. */
    bool is_same = !lua_isnil(lua, -1) && bzs_library_text(lua, -1, BZS_LIBRARY_CODE).data ==
                                              bzs_library_text(lua, -2, BZS_LIBRARY_CODE).data;
    lua_remove(lua, is_same ? -2 : -1);
    return is_same;
}

/**
 * Pops the code of a stored library, and adds the library to `set`. An offline import may have stored code
 * that does not load. Such code becomes a library without functions, so that it can still be listed, replaced
 * and deleted.
 */
static void add_stored(lua_State *lua, struct bzs_call *call, int set, int old,
                       struct bzs_function_counts *counts) {
    int library = lua_gettop(lua);
    if (bzs_library_create(lua)) {
        if (!reuse(lua, old) && !bzs_library_run(lua, RELOAD_LIMIT_MS))
            bzs_say(call->server->messages, BZS_WARNING, "library %s has no functions: %s",
                    bzs_library_text(lua, library, BZS_LIBRARY_NAME).data, lua_tostring(lua, -1));
        lua_settop(lua, library);
        count_library(lua, counts);
        (void)add(lua, set);
    }
    lua_settop(lua, library - 1);
}

/**
 * Updates the set on top of the stack, and the current set in the registry, to match the stored libraries. If
 * libraries were only appended since the last reload, it reads only the new ones.
 */
static bool reload(lua_State *lua, struct bzs_call *call, uint64_t version) {
    const int old = lua_gettop(lua);
    struct stored stored = *stored_of(lua, old);
    struct bzs_rdb_libraries libraries;
    begin_codes(lua, &libraries);
    const bool extends = bzs_rdb_libraries_open_after(&libraries, call->db, &stored.payload);
    if (!finish_codes(lua, call, &libraries))
        return false;
    const int codes = lua_gettop(lua), set = extends ? old : push_new_set(lua);
    *stored_of(lua, set) = (struct stored){0};
    for (int i = 1; lua_rawgeti(lua, codes, i), !lua_isnil(lua, -1); i++)
        add_stored(lua, call, set, old, &stored.counts);
    if (!extends)
        stored.counts = counts_of(lua, set);
    bzs_function_store_cache_counts(call->server, stored.counts);
    *stored_of(lua, set) = (struct stored){true, version, stored.payload, stored.counts};
    lua_pushvalue(lua, set);
    lua_setfield(lua, LUA_REGISTRYINDEX, CURRENT);
    lua_pushvalue(lua, set);
    lua_replace(lua, old);
    lua_settop(lua, old);
    return true;
}

/** Pushes the current set of all libraries. It is a ::bzs_lua_work that needs no context. */
static bool push_current(lua_State *lua, struct bzs_call *call, void *unused) {
    (void)unused;
    uint64_t version = bzs_function_store_version(call);
    lua_getfield(lua, LUA_REGISTRYINDEX, CURRENT);
    if (lua_isnil(lua, -1))
        lua_replace(lua, push_new_set(lua) - 1);
    const struct stored *stored = stored_of(lua, -1);
    if (stored->is_known && stored->version == version)
        return true;
    bzs_interpreter_begin_setup(bzs_interpreter_of(lua));
    const bool is_loaded = reload(lua, call, version);
    bzs_interpreter_end_setup(bzs_interpreter_of(lua));
    return is_loaded;
}

void bzs_functions_compile(struct bzs_call *call) {
    (void)bzs_lua_with_interpreter(call, push_current, NULL);
}

/* ---- Changing libraries ---- */

/**
 * The stack indexes of the sets during a change: the current libraries, those that the command names, and the
 * result.
 */
enum { OLD = 1, INCOMING, NEW };

static bool add_or_refuse(lua_State *lua, struct bzs_call *call, int set) {
    const char *taken = add(lua, set);
    return taken == NULL || refuse(call, lua_pushfstring(lua, "Function %s already exists", taken));
}

/** Pops a library's code, loads it, and adds it to INCOMING. */
static bool load(lua_State *lua, struct bzs_call *call, const struct bzs_functions_change *change) {
    if (!bzs_library_create(lua))
        return refuse(call, lua_tostring(lua, -1));
    const char *name = bzs_library_text(lua, -1, BZS_LIBRARY_NAME).data;
    bool is_duplicate = has_same_name(lua, INCOMING);
    const char *quote = is_duplicate || change->kind == BZS_FUNCTIONS_LOAD ? "'" : "";
    if (is_duplicate || (!change->replaces && has_same_name(lua, OLD)))
        return refuse(call, lua_pushfstring(lua, "Library %s%s%s already exists", quote, name, quote));
    if (!bzs_library_run(lua, LOAD_LIMIT_MS))
        return refuse(call, lua_tostring(lua, -1));
    return add_or_refuse(lua, call, INCOMING);
}

/** Fills INCOMING from the command's argument. The value false marks a library that is to be deleted. */
static bool take_argument(lua_State *lua, struct bzs_call *call, const struct bzs_functions_change *change) {
    if (change->kind == BZS_FUNCTIONS_RESTORE) {
        struct bzs_rdb_libraries libraries;
        /* The libraries of a dump are loaded as setup (see bzs_interpreter_begin_setup()), because together
         * they may exceed the memory limit of one script. */
        bzs_interpreter_begin_setup(bzs_interpreter_of(lua));
        begin_codes(lua, &libraries);
        bzs_rdb_libraries_open(&libraries, change->argument);
        bool is_ok = finish_codes(lua, call, &libraries);
        for (int i = 1; is_ok && (lua_rawgeti(lua, -1, i), !lua_isnil(lua, -1)); i++)
            is_ok = load(lua, call, change);
        bzs_interpreter_end_setup(bzs_interpreter_of(lua));
        return is_ok;
    }
    lua_rawgeti(lua, OLD, LIBRARIES);
    lua_rawgeti(lua, INCOMING, LIBRARIES);
    lua_pushlstring(lua, change->argument.data, change->argument.size);
    if (change->kind == BZS_FUNCTIONS_LOAD)
        return load(lua, call, change);
    lua_pushvalue(lua, -1);
    lua_pushboolean(lua, 0);
    lua_rawset(lua, -4);
    lua_rawget(lua, -3);
    return !lua_isnil(lua, -1) || refuse(call, "Library not found");
}

static bool merge(lua_State *lua, struct bzs_call *call) {
    for (begin_iteration(lua, OLD, LIBRARIES); lua_next(lua, -2) != 0;)
        if (has_same_name(lua, INCOMING))
            lua_pop(lua, 1);
        else
            (void)add(lua, NEW);
    for (begin_iteration(lua, INCOMING, LIBRARIES); lua_next(lua, -2) != 0 && lua_istable(lua, -1);)
        if (!add_or_refuse(lua, call, NEW))
            return false;
    return true;
}

/**
 * Serializes the new set of libraries and stores it. This function must not raise a Lua error, because it
 * holds memory from malloc().
 */
static blitzdb_status store(lua_State *lua, struct bzs_call *call, struct bzs_function_update update) {
    struct bzs_rdb_payload payload;
    update.counts = counts_of(lua, NEW);
    bzs_rdb_libraries_begin(&payload);
    for (begin_iteration(lua, NEW, LIBRARIES); lua_next(lua, -2) != 0; lua_pop(lua, 1))
        bzs_rdb_libraries_add(&payload, bzs_library_text(lua, -1, BZS_LIBRARY_CODE));
    if (!bzs_rdb_libraries_end(&payload))
        return BLITZDB_NO_MEMORY;
    update.payload = (struct bzs_slice){payload.data, payload.size};
    blitzdb_status status = bzs_function_store_put(call, &update);
    free(payload.data);
    return status;
}

static void reply_changed(lua_State *lua, struct bzs_call *call, const struct bzs_functions_change *change) {
    begin_iteration(lua, INCOMING, LIBRARIES);
    if (change->kind == BZS_FUNCTIONS_LOAD && lua_next(lua, -2) != 0)
        bzs_reply_text(call->reply, lua_tostring(lua, -2));
    else
        bzs_reply_simple(call->reply, "OK");
}

/**
 * Returns true if neither the name of the library on top of the stack nor any of its function names is in use
 * in OLD.
 */
static bool is_all_new(lua_State *lua) {
    const int library = lua_gettop(lua);
    bool is_new = !has_same_name(lua, OLD);
    lua_rawgeti(lua, OLD, FUNCTIONS);
    for (begin_iteration(lua, library, BZS_LIBRARY_FUNCTIONS); is_new && lua_next(lua, -2) != 0;) {
        lua_getfield(lua, library + 1, lua_tostring(lua, -2));
        is_new = lua_isnil(lua, -1);
        lua_pop(lua, 2);
    }
    lua_settop(lua, library);
    return is_new;
}

/**
 * Appends the library on top of the stack to the stored payload. The interpreter's own set gets the library
 * at its next reload.
 */
static blitzdb_status append(lua_State *lua, struct bzs_call *call, struct bzs_slice code, uint64_t version) {
    struct stored stored = *stored_of(lua, OLD);
    struct bzs_rdb_payload tail;
    count_library(lua, &stored.counts);
    struct bzs_function_update update = {
        .offset = stored.payload.offset, .counts = stored.counts, .version = &version, .grows = true};
    if (!bzs_rdb_libraries_write_tail(&tail, &stored.payload, code))
        return BLITZDB_NO_MEMORY;
    update.payload = (struct bzs_slice){tail.data, tail.size};
    const blitzdb_status status = bzs_function_store_put(call, &update);
    free(tail.data);
    return status;
}

/**
 * Performs a FUNCTION LOAD by appending to the stored payload, without visiting the other libraries. Returns
 * false, and changes nothing, if the name of the library or of one of its functions is in use, or if the
 * whole payload has to be rewritten.
 */
static bool try_append_library(lua_State *lua, struct bzs_call *call, struct bzs_functions_change *change,
                               uint64_t version) {
    begin_iteration(lua, INCOMING, LIBRARIES);
    if (stored_of(lua, OLD)->payload.offset < APPENDED_PAYLOAD_MIN || lua_next(lua, -2) == 0 ||
        !is_all_new(lua))
        return false;
    change->status = append(lua, call, change->argument, version);
    if (change->status == BLITZDB_OK)
        reply_changed(lua, call, change);
    return change->status != BLITZDB_FORMAT_LIMIT;
}

/** Returns true if OLD has the library on top of the stack with the same code, and with functions. */
static bool is_stored(lua_State *lua) {
    const int library = lua_gettop(lua);
    const struct bzs_slice code = bzs_library_text(lua, library, BZS_LIBRARY_CODE);
    bool is_same = false;
    push_same_name(lua, OLD);
    if (!lua_isnil(lua, -1)) {
        const struct bzs_slice stored = bzs_library_text(lua, -1, BZS_LIBRARY_CODE);
        begin_iteration(lua, library + 1, BZS_LIBRARY_FUNCTIONS);
        is_same = stored.size == code.size && memcmp(stored.data, code.data, code.size) == 0 &&
                  lua_next(lua, -2) != 0;
    }
    lua_settop(lua, library);
    return is_same;
}

/**
 * Returns true if all libraries of the change are already stored with the same code. This check is worthwhile
 * because applications often load their libraries at every start, and replacing one library rewrites all of
 * them.
 */
static bool changes_nothing(lua_State *lua, const struct bzs_functions_change *change) {
    const int top = lua_gettop(lua);
    bool is_same = change->kind != BZS_FUNCTIONS_DELETE && !change->flushes;
    for (begin_iteration(lua, INCOMING, LIBRARIES); is_same && lua_next(lua, -2) != 0; lua_pop(lua, 1))
        is_same = is_stored(lua);
    lua_settop(lua, top);
    return is_same;
}

static bool try_change(lua_State *lua, struct bzs_call *call, void *context) {
    struct bzs_functions_change *change = context;
    uint64_t version = call->server->served->functions_version;
    if (!change->flushes) {
        if (!push_current(lua, call, NULL))
            return false;
        version = stored_of(lua, OLD)->version;
    }
    while (lua_gettop(lua) < NEW)
        push_new_set(lua);
    if (!take_argument(lua, call, change))
        return false;
    if (changes_nothing(lua, change)) {
        reply_changed(lua, call, change);
        return true;
    }
    if (change->kind == BZS_FUNCTIONS_LOAD && try_append_library(lua, call, change, version))
        return true;
    if (!merge(lua, call))
        return false;
    /* The new set has no version, so its next use still reloads from the store. Keeping the set lets that
     * reload reuse the compiled libraries. */
    lua_settop(lua, NEW);
    lua_pushvalue(lua, NEW);
    lua_setfield(lua, LUA_REGISTRYINDEX, CURRENT);
    change->status = store(
        lua, call,
        (struct bzs_function_update){.version = &version, .grows = change->kind != BZS_FUNCTIONS_DELETE});
    if (change->status == BLITZDB_OK)
        reply_changed(lua, call, change);
    return true;
}

void bzs_functions_change(struct bzs_call *call, struct bzs_functions_change *change) {
    do
        change->status = BLITZDB_OK;
    while (bzs_lua_with_interpreter(call, try_change, change) && change->status == BLITZDB_CONDITION_FAILED);
}

/* ---- Listing and calling ---- */

static unsigned flags_of_top(lua_State *lua) {
    lua_rawgeti(lua, -1, BZS_FUNCTION_FLAGS);
    unsigned flags = (unsigned)lua_tointeger(lua, -1);
    lua_pop(lua, 1);
    return flags;
}

static void reply_field(lua_State *lua, struct bzs_reply *reply, const char *name, int slot) {
    struct bzs_slice text = bzs_library_text(lua, -1, slot);
    bzs_reply_text(reply, name);
    if (text.data != NULL)
        bzs_reply_bulk(reply, text.data, text.size);
    else
        bzs_reply_null(reply);
}

static void reply_function(lua_State *lua, struct bzs_reply *reply) {
    unsigned flags = flags_of_top(lua);
    bzs_reply_map(reply, 3);
    reply_field(lua, reply, "name", BZS_FUNCTION_NAME);
    reply_field(lua, reply, "description", BZS_FUNCTION_DESCRIPTION);
    bzs_reply_text(reply, "flags");
    bzs_reply_set(reply, (size_t)__builtin_popcount(flags));
    for (; flags != 0; flags &= flags - 1)
        bzs_reply_simple(reply, bzs_script_flag_names[__builtin_ctz(flags)]);
}

static void reply_library(lua_State *lua, struct bzs_reply *reply, bool with_code) {
    bzs_reply_map(reply, with_code ? 4 : 3);
    reply_field(lua, reply, "library_name", BZS_LIBRARY_NAME);
    bzs_reply_text(reply, "engine");
    bzs_reply_text(reply, "LUA");
    bzs_reply_text(reply, "functions");
    bzs_reply_array(reply, count(lua, -1, BZS_LIBRARY_FUNCTIONS));
    for (begin_iteration(lua, -1, BZS_LIBRARY_FUNCTIONS); lua_next(lua, -2) != 0; lua_pop(lua, 1))
        reply_function(lua, reply);
    lua_pop(lua, 1);
    if (with_code)
        reply_field(lua, reply, "library_code", BZS_LIBRARY_CODE);
}

struct listing {
    struct bzs_slice pattern;
    bool with_code;
};

static bool is_listed(lua_State *lua, struct bzs_slice pattern) {
    struct bzs_slice name = bzs_library_text(lua, -1, BZS_LIBRARY_NAME);
    return blitzdb_glob_match(pattern.data, pattern.size, name.data, name.size, BLITZDB_GLOB_IGNORE_CASE) ==
           BLITZDB_OK;
}

static bool list(lua_State *lua, struct bzs_call *call, void *context) {
    const struct listing *listing = context;
    size_t found = 0;
    if (!push_current(lua, call, NULL))
        return false;
    for (begin_iteration(lua, 1, LIBRARIES); lua_next(lua, -2) != 0; lua_pop(lua, 1))
        found += is_listed(lua, listing->pattern);
    bzs_reply_array(call->reply, found);
    for (begin_iteration(lua, 1, LIBRARIES); lua_next(lua, -2) != 0; lua_pop(lua, 1))
        if (is_listed(lua, listing->pattern))
            reply_library(lua, call->reply, listing->with_code);
    return true;
}

void bzs_functions_list(struct bzs_call *call, struct bzs_slice pattern, bool with_code) {
    (void)bzs_lua_with_interpreter(call, list, &(struct listing){pattern, with_code});
}

static bool check_key_count(struct bzs_call *call) {
    int64_t keys;
    if (!bzs_parse_integer(call->argv[2], &keys))
        return refuse(call, "Bad number of keys provided");
    if (keys < 0)
        return refuse(call, "Number of keys can't be negative");
    return (uint64_t)keys <= call->argc - 3 ||
           refuse(call, "Number of keys can't be greater than number of args");
}

static bool find(lua_State *lua, struct bzs_call *call, void *context) {
    struct bzs_lua_target *target = context;
    if (!push_current(lua, call, NULL))
        return false;
    lua_rawgeti(lua, -1, FUNCTIONS);
    bzs_library_push_key(lua, call->argv[1]);
    lua_rawget(lua, -2);
    if (lua_isnil(lua, -1))
        return refuse(call, "Function not found");
    target->flags = flags_of_top(lua);
    target->name = bzs_library_text(lua, -1, BZS_FUNCTION_NAME).data;
    lua_rawgeti(lua, -1, BZS_FUNCTION_CALLBACK);
    lua_replace(lua, -4);
    lua_pop(lua, 2);
    return check_key_count(call);
}

void bzs_functions_call(struct bzs_call *call) {
    bzs_lua_invoke(call, find, true);
}

bool bzs_functions_declares_no_writes(const struct bzs_call *call) {
    return bzs_lua_declares_no_writes(call, find);
}
