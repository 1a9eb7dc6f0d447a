/**
 * @file
 * @brief JSON.NUMINCRBY, JSON.ARRAPPEND and the other commands that change JSON values of one type.
 */
#include "commands/collections/elements.h"
#include "commands/json/request.h"

/**
 * Returns the description of a command that changes a document. If a legacy path (see request.h) has no match
 * of the right type, the error message ends with `complaint`.
 */
static struct bzs_json_command change(uint32_t operation, const char *event, const char *complaint) {
    return (struct bzs_json_command){
        operation, .write = bzs_json_write_result, .event = event, .complaint = complaint,
        .legacy = {BZS_JSON_NO_KEY, BZS_JSON_NO_SUCH_KIND, BZS_JSON_NO_SUCH_KIND}};
}

/** Runs a write command, and passes the arguments from `first` on as the request's values. */
static void run_with_values(struct bzs_call *call, const struct bzs_json_command *command,
                            blitzdb_json_request *request, size_t first) {
    struct bzs_elements values;

    if (!bzs_elements_init(&values, call, first, 1))
        return;
    request->count = values.count;
    request->values = values.list;
    bzs_json_run(call, 1, command, request);
    bzs_elements_deinit(&values);
}

static void write_boolean_integer(struct bzs_reply *reply, const blitzdb_json_value *value) {
    bzs_reply_integer(reply, value->integer);
}

static void write_boolean_text(struct bzs_reply *reply, const blitzdb_json_value *value) {
    bzs_reply_text(reply, value->integer != 0 ? "true" : "false");
}

static void run_toggle(struct bzs_call *call) {
    struct bzs_json_command command = change(BLITZDB_JSON_TOGGLE, "json.toggle", "not a bool");
    blitzdb_json_request request = bzs_json_request(call, 2);

    command.write = bzs_json_is_legacy(&request) ? write_boolean_text : write_boolean_integer;
    if (call->argc > 3)
        bzs_reply_arity_error(call);
    else
        bzs_json_run(call, 1, &command, &request);
}

static void write_text(struct bzs_reply *reply, const blitzdb_json_value *value) {
    if (value->data != NULL)
        bzs_reply_bulk(reply, value->data, value->size);
    else
        bzs_reply_null(reply);
}

/** The results of an arithmetic command in RESP2, collected as the text of one JSON array. */
struct numbers {
    struct bzs_reply text;
    bool has_changed;
};

static int add_number(void *user, const blitzdb_json_value *value) {
    struct numbers *numbers = user;

    if (value->index > 0)
        bzs_reply_raw(&numbers->text, ",", 1);
    if (value->is_skipped)
        bzs_reply_raw(&numbers->text, "null", 4);
    else
        bzs_reply_raw(&numbers->text, value->data, value->size);
    numbers->has_changed |= !value->is_skipped;
    return 0;
}

static void calculate_as_text(struct bzs_call *call, const char *event, const blitzdb_json_request *request) {
    const struct bzs_slice key = call->argv[1];
    struct numbers numbers = {0};
    blitzdb_json_error error = {0};

    bzs_reply_raw(&numbers.text, "[", 1);
    blitzdb_status status =
        blitzdb_json_update(call->db, key.data, key.size, request, add_number, &numbers, &error);

    bzs_reply_raw(&numbers.text, "]", 1);
    if (bzs_json_succeeded(call, status, &error)) {
        call->reply->failed |= numbers.text.failed;
        bzs_reply_bulk(call->reply, numbers.text.data, numbers.text.size);
    }
    bzs_reply_deinit(&numbers.text);
    if (status == BLITZDB_OK && numbers.has_changed)
        bzs_call_changed(call, BZS_EVENTS_MODULE, event, key);
}

/**
 * Runs JSON.NUMINCRBY, JSON.NUMMULTBY or JSON.NUMPOWBY. The reply is JSON text in RESP2. In RESP3 it is an
 * array of numbers, for a JSONPath and for a legacy path alike.
 */
static void calculate(struct bzs_call *call, uint32_t operation, const char *event) {
    /* The grammatical mistake is copied from Redis, because clients match this text. */
    struct bzs_json_command command = change(operation, event, "does not contains a number");
    blitzdb_json_request request = bzs_json_request(call, 2);

    command.has_no_legacy_reply = bzs_json_has_resp3_shape(call);
    command.write = command.has_no_legacy_reply ? bzs_json_write_number : write_text;
    request.operation = operation;
    request.count = 1;
    request.values = &(blitzdb_element){.data = call->argv[3].data, .size = call->argv[3].size};
    if (command.has_no_legacy_reply || bzs_json_is_legacy(&request))
        bzs_json_run(call, 1, &command, &request);
    else
        calculate_as_text(call, event, &request);
}

static void run_numincrby(struct bzs_call *call) {
    calculate(call, BLITZDB_JSON_INCREMENT, "json.numincrby");
}

static void run_nummultby(struct bzs_call *call) {
    calculate(call, BLITZDB_JSON_MULTIPLY, "json.nummultby");
}

static void run_numpowby(struct bzs_call *call) {
    calculate(call, BLITZDB_JSON_POWER, "json.numpowby");
}

static void run_strappend(struct bzs_call *call) {
    const struct bzs_json_command command = change(BLITZDB_JSON_CONCAT, "json.strappend", "not a string");
    blitzdb_json_request request = bzs_json_request(call, call->argc > 3 ? 2 : call->argc);

    if (call->argc > 4)
        bzs_reply_arity_error(call);
    else
        run_with_values(call, &command, &request, call->argc - 1);
}

static void run_arrappend(struct bzs_call *call) {
    const struct bzs_json_command command = change(BLITZDB_JSON_APPEND, "json.arrappend", "not an array");
    blitzdb_json_request request = bzs_json_request(call, 2);

    run_with_values(call, &command, &request, 3);
}

static void run_arrinsert(struct bzs_call *call) {
    const struct bzs_json_command command = change(BLITZDB_JSON_INSERT, "json.arrinsert", "not an array");
    blitzdb_json_request request = bzs_json_request(call, 2);

    if (bzs_arg_integer(call, 3, &request.start))
        run_with_values(call, &command, &request, 4);
}

static void run_arrpop(struct bzs_call *call) {
    struct bzs_json_command command = change(BLITZDB_JSON_POP, "json.arrpop", "not an array");
    blitzdb_json_request request = bzs_json_request(call, 2);

    command.write = write_text;
    request.start = -1;
    if (call->argc > 4)
        bzs_reply_arity_error(call);
    else if (call->argc < 4 || bzs_arg_integer(call, 3, &request.start))
        bzs_json_run(call, 1, &command, &request);
}

static void run_arrtrim(struct bzs_call *call) {
    const struct bzs_json_command command = change(BLITZDB_JSON_TRIM, "json.arrtrim", "not an array");
    blitzdb_json_request request = bzs_json_request(call, 2);

    if (bzs_arg_integer(call, 3, &request.start) && bzs_arg_integer(call, 4, &request.stop))
        bzs_json_run(call, 1, &command, &request);
}

static int note_length(void *length, const blitzdb_json_value *value) {
    *(int64_t *)length = value->result;
    return 0;
}

/**
 * Returns true if a JSON.ARRTRIM should be offloaded. Its cost depends on the number of elements that it
 * removes, which is small if the client trims regularly to cap an array.
 */
static bool is_long_trim(const struct bzs_call *call) {
    enum { FEW_ELEMENTS = 128 };
    const blitzdb_json_request request = {sizeof request, BLITZDB_JSON_LENGTHS, .path = call->argv[2].data,
                                          .path_size = call->argv[2].size};
    int64_t start, stop, length = 0;

    if (bzs_json_long_search(call))
        return true;
    if (!bzs_parse_integer(call->argv[3], &start) || !bzs_parse_integer(call->argv[4], &stop) ||
        blitzdb_json_read(call->db, call->argv[1].data, call->argv[1].size, &request, note_length, &length,
                          NULL) != BLITZDB_OK)
        return false;
    return ((start < 0 ? start + length : start) > FEW_ELEMENTS ||
            (stop < 0 ? stop + length : stop) < length - FEW_ELEMENTS) &&
           bzs_json_long_contents(call);
}

const struct bzs_command bzs_commands_json_edit[] = {
    {.name = "json.toggle",
     .handler = run_toggle,
     .is_long = bzs_json_long_search,
     .arity = -2,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "2.0.0",
     .summary = "Negates JSON booleans.",
     .complexity = "O(V) for V values that the path visits",
     .arguments = "key:key ?path"},
    {.name = "json.numincrby",
     .handler = run_numincrby,
     .is_long = bzs_json_long_search,
     .arity = 4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Adds to JSON numbers.",
     .complexity = "O(V) for V values that the path visits",
     .arguments = "key:key path value:double"},
    {.name = "json.nummultby",
     .handler = run_nummultby,
     .is_long = bzs_json_long_search,
     .arity = 4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Multiplies JSON numbers.",
     .complexity = "O(V) for V values that the path visits",
     .arguments = "key:key path value:double"},
    {.name = "json.numpowby",
     .handler = run_numpowby,
     .is_long = bzs_json_long_search,
     .arity = 4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "2.0.0",
     .summary = "Raises JSON numbers to a power.",
     .complexity = "O(V) for V values that the path visits",
     .arguments = "key:key path value:double"},
    {.name = "json.strappend",
     .handler = run_strappend,
     .is_long = bzs_json_long_search,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Appends to JSON strings.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the arguments",
     .arguments = "key:key ?path value"},
    {.name = "json.arrappend",
     .handler = run_arrappend,
     .is_long = bzs_json_long_search,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Appends values to JSON arrays.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the arguments",
     .arguments = "key:key path *value"},
    {.name = "json.arrinsert",
     .handler = run_arrinsert,
     .is_long = bzs_json_long_search,
     .arity = -5,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Inserts values into JSON arrays.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the arguments",
     .arguments = "key:key path index:integer *value"},
    {.name = "json.arrpop",
     .handler = run_arrpop,
     .is_long = bzs_json_long_search,
     .arity = -2,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Removes an element from JSON arrays and returns it.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the elements",
     .arguments = "key:key ?position{path ?index:integer}"},
    {.name = "json.arrtrim",
     .handler = run_arrtrim,
     .is_long = is_long_trim,
     .arity = 5,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_JSON,
     .since = "1.0.0",
     .summary = "Keeps only a range of JSON arrays.",
     .complexity = "O(V + N) for V values that the path visits and N bytes in the removed elements",
     .arguments = "key:key path start:integer stop:integer"},
    {.name = NULL},
};
