/**
 * @file
 * @brief LCS: the longest common subsequence of two values.
 */
#include "commands/data.h"
#include "session/shared/shared.h"

struct lcs_request {
    bool wants_length;        /**< LEN */
    bool wants_matches;       /**< IDX */
    bool wants_match_lengths; /**< WITHMATCHLEN */
    int64_t match_length_min; /**< MINMATCHLEN */
};

/** Reads the options. Returns the text of an error, or NULL. */
static const char *parse_request(const struct bzs_call *call, struct lcs_request *request) {
    for (size_t i = 3; i < call->argc; i++)
        if (bzs_arg_is(call->argv[i], "idx"))
            request->wants_matches = true;
        else if (bzs_arg_is(call->argv[i], "len"))
            request->wants_length = true;
        else if (bzs_arg_is(call->argv[i], "withmatchlen"))
            request->wants_match_lengths = true;
        else if (!bzs_arg_is(call->argv[i], "minmatchlen") || i + 1 == call->argc)
            return "ERR syntax error";
        else if (!bzs_parse_integer(call->argv[++i], &request->match_length_min))
            return "ERR value is not an integer or out of range";
    if (request->wants_matches && request->wants_length)
        return "ERR If you want both the length and indexes, please just use IDX.";
    return NULL;
}

static void write_range(struct bzs_reply *reply, size_t offset, size_t size) {
    bzs_reply_array(reply, 2);
    bzs_reply_integer(reply, (int64_t)offset);
    bzs_reply_integer(reply, (int64_t)(offset + size) - 1);
}

static void reply_matches(struct bzs_reply *reply, const blitzdb_lcs_result *result, bool with_lengths) {
    bzs_reply_map(reply, 2);
    bzs_reply_text(reply, "matches");
    bzs_reply_array(reply, result->match_count);
    for (size_t i = 0; i < result->match_count; i++) {
        const blitzdb_lcs_match *match = &result->matches[i];
        bzs_reply_array(reply, with_lengths ? 3 : 2);
        write_range(reply, match->first_offset, match->size);
        write_range(reply, match->second_offset, match->size);
        if (with_lengths)
            bzs_reply_integer(reply, (int64_t)match->size);
    }
    bzs_reply_text(reply, "len");
    bzs_reply_integer(reply, (int64_t)result->size);
}

static void reply_result(struct bzs_reply *reply, const struct lcs_request *request,
                         const blitzdb_lcs_result *result) {
    if (request->wants_matches)
        reply_matches(reply, result, request->wants_match_lengths);
    else if (request->wants_length)
        bzs_reply_integer(reply, (int64_t)result->size);
    else
        bzs_reply_bulk(reply, result->text, result->size);
}

/**
 * Runs LCS. Redis reports a key of the wrong type before an invalid option. The keys are therefore looked up
 * even if an option is invalid, but with a minimal work limit.
 */
static void run_lcs(struct bzs_call *call) {
    const struct bzs_slice first = call->argv[1], second = call->argv[2];
    struct lcs_request request = {.match_length_min = 0};
    const char *error = parse_request(call, &request);
    int64_t memory_max = atomic_load_explicit(&call->server->config->bulk_size_max, memory_order_relaxed);
    const blitzdb_lcs_options options = {
        .struct_size = sizeof(options),
        .match_size_min = request.match_length_min > 0 ? (size_t)request.match_length_min : 0,
        .work_max = error != NULL ? 1 : (uint64_t)memory_max / 4}; /* Redis uses 4 bytes per table cell */
    blitzdb_status statuses[2] = {BLITZDB_CANCELED, BLITZDB_CANCELED};
    blitzdb_lcs_result *result = NULL;
    blitzdb_status status =
        blitzdb_lcs(call->db, first.data, first.size, second.data, second.size, &options, statuses, &result);

    for (size_t i = 0; i < 2 && statuses[i] != BLITZDB_CANCELED; i++)
        bzs_data_looked_up(call, call->argv[1 + i], statuses[i] != BLITZDB_NOT_FOUND);
    if (status == BLITZDB_WRONG_TYPE)
        bzs_reply_error(call->reply, "ERR The specified keys must contain string values");
    else if (error != NULL)
        bzs_reply_error(call->reply, "%s", error);
    else if (status == BLITZDB_TOO_LARGE)
        bzs_reply_error(call->reply,
                        "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len");
    else if (status == BLITZDB_NO_MEMORY)
        bzs_reply_error(call->reply, "ERR Insufficient memory, failed allocating transient memory for LCS");
    else if (bzs_data_succeeded(call, status))
        reply_result(call->reply, &request, result);
    blitzdb_free(call->db, result);
}

const struct bzs_command bzs_commands_lcs[] = {
    {.name = "lcs",
     .handler = run_lcs,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .last = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "7.0.0",
     .summary = "Finds the longest common subsequence of two values.",
     .complexity = "O(N*M) for values of N and M bytes",
     .arguments = "key1:key key2:key ?len=LEN ?idx=IDX ?len:integer=MINMATCHLEN ?withmatchlen=WITHMATCHLEN"},
    {.name = NULL},
};
