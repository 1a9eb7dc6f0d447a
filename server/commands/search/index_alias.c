#include "commands/search/index_alias.h"

#include <blitzdb/alias.h>

#include "commands/search/query_context.h"

static blitzdb_status change_alone(struct bzs_call *call, const void *user) {
    const struct bzs_alias_change *change = user;
    if (!bzs_query_may_change(call, change->alias) ||
        (change->index != NULL && !bzs_query_may_change(call, change->index)))
        return BLITZDB_OK;
    const blitzdb_status status = blitzdb_alias_set(call->db, change->alias, change->index, change->flags);
    if (status == BLITZDB_NOT_FOUND)
        bzs_refuse(call, change->index != NULL ? "Unknown index name (or name is an alias itself)"
                                               : "Alias does not exist");
    else if (status == BLITZDB_CONDITION_FAILED)
        bzs_refuse(call, change->conflict);
    else if (status == BLITZDB_INVALID)
        bzs_refuse(call, "ERR An alias needs a name of 1 to 1024 bytes");
    else if (bzs_query_succeeded(call, status, NULL))
        bzs_reply_simple(call->reply, "OK");
    return BLITZDB_OK;
}

void bzs_alias_change(struct bzs_call *call, const struct bzs_alias_change *change) {
    if (change->index == NULL || bzs_query_has_all_keys(call))
        bzs_query_run_alone(call, change_alone, change);
}

static void run_change(struct bzs_call *call, uint32_t flags, const char *conflict) {
    struct bzs_query_context context = {.call = call};
    struct bzs_alias_change change = {bzs_query_name(&context, call->argv[1]), NULL, flags, conflict};
    if (change.alias != NULL && call->argc > 2)
        change.index = bzs_query_name(&context, call->argv[2]);
    if (change.alias != NULL && (call->argc == 2 || change.index != NULL))
        bzs_alias_change(call, &change);
    bzs_arena_deinit(&context.arena);
}

static void run_add_or_del(struct bzs_call *call) {
    run_change(call, 0, "Alias already exists");
}

static void run_update(struct bzs_call *call) {
    run_change(call, BLITZDB_INDEX_REPLACE, "Alias conflicts with an existing index name");
}

const struct bzs_command bzs_commands_index_alias[] = {
    {.name = "ft.aliasadd",
     .handler = run_add_or_del,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Gives an index a second name.",
     .arguments = "alias index"},
    {.name = "ft.aliasupdate",
     .handler = run_update,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Moves an alias to another index, or creates it.",
     .arguments = "alias index"},
    {.name = "ft.aliasdel",
     .handler = run_add_or_del,
     .arity = 2,
     .flags = BZS_WRITE,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Removes an alias.",
     .arguments = "alias"},
    {.name = NULL},
};
