/**
 * @file
 * @brief SORT and SORT_RO: their options, and where the result goes; see sorter.h.
 *
 * A frozen value is sorted, while nobody waits. Patterns may name any key, so with them all keys are locked.
 */
#include <stdlib.h>
#include <string.h>

#include "access/check.h"
#include "cluster/gate.h"
#include "commands/collections/elements.h"
#include "commands/keys/sorter.h"
#include "commands/long.h"

static bool parse_limit(struct bzs_sort *sort, size_t index) {
    int64_t offset = 0, limit = 0;

    if (!bzs_arg_integer(sort->call, index, &offset) || !bzs_arg_integer(sort->call, index + 1, &limit))
        return false;
    sort->offset = offset > 0 ? (uint64_t)offset : 0;
    sort->limit = limit >= 0 ? (uint64_t)limit : UINT64_MAX;
    return true;
}

/** Takes STORE, BY or GET with the argument behind it; false if it is none of them. */
static bool take_pair(struct bzs_sort *sort, size_t index) {
    struct bzs_slice word = sort->call->argv[index], pattern = sort->call->argv[index + 1];
    bool has_star = memchr(pattern.data, '*', pattern.size) != NULL;

    if (bzs_arg_is(word, "by")) {
        sort->keeps_order |= !has_star;
        sort->by = sort->keeps_order ? (struct bzs_slice){NULL, 0} : pattern;
    } else if (bzs_arg_is(word, "get")) {
        sort->gets[sort->get_count++] = pattern;
    } else {
        sort->target = index + 1;
        return bzs_arg_is(word, "store") && (sort->call->command->flags & BZS_WRITE) != 0;
    }
    sort->reads_keys |= has_star;
    return true;
}

/** Looks at the BY or GET that was just taken; false: the error reply has been written. */
static bool may_follow_pattern(struct bzs_sort *sort, struct bzs_slice word) {
    const struct bzs_call *call = sort->call;
    if (bzs_check_unknown_keys(call->session->user, call->command, call->argv, call->argc))
        return true;
    bzs_reply_error(call->reply, "ERR %s option of SORT denied due to insufficient ACL permissions.",
                    bzs_arg_is(word, "by") ? "BY" : "GET");
    return false;
}

/** The same for the slot of the keys that its pattern, in this argument, names. */
static bool stays_in_slot(struct bzs_call *call, size_t index) {
    struct bzs_slice word = call->argv[index - 1], pattern = call->argv[index];
    if (!bzs_gate_is_split(call->server->cluster) || bzs_arg_is(word, "store"))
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

/** Reads the words behind the key; false: the error reply has been written. */
static bool parse_options(struct bzs_call *call, struct bzs_sort *sort) {
    bool is_checked = false;

    for (size_t i = 2; i < call->argc; i++) {
        struct bzs_slice word = call->argv[i];

        if (bzs_arg_is(word, "asc") || bzs_arg_is(word, "desc")) {
            sort->is_descending = bzs_arg_is(word, "desc");
        } else if (bzs_arg_is(word, "alpha")) {
            sort->is_alpha = true;
        } else if (bzs_arg_is(word, "limit") && i + 2 < call->argc) {
            if (!parse_limit(sort, i + 1))
                return false;
            i += 2;
        } else if (i + 1 == call->argc || !take_pair(sort, i++)) {
            return bzs_refuse(call, "ERR syntax error");
        } else if (!stays_in_slot(call, i)) {
            return false;
        } else if (!is_checked && (sort->reads_keys || sort->get_count > 0)) {
            if (!may_follow_pattern(sort, word))
                return false;
            is_checked = true;
        }
    }
    if (sort->get_count == 0)
        sort->gets[sort->get_count++] = (struct bzs_slice){"#", 1};
    return true;
}

static int append(void *list, const blitzdb_element *element) {
    return element != NULL ? blitzdb_list_push(list, NULL, 0, BLITZDB_LIST_TAIL, element->data, element->size)
                           : blitzdb_list_push(list, NULL, 0, BLITZDB_LIST_TAIL, "", 0);
}

static blitzdb_status derive_list(void *sort, size_t count, blitzdb *const sources[], blitzdb *result) {
    uint64_t length = 0;

    (void)count;
    return bzs_sorter_run(sort, sources[0], append, result, &length);
}

/** What blitzdb_derive() does, but in a section, where other keys may be read meanwhile. */
static blitzdb_status store_list(const struct bzs_sort *sort, blitzdb *source, blitzdb_outcome *outcome) {
    const struct bzs_call *call = sort->call;
    struct bzs_slice target = call->argv[sort->target];
    blitzdb_value *list = NULL;
    blitzdb_status status = blitzdb_value_create(call->db, &list);

    outcome->removed = bzs_data_type(call, target) != BLITZDB_TYPE_NONE;
    if (status == BLITZDB_OK)
        status = bzs_sorter_run(sort, source, append, blitzdb_value_handle(list), &outcome->length);
    if (status == BLITZDB_OK)
        status = blitzdb_value_store(call->db, target.data, target.size, list, 0, BLITZDB_COPY_REPLACE);
    blitzdb_value_destroy(list);
    return status;
}

static blitzdb_status sort_key(struct bzs_sort *sort, struct bzs_listing *listing, blitzdb_outcome *outcome) {
    const struct bzs_call *call = sort->call;
    blitzdb_key key = bzs_data_key(call, 1), target = bzs_data_key(call, sort->target);
    blitzdb_value *frozen = NULL;

    if (sort->target != 0 && !sort->reads_keys)
        return blitzdb_derive(call->db, 1, &key, &target, derive_list, sort, outcome);

    blitzdb_status status = blitzdb_value_freeze(call->db, key.data, key.size, BLITZDB_TYPE_NONE, &frozen);
    blitzdb *source = blitzdb_value_handle(frozen);

    if (status == BLITZDB_OK)
        status = sort->target != 0 ? store_list(sort, source, outcome)
                                   : bzs_sorter_run(sort, source, bzs_listing_add, listing, &outcome->length);
    blitzdb_value_destroy(frozen);
    return status;
}

static blitzdb_status sort_in_section(struct bzs_sort sort, struct bzs_listing *listing,
                                      blitzdb_outcome *outcome) {
    blitzdb_section_options options = {.struct_size = sizeof(options),
                                       .whole = 1,
                                       .kind =
                                           sort.target != 0 ? BLITZDB_SECTION_GROWS : BLITZDB_SECTION_READS};
    struct bzs_call inside = *sort.call;
    blitzdb_section *section = NULL;
    blitzdb_status status = blitzdb_section_begin(inside.db, &options, &section);

    if (status != BLITZDB_OK) /* INVALID: EXEC has begun one */
        return status == BLITZDB_INVALID ? sort_key(&sort, listing, outcome) : status;
    sort.call = &inside;
    status = blitzdb_section_handle(section, bzs_data_keyspace(&inside), &inside.db);
    if (status == BLITZDB_OK)
        status = sort_key(&sort, listing, outcome);

    blitzdb_status ended = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);

    return status != BLITZDB_OK ? status : ended;
}

static void answer(struct bzs_call *call, struct bzs_sort *sort) {
    struct bzs_listing listing;
    blitzdb_outcome outcome = {0};

    bzs_elements_read(call, call->argv[1], false);
    bzs_listing_begin(&listing, call, 0, &outcome.length);

    blitzdb_status status =
        sort->reads_keys ? sort_in_section(*sort, &listing, &outcome) : sort_key(sort, &listing, &outcome);

    if (status == BLITZDB_NOT_A_NUMBER)
        bzs_reply_error(call->reply, "ERR One or more scores can't be converted into double");
    else if (status == BLITZDB_OK && sort->target != 0)
        bzs_elements_stored(call, BLITZDB_TYPE_LIST, "sortstore", call->argv[sort->target], &outcome);
    else
        bzs_listing_end(&listing, status);
}

static void run_sort(struct bzs_call *call) {
    struct bzs_sort sort = {
        .call = call, .gets = calloc(call->argc / 2, sizeof(*sort.gets)), .limit = UINT64_MAX};

    if (sort.gets == NULL)
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    else if (parse_options(call, &sort))
        answer(call, &sort);
    free(sort.gets);
}

/** The key behind STORE, of several the last; patterns may have the same words. */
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
     .is_long = bzs_long_keys,
     .arity = -2,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .traits = BZS_MORE_KEYS,
     .categories = BZS_AT_SET | BZS_AT_SORTEDSET | BZS_AT_LIST | BZS_AT_DANGEROUS,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1},
              {BZS_RO | BZS_ACCESS, .is_unknown = true},
              {BZS_OW | BZS_UPDATE, .is_unknown = true, .look = find_destination}},
     .group = BZS_GROUP_GENERIC,
     .since = "1.0.0",
     .summary = "Orders a list, set or sorted set, also by other keys, and shows or stores that.",
     .complexity = "O(N log N) for N elements",
     .arguments = "key:key ?pattern:pattern=BY#1 ?offset_count=LIMIT{offset:integer count:integer} "
                  "?*+pattern:pattern=GET#1 ?order(asc=ASC desc=DESC) ?sorting=ALPHA "
                  "?destination:key=STORE#2"},
    {.name = "sort_ro",
     .handler = run_sort,
     .is_long = bzs_long_keys,
     .arity = -2,
     .flags = BZS_READONLY,
     .traits = BZS_MORE_KEYS,
     .categories = BZS_AT_SET | BZS_AT_SORTEDSET | BZS_AT_LIST | BZS_AT_DANGEROUS,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}, {BZS_RO | BZS_ACCESS, .is_unknown = true}},
     .group = BZS_GROUP_GENERIC,
     .since = "7.0.0",
     .summary = "Does what SORT does, without STORE.",
     .complexity = "O(N log N) for N elements",
     .arguments = "key:key ?pattern:pattern=BY#1 ?offset_count=LIMIT{offset:integer count:integer} "
                  "?*+pattern:pattern=GET#1 ?order(asc=ASC desc=DESC) ?sorting=ALPHA"},
    {.name = NULL},
};
