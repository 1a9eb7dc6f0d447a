#include "commands/json/request.h"

#include "commands/long.h"
#include "session/background.h"
#include "session/changes.h"

/**
 * Printing or searching LONG_BYTES of stored data takes about a millisecond. Each value adds VALUE_BYTES to
 * the size, for its overhead.
 */
enum { LONG_BYTES = 256 * 1024, VALUE_BYTES = LONG_BYTES / BZS_LONG_ELEMENTS };

/** The state of one command's reply, which is written as the library reports each match. */
struct results {
    struct bzs_reply *reply;
    const struct bzs_json_command *command;
    uint64_t start;
    bool is_legacy, is_change;
    bool has_match, has_result, has_changed;
    bool is_skipping; /* the current match has the wrong kind */
    uint32_t found_kind;
};

blitzdb_json_request bzs_json_request(const struct bzs_call *call, size_t index) {
    struct bzs_slice path = index < call->argc ? call->argv[index] : bzs_slice_of(".");
    return (blitzdb_json_request){.struct_size = sizeof(blitzdb_json_request),
                                  .path = path.size > 0 ? path.data : "",
                                  .path_size = path.size};
}

bool bzs_json_is_legacy(const blitzdb_json_request *request) {
    const char *path = request->path;
    return request->path_size == 0 || path[0] != '$' ||
           (request->path_size > 1 && path[1] != '.' && path[1] != '[');
}

bool bzs_json_has_resp3_shape(const struct bzs_call *call) {
    /* Valkey GLIDE uses RESP3, but expects the reply layout of RESP2, because valkey-json sends that layout
     * in both protocols. */
    return call->reply->protocol >= 3 && !bzs_session_is_glide(call->session);
}

const char *bzs_json_kind_name(uint32_t kind) {
    static const char *const names[] = {"null",   "boolean", "integer", "integer",
                                        "number", "string",  "array",   "object"};
    return names[kind];
}

void bzs_json_write_result(struct bzs_reply *reply, const blitzdb_json_value *value) {
    bzs_reply_integer(reply, value->result);
}

void bzs_json_write_number(struct bzs_reply *reply, const blitzdb_json_value *value) {
    if (value->kind == BLITZDB_JSON_INTEGER)
        bzs_reply_integer(reply, value->integer);
    else
        bzs_reply_double(reply, value->number);
}

void bzs_json_reply_failure(struct bzs_call *call, enum bzs_json_failure failure, struct bzs_slice path) {
    if (failure == BZS_JSON_NO_KEY)
        bzs_reply_error(call->reply, "ERR could not perform this operation on a key that doesn't exist");
    else if (failure == BZS_JSON_NULL)
        bzs_reply_null(call->reply);
    else if (failure == BZS_JSON_ZERO)
        bzs_reply_integer(call->reply, 0);
    else if (failure == BZS_JSON_EMPTY_ARRAY)
        bzs_reply_array(call->reply, 0);
    else
        bzs_reply_error(call->reply, "ERR Path '%.*s' does not exist", bzs_shown_size(path), path.data);
}

bool bzs_json_succeeded(struct bzs_call *call, blitzdb_status status, const blitzdb_json_error *error) {
    struct bzs_reply *reply = call->reply;
    uint32_t problem = status == BLITZDB_INVALID ? error->problem : BLITZDB_JSON_NO_PROBLEM;

    if (problem == BLITZDB_JSON_BAD_PATH)
        bzs_reply_error(reply, "ERR JSON Path error at position %zu: %s", error->offset + 1, error->message);
    else if (problem == BLITZDB_JSON_BAD_OPERAND || (problem != BLITZDB_JSON_NO_PROBLEM && error->line == 0))
        bzs_reply_error(reply, "ERR %s", error->message);
    else if (problem != BLITZDB_JSON_NO_PROBLEM)
        bzs_reply_error(reply, "ERR %s at line %zu column %zu", error->message, error->line, error->column);
    else if (status == BLITZDB_NOT_FOUND)
        bzs_json_reply_failure(call, BZS_JSON_NO_KEY, call->argv[1]);
    else if (status == BLITZDB_OUT_OF_RANGE)
        bzs_reply_error(reply, "ERR result is not a number");
    else if (status == BLITZDB_WRONG_TYPE)
        bzs_reply_error(reply, "WRONGTYPE Existing key has wrong Redis type");
    else if (status == BLITZDB_TOO_LARGE)
        bzs_reply_error(reply, "ERR the path needs too much work, or a value is too large; use a narrower "
                               "path or a smaller value");
    else if (status == BLITZDB_DAMAGED_VALUE)
        bzs_reply_error(reply, "ERR %s", blitzdb_status_text(status));
    else if (status == BLITZDB_FORMAT_LIMIT)
        bzs_reply_error(reply, "ERR JSON can be written only after every member of the group has been seen "
                               "running 0.1.2 or later");
    else
        return bzs_data_succeeded(call, status);
    return false;
}

/** Begins the result of a match. Returns false if the reply is already complete. */
static bool begin_match(struct results *results, const blitzdb_json_value *match) {
    const struct bzs_json_command *command = results->command;

    if (results->is_legacy && !results->is_change && results->has_match)
        return false;
    if (!results->is_legacy && !results->has_match)
        bzs_reply_array(results->reply, match->count);
    results->has_match = true;
    results->found_kind = match->kind;
    results->is_skipping = match->is_skipped || (command->kind != 0 && match->kind != command->kind);
    if (results->is_skipping) {
        if (!results->is_legacy)
            bzs_reply_null(results->reply);
        return true;
    }
    if (results->is_legacy && results->has_result)
        bzs_reply_truncate(results->reply, results->start);
    results->has_result = true;
    /* A pop from an empty array has a result, but it changes nothing. */
    results->has_changed |= command->operation != BLITZDB_JSON_POP || match->data != NULL;
    return true;
}

static int add_result(void *user, const blitzdb_json_value *value) {
    struct results *results = user;

    if (value->depth == 0 && !begin_match(results, value))
        return 1;
    if (!results->is_skipping)
        results->command->write(results->reply, value);
    return results->reply->failed && !results->is_change;
}

static void reply_failure(struct bzs_call *call, const struct results *results, enum bzs_json_failure failure,
                          struct bzs_slice path) {
    const struct bzs_json_command *command = results->command;

    if (failure == BZS_JSON_NO_SUCH_KIND)
        bzs_reply_error(call->reply, "ERR Path '%.*s' does not exist or %s", bzs_shown_size(path), path.data,
                        command->complaint);
    else if (failure == BZS_JSON_WRONG_KIND)
        bzs_reply_error(call->reply, "WRONGTYPE wrong type of path value - expected %s but found %s",
                        bzs_json_kind_name(command->kind), bzs_json_kind_name(results->found_kind));
    else
        bzs_json_reply_failure(call, failure, path);
}

void bzs_json_run(struct bzs_call *call, size_t key_index, const struct bzs_json_command *command,
                  blitzdb_json_request *request) {
    const struct bzs_slice key = call->argv[key_index], path = {request->path, request->path_size};
    struct results results = {.reply = call->reply,
                              .command = command,
                              .start = bzs_reply_stream_end(call->reply),
                              .is_legacy = bzs_json_is_legacy(request) && !command->has_no_legacy_reply,
                              .is_change = command->event != NULL};
    blitzdb_json_error error = {0};

    request->operation = command->operation;
    blitzdb_status status = (results.is_change ? blitzdb_json_update : blitzdb_json_read)(
        call->db, key.data, key.size, request, add_result, &results, &error);

    if (status != BLITZDB_OK)
        bzs_reply_truncate(call->reply, results.start);
    if (status == BLITZDB_NOT_FOUND)
        reply_failure(call, &results, results.is_legacy ? command->legacy.no_key : command->no_key, path);
    else if (status == BLITZDB_OUT_OF_RANGE && command->operation == BLITZDB_JSON_INSERT)
        bzs_reply_error(call->reply, "ERR index out of bounds");
    else if (!bzs_json_succeeded(call, status, &error))
        return;
    else if (!results.has_match)
        reply_failure(call, &results, results.is_legacy ? command->legacy.no_match : BZS_JSON_EMPTY_ARRAY,
                      path);
    else if (results.is_legacy && !results.has_result)
        reply_failure(call, &results, command->legacy.wrong_kind, path);

    if (!results.is_change)
        bzs_data_looked_up(call, key, status != BLITZDB_NOT_FOUND);
    else if (status == BLITZDB_OK && results.has_changed)
        bzs_call_changed(call, BZS_EVENTS_MODULE, command->event, key);
}

size_t bzs_json_count_branches(struct bzs_slice path) {
    size_t count = 0;
    bool is_in_brackets = false, is_counted = false;
    char quote = '\0';

    for (size_t i = 0; i < path.size; i++) {
        const char character = path.data[i];

        if (quote != '\0') {
            i += character == '\\';
            quote = character == quote ? '\0' : quote;
        } else if (character == '"' || character == '\'') {
            quote = character;
        } else if (character == '[' || character == ']') {
            is_in_brackets = character == '[';
            is_counted = false;
        } else if (character == '.' && i > 0 && path.data[i - 1] == '.') {
            count += 2;
        } else if (character == '*' || character == '?') {
            count++;
        } else if (is_in_brackets && !is_counted && (character == ':' || character == ',')) {
            count++;
            is_counted = true;
        }
    }
    return count;
}

/**
 * Adds the approximate size of a value to the total in `user`, and stops when the total reaches LONG_BYTES.
 */
static int add_size(void *user, const blitzdb_json_value *value) {
    size_t *bytes = user;

    *bytes += VALUE_BYTES + value->name_size + value->size;
    return *bytes >= LONG_BYTES;
}

bool bzs_json_is_long(const struct bzs_call *call, struct bzs_slice key, struct bzs_slice path,
                      bool uses_contents) {
    const size_t branches = bzs_json_count_branches(path);
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;

    /* Each step with several matches multiplies the work of the later steps, even in a small document. */
    if (branches >= 4)
        return true;
    if ((branches == 0 && !uses_contents) ||
        blitzdb_inspect(call->db, key.data, key.size, &info) != BLITZDB_OK || info.memory_bytes < LONG_BYTES)
        return false;
    if (branches > 0 || path.size <= 1)
        return true;

    const blitzdb_json_request request = {sizeof request, BLITZDB_JSON_WALK, .path = path.data,
                                          .path_size = path.size};
    size_t bytes = 0;

    return blitzdb_json_read(call->db, key.data, key.size, &request, add_size, &bytes, NULL) == BLITZDB_OK &&
           bytes >= LONG_BYTES;
}

static bool is_long_call(const struct bzs_call *call, bool uses_contents) {
    return bzs_long_arguments(call) ||
           bzs_json_is_long(call, call->argv[1], call->argc > 2 ? call->argv[2] : bzs_slice_of("."),
                            uses_contents);
}

bool bzs_json_long_search(const struct bzs_call *call) {
    return is_long_call(call, false);
}

bool bzs_json_long_contents(const struct bzs_call *call) {
    return is_long_call(call, true);
}
