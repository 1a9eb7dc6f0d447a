/**
 * @file
 * @brief XLEN, XRANGE and XREVRANGE, which return the length of a stream and the entries between two ids.
 */
#include "commands/long.h"
#include "commands/streams/stream.h"
#include "session/dispatch/offload.h"

static void run_xlen(struct bzs_call *call) {
    bzs_elements_length(call, BLITZDB_TYPE_STREAM);
}

static bool read_span(struct bzs_call *call, bool is_reverse, blitzdb_stream_span *span_out) {
    *span_out = (blitzdb_stream_span){.struct_size = sizeof(*span_out),
                                      .flags = is_reverse ? BLITZDB_STREAM_REVERSE : 0};
    bool is_valid = bzs_arg_stream_span(call, is_reverse ? 3 : 2, is_reverse ? 2 : 3, span_out);
    for (size_t at = 4; is_valid && at < call->argc; at += 2)
        is_valid = bzs_stream_option_is(call, at, "count") ? bzs_stream_count(call, at + 1, &span_out->limit)
                                                           : bzs_refuse(call, "ERR syntax error");
    return is_valid;
}

static int show_if_few(void *listing, blitzdb_stream_entry *entry) {
    return bzs_elements_are_many(listing) ? 1 : bzs_stream_show_entry(listing, entry);
}

static void show_range(struct bzs_call *call, bool is_reverse) {
    struct bzs_slice key = call->argv[1];
    blitzdb_stream_span span;
    struct bzs_listing listing;
    uint64_t count = 0;
    if (!read_span(call, is_reverse, &span))
        return;
    bool wants_none = call->argc > 4 && span.limit == 0;
    bzs_listing_begin(&listing, call,
                      wants_none && bzs_data_type(call, key) != BLITZDB_TYPE_NONE ? BZS_NULL_IF_NONE
                                                                                  : BZS_RESTARTABLE,
                      &count);
    blitzdb_status status = blitzdb_stream_range(call->db, key.data, key.size, &span,
                                                 wants_none ? NULL : show_if_few, &listing, &count);
    if (!wants_none && bzs_elements_are_many(&listing)) {
        if (bzs_offload_if_long(call))
            return;
        status = blitzdb_stream_range(call->db, key.data, key.size, &span, bzs_stream_show_entry, &listing,
                                      &count);
    }
    bzs_elements_end_read(&listing, status);
}

static void run_xrange(struct bzs_call *call) {
    show_range(call, false);
}

static void run_xrevrange(struct bzs_call *call) {
    show_range(call, true);
}

static bool is_long(const struct bzs_call *call) {
    struct bzs_slice key = call->argv[1];
    struct bzs_reply nowhere = {.failed = true};
    struct bzs_call trial = *call;
    blitzdb_stream_span span;
    uint64_t count;
    int64_t limit;
    if (call->argc > 5 && bzs_parse_integer(call->argv[5], &limit) && limit > 0 &&
        !bzs_long_limit(call, key, (uint64_t)limit))
        return false;
    trial.reply = &nowhere;
    bool is_open = read_span(&trial, call->command->handler == run_xrevrange, &span);
    bzs_reply_deinit(&nowhere);
    return is_open &&
           blitzdb_stream_range(call->db, key.data, key.size, &span, NULL, NULL, &count) == BLITZDB_OK &&
           bzs_long_range(call, key, count);
}

const struct bzs_command bzs_commands_stream_range[] = {
    {.name = "xlen",
     .handler = run_xlen,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Counts the entries of a stream.",
     .arguments = "key:key"},
    {.name = "xrange",
     .handler = run_xrange,
     .is_long = is_long,
     .defers_is_long = true,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Gets the entries between two ids, the oldest first.",
     .complexity = "O(log N + M) for M of N entries",
     .arguments = "key:key start end ?count:integer=COUNT",
     .history = "6.2.0 Exclusive bounds"},
    {.name = "xrevrange",
     .handler = run_xrevrange,
     .is_long = is_long,
     .defers_is_long = true,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_STREAM,
     .since = "5.0.0",
     .summary = "Gets the entries between two ids, the newest first.",
     .complexity = "O(log N + M) for M of N entries",
     .arguments = "key:key end start ?count:integer=COUNT",
     .history = "6.2.0 Exclusive bounds"},
    {.name = NULL},
};
