/**
 * @file
 * @brief JSON.TYPE, JSON.ARRLEN and the other commands that describe each match of a path.
 */
#include "commands/json/request.h"

/**
 * Runs a command whose arguments are a key and an optional path. Like Redis, it ignores further arguments.
 */
static void run_on_path(struct bzs_call *call, size_t key_index, const struct bzs_json_command *command) {
    blitzdb_json_request request = bzs_json_request(call, key_index + 1);

    bzs_json_run(call, key_index, command, &request);
}

static void write_kind(struct bzs_reply *reply, const blitzdb_json_value *value) {
    bzs_reply_text(reply, bzs_json_kind_name(value->kind));
}

/**
 * Runs JSON.TYPE. In RESP3, Redis wraps the reply in an extra array of one element, unless it is an error.
 */
static void run_type(struct bzs_call *call) {
    static const struct bzs_json_command command = {
        BLITZDB_JSON_LENGTHS, .write = write_kind, .no_key = BZS_JSON_NULL,
        .legacy = {.no_key = BZS_JSON_NULL, .no_match = BZS_JSON_NULL}};
    struct bzs_reply inner = {.protocol = call->reply->protocol};
    struct bzs_call inside = *call;

    if (!bzs_json_has_resp3_shape(call)) {
        run_on_path(call, 1, &command);
        return;
    }
    inside.reply = &inner;
    run_on_path(&inside, 1, &command);
    if (inner.errors == 0)
        bzs_reply_array(call->reply, 1);
    call->reply->errors += inner.errors;
    bzs_reply_take(call->reply, &inner);
}

static void run_strlen(struct bzs_call *call) {
    static const struct bzs_json_command command = {
        BLITZDB_JSON_LENGTHS, BLITZDB_JSON_STRING, bzs_json_write_result,
        .legacy = {BZS_JSON_NULL, BZS_JSON_NO_PATH, BZS_JSON_WRONG_KIND}};
    run_on_path(call, 1, &command);
}

static void run_arrlen(struct bzs_call *call) {
    static const struct bzs_json_command command = {
        BLITZDB_JSON_LENGTHS, BLITZDB_JSON_ARRAY, bzs_json_write_result, .complaint = "not an array",
        .legacy = {BZS_JSON_NULL, BZS_JSON_NO_PATH, BZS_JSON_NO_SUCH_KIND}};
    run_on_path(call, 1, &command);
}

static void run_objlen(struct bzs_call *call) {
    static const struct bzs_json_command command = {
        BLITZDB_JSON_LENGTHS,
        BLITZDB_JSON_OBJECT,
        bzs_json_write_result,
        .complaint = "not an object",
        .no_key = BZS_JSON_NO_SUCH_KIND,
        .legacy = {BZS_JSON_NULL, BZS_JSON_NULL, BZS_JSON_WRONG_KIND}};
    run_on_path(call, 1, &command);
}

static void write_names(struct bzs_reply *reply, const blitzdb_json_value *value) {
    if (value->depth == 0)
        bzs_reply_array(reply, (size_t)value->result);
    else
        bzs_reply_bulk(reply, value->name, value->name_size);
}

static void run_objkeys(struct bzs_call *call) {
    static const struct bzs_json_command command = {
        BLITZDB_JSON_CHILDREN, BLITZDB_JSON_OBJECT, write_names, .complaint = "not an object",
        .legacy = {BZS_JSON_NULL, BZS_JSON_NULL, BZS_JSON_NO_SUCH_KIND}};
    run_on_path(call, 1, &command);
}

static void run_arrindex(struct bzs_call *call) {
    static const struct bzs_json_command command = {
        BLITZDB_JSON_FIND, BLITZDB_JSON_ARRAY, bzs_json_write_result, .no_key = BZS_JSON_NO_PATH,
        .legacy = {BZS_JSON_NO_PATH, BZS_JSON_NO_PATH, BZS_JSON_WRONG_KIND}};
    blitzdb_json_request request = bzs_json_request(call, 2);

    request.count = 1;
    request.values = &(blitzdb_element){.data = call->argv[3].data, .size = call->argv[3].size};
    if (call->argc > 6)
        bzs_reply_arity_error(call);
    else if ((call->argc <= 4 || bzs_arg_integer(call, 4, &request.start)) &&
             (call->argc <= 5 || bzs_arg_integer(call, 5, &request.stop)))
        bzs_json_run(call, 1, &command, &request);
}

/**
 * Writes a value for JSON.RESP. A JSON array or object becomes a RESP array whose first element is `[` or
 * `{`. A member of an object is written as its name, followed by its value.
 */
static void write_nested(struct bzs_reply *reply, const blitzdb_json_value *value) {
    const bool is_object = value->kind == BLITZDB_JSON_OBJECT;

    if (value->depth > 0 && value->name != NULL)
        bzs_reply_bulk(reply, value->name, value->name_size);
    if (is_object || value->kind == BLITZDB_JSON_ARRAY) {
        bzs_reply_array(reply, 1 + (size_t)value->result * (is_object ? 2 : 1));
        bzs_reply_simple(reply, is_object ? "{" : "[");
    } else if (value->kind == BLITZDB_JSON_STRING) {
        bzs_reply_bulk(reply, value->data, value->size);
    } else if (value->kind == BLITZDB_JSON_BOOLEAN) {
        bzs_reply_simple(reply, value->integer != 0 ? "true" : "false");
    } else if (value->kind == BLITZDB_JSON_NULL) {
        bzs_reply_null(reply);
    } else {
        bzs_json_write_number(reply, value);
    }
}

static void run_resp(struct bzs_call *call) {
    static const struct bzs_json_command command = {
        BLITZDB_JSON_WALK, .write = write_nested, .no_key = BZS_JSON_NULL,
        .legacy = {.no_key = BZS_JSON_NULL, .no_match = BZS_JSON_NO_PATH}};
    run_on_path(call, 1, &command);
}

static void run_debug_memory(struct bzs_call *call) {
    static const struct bzs_json_command command = {
        BLITZDB_JSON_MEMORY, .write = bzs_json_write_result, .no_key = BZS_JSON_EMPTY_ARRAY,
        .legacy = {.no_key = BZS_JSON_ZERO, .no_match = BZS_JSON_NO_PATH}};
    run_on_path(call, 2, &command);
}

static bool is_long_debug_memory(const struct bzs_call *call) {
    return bzs_json_is_long(call, call->argv[2], call->argc > 3 ? call->argv[3] : bzs_slice_of("."), true);
}

static void run_debug_help(struct bzs_call *call) {
    static const char *const lines[] = {"MEMORY <key> [<path>]",
                                        "    Counts the bytes in which values are stored.", NULL};

    bzs_reply_help(call, lines);
}

static const struct bzs_command debug_commands[] = {
    {.name = "json.debug|help",
     .handler = run_debug_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "1.0.0",
     .summary = "Explains the subcommands."},
    {.name = "json.debug|memory",
     .handler = run_debug_memory,
     .is_long = is_long_debug_memory,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 2}},
     .since = "1.0.0",
     .summary = "Counts the bytes in which JSON values are stored.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the matches",
     .arguments = "key:key ?path"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_json_inspect[] = {
    {.name = "json.type",
     .handler = run_type,
     .is_long = bzs_json_long_search,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Names the kinds of JSON values.",
     .complexity = "O(V) for V values that the path visits",
     .arguments = "key:key ?path"},
    {.name = "json.strlen",
     .handler = run_strlen,
     .is_long = bzs_json_long_search,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Counts the bytes of JSON strings.",
     .complexity = "O(V) for V values that the path visits",
     .arguments = "key:key ?path"},
    {.name = "json.arrlen",
     .handler = run_arrlen,
     .is_long = bzs_json_long_search,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Counts the elements of JSON arrays.",
     .complexity = "O(V) for V values that the path visits",
     .arguments = "key:key ?path"},
    {.name = "json.objlen",
     .handler = run_objlen,
     .is_long = bzs_json_long_search,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Counts the members of JSON objects.",
     .complexity = "O(V) for V values that the path visits",
     .arguments = "key:key ?path"},
    {.name = "json.objkeys",
     .handler = run_objkeys,
     .is_long = bzs_json_long_contents,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Lists the names in JSON objects.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the matches",
     .arguments = "key:key ?path"},
    {.name = "json.arrindex",
     .handler = run_arrindex,
     .is_long = bzs_json_long_contents,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Searches JSON arrays for a value.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the matches",
     .arguments = "key:key path value ?range{start:integer ?stop:integer}"},
    {.name = "json.resp",
     .handler = run_resp,
     .is_long = bzs_json_long_contents,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Gets JSON values as nested replies.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the matches",
     .arguments = "key:key ?path"},
    {.name = "json.debug",
     .arity = -2,
     .subcommands = debug_commands,
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Groups the commands that examine how JSON is stored."},
    {.name = NULL},
};
