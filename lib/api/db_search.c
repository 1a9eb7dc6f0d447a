/** The calls of search.h. They find the index, parse the text and execute the query. */
#include "base/error.h"
#include "base/struct_size.h"
#include "index/declaration.h"
#include "query/db_query.h"
#include "query_text/query_arena.h"
#include "query_text/query_parser.h"
#include "write/core.h"

/* -- The options ------------------------------------------------------------------------------------- */

static bool are_valid(blitzdb_bytes bytes) {
    return bzd_check_bytes(bytes.data, bytes.size) == BLITZDB_OK;
}

static bool is_valid_condition(const blitzdb_search_condition *condition) {
    bool is_valid = (condition->word_count == 2 || condition->word_count == 4) && are_valid(condition->field);
    for (size_t i = 0; is_valid && i < condition->word_count; i++)
        is_valid = are_valid(condition->words[i]);
    return is_valid;
}

static bool has_valid_lists(const blitzdb_search_options *options) {
    bool is_valid = bzd_size_is_valid(options->parameters, options->parameter_count) &&
                    bzd_size_is_valid(options->text_fields, options->text_field_count) &&
                    bzd_size_is_valid(options->conditions, options->condition_count);
    for (size_t i = 0; is_valid && i < options->parameter_count; i++)
        is_valid = are_valid(options->parameters[i].name) && are_valid(options->parameters[i].value);
    for (size_t i = 0; is_valid && i < options->text_field_count; i++)
        is_valid = options->text_fields[i] != NULL;
    for (size_t i = 0; is_valid && i < options->condition_count; i++)
        is_valid = is_valid_condition(&options->conditions[i]);
    return is_valid;
}

/** Copies the options, fills in the defaults and checks them. */
static blitzdb_status read_options(const blitzdb_search_options *given, blitzdb_search_options *options,
                                   blitzdb_error *error) {
    if (!bzd_struct_copy(options, given, sizeof *options))
        return bzd_error_struct_size(error, "options of the query", given->struct_size, sizeof *options);
    if (options->error_offset_out != NULL)
        *options->error_offset_out = 0;
    if (options->dialect == 0)
        options->dialect = 2;
    if (options->dialect > 4 || options->flags > (BLITZDB_SEARCH_KEEP_STOP_WORDS |
                                                  BLITZDB_SEARCH_SHORT_ERRORS | BLITZDB_SEARCH_VERBATIM))
        return bzd_error_set(error, BLITZDB_INVALID, 0,
                             "a query needs a dialect from 1 to 4, and known flags");
    if (!has_valid_lists(options))
        return bzd_error_set(error, BLITZDB_INVALID, 0,
                             "a parameter, text field or condition of the query is NULL or too large, or a "
                             "condition has neither 2 nor 4 words");
    return BLITZDB_OK;
}

/* -- Parsing ----------------------------------------------------------------------------------------- */

struct parse_call {
    struct bzd_query_source source;
    blitzdb_search **search_out;
    blitzdb_status status;
};

static void parse_for_index(void *user, const blitzdb_index_info *info) {
    struct parse_call *call = user;
    call->status = bzd_query_parse(&call->source, info->index, call->search_out);
}

static blitzdb_status parse_by_name(blitzdb *db, const char *name, struct parse_call *call) {
    if (name == NULL)
        return bzd_error_set(call->source.error, BLITZDB_INVALID, 0, "a query needs the name of an index");
    blitzdb_status status = blitzdb_index_describe(db, name, parse_for_index, call);
    if (status == BLITZDB_NOT_FOUND)
        return bzd_error_set(call->source.error, status, 0, "there is no index '%.64s' in this keyspace",
                             name);
    return status == BLITZDB_OK ? call->status : status;
}

static blitzdb_status parse_by_declaration(const blitzdb_index *given, const struct parse_call *call) {
    blitzdb_index index = {0};
    if (!bzd_struct_copy(&index, given, sizeof index))
        return bzd_error_struct_size(call->source.error, "blitzdb_index", given->struct_size, sizeof index);
    blitzdb_status status = bzd_declaration_check(&index, call->source.error);
    return status == BLITZDB_OK ? bzd_query_parse(&call->source, &index, call->search_out) : status;
}

blitzdb_status blitzdb_search_parse(blitzdb *db, const char *index, const char *text, size_t text_size,
                                    const blitzdb_search_options *given, blitzdb_search **search_out,
                                    blitzdb_error *error) {
    blitzdb_search_options options = {0};
    bzd_error_clear(error);
    blitzdb_status status =
        search_out != NULL && bzd_size_is_valid(text, text_size) ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = read_options(given, &options, error);
    if (status != BLITZDB_OK)
        return bzd_error_complete(error, status);
    struct parse_call call = {{&db->core->env, {text, text_size}, &options, error}, search_out, BLITZDB_OK};
    status = options.declaration != NULL ? parse_by_declaration(options.declaration, &call)
                                         : parse_by_name(db, index, &call);
    return bzd_error_complete(error, status);
}

/* -- Running ----------------------------------------------------------------------------------------- */

/**
 * Turns each column whose field is the name that the query text gives to the vector distance into a DISTANCE
 * column.
 */
static blitzdb_status resolve_distance(blitzdb_query *query, blitzdb_search *search) {
    if (search->distance_name == NULL || query->columns == NULL)
        return BLITZDB_OK;
    blitzdb_column *columns = bzd_query_alloc(search, query->column_count * sizeof *columns);
    if (columns == NULL)
        return BLITZDB_NO_MEMORY;
    for (size_t i = 0; i < query->column_count; i++) {
        const blitzdb_column *given = &query->columns[i];
        columns[i] = *given;
        if (given->kind == BLITZDB_COLUMN_FIELD && given->field != NULL &&
            strcmp(given->field, search->distance_name) == 0)
            columns[i] = (blitzdb_column){search->near_field, BLITZDB_COLUMN_DISTANCE, given->order};
    }
    query->columns = columns;
    return BLITZDB_OK;
}

static blitzdb_status run_parsed(blitzdb *db, const blitzdb_query *given, blitzdb_search *search,
                                 blitzdb_row_fn fn, void *user) {
    blitzdb_query query = *given;
    blitzdb_filter parts[2];
    const blitzdb_filter both = {.test = BLITZDB_TEST_AND, .parts = parts, .part_count = 2};
    if (given->filter != NULL && search->filter != NULL) {
        parts[0] = *given->filter;
        parts[1] = *search->filter;
        query.filter = &both;
    } else if (search->filter != NULL) {
        query.filter = search->filter;
    }
    if (search->near_field != NULL) {
        query.near = search->near;
        query.near_field = search->near_field;
        query.nearest = search->nearest;
    }
    if (search->breadth > query.breadth)
        query.breadth = search->breadth;
    blitzdb_status status = resolve_distance(&query, search);
    return status == BLITZDB_OK ? blitzdb_query_execute(db, &query, fn, user)
                                : bzd_error_complete(query.error, status);
}

blitzdb_status blitzdb_search_run(blitzdb *db, const blitzdb_query *given, const char *text, size_t text_size,
                                  const blitzdb_search_options *options, blitzdb_row_fn fn, void *user) {
    blitzdb_search *search = NULL;
    blitzdb_query query;
    blitzdb_status status = given != NULL ? bzd_query_copy(given, &query) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = blitzdb_search_parse(db, query.index, text, text_size, options, &search, query.error);
    if (status != BLITZDB_OK)
        return status;
    query.flags |= BLITZDB_QUERY_RANKED;
    status = run_parsed(db, &query, search, fn, user);
    blitzdb_search_destroy(search);
    return status;
}
