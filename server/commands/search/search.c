/**
 * @file
 * @brief FT.SEARCH, and FT.EXPLAIN, which takes the same arguments.
 */
#include <stdlib.h>

#include "commands/search/explain.h"
#include "commands/search/query_context.h"
#include "commands/search/summary.h"

enum { DEFAULT_LIMIT = 10, DEFAULT_FRAGMENTS = 3, DEFAULT_FRAGMENT_WORDS = 20 };

/** How a column appears in the reply. */
struct label {
    struct bzs_slice name;
    const blitzdb_field *field;
    bool replaces_field; /**< The column is shown in place of the hash field with the same name. */
};

struct search {
    struct bzs_query_context *context;
    bool is_keys_only, is_descending, has_scores, has_sort_keys;
    const struct bzs_slice *sort_by, *returns; /**< NULL if not given */
    size_t return_count;
    uint64_t highlighted, summarized; /**< bit masks with one bit for each field of the index */
    struct bzs_slice tags[2];
    struct bzs_summary summary;
    bool has_slop, is_in_order;
    uint64_t offset, limit; /**< the arguments of LIMIT */
    size_t sort_column, score_column;
    /** The FILTER and GEOFILTER conditions, with the most recently parsed condition first. */
    blitzdb_search_condition *conditions;
    blitzdb_column *columns; /**< the labelled columns, then the score and the sort column */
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
 * Parses a FILTER or GEOFILTER option into `search->conditions`. The array is filled from its end, because
 * FT.EXPLAIN shows the last condition first.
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

static bool read_field_set(struct bzs_query_context *context, uint64_t *fields_out) {
    const blitzdb_index *index = context->info->index;
    const struct bzs_slice *names;
    size_t count;
    if (!bzs_query_read_list(context, &names, &count))
        return false;
    *fields_out = count > 0 ? 0 : UINT64_MAX;
    for (size_t i = 0; i < count; i++) {
        const blitzdb_field *field = bzs_query_field(context, names[i]);
        if (field == NULL)
            return refuse_property(context, names[i]);
        *fields_out |= UINT64_C(1) << (field - index->fields);
    }
    return true;
}

static bool read_highlight(struct search *search) {
    struct bzs_query_context *context = search->context;
    search->highlighted = UINT64_MAX;
    search->tags[0] = bzs_slice_of("<b>");
    search->tags[1] = bzs_slice_of("</b>");
    for (bool is_fine = true; is_fine;) {
        if (bzs_query_accept(context, "fields")) {
            is_fine = read_field_set(context, &search->highlighted);
        } else if (bzs_query_accept(context, "tags")) {
            const struct bzs_slice *given = bzs_query_read_several(context, 2);
            is_fine = given != NULL;
            for (size_t i = 0; is_fine && i < 2; i++)
                search->tags[i] = given[i];
        } else {
            return true;
        }
    }
    return false;
}

static bool read_positive(struct bzs_query_context *context, uint64_t *number_out) {
    return bzs_query_read_number(context, UINT32_MAX, number_out) &&
           (*number_out > 0 || bzs_query_refuse(context, "Expected a number above 0"));
}

static bool read_summarize(struct search *search) {
    struct bzs_query_context *context = search->context;
    search->summarized = UINT64_MAX;
    search->summary = (struct bzs_summary){DEFAULT_FRAGMENTS, DEFAULT_FRAGMENT_WORDS, bzs_slice_of("... ")};
    for (bool is_fine = true; is_fine;)
        if (bzs_query_accept(context, "fields"))
            is_fine = read_field_set(context, &search->summarized);
        else if (bzs_query_accept(context, "frags"))
            is_fine = read_positive(context, &search->summary.fragments);
        else if (bzs_query_accept(context, "len"))
            is_fine = read_positive(context, &search->summary.words);
        else if (bzs_query_accept(context, "separator"))
            is_fine = bzs_query_read_text(context, &search->summary.separator);
        else
            return true;
    return false;
}

static bool read_inkeys(struct bzs_query_context *context) {
    const struct bzs_slice *given;
    if (!bzs_query_read_list(context, &given, &context->query.key_count))
        return false;
    blitzdb_bytes *keys = bzs_query_alloc(context, context->query.key_count + 1, sizeof(*keys));
    for (size_t i = 0; keys != NULL && i < context->query.key_count; i++)
        keys[i] = bzs_bytes_of_slice(given[i]);
    context->query.keys = keys;
    return keys != NULL;
}

static bool read_slop(struct search *search) {
    uint64_t slop;
    search->has_slop = !bzs_query_accept(search->context, "-1");
    return !search->has_slop || bzs_query_read_number(search->context, INT64_MAX, &slop);
}

static bool accept_switch(struct bzs_query_context *context, const char *word, bool *is_on) {
    const bool is_there = bzs_query_accept(context, word);
    *is_on |= is_there;
    return is_there;
}

static bool read_option(struct search *search) {
    struct bzs_query_context *context = search->context;
    if (bzs_query_accept(context, "limit"))
        return bzs_query_read_number(context, INT64_MAX, &search->offset) &&
               bzs_query_read_number(context, INT64_MAX, &search->limit);
    if (bzs_query_accept(context, "return"))
        return bzs_query_read_list(context, &search->returns, &search->return_count);
    if (bzs_query_accept(context, "sortby")) {
        search->sort_by = bzs_query_read_several(context, 1);
        search->is_descending = !bzs_query_accept(context, "asc") && bzs_query_accept(context, "desc");
        return search->sort_by != NULL;
    }
    if (accept_switch(context, "nocontent", &search->is_keys_only) ||
        accept_switch(context, "withscores", &search->has_scores) ||
        accept_switch(context, "inorder", &search->is_in_order) ||
        accept_switch(context, "withsortkeys", &search->has_sort_keys))
        return true;
    if (bzs_query_accept(context, "highlight"))
        return read_highlight(search);
    if (bzs_query_accept(context, "summarize"))
        return read_summarize(search);
    if (bzs_query_accept(context, "inkeys"))
        return read_inkeys(context);
    if (bzs_query_accept(context, "slop"))
        return read_slop(search);
    if (bzs_query_accept(context, "filter"))
        return read_condition(search, 2);
    if (bzs_query_accept(context, "geofilter"))
        return read_condition(search, 4);
    return bzs_query_accept(context, "infields") ? read_infields(context) : bzs_query_read_option(context);
}

/**
 * Returns the number of words and phrases that a filter requires together. The parts of an OR count as the
 * largest of them, and the parts of other operators are added up.
 */
static size_t count_joined_words(const blitzdb_index *index, const blitzdb_filter *filter) {
    const blitzdb_field *field =
        filter->field != NULL ? bzs_schema_field(index, bzs_slice_of(filter->field)) : NULL;
    size_t count = field != NULL && field->kind == BLITZDB_FIELD_TEXT;
    for (size_t i = 0; i < filter->part_count; i++) {
        const size_t part = count_joined_words(index, &filter->parts[i]);
        if (filter->test != BLITZDB_TEST_OR)
            count += part;
        else if (part > count)
            count = part;
    }
    return count;
}

/**
 * Refuses SLOP and INORDER if the query requires several words together, because the index does not store
 * word positions.
 */
static bool check_options(const struct search *search) {
    struct bzs_query_context *context = search->context;
    if ((search->has_slop || search->is_in_order) && context->query.filter != NULL &&
        count_joined_words(context->info->index, context->query.filter) > 1)
        return bzs_query_unsupported(
            context, bzs_slice_of(search->has_slop ? "SLOP between words" : "INORDER between words"));
    return true;
}

static bool read_arguments(struct search *search) {
    struct bzs_query_context *context = search->context;
    search->limit = DEFAULT_LIMIT;
    for (context->at = 3; context->at < context->call->argc;)
        if (!read_option(search))
            return false;
    search->is_keys_only |= search->returns != NULL && search->return_count == 0;
    context->query.highlight[0] =
        bzs_bytes_of_slice(search->summarized != 0 ? bzs_slice_of(BZS_SUMMARY_OPEN) : search->tags[0]);
    context->query.highlight[1] =
        bzs_bytes_of_slice(search->summarized != 0 ? bzs_slice_of(BZS_SUMMARY_CLOSE) : search->tags[1]);
    return bzs_query_parse(context) && check_options(search);
}

/* ---- Columns ---- */

static struct bzs_slice without_at(struct bzs_slice name) {
    return bzs_slice_from(name, name.size > 0 && name.data[0] == '@');
}

static bool is_text_in(const struct search *search, const blitzdb_field *field, uint64_t fields) {
    return field != NULL && field->kind == BLITZDB_FIELD_TEXT &&
           (fields >> (field - search->context->info->index->fields) & 1) != 0;
}

/** Returns true if the query has to mark the matching words of this field. */
static bool is_highlighted(const struct search *search, const blitzdb_field *field) {
    return is_text_in(search, field, search->highlighted | search->summarized);
}

static bool show(struct search *search, struct bzs_slice name, struct bzs_slice label) {
    const blitzdb_index *index = search->context->info->index;
    const blitzdb_field *field = bzs_query_field(search->context, name);
    blitzdb_column *column = &search->columns[search->label_count];
    if (!bzs_query_column(search->context, name, column))
        return false;
    if (column->kind == BLITZDB_COLUMN_DISTANCE)
        field = NULL;
    else if (index->type == BLITZDB_TYPE_JSON && bzs_slice_equals(name, bzs_slice_of("$")))
        *column = (blitzdb_column){.kind = BLITZDB_COLUMN_VALUE};
    else if (is_highlighted(search, field))
        column->kind = BLITZDB_COLUMN_HIGHLIGHT;
    /* An index over strings reads each value as a C struct, which has only the declared fields. */
    else if (field == NULL && index->type == BLITZDB_TYPE_STRING)
        return true;
    search->labels[search->label_count++] = (struct label){.name = label, .field = field};
    return true;
}

static bool show_named(struct search *search, const char *name) {
    return show(search, bzs_slice_of(name), bzs_slice_of(name));
}

static bool is_replaced(const struct search *search, struct bzs_slice name) {
    for (size_t i = 0; i < search->label_count; i++)
        if (search->labels[i].replaces_field && bzs_slice_equals(search->labels[i].name, name))
            return true;
    return false;
}

/** Shows a highlighted text in place of its field in the hash. */
static bool show_in_hash(struct search *search, const blitzdb_field *field) {
    const struct bzs_slice source = bzs_slice_of(field->source != NULL ? field->source : field->name);
    if (is_replaced(search, source))
        return true;
    if (!show(search, bzs_slice_of(field->name), source))
        return false;
    search->labels[search->label_count - 1].replaces_field = true;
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

/**
 * Selects the columns for a query without RETURN: the KNN distance and the whole value. As in Redis, the
 * SORTBY field of a JSON document comes before the document.
 */
static bool show_all(struct search *search) {
    struct bzs_query_context *context = search->context;
    const blitzdb_index *index = context->info->index;
    const char *distance = context->parsed->distance_name;
    const blitzdb_field *sorted =
        search->sort_by != NULL ? bzs_query_field(context, without_at(*search->sort_by)) : NULL;
    bool is_fine = distance == NULL || show_named(search, distance);
    if (index->type == BLITZDB_TYPE_HASH)
        context->query.flags |= BLITZDB_QUERY_WHOLE_HASH;
    else if (index->type == BLITZDB_TYPE_JSON)
        is_fine = is_fine &&
                  (sorted == NULL || is_highlighted(search, sorted) || show_named(search, sorted->name)) &&
                  show_named(search, "$");
    for (const blitzdb_field *field = index->fields; is_fine && field < index->fields + index->field_count;
         field++)
        if (index->type == BLITZDB_TYPE_STRING || is_highlighted(search, field))
            is_fine = index->type == BLITZDB_TYPE_HASH ? show_in_hash(search, field)
                                                       : show_named(search, field->name);
    return is_fine;
}

static bool add_order(struct search *search, struct bzs_slice name) {
    struct bzs_query_context *context = search->context;
    search->sort_column = context->query.column_count++;
    blitzdb_column *column = &search->columns[search->sort_column];
    if (!bzs_query_column(context, name, column))
        return false;
    column->order = search->is_descending ? -1 : 1;
    return bzs_schema_field(context->info->index, bzs_slice_of(column->field)) != NULL ||
           refuse_property(context, name);
}

static bool choose_columns(struct search *search) {
    struct bzs_query_context *context = search->context;
    size_t most = search->return_count + context->info->index->field_count + 5;
    search->columns = bzs_query_alloc(context, most, sizeof(*search->columns));
    search->labels = search->columns != NULL ? bzs_query_alloc(context, most, sizeof(*search->labels)) : NULL;
    if (search->labels == NULL)
        return false;
    if (!search->is_keys_only && !(search->returns != NULL ? show_returned(search) : show_all(search)))
        return false;
    context->query.columns = search->columns;
    context->query.column_count = search->label_count;
    context->query.flags |= BLITZDB_QUERY_RANKED | BLITZDB_QUERY_SORT_VALUES;
    if (context->options.dialect >= 3 && context->info->index->type == BLITZDB_TYPE_JSON)
        context->query.flags |= BLITZDB_QUERY_ALL_MATCHES;
    if (search->has_scores) {
        search->score_column = context->query.column_count++;
        search->columns[search->score_column] = (blitzdb_column){.kind = BLITZDB_COLUMN_SCORE};
    }
    return search->sort_by == NULL || add_order(search, without_at(*search->sort_by));
}

/* ---- The reply ---- */

/** Returns true if a column has a value, or has the raw text of a malformed number or point. */
static bool has_content(const blitzdb_datum *datum) {
    return datum->kind != BLITZDB_DATUM_NONE || datum->bytes.data != NULL;
}

/**
 * Writes a text whose matches are enclosed in ::BZS_SUMMARY_OPEN and ::BZS_SUMMARY_CLOSE, and applies
 * HIGHLIGHT and SUMMARIZE to it.
 */
static void put_marked(struct search *search, const blitzdb_field *field, struct bzs_slice text) {
    static const struct bzs_slice no_tags[2];
    const struct bzs_slice *tags = is_text_in(search, field, search->highlighted) ? search->tags : no_tags;
    struct bzs_reply shown = {0};
    if (is_text_in(search, field, search->summarized))
        bzs_summary_put(&shown, text, tags, &search->summary);
    else
        bzs_summary_put_tagged(&shown, text, tags);
    if (shown.failed)
        search->rows.failed = true;
    else
        bzs_reply_bulk(&search->rows, shown.size > 0 ? shown.data : "", shown.size);
    bzs_reply_deinit(&shown);
}

static void put_content(struct search *search, const blitzdb_row *row) {
    struct bzs_reply *rows = &search->rows;
    const size_t hash_start = search->context->query.column_count;
    size_t pairs = 0;
    for (size_t i = 0; i < search->label_count; i++)
        pairs += has_content(&row->columns[i]);
    for (size_t i = hash_start; i < row->column_count; i += 2)
        pairs += !is_replaced(search, bzs_slice_of_bytes(row->columns[i].bytes));
    bzs_reply_map(rows, pairs);
    for (size_t i = 0; i < search->label_count; i++) {
        const blitzdb_datum *datum = &row->columns[i];
        if (!has_content(datum))
            continue;
        bzs_reply_bulk(rows, search->labels[i].name.data, search->labels[i].name.size);
        if (datum->kind == BLITZDB_DATUM_NONE)
            bzs_query_reply_datum(search->context, rows, NULL,
                                  &(blitzdb_datum){BLITZDB_DATUM_BYTES, .bytes = datum->bytes});
        else if (search->summarized != 0 && search->columns[i].kind == BLITZDB_COLUMN_HIGHLIGHT &&
                 datum->bytes.size > 0)
            put_marked(search, search->labels[i].field, bzs_slice_of_bytes(datum->bytes));
        else
            bzs_query_reply_datum(search->context, rows, search->labels[i].field, datum);
    }
    for (size_t i = hash_start; i < row->column_count; i += 2) {
        if (is_replaced(search, bzs_slice_of_bytes(row->columns[i].bytes)))
            continue;
        bzs_query_reply_datum(search->context, rows, NULL, &row->columns[i]);
        bzs_query_reply_datum(search->context, rows, NULL, &row->columns[i + 1]);
    }
}

/** Writes the value that the row is sorted by, with `#` before a number and `$` before a string. */
static void put_sort_key(struct search *search, const blitzdb_row *row) {
    const blitzdb_datum *datum = search->sort_by != NULL ? &row->columns[search->sort_column] : NULL;
    char buffer[BZS_EXPLAIN_DATUM_SIZE];
    if (datum == NULL || datum->kind == BLITZDB_DATUM_NONE) {
        bzs_reply_null(&search->rows);
        return;
    }
    const struct bzs_slice text = bzs_explain_datum(datum, false, buffer);
    struct bzs_reply key = {0};
    bzs_reply_raw(&key, datum->kind == BLITZDB_DATUM_BYTES ? "$" : "#", 1);
    bzs_reply_raw(&key, text.data, text.size);
    if (key.failed)
        search->rows.failed = true;
    else
        bzs_reply_bulk(&search->rows, key.data, key.size);
    bzs_reply_deinit(&key);
}

/** Begins a part of a row, which has a name only in RESP3. Returns `is_shown`. */
static bool begin_part(struct bzs_reply *rows, bool is_shown, const char *name) {
    if (is_shown && rows->protocol == 3)
        bzs_reply_text(rows, name);
    return is_shown;
}

static size_t count_parts(const struct search *search) {
    return 1 + (size_t)search->has_scores + (size_t)search->has_sort_keys + (size_t)!search->is_keys_only;
}

static int put_row(void *user, const blitzdb_row *row) {
    struct search *search = user;
    struct bzs_reply *rows = &search->rows;
    if (rows->protocol == 3)
        bzs_reply_map(rows, count_parts(search) + 1);
    begin_part(rows, true, "id");
    bzs_reply_bulk(rows, row->key.data, row->key.size);
    if (begin_part(rows, search->has_scores, "score"))
        bzs_reply_double(rows, row->columns[search->score_column].real);
    if (begin_part(rows, search->has_sort_keys, "sortkey"))
        put_sort_key(search, row);
    if (begin_part(rows, !search->is_keys_only, "extra_attributes"))
        put_content(search, row);
    if (begin_part(rows, rows->protocol == 3, "values"))
        bzs_reply_array(rows, 0);
    search->row_count++;
    return bzs_query_is_full(search->context, rows);
}

static bool execute(struct search *search) {
    struct bzs_query_context *context = search->context;
    context->query.total_out = &search->total;
    context->query.offset = search->offset;
    context->query.limit = search->limit;
    return bzs_query_execute(context, search->limit > 0 ? put_row : NULL, search);
}

static void search_index(struct bzs_query_context *context) {
    struct bzs_reply *reply = context->call->reply;
    struct search search = {.context = context, .rows.protocol = reply->protocol};
    if (read_arguments(&search) && choose_columns(&search) && execute(&search) &&
        bzs_query_fits(context, &search.rows)) {
        bzs_query_reply_head(reply, search.total,
                             search.row_count * (reply->protocol == 2 ? count_parts(&search) : 1));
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
         "?withscores=WITHSCORES ?withsortkeys=WITHSORTKEYS "
         "?*+filter=FILTER{field min:double max:double} "
         "?*+geofilter=GEOFILTER{field longitude:double latitude:double radius:double unit} "
         "?inkeys=INKEYS{count:integer *name} "
         "?infields=INFIELDS{count:integer *field} ?return=RETURN{count:integer *field} "
         "?summarize{summarize=SUMMARIZE ?fields=FIELDS{count:integer *field} ?fragments:integer=FRAGS "
         "?words:integer=LEN ?separator:string=SEPARATOR} "
         "?highlight{highlight=HIGHLIGHT ?fields=FIELDS{count:integer *field} ?tags=TAGS{open close}} "
         "?language:string=LANGUAGE ?scorer:string=SCORER "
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
