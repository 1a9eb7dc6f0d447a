/* The state of one FT.AGGREGATE, which executes its steps as a pipeline and collects the rows. */
#include "commands/search/aggregate_steps.h"
#include "commands/search/cursor.h"

struct gathering {
    struct bzs_steps steps;
    struct bzs_reply out;
};

/**
 * If the property `name` is the result of a numeric reducer, returns the text that Redis gives for a group
 * without numbers, such as "nan" for AVG. Otherwise it returns NULL.
 */
static const char *text_of_no_numbers(const blitzdb_pipeline *pipeline, struct bzs_slice name) {
    static const char *const texts[BLITZDB_REDUCE_FIRST_VALUE + 1] = {
        [BLITZDB_REDUCE_SUM] = "0",   [BLITZDB_REDUCE_MIN] = "inf",      [BLITZDB_REDUCE_MAX] = "-inf",
        [BLITZDB_REDUCE_AVG] = "nan", [BLITZDB_REDUCE_QUANTILE] = "nan", [BLITZDB_REDUCE_STDDEV] = "nan"};
    for (const blitzdb_step *step = pipeline->steps + pipeline->step_count; step != pipeline->steps;) {
        step--;
        if (step->kind == BLITZDB_STEP_APPLY && bzs_slice_equals(name, bzs_slice_of(step->name)))
            break;
        if (step->kind != BLITZDB_STEP_GROUP)
            continue;
        for (size_t i = 0; i < step->term_count; i++)
            if (step->terms[i].name != NULL && bzs_slice_equals(name, bzs_slice_of(step->terms[i].name)))
                return texts[step->terms[i].reducer];
        break;
    }
    return NULL;
}

static void put_property(struct gathering *self, struct bzs_slice name, const blitzdb_datum *value) {
    const char *text =
        value->kind == BLITZDB_DATUM_NONE ? text_of_no_numbers(&self->steps.pipeline, name) : NULL;
    bzs_reply_bulk(&self->out, name.data, name.size);
    if (text != NULL) {
        bzs_reply_text(&self->out, text);
    } else if (value->kind == BLITZDB_DATUM_LIST) {
        const blitzdb_datum *items = value->bytes.data;
        bzs_reply_array(&self->out, (size_t)value->integer);
        for (int64_t i = 0; i < value->integer; i++)
            bzs_query_reply_datum(self->steps.context, &self->out, NULL, &items[i]);
    } else {
        bzs_query_reply_datum(self->steps.context, &self->out, NULL, value);
    }
}

static int put_row(void *user, const blitzdb_row *row) {
    struct gathering *self = user;
    bzs_reply_map(&self->out, row->column_count / 2);
    for (size_t i = 0; i < row->column_count; i += 2)
        put_property(self, bzs_slice_of_bytes(row->columns[i].bytes), &row->columns[i + 1]);
    self->steps.rows.rows_left++;
    return bzs_query_is_full(self->steps.context, &self->out);
}

static void aggregate(struct bzs_query_context *context) {
    struct gathering self = {.steps.context = context};
    struct bzs_cursor *rows = &self.steps.rows;
    if (!bzs_steps_read(&self.steps))
        return;
    bzs_reply_init(&self.out);
    context->query.total_out = &rows->total;
    context->pipeline = &self.steps.pipeline;
    if (bzs_query_execute(context, put_row, &self) && bzs_query_fits(context, &self.out)) {
        rows->rest = (struct bzs_slice){self.out.data, self.out.size};
        if (self.steps.has_cursor)
            bzs_cursor_open(context, rows);
        else
            bzs_cursor_reply_rows(context->call->reply, rows, rows->rows_left);
    }
    context->query.total_out = NULL;
    context->pipeline = NULL;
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
     .summary = "Computes, filters, groups and sorts rows of the keys that match a query.",
     .complexity = "O(N) for N keys looked at, and O(M log M) to sort M rows",
     .arguments = "index query ?verbatim=VERBATIM ?load=LOAD{count ?*field} "
                  "?*+apply=APPLY{expression ?name:string=AS} ?*+filter:string=FILTER "
                  "?*+groupby=GROUPBY{count:integer ?*property ?*+reduce=REDUCE{function count:integer "
                  "?*argument ?name:string=AS}} ?sortby=SORTBY{count:integer *by{property ?order(asc=ASC "
                  "desc=DESC)} ?rows:integer=MAX} ?limit=LIMIT{offset:integer rows:integer} "
                  "?cursor{withcursor=WITHCURSOR ?rows:integer=COUNT ?milliseconds:integer=MAXIDLE} "
                  "?params=PARAMS{count:integer *param{name value}} ?timeout:integer=TIMEOUT "
                  "?scorer:string=SCORER ?addscores=ADDSCORES ?dialect:integer=DIALECT"},
    {.name = NULL},
};
