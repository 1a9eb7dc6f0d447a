/**
 * @file
 * @brief FT._LIST, FT.INFO and FT.TAGVALS: which indexes there are, and what is in one.
 */
#include <stdlib.h>

#include "access/check.h"
#include "commands/data.h"
#include "commands/search/asking.h"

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

/* ---- FT.INFO ---- */

static void put_text(struct bzs_reply *reply, const char *name, const char *text) {
    bzs_reply_text(reply, name);
    bzs_reply_text(reply, text);
}

static void put_integer(struct bzs_reply *reply, const char *name, uint64_t number) {
    bzs_reply_text(reply, name);
    bzs_reply_integer(reply, (int64_t)number);
}

static void put_double(struct bzs_reply *reply, const char *name, double number) {
    bzs_reply_text(reply, name);
    bzs_reply_double(reply, number);
}

static size_t flags_of(const blitzdb_field *field, unsigned marks, const char *flags_out[]) {
    size_t count = 0;
    if (field->kind == BLITZDB_FIELD_WORD && (field->flags & BLITZDB_FIELD_IGNORE_CASE) == 0)
        flags_out[count++] = "CASESENSITIVE";
    for (uint32_t i = 0; i < BZS_SCHEMA_NAMED_MARKS; i++)
        if ((marks >> i & 1) != 0)
            flags_out[count++] = bzs_schema_mark_name(i + 1);
    if ((field->flags & BLITZDB_FIELD_UNSORTED) != 0)
        flags_out[count++] = "NOINDEX";
    return count;
}

static void put_properties(struct bzs_reply *reply, const blitzdb_field *field, unsigned marks) {
    put_text(reply, "identifier", field->source != NULL ? field->source : field->name);
    put_text(reply, "attribute", field->name);
    put_text(reply, "type", bzs_schema_kind_name(field->kind));
    if (field->kind == BLITZDB_FIELD_WORD) {
        put_text(reply, "SEPARATOR", (const char[]){(char)field->separator, '\0'});
    } else if (field->kind == BLITZDB_FIELD_TEXT) {
        put_double(reply, "WEIGHT", 1);
    } else if (field->kind == BLITZDB_FIELD_VECTOR) {
        put_text(reply, "algorithm", (marks & BZS_SCHEMA_HNSW) != 0 ? "HNSW" : "FLAT");
        put_text(reply, "data_type", "FLOAT32");
        put_integer(reply, "dim", field->size / sizeof(float));
        put_text(reply, "distance_metric", bzs_schema_metric_name(field->format));
    }
}

static void put_field(struct bzs_reply *reply, const blitzdb_field *field, unsigned marks) {
    static const size_t own_pairs[] = {
        [BLITZDB_FIELD_WORD] = 1, [BLITZDB_FIELD_TEXT] = 1, [BLITZDB_FIELD_VECTOR] = 4};
    const char *flags[BZS_SCHEMA_NAMED_MARKS + 2];
    size_t flag_count = flags_of(field, marks, flags);
    size_t pairs = 3 + own_pairs[field->kind];
    if (reply->protocol == 3)
        bzs_reply_map(reply, pairs + 1);
    else
        bzs_reply_array(reply, 2 * pairs + flag_count);
    put_properties(reply, field, marks);
    if (reply->protocol == 3) {
        bzs_reply_text(reply, "flags");
        bzs_reply_array(reply, flag_count);
    }
    for (size_t i = 0; i < flag_count; i++)
        bzs_reply_text(reply, flags[i]);
}

static void put_definition(struct bzs_reply *reply, const blitzdb_index *index) {
    bzs_reply_text(reply, "index_definition");
    bzs_reply_map(reply, 3);
    put_text(reply, "key_type", index->type == BLITZDB_TYPE_HASH ? "HASH" : "STRING");
    bzs_reply_text(reply, "prefixes");
    bzs_reply_array(reply, index->prefix_count > 0 ? index->prefix_count : 1);
    if (index->prefix_count == 0)
        bzs_reply_text(reply, "");
    for (size_t i = 0; i < index->prefix_count; i++)
        bzs_reply_bulk(reply, index->prefixes[i].data, index->prefixes[i].size);
    put_double(reply, "default_score", 1);
}

static void put_stop_words(struct bzs_reply *reply, struct bzs_slice words) {
    struct bzs_slice word;
    size_t count = 0;
    for (struct bzs_slice rest = words; bzs_slice_next_word(&rest, &word);)
        count++;
    bzs_reply_text(reply, "stopwords_list");
    bzs_reply_array(reply, count);
    while (bzs_slice_next_word(&words, &word))
        bzs_reply_bulk(reply, word.data, word.size);
}

static void describe(struct bzs_asking *asking) {
    const blitzdb_index_info *info = asking->info;
    const blitzdb_index *index = info->index;
    const struct bzs_schema_note *note = bzs_schema_note(index);
    struct bzs_reply *reply = asking->call->reply;
    bool has_stop_words = note != NULL && note->has_stop_words;
    bzs_reply_map(reply, has_stop_words ? 12 : 11);
    put_text(reply, "index_name", index->name);
    bzs_reply_text(reply, "index_options");
    bzs_reply_array(reply, 0);
    put_definition(reply, index);
    bzs_reply_text(reply, "attributes");
    bzs_reply_array(reply, index->field_count);
    for (size_t i = 0; i < index->field_count; i++)
        put_field(reply, &index->fields[i], note != NULL ? note->marks[i] : 0);
    put_integer(reply, "num_docs", info->keys);
    put_integer(reply, "num_records", info->entries);
    put_double(reply, "inverted_sz_mb", (double)info->memory_bytes / (1 << 20));
    put_double(reply, "total_index_memory_sz_mb", (double)info->memory_bytes / (1 << 20));
    put_integer(reply, "hash_indexing_failures", 0);
    put_integer(reply, "indexing", info->percent < 100);
    put_double(reply, "percent_indexed", info->percent / 100.0);
    if (has_stop_words)
        put_stop_words(reply, bzs_schema_stop_words(index));
}

static void run_info(struct bzs_call *call) {
    bzs_asking_run(call, 1, describe);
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
     .group = BZS_GROUP_SEARCH,
     .since = "2.0.0",
     .summary = "Names the indexes of the selected database."},
    {.name = "ft.info",
     .handler = run_info,
     .arity = 2,
     .flags = BZS_READONLY,
     .group = BZS_GROUP_SEARCH,
     .since = "1.0.0",
     .summary = "Tells the fields and the size of an index, and how much of it is built.",
     .arguments = "index"},
    {.name = "ft.tagvals",
     .handler = run_tagvals,
     .arity = 3,
     .flags = BZS_READONLY,
     .group = BZS_GROUP_SEARCH,
     .since = "1.0.0",
     .summary = "Lists the tags that occur in a field.",
     .complexity = "O(N) for N keys",
     .arguments = "index field"},
    {.name = NULL},
};
