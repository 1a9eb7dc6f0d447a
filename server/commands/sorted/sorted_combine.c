/**
 * @file
 * @brief ZUNION, ZINTER, ZDIFF and their variants that store or count.
 */
#include <stdlib.h>

#include "base/floating.h"
#include "commands/collections/combination.h"

static bool parse_sources(struct bzs_call *call, struct bzs_combination *combination) {
    int64_t count = 0;

    combination->first = combination->result == BZS_COMBINED_STORED ? 3 : 2;
    if (!bzs_arg_integer(call, combination->first - 1, &count))
        return false;
    if (count < 1) {
        bzs_reply_error(call->reply, "ERR at least 1 input key is needed for '%s' command",
                        call->command->name);
        return false;
    }
    combination->count = (size_t)count;
    return (uint64_t)count <= call->argc - combination->first || bzs_refuse(call, "ERR syntax error");
}

static bool parse_weights(const struct bzs_slice *words, size_t count, double *weights_out) {
    for (size_t i = 0; i < count; i++)
        if (!bzs_parse_double(words[i], &weights_out[i]))
            return false;
    return true;
}

static bool parse_aggregate(struct bzs_slice word, uint32_t *aggregate_out) {
    static const char *const words[] = {[BLITZDB_AGGREGATE_SUM] = "sum",
                                        [BLITZDB_AGGREGATE_MIN] = "min",
                                        [BLITZDB_AGGREGATE_MAX] = "max",
                                        [BLITZDB_AGGREGATE_COUNT] = "count"};

    for (*aggregate_out = 0; *aggregate_out <= BLITZDB_AGGREGATE_COUNT; ++*aggregate_out)
        if (bzs_arg_is(word, words[*aggregate_out]))
            return true;
    return false;
}

/** Parses the options, and returns the error or NULL. `weights` has room for one weight for each source. */
static const char *parse_options(const struct bzs_call *call, struct bzs_combination *combination,
                                 double *weights) {
    blitzdb_combine_options *options = &combination->options;
    bool is_counted = combination->result == BZS_COMBINED_COUNTED;
    bool is_weighed = !is_counted && options->kind != BLITZDB_DIFFERENCE;

    for (size_t i = combination->first + combination->count; i < call->argc; i++) {
        struct bzs_slice word = call->argv[i];
        size_t left = call->argc - i - 1;
        int64_t limit = 0;
        if (is_weighed && left >= combination->count && bzs_arg_is(word, "weights")) {
            if (!parse_weights(call->argv + i + 1, combination->count, weights))
                return "ERR weight value is not a float";
            options->weights = weights;
            i += combination->count;
        } else if (is_weighed && left > 0 && bzs_arg_is(word, "aggregate") &&
                   parse_aggregate(call->argv[i + 1], &options->aggregate)) {
            i++;
        } else if (is_counted && left > 0 && bzs_arg_is(word, "limit")) {
            if (!bzs_parse_integer(call->argv[++i], &limit) || limit < 0)
                return "ERR LIMIT can't be negative";
            options->limit = (uint64_t)limit;
        } else if (combination->result == BZS_COMBINED_SHOWN && bzs_arg_is(word, "withscores")) {
            combination->shape = BZS_WITH_SCORES;
        } else {
            return "ERR syntax error";
        }
    }
    return NULL;
}

/** A source of the wrong type is reported in preference to an invalid option. */
static void refuse_options(struct bzs_call *call, const struct bzs_combination *combination,
                           const char *error) {
    for (size_t i = 0; i < combination->count; i++) {
        struct bzs_slice key = call->argv[combination->first + i];
        uint32_t type = bzs_data_type(call, key);
        bzs_elements_read(call, key, type != BLITZDB_TYPE_NONE);
        if (type != BLITZDB_TYPE_NONE && type != BLITZDB_TYPE_SET && type != BLITZDB_TYPE_SORTED_SET) {
            bzs_reply_status(call, BLITZDB_WRONG_TYPE);
            return;
        }
    }
    bzs_reply_error(call->reply, "%s", error);
}

static void combine(struct bzs_call *call, uint32_t kind, enum bzs_combined result) {
    struct bzs_combination combination = {.options = {.kind = kind, .type = BLITZDB_TYPE_SORTED_SET},
                                          .result = result};

    if (!parse_sources(call, &combination))
        return;

    double *weights = malloc(combination.count * sizeof(*weights));

    if (weights == NULL) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
        return;
    }

    const char *error = parse_options(call, &combination, weights);

    if (error != NULL)
        refuse_options(call, &combination, error);
    else
        bzs_combination_run(call, &combination);
    free(weights);
}

static void run_zunion(struct bzs_call *call) {
    combine(call, BLITZDB_UNION, BZS_COMBINED_SHOWN);
}

static void run_zunionstore(struct bzs_call *call) {
    combine(call, BLITZDB_UNION, BZS_COMBINED_STORED);
}

static void run_zinter(struct bzs_call *call) {
    combine(call, BLITZDB_INTERSECTION, BZS_COMBINED_SHOWN);
}

static void run_zinterstore(struct bzs_call *call) {
    combine(call, BLITZDB_INTERSECTION, BZS_COMBINED_STORED);
}

static void run_zintercard(struct bzs_call *call) {
    combine(call, BLITZDB_INTERSECTION, BZS_COMBINED_COUNTED);
}

static void run_zdiff(struct bzs_call *call) {
    combine(call, BLITZDB_DIFFERENCE, BZS_COMBINED_SHOWN);
}

static void run_zdiffstore(struct bzs_call *call) {
    combine(call, BLITZDB_DIFFERENCE, BZS_COMBINED_STORED);
}

const struct bzs_command bzs_commands_sorted_combine[] = {
    {.name = "zunion",
     .handler = run_zunion,
     .is_long = bzs_union_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .is_counted = true}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "6.2.0",
     .summary = "Lists the members that are in any of the sorted sets.",
     .complexity = "O(N log N) for N members of all sources",
     .arguments = "numkeys:integer *key:key ?*weight:integer=WEIGHTS ?aggregate=AGGREGATE(sum=SUM min=MIN "
                  "max=MAX count=COUNT@8.8.0) ?withscores=WITHSCORES",
     .history = "8.8.0 AGGREGATE COUNT"},
    {.name = "zunionstore",
     .handler = run_zunionstore,
     .is_long = bzs_union_is_long,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}, {BZS_RO | BZS_ACCESS, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.0.0",
     .summary = "Stores the result of ZUNION under a key.",
     .complexity = "O(N log N) for N members of all sources",
     .arguments = "destination:key numkeys:integer *key:key#1 ?*weight:integer=WEIGHTS "
                  "?aggregate=AGGREGATE(sum=SUM min=MIN max=MAX count=COUNT@8.8.0)",
     .history = "8.8.0 AGGREGATE COUNT"},
    {.name = "zinter",
     .handler = run_zinter,
     .is_long = bzs_intersection_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .is_counted = true}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "6.2.0",
     .summary = "Lists the members that are in all of the sorted sets.",
     .complexity = "O(K N log N) for K sources and N members of the smallest",
     .arguments = "numkeys:integer *key:key ?*weight:integer=WEIGHTS ?aggregate=AGGREGATE(sum=SUM min=MIN "
                  "max=MAX count=COUNT@8.8.0) ?withscores=WITHSCORES",
     .history = "8.8.0 AGGREGATE COUNT"},
    {.name = "zinterstore",
     .handler = run_zinterstore,
     .is_long = bzs_intersection_is_long,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}, {BZS_RO | BZS_ACCESS, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "2.0.0",
     .summary = "Stores the result of ZINTER under a key.",
     .complexity = "O(K N log N) for K sources and N members of the smallest",
     .arguments = "destination:key numkeys:integer *key:key#1 ?*weight:integer=WEIGHTS "
                  "?aggregate=AGGREGATE(sum=SUM min=MIN max=MAX count=COUNT@8.8.0)",
     .history = "8.8.0 AGGREGATE COUNT"},
    {.name = "zintercard",
     .handler = run_zintercard,
     .is_long = bzs_intersection_count_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .is_counted = true}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "7.0.0",
     .summary = "Counts the members of the result of ZINTER.",
     .complexity = "O(K N log N) for K sources and N members of the smallest",
     .arguments = "numkeys:integer *key:key ?limit:integer=LIMIT"},
    {.name = "zdiff",
     .handler = run_zdiff,
     .is_long = bzs_difference_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1, .is_counted = true}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "6.2.0",
     .summary = "Lists the members that are only in the first of the sorted sets.",
     .complexity = "O(K N log N) for K sources and N members of the first",
     .arguments = "numkeys:integer *key:key ?withscores=WITHSCORES"},
    {.name = "zdiffstore",
     .handler = run_zdiffstore,
     .is_long = bzs_difference_is_long,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}, {BZS_RO | BZS_ACCESS, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_SORTED_SET,
     .since = "6.2.0",
     .summary = "Stores the result of ZDIFF under a key.",
     .complexity = "O(K N log N) for K sources and N members of the first",
     .arguments = "destination:key numkeys:integer *key:key#1"},
    {.name = NULL},
};
