#include "aggregate/stage_planner.h"

#include "base/error.h"
#include "expression/expression.h"
#include "query/column.h"

static constexpr int SAMPLE_MAX = 1000;

struct planning {
    struct bzd_execution *execution;
    const blitzdb_pipeline *pipeline;
    struct bzd_schema *keys;   /* the rows before the first GROUP */
    struct bzd_schema *schema; /* the input of the current step */
    uint16_t step;
    uint32_t type; /* the type of the indexed keys */
    bool loads_all;
};

/* -- Properties -------------------------------------------------------------------------------------- */

static bool is_named(const char *name, const char *wanted) {
    return name != NULL && wanted != NULL && strcmp(name, wanted) == 0;
}

static struct bzd_property *refuse(struct planning *planning, const char *name, const char *reason) {
    struct bzd_execution *execution = planning->execution;
    if (execution->status == BLITZDB_OK)
        execution->status =
            bzd_error_set(execution->query.error, BLITZDB_INVALID, 0, "Property `%.64s` %s", name, reason);
    return NULL;
}

/** Returns the newest property of this name that the current step can read, or NULL. */
static struct bzd_property *find_property(const struct planning *planning, const char *name) {
    struct bzd_property *found = NULL;
    for (size_t i = 0; i < planning->schema->count; i++) {
        struct bzd_property *property = &planning->schema->properties[i];
        if (property->since <= planning->step && (found == NULL || property->since >= found->since) &&
            is_named(property->name, name))
            found = property;
    }
    return found;
}

static struct bzd_property *add_property(struct planning *planning, struct bzd_schema *schema,
                                         const char *name, enum bzd_provenance origin) {
    if (schema->count == BZD_SLOTS_MAX)
        return refuse(planning, name, "exceeds the limit on the number of properties");
    struct bzd_property *property = &schema->properties[schema->count++];
    property->name = name;
    property->origin = (uint8_t)origin;
    return property;
}

/** Finds a field by its name in the index, or else by its name in the hash. */
static const struct bzd_field *find_field(const struct planning *planning, const char *name) {
    const struct bzd_view *view = &planning->execution->view;
    const struct bzd_field *field = bzd_execution_field(planning->execution, name);
    for (size_t i = 0;
         field == NULL && planning->type == BLITZDB_TYPE_HASH && i < view->declared->field_count; i++)
        if (is_named(view->fields[i].is.source, name))
            field = &view->fields[i];
    return field;
}

/**
 * Adds a property to the rows before the first GROUP. If the property has the same name as its source,
 * earlier steps can read it too.
 */
static struct bzd_property *load(struct planning *planning, const char *name, const char *source) {
    const struct bzd_field *field = find_field(planning, source);
    blitzdb_column column = {field != NULL ? field->is.name : source, BLITZDB_COLUMN_FIELD, 0};
    if (is_named(source, planning->pipeline->distance_name))
        column = (blitzdb_column){planning->execution->query.near_field, BLITZDB_COLUMN_DISTANCE, 0};
    else if (bzd_column_find_distance(planning->execution, source) != NULL)
        column.kind = BLITZDB_COLUMN_DISTANCE;
    else if (is_named(source, planning->pipeline->score_name))
        column = (blitzdb_column){source, BLITZDB_COLUMN_SCORE, 0};
    struct bzd_property *property = find_property(planning, name);
    if (property != NULL && property->column.kind == column.kind &&
        is_named(property->column.field, column.field))
        return property;
    if (property != NULL && column.kind == BLITZDB_COLUMN_FIELD)
        return refuse(planning, name, "specified more than once");
    property = add_property(planning, planning->keys, name,
                            is_named(source, "__key") ? BZD_FROM_KEY : BZD_FROM_COLUMN);
    if (property != NULL) {
        property->column = column;
        property->field = column.kind == BLITZDB_COLUMN_FIELD ? field : NULL;
        property->since = is_named(name, source) ? 0 : planning->step;
    }
    return property;
}

/** Returns a hidden property that holds the first value or all values at a JSON path, as `origin` says. */
static struct bzd_property *read_json(struct planning *planning, const char *path,
                                      enum bzd_provenance origin) {
    struct bzd_schema *keys = planning->keys;
    struct bzd_column column = {0};
    for (size_t i = 0; i < keys->count && origin == BZD_FROM_JSON_ELEMENTS; i++)
        if (keys->properties[i].origin == origin && is_named(keys->properties[i].column.field, path))
            return &keys->properties[i];
    if (!bzd_column_init(&column, planning->execution, BLITZDB_COLUMN_FIELD, path))
        return NULL;
    struct bzd_property *property = add_property(planning, keys, path, origin);
    if (property != NULL)
        *property =
            (struct bzd_property){.column.field = path, .field = column.field, .origin = (uint8_t)origin};
    return property;
}

/**
 * Returns true if an expression must read the first value of a JSON field instead of its column. That is the
 * case if the column holds all matches as the text of an array. It is also the case for a number field, whose
 * column may hold a string.
 */
static bool needs_first_value(const struct planning *planning, const struct bzd_property *property) {
    return (planning->execution->query.flags & BLITZDB_QUERY_ALL_MATCHES) != 0 ||
           (property->field != NULL && property->field->is.kind == BLITZDB_FIELD_NUMBER);
}

/** Returns the slot of the property that the current step reads, and loads it if necessary. `origin` says how
 * the step reads a JSON field. */
static uint8_t resolve(struct planning *planning, const char *name, enum bzd_provenance origin) {
    const bool is_json = planning->type == BLITZDB_TYPE_JSON;
    struct bzd_property *property = find_property(planning, name);
    if (property == NULL && planning->schema == planning->keys &&
        (planning->loads_all || bzd_execution_field(planning->execution, name) != NULL ||
         is_named(name, "__key") || (is_json && name[0] == '$') ||
         bzd_column_find_distance(planning->execution, name) != NULL))
        property = load(planning, name, name);
    if (property != NULL && is_json && property->origin == BZD_FROM_COLUMN &&
        property->column.kind == BLITZDB_COLUMN_FIELD) {
        if (origin == BZD_FROM_COLUMN && needs_first_value(planning, property))
            origin = BZD_FROM_JSON_FIRST;
        if (origin != BZD_FROM_COLUMN)
            property = read_json(planning, property->column.field, origin);
    }
    if (property == NULL) {
        refuse(planning, name, "not loaded nor in schema");
        return 0;
    }
    property->is_read = true;
    return (uint8_t)(property - planning->schema->properties);
}

static const char *name_of(const blitzdb_step_term *term) {
    return term->name != NULL ? term->name : term->source;
}

/** Adds the properties for the LOAD steps, the distance and the score to the rows before the first GROUP. */
static void plan_loads(struct planning *planning) {
    const blitzdb_pipeline *pipeline = planning->pipeline;
    const blitzdb_index *index = planning->execution->view.declared;
    planning->keys->count = BZD_SLOT_HASH + 1;
    planning->keys->properties[BZD_SLOT_KEY] =
        (struct bzd_property){.origin = BZD_FROM_KEY, .is_identity = true};
    if (pipeline->score_name != NULL)
        load(planning, pipeline->score_name, pipeline->score_name);
    for (; planning->step < pipeline->step_count; planning->step++) {
        const blitzdb_step *step = &pipeline->steps[planning->step];
        planning->loads_all |= step->kind == BLITZDB_STEP_LOAD && step->term_count == 0;
        const size_t count = step->kind == BLITZDB_STEP_LOAD ? step->term_count : 0;
        for (size_t i = 0; i < count && bzd_execution_step(planning->execution, 1); i++)
            load(planning, name_of(&step->terms[i]), step->terms[i].source);
    }
    planning->step = 0;
    for (size_t i = 0; planning->loads_all && planning->type == BLITZDB_TYPE_STRING && i < index->field_count;
         i++)
        if (find_property(planning, index->fields[i].name) == NULL)
            load(planning, index->fields[i].name, index->fields[i].name);
    if (pipeline->distance_name != NULL)
        load(planning, pipeline->distance_name, pipeline->distance_name);
    if (planning->loads_all && planning->type == BLITZDB_TYPE_JSON)
        load(planning, "$", "$");
}

/* -- Stages ------------------------------------------------------------------------------------------ */

static void plan_expression(struct planning *planning, struct bzd_stage *stage) {
    struct bzd_execution *execution = planning->execution;
    const blitzdb_env arena = bzd_execution_env(execution);
    const blitzdb_status status =
        bzd_expression_compile(&arena, bzd_slice_of(stage->step->expression, strlen(stage->step->expression)),
                               planning->pipeline->parameters, planning->pipeline->parameter_count,
                               &stage->expression, execution->query.error);
    if (status != BLITZDB_OK) {
        bzd_execution_fail(execution, status, NULL, "");
        return;
    }
    stage->slots = bzd_execution_alloc(execution, stage->expression->property_count, 1);
    for (size_t i = 0; stage->slots != NULL && i < stage->expression->property_count; i++)
        stage->slots[i] = resolve(planning, stage->expression->properties[i], BZD_FROM_COLUMN);
    bzd_execution_step(execution, stage->expression->instruction_count);
    if (stage->kind == BLITZDB_STEP_FILTER)
        return;
    stage->target = (uint8_t)planning->schema->count;
    struct bzd_property *property =
        add_property(planning, planning->schema, stage->step->name, BZD_FROM_EXPRESSION);
    if (property != NULL)
        property->since = planning->step;
}

static void plan_terms(struct planning *planning, struct bzd_stage *stage) {
    stage->slots = bzd_execution_alloc(planning->execution, stage->step->term_count, 2);
    for (size_t i = 0; i < stage->step->term_count && bzd_execution_step(planning->execution, 1); i++) {
        const blitzdb_step_term *term = &stage->step->terms[i];
        const bool groups = stage->kind == BLITZDB_STEP_GROUP,
                   is_first = term->reducer == BLITZDB_REDUCE_FIRST_VALUE;
        if (!groups || term->reducer != BLITZDB_REDUCE_COUNT)
            stage->slots[2 * i] = resolve(planning, term->source,
                                          !groups    ? BZD_FROM_JSON_FIRST
                                          : is_first ? BZD_FROM_COLUMN
                                                     : BZD_FROM_JSON_ELEMENTS);
        if (groups && is_first && term->by != NULL)
            stage->slots[2 * i + 1] = resolve(planning, term->by, BZD_FROM_JSON_FIRST);
    }
}

/** Makes the schema of the groups, in which term i has slot i. */
static void plan_groups(struct planning *planning, struct bzd_stage *stage) {
    stage->output = planning->schema = bzd_execution_alloc(planning->execution, 1, sizeof *stage->output);
    for (size_t i = 0; i < stage->step->term_count && planning->execution->status == BLITZDB_OK; i++) {
        const blitzdb_step_term *term = &stage->step->terms[i];
        const struct bzd_property *source = &stage->input->properties[stage->slots[2 * i]];
        const struct bzd_property *twin = find_property(planning, name_of(term));
        const size_t twin_at = twin != NULL ? (size_t)(twin - stage->output->properties) : i;
        if (twin != NULL &&
            (stage->step->terms[twin_at].reducer != term->reducer || term->reducer > BLITZDB_REDUCE_AVG ||
             stage->slots[2 * twin_at] != stage->slots[2 * i]))
            refuse(planning, name_of(term), "specified more than once");
        if (term->reducer == BLITZDB_REDUCE_QUANTILE && !(term->argument >= 0 && term->argument <= 1))
            refuse(planning, term->source, "needs a QUANTILE from 0 to 1");
        if (term->reducer == BLITZDB_REDUCE_RANDOM_SAMPLE &&
            !(term->argument >= 0 && term->argument <= SAMPLE_MAX))
            refuse(planning, term->source, "needs a RANDOM_SAMPLE size from 0 to 1000");
        /* These terms return values of their source, so the result keeps the source's sort order and number
         * format. */
        const bool passes = term->reducer == BLITZDB_REDUCE_NONE || term->reducer >= BLITZDB_REDUCE_TOLIST;
        const bool is_computed =
            term->reducer == BLITZDB_REDUCE_STDDEV || (passes && source->origin == BZD_FROM_EXPRESSION);
        struct bzd_property *property = add_property(planning, stage->output, name_of(term),
                                                     is_computed ? BZD_FROM_EXPRESSION : BZD_FROM_STAGE);
        if (property == NULL)
            return;
        property->is_identity = term->reducer == BLITZDB_REDUCE_NONE;
        property->field = passes ? source->field : NULL;
    }
}

static void plan_stage(struct planning *planning, struct bzd_stage *stage) {
    stage->step = &planning->pipeline->steps[planning->step];
    stage->kind = stage->step->kind != BLITZDB_STEP_LOAD ? stage->step->kind : 0;
    stage->input = stage->output = planning->schema;
    if (stage->kind == 0 && planning->schema != planning->keys)
        bzd_execution_fail(planning->execution, BLITZDB_INVALID, NULL,
                           "LOAD after GROUPBY has no keys to read; put it first");
    if (stage->kind == BLITZDB_STEP_APPLY || stage->kind == BLITZDB_STEP_FILTER)
        plan_expression(planning, stage);
    if (stage->kind == BLITZDB_STEP_GROUP || stage->kind == BLITZDB_STEP_SORT)
        plan_terms(planning, stage);
    if (stage->kind == BLITZDB_STEP_GROUP)
        plan_groups(planning, stage);
}

/**
 * Finds the stage that counts the total, and sets each SORT's `wanted` to the number of rows that the
 * following LIMIT needs.
 */
static void plan_limits(struct bzd_stage_plan *plan) {
    uint64_t wanted = UINT64_MAX;
    bool is_in_tail = true;
    plan->counting = plan->stage_count;
    for (size_t i = plan->stage_count; i-- > 0;) {
        struct bzd_stage *stage = &plan->stages[i];
        if (stage->kind == 0 || stage->kind == BLITZDB_STEP_APPLY)
            continue;
        is_in_tail &= stage->kind >= BLITZDB_STEP_SORT;
        plan->counting = is_in_tail ? i : plan->counting;
        stage->wanted = wanted > 0 ? wanted : 1;
        if (stage->kind != BLITZDB_STEP_LIMIT ||
            __builtin_add_overflow(stage->step->offset, stage->step->limit, &wanted))
            wanted = UINT64_MAX;
    }
}

/* -- The query --------------------------------------------------------------------------------------- */

static bool push_down_group(struct bzd_stage *stage) {
    const size_t count = stage->step->term_count;
    for (size_t i = 0; i < count; i++) {
        const uint32_t reducer = stage->step->terms[i].reducer;
        const struct bzd_property *source = &stage->input->properties[stage->slots[2 * i]];
        if (reducer != BLITZDB_REDUCE_COUNT &&
            (reducer > BLITZDB_REDUCE_AVG || source->origin != BZD_FROM_COLUMN ||
             source->column.kind != BLITZDB_COLUMN_FIELD ||
             (reducer != BLITZDB_REDUCE_NONE && source->field != NULL &&
              source->field->is.kind != BLITZDB_FIELD_NUMBER)))
            return false;
    }
    static_assert(BLITZDB_COLUMN_GROUP + (int)BLITZDB_REDUCE_AVG == BLITZDB_COLUMN_AVG,
                  "the kinds have one order");
    for (size_t i = 0; i < count; i++) {
        struct bzd_property *property = &stage->output->properties[i];
        property->origin = BZD_FROM_COLUMN;
        property->is_read = true;
        property->column.field = stage->input->properties[stage->slots[2 * i]].column.field;
        property->column.kind = BLITZDB_COLUMN_GROUP + stage->step->terms[i].reducer;
    }
    return count > 0;
}

static bool push_down_sort(const struct bzd_stage *stage) {
    struct bzd_property *properties = stage->input->properties;
    for (size_t i = 0; i < stage->step->term_count; i++)
        if (properties[stage->slots[2 * i]].origin != BZD_FROM_COLUMN &&
            properties[stage->slots[2 * i]].origin != BZD_FROM_JSON_FIRST)
            return false;
    /* The loop runs backwards, so that the first of two terms for one property wins. */
    for (size_t i = stage->step->term_count; i-- > 0;) {
        struct bzd_property *property = &properties[stage->slots[2 * i]];
        property->origin = BZD_FROM_COLUMN;
        property->column.order = (int32_t)(i + 1) * (stage->step->terms[i].order < 0 ? -1 : 1);
    }
    return true;
}

/**
 * Pushes the leading steps down into the query. An APPLY changes neither the order nor the number of rows, so
 * a SORT or LIMIT can be moved before it.
 */
static void push_down(struct bzd_stage_plan *plan, blitzdb_query *query) {
    uint32_t earliest = BLITZDB_STEP_GROUP; /* The query groups, sorts and limits in this order. */
    for (size_t i = 0; i < plan->stage_count; i++) {
        struct bzd_stage *stage = &plan->stages[i];
        if (stage->kind == BLITZDB_STEP_APPLY && earliest == BLITZDB_STEP_GROUP)
            earliest++;
        if (stage->kind <= BLITZDB_STEP_APPLY)
            continue;
        if (stage->kind < earliest || (stage->kind == BLITZDB_STEP_GROUP && !push_down_group(stage)) ||
            (stage->kind == BLITZDB_STEP_SORT && !push_down_sort(stage)))
            return;
        if (stage->kind == BLITZDB_STEP_LIMIT) {
            query->offset = stage->step->offset;
            query->limit = stage->step->limit;
            plan->is_empty = query->limit == 0;
        }
        plan->source = stage->output;
        earliest = stage->kind + 1;
        stage->kind = 0;
    }
}

static void plan_columns(const struct planning *planning, const struct bzd_stage_plan *plan) {
    blitzdb_query *query = &planning->execution->query;
    blitzdb_column *columns = bzd_execution_alloc(planning->execution, plan->source->count, sizeof *columns);
    for (size_t i = 0; columns != NULL && i < plan->source->count; i++) {
        struct bzd_property *property = &plan->source->properties[i];
        if (property->origin == BZD_FROM_COLUMN && !property->is_read && plan->result != plan->source)
            property->origin = BZD_FROM_STAGE; /* No step reads the property before a GROUP drops it. */
        if (property->origin != BZD_FROM_COLUMN)
            continue;
        property->position = (uint8_t)query->column_count;
        columns[query->column_count++] = property->column;
    }
    query->columns = columns;
    if (planning->loads_all && planning->type == BLITZDB_TYPE_HASH && plan->result == planning->keys)
        query->flags |= BLITZDB_QUERY_WHOLE_HASH;
}

/**
 * Chooses the returned properties. If several have the same name, the result has the value of the newest at
 * the position of the oldest.
 */
static void plan_result(const struct planning *planning, struct bzd_stage_plan *plan) {
    for (size_t i = 0; i < plan->result->count; i++) {
        const struct bzd_property *newest = find_property(planning, plan->result->properties[i].name);
        if (newest != NULL &&
            memchr(plan->returned, (int)(newest - plan->result->properties), plan->returned_count) == NULL)
            plan->returned[plan->returned_count++] = (uint8_t)(newest - plan->result->properties);
    }
}

bool bzd_stage_planner_run(struct bzd_stage_plan *plan, struct bzd_execution *execution,
                           const blitzdb_pipeline *pipeline) {
    plan->stage_count = pipeline->step_count;
    plan->stages = bzd_execution_alloc(execution, plan->stage_count, sizeof *plan->stages);
    plan->source = bzd_execution_alloc(execution, 1, sizeof *plan->source);
    if (execution->status != BLITZDB_OK)
        return false;
    struct planning planning = {execution, pipeline, plan->source, plan->source,
                                .type = execution->view.declared->type};
    plan_loads(&planning);
    for (; planning.step < plan->stage_count && execution->status == BLITZDB_OK; planning.step++)
        plan_stage(&planning, &plan->stages[planning.step]);
    if (execution->status != BLITZDB_OK)
        return false;
    plan->result = planning.schema;
    plan_limits(plan);
    push_down(plan, &execution->query);
    plan_columns(&planning, plan);
    plan_result(&planning, plan);
    return execution->status == BLITZDB_OK;
}
