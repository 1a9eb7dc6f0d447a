/* FT.AGGREGATE: executes the query that its steps describe, and collects the rows. */
#include "commands/search/aggregate_steps.h"
#include "commands/search/cursor.h"

struct gathering {
    struct bzs_steps steps;
    struct bzs_properties *shown;
    struct bzs_reply out;
};

static void put_value(struct gathering *self, const blitzdb_column *column, const blitzdb_datum *datum) {
    static const char *const of_no_numbers[] = {[BLITZDB_COLUMN_SUM] = "0",
                                                [BLITZDB_COLUMN_MIN] = "inf",
                                                [BLITZDB_COLUMN_MAX] = "-inf",
                                                [BLITZDB_COLUMN_AVG] = "nan"};
    struct bzs_query_context *context = self->steps.context;
    bool is_stored = column->kind == BLITZDB_COLUMN_FIELD || column->kind == BLITZDB_COLUMN_GROUP;
    const blitzdb_field *field =
        is_stored ? bzs_schema_field(context->info->index, bzs_slice_of(column->field)) : NULL;
    if (datum->kind == BLITZDB_DATUM_NONE && of_no_numbers[column->kind] != NULL)
        bzs_reply_text(&self->out, of_no_numbers[column->kind]);
    else
        bzs_query_reply_datum(context, &self->out, field, datum);
}

/**
 * Writes the properties of a row and returns their number. The row of a key omits missing properties, but the
 * row of a group has all of them.
 */
static size_t put_properties(struct gathering *self, const blitzdb_row *row, bool only_counts) {
    size_t count = 0, at = 0;
    for (size_t i = 0; i < self->shown->count; i++) {
        const struct bzs_property *property = &self->shown->all[i];
        const blitzdb_datum *datum = property->is_key ? NULL : &row->columns[at++];
        bool is_there = datum == NULL || datum->kind != BLITZDB_DATUM_NONE || self->steps.groups;
        count += is_there;
        if (only_counts || !is_there)
            continue;
        bzs_reply_bulk(&self->out, property->name.data, property->name.size);
        if (datum == NULL)
            bzs_reply_bulk(&self->out, row->key.data, row->key.size);
        else
            put_value(self, &property->column, datum);
    }
    return count;
}

/** Writes the other fields of the hash, which LOAD * adds, and returns their number. */
static size_t put_others(struct gathering *self, const blitzdb_row *row, bool only_counts) {
    size_t count = 0;
    for (size_t at = self->steps.context->query.column_count; at < row->column_count; at += 2) {
        if (bzs_properties_find(self->shown, bzs_slice_of_bytes(row->columns[at].bytes)) != NULL)
            continue;
        count++;
        for (size_t i = at; !only_counts && i < at + 2; i++)
            bzs_query_reply_datum(self->steps.context, &self->out, NULL, &row->columns[i]);
    }
    return count;
}

static int put_row(void *user, const blitzdb_row *row) {
    struct gathering *self = user;
    bzs_reply_map(&self->out, put_properties(self, row, true) + put_others(self, row, true));
    put_properties(self, row, false);
    put_others(self, row, false);
    self->steps.rows.rows_left++;
    return bzs_query_is_full(self->steps.context, &self->out);
}

static void aggregate(struct bzs_query_context *context) {
    struct gathering self = {.steps.context = context};
    struct bzs_cursor *rows = &self.steps.rows;
    self.shown = bzs_steps_read(&self.steps);
    if (self.shown == NULL)
        return;
    bzs_reply_init(&self.out);
    context->query.total_out = &rows->total;
    bool wants_rows = !self.steps.limits || context->query.limit > 0;
    if (bzs_query_execute(context, wants_rows ? put_row : NULL, &self) &&
        bzs_query_fits(context, &self.out)) {
        rows->rest = (struct bzs_slice){self.out.data, self.out.size};
        if (self.steps.has_cursor)
            bzs_cursor_open(context, rows);
        else
            bzs_cursor_reply_rows(context->call->reply, rows, rows->rows_left);
    }
    context->query.total_out = NULL;
    bzs_reply_deinit(&self.out);
}

static void run_aggregate(struct bzs_call *call) {
    bzs_query_run(call, 1, aggregate);
}

const struct bzs_command bzs_commands_aggregate[] = {
    {.name = "ft.aggregate",
     .handler = run_aggregate,
     .is_long = bzs_query_is_long,
     .arity = -3,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.1.0",
     .summary = "Groups, aggregates and sorts the keys that match a query.",
     .complexity = "O(N) for N keys looked at, and O(M log M) to sort M rows",
     .arguments = "index query ?verbatim=VERBATIM ?load=LOAD{count ?*field} "
                  "?groupby=GROUPBY{count:integer ?*property ?*+reduce=REDUCE{function count:integer "
                  "?property ?name:string=AS}} ?sortby=SORTBY{count:integer *by{property ?order(asc=ASC "
                  "desc=DESC)} ?rows:integer=MAX} ?limit=LIMIT{offset:integer rows:integer} "
                  "?cursor{withcursor=WITHCURSOR ?rows:integer=COUNT ?milliseconds:integer=MAXIDLE} "
                  "?params=PARAMS{count:integer *param{name value}} ?timeout:integer=TIMEOUT "
                  "?dialect:integer=DIALECT"},
    {.name = NULL},
};
