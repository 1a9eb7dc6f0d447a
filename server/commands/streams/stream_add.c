/**
 * @file
 * @brief XADD, XTRIM and XSETID, which append to a stream, trim it and set its last id.
 */
#include <string.h>

#include "commands/streams/stream.h"

enum { TRIMS = BLITZDB_STREAM_MAX_LENGTH | BLITZDB_STREAM_MIN_ID };

/* Trimming with `~` removes entries in whole steps, which correspond to the nodes of Redis's radix tree.
 * STEP_DEFAULT is the number of entries in a step if both `stream-node-max-*` settings are 0. Without LIMIT,
 * one command removes at most STEPS_MAX steps and TRIMMED_MAX entries. */
enum { STEP_DEFAULT = 100, STEPS_MAX = 100, TRIMMED_MAX = 1000000 };

/** The options of XADD and XTRIM during parsing. */
struct options {
    blitzdb_stream_options of_library;
    size_t at; /**< the index of the next argument */
    bool is_approximate, has_limit, has_policy;
};

static bool read_size(struct bzs_call *call, size_t index, const char *error, uint64_t *size_out) {
    int64_t size;
    if (!bzs_arg_integer(call, index, &size))
        return false;
    *size_out = (uint64_t)size;
    return size >= 0 || bzs_refuse(call, error);
}

static bool read_threshold(struct bzs_call *call, struct options *options, uint32_t flag) {
    blitzdb_stream_options *trim = &options->of_library;
    if ((trim->flags & TRIMS) != 0)
        return bzs_refuse(call,
                          "ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
    trim->flags |= flag;
    options->is_approximate = bzs_stream_option_is(call, ++options->at, "~");
    options->at += options->is_approximate || bzs_stream_option_is(call, options->at, "=");
    return flag == BLITZDB_STREAM_MIN_ID
               ? bzs_arg_stream_id(call, options->at, &trim->min_id)
               : read_size(call, options->at, "ERR The MAXLEN argument must be >= 0.", &trim->max_length);
}

static bool is_star(struct bzs_slice word) {
    return word.size == 1 && word.data[0] == '*';
}

/** Parses up to the first argument that is not an option. */
static bool read_options(struct bzs_call *call, bool adds, struct options *options) {
    blitzdb_stream_options *trim = &options->of_library;
    bool is_valid = true;
    *options = (struct options){BLITZDB_STREAM_OPTIONS_INIT, .at = 2};
    for (; is_valid && options->at < call->argc && !is_star(call->argv[options->at]); options->at++)
        if (bzs_stream_option_is(call, options->at, "maxlen"))
            is_valid = read_threshold(call, options, BLITZDB_STREAM_MAX_LENGTH);
        else if (bzs_stream_option_is(call, options->at, "minid"))
            is_valid = read_threshold(call, options, BLITZDB_STREAM_MIN_ID);
        else if (bzs_stream_option_is(call, options->at, "limit"))
            is_valid = options->has_limit =
                read_size(call, ++options->at, "ERR The LIMIT argument must be >= 0.", &trim->limit);
        else if (adds && bzs_arg_is(call->argv[options->at], "nomkstream"))
            trim->flags |= BLITZDB_STREAM_EXISTING;
        else if (!options->has_policy && bzs_stream_policy(call->argv[options->at], &trim->flags))
            options->has_policy = true;
        else
            break;
    return is_valid;
}

/** Checks that the options are compatible, and computes the step and the limit for `~`. */
static bool complete_options(struct bzs_call *call, bool adds, struct options *options) {
    blitzdb_stream_options *trim = &options->of_library;
    if ((trim->flags & TRIMS) == 0 && trim->limit > 0)
        return bzs_refuse(call,
                          "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
    if ((trim->flags & TRIMS) == 0 && !adds)
        return bzs_refuse(call, "ERR syntax error, XTRIM must be called with a trimming strategy");
    /* An import accepts LIMIT without `~`, because Redis may write LIMIT after `=` to its append-only
     * file. */
    if (!options->is_approximate)
        return !options->has_limit || call->session->worker->replay_ms != 0 ||
               bzs_refuse(call, "ERR syntax error, LIMIT cannot be used without the special ~ option");
    int64_t step = call->server->config->stream_step;
    trim->step = step == 0 ? STEP_DEFAULT : step < TRIMMED_MAX ? (uint32_t)step : TRIMMED_MAX;
    trim->step_bytes = (uint64_t)call->server->config->stream_step_bytes;
    if (!options->has_limit)
        trim->limit = trim->step < TRIMMED_MAX / STEPS_MAX ? STEPS_MAX * trim->step : TRIMMED_MAX;
    if (step == 0 && trim->step_bytes != 0) /* Only the size in bytes limits a step. */
        trim->step = TRIMMED_MAX;
    return true;
}

static bool read_new_id(struct bzs_call *call, size_t index, blitzdb_stream_options *options) {
    if (index == call->argc || is_star(call->argv[index]))
        return true;
    struct bzs_slice text = call->argv[index];
    bool is_ms = text.size > 2 && memcmp(text.data + text.size - 2, "-*", 2) == 0 &&
                 bzs_stream_id_parse_part((struct bzs_slice){text.data, text.size - 2}, &options->id.ms);
    options->flags |= is_ms ? BLITZDB_STREAM_GIVEN_MS : BLITZDB_STREAM_GIVEN_ID;
    return is_ms || bzs_arg_stream_id(call, index, &options->id);
}

static void reply_not_added(struct bzs_call *call, blitzdb_status status) {
    if (status == BLITZDB_NOT_FOUND)
        bzs_reply_null(call->reply);
    else if (status == BLITZDB_CONDITION_FAILED)
        bzs_refuse(call, "ERR The ID specified in XADD is equal or smaller than the target stream top item");
    else if (status == BLITZDB_OUT_OF_RANGE)
        bzs_refuse(call, "ERR The stream has exhausted the last possible ID, unable to add more items");
    else if (status == BLITZDB_TOO_LARGE)
        bzs_refuse(call, "ERR Elements are too large to be stored");
    else
        bzs_reply_status(call, status);
}

static void add(struct bzs_call *call, size_t first_field, const blitzdb_stream_options *options) {
    struct bzs_slice key = call->argv[1];
    struct bzs_elements fields;
    blitzdb_stream_outcome outcome;
    if (!bzs_elements_init(&fields, call, first_field, 2))
        return;
    bzs_elements_give_values(&fields, &call->argv[first_field + 1]);
    blitzdb_status status =
        blitzdb_stream_add(call->db, key.data, key.size, fields.count, fields.list, options, &outcome);
    bzs_elements_deinit(&fields);
    if (status != BLITZDB_OK) {
        reply_not_added(call, status);
        return;
    }
    bzs_reply_stream_id(call->reply, outcome.id);
    bzs_call_changed(call, BZS_EVENTS_STREAM, "xadd", key);
    if (outcome.removed > 0)
        bzs_call_event(call, BZS_EVENTS_STREAM, "xtrim", key);
}

static void run_xadd(struct bzs_call *call) {
    struct options options;
    blitzdb_stream_options *how = &options.of_library;
    if (!read_options(call, true, &options) || !read_new_id(call, options.at, how) ||
        !complete_options(call, true, &options))
        return;
    if (call->argc < options.at + 3 || (call->argc - options.at) % 2 == 0)
        bzs_reply_arity_error(call);
    else if ((how->flags & BLITZDB_STREAM_GIVEN_ID) != 0 && bzs_stream_id_is_zero(how->id))
        bzs_refuse(call, "ERR The ID specified in XADD must be greater than 0-0");
    else
        add(call, options.at + 1, how);
}

static void run_xtrim(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1];
    struct options options;
    blitzdb_stream_outcome outcome;
    if (!read_options(call, false, &options))
        return;
    if (options.at < call->argc) {
        bzs_reply_syntax_error(call);
    } else if (complete_options(call, false, &options) &&
               bzs_data_succeeded(
                   call, blitzdb_stream_trim(call->db, key.data, key.size, &options.of_library, &outcome))) {
        bzs_reply_integer(call->reply, (int64_t)outcome.removed);
        if (outcome.removed > 0)
            bzs_call_changed(call, BZS_EVENTS_STREAM, "xtrim", key);
    }
}

/* ---- XSETID ---- */

static const uint64_t added_unchanged = UINT64_MAX;

static bool read_ids(struct bzs_call *call, blitzdb_stream_info *wanted) {
    bool is_valid = bzs_arg_stream_id(call, 2, &wanted->last_id);
    for (size_t at = 3; is_valid && at < call->argc; at += 2) {
        if (bzs_stream_option_is(call, at, "entriesadded"))
            is_valid = read_size(call, at + 1, "ERR entries_added must be positive", &wanted->added);
        else if (bzs_stream_option_is(call, at, "maxdeletedid"))
            is_valid = bzs_arg_stream_id(call, at + 1, &wanted->max_removed_id);
        else
            return bzs_refuse(call, "ERR syntax error");
        if (is_valid && bzs_stream_id_is_less(wanted->last_id, wanted->max_removed_id))
            return bzs_refuse(
                call, "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
    }
    return is_valid;
}

/** Writes the error for an XSETID whose id is smaller than the id of an existing or deleted entry. */
static void refuse_id(struct bzs_call *call, blitzdb_stream_id id) {
    struct bzs_slice key = call->argv[1];
    blitzdb_stream_info info;
    bool is_removed = blitzdb_stream_describe(call->db, key.data, key.size, &info) == BLITZDB_OK &&
                      bzs_stream_id_is_less(id, info.max_removed_id);
    bzs_reply_error(call->reply, "ERR The ID specified in XSETID is smaller than %s",
                    is_removed ? "current max_deleted_entry_id" : "the target stream top item");
}

static void run_xsetid(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1];
    blitzdb_stream_info wanted = {.added = added_unchanged};
    if (!read_ids(call, &wanted))
        return;
    blitzdb_status status = blitzdb_stream_set_ids(call->db, key.data, key.size, &wanted,
                                                   BLITZDB_STREAM_EXISTING | BLITZDB_STREAM_KEEP_COUNTERS);
    if (status == BLITZDB_NOT_FOUND) {
        bzs_refuse(call, "ERR no such key");
    } else if (status == BLITZDB_CONDITION_FAILED) {
        refuse_id(call, wanted.last_id);
    } else if (status == BLITZDB_OUT_OF_RANGE) {
        bzs_refuse(call,
                   "ERR The entries_added specified in XSETID is smaller than the target stream length");
    } else if (bzs_data_succeeded(call, status)) {
        bzs_reply_simple(call->reply, "OK");
        bzs_call_event(call, BZS_EVENTS_STREAM, "xsetid", key);
    }
}

#define TRIM_ARGUMENTS                                                                                       \
    "strategy(maxlen=MAXLEN minid=MINID@6.2.0) ?operator(equal== approximately=~) threshold "                \
    "?count:integer=LIMIT@6.2.0"

const struct bzs_command bzs_commands_stream_add[] = {
    {.name = "xadd",
     .handler = run_xadd,
     .arity = -5,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Adds an entry at the end of a stream, and may trim its beginning.",
     .complexity = "O(log N) for N entries",
     .arguments = "key:key ?nomkstream=NOMKSTREAM@6.2.0 " BZS_STREAM_POLICY " ?trim{" TRIM_ARGUMENTS
                  "} id-selector(auto-id=* id) *data{field value}",
     .history =
         "6.2.0 NOMKSTREAM, MINID and LIMIT|7.0.0 An id of the form ms-*|8.2.0 KEEPREF, DELREF and ACKED",
     .tips = "nondeterministic_output"},
    {.name = "xtrim",
     .handler = run_xtrim,
     .arity = -4,
     .flags = BZS_WRITE,
     .traits = BZS_WAKES_NO_CLIENT,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Removes the oldest entries of a stream.",
     .complexity = "O(log N) for N entries",
     .arguments = "key:key trim{" TRIM_ARGUMENTS " " BZS_STREAM_POLICY "}",
     .history = "6.2.0 MINID and LIMIT|8.2.0 KEEPREF, DELREF and ACKED",
     .tips = "nondeterministic_output"},
    {.name = "xsetid",
     .handler = run_xsetid,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Sets the last id and the counters of a stream.",
     .complexity = "O(log N) for N entries",
     .arguments = "key:key last-id ?entries-added:integer=ENTRIESADDED@7.0.0 "
                  "?max-deleted-id:string=MAXDELETEDID@7.0.0",
     .history = "7.0.0 ENTRIESADDED and MAXDELETEDID"},
    {.name = NULL},
};
