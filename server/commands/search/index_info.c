/**
 * @file
 * @brief FT._LIST, FT.INFO and FT.TAGVALS, which list the indexes and describe their contents.
 */
#include "acl/check.h"
#include "commands/data.h"
#include "commands/search/index_report.h"

struct names {
    const struct bzs_call *call;
    struct bzs_reply gathered;
    size_t count;
};

static void put_name(void *user, const blitzdb_index_info *info) {
    struct names *names = user;
    const struct bzs_call *call = names->call;
    if (!bzs_check_index(call->session->user, call->command, call->argv, call->argc, info->index))
        return;
    bzs_reply_text(&names->gathered, info->index->name);
    names->count++;
}

static void run_list(struct bzs_call *call) {
    struct names names = {.call = call};
    blitzdb_status status = blitzdb_index_describe(call->db, NULL, put_name, &names);
    if (bzs_data_succeeded(call, status)) {
        bzs_reply_set(call->reply, names.count);
        bzs_reply_take(call->reply, &names.gathered);
    }
    bzs_reply_deinit(&names.gathered);
}

static void run_info(struct bzs_call *call) {
    bzs_query_run(call, 1, bzs_index_report);
}

/* ---- FT.TAGVALS ---- */

struct tags {
    struct bzs_query_context *context;
    struct bzs_reply gathered;
    size_t count;
};

static int put_tag(void *user, const blitzdb_row *row) {
    struct tags *tags = user;
    bzs_reply_bulk(&tags->gathered, row->columns->bytes.data, row->columns->bytes.size);
    tags->count++;
    return bzs_query_is_full(tags->context, &tags->gathered);
}

static void list_tags(struct bzs_query_context *context) {
    struct tags tags = {.context = context};
    const blitzdb_field *field = bzs_schema_field(context->info->index, context->call->argv[2]);
    if (field == NULL || field->kind != BLITZDB_FIELD_WORD) {
        bzs_refuse(context->call, field == NULL ? "No such field" : "Not a tag field");
        return;
    }
    context->query.columns = &(blitzdb_column){.field = field->name, .kind = BLITZDB_COLUMN_TAG};
    context->query.column_count = 1;
    if (bzs_query_execute(context, put_tag, &tags) && bzs_query_fits(context, &tags.gathered)) {
        bzs_reply_set(context->call->reply, tags.count);
        bzs_reply_take(context->call->reply, &tags.gathered);
    }
    context->query.columns = NULL;
    bzs_reply_deinit(&tags.gathered);
}

static void run_tagvals(struct bzs_call *call) {
    bzs_query_run(call, 1, list_tags);
}

const struct bzs_command bzs_commands_index_info[] = {
    {.name = "ft._list",
     .handler = run_list,
     .arity = 1,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_SEARCH,
     .since = "2.0.0",
     .summary = "Lists the indexes of the selected database."},
    {.name = "ft.info",
     .handler = run_info,
     .arity = 2,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Returns the fields, the size and the build progress of an index.",
     .arguments = "index"},
    {.name = "ft.tagvals",
     .handler = run_tagvals,
     .arity = 3,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Lists the tags that occur in a field.",
     .complexity = "O(N log N) for N tags",
     .arguments = "index field"},
    {.name = NULL},
};
