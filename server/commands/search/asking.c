#include "commands/search/asking.h"

#include "commands/data.h"
#include "commands/search/explain.h"
#include "session/dispatch/offload.h"
#include "session/proxy_session.h"
#include "session/rights.h"
#include "session/shared/shared.h"
#include "sharding/router.h"

/** What a question may cost in the loop. One that needs more begins again in a side thread. */
enum {
    TRIAL_KEYS = 2048,
    TRIAL_MS = 2,
    TRIAL_REPLY_BYTES = 1 << 20,
    TRIAL_QUERY_BYTES = 4096,
    TRIAL_ARGUMENTS = 256
};

/** So long a question may take although the server stops, or its client has closed its side. */
enum { GRACE_MS = 1000 };

/* ---- The index ---- */

bool bzs_asking_has_all_keys(struct bzs_call *call) {
    if (!bzs_router_is_sharded(call->server->cluster))
        return true;
    bzs_reply_error(call->reply, "ERR '%s' is not supported with several groups: each has a part of the keys",
                    call->command->name);
    return false;
}

bool bzs_asking_succeeded(struct bzs_call *call, blitzdb_status status, const blitzdb_error *error) {
    if (status == BLITZDB_NOT_FOUND)
        return bzs_refuse(call, "Unknown index name");
    if (error == NULL || (status != BLITZDB_INVALID && status != BLITZDB_TOO_LARGE))
        return bzs_data_succeeded(call, status);
    bzs_reply_error(call->reply, "ERR %s",
                    error->text[0] != '\0' ? error->text : blitzdb_status_text(status));
    return false;
}

struct visit {
    struct bzs_asking asking;
    void (*work)(struct bzs_asking *asking);
};

static void visit_index(void *user, const blitzdb_index_info *info) {
    struct visit *visit = user;
    visit->asking.info = info;
    visit->asking.options.declaration = info->index;
    if (!bzs_rights_refuse_index(visit->asking.call, info->index))
        visit->work(&visit->asking);
}

void bzs_asking_run(struct bzs_call *call, size_t name_at, void (*work)(struct bzs_asking *asking)) {
    struct visit visit = {
        {.call = call,
         .at = name_at + 1,
         .options = {sizeof(blitzdb_search_options), .dialect = 1, .flags = BLITZDB_SEARCH_SHORT_ERRORS},
         .question = BLITZDB_QUERY_INIT},
        work};
    struct bzs_asking *asking = &visit.asking;
    asking->reply_size_max = (size_t)call->server->config->search_reply_max;
    if ((call->command->flags & BZS_WRITE) == 0) {
        if (!bzs_asking_has_all_keys(call))
            return;
        asking->is_trial = bzs_call_may_suspend(call);
        asking->question.timeout_ms = (uint32_t)call->server->config->search_timeout_ms;
        asking->question.max_memory_bytes = (uint64_t)call->server->config->search_memory_max;
    }
    asking->question.index = bzs_asking_name(asking, call->argv[name_at]);
    if (asking->question.index != NULL)
        bzs_asking_succeeded(
            call, blitzdb_index_describe(call->db, asking->question.index, visit_index, &visit), NULL);
    blitzdb_search_destroy(asking->query);
    bzs_pile_deinit(&asking->pile);
}

/* ---- Arguments ---- */

bool bzs_asking_accept(struct bzs_asking *asking, const char *words) {
    bool is_there =
        asking->at < asking->call->argc && bzs_slice_is_among(asking->call->argv[asking->at], words);
    if (is_there)
        asking->option_at = asking->at++;
    return is_there;
}

bool bzs_asking_refuse(struct bzs_asking *asking, const char *why) {
    struct bzs_slice option = asking->call->argv[asking->option_at];
    bzs_reply_error(asking->call->reply, "Bad arguments for %.*s: %s", bzs_shown_size(option), option.data,
                    why);
    return false;
}

const struct bzs_slice *bzs_asking_several(struct bzs_asking *asking, uint64_t count) {
    if (count > asking->call->argc - asking->at) {
        bzs_asking_refuse(asking, "Expected an argument, but none provided");
        return NULL;
    }
    asking->at += count;
    return asking->call->argv + asking->at - count;
}

bool bzs_asking_text(struct bzs_asking *asking, struct bzs_slice *text_out) {
    const struct bzs_slice *text = bzs_asking_several(asking, 1);
    *text_out = text != NULL ? *text : bzs_slice_of("");
    return text != NULL;
}

bool bzs_asking_number(struct bzs_asking *asking, uint64_t most, uint64_t *number_out) {
    struct bzs_slice text;
    int64_t number;
    if (!bzs_asking_text(asking, &text))
        return false;
    if (!bzs_parse_integer(text, &number))
        return bzs_asking_refuse(asking, "Could not convert argument to expected type");
    if (number < 0 || (uint64_t)number > most)
        return bzs_asking_refuse(asking, "Value is outside acceptable bounds");
    *number_out = (uint64_t)number;
    return true;
}

bool bzs_asking_list(struct bzs_asking *asking, const struct bzs_slice **items_out, size_t *count_out) {
    uint64_t count = 0;
    *items_out =
        bzs_asking_number(asking, BZS_ASKING_LIST_MAX, &count) ? bzs_asking_several(asking, count) : NULL;
    *count_out = count;
    return *items_out != NULL;
}

bool bzs_asking_lacks(struct bzs_asking *asking, struct bzs_slice what) {
    bzs_reply_error(asking->call->reply, "ERR %.*s is not supported by this server", bzs_shown_size(what),
                    what.data);
    return false;
}

bool bzs_asking_unknown(struct bzs_asking *asking, const char *lacking) {
    struct bzs_slice word;
    if (!bzs_asking_text(asking, &word))
        return false;
    if (bzs_slice_is_among(word, lacking))
        return bzs_asking_lacks(asking, word);
    bzs_reply_error(asking->call->reply, "Unknown argument `%.*s`", bzs_shown_size(word), word.data);
    return false;
}

bool bzs_asking_language(struct bzs_asking *asking) {
    return bzs_asking_accept(asking, "english") ||
           bzs_asking_lacks(asking, bzs_slice_of("Stemming by LANGUAGE"));
}

static bool read_parameters(struct bzs_asking *asking) {
    const struct bzs_slice *words;
    size_t count;
    if (!bzs_asking_list(asking, &words, &count))
        return false;
    if (count % 2 != 0)
        return bzs_asking_refuse(asking, "Expected names and values in pairs");
    blitzdb_search_parameter *parameters = bzs_asking_take(asking, count / 2, sizeof(*parameters));
    for (size_t i = 0; parameters != NULL && i < count; i += 2)
        parameters[i / 2] =
            (blitzdb_search_parameter){bzs_bytes_of_slice(words[i]), bzs_bytes_of_slice(words[i + 1])};
    asking->options.parameters = parameters;
    asking->options.parameter_count = count / 2;
    return parameters != NULL;
}

bool bzs_asking_option(struct bzs_asking *asking) {
    uint64_t number = 0;
    if (bzs_asking_accept(asking, "params"))
        return read_parameters(asking);
    if (bzs_asking_accept(asking, "dialect")) {
        if (!bzs_asking_accept(asking, "1 2 3 4"))
            return bzs_asking_refuse(asking, "Expected 1, 2, 3 or 4");
        asking->options.dialect = (uint32_t)(asking->call->argv[asking->option_at].data[0] - '0');
    } else if (bzs_asking_accept(asking, "timeout")) {
        if (!bzs_asking_number(asking, UINT32_MAX, &number))
            return false;
        if (number != 0 && (asking->question.timeout_ms == 0 || number < asking->question.timeout_ms))
            asking->question.timeout_ms = (uint32_t)number;
    } else if (bzs_asking_accept(asking, "nostopwords")) {
        asking->options.flags |= BLITZDB_SEARCH_KEEP_STOP_WORDS;
    } else if (bzs_asking_accept(asking, "language")) {
        return bzs_asking_language(asking);
    } else if (!bzs_asking_accept(asking, "verbatim withcount withoutcount")) {
        return bzs_asking_unknown(
            asking, "withscores addscores explainscore scorer withpayloads payload withsortkeys "
                    "highlight summarize slop inorder expander inkeys apply filter");
    }
    return true;
}

static void *allocated(struct bzs_asking *asking, void *memory) {
    if (memory == NULL)
        bzs_reply_status(asking->call, BLITZDB_NO_MEMORY);
    return memory;
}

void *bzs_asking_take(struct bzs_asking *asking, size_t count, size_t item_size) {
    return allocated(asking, bzs_pile_take(&asking->pile, count, item_size));
}

const char *bzs_asking_name(struct bzs_asking *asking, struct bzs_slice name) {
    if (name.size <= BZS_ASKING_NAME_MAX && memchr(name.data, '\0', name.size) == NULL)
        return allocated(asking, bzs_pile_copy(&asking->pile, name));
    bzs_refuse(asking->call, "ERR The name of an index or a field is too long, or has a zero byte");
    return NULL;
}

/* ---- The question ---- */

static bool refuse_query(struct bzs_call *call, const blitzdb_error *error) {
    if (error->status == BLITZDB_INVALID)
        bzs_refuse(call, error->text);
    else if (error->status == BLITZDB_UNSUPPORTED)
        bzs_reply_error(call->reply, "ERR %s by this server", error->text);
    else
        bzs_asking_succeeded(call, error->status, error);
    return false;
}

bool bzs_asking_parse(struct bzs_asking *asking) {
    struct bzs_call *call = asking->call;
    blitzdb_error error;
    if (blitzdb_search_parse(call->db, NULL, call->argv[2].data, call->argv[2].size, &asking->options,
                             &asking->query, &error) != BLITZDB_OK)
        return refuse_query(call, &error);
    const blitzdb_search *query = asking->query;
    asking->question.filter = query->filter;
    asking->question.near = query->near;
    asking->question.near_field = query->near_field;
    asking->question.nearest = query->nearest;
    return true;
}

/** By its name, or else by that in the hash. */
static const blitzdb_field *field_called(const blitzdb_index *index, struct bzs_slice name) {
    const blitzdb_field *field = bzs_schema_field(index, name);
    for (size_t i = 0; field == NULL && i < index->field_count; i++)
        if (index->fields[i].source != NULL && bzs_slice_equals(name, bzs_slice_of(index->fields[i].source)))
            field = &index->fields[i];
    return field;
}

bool bzs_asking_column(struct bzs_asking *asking, struct bzs_slice name, blitzdb_column *column_out) {
    const blitzdb_search *query = asking->query;
    const blitzdb_field *field = field_called(asking->info->index, name);
    if (query->distance_name != NULL && bzs_slice_equals(name, bzs_slice_of(query->distance_name)))
        *column_out = (blitzdb_column){.field = query->near_field, .kind = BLITZDB_COLUMN_DISTANCE};
    else
        *column_out = (blitzdb_column){.field = field != NULL ? field->name : bzs_asking_name(asking, name)};
    return column_out->field != NULL;
}

bool bzs_asking_is_long(const struct bzs_call *call) {
    return call->argc > TRIAL_ARGUMENTS || (call->argc > 2 && call->argv[2].size > TRIAL_QUERY_BYTES);
}

static bool begin_again_aside(struct bzs_asking *asking) {
    if (!bzs_offload(asking->call))
        bzs_reply_status(asking->call, BLITZDB_NO_MEMORY);
    return false;
}

static void check_again(void *user, const blitzdb_index_info *info) {
    struct bzs_call **call = user;
    if (bzs_rights_refuse_index(*call, info->index))
        *call = NULL;
}

bool bzs_asking_is_still_allowed(struct bzs_asking *asking) {
    struct bzs_call *allowed = asking->call;
    blitzdb_status status = BLITZDB_OK;
    if (!bzs_rights_are_all(allowed->session))
        status = blitzdb_index_describe(allowed->db, asking->question.index, check_again, &allowed);
    return allowed != NULL && bzs_asking_succeeded(allowed, status, NULL) && bzs_asking_has_all_keys(allowed);
}

/** What ends a question that is no trial. Its time includes the wait for a side thread. */
struct patience {
    const struct bzs_server *server;
    const struct bzs_background *background; /**< NULL in a transaction or a script */
    int64_t since_ms, timeout_ms;
    const char *error;
};

static int is_patience_over(void *user) {
    struct patience *self = user;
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

bool bzs_asking_ask(struct bzs_asking *asking, blitzdb_row_fn fn, void *user) {
    blitzdb_error error = {0};
    blitzdb_query question = asking->question;
    const struct bzs_background *background = asking->call->session->background;
    struct patience patience = {asking->call->server, background, .timeout_ms = question.timeout_ms};
    question.error = &error;
    if (asking->is_trial) {
        question.effort = TRIAL_KEYS;
        question.timeout_ms = TRIAL_MS;
    } else {
        patience.since_ms = background != NULL ? background->since_ms : bzs_clock_ms(CLOCK_MONOTONIC);
        question.timeout_ms = 0;
        question.cancel = is_patience_over;
        question.cancel_user = &patience;
    }
    blitzdb_status status = blitzdb_query_execute(asking->call->db, &question, fn, user);
    if (asking->is_trial && (status == BLITZDB_TOO_LARGE || status == BLITZDB_CANCELED))
        return begin_again_aside(asking);
    if (patience.error != NULL)
        return bzs_refuse(asking->call, patience.error);
    if (status == BLITZDB_TOO_LARGE)
        return bzs_refuse(
            asking->call,
            "ERR The query needs more than search-memory-limit: ask for fewer rows, groups or fields");
    return bzs_asking_succeeded(asking->call, status, &error) && bzs_asking_is_still_allowed(asking);
}

bool bzs_asking_is_full(const struct bzs_asking *asking, const struct bzs_reply *gathered) {
    return gathered->failed || gathered->size > asking->reply_size_max ||
           (asking->is_trial && gathered->size > TRIAL_REPLY_BYTES);
}

bool bzs_asking_fits(struct bzs_asking *asking, struct bzs_reply *gathered) {
    if (!bzs_asking_is_full(asking, gathered))
        return true;
    if (gathered->failed)
        bzs_reply_status(asking->call, BLITZDB_NO_MEMORY);
    else if (gathered->size > asking->reply_size_max)
        bzs_refuse(asking->call,
                   "ERR The reply is larger than search-reply-limit: ask for fewer rows or fields");
    else
        begin_again_aside(asking);
    bzs_reply_deinit(gathered);
    return false;
}

void bzs_asking_reply_datum(struct bzs_asking *asking, struct bzs_reply *reply, const blitzdb_field *field,
                            const blitzdb_datum *datum) {
    char buffer[BZS_EXPLAIN_DATUM_SIZE];
    if (datum->kind == BLITZDB_DATUM_NONE || bzs_asking_is_full(asking, reply)) {
        bzs_reply_null(reply);
        return;
    }
    bool is_point =
        field != NULL && field->kind == BLITZDB_FIELD_POINT && asking->info->index->type != BLITZDB_TYPE_HASH;
    struct bzs_slice text = bzs_explain_datum(datum, is_point, buffer);
    bzs_reply_bulk(reply, text.data, text.size);
}

void bzs_asking_reply_head(struct bzs_reply *reply, uint64_t total, size_t count) {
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
