/**
 * @file
 * @brief FT.SEARCH, and FT.EXPLAIN, which takes the same arguments.
 */
#include "commands/search/explain.h"
#include "commands/search/query_context.h"

enum { DEFAULT_LIMIT = 10 };

/** How a column appears in the reply. */
struct label {
    struct bzs_slice name;
    const blitzdb_field *field;
    /** For a number or point, its field in the hash, because a malformed value leaves the column empty. */
    const char *source;
};

struct search {
    struct bzs_query_context *context;
    bool is_keys_only, is_descending;
    const struct bzs_slice *sort_by, *returns; /**< NULL if not given */
    size_t return_count;
    blitzdb_search_condition *conditions; /**< the last one parsed, which is the first of the array */
    blitzdb_column *columns;              /**< the labelled columns, then the sort column */
    struct label *labels;
    size_t label_count;
    struct bzs_reply rows;
    size_t row_count;
    uint64_t total;
};

/* ---- Arguments ---- */

static bool refuse_property(struct bzs_query_context *context, struct bzs_slice name) {
    bzs_reply_error(context->call->reply, "Property `%.*s` not loaded nor in schema", bzs_shown_size(name),
                    name.data);
    return false;
}

/**
 * Parses a condition into the array, which is filled from its end because FT.EXPLAIN shows the last condition
 * first.
 */
static bool read_condition(struct search *search, size_t word_count) {
    struct bzs_query_context *context = search->context;
    const struct bzs_slice *words = bzs_query_read_several(context, 1 + word_count);
    if (words == NULL)
        return false;
    if (search->conditions == NULL) {
        size_t most = context->call->argc / 4;
        blitzdb_search_condition *all = bzs_query_alloc(context, most, sizeof(*all));
        if (all == NULL)
            return false;
        search->conditions = all + most;
    }
    blitzdb_search_condition *added = --search->conditions;
    added->field = bzs_bytes_of_slice(words[0]);
    added->word_count = word_count;
    for (size_t i = 0; i < word_count; i++)
        added->words[i] = bzs_bytes_of_slice(words[1 + i]);
    context->options.conditions = added;
    context->options.condition_count++;
    return true;
}

static bool read_infields(struct bzs_query_context *context) {
    const struct bzs_slice *names;
    size_t count;
    if (!bzs_query_read_list(context, &names, &count))
        return false;
    const char **fields = bzs_query_alloc(context, count, sizeof(*fields));
    for (size_t i = 0; fields != NULL && i < count; i++) {
        const blitzdb_field *field = bzs_schema_field(context->info->index, names[i]);
        if (field == NULL)
            return refuse_property(context, names[i]);
        fields[i] = field->name;
    }
    context->options.text_fields = fields;
    context->options.text_field_count = count;
    return fields != NULL;
}

static bool read_option(struct search *search) {
    struct bzs_query_context *context = search->context;
    if (bzs_query_accept(context, "limit"))
        return bzs_query_read_number(context, INT64_MAX, &context->query.offset) &&
               bzs_query_read_number(context, INT64_MAX, &context->query.limit);
    if (bzs_query_accept(context, "return"))
        return bzs_query_read_list(context, &search->returns, &search->return_count);
    if (bzs_query_accept(context, "sortby")) {
        search->sort_by = bzs_query_read_several(context, 1);
        search->is_descending = !bzs_query_accept(context, "asc") && bzs_query_accept(context, "desc");
        return search->sort_by != NULL;
    }
    if (bzs_query_accept(context, "nocontent")) {
        search->is_keys_only = true;
        return true;
    }
    if (bzs_query_accept(context, "filter"))
        return read_condition(search, 2);
    if (bzs_query_accept(context, "geofilter"))
        return read_condition(search, 4);
    return bzs_query_accept(context, "infields") ? read_infields(context) : bzs_query_read_option(context);
}

static bool read_arguments(struct search *search) {
    struct bzs_query_context *context = search->context;
    context->query.limit = DEFAULT_LIMIT;
    for (context->at = 3; context->at < context->call->argc;)
        if (!read_option(search))
            return false;
    search->is_keys_only |= search->returns != NULL && search->return_count == 0;
    return bzs_query_parse(context);
}

/* ---- Columns ---- */

static struct bzs_slice without_at(struct bzs_slice name) {
    return bzs_slice_from(name, name.size > 0 && name.data[0] == '@');
}

static const char *source_of(const blitzdb_index *index, const blitzdb_column *column) {
    const blitzdb_field *field = bzs_schema_field(index, bzs_slice_of(column->field));
    if (field == NULL || index->type != BLITZDB_TYPE_HASH ||
        (field->kind != BLITZDB_FIELD_NUMBER && field->kind != BLITZDB_FIELD_POINT))
        return NULL;
    return field->source != NULL ? field->source : field->name;
}

static bool show(struct search *search, struct bzs_slice name, struct bzs_slice label) {
    const blitzdb_index *index = search->context->info->index;
    const blitzdb_field *field = bzs_schema_field(index, name);
    blitzdb_column *column = &search->columns[search->label_count];
    if (!bzs_query_column(search->context, name, column))
        return false;
    const char *source = source_of(index, column);
    if (source != NULL)
        search->context->query.flags |= BLITZDB_QUERY_WHOLE_HASH;
    if (field != NULL || index->type == BLITZDB_TYPE_HASH || column->kind == BLITZDB_COLUMN_DISTANCE)
        search->labels[search->label_count++] = (struct label){label, field, source};
    return true;
}

static bool show_returned(struct search *search) {
    for (size_t i = 0; i < search->return_count; i++) {
        struct bzs_slice name = without_at(search->returns[i]);
        bool is_renamed = i + 2 < search->return_count && bzs_arg_is(search->returns[i + 1], "as");
        i += is_renamed ? 2 : 0;
        if (!show(search, name, is_renamed ? search->returns[i] : name))
            return false;
    }
    return true;
}

static bool show_all(struct search *search) {
    struct bzs_query_context *context = search->context;
    const blitzdb_index *index = context->info->index;
    const char *distance = context->parsed->distance_name;
    bool is_fine = distance == NULL || show(search, bzs_slice_of(distance), bzs_slice_of(distance));
    if (index->type == BLITZDB_TYPE_HASH)
        context->query.flags |= BLITZDB_QUERY_WHOLE_HASH;
    else
        for (size_t i = 0; is_fine && i < index->field_count; i++)
            is_fine = show(search, bzs_slice_of(index->fields[i].name), bzs_slice_of(index->fields[i].name));
    return is_fine;
}

static bool add_order(struct search *search, struct bzs_slice name) {
    struct bzs_query_context *context = search->context;
    blitzdb_column *column = &search->columns[context->query.column_count++];
    if (!bzs_query_column(context, name, column))
        return false;
    column->order = search->is_descending ? -1 : 1;
    return bzs_schema_field(context->info->index, bzs_slice_of(column->field)) != NULL ||
           refuse_property(context, name);
}

static bool choose_columns(struct search *search) {
    struct bzs_query_context *context = search->context;
    size_t most = search->return_count + context->info->index->field_count + 2;
    search->columns = bzs_query_alloc(context, most, sizeof(*search->columns));
    search->labels = search->columns != NULL ? bzs_query_alloc(context, most, sizeof(*search->labels)) : NULL;
    if (search->labels == NULL)
        return false;
    if (!search->is_keys_only && !(search->returns != NULL ? show_returned(search) : show_all(search)))
        return false;
    context->query.columns = search->columns;
    context->query.column_count = search->label_count;
    return search->sort_by == NULL || add_order(search, without_at(*search->sort_by));
}

/* ---- The reply ---- */

/** Returns the value for a label, or NULL if the row has none. */
static const blitzdb_datum *content_of(const struct search *search, const blitzdb_row *row, size_t label) {
    const char *source = search->labels[label].source;
    if (row->columns[label].kind != BLITZDB_DATUM_NONE)
        return &row->columns[label];
    for (size_t i = search->context->query.column_count; source != NULL && i < row->column_count; i += 2)
        if (bzs_slice_equals(bzs_slice_of_bytes(row->columns[i].bytes), bzs_slice_of(source)))
            return &row->columns[i + 1];
    return NULL;
}

static void put_content(struct search *search, const blitzdb_row *row) {
    struct bzs_reply *rows = &search->rows;
    size_t asked = search->context->query.column_count;
    size_t end = search->returns != NULL ? asked : row->column_count;
    size_t pairs = (end - asked) / 2;
    for (size_t i = 0; i < search->label_count; i++)
        pairs += content_of(search, row, i) != NULL;
    if (rows->protocol == 3)
        bzs_reply_text(rows, "extra_attributes");
    bzs_reply_map(rows, pairs);
    for (size_t i = 0; i < search->label_count; i++) {
        const blitzdb_datum *content = content_of(search, row, i);
        if (content == NULL)
            continue;
        bzs_reply_bulk(rows, search->labels[i].name.data, search->labels[i].name.size);
        bzs_query_reply_datum(search->context, rows, search->labels[i].field, content);
    }
    for (size_t i = asked; i < end; i++)
        bzs_query_reply_datum(search->context, rows, NULL, &row->columns[i]);
}

static int put_row(void *user, const blitzdb_row *row) {
    struct search *search = user;
    struct bzs_reply *rows = &search->rows;
    if (rows->protocol == 3) {
        bzs_reply_map(rows, search->is_keys_only ? 2 : 3);
        bzs_reply_text(rows, "id");
    }
    bzs_reply_bulk(rows, row->key.data, row->key.size);
    if (!search->is_keys_only)
        put_content(search, row);
    if (rows->protocol == 3) {
        bzs_reply_text(rows, "values");
        bzs_reply_array(rows, 0);
    }
    search->row_count++;
    return bzs_query_is_full(search->context, rows);
}

static void search_index(struct bzs_query_context *context) {
    struct bzs_reply *reply = context->call->reply;
    struct search search = {.context = context, .rows.protocol = reply->protocol};
    context->query.total_out = &search.total;
    if (read_arguments(&search) && choose_columns(&search) &&
        bzs_query_execute(context, context->query.limit > 0 ? put_row : NULL, &search) &&
        bzs_query_fits(context, &search.rows)) {
        bool has_pairs = reply->protocol == 2 && !search.is_keys_only;
        bzs_query_reply_head(reply, search.total, has_pairs ? 2 * search.row_count : search.row_count);
        bzs_reply_take(reply, &search.rows);
    }
    context->query.total_out = NULL;
    bzs_reply_deinit(&search.rows);
}

static void run_search(struct bzs_call *call) {
    bzs_query_run(call, 1, search_index);
}

static void explain(struct bzs_query_context *context) {
    struct bzs_reply text = {0};
    if (!read_arguments(&(struct search){.context = context}))
        return;
    bzs_explain_query(context->parsed, context->info->index, &text);
    if (bzs_query_fits(context, &text))
        bzs_reply_take_verbatim(context->call->reply, &text);
}

static void run_explain(struct bzs_call *call) {
    bzs_query_run(call, 1, explain);
}

const struct bzs_command bzs_commands_search[] = {
    {.name = "ft.search",
     .handler = run_search,
     .is_long = bzs_query_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Finds the keys of an index that match a query.",
     .complexity = "O(N) for N keys that have to be looked at",
     .arguments =
         "index query ?nocontent=NOCONTENT ?verbatim=VERBATIM ?nostopwords=NOSTOPWORDS "
         "?*+filter=FILTER{field min:double max:double} "
         "?*+geofilter=GEOFILTER{field longitude:double latitude:double radius:double unit} "
         "?infields=INFIELDS{count:integer *field} ?return=RETURN{count:integer *field} "
         "?sortby=SORTBY{field ?order(asc=ASC desc=DESC)} ?limit=LIMIT{offset:integer count:integer} "
         "?milliseconds:integer=TIMEOUT ?params=PARAMS{count:integer *pair{name value}} "
         "?dialect:integer=DIALECT"},
    {.name = "ft.explain",
     .handler = run_explain,
     .is_long = bzs_query_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Shows how a query is parsed.",
     .complexity = "O(N) for N bytes of the query",
     .arguments = "index query ?params=PARAMS{count:integer *pair{name value}} ?dialect:integer=DIALECT"},
    {.name = NULL},
};
