/**
 * @file
 * @brief JSON.SET, JSON.GET, JSON.DEL and the other commands that store, print or remove values of any kind.
 */
#include <stdlib.h>
#include <string.h>

#include "commands/collections/elements.h"
#include "commands/json/request.h"
#include "commands/long.h"

/** Sets or merges the key, path and value that start at argument `first`. */
static blitzdb_status store(const struct bzs_call *call, size_t first, uint32_t operation, uint32_t flags,
                            blitzdb_json_error *error_out) {
    const struct bzs_slice key = call->argv[first], text = call->argv[first + 2];
    blitzdb_json_request request = bzs_json_request(call, first + 1);

    request.operation = operation;
    request.flags = flags;
    request.count = 1;
    request.values = &(blitzdb_element){.data = text.data, .size = text.size};
    return blitzdb_json_update(call->db, key.data, key.size, &request, NULL, NULL, error_out);
}

/** Writes the reply of JSON.SET, JSON.MSET or JSON.MERGE. Returns true if the value was stored. */
static bool reply_stored(struct bzs_call *call, blitzdb_status status, const blitzdb_json_error *error) {
    if (status == BLITZDB_CONDITION_FAILED)
        bzs_reply_null(call->reply);
    else if (status == BLITZDB_NOT_FOUND)
        bzs_reply_error(call->reply, "ERR new objects must be created at the root");
    else if (bzs_json_succeeded(call, status, error))
        bzs_reply_simple(call->reply, "OK");
    return status == BLITZDB_OK;
}

/** Parses the options of JSON.SET. Returns false after an error reply. */
static bool parse_set(struct bzs_call *call, uint32_t *flags_out) {
    *flags_out = 0;
    for (size_t i = 4; i < call->argc; i++) {
        const struct bzs_slice word = call->argv[i];

        if (*flags_out == 0 && (bzs_arg_is(word, "nx") || bzs_arg_is(word, "xx")))
            *flags_out = bzs_arg_is(word, "nx") ? BLITZDB_ONLY_NEW : BLITZDB_ONLY_EXISTING;
        else if (bzs_arg_is(word, "fpha"))
            return bzs_refuse(
                call, "ERR FPHA is not supported, because numbers keep their full precision; omit it");
        else
            return bzs_refuse(call, "ERR syntax error");
    }
    return true;
}

static bool ends_with_index(struct bzs_slice path) {
    return path.size > 2 && path.data[path.size - 1] == ']' && path.data[path.size - 2] >= '0' &&
           path.data[path.size - 2] <= '9';
}

static void run_set(struct bzs_call *call) {
    blitzdb_json_error error = {0};
    uint32_t flags;

    if (!parse_set(call, &flags))
        return;

    blitzdb_status status = store(call, 1, BLITZDB_JSON_SET, flags, &error);
    const bool has_no_place = status == BLITZDB_CONDITION_FAILED && flags == 0;

    if (status == BLITZDB_NOT_FOUND && flags == BLITZDB_ONLY_EXISTING)
        bzs_reply_null(call->reply);
    else if (has_no_place && bzs_json_count_branches(call->argv[2]) > 0)
        bzs_reply_error(call->reply,
                        "ERR wrong static path: only a path of names and indexes can add a member");
    else if (has_no_place && ends_with_index(call->argv[2]))
        bzs_reply_error(call->reply, "ERR array index out of range");
    else if (reply_stored(call, status, &error))
        bzs_call_changed(call, BZS_EVENTS_MODULE, "json.set", call->argv[1]);
}

static void run_merge(struct bzs_call *call) {
    blitzdb_json_error error = {0};

    if (reply_stored(call, store(call, 1, BLITZDB_JSON_MERGE, 0, &error), &error))
        bzs_call_changed(call, BZS_EVENTS_MODULE, "json.merge", call->argv[1]);
}

/** Begins a transaction over the keys of JSON.MSET. */
static blitzdb_status begin_mset(const struct bzs_call *call, blitzdb_txn **txn_out) {
    const size_t count = call->argc / 3;
    blitzdb_key *keys = malloc(count * sizeof(*keys));

    if (keys == NULL)
        return BLITZDB_NO_MEMORY;
    for (size_t i = 0; i < count; i++)
        keys[i] = bzs_data_key(call, 1 + 3 * i);

    blitzdb_status status = blitzdb_txn_begin(call->db, keys, count, txn_out);

    free(keys);
    return status;
}

/**
 * Runs JSON.MSET, which stores all values or none. A path at which no value can be stored gets an error that
 * names the path, because the null reply of JSON.SET would not say which path failed.
 */
static void run_mset(struct bzs_call *call) {
    struct bzs_call inside = *call;
    blitzdb_json_error error = {0};
    blitzdb_txn *txn;
    size_t next = 1;

    if (call->argc % 3 != 1) {
        bzs_reply_arity_error(call);
        return;
    }
    if (!bzs_data_succeeded(call, begin_mset(call, &txn)))
        return;

    blitzdb_status status = blitzdb_txn_handle(txn, bzs_data_keyspace(call), &inside.db);

    for (; status == BLITZDB_OK && next < call->argc; next += 3)
        status = store(&inside, next, BLITZDB_JSON_SET, 0, &error);
    status = bzs_data_end(txn, status);
    if (status == BLITZDB_CONDITION_FAILED)
        bzs_json_reply_failure(call, BZS_JSON_NO_PATH, call->argv[next - 2]);
    else if (reply_stored(call, status, &error))
        for (size_t i = 1; i < call->argc; i += 3)
            bzs_call_changed(call, BZS_EVENTS_MODULE, "json.mset", call->argv[i]);
}

static bool is_long_mset(const struct bzs_call *call) {
    bool is_long = bzs_long_arguments(call);

    for (size_t i = 1; !is_long && i + 1 < call->argc; i += 3)
        is_long = bzs_json_is_long(call, call->argv[i], call->argv[i + 1], true);
    return is_long;
}

/** The reply for one key of JSON.GET or JSON.MGET. */
struct printing {
    struct bzs_reply *reply;
    bool is_written;
    /** If `is_written` is false, this is the index of the legacy path that matched nothing. */
    size_t missing;
};

static int write_printed(void *user, const blitzdb_json_value *value) {
    struct printing *printing = user;

    printing->is_written = !value->is_skipped;
    printing->missing = value->index;
    if (printing->is_written)
        bzs_reply_bulk(printing->reply, value->data, value->size);
    return 0;
}

/** The arguments of JSON.GET. Options and paths may come in any order. */
struct get_arguments {
    struct bzs_elements paths;
    char *layout[3]; /**< zero-terminated copies of the values of `layout_options`, or NULL */
};

static const char *const layout_options[] = {"indent", "newline", "space"};

/** Returns the index of an argument in `layout_options`, or -1. */
static int find_layout_option(struct bzs_slice word) {
    for (int i = 0; i < 3; i++)
        if (bzs_arg_is(word, layout_options[i]))
            return i;
    return -1;
}

/**
 * Parses the options of JSON.GET and removes them from `arguments->paths`, so that only paths remain. Returns
 * false after an error reply.
 */
static bool parse_get(struct bzs_call *call, struct get_arguments *arguments) {
    struct bzs_elements *paths = &arguments->paths;

    paths->count = 0;
    for (size_t i = 2; i < call->argc; i++) {
        const struct bzs_slice word = call->argv[i];
        const int option = i + 1 < call->argc ? find_layout_option(word) : -1;

        if (option >= 0) {
            const struct bzs_slice text = call->argv[++i];

            free(arguments->layout[option]);
            arguments->layout[option] = strndup(text.size > 0 ? text.data : "", text.size);
            if (arguments->layout[option] == NULL)
                return bzs_data_succeeded(call, BLITZDB_NO_MEMORY);
        } else if (i + 1 < call->argc && bzs_arg_is(word, "format")) {
            if (!bzs_arg_is(call->argv[++i], "string"))
                return bzs_refuse(call, "ERR FORMAT supports only STRING; use JSON.RESP for a nested reply");
        } else if (!bzs_arg_is(word, "noescape")) {
            paths->list[paths->count++] = paths->list[i - 2];
        }
    }
    return true;
}

static void get(struct bzs_call *call, const struct get_arguments *arguments) {
    const struct bzs_slice key = call->argv[1];
    const blitzdb_json_request request = {sizeof request,
                                          BLITZDB_JSON_PRINT,
                                          .count = arguments->paths.count,
                                          .values = arguments->paths.list,
                                          .indent = arguments->layout[0],
                                          .newline = arguments->layout[1],
                                          .space = arguments->layout[2]};
    struct printing printing = {.reply = call->reply};
    blitzdb_json_error error = {0};
    blitzdb_status status =
        blitzdb_json_read(call->db, key.data, key.size, &request, write_printed, &printing, &error);

    bzs_data_looked_up(call, key, status != BLITZDB_NOT_FOUND);
    if (status == BLITZDB_NOT_FOUND) {
        bzs_reply_null(call->reply);
    } else if (!printing.is_written && bzs_json_succeeded(call, status, &error)) {
        const blitzdb_element *path = &request.values[printing.missing];

        bzs_json_reply_failure(call, BZS_JSON_NO_PATH, (struct bzs_slice){path->data, path->size});
    }
}

static void run_get(struct bzs_call *call) {
    struct get_arguments arguments;

    memset(arguments.layout, 0, sizeof arguments.layout);
    if (!bzs_elements_init(&arguments.paths, call, 2, 1))
        return;
    if (parse_get(call, &arguments))
        get(call, &arguments);
    for (size_t i = 0; i < 3; i++)
        free(arguments.layout[i]);
    bzs_elements_deinit(&arguments.paths);
}

static bool is_long_get(const struct bzs_call *call) {
    bool has_path = false, is_long = bzs_long_arguments(call);

    for (size_t i = 2; !is_long && i < call->argc; i++) {
        if (find_layout_option(call->argv[i]) >= 0) {
            i++;
        } else if (!bzs_arg_is(call->argv[i], "noescape")) {
            has_path = true;
            is_long = bzs_json_is_long(call, call->argv[1], call->argv[i], true);
        }
    }
    return is_long || (!has_path && bzs_json_is_long(call, call->argv[1], bzs_slice_of("."), true));
}

/** Writes the reply of JSON.MGET from `db`. A key that is absent or holds another type gives a null. */
static blitzdb_status get_each(struct bzs_call *call, blitzdb *db, blitzdb_json_error *error_out) {
    const struct bzs_slice path = call->argv[call->argc - 1];
    const blitzdb_json_request request = {sizeof request, BLITZDB_JSON_PRINT, .count = 1,
                                          .values = &(blitzdb_element){.data = path.data, .size = path.size}};

    bzs_reply_array(call->reply, call->argc - 2);
    for (size_t i = 1; i + 1 < call->argc; i++) {
        const struct bzs_slice key = call->argv[i];
        struct printing printing = {.reply = call->reply};
        blitzdb_status status =
            blitzdb_json_read(db, key.data, key.size, &request, write_printed, &printing, error_out);

        if (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND && status != BLITZDB_WRONG_TYPE)
            return status;
        bzs_data_looked_up(call, key, status != BLITZDB_NOT_FOUND);
        if (!printing.is_written)
            bzs_reply_null(call->reply);
    }
    return BLITZDB_OK;
}

/** Reads all keys in one section, so that a concurrent JSON.MSET is seen entirely or not at all. */
static blitzdb_status get_in_section(struct bzs_call *call, const blitzdb_key keys[],
                                     blitzdb_json_error *error_out) {
    const blitzdb_section_options options = {sizeof options, keys, call->argc - 2,
                                             .kind = BLITZDB_SECTION_READS};
    blitzdb_section *section;
    blitzdb *db;
    blitzdb_status status = blitzdb_section_begin(call->db, &options, &section);

    if (status != BLITZDB_OK)
        return status;
    status = blitzdb_section_handle(section, bzs_data_keyspace(call), &db);
    if (status == BLITZDB_OK)
        status = get_each(call, db, error_out);

    blitzdb_status ended = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);

    return status == BLITZDB_OK ? ended : status;
}

static void run_mget(struct bzs_call *call) {
    const uint64_t start = bzs_reply_stream_end(call->reply);
    blitzdb_json_error error = {0};
    struct bzs_data_keys keys;

    if (!bzs_data_keys_init(&keys, call, 1, call->argc - 2))
        return;

    blitzdb_status status =
        call->session->in_exec ? get_each(call, call->db, &error) : get_in_section(call, keys.list, &error);

    bzs_data_keys_deinit(&keys);
    if (status != BLITZDB_OK)
        bzs_reply_truncate(call->reply, start);
    (void)bzs_json_succeeded(call, status, &error);
}

/** Printing one document takes about as long as handling this many elements of a collection. */
enum { DOCUMENT_ELEMENTS = 8 };

static bool is_long_mget(const struct bzs_call *call) {
    bool is_long = call->argc >= BZS_LONG_ELEMENTS / DOCUMENT_ELEMENTS;

    for (size_t i = 1; !is_long && i + 1 < call->argc; i++)
        is_long = bzs_json_is_long(call, call->argv[i], call->argv[call->argc - 1], true);
    return is_long;
}

static int count_change(void *count, const blitzdb_json_value *value) {
    *(int64_t *)count += !value->is_skipped;
    return 0;
}

/** Runs JSON.DEL or JSON.CLEAR, which reply with the number of values that they changed. */
static void change_counted(struct bzs_call *call, uint32_t operation, const char *event) {
    const struct bzs_slice key = call->argv[1];
    blitzdb_json_request request = bzs_json_request(call, 2);
    blitzdb_json_error error = {0};
    int64_t count = 0;

    if (call->argc > 3) {
        bzs_reply_arity_error(call);
        return;
    }
    request.operation = operation;

    blitzdb_status status =
        blitzdb_json_update(call->db, key.data, key.size, &request, count_change, &count, &error);

    if ((status == BLITZDB_NOT_FOUND && operation == BLITZDB_JSON_DELETE) ||
        bzs_json_succeeded(call, status, &error))
        bzs_reply_integer(call->reply, count);
    if (status == BLITZDB_OK && count > 0)
        bzs_call_changed(call, BZS_EVENTS_MODULE, event, key);
}

static void run_del(struct bzs_call *call) {
    change_counted(call, BLITZDB_JSON_DELETE, "json.del");
}

static void run_clear(struct bzs_call *call) {
    change_counted(call, BLITZDB_JSON_CLEAR, "json.clear");
}

const struct bzs_command bzs_commands_json_document[] = {
    {.name = "json.set",
     .handler = run_set,
     .is_long = bzs_json_long_contents,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Stores a JSON document, or values inside one.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the old and new values",
     .arguments = "key:key path value ?condition(nx=NX xx=XX)"},
    {.name = "json.mset",
     .handler = run_mset,
     .is_long = is_long_mset,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1, .last = -1, .step = 3}},
     .family = BZS_FAMILY_JSON,
     .since = "2.6.0",
     .summary = "Stores several JSON values in one step.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the old and new values",
     .arguments = "*triplet{key:key path value}"},
    {.name = "json.merge",
     .handler = run_merge,
     .is_long = bzs_json_long_search,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "2.6.0",
     .summary = "Applies a merge patch to JSON values.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the old and new values",
     .arguments = "key:key path value"},
    {.name = "json.get",
     .handler = run_get,
     .is_long = is_long_get,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Gets JSON values as text.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the matches",
     .arguments = "key:key ?indent:string=INDENT ?newline:string=NEWLINE ?space:string=SPACE ?*path"},
    {.name = "json.mget",
     .handler = run_mget,
     .is_long = is_long_mget,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .last = -2}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Gets JSON values from several keys at one moment.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the matches",
     .arguments = "*key:key path"},
    {.name = "json.del",
     .handler = run_del,
     .is_long = bzs_json_long_contents,
     .arity = -2,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Removes JSON values.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the matches",
     .arguments = "key:key ?path"},
    {.name = "json.forget",
     .handler = run_del,
     .is_long = bzs_json_long_contents,
     .arity = -2,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Removes JSON values, like JSON.DEL.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the matches",
     .arguments = "key:key ?path"},
    {.name = "json.clear",
     .handler = run_clear,
     .is_long = bzs_json_long_contents,
     .arity = -2,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "2.0.0",
     .summary = "Empties JSON arrays and objects, and sets numbers to 0.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the matches",
     .arguments = "key:key ?path"},
    {.name = NULL},
};
