/**
 * @file
 * @brief FT._LIST, FT.INFO and FT.TAGVALS: which indexes there are, and what is in one.
 */
#include <stdlib.h>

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
    bzs_asking_run(call, 1, bzs_index_report);
}

/* ---- FT.TAGVALS ---- */

struct tags {
    struct bzs_asking *asking;
    const blitzdb_field *field;
    struct bzs_reply gathered; /**< each as its size_t and its bytes; some more than once */
    size_t count;
};

static void gather_tag(struct tags *tags, const char *begin, const char *end) {
    while (tags->field->separator != 0 && begin < end && *begin == ' ')
        begin++;
    while (tags->field->separator != 0 && begin < end && end[-1] == ' ')
        end--;
    size_t size = (size_t)(end - begin);
    if (size == 0)
        return;
    bzs_reply_raw(&tags->gathered, &size, sizeof(size));
    for (bool folds = (tags->field->flags & BLITZDB_FIELD_IGNORE_CASE) != 0; begin < end; begin++)
        bzs_reply_raw(&tags->gathered, folds ? &(char){bzs_lower(*begin)} : begin, 1);
    tags->count++;
}

static int gather_tags(void *user, const blitzdb_row *row) {
    struct tags *tags = user;
    int separator = (int)tags->field->separator;
    struct bzs_slice rest = bzs_slice_of_bytes(row->columns[0].bytes);
    while (rest.size > 0 && !bzs_asking_is_full(tags->asking, &tags->gathered)) {
        const char *end = separator != 0 ? memchr(rest.data, separator, rest.size) : NULL;
        end = end != NULL ? end : rest.data + rest.size;
        gather_tag(tags, rest.data, end);
        rest = bzs_slice_from(rest, (size_t)(end - rest.data) + 1);
    }
    return rest.size > 0;
}

static int compare_tags(const void *one, const void *other) {
    const struct bzs_slice *left = one;
    const struct bzs_slice *right = other;
    int order = memcmp(left->data, right->data, left->size < right->size ? left->size : right->size);
    return order != 0 ? order : (left->size > right->size) - (left->size < right->size);
}

static void reply_distinct(const struct tags *tags) {
    struct bzs_slice *all = bzs_asking_take(tags->asking, tags->count, sizeof(*all));
    if (all == NULL)
        return;
    const char *at = tags->gathered.data;
    for (size_t i = 0; i < tags->count; i++) {
        memcpy(&all[i].size, at, sizeof(size_t));
        all[i].data = at + sizeof(size_t);
        at = all[i].data + all[i].size;
    }
    qsort(all, tags->count, sizeof(*all), compare_tags);
    size_t count = 0;
    for (size_t i = 0; i < tags->count; i++)
        if (count == 0 || !bzs_slice_equals(all[count - 1], all[i]))
            all[count++] = all[i];
    bzs_reply_set(tags->asking->call->reply, count);
    for (size_t i = 0; i < count; i++)
        bzs_reply_bulk(tags->asking->call->reply, all[i].data, all[i].size);
}

static void list_tags(struct bzs_asking *asking) {
    struct tags tags = {.asking = asking,
                        .field = bzs_schema_field(asking->info->index, asking->call->argv[2])};
    if (tags.field == NULL || tags.field->kind != BLITZDB_FIELD_WORD) {
        bzs_refuse(asking->call, tags.field == NULL ? "No such field" : "Not a tag field");
        return;
    }
    asking->question.columns = &(blitzdb_column){.field = tags.field->name, .kind = BLITZDB_COLUMN_GROUP};
    asking->question.column_count = 1;
    if (bzs_asking_ask(asking, gather_tags, &tags) && bzs_asking_fits(asking, &tags.gathered))
        reply_distinct(&tags);
    asking->question.columns = NULL;
    bzs_reply_deinit(&tags.gathered);
}

static void run_tagvals(struct bzs_call *call) {
    bzs_asking_run(call, 1, list_tags);
}

const struct bzs_command bzs_commands_index_info[] = {
    {.name = "ft._list",
     .handler = run_list,
     .arity = 1,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_SEARCH,
     .since = "2.0.0",
     .summary = "Names the indexes of the selected database."},
    {.name = "ft.info",
     .handler = run_info,
     .arity = 2,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Tells the fields and the size of an index, and how much of it is built.",
     .arguments = "index"},
    {.name = "ft.tagvals",
     .handler = run_tagvals,
     .arity = 3,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Lists the tags that occur in a field.",
     .complexity = "O(N) for N keys",
     .arguments = "index field"},
    {.name = NULL},
};
