#include "commands/search/query_context.h"

#include "commands/data.h"
#include "commands/search/explain.h"
#include "session/dispatch/offload.h"
#include "session/dispatch/scope.h"
#include "session/proxy_session.h"
#include "session/rights.h"
#include "session/shared/shared.h"
#include "sharding/router.h"

/**
 * The limits for a query that runs inline in the event loop. A query that exceeds them restarts in the job
 * pool.
 */
enum {
    INLINE_KEYS = 2048,
    INLINE_MS = 2,
    INLINE_REPLY_BYTES = 1 << 20,
    INLINE_QUERY_BYTES = 4096,
    INLINE_ARGUMENTS = 256
};

/**
 * A query is not canceled during its first GRACE_MS, even if the server is stopping or the client has closed
 * its side of the connection.
 */
enum { GRACE_MS = 1000 };

/* ---- The index ---- */

bool bzs_query_has_all_keys(struct bzs_call *call) {
    if (!bzs_router_is_sharded(call->server->cluster))
        return true;
    bzs_reply_error(call->reply, "ERR '%s' is not supported with several groups: each has a part of the keys",
                    call->command->name);
    return false;
}

bool bzs_query_is_all_empty(blitzdb *db) {
    uint64_t keys = 0;
    for (unsigned i = 0; keys == 0 && i < blitzdb_keyspace_count(db); i++)
        if (blitzdb_keyspace(db, i, &db) != BLITZDB_OK || blitzdb_count(db, &keys, NULL) != BLITZDB_OK)
            return false;
    return keys == 0;
}

bool bzs_query_succeeded(struct bzs_call *call, blitzdb_status status, const blitzdb_error *error) {
    if (status == BLITZDB_NOT_FOUND)
        return bzs_refuse(call, "Unknown index name");
    if (status == BLITZDB_FORMAT_LIMIT)
        return bzs_refuse(call, "ERR this feature is available only after every member of the group has been "
                                "seen running 0.1.2 or later");
    /* A missing feature has its own error text. A replica refuses a write with only the text of the status.
     */
    const bool lacks_feature = status == BLITZDB_UNSUPPORTED && error != NULL &&
                               strcmp(error->text, blitzdb_status_text(status)) != 0;
    if (error == NULL || (status != BLITZDB_INVALID && status != BLITZDB_TOO_LARGE && !lacks_feature))
        return bzs_data_succeeded(call, status);
    bzs_reply_error(call->reply, "ERR %s",
                    error->text[0] != '\0' ? error->text : blitzdb_status_text(status));
    return false;
}

static void check_changeable(void *user, const blitzdb_index_info *info) {
    struct bzs_call **call = user;
    if (!bzs_query_may_declare(*call, info->index))
        *call = NULL;
}

bool bzs_query_may_declare(struct bzs_call *call, const blitzdb_index *index) {
    if (call->server->is_embedded && bzs_schema_note(index) == NULL)
        return bzs_refuse(call, "ERR the index belongs to the program that this server runs in");
    return !bzs_rights_refuse_index(call, index);
}

bool bzs_query_may_change(struct bzs_call *call, const char *name) {
    const blitzdb_status status = blitzdb_index_describe(call->db, name, check_changeable, &call);
    return call != NULL && (status == BLITZDB_NOT_FOUND || bzs_data_succeeded(call, status));
}

void bzs_query_run_alone(struct bzs_call *call,
                         blitzdb_status (*step)(struct bzs_call *call, const void *user), const void *user) {
    const uint64_t reply_start = bzs_reply_stream_end(call->reply);
    const blitzdb_status status =
        bzs_scope_run_alone(call, (call->command->flags & BZS_DENYOOM) != 0, step, user);
    if (status != BLITZDB_OK) {
        bzs_reply_truncate(call->reply, reply_start);
        bzs_reply_status(call, status);
    }
}

struct visit {
    struct bzs_query_context context;
    void (*work)(struct bzs_query_context *context);
};

static void visit_index(void *user, const blitzdb_index_info *info) {
    struct visit *visit = user;
    visit->context.info = info;
    visit->context.options.declaration = info->index;
    visit->context.query.declaration = info->index;
    /* A write uses the real name of the index. A read keeps the given name, which may be an alias. The
     * library resolves the alias again when the query starts, and the query restarts if the alias has
     * moved. */
    if ((visit->context.call->command->flags & BZS_WRITE) != 0)
        visit->context.query.index = info->index->name;
    if (!bzs_rights_refuse_index(visit->context.call, info->index))
        visit->work(&visit->context);
}

static void visit_named(struct visit *visit) {
    struct bzs_call *call = visit->context.call;
    const int protocol = call->reply->protocol;
    /* Valkey GLIDE speaks RESP3, but can read only the arrays that valkey-search sends in both protocols. */
    if ((call->command->flags & BZS_WRITE) == 0 && bzs_session_is_glide(call->session))
        call->reply->protocol = 2;
    const blitzdb_status status =
        blitzdb_index_describe(call->db, visit->context.query.index, visit_index, visit);
    call->reply->protocol = protocol;
    /* Redis words this error differently in the commands that take a query. The message contains both
     * wordings, because clients look for either. */
    if (status == BLITZDB_NOT_FOUND && call->command->is_long == bzs_query_is_long)
        bzs_refuse(call, "Unknown index name: no such index");
    else
        bzs_query_succeeded(call, status, NULL);
}

/**
 * Runs `work` once on the named index. Returns false, without a reply, if another index took the name before
 * the query could begin. The caller then retries.
 */
static bool try_to_run(struct bzs_call *call, size_t name_at,
                       void (*work)(struct bzs_query_context *context)) {
    struct visit visit = {{.call = call,
                           .at = name_at + 1,
                           .options = {sizeof(blitzdb_search_options),
                                       .dialect = (uint32_t)call->server->config->search_dialect,
                                       .flags = BLITZDB_SEARCH_SHORT_ERRORS},
                           .query = BLITZDB_QUERY_INIT},
                          work};
    struct bzs_query_context *context = &visit.context;
    context->reply_size_max = (size_t)call->server->config->search_reply_max;
    if ((call->command->flags & BZS_WRITE) == 0) {
        if (!bzs_query_has_all_keys(call))
            return true;
        context->is_inline = bzs_call_may_suspend(call);
        context->query.timeout_ms = (uint32_t)call->server->config->search_timeout_ms;
        context->query.max_memory_bytes = (uint64_t)call->server->config->search_memory_max;
        context->query.flags = call->server->config->search_is_exact ? BLITZDB_QUERY_EXACT : 0;
    }
    context->query.index = bzs_query_name(context, call->argv[name_at]);
    if (context->query.index != NULL)
        visit_named(&visit);
    blitzdb_search_destroy(context->parsed);
    bzs_arena_deinit(&context->arena);
    return !context->must_restart;
}

void bzs_query_run(struct bzs_call *call, size_t name_at, void (*work)(struct bzs_query_context *context)) {
    enum { TRIES_MAX = 100 };
    for (unsigned i = 0; i < TRIES_MAX; i++)
        if (try_to_run(call, name_at, work))
            return;
    bzs_refuse(call, "TRYAGAIN The index keeps being replaced");
}

/* ---- Arguments ---- */

bool bzs_query_accept(struct bzs_query_context *context, const char *words) {
    bool is_there =
        context->at < context->call->argc && bzs_slice_is_among(context->call->argv[context->at], words);
    if (is_there)
        context->option_at = context->at++;
    return is_there;
}

bool bzs_query_refuse(struct bzs_query_context *context, const char *why) {
    struct bzs_slice option = context->call->argv[context->option_at];
    bzs_reply_error(context->call->reply, "Bad arguments for %.*s: %s", bzs_shown_size(option), option.data,
                    why);
    return false;
}

const struct bzs_slice *bzs_query_read_several(struct bzs_query_context *context, uint64_t count) {
    if (count > context->call->argc - context->at) {
        bzs_query_refuse(context, "Expected an argument, but none provided");
        return NULL;
    }
    context->at += count;
    return context->call->argv + context->at - count;
}

bool bzs_query_read_text(struct bzs_query_context *context, struct bzs_slice *text_out) {
    const struct bzs_slice *text = bzs_query_read_several(context, 1);
    *text_out = text != NULL ? *text : bzs_slice_of("");
    return text != NULL;
}

bool bzs_query_read_number(struct bzs_query_context *context, uint64_t most, uint64_t *number_out) {
    struct bzs_slice text;
    int64_t number;
    if (!bzs_query_read_text(context, &text))
        return false;
    if (!bzs_parse_integer(text, &number))
        return bzs_query_refuse(context, "Could not convert argument to expected type");
    if (number < 0 || (uint64_t)number > most)
        return bzs_query_refuse(context, "Value is outside acceptable bounds");
    *number_out = (uint64_t)number;
    return true;
}

bool bzs_query_read_list(struct bzs_query_context *context, const struct bzs_slice **items_out,
                         size_t *count_out) {
    uint64_t count = 0;
    *items_out = bzs_query_read_number(context, BZS_QUERY_LIST_MAX, &count)
                     ? bzs_query_read_several(context, count)
                     : NULL;
    *count_out = count;
    return *items_out != NULL;
}

bool bzs_query_unsupported(struct bzs_query_context *context, struct bzs_slice what) {
    bzs_reply_error(context->call->reply, "ERR %.*s is not supported by this server", bzs_shown_size(what),
                    what.data);
    return false;
}

bool bzs_query_unknown(struct bzs_query_context *context, const char *unsupported_words) {
    struct bzs_slice word;
    if (!bzs_query_read_text(context, &word))
        return false;
    if (bzs_slice_is_among(word, unsupported_words))
        return bzs_query_unsupported(context, word);
    bzs_reply_error(context->call->reply, "Unknown argument `%.*s`", bzs_shown_size(word), word.data);
    return false;
}

/**
 * Parses LANGUAGE. An index stores words that were stemmed in its own language, so a query cannot choose
 * another language.
 */
static bool read_language(struct bzs_query_context *context) {
    const char *own = context->info->index->language;
    struct bzs_slice language;
    if (!bzs_query_read_text(context, &language))
        return false;
    return bzs_arg_is(language, own != NULL ? own : "english") ||
           bzs_query_unsupported(context, bzs_slice_of("A LANGUAGE other than that of the index"));
}

static bool read_scorer(struct bzs_query_context *context) {
    static const char *const names[] = {[BLITZDB_SCORER_BM25] = "bm25std bm25",
                                        [BLITZDB_SCORER_BM25_TANH] = "bm25std.tanh",
                                        [BLITZDB_SCORER_BM25_NORM] = "bm25std.norm",
                                        [BLITZDB_SCORER_TFIDF] = "tfidf",
                                        [BLITZDB_SCORER_TFIDF_DOCNORM] = "tfidf.docnorm",
                                        [BLITZDB_SCORER_DISMAX] = "dismax",
                                        [BLITZDB_SCORER_CONSTANT] = "docscore"};
    struct bzs_slice name;
    if (!bzs_query_read_text(context, &name))
        return false;
    for (uint32_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        context->query.scorer = i;
        if (bzs_slice_is_among(name, names[i]))
            return true;
    }
    if (bzs_arg_is(name, "hamming"))
        return bzs_query_unsupported(context, name);
    bzs_reply_error(context->call->reply, "No such scorer %.*s", bzs_shown_size(name), name.data);
    return false;
}

static bool read_parameters(struct bzs_query_context *context) {
    const struct bzs_slice *words;
    size_t count;
    if (!bzs_query_read_list(context, &words, &count))
        return false;
    if (count % 2 != 0)
        return bzs_query_refuse(context, "Expected names and values in pairs");
    blitzdb_search_parameter *parameters = bzs_query_alloc(context, count / 2, sizeof(*parameters));
    for (size_t i = 0; parameters != NULL && i < count; i += 2)
        parameters[i / 2] =
            (blitzdb_search_parameter){bzs_bytes_of_slice(words[i]), bzs_bytes_of_slice(words[i + 1])};
    context->options.parameters = parameters;
    context->options.parameter_count = count / 2;
    return parameters != NULL;
}

bool bzs_query_read_option(struct bzs_query_context *context) {
    uint64_t number = 0;
    if (bzs_query_accept(context, "params"))
        return read_parameters(context);
    if (bzs_query_accept(context, "dialect")) {
        if (!bzs_query_accept(context, "1 2 3 4"))
            return bzs_query_refuse(context, "Expected 1, 2, 3 or 4");
        context->has_dialect = true;
        context->options.dialect = (uint32_t)(context->call->argv[context->option_at].data[0] - '0');
    } else if (bzs_query_accept(context, "timeout")) {
        if (!bzs_query_read_number(context, UINT32_MAX, &number))
            return false;
        if (number != 0 && (context->query.timeout_ms == 0 || number < context->query.timeout_ms))
            context->query.timeout_ms = (uint32_t)number;
    } else if (bzs_query_accept(context, "nostopwords")) {
        context->options.flags |= BLITZDB_SEARCH_KEEP_STOP_WORDS;
    } else if (bzs_query_accept(context, "language")) {
        return read_language(context);
    } else if (bzs_query_accept(context, "scorer")) {
        return read_scorer(context);
    } else if (bzs_query_accept(context, "verbatim")) {
        context->options.flags |= BLITZDB_SEARCH_VERBATIM;
    } else if (bzs_query_accept(context, "format")) {
        return bzs_query_accept(context, "string") || bzs_query_unknown(context, "expand");
    } else if (!bzs_query_accept(context, "withcount withoutcount")) {
        return bzs_query_unknown(context,
                                 "withscores addscores explainscore withpayloads payload withsortkeys "
                                 "highlight summarize slop inorder expander inkeys apply filter "
                                 "bm25std_tanh_factor");
    }
    return true;
}

static void *allocated(struct bzs_query_context *context, void *memory) {
    if (memory == NULL)
        bzs_reply_status(context->call, BLITZDB_NO_MEMORY);
    return memory;
}

void *bzs_query_alloc(struct bzs_query_context *context, size_t count, size_t item_size) {
    return allocated(context, bzs_arena_alloc(&context->arena, count, item_size));
}

const char *bzs_query_name(struct bzs_query_context *context, struct bzs_slice name) {
    if (name.size <= BZS_QUERY_NAME_MAX && memchr(name.data, '\0', name.size) == NULL)
        return allocated(context, bzs_arena_copy(&context->arena, name));
    bzs_refuse(context->call, "ERR The name of an index or a field is too long, or has a zero byte");
    return NULL;
}

/* ---- The query ---- */

static bool refuse_query(struct bzs_call *call, const blitzdb_error *error) {
    if (error->status == BLITZDB_INVALID)
        bzs_refuse(call, error->text);
    else if (error->status == BLITZDB_UNSUPPORTED)
        bzs_reply_error(call->reply, "ERR %s by this server", error->text);
    else
        bzs_query_succeeded(call, error->status, error);
    return false;
}

bool bzs_query_parse(struct bzs_query_context *context) {
    struct bzs_call *call = context->call;
    blitzdb_error error;
    /* Dialect 1 has no parameters, but clients of valkey-search send parameters without DIALECT. Such a query
     * is parsed as dialect 2. */
    if (!context->has_dialect && context->options.dialect == 1 && context->options.parameter_count > 0 &&
        memchr(call->argv[2].data, '$', call->argv[2].size) != NULL)
        context->options.dialect = 2;
    if (blitzdb_search_parse(call->db, NULL, call->argv[2].data, call->argv[2].size, &context->options,
                             &context->parsed, &error) != BLITZDB_OK)
        return refuse_query(call, &error);
    const blitzdb_search *query = context->parsed;
    context->query.filter = query->filter;
    context->query.near = query->near;
    context->query.near_field = query->near_field;
    context->query.nearest = query->nearest;
    context->query.breadth = query->breadth;
    return true;
}

const blitzdb_field *bzs_query_field(const struct bzs_query_context *context, struct bzs_slice name) {
    const blitzdb_index *index = context->info->index;
    const blitzdb_field *field = bzs_schema_field(index, name);
    for (size_t i = 0; field == NULL && i < index->field_count; i++)
        if (index->fields[i].source != NULL && bzs_slice_equals(name, bzs_slice_of(index->fields[i].source)))
            field = &index->fields[i];
    return field;
}

bool bzs_query_column(struct bzs_query_context *context, struct bzs_slice name, blitzdb_column *column_out) {
    const blitzdb_search *query = context->parsed;
    const blitzdb_field *field = bzs_query_field(context, name);
    if (query->distance_name != NULL && bzs_slice_equals(name, bzs_slice_of(query->distance_name)))
        *column_out = (blitzdb_column){.field = query->near_field, .kind = BLITZDB_COLUMN_DISTANCE};
    else
        *column_out = (blitzdb_column){.field = field != NULL ? field->name : bzs_query_name(context, name)};
    return column_out->field != NULL;
}

bool bzs_query_is_long(const struct bzs_call *call) {
    return call->argc > INLINE_ARGUMENTS || (call->argc > 2 && call->argv[2].size > INLINE_QUERY_BYTES);
}

static bool restart_offloaded(struct bzs_query_context *context) {
    if (!bzs_offload(context->call))
        bzs_reply_status(context->call, BLITZDB_NO_MEMORY);
    return false;
}

/**
 * The state of the cancel callback of a query that is not inline. The timeout includes the wait for a pool
 * thread.
 */
struct cancellation {
    const struct bzs_server *server;
    const struct bzs_background *background; /**< NULL in a transaction or a script */
    int64_t since_ms, timeout_ms;
    const char *error;
};

static int should_cancel(void *user) {
    struct cancellation *self = user;
    const struct bzs_background *background = self->background;
    int64_t age_ms = bzs_clock_ms(CLOCK_MONOTONIC) - self->since_ms;
    if (self->timeout_ms != 0 && age_ms > self->timeout_ms)
        self->error = "Timeout limit was reached";
    else if (self->server->stopping && age_ms > GRACE_MS)
        self->error = "ERR The query was canceled: the server is shutting down";
    else if (background != NULL &&
             (background->session == NULL || (background->has_input_ended && age_ms > GRACE_MS)))
        self->error = "ERR The query was canceled: the client has closed its side of the connection";
    return self->error != NULL;
}

bool bzs_query_execute(struct bzs_query_context *context, blitzdb_row_fn fn, void *user) {
    blitzdb_error error = {0};
    blitzdb_query query = context->query;
    const struct bzs_background *background = context->call->session->background;
    struct cancellation cancellation = {context->call->server, background, .timeout_ms = query.timeout_ms};
    query.error = &error;
    if (context->is_inline) {
        query.effort = INLINE_KEYS;
        query.timeout_ms = context->call->session->worker->has_fixed_time ? 0 : INLINE_MS;
    } else {
        cancellation.since_ms = background != NULL ? background->since_ms : bzs_clock_ms(CLOCK_MONOTONIC);
        query.timeout_ms = 0;
        query.cancel = should_cancel;
        query.cancel_user = &cancellation;
    }
    blitzdb_status status =
        context->pipeline != NULL
            ? blitzdb_pipeline_execute(context->call->db, &query, context->pipeline, fn, user)
            : blitzdb_query_execute(context->call->db, &query, fn, user);
    context->must_restart = status == BLITZDB_CONDITION_FAILED;
    if (context->must_restart)
        return false;
    if (context->pipeline != NULL && (status == BLITZDB_INVALID || status == BLITZDB_UNSUPPORTED))
        return refuse_query(context->call, &error);
    if (context->is_inline && (status == BLITZDB_TOO_LARGE || status == BLITZDB_CANCELED))
        return restart_offloaded(context);
    if (cancellation.error != NULL)
        return bzs_refuse(context->call, cancellation.error);
    /* The library's message names the option `max_memory_bytes`, but clients know that limit as the setting
     * `search-memory-limit`. */
    if (status == BLITZDB_TOO_LARGE && strstr(error.text, "max_memory_bytes") != NULL)
        return bzs_refuse(
            context->call,
            "ERR The query needs more than search-memory-limit: ask for fewer rows, groups or fields");
    /* Some keys may have moved to another shard while the query ran. */
    return bzs_query_succeeded(context->call, status, &error) && bzs_query_has_all_keys(context->call);
}

bool bzs_query_is_full(const struct bzs_query_context *context, const struct bzs_reply *gathered) {
    return gathered->failed || gathered->size > context->reply_size_max ||
           (context->is_inline && gathered->size > INLINE_REPLY_BYTES);
}

bool bzs_query_fits(struct bzs_query_context *context, struct bzs_reply *gathered) {
    if (!bzs_query_is_full(context, gathered))
        return true;
    if (gathered->failed)
        bzs_reply_status(context->call, BLITZDB_NO_MEMORY);
    else if (gathered->size > context->reply_size_max)
        bzs_refuse(context->call,
                   "ERR The reply is larger than search-reply-limit: ask for fewer rows or fields");
    else
        restart_offloaded(context);
    bzs_reply_deinit(gathered);
    return false;
}

void bzs_query_reply_datum(struct bzs_query_context *context, struct bzs_reply *reply,
                           const blitzdb_field *field, const blitzdb_datum *datum) {
    char buffer[BZS_EXPLAIN_DATUM_SIZE];
    if (datum->kind == BLITZDB_DATUM_NONE || bzs_query_is_full(context, reply)) {
        bzs_reply_null(reply);
        return;
    }
    bool is_point = field != NULL && field->kind == BLITZDB_FIELD_POINT &&
                    context->info->index->type == BLITZDB_TYPE_STRING;
    struct bzs_slice text = bzs_explain_datum(datum, is_point, buffer);
    bzs_reply_bulk(reply, text.data, text.size);
}

void bzs_query_reply_head(struct bzs_reply *reply, uint64_t total, size_t count) {
    if (reply->protocol == 2) {
        bzs_reply_array(reply, 1 + count);
        bzs_reply_integer(reply, (int64_t)total);
        return;
    }
    bzs_reply_map(reply, 5);
    bzs_reply_text(reply, "attributes");
    bzs_reply_array(reply, 0);
    bzs_reply_text(reply, "warning");
    bzs_reply_array(reply, 0);
    bzs_reply_text(reply, "total_results");
    bzs_reply_integer(reply, (int64_t)total);
    bzs_reply_text(reply, "format");
    bzs_reply_text(reply, "STRING");
    bzs_reply_text(reply, "results");
    bzs_reply_array(reply, count);
}
