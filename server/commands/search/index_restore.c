/**
 * @file
 * @brief FT._RESTORE, with which `blitzdb-cli restore` recreates an index. Unlike FT.CREATE, it can express
 * every declaration, including those of programs that embed the library.
 */
#include "commands/search/index_alias.h"
#include "commands/search/query_context.h"
#include "protocol/dump/index_list.h"

/** Returns true if the index has a unique field. The library never builds such an index in the background. */
static bool has_unique_field(const blitzdb_index *index) {
    for (size_t i = 0; i < index->field_count; i++)
        if ((index->fields[i].flags & BLITZDB_FIELD_UNIQUE) != 0)
            return true;
    return false;
}

static bool decode(const struct bzs_call *call, struct bzs_listed_index *listed_out) {
    struct bzs_slice list = call->argv[1];
    return bzs_index_list_next(&list, listed_out) && list.size == 0;
}

static bool is_long(const struct bzs_call *call) {
    struct bzs_listed_index listed;
    return decode(call, &listed) && has_unique_field(&listed.index);
}

static void run_restore(struct bzs_call *call) {
    struct bzs_listed_index listed;
    blitzdb_index *index = &listed.index;
    blitzdb_error error = {0};
    if (call->argc > 3 || (call->argc == 3 && !bzs_arg_is(call->argv[2], "replace"))) {
        bzs_reply_syntax_error(call);
        return;
    }
    if (!decode(call, &listed)) {
        bzs_refuse(call, "ERR the payload is not an index from a dump");
        return;
    }
    index->flags = call->argc == 3 ? BLITZDB_INDEX_REPLACE : 0;
    const struct bzs_alias_change alias = {index->name, bzs_index_list_alias_of(&listed), index->flags,
                                           "Index already exists"};
    if (alias.index != NULL) {
        bzs_alias_change(call, &alias);
        return;
    }
    if (!bzs_query_has_all_keys(call) || !bzs_query_may_declare(call, index) ||
        (call->argc == 3 && !bzs_query_may_change(call, index->name)))
        return;
    if (!has_unique_field(index) && !bzs_query_is_all_empty(call->db))
        index->flags |= BLITZDB_INDEX_BACKGROUND;
    blitzdb_status status = blitzdb_index_create(call->db, index, &error);
    if (status == BLITZDB_CONDITION_FAILED)
        bzs_refuse(call, "Index already exists");
    else if (bzs_query_succeeded(call, status, &error))
        bzs_reply_simple(call->reply, "OK");
}

const struct bzs_command bzs_commands_index_restore[] = {
    {.name = "ft._restore",
     .handler = run_restore,
     .is_long = is_long,
     .arity = -2,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_NOSCRIPT,
     .categories = BZS_AT_SEARCH | BZS_AT_DANGEROUS,
     .family = BZS_FAMILY_SEARCH,
     .since = "0.1.2",
     .summary = "Recreates an index from a dump, for blitzdb-cli.",
     .complexity = "O(N log N) for N keys, in the background",
     .arguments = "payload ?replace=REPLACE"},
    {.name = NULL},
};
