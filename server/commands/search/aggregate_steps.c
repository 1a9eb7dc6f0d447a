#include "commands/search/aggregate_steps.h"

#include "base/floating.h"
#include "commands/search/cursor.h"

enum { SORTED_ROWS = 10 };

static struct bzs_slice bare(struct bzs_slice name) {
    return bzs_slice_from(name, name.size > 0 && name.data[0] == '@');
}

static blitzdb_step *add_step(struct bzs_steps *steps, uint32_t kind) {
    *steps->next_step = (blitzdb_step){.kind = kind, .terms = steps->next_term};
    return steps->next_step++;
}

/** Adds a term to the latest step. Returns NULL after an error reply. */
static blitzdb_step_term *add_term(struct bzs_steps *steps, struct bzs_slice source) {
    steps->next_step[-1].term_count++;
    steps->next_term->source = bzs_query_name(steps->context, bare(source));
    return steps->next_term->source != NULL ? steps->next_term++ : NULL;
}

static bool read_name(struct bzs_query_context *context, const char **name_out) {
    struct bzs_slice name;
    return bzs_query_read_text(context, &name) && (*name_out = bzs_query_name(context, name)) != NULL;
}

static bool read_load(struct bzs_steps *steps) {
    const struct bzs_slice *words;
    size_t count;
    blitzdb_step *step = add_step(steps, BLITZDB_STEP_LOAD);
    if (bzs_query_accept(steps->context, "*"))
        return true;
    if (!bzs_query_read_list(steps->context, &words, &count))
        return false;
    if (count == 0)
        step->kind = 0;
    for (size_t i = 0; i < count; i++) {
        blitzdb_step_term *term = add_term(steps, words[i]);
        if (term == NULL)
            return false;
        if (i + 1 == count || !bzs_arg_is(words[i + 1], "AS"))
            continue;
        i += 2;
        if (i == count)
            return bzs_query_refuse(steps->context, "There is no name after AS");
        term->name = bzs_query_name(steps->context, words[i]);
        if (term->name == NULL)
            return false;
    }
    return true;
}

/** Parses an APPLY or FILTER step. Without AS, the result of APPLY is named after its expression. */
static bool read_expression(struct bzs_steps *steps, uint32_t kind) {
    struct bzs_query_context *context = steps->context;
    blitzdb_step *step = add_step(steps, kind);
    struct bzs_slice text;
    if (!bzs_query_read_text(context, &text))
        return false;
    if (memchr(text.data, '\0', text.size) != NULL)
        return bzs_query_refuse(context, "An expression cannot contain a zero byte; pass it in PARAMS");
    char *copy = bzs_query_alloc(context, text.size + 1, 1);
    if (copy == NULL)
        return false;
    step->name = step->expression = memcpy(copy, text.data, text.size);
    if (kind == BLITZDB_STEP_APPLY)
        return !bzs_query_accept(context, "as") || read_name(context, &step->name);
    steps->is_filtered = true;
    steps->early_limit = NULL;
    return true;
}

/* ---- GROUPBY ---- */

/** Returns the ::blitzdb_reducer of this name, or 0. */
static uint32_t reducer_of(struct bzs_slice function) {
    static const char *const names[] = {[BLITZDB_REDUCE_COUNT] = "count",
                                        [BLITZDB_REDUCE_SUM] = "sum",
                                        [BLITZDB_REDUCE_MIN] = "min",
                                        [BLITZDB_REDUCE_MAX] = "max",
                                        [BLITZDB_REDUCE_AVG] = "avg",
                                        [BLITZDB_REDUCE_STDDEV] = "stddev",
                                        [BLITZDB_REDUCE_QUANTILE] = "quantile",
                                        [BLITZDB_REDUCE_COUNT_DISTINCT] = "count_distinct count_distinctish",
                                        [BLITZDB_REDUCE_TOLIST] = "tolist",
                                        [BLITZDB_REDUCE_RANDOM_SAMPLE] = "random_sample",
                                        [BLITZDB_REDUCE_FIRST_VALUE] = "first_value"};
    for (uint32_t reducer = BLITZDB_REDUCE_COUNT; reducer <= BLITZDB_REDUCE_FIRST_VALUE; reducer++)
        if (bzs_slice_is_among(function, names[reducer]))
            return reducer;
    return 0;
}

/** Makes the name that Redis gives to a reducer without AS. */
static bool generate_name(struct bzs_query_context *context, struct bzs_slice function,
                          const struct bzs_slice *words, size_t count, const char **name_out) {
    static const char prefix[] = "__generated_alias";
    size_t size = sizeof(prefix) + function.size + count;
    for (size_t i = 0; i < count; i++)
        size += words[i].size;
    char *name = bzs_query_alloc(context, size, 1);
    if (name == NULL)
        return false;
    *name_out = name;
    name = stpcpy(name, prefix);
    for (size_t i = 0; i <= count; i++) {
        const struct bzs_slice part = i == 0 ? function : bare(words[i - 1]);
        if (i > 1)
            *name++ = ',';
        for (size_t at = 0; at < part.size; at++)
            *name++ = bzs_lower(part.data[at]);
    }
    return true;
}

/** Reads the arguments of a reducer that follow its property. */
static bool read_arguments(struct bzs_query_context *context, blitzdb_step_term *term,
                           const struct bzs_slice *words, size_t count) {
    /* QUANTILE may have a third argument, the resolution of Redis's estimate. It is accepted and ignored. */
    if (term->reducer == BLITZDB_REDUCE_QUANTILE || term->reducer == BLITZDB_REDUCE_RANDOM_SAMPLE)
        return ((count == 2 || (count == 3 && term->reducer == BLITZDB_REDUCE_QUANTILE)) &&
                bzs_parse_double(words[1], &term->argument)) ||
               bzs_query_refuse(context, "QUANTILE and RANDOM_SAMPLE take a property and a number");
    if (term->reducer != BLITZDB_REDUCE_FIRST_VALUE || count == 1)
        return count == (term->reducer != BLITZDB_REDUCE_COUNT) ||
               bzs_query_refuse(context, "COUNT takes no argument, and the other reducers take a property");
    if (count < 3 || count > 4 || !bzs_arg_is(words[1], "BY") ||
        (count == 4 && !bzs_slice_is_among(words[3], "asc desc")))
        return bzs_query_refuse(context, "FIRST_VALUE takes: property [BY property [ASC|DESC]]");
    term->order = count == 4 && bzs_arg_is(words[3], "DESC") ? -1 : 1;
    term->by = bzs_query_name(context, bare(words[2]));
    return term->by != NULL;
}

static bool read_reducer(struct bzs_steps *steps) {
    struct bzs_query_context *context = steps->context;
    struct bzs_slice function;
    const struct bzs_slice *words;
    size_t count;
    if (!bzs_query_read_text(context, &function) || !bzs_query_read_list(context, &words, &count))
        return false;
    blitzdb_step_term *term = add_term(steps, count > 0 ? words[0] : bzs_slice_of(""));
    if (term == NULL)
        return false;
    term->reducer = reducer_of(function);
    if (term->reducer == 0)
        return bzs_query_unsupported(context, function);
    return read_arguments(context, term, words, count) &&
           (bzs_query_accept(context, "as") ? read_name(context, &term->name)
                                            : generate_name(context, function, words, count, &term->name));
}

static bool read_group(struct bzs_steps *steps) {
    const struct bzs_slice *words;
    size_t count;
    add_step(steps, BLITZDB_STEP_GROUP);
    steps->sort_limit = steps->early_limit = NULL;
    steps->is_sorted = false;
    bool is_good = bzs_query_read_list(steps->context, &words, &count);
    for (size_t i = 0; is_good && i < count; i++)
        is_good = add_term(steps, words[i]) != NULL;
    while (is_good && bzs_query_accept(steps->context, "reduce"))
        is_good = read_reducer(steps);
    return is_good;
}

/* ---- SORTBY and LIMIT ---- */

/** Removes the default limit of the latest SORTBY, because a later step limits the rows. */
static void drop_default_limit(struct bzs_steps *steps) {
    if (steps->sort_limit != NULL && !steps->has_max)
        steps->sort_limit->kind = 0;
    steps->sort_limit = NULL;
}

static bool read_sort(struct bzs_steps *steps) {
    struct bzs_query_context *context = steps->context;
    const struct bzs_slice *words;
    size_t count;
    uint64_t most = 0;
    if (!bzs_query_read_list(context, &words, &count) ||
        (bzs_query_accept(context, "max") && !bzs_query_read_number(context, INT64_MAX, &most)))
        return false;
    drop_default_limit(steps);
    add_step(steps, BLITZDB_STEP_SORT);
    for (size_t i = 0; i < count; i++) {
        blitzdb_step_term *term = add_term(steps, words[i]);
        if (term == NULL)
            return false;
        if (i + 1 < count && bzs_slice_is_among(words[i + 1], "asc desc"))
            term->order = bzs_arg_is(words[++i], "DESC") ? -1 : 1;
    }
    blitzdb_step *limit = add_step(steps, BLITZDB_STEP_LIMIT);
    limit->limit = most > 0 ? most : SORTED_ROWS;
    if (steps->early_limit != NULL) {
        *limit = *steps->early_limit;
        steps->early_limit->kind = 0;
    } else {
        steps->sort_limit = limit;
    }
    steps->early_limit = NULL;
    steps->is_sorted = true;
    steps->has_max = most > 0;
    steps->is_filtered = false;
    return true;
}

static bool read_limit(struct bzs_steps *steps) {
    blitzdb_step *limit = add_step(steps, BLITZDB_STEP_LIMIT);
    steps->has_max &= steps->is_filtered;
    drop_default_limit(steps);
    steps->early_limit = steps->is_sorted ? NULL : limit;
    return bzs_query_read_number(steps->context, INT64_MAX, &limit->offset) &&
           bzs_query_read_number(steps->context, INT64_MAX, &limit->limit);
}

/* ---- The command ---- */

static bool read_step(struct bzs_steps *steps) {
    struct bzs_query_context *context = steps->context;
    if (bzs_query_accept(context, "load"))
        return read_load(steps);
    if (bzs_query_accept(context, "apply"))
        return read_expression(steps, BLITZDB_STEP_APPLY);
    if (bzs_query_accept(context, "filter"))
        return read_expression(steps, BLITZDB_STEP_FILTER);
    if (bzs_query_accept(context, "groupby"))
        return read_group(steps);
    if (bzs_query_accept(context, "sortby"))
        return read_sort(steps);
    if (bzs_query_accept(context, "limit"))
        return read_limit(steps);
    if (bzs_query_accept(context, "addscores")) {
        steps->pipeline.score_name = "__score";
        return true;
    }
    if (bzs_query_accept(context, "withschema"))
        return bzs_query_unsupported(context, context->call->argv[context->option_at]);
    if (!bzs_query_accept(context, "withcursor"))
        return bzs_query_read_option(context);
    steps->has_cursor = true;
    return bzs_cursor_options(context, &steps->rows);
}

bool bzs_steps_read(struct bzs_steps *steps) {
    struct bzs_query_context *context = steps->context;
    blitzdb_pipeline *pipeline = &steps->pipeline;
    /* There are no more steps or terms than arguments. */
    blitzdb_step *all = steps->next_step = bzs_query_alloc(context, context->call->argc, sizeof(*all));
    steps->next_term =
        all != NULL ? bzs_query_alloc(context, context->call->argc, sizeof(*steps->next_term)) : NULL;
    bool is_good = steps->next_term != NULL;
    for (context->at = 3; is_good && context->at < context->call->argc;)
        is_good = read_step(steps);
    if (!is_good || !bzs_query_parse(context))
        return false;
    for (const blitzdb_step *step = all; step < steps->next_step; step++)
        if (step->kind != 0)
            all[pipeline->step_count++] = *step;
    if (context->options.dialect >= 3)
        context->query.flags |= BLITZDB_QUERY_ALL_MATCHES;
    pipeline->struct_size = sizeof(*pipeline);
    pipeline->steps = all;
    pipeline->parameters = context->options.parameters;
    pipeline->parameter_count = context->options.parameter_count;
    pipeline->distance_name = context->parsed->distance_name;
    return true;
}
