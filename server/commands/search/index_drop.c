/**
 * @file
 * @brief FT.DROPINDEX, and the older FT.DROP, which deletes the keys unless it is told not to.
 */
#include "commands/data.h"
#include "commands/long.h"
#include "commands/search/asking.h"
#include "session/changes.h"

struct deletion {
    struct bzs_asking *asking;
    bool has_begun, is_answered;
};

/** Checks the rights again until the first key is deleted, because the index may have been replaced. */
static int is_refused(void *user) {
    struct deletion *deletion = user;
    deletion->is_answered = !deletion->has_begun && !bzs_asking_is_still_allowed(deletion->asking);
    return deletion->is_answered;
}

static int note_deleted(void *user, const blitzdb_row *row) {
    struct deletion *deletion = user;
    deletion->has_begun = true;
    bzs_call_changed(deletion->asking->call, BZS_EVENTS_GENERIC, "del", bzs_slice_of_bytes(row->key));
    return 0;
}

static bool delete_keys(struct bzs_asking *asking) {
    struct deletion deletion = {.asking = asking};
    blitzdb_query query = asking->question;
    query.cancel = is_refused;
    query.cancel_user = &deletion;
    if (!bzs_asking_has_all_keys(asking->call))
        return false;
    blitzdb_status status = blitzdb_query_del(asking->call->db, &query, note_deleted, &deletion, NULL);
    return !deletion.is_answered && bzs_asking_succeeded(asking->call, status, NULL);
}

/** The index goes last, so that a command that has failed half-way can be sent again. */
static void drop(struct bzs_asking *asking, bool with_keys) {
    struct bzs_call *call = asking->call;
    if (call->argc == 3 && call->argv[2].size == 0) /* how redis-py leaves the option out */
        asking->at++;
    if (asking->at < call->argc)
        bzs_asking_unknown(asking, "");
    else if (call->server->is_guest && bzs_schema_note(asking->info->index) == NULL)
        bzs_refuse(call, "ERR the index belongs to the program that this server runs in");
    else if ((!with_keys || delete_keys(asking)) &&
             bzs_asking_succeeded(call, blitzdb_index_drop(call->db, asking->question.index), NULL))
        bzs_reply_simple(call->reply, "OK");
}

static void drop_index(struct bzs_asking *asking) {
    drop(asking, bzs_asking_accept(asking, "dd"));
}

static void drop_all(struct bzs_asking *asking) {
    drop(asking, !bzs_asking_accept(asking, "keepdocs"));
}

static void run_dropindex(struct bzs_call *call) {
    bzs_asking_run(call, 1, drop_index);
}

static void run_drop(struct bzs_call *call) {
    bzs_asking_run(call, 1, drop_all);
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
