/** Implements the `redis` table of scripts, with redis.call() and the related functions. */
#include <math.h>
#include <sha1.h>
#include <stdlib.h>
#include <string.h>

#include "acl/check.h"
#include "base/decimal.h"
#include "base/floating.h"
#include "catalog/lookup.h"
#include "scripting/interpreter.h"
#include "scripting/standard/standard.h"
#include "scripting/values.h"
#include "session/shared/shared.h"

enum { REPL_NONE, REPL_AOF, REPL_REPLICA, REPL_ALL };

static int return_error(lua_State *lua, const char *error) {
    lua_pushstring(lua, error);
    bzs_lua_wrap(lua, "err");
    return 1;
}

static int raise_error(lua_State *lua, const char *error) {
    return_error(lua, error);
    return lua_error(lua);
}

/** Returns the current run. It raises an error if the script is stopped or may not call commands. */
static struct bzs_lua_run *check_run(lua_State *lua) {
    struct bzs_lua_run *run = &bzs_interpreter_of(lua)->run;
    bzs_lua_count_work(lua, 0);
    if (run->execution == NULL)
        raise_error(lua, "ERR This can only be called inside a script invocation");
    return run;
}

/** Formats a number as a command argument. Unlike tostring(), it keeps all digits. */
static struct bzs_slice format_argument(lua_Number number, char text[BZS_DOUBLE_SIZE]) {
    int64_t whole = bzs_lua_truncate(number);
    if (fabs(number) <= 0x1p62 && (lua_Number)whole == number)
        return (struct bzs_slice){text, bzs_format_integer(whole, text)};
    if (isnan(number) && signbit(number))
        return (struct bzs_slice){"-nan", 4};
    return (struct bzs_slice){text, bzs_format_double(number, text)};
}

enum { INLINE_MAX = 16 };

/** The arguments of a command. */
struct arguments {
    size_t argc;
    struct bzs_slice *argv;
    struct bzs_slice inline_argv[INLINE_MAX];
    char inline_numbers[INLINE_MAX * BZS_DOUBLE_SIZE];
};

/**
 * Reads all values on the stack as the arguments of a command. Returns the error message, or NULL on success.
 */
static const char *read_arguments(lua_State *lua, struct arguments *arguments) {
    char *numbers = arguments->inline_numbers;
    arguments->argc = (size_t)lua_gettop(lua);
    arguments->argv = arguments->inline_argv;
    if (arguments->argc > INLINE_MAX) {
        arguments->argv =
            lua_newuserdata(lua, arguments->argc * (sizeof(*arguments->argv) + BZS_DOUBLE_SIZE));
        numbers = (char *)(arguments->argv + arguments->argc);
    }
    for (size_t i = 0; i < arguments->argc; i++) {
        int index = (int)i + 1, type = lua_type(lua, index);
        if (type == LUA_TSTRING)
            arguments->argv[i].data = lua_tolstring(lua, index, &arguments->argv[i].size);
        else if (type == LUA_TNUMBER)
            arguments->argv[i] = format_argument(lua_tonumber(lua, index), numbers + i * BZS_DOUBLE_SIZE);
        else
            return "ERR Lua redis lib command arguments must be strings or integers";
    }
    return arguments->argc > 0 ? NULL : "ERR Please specify at least one argument for this redis lib call";
}

/** Runs a command and pushes its reply. Returns false if the reply is an error. */
static bool call_command(lua_State *lua) {
    struct arguments arguments;
    struct bzs_slice reply_bytes;
    const char *error = read_arguments(lua, &arguments);
    if (error != NULL) {
        return_error(lua, error);
        return false;
    }
    bzs_lua_check_stop(
        lua, bzs_execution_call(check_run(lua)->execution, arguments.argv, arguments.argc, &reply_bytes));
    lua_settop(lua, 0);
    bzs_lua_push_reply(lua, reply_bytes);
    return reply_bytes.data[0] != '-';
}

static int redis_call(lua_State *lua) {
    return call_command(lua) ? 1 : lua_error(lua);
}

static int redis_pcall(lua_State *lua) {
    call_command(lua);
    return 1;
}

static int redis_acl_check_cmd(lua_State *lua) {
    struct arguments arguments;
    const char *error = read_arguments(lua, &arguments);
    if (error != NULL)
        return raise_error(lua, error);
    const struct bzs_command *command = bzs_command_of_call(arguments.argv, arguments.argc);
    if (command == NULL)
        return raise_error(lua, "ERR Invalid command passed to redis.acl_check_cmd()");
    const struct bzs_user *user = check_run(lua)->execution->session.user;
    /* With a wrong number of arguments the keys are unknown, so only the name is checked. */
    size_t argc = bzs_command_fits_arity(command, arguments.argc) ? arguments.argc : 1;
    lua_pushboolean(lua, bzs_check_call(user, command, arguments.argv, argc).denied == BZS_DENIED_NOTHING);
    return 1;
}

static bool has_one_string(lua_State *lua) {
    return lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING;
}

static int redis_status_reply(lua_State *lua) {
    if (!has_one_string(lua))
        return return_error(lua, "ERR wrong number or type of arguments");
    bzs_lua_wrap(lua, "ok");
    return 1;
}

/**
 * Implements redis.error_reply(). If the text has several words, the first is the error code. Otherwise the
 * code is ERR.
 */
static int redis_error_reply(lua_State *lua) {
    if (!has_one_string(lua))
        return return_error(lua, "ERR wrong number or type of arguments");
    const char *text = lua_tostring(lua, 1);
    text += text[0] == '-';
    const char *blank = strchr(text, ' '), *message = blank != NULL ? blank + 1 : text;
    if (blank != NULL)
        lua_pushlstring(lua, text, (size_t)(message - text));
    else
        lua_pushliteral(lua, "ERR ");
    message += strspn(message, "\r\n");
    size_t size = strlen(message);
    while (size > 0 && (message[size - 1] == '\r' || message[size - 1] == '\n'))
        size--;
    lua_pushlstring(lua, message, size);
    lua_concat(lua, 2);
    bzs_lua_wrap(lua, "err");
    return 1;
}

static int redis_sha1hex(lua_State *lua) {
    enum { PIECE_BYTES = 16 * 1024 };
    if (lua_gettop(lua) != 1)
        return raise_error(lua, "ERR wrong number of arguments");
    size_t size = 0;
    const uint8_t *text = (const uint8_t *)lua_tolstring(lua, 1, &size);
    char digest[BZS_DIGEST_SIZE + 1];
    SHA1_CTX sum;
    SHA1Init(&sum);
    for (size_t at = 0; at < size; at += PIECE_BYTES) {
        size_t piece = size - at < PIECE_BYTES ? size - at : PIECE_BYTES;
        bzs_lua_count_work(lua, piece);
        SHA1Update(&sum, text + at, piece);
    }
    lua_pushstring(lua, SHA1End(&sum, digest));
    return 1;
}

static int redis_log(lua_State *lua) {
    const struct bzs_lua_run *run = &bzs_interpreter_of(lua)->run;
    int count = lua_gettop(lua);
    if (count < 2)
        return raise_error(lua, "ERR redis.log() requires two arguments or more.");
    if (!lua_isnumber(lua, 1))
        return raise_error(lua, "ERR First argument must be a number (log level).");
    lua_Integer level = bzs_lua_truncate(lua_tonumber(lua, 1));
    if (level < BZS_DEBUG || level > BZS_WARNING)
        return raise_error(lua, "ERR Invalid debug level.");
    char line[1024];
    size_t size = 0;
    for (int i = 2; i <= count; i++) {
        const char *word = lua_tostring(lua, i);
        if (word != NULL && i > 2 && size < sizeof(line))
            line[size++] = ' ';
        for (; word != NULL && *word != '\0' && size < sizeof(line); word++)
            /* Control characters are replaced, so that a script cannot forge a log line. */
            line[size++] = (unsigned char)*word < ' ' ? ' ' : *word;
    }
    if (run->execution != NULL)
        bzs_execution_log(run->execution, (int)level, (struct bzs_slice){line, size});
    else
        bzs_say(run->server->messages, (enum bzs_message_level)level, "%.*s", (int)size, line);
    return 0;
}

static int redis_setresp(lua_State *lua) {
    struct bzs_lua_run *run = check_run(lua);
    if (lua_gettop(lua) != 1)
        return raise_error(lua, "ERR redis.setresp() requires one argument.");
    lua_Integer protocol = bzs_lua_truncate(lua_tonumber(lua, 1));
    if (protocol != 2 && protocol != 3)
        return raise_error(lua, "ERR RESP version must be 2 or 3.");
    run->speaks_resp3 = protocol == 3;
    bzs_execution_set_protocol(run->execution, (int)protocol);
    return 0;
}

/** Implements redis.set_repl(). It has no effect, because every write is logged. */
static int redis_set_repl(lua_State *lua) {
    if (lua_gettop(lua) != 1)
        return raise_error(lua, "ERR redis.set_repl() requires one argument.");
    if ((bzs_lua_truncate(lua_tonumber(lua, 1)) & ~REPL_ALL) != 0)
        return raise_error(
            lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
    return 0;
}

static int redis_replicate_commands(lua_State *lua) {
    lua_pushboolean(lua, true);
    return 1;
}

static int redis_breakpoint(lua_State *lua) {
    lua_pushboolean(lua, false);
    return 1;
}

static int redis_debug(lua_State *lua) {
    (void)lua;
    return 0;
}

static void set_version(lua_State *lua, const char *version) {
    unsigned long number = 0;
    lua_pushstring(lua, version);
    lua_setfield(lua, -2, "REDIS_VERSION");
    for (int i = 0; i < 3; i++) {
        char *end = NULL;
        number = number << 8 | (strtoul(version, &end, 10) & 0xff);
        version = end + (*end == '.');
    }
    lua_pushinteger(lua, (lua_Integer)number);
    lua_setfield(lua, -2, "REDIS_VERSION_NUM");
}

int bzs_lua_open_redis(lua_State *lua) {
    static const luaL_Reg functions[] = {
        {"call", redis_call},
        {"pcall", redis_pcall},
        {"acl_check_cmd", redis_acl_check_cmd},
        {"status_reply", redis_status_reply},
        {"error_reply", redis_error_reply},
        {"sha1hex", redis_sha1hex},
        {"log", redis_log},
        {"setresp", redis_setresp},
        {"set_repl", redis_set_repl},
        {"replicate_commands", redis_replicate_commands},
        {"breakpoint", redis_breakpoint},
        {"debug", redis_debug},
        {NULL, NULL},
    };
    static const struct {
        const char *name;
        int value;
    } constants[] = {
        {"LOG_DEBUG", BZS_DEBUG},     {"LOG_VERBOSE", BZS_VERBOSE},   {"LOG_NOTICE", BZS_NOTICE},
        {"LOG_WARNING", BZS_WARNING}, {"REPL_NONE", REPL_NONE},       {"REPL_AOF", REPL_AOF},
        {"REPL_SLAVE", REPL_REPLICA}, {"REPL_REPLICA", REPL_REPLICA}, {"REPL_ALL", REPL_ALL},
    };
    const char *version = bzs_interpreter_of(lua)->run.server->config->reported_version;
    lua_newtable(lua);
    luaL_register(lua, NULL, functions);
    for (size_t i = 0; i < sizeof(constants) / sizeof(constants[0]); i++) {
        lua_pushinteger(lua, constants[i].value);
        lua_setfield(lua, -2, constants[i].name);
    }
    set_version(lua, version != NULL ? version : "");
    return 1;
}
