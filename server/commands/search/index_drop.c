/**
 * @file
 * @brief FT.DROPINDEX, and the older FT.DROP, which deletes the keys by default.
 */
#include "commands/data.h"
#include "commands/long.h"
#include "commands/search/query_context.h"
#include "session/changes.h"

struct deletion {
    struct bzs_query_context *context;
    bool has_begun, is_answered;
};

static void note_declaration(void *declaration, const blitzdb_index_info *info) {
    *(const blitzdb_index **)declaration = info->index;
}

static bool refuse_replaced(struct bzs_call *call) {
    return bzs_refuse(call, "ERR the index was replaced or altered meanwhile, and has not been dropped");
}

/** Returns false after an error reply if the name no longer belongs to the index that the command found. */
static bool is_same_index(struct bzs_call *call, const struct bzs_query_context *context) {
    const blitzdb_index *current = NULL;
    const blitzdb_status status =
        blitzdb_index_describe(call->db, context->query.index, note_declaration, &current);
    return bzs_query_succeeded(call, status, NULL) &&
           (current == context->info->index || refuse_replaced(call));
}

/**
 * The cancel callback of the deletion. Until the first key is deleted, it checks again that the index has not
 * been replaced and that the cluster has only one shard. It returns nonzero after an error reply.
 */
static int is_refused(void *user) {
    struct deletion *deletion = user;
    deletion->is_answered =
        !deletion->has_begun && !(bzs_query_has_all_keys(deletion->context->call) &&
                                  is_same_index(deletion->context->call, deletion->context));
    return deletion->is_answered;
}

static int note_deleted(void *user, const blitzdb_row *row) {
    struct deletion *deletion = user;
    deletion->has_begun = true;
    bzs_call_changed(deletion->context->call, BZS_EVENTS_GENERIC, "del", bzs_slice_of_bytes(row->key));
    return 0;
}

static bool delete_keys(struct bzs_query_context *context) {
    struct deletion deletion = {.context = context};
    blitzdb_query query = context->query;
    query.cancel = is_refused;
    query.cancel_user = &deletion;
    if (!bzs_query_has_all_keys(context->call))
        return false;
    blitzdb_status status = blitzdb_query_del(context->call->db, &query, note_deleted, &deletion, NULL);
    if (status == BLITZDB_CONDITION_FAILED)
        return refuse_replaced(context->call);
    return !deletion.is_answered && bzs_query_succeeded(context->call, status, NULL);
}

static void drop_by_name(struct bzs_call *call, const char *name) {
    if (bzs_query_succeeded(call, blitzdb_index_drop(call->db, name), NULL))
        bzs_reply_simple(call->reply, "OK");
}

/** Drops the index of a ::bzs_query_context, unless another index has taken its name. */
static blitzdb_status drop_unless_replaced(struct bzs_call *call, const void *user) {
    const struct bzs_query_context *context = user;
    if (is_same_index(call, context))
        drop_by_name(call, context->query.index);
    return BLITZDB_OK;
}

/**
 * Drops the index, and its keys if requested. The index is dropped last, so that a command that failed
 * halfway can be sent again.
 */
static void drop(struct bzs_query_context *context, bool with_keys) {
    struct bzs_call *call = context->call;
    /* redis-py omits the option by sending an empty argument. */
    if (call->argc == 3 && call->argv[2].size == 0)
        context->at++;
    if (context->at < call->argc)
        bzs_query_unknown(context, "");
    else if (call->server->is_embedded && bzs_schema_note(context->info->index) == NULL)
        bzs_refuse(call, "ERR the index belongs to the program that this server runs in");
    else if (!with_keys)
        drop_by_name(call, context->query.index);
    else if (delete_keys(context))
        bzs_query_run_alone(call, drop_unless_replaced, context);
}

static void drop_index(struct bzs_query_context *context) {
    drop(context, bzs_query_accept(context, "dd"));
}

static void drop_all(struct bzs_query_context *context) {
    drop(context, !bzs_query_accept(context, "keepdocs"));
}

static void run_dropindex(struct bzs_call *call) {
    bzs_query_run(call, 1, drop_index);
}

static void run_drop(struct bzs_call *call) {
    bzs_query_run(call, 1, drop_all);
}

const struct bzs_command bzs_commands_index_drop[] = {
    {.name = "ft.dropindex",
     .handler = run_dropindex,
     .is_long = bzs_long_once_loaded,
     .arity = -2,
     .flags = BZS_WRITE,
     .categories = BZS_AT_SEARCH | BZS_AT_DANGEROUS,
     .family = BZS_FAMILY_SEARCH,
     .since = "2.0.0",
     .summary = "Removes an index, and with DD its keys.",
     .complexity = "O(N) for N keys",
     .arguments = "index ?dd=DD"},
    {.name = "ft.drop",
     .handler = run_drop,
     .is_long = bzs_long_once_loaded,
     .arity = -2,
     .flags = BZS_WRITE,
     .categories = BZS_AT_SEARCH | BZS_AT_DANGEROUS,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Removes an index, and without KEEPDOCS its keys.",
     .complexity = "O(N) for N keys",
     .arguments = "index ?keepdocs=KEEPDOCS",
     .replaced = "2.0.0 FT.DROPINDEX"},
    {.name = NULL},
};
