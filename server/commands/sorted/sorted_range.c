/**
 * @file
 * @brief ZRANGE and the other commands that return, store, count or remove a range of a sorted set.
 */
#include "base/floating.h"
#include "commands/collections/elements.h"
#include "commands/long.h"

static const char not_an_integer[] = "ERR value is not an integer or out of range";

/**
 * The form of range that a command's name implies. It is a ::blitzdb_range_kind, combined with the flags
 * REVERSED and STORED.
 */
enum form {
    BY_OPTIONS = BLITZDB_RANGE_ALL,
    BY_RANK = BLITZDB_RANGE_RANK,
    BY_SCORE = BLITZDB_RANGE_SCORE,
    BY_BYTES = BLITZDB_RANGE_BYTES,
    KIND_MASK = 3,
    REVERSED = 4,
    STORED = 8, /**< a target key precedes the source key */
};

/**
 * The parsed arguments of a range command. The parse functions below write no reply, and return the error
 * message or NULL.
 */
struct request {
    struct bzs_slice key;
    blitzdb_range range;
    unsigned shape;
    int64_t offset, limit; /**< a negative limit means no limit */
};

static const char *parse_options(const struct bzs_call *call, size_t first, unsigned form,
                                 struct request *request) {
    blitzdb_range *range = &request->range;

    for (size_t i = first; i < call->argc; i++) {
        struct bzs_slice word = call->argv[i];
        if ((form & STORED) == 0 && bzs_arg_is(word, "withscores")) {
            request->shape = BZS_WITH_SCORES;
        } else if (i + 2 < call->argc && bzs_arg_is(word, "limit")) {
            i += 2;
            if (!bzs_parse_integer(call->argv[i - 1], &request->offset) ||
                !bzs_parse_integer(call->argv[i], &request->limit))
                return not_an_integer;
        } else if ((form & KIND_MASK) == BY_OPTIONS && range->flags == 0 && bzs_arg_is(word, "rev")) {
            range->flags = BLITZDB_RANGE_REVERSE;
        } else if (range->kind == BY_OPTIONS && bzs_arg_is(word, "byscore")) {
            range->kind = BY_SCORE;
        } else if (range->kind == BY_OPTIONS && bzs_arg_is(word, "bylex")) {
            range->kind = BY_BYTES;
        } else {
            return "ERR syntax error";
        }
    }
    return NULL;
}

static const char *parse_ranks(const struct bzs_slice ends[2], struct request *request) {
    blitzdb_range *range = &request->range;

    if (request->limit != -1)
        return "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX";
    range->kind = BY_RANK;
    return bzs_parse_integer(ends[0], &range->first) && bzs_parse_integer(ends[1], &range->last)
               ? NULL
               : not_an_integer;
}

static bool begins_with(struct bzs_slice end, char mark) {
    return end.size > 0 && end.data[0] == mark;
}

static bool parse_score(struct bzs_slice end, double *score_out) {
    size_t skipped = begins_with(end, '(') ? 1 : 0;

    return bzs_parse_double_leniently((struct bzs_slice){end.data + skipped, end.size - skipped}, score_out);
}

static bool parse_bytes(struct bzs_slice end, const void **bytes_out, size_t *size_out) {
    if (!begins_with(end, '(') && !begins_with(end, '['))
        return bzs_arg_is(end, "-") || bzs_arg_is(end, "+");
    *bytes_out = end.data + 1;
    *size_out = end.size - 1;
    return true;
}

static const char *parse_bounds(const struct bzs_slice ends[2], struct request *request) {
    blitzdb_range *range = &request->range;
    bool is_reversed = (range->flags & BLITZDB_RANGE_REVERSE) != 0;
    struct bzs_slice min = ends[is_reversed], max = ends[!is_reversed];

    if (range->kind == BY_SCORE) {
        if (!parse_score(min, &range->min_score) || !parse_score(max, &range->max_score))
            return "ERR min or max is not a float";
    } else if (request->shape != 0) {
        return "ERR syntax error, WITHSCORES not supported in combination with BYLEX";
    } else if (!parse_bytes(min, &range->min, &range->min_size) ||
               !parse_bytes(max, &range->max, &range->max_size)) {
        return "ERR min or max not valid string range item";
    } else if (begins_with(min, '+') || begins_with(max, '-')) {
        request->limit = 0;
    }
    range->flags |= begins_with(min, '(') ? BLITZDB_RANGE_WITHOUT_MIN : 0;
    range->flags |= begins_with(max, '(') ? BLITZDB_RANGE_WITHOUT_MAX : 0;
    /* An empty range is still passed to the library, because the key may have the wrong type. */
    range->offset = request->offset < 0 || request->limit == 0 ? INT64_MAX : (uint64_t)request->offset;
    range->limit = request->limit < 0 ? 0 : (uint64_t)request->limit;
    return NULL;
}

static const char *parse(const struct bzs_call *call, unsigned form, struct request *request) {
    size_t key = (form & STORED) != 0 ? 2 : 1;

    *request = (struct request){.key = call->argv[key], .range = BLITZDB_RANGE_INIT, .limit = -1};
    request->range.kind = form & KIND_MASK;
    request->range.flags = (form & REVERSED) != 0 ? BLITZDB_RANGE_REVERSE : 0;

    const char *error = parse_options(call, key + 3, form, request);
    bool has_bounds = request->range.kind == BY_SCORE || request->range.kind == BY_BYTES;

    return error != NULL ? error : (has_bounds ? parse_bounds : parse_ranks)(call->argv + key + 1, request);
}

/** Parses the arguments into `request_out`. Returns false after an error reply. */
static bool read_request(struct bzs_call *call, unsigned form, struct request *request_out) {
    const char *error = parse(call, form, request_out);

    return error == NULL || bzs_refuse(call, error);
}

static blitzdb_status measure(const struct bzs_call *call, const struct request *request,
                              uint64_t *count_out) {
    return blitzdb_collection_range(call->db, request->key.data, request->key.size, BLITZDB_TYPE_SORTED_SET,
                                    &request->range, NULL, NULL, count_out);
}

/**
 * Returns true if the range has many or large elements. It looks up the key only if the arguments alone do
 * not decide.
 */
static bool is_long(const struct bzs_call *call, unsigned form) {
    struct request request;
    const blitzdb_range *range = &request.range;
    uint64_t count = 0;

    if (parse(call, form, &request) != NULL ||
        (request.limit >= 0 && !bzs_long_limit(call, request.key, (uint64_t)request.limit)))
        return false;
    if (range->kind == BY_RANK && (range->first < 0) == (range->last < 0) &&
        range->last - range->first < BZS_WEIGHED_LIMIT)
        return false;
    /* The length is much cheaper to find than the ends of the range. */
    if (blitzdb_collection_length(call->db, request.key.data, request.key.size, BLITZDB_TYPE_SORTED_SET,
                                  &count) != BLITZDB_OK ||
        count < BZS_WEIGHED_ELEMENTS)
        return false;
    return measure(call, &request, &count) == BLITZDB_OK && bzs_long_range(call, request.key, count);
}

static bool long_by_options(const struct bzs_call *call) {
    return is_long(call, BY_OPTIONS);
}

static bool long_stored(const struct bzs_call *call) {
    return is_long(call, BY_OPTIONS | STORED);
}

static bool long_by_score(const struct bzs_call *call) {
    return is_long(call, BY_SCORE);
}

static bool long_by_score_reversed(const struct bzs_call *call) {
    return is_long(call, BY_SCORE | REVERSED);
}

static bool long_by_bytes(const struct bzs_call *call) {
    return is_long(call, BY_BYTES);
}

static bool long_by_bytes_reversed(const struct bzs_call *call) {
    return is_long(call, BY_BYTES | REVERSED);
}

static void show_range(struct bzs_call *call, unsigned form) {
    struct request request;

    if (read_request(call, form, &request))
        bzs_elements_range(call, BLITZDB_TYPE_SORTED_SET, &request.range, request.shape);
}

static void count_range(struct bzs_call *call, unsigned form) {
    struct request request;
    uint64_t count = 0;

    if (!read_request(call, form, &request))
        return;
    if (bzs_data_succeeded(call, measure(call, &request, &count)))
        bzs_reply_integer(call->reply, (int64_t)count);
    bzs_elements_read(call, request.key, count > 0);
}

static void remove_range(struct bzs_call *call, unsigned form) {
    struct bzs_slice key = call->argv[1];
    struct request request;
    blitzdb_outcome outcome;

    if (!read_request(call, form, &request) ||
        !bzs_data_succeeded(call,
                            blitzdb_collection_take(call->db, key.data, key.size, BLITZDB_TYPE_SORTED_SET,
                                                    &request.range, NULL, NULL, &outcome)))
        return;
    bzs_reply_integer(call->reply, (int64_t)outcome.removed);
    if (outcome.removed > 0)
        bzs_elements_changed(call, BLITZDB_TYPE_SORTED_SET, call->command->name, key, outcome.length);
}

static void run_zrangestore(struct bzs_call *call) {
    blitzdb_key target = bzs_data_key(call, 1), source = bzs_data_key(call, 2);
    struct request request;
    blitzdb_outcome outcome;

    if (!read_request(call, BY_OPTIONS | STORED, &request))
        return;
    bzs_elements_read(call, request.key, false);
    if (bzs_data_succeeded(
            call, blitzdb_sorted_set_store_range(call->db, &source, &target, &request.range, &outcome)))
        bzs_elements_stored(call, BLITZDB_TYPE_SORTED_SET, "zrangestore", call->argv[1], &outcome);
}

static void run_zrange(struct bzs_call *call) {
    show_range(call, BY_OPTIONS);
}

static void run_zrevrange(struct bzs_call *call) {
    show_range(call, BY_RANK | REVERSED);
}

static void run_zrangebyscore(struct bzs_call *call) {
    show_range(call, BY_SCORE);
}

static void run_zrevrangebyscore(struct bzs_call *call) {
    show_range(call, BY_SCORE | REVERSED);
}

static void run_zrangebylex(struct bzs_call *call) {
    show_range(call, BY_BYTES);
}

static void run_zrevrangebylex(struct bzs_call *call) {
    show_range(call, BY_BYTES | REVERSED);
}

static void run_zcount(struct bzs_call *call) {
    count_range(call, BY_SCORE);
}

static void run_zlexcount(struct bzs_call *call) {
    count_range(call, BY_BYTES);
}

static void run_zremrangebyrank(struct bzs_call *call) {
    remove_range(call, BY_RANK);
}

static void run_zremrangebyscore(struct bzs_call *call) {
    remove_range(call, BY_SCORE);
}

static void run_zremrangebylex(struct bzs_call *call) {
    remove_range(call, BY_BYTES);
}

const struct bzs_command bzs_commands_sorted_range[] = {
    {.name = "zrange",
     .handler = run_zrange,
     .is_long = long_by_options,
     .defers_is_long = true,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "1.2.0",
     .summary = "Lists the members between two ranks, scores or names.",
     .complexity = "O(log N + M) for M of N members",
     .arguments = "key:key start stop ?sortby@6.2.0(byscore=BYSCORE bylex=BYLEX) ?rev=REV@6.2.0 "
                  "?offset_count=LIMIT@6.2.0{offset:integer count:integer} ?withscores=WITHSCORES",
     .history = "6.2.0 REV, BYSCORE, BYLEX and LIMIT"},
    {.name = "zrangestore",
     .handler = run_zrangestore,
     .is_long = long_stored,
     .arity = -5,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}, {BZS_RO | BZS_ACCESS, .first = 2}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "6.2.0",
     .summary = "Stores the result of ZRANGE under another key.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "dst:key src:key#1 min max ?sortby(byscore=BYSCORE bylex=BYLEX) ?rev=REV "
                  "?offset_count=LIMIT{offset:integer count:integer}"},
    {.name = "zrevrange",
     .handler = run_zrevrange,
     .is_long = bzs_long_ranks,
     .defers_is_long = true,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "1.2.0",
     .summary = "Lists the members between two ranks, counted from the highest.",
     .complexity = "O(log N + M) for M of N members",
     .arguments = "key:key start:integer stop:integer ?withscores=WITHSCORES",
     .replaced = "6.2.0 ZRANGE with REV"},
    {.name = "zrangebyscore",
     .handler = run_zrangebyscore,
     .is_long = long_by_score,
     .defers_is_long = true,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "1.0.5",
     .summary = "Lists the members between two scores.",
     .complexity = "O(log N + M) for M of N members",
     .arguments = "key:key min:double max:double ?withscores=WITHSCORES@2.0.0 "
                  "?offset_count=LIMIT{offset:integer count:integer}",
     .history = "2.0.0 WITHSCORES",
     .replaced = "6.2.0 ZRANGE with BYSCORE"},
    {.name = "zrevrangebyscore",
     .handler = run_zrevrangebyscore,
     .is_long = long_by_score_reversed,
     .defers_is_long = true,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.2.0",
     .summary = "Lists the members between two scores, highest first.",
     .complexity = "O(log N + M) for M of N members",
     .arguments = "key:key max:double min:double ?withscores=WITHSCORES ?offset_count=LIMIT{offset:integer "
                  "count:integer}",
     .history = "2.1.6 exclusive bounds",
     .replaced = "6.2.0 ZRANGE with BYSCORE and REV"},
    {.name = "zrangebylex",
     .handler = run_zrangebylex,
     .is_long = long_by_bytes,
     .defers_is_long = true,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.8.9",
     .summary = "Lists the members between two names, where all scores are equal.",
     .complexity = "O(log N + M) for M of N members",
     .arguments = "key:key min max ?offset_count=LIMIT{offset:integer count:integer}",
     .replaced = "6.2.0 ZRANGE with BYLEX"},
    {.name = "zrevrangebylex",
     .handler = run_zrevrangebylex,
     .is_long = long_by_bytes_reversed,
     .defers_is_long = true,
     .arity = -4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.8.9",
     .summary = "Lists the members between two names backwards, where all scores are equal.",
     .complexity = "O(log N + M) for M of N members",
     .arguments = "key:key max min ?offset_count=LIMIT{offset:integer count:integer}",
     .replaced = "6.2.0 ZRANGE with BYLEX and REV"},
    {.name = "zcount",
     .handler = run_zcount,
     .arity = 4,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.0.0",
     .summary = "Counts the members between two scores.",
     .complexity = "O(log N) for N members",
     .arguments = "key:key min:double max:double"},
    {.name = "zlexcount",
     .handler = run_zlexcount,
     .arity = 4,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.8.9",
     .summary = "Counts the members between two names, where all scores are equal.",
     .complexity = "O(log N) for N members",
     .arguments = "key:key min max"},
    {.name = "zremrangebyrank",
     .handler = run_zremrangebyrank,
     .is_long = bzs_long_ranks,
     .arity = 4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.0.0",
     .summary = "Removes the members between two ranks.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key start:integer stop:integer"},
    {.name = "zremrangebyscore",
     .handler = run_zremrangebyscore,
     .is_long = long_by_score,
     .arity = 4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "1.2.0",
     .summary = "Removes the members between two scores.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key min:double max:double"},
    {.name = "zremrangebylex",
     .handler = run_zremrangebylex,
     .is_long = long_by_bytes,
     .arity = 4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.8.9",
     .summary = "Removes the members between two names, where all scores are equal.",
     .complexity = "O(M log N) for M of N members",
     .arguments = "key:key min max"},
    {.name = NULL},
};
