#include "commands/search/aggregate_steps.h"

#include "commands/search/cursor.h"

enum { SORTED_ROWS = 10 };

static bool unsupported(struct bzs_steps *steps, const char *what) {
    return bzs_query_unsupported(steps->context, bzs_slice_of(what));
}

static bool refuse(struct bzs_steps *steps, struct bzs_slice name, const char *why) {
    bzs_reply_error(steps->context->call->reply, "Property `%.*s` %s", bzs_shown_size(name), name.data, why);
    return false;
}

static struct bzs_slice bare(struct bzs_slice name) {
    return bzs_slice_from(name, name.size > 0 && name.data[0] == '@');
}

struct bzs_property *bzs_properties_find(struct bzs_properties *properties, struct bzs_slice name) {
    for (size_t i = 0; i < properties->count; i++)
        if (bzs_slice_equals(properties->all[i].name, name))
            return &properties->all[i];
    return NULL;
}

/** Adds a property unless an identical one exists. */
static bool add(struct bzs_steps *steps, struct bzs_slice name, struct bzs_slice source, uint32_t kind) {
    struct bzs_properties *to = kind >= BLITZDB_COLUMN_GROUP ? &steps->of_groups : &steps->of_keys;
    const struct bzs_property *existing = bzs_properties_find(to, name);
    if (existing != NULL)
        return (bzs_slice_equals(existing->source, source) && existing->column.kind == kind) ||
               refuse(steps, name, "specified more than once");
    if (to->count == BZS_PROPERTIES_MAX)
        return refuse(steps, name, "exceeds the limit on the number of properties");
    to->all[to->count++] = (struct bzs_property){.name = name, .source = source, .column.kind = kind};
    return true;
}

/* ---- Reading the steps ---- */

static bool read_load(struct bzs_steps *steps) {
    const struct bzs_slice *words;
    size_t count = 0;
    if (steps->groups)
        return unsupported(steps, "LOAD after GROUPBY");
    if (bzs_query_accept(steps->context, "*"))
        steps->loads_all = true;
    else if (!bzs_query_read_list(steps->context, &words, &count))
        return false;
    for (size_t i = 0; i < count; i++) {
        struct bzs_slice source = bare(words[i]), name = source;
        if (i + 1 < count && bzs_arg_is(words[i + 1], "AS")) {
            i += 2;
            if (i == count)
                return refuse(steps, source, "has no name after AS");
            name = words[i];
        }
        if (steps->sorts && !bzs_slice_equals(name, source))
            return unsupported(steps, "LOAD with AS after SORTBY");
        if (!add(steps, name, source, BLITZDB_COLUMN_FIELD))
            return false;
    }
    return true;
}

/** Returns the column kind of a reducer, or 0 if there is no such reducer. */
static uint32_t kind_of(struct bzs_slice function) {
    static const char *const names[] = {[BLITZDB_COLUMN_COUNT] = "COUNT",
                                        [BLITZDB_COLUMN_SUM] = "SUM",
                                        [BLITZDB_COLUMN_MIN] = "MIN",
                                        [BLITZDB_COLUMN_MAX] = "MAX",
                                        [BLITZDB_COLUMN_AVG] = "AVG"};
    for (uint32_t kind = BLITZDB_COLUMN_COUNT; kind <= BLITZDB_COLUMN_AVG; kind++)
        if (bzs_arg_is(function, names[kind]))
            return kind;
    return 0;
}

static bool name_reducer(struct bzs_query_context *context, struct bzs_slice function,
                         struct bzs_slice source, struct bzs_slice *name_out) {
    if (bzs_query_accept(context, "as"))
        return bzs_query_read_text(context, name_out);
    const struct bzs_slice parts[] = {bzs_slice_of("__generated_alias"), function, source};
    char *name = bzs_query_alloc(context, parts[0].size + function.size + source.size, 1);
    *name_out = (struct bzs_slice){name, 0};
    for (size_t part = 0; name != NULL && part < 3; part++)
        for (size_t i = 0; i < parts[part].size; i++)
            name[name_out->size++] = bzs_lower(parts[part].data[i]);
    return name != NULL;
}

static bool read_reducer(struct bzs_steps *steps) {
    struct bzs_query_context *context = steps->context;
    struct bzs_slice function, name;
    const struct bzs_slice *words;
    size_t count;
    if (!bzs_query_read_text(context, &function) || !bzs_query_read_list(context, &words, &count))
        return false;
    uint32_t kind = kind_of(function);
    if (kind == 0)
        return bzs_query_unsupported(context, function);
    if (count != (kind != BLITZDB_COLUMN_COUNT))
        return bzs_query_refuse(context, "COUNT takes no argument, and the other reducers take one");
    struct bzs_slice source = count > 0 ? bare(words[0]) : bzs_slice_of("");
    return name_reducer(context, function, source, &name) && add(steps, name, source, kind);
}

static bool read_group(struct bzs_steps *steps) {
    const struct bzs_slice *words;
    size_t count;
    if (steps->groups || steps->sorts || steps->limits)
        return unsupported(steps, "GROUPBY after GROUPBY, SORTBY or LIMIT");
    steps->groups = true;
    bool is_good = bzs_query_read_list(steps->context, &words, &count);
    for (size_t i = 0; is_good && i < count; i++)
        is_good = add(steps, bare(words[i]), bare(words[i]), BLITZDB_COLUMN_GROUP);
    while (is_good && bzs_query_accept(steps->context, "reduce"))
        is_good = read_reducer(steps);
    return is_good && (steps->of_groups.count > 0 || unsupported(steps, "GROUPBY 0 without REDUCE"));
}

static bool read_sort(struct bzs_steps *steps) {
    struct bzs_query_context *context = steps->context;
    if (steps->sorts)
        return unsupported(steps, "A second SORTBY");
    steps->sorts = true;
    steps->limits_first = steps->limits;
    return bzs_query_read_list(context, &steps->order, &steps->order_count) &&
           (!bzs_query_accept(context, "max") ||
            bzs_query_read_number(context, INT64_MAX, &steps->sorted_max));
}

static bool read_limit(struct bzs_steps *steps) {
    struct bzs_query_context *context = steps->context;
    if (steps->limits)
        return unsupported(steps, "A second LIMIT");
    steps->limits = true;
    return bzs_query_read_number(context, INT64_MAX, &context->query.offset) &&
           bzs_query_read_number(context, INT64_MAX, &context->query.limit);
}

static bool read_step(struct bzs_steps *steps) {
    struct bzs_query_context *context = steps->context;
    if (bzs_query_accept(context, "load"))
        return read_load(steps);
    if (bzs_query_accept(context, "groupby"))
        return read_group(steps);
    if (bzs_query_accept(context, "sortby"))
        return read_sort(steps);
    if (bzs_query_accept(context, "limit"))
        return read_limit(steps);
    /* redis-py always sends this option, but only ADDSCORES would use it. */
    if (bzs_query_accept(context, "scorer"))
        return bzs_query_read_several(context, 1) != NULL;
    if (bzs_query_accept(context, "apply filter withschema"))
        return bzs_query_unsupported(context, context->call->argv[context->option_at]);
    if (!bzs_query_accept(context, "withcursor"))
        return bzs_query_read_option(context);
    steps->has_cursor = true;
    return bzs_cursor_options(context, &steps->rows);
}

/* ---- Resolving names after the query is parsed ---- */

static bool resolve(struct bzs_steps *steps, struct bzs_property *property) {
    property->is_key = bzs_slice_equals(property->source, bzs_slice_of("__key"));
    return property->is_key || bzs_query_column(steps->context, property->source, &property->column);
}

static bool load(struct bzs_steps *steps, struct bzs_slice name) {
    struct bzs_properties *loaded = &steps->of_keys;
    return bzs_properties_find(loaded, name) != NULL ||
           (add(steps, name, name, BLITZDB_COLUMN_FIELD) && resolve(steps, &loaded->all[loaded->count - 1]));
}

static bool resolve_keys(struct bzs_steps *steps) {
    const blitzdb_index *index = steps->context->info->index;
    const char *distance = steps->context->parsed->distance_name;
    bool is_good = true, loads_struct = steps->loads_all && index->type != BLITZDB_TYPE_HASH;
    for (size_t i = 0; is_good && i < steps->of_keys.count; i++)
        is_good = resolve(steps, &steps->of_keys.all[i]);
    for (size_t i = 0; is_good && loads_struct && i < index->field_count; i++)
        is_good = load(steps, bzs_slice_of(index->fields[i].name));
    if (steps->loads_all && !loads_struct && !steps->groups)
        steps->context->query.flags |= BLITZDB_QUERY_WHOLE_HASH;
    return is_good && (distance == NULL || load(steps, bzs_slice_of(distance)));
}

/** Returns the column that a step names. A field of the index needs no LOAD. */
static blitzdb_column *column_of(struct bzs_steps *steps, struct bzs_properties *among,
                                 struct bzs_slice name) {
    bool is_at_hand = steps->loads_all || bzs_schema_field(steps->context->info->index, name) != NULL;
    if (among == &steps->of_keys && is_at_hand && !load(steps, name))
        return NULL;
    struct bzs_property *property = bzs_properties_find(among, name);
    if (property == NULL)
        refuse(steps, name, "not loaded nor in schema");
    else if (property->is_key)
        unsupported(steps, "@__key in GROUPBY, REDUCE or SORTBY");
    return property != NULL && !property->is_key ? &property->column : NULL;
}

static bool resolve_groups(struct bzs_steps *steps) {
    for (size_t i = 0; i < steps->of_groups.count; i++) {
        struct bzs_property *property = &steps->of_groups.all[i];
        if (property->column.kind == BLITZDB_COLUMN_COUNT)
            continue;
        const blitzdb_column *source = column_of(steps, &steps->of_keys, property->source);
        if (source == NULL)
            return false;
        if (source->kind != BLITZDB_COLUMN_FIELD)
            return unsupported(steps, "A distance in GROUPBY or REDUCE");
        const blitzdb_field *field =
            bzs_schema_field(steps->context->info->index, bzs_slice_of(source->field));
        if (property->column.kind != BLITZDB_COLUMN_GROUP && field != NULL &&
            field->kind != BLITZDB_FIELD_NUMBER)
            return refuse(steps, property->source, "has to be NUMERIC for REDUCE");
        property->column.field = source->field;
    }
    return true;
}

static bool resolve_order(struct bzs_steps *steps, struct bzs_properties *shown) {
    /*
     * Without KNN the rows have no guaranteed order, so a LIMIT before SORTBY may be applied after the
     * sorting.
     */
    if (steps->limits_first && steps->context->parsed->nearest > 0)
        return unsupported(steps, "LIMIT between KNN and SORTBY");
    int32_t rank = 0;
    for (size_t i = 0; i < steps->order_count; i++) {
        blitzdb_column *column = column_of(steps, shown, bare(steps->order[i]));
        if (column == NULL)
            return false;
        struct bzs_slice next = i + 1 < steps->order_count ? steps->order[i + 1] : bzs_slice_of("");
        if (column->order == 0)
            column->order = ++rank * (bzs_arg_is(next, "DESC") ? -1 : 1);
        i += bzs_arg_is(next, "DESC") || bzs_arg_is(next, "ASC");
    }
    if (steps->sorts && !steps->limits) /* As in Redis, LIMIT takes precedence over MAX. */
        steps->context->query.limit = steps->sorted_max > 0 ? steps->sorted_max : SORTED_ROWS;
    return true;
}

static bool fill_in(struct bzs_query_context *context, const struct bzs_properties *shown) {
    blitzdb_column *columns = bzs_query_alloc(context, shown->count, sizeof *columns);
    for (size_t i = 0; columns != NULL && i < shown->count; i++)
        if (!shown->all[i].is_key)
            columns[context->query.column_count++] = shown->all[i].column;
    context->query.columns = columns;
    return columns != NULL;
}

struct bzs_properties *bzs_steps_read(struct bzs_steps *steps) {
    struct bzs_query_context *context = steps->context;
    for (context->at = 3; context->at < context->call->argc;)
        if (!read_step(steps))
            return NULL;
    struct bzs_properties *shown = steps->groups ? &steps->of_groups : &steps->of_keys;
    bool is_good = bzs_query_parse(context) && resolve_keys(steps) && resolve_groups(steps) &&
                   resolve_order(steps, shown) && fill_in(context, shown);
    return is_good ? shown : NULL;
}
