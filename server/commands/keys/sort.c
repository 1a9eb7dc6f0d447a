/**
 * @file
 * @brief SORT and SORT_RO.
 */
#include <stdlib.h>
#include <string.h>

#include "acl/check.h"
#include "commands/collections/elements.h"
#include "commands/long.h"
#include "sharding/router.h"

/** A SORT command and its reply. */
struct sort {
    struct bzs_call *call;
    blitzdb_sort_options options;
    blitzdb_element *gets; /**< the patterns of `options`, with room for all arguments */
    size_t target;         /**< the argument of STORE; 0 if there is none */
    bool reads_keys;       /**< true if a BY or GET pattern contains `*`, and so names other keys */
    struct bzs_listing *listing;
};

static bool parse_limit(struct sort *sort, size_t index) {
    int64_t offset = 0, limit = 0;

    if (!bzs_arg_integer(sort->call, index, &offset) || !bzs_arg_integer(sort->call, index + 1, &limit))
        return false;
    sort->options.offset = offset > 0 ? (uint64_t)offset : 0;
    sort->options.limit = limit > 0 ? (uint64_t)limit : 0;
    if (limit == 0) /* For the library a limit of 0 means all, so every element is skipped instead. */
        sort->options.offset = UINT64_MAX;
    return true;
}

/** Parses STORE, BY or GET and the argument after it. Returns false if the word is none of these. */
static bool take_pair(struct sort *sort, size_t index) {
    struct bzs_slice word = sort->call->argv[index], pattern = sort->call->argv[index + 1];
    bool has_star = memchr(pattern.data, '*', pattern.size) != NULL;

    if (bzs_arg_is(word, "by")) {
        sort->options.flags |= has_star ? 0 : BLITZDB_SORT_NOSORT;
        sort->options.by = pattern.data;
        sort->options.by_size = pattern.size;
    } else if (bzs_arg_is(word, "get")) {
        sort->gets[sort->options.get_count++] = (blitzdb_element){.data = pattern.data, .size = pattern.size};
    } else {
        sort->target = index + 1;
        return bzs_arg_is(word, "store") && (sort->call->command->flags & BZS_WRITE) != 0;
    }
    sort->reads_keys |= has_star;
    return true;
}

/**
 * Checks that the user may read the keys that a BY or GET pattern names. Returns false after an error reply.
 */
static bool may_follow_pattern(struct sort *sort, struct bzs_slice word) {
    const struct bzs_call *call = sort->call;
    if (bzs_check_unknown_keys(call->session->user, call->command, call->argv, call->argc))
        return true;
    bzs_reply_error(call->reply, "ERR %s option of SORT denied due to insufficient ACL permissions.",
                    bzs_arg_is(word, "by") ? "BY" : "GET");
    return false;
}

/**
 * Checks that the keys of the pattern in this argument are in the slot of the sorted key. Returns false after
 * an error reply.
 */
static bool stays_in_slot(struct bzs_call *call, size_t index) {
    struct bzs_slice word = call->argv[index - 1], pattern = call->argv[index];
    if (!bzs_router_is_sharded(call->server->cluster) || bzs_arg_is(word, "store"))
        return true;
    bool is_by = bzs_arg_is(word, "by");
    bool names_keys = is_by ? memchr(pattern.data, '*', pattern.size) != NULL : !bzs_arg_is(pattern, "#");
    if (!names_keys || bzs_slot_of_pattern(pattern) == bzs_slot_of(call->argv[1]))
        return true;
    bzs_reply_error(call->reply,
                    "ERR %s option of SORT denied in Cluster mode when keys formed by the pattern may be in "
                    "different slots.",
                    is_by ? "BY" : "GET");
    return false;
}

/** Parses the options after the key. Returns false after an error reply. */
static bool parse_options(struct bzs_call *call, struct sort *sort) {
    bool is_checked = false;

    for (size_t i = 2; i < call->argc; i++) {
        struct bzs_slice word = call->argv[i];

        if (bzs_arg_is(word, "asc")) {
            sort->options.flags &= ~(uint32_t)BLITZDB_SORT_DESCENDING;
        } else if (bzs_arg_is(word, "desc")) {
            sort->options.flags |= BLITZDB_SORT_DESCENDING;
        } else if (bzs_arg_is(word, "alpha")) {
            sort->options.flags |= BLITZDB_SORT_ALPHA;
        } else if (bzs_arg_is(word, "limit") && i + 2 < call->argc) {
            if (!parse_limit(sort, i + 1))
                return false;
            i += 2;
        } else if (i + 1 == call->argc || !take_pair(sort, i++)) {
            return bzs_refuse(call, "ERR syntax error");
        } else if (!stays_in_slot(call, i)) {
            return false;
        } else if (!is_checked && (sort->reads_keys || sort->options.get_count > 0)) {
            if (!may_follow_pattern(sort, word))
                return false;
            is_checked = true;
        }
    }
    return true;
}

static int reply_element(void *user, const blitzdb_element *element) {
    return bzs_listing_add(((struct sort *)user)->listing, element);
}

static void count_read(void *user, const void *key, size_t key_size, int exists) {
    bzs_data_looked_up(((struct sort *)user)->call, (struct bzs_slice){key, key_size}, exists != 0);
}

static void sort_and_reply(struct bzs_call *call, struct sort sort) {
    struct bzs_slice key = call->argv[1];
    blitzdb_key target = bzs_data_key(call, sort.target);
    struct bzs_listing listing;
    blitzdb_outcome outcome = {0};

    sort.listing = &listing;
    sort.options.target = sort.target != 0 ? &target : NULL;
    bzs_elements_read(call, key, false);
    bzs_listing_begin(&listing, call, 0, &outcome.length);

    blitzdb_status status =
        blitzdb_sort(call->db, key.data, key.size, &sort.options, reply_element, &sort, &outcome);

    if (status == BLITZDB_NOT_A_NUMBER)
        bzs_reply_error(call->reply, "ERR One or more scores can't be converted into double");
    else if (status == BLITZDB_OK && sort.target != 0)
        bzs_elements_stored(call, BLITZDB_TYPE_LIST, "sortstore", call->argv[sort.target], &outcome);
    else
        bzs_listing_end(&listing, status);
}

static void run_sort(struct bzs_call *call) {
    struct sort sort = {.call = call, .gets = calloc(call->argc / 2, sizeof(*sort.gets))};

    sort.options =
        (blitzdb_sort_options){.struct_size = sizeof(sort.options),
                               .flags = call->session->in_script ? BLITZDB_SORT_REPEATABLE : 0,
                               .get = sort.gets,
                               .intset_length_max = (uint64_t)call->server->config->intset_length_max,
                               .key_read = count_read};
    if (sort.gets == NULL)
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    else if (parse_options(call, &sort))
        sort_and_reply(call, sort);
    free(sort.gets);
}

/** Returns true if a SORT only pages through a list or a sorted set in its own order, with a small LIMIT. */
static bool reads_few(const struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1];
    uint32_t type = BLITZDB_TYPE_NONE;
    int64_t limit = -1, get_count = 0;
    bool keeps_order = false;

    for (size_t i = 2; i + 1 < call->argc; i++) {
        const struct bzs_slice word = call->argv[i], next = call->argv[i + 1];
        const bool is_by = bzs_arg_is(word, "by"), is_get = bzs_arg_is(word, "get");

        keeps_order |= is_by && memchr(next.data, '*', next.size) == NULL;
        get_count += is_get;
        if (bzs_arg_is(word, "limit") && i + 2 < call->argc && !bzs_parse_integer(call->argv[i + 2], &limit))
            return false;
        i += is_by || is_get || bzs_arg_is(word, "store");
    }
    return keeps_order && limit >= 0 && limit < BZS_LONG_ELEMENTS / (get_count + 1) &&
           !bzs_long_limit(call, key, (uint64_t)limit) &&
           blitzdb_type_of(call->db, key.data, key.size, &type) == BLITZDB_OK && type != BLITZDB_TYPE_SET;
}

static bool is_long(const struct bzs_call *call) {
    return bzs_long_keys(call) && !reads_few(call);
}

/** Finds the key after the last STORE. Patterns are skipped, because they may look like options. */
static void find_destination(const struct bzs_slice *argv, size_t argc, struct bzs_key_range *range) {
    for (size_t i = 2; i + 1 < argc; i++) {
        bool is_store = bzs_arg_is(argv[i], "store");
        if (is_store)
            range->first = range->last = i + 1;
        i += bzs_arg_is(argv[i], "limit")
                 ? 2
                 : is_store || bzs_arg_is(argv[i], "by") || bzs_arg_is(argv[i], "get");
    }
}

const struct bzs_command bzs_commands_sort[] = {
    {.name = "sort",
     .handler = run_sort,
     .is_long = is_long,
     .arity = -2,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .traits = BZS_MORE_KEYS,
     .categories = BZS_AT_SET | BZS_AT_SORTEDSET | BZS_AT_LIST | BZS_AT_DANGEROUS,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1},
              {BZS_RO | BZS_ACCESS, .is_unknown = true},
              {BZS_OW | BZS_UPDATE, .is_unknown = true, .adjust = find_destination}},
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary =
         "Sorts a list, set or sorted set, optionally by other keys, and returns or stores the result.",
     .complexity = "O(N log N) for N elements",
     .arguments = "key:key ?pattern:pattern=BY#1 ?offset_count=LIMIT{offset:integer count:integer} "
                  "?*+pattern:pattern=GET#1 ?order(asc=ASC desc=DESC) ?sorting=ALPHA "
                  "?destination:key=STORE#2"},
    {.name = "sort_ro",
     .handler = run_sort,
     .is_long = is_long,
     .arity = -2,
     .flags = BZS_READONLY,
     .traits = BZS_MORE_KEYS,
     .categories = BZS_AT_SET | BZS_AT_SORTEDSET | BZS_AT_LIST | BZS_AT_DANGEROUS,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}, {BZS_RO | BZS_ACCESS, .is_unknown = true}},
     .family = BZS_FAMILY_GENERIC,
     .since = "7.0.0",
     .summary = "Does what SORT does, without STORE.",
     .complexity = "O(N log N) for N elements",
     .arguments = "key:key ?pattern:pattern=BY#1 ?offset_count=LIMIT{offset:integer count:integer} "
                  "?*+pattern:pattern=GET#1 ?order(asc=ASC desc=DESC) ?sorting=ALPHA"},
    {.name = NULL},
};
