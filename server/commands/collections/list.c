/**
 * @file
 * @brief The list commands that push, read and change elements in place. The pops are in list_pop.c.
 */
#include <stdlib.h>

#include "commands/blocking.h"
#include "commands/collections/elements.h"
#include "commands/long.h"

static void changed(const struct bzs_call *call, const char *event, uint64_t length) {
    bzs_elements_changed(call, BLITZDB_TYPE_LIST, event, call->argv[1], length);
}

static void push(struct bzs_call *call, unsigned end, unsigned flags) {
    struct bzs_slice key = call->argv[1];
    struct bzs_elements elements;
    blitzdb_outcome outcome;

    if (!bzs_elements_init(&elements, call, 2, 1))
        return;
    if (bzs_data_succeeded(call, blitzdb_list_push_many(call->db, key.data, key.size, end, elements.count,
                                                        elements.list, flags, &outcome))) {
        bzs_reply_integer(call->reply, (int64_t)outcome.length);
        if (outcome.added > 0)
            changed(call, end == BLITZDB_LIST_HEAD ? "lpush" : "rpush", outcome.length);
    }
    bzs_elements_deinit(&elements);
}

static void run_lpush(struct bzs_call *call) {
    push(call, BLITZDB_LIST_HEAD, 0);
}

static void run_rpush(struct bzs_call *call) {
    push(call, BLITZDB_LIST_TAIL, 0);
}

static void run_lpushx(struct bzs_call *call) {
    push(call, BLITZDB_LIST_HEAD, BLITZDB_ONLY_EXISTING);
}

static void run_rpushx(struct bzs_call *call) {
    push(call, BLITZDB_LIST_TAIL, BLITZDB_ONLY_EXISTING);
}

static void run_llen(struct bzs_call *call) {
    bzs_elements_length(call, BLITZDB_TYPE_LIST);
}

/* ---- By index ---- */

static void run_lrange(struct bzs_call *call) {
    blitzdb_range range = {.struct_size = sizeof(range), .kind = BLITZDB_RANGE_RANK};

    if (bzs_arg_integer(call, 2, &range.first) && bzs_arg_integer(call, 3, &range.last))
        bzs_elements_range(call, BLITZDB_TYPE_LIST, &range, 0);
}

/**
 * Parses the index in argument 2. Redis checks the key first, so an invalid index is an error only if the key
 * holds a list. For any other key, `index_out` receives an index that no list has.
 */
static bool read_index(struct bzs_call *call, int64_t *index_out) {
    if (bzs_parse_integer(call->argv[2], index_out))
        return true;
    *index_out = INT64_MAX;
    return bzs_data_type(call, call->argv[1]) != BLITZDB_TYPE_LIST || bzs_arg_integer(call, 2, index_out);
}

static void run_lindex(struct bzs_call *call) {
    blitzdb_range range = {.struct_size = sizeof(range), .kind = BLITZDB_RANGE_RANK};

    if (!read_index(call, &range.first)) {
        bzs_call_hit(call);
        return;
    }
    range.last = range.first;
    bzs_elements_range(call, BLITZDB_TYPE_LIST, &range, BZS_AS_ONE);
}

static void run_lset(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1], element = call->argv[3];
    int64_t index;

    if (!read_index(call, &index))
        return;
    blitzdb_status status = blitzdb_list_set(call->db, key.data, key.size, index, element.data, element.size);
    if (status == BLITZDB_NOT_FOUND) {
        bzs_reply_error(call->reply, "ERR no such key");
    } else if (status == BLITZDB_OUT_OF_RANGE) {
        bzs_reply_error(call->reply, "ERR index out of range");
    } else if (bzs_data_succeeded(call, status)) {
        bzs_reply_simple(call->reply, "OK");
        bzs_call_changed(call, BZS_EVENTS_LIST, "lset", key);
    }
}

static void run_ltrim(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1];
    blitzdb_outcome outcome;
    int64_t first, last;

    if (!bzs_arg_integer(call, 2, &first) || !bzs_arg_integer(call, 3, &last) ||
        !bzs_data_succeeded(call, blitzdb_list_trim(call->db, key.data, key.size, first, last, &outcome)))
        return;
    bzs_reply_simple(call->reply, "OK");
    if (outcome.removed > 0 || outcome.length > 0)
        changed(call, "ltrim", outcome.length);
}

/* ---- By content ---- */

static void run_linsert(struct bzs_call *call) {
    static const char *const sides[] = {[BLITZDB_LIST_HEAD] = "before", [BLITZDB_LIST_TAIL] = "after"};
    struct bzs_slice key = call->argv[1], pivot = call->argv[3], element = call->argv[4];
    blitzdb_outcome outcome;
    unsigned side;

    if (!bzs_arg_either(call, 2, sides, &side))
        return;
    blitzdb_status status = blitzdb_list_insert(call->db, key.data, key.size, side, pivot.data, pivot.size,
                                                element.data, element.size, &outcome);
    if (status == BLITZDB_NOT_FOUND || status == BLITZDB_CONDITION_FAILED) {
        bzs_reply_integer(call->reply, status == BLITZDB_NOT_FOUND ? 0 : -1);
    } else if (bzs_data_succeeded(call, status)) {
        bzs_reply_integer(call->reply, (int64_t)outcome.length);
        changed(call, "linsert", outcome.length);
    }
}

static void run_lrem(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1], element = call->argv[3];
    blitzdb_outcome outcome;
    int64_t count;

    if (!bzs_arg_integer(call, 2, &count) ||
        !bzs_data_succeeded(call, blitzdb_list_remove(call->db, key.data, key.size, count, element.data,
                                                      element.size, &outcome)))
        return;
    bzs_reply_integer(call->reply, (int64_t)outcome.removed);
    if (outcome.removed > 0)
        changed(call, "lrem", outcome.length);
}

/** The options and the progress of an LPOS. */
struct search {
    int64_t rank;       /**< the first match to return; a negative rank counts from the tail */
    int64_t count;      /**< 0 returns all matches; -1 returns one, not in an array */
    int64_t passed_max; /**< MAXLEN; 0 means no limit */
    int64_t found;
    struct bzs_reply indexes;
};

static bool read_search_option(struct bzs_call *call, size_t index, struct search *search) {
    struct bzs_slice name = call->argv[index];
    bool has_value = index + 1 < call->argc;

    if (has_value && bzs_arg_is(name, "count"))
        return bzs_arg_at_least(call, index + 1, 0, "ERR COUNT can't be negative", &search->count);
    if (has_value && bzs_arg_is(name, "maxlen"))
        return bzs_arg_at_least(call, index + 1, 0, "ERR MAXLEN can't be negative", &search->passed_max);
    if (!has_value || !bzs_arg_is(name, "rank"))
        return bzs_refuse(call, "ERR syntax error");
    if (!bzs_arg_negatable(call, index + 1, &search->rank))
        return false;
    return search->rank != 0 ||
           bzs_refuse(call, "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second "
                            "... or use negative to start from the end of the list");
}

static int add_index(void *user, uint64_t index) {
    struct search *search = user;

    bzs_reply_integer(&search->indexes, (int64_t)index);
    return ++search->found == llabs(search->count);
}

static void run_lpos(struct bzs_call *call) {
    struct bzs_slice key = call->argv[1], wanted = call->argv[2];
    struct search search = {.rank = 1, .count = -1};

    for (size_t i = 3; i < call->argc; i += 2)
        if (!read_search_option(call, i, &search))
            return;
    bzs_reply_init(&search.indexes);
    if (bzs_data_succeeded(call,
                           blitzdb_list_find(call->db, key.data, key.size, wanted.data, wanted.size,
                                             search.rank, (uint64_t)search.passed_max, add_index, &search))) {
        if (search.count >= 0)
            bzs_reply_array(call->reply, (size_t)search.found);
        else if (search.found == 0)
            bzs_reply_null(call->reply);
        bzs_reply_take(call->reply, &search.indexes);
    }
    bzs_reply_deinit(&search.indexes);
    bzs_elements_read(call, key, search.found > 0);
}

static int note_match(void *is_found, uint64_t index) {
    (void)index;
    *(bool *)is_found = true;
    return 1;
}

/**
 * Returns the number of comparisons that make a search long. Each comparison reads at most `wanted.size`
 * bytes.
 */
static uint64_t long_search_length(struct bzs_slice wanted) {
    return wanted.size <= BZS_WEIGHT_BYTES ? BZS_LONG_ELEMENTS
                                           : 1 + (size_t)BZS_LONG_ELEMENTS * BZS_WEIGHT_BYTES / wanted.size;
}

/**
 * Returns true if the list is large and the match with this rank is not among the first long_search_length()
 * elements that a search visits. `rank` has the meaning of RANK in LPOS, and 0 means that the search visits
 * the whole list.
 */
static bool searches_far(const struct bzs_call *call, struct bzs_slice wanted, int64_t rank) {
    struct bzs_slice key = call->argv[1];
    bool is_found = false;

    if (!(wanted.size <= BZS_WEIGHT_BYTES ? bzs_long_length(call) : bzs_long_keys(call)) ||
        !bzs_long_memory(call))
        return false;
    return blitzdb_list_find(call->db, key.data, key.size, wanted.data, wanted.size, rank,
                             long_search_length(wanted), note_match, &is_found) != BLITZDB_OK ||
           !is_found;
}

static bool linsert_is_long(const struct bzs_call *call) {
    return searches_far(call, call->argv[3], 1);
}

/** Returns true if the list has at least ::BZS_LONG_ELEMENTS elements that equal `wanted`. */
static bool has_many_matches(const struct bzs_call *call, struct bzs_slice wanted) {
    struct bzs_slice key = call->argv[1];
    bool is_found = false;

    return bzs_long_length(call) &&
           blitzdb_list_find(call->db, key.data, key.size, wanted.data, wanted.size, BZS_LONG_ELEMENTS, 0,
                             note_match, &is_found) == BLITZDB_OK &&
           is_found;
}

/** A removal costs much more than a comparison, so many matches make LREM long even in a small list. */
static bool lrem_is_long(const struct bzs_call *call) {
    int64_t count;

    if (!bzs_parse_integer(call->argv[2], &count))
        return false;
    const bool may_remove_many = count == 0 || count >= BZS_LONG_ELEMENTS || count <= -BZS_LONG_ELEMENTS;
    return searches_far(call, call->argv[3], count) ||
           (may_remove_many && has_many_matches(call, call->argv[3]));
}

static bool lpos_is_long(const struct bzs_call *call) {
    int64_t rank = 1, count = 1, passed_max = 0;

    for (size_t i = 3; i + 1 < call->argc; i += 2) {
        const struct bzs_slice name = call->argv[i];
        int64_t *option = bzs_arg_is(name, "rank") ? &rank : bzs_arg_is(name, "count") ? &count : &passed_max;
        if (!bzs_parse_integer(call->argv[i + 1], option))
            return false;
    }
    if (passed_max > 0 && (uint64_t)passed_max < long_search_length(call->argv[2]))
        return false;
    int64_t last_rank;
    if (call->argc % 2 == 0 || count <= 0 ||
        __builtin_add_overflow(rank, rank < 0 ? 1 - count : count - 1, &last_rank))
        last_rank = 0;
    return searches_far(call, call->argv[2], last_rank);
}

const struct bzs_command bzs_commands_list[] = {
    {.name = "lpush",
     .handler = run_lpush,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_INSERT, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "1.0.0",
     .summary = "Adds elements at the head of a list.",
     .complexity = "O(log N) for each element",
     .arguments = "key:key *element",
     .history = "2.4.0 Several elements"},
    {.name = "rpush",
     .handler = run_rpush,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_INSERT, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "1.0.0",
     .summary = "Adds elements at the tail of a list.",
     .complexity = "O(log N) for each element",
     .arguments = "key:key *element",
     .history = "2.4.0 Several elements"},
    {.name = "lpushx",
     .handler = run_lpushx,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_INSERT, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "2.2.0",
     .summary = "Adds elements at the head of a list, if the list exists.",
     .complexity = "O(log N) for each element",
     .arguments = "key:key *element",
     .history = "4.0.0 Several elements"},
    {.name = "rpushx",
     .handler = run_rpushx,
     .arity = -3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_INSERT, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "2.2.0",
     .summary = "Adds elements at the tail of a list, if the list exists.",
     .complexity = "O(log N) for each element",
     .arguments = "key:key *element",
     .history = "4.0.0 Several elements"},
    {.name = "llen",
     .handler = run_llen,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "1.0.0",
     .summary = "Counts the elements of a list.",
     .arguments = "key:key"},
    {.name = "lrange",
     .handler = run_lrange,
     .is_long = bzs_long_ranks,
     .defers_is_long = true,
     .arity = 4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "1.0.0",
     .summary = "Gets the elements of a list from one index to another.",
     .complexity = "O(log N + M) for M of N elements",
     .arguments = "key:key start:integer stop:integer"},
    {.name = "lindex",
     .handler = run_lindex,
     .arity = 3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "1.0.0",
     .summary = "Gets the element at an index of a list.",
     .complexity = "O(log N) for a list of N elements",
     .arguments = "key:key index:integer"},
    {.name = "lset",
     .handler = run_lset,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "1.0.0",
     .summary = "Replaces the element at an index of a list.",
     .complexity = "O(log N) for a list of N elements",
     .arguments = "key:key index:integer element"},
    {.name = "ltrim",
     .handler = run_ltrim,
     .arity = 4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "1.0.0",
     .summary = "Shortens a list to the elements between two indexes.",
     .complexity = "O(log N) for a list of N elements",
     .arguments = "key:key start:integer stop:integer"},
    {.name = "linsert",
     .handler = run_linsert,
     .is_long = linsert_is_long,
     .arity = 5,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_INSERT, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "2.2.0",
     .summary = "Inserts an element next to the first one that equals a pivot.",
     .complexity = "O(N) for N elements before the pivot",
     .arguments = "key:key where(before=BEFORE after=AFTER) pivot element"},
    {.name = "lrem",
     .handler = run_lrem,
     .is_long = lrem_is_long,
     .arity = 4,
     .flags = BZS_WRITE,
     .keys = {{BZS_RW | BZS_DELETE, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "1.0.0",
     .summary = "Removes the first, the last or all occurrences of an element.",
     .complexity = "O(N) for N elements that are compared",
     .arguments = "key:key count:integer element"},
    {.name = "lpos",
     .handler = run_lpos,
     .is_long = lpos_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_LIST,
     .since = "6.0.6",
     .summary = "Finds the positions of an element in a list.",
     .complexity = "O(N) for N elements that are compared",
     .arguments = "key:key element ?rank:integer=RANK ?num-matches:integer=COUNT ?len:integer=MAXLEN"},
    {.name = NULL},
};
