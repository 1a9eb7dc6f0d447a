/* Runs a pipeline: it reads the rows of the query, passes them through the stages, and returns them. */
#include "aggregate/group_stage.h"
#include "aggregate/json_values.h"
#include "aggregate/sort_stage.h"
#include "aggregate/stage_planner.h"
#include "base/error.h"
#include "base/number.h"
#include "query/db_query.h"
#include "write/core.h"

enum { STEPS_MAX = 1024, TERMS_MAX = 1024 };

struct aggregation {
    struct bzd_scratch scratch; /* comes first, because its callbacks cast it to this struct */
    void *block;                /* the scratch memory, which is reused for each row */
    size_t block_size;
    struct bzd_stage_plan plan;
    struct bzd_json_values json;
    blitzdb_row_fn fn;
    void *user;
    uint64_t returned;
    bool counts; /* the caller wants the total */
    struct bzd_execution execution;
};

static bool refill_scratch(struct bzd_scratch *scratch, size_t size) {
    struct aggregation *self = (struct aggregation *)scratch;
    scratch->spare_size = self->block_size = self->block_size + size + 1024;
    scratch->spare = self->block = bzd_execution_alloc(&self->execution, self->block_size, 1);
    if (self->block == NULL)
        scratch->spare_size = self->block_size = 0;
    return self->block != NULL;
}

static bool count_steps(struct bzd_scratch *scratch, size_t steps) {
    return bzd_execution_step(&((struct aggregation *)scratch)->execution, steps);
}

static void begin_row(struct aggregation *self) {
    self->scratch.spare = self->block;
    self->scratch.spare_size = self->block_size;
}

/* -- The result -------------------------------------------------------------------------------------- */

/** Formats the text of a number that an expression has computed, or of each such number in a list. */
static void add_texts(blitzdb_datum *value, struct bzd_scratch *scratch) {
    bzd_operand_add_text(value, scratch);
    blitzdb_datum *items =
        value->kind == BLITZDB_DATUM_LIST ? bzd_scratch_alloc(scratch, value->bytes.size) : NULL;
    if (items == NULL)
        return;
    for (int64_t i = 0; i < value->integer; i++) {
        items[i] = ((const blitzdb_datum *)value->bytes.data)[i];
        bzd_operand_add_text(&items[i], scratch);
    }
    value->bytes.data = items;
}

static bool is_returned(const struct bzd_stage_plan *plan, blitzdb_bytes name) {
    for (size_t i = 0; i < plan->returned_count; i++) {
        const char *other = plan->result->properties[plan->returned[i]].name;
        if (strlen(other) == name.size && (name.size == 0 || memcmp(other, name.data, name.size) == 0))
            return true;
    }
    return false;
}

static bool return_row(struct aggregation *self) {
    const struct bzd_stage_plan *plan = &self->plan;
    const struct bzd_schema *schema = plan->result;
    const blitzdb_datum *hash = &schema->values[BZD_SLOT_HASH];
    const size_t hash_count = bzd_execution_wants_hash(&self->execution) ? (size_t)hash->integer : 0;
    const bool has_key = schema->properties[BZD_SLOT_KEY].origin == BZD_FROM_KEY;
    blitzdb_datum *columns =
        bzd_scratch_alloc(&self->scratch, (2 * plan->returned_count + hash_count) * sizeof *columns);
    blitzdb_row row = {has_key ? schema->values[BZD_SLOT_KEY].bytes : (blitzdb_bytes){0}, columns, 0};
    if (columns == NULL)
        return false;
    for (size_t i = 0; i < plan->returned_count; i++) {
        const struct bzd_property *property = &schema->properties[plan->returned[i]];
        const blitzdb_datum *value = &schema->values[plan->returned[i]];
        if (value->kind == BLITZDB_DATUM_NONE && has_key && property->origin == BZD_FROM_COLUMN)
            continue;
        columns[row.column_count++] = blitzdb_datum_text(property->name);
        columns[row.column_count++] = *value;
        if (property->origin == BZD_FROM_EXPRESSION)
            add_texts(&columns[row.column_count - 1], &self->scratch);
    }
    for (size_t i = 0; i < hash_count; i += 2) {
        const blitzdb_datum *pair = (const blitzdb_datum *)hash->bytes.data + i;
        if (!is_returned(plan, pair->bytes)) {
            columns[row.column_count++] = pair[0];
            columns[row.column_count++] = pair[1];
        }
    }
    return !self->scratch.has_failed && self->fn(self->user, &row) == 0;
}

/* -- The stages -------------------------------------------------------------------------------------- */

/**
 * Passes the current row through the stages from index `first` on. Returns false if no more rows are needed.
 */
static bool push_row(struct aggregation *self, size_t first) {
    struct bzd_execution *execution = &self->execution;
    const struct bzd_stage_plan *plan = &self->plan;
    for (size_t i = first; i < plan->stage_count; i++) {
        struct bzd_stage *stage = &plan->stages[i];
        const uint64_t number = stage->received++;
        blitzdb_datum *values = stage->input->values, result;
        if (stage->expression != NULL) {
            if (!bzd_execution_step(execution, stage->expression->instruction_count) ||
                !bzd_evaluation_run(stage->expression, values, stage->slots, &self->scratch, &result))
                return false;
            if (stage->kind == BLITZDB_STEP_APPLY)
                values[stage->target] = result;
            else if (!bzd_operand_is_true(&result))
                return true;
        } else if (stage->kind == BLITZDB_STEP_LIMIT) {
            if (number < stage->step->offset)
                return true;
            if (number - stage->step->offset >= stage->step->limit)
                return self->counts && plan->counting >= first && plan->counting <= i &&
                       plan->stages[plan->counting].kind != 0;
        } else if (stage->kind != 0) {
            (stage->kind == BLITZDB_STEP_GROUP ? bzd_group_stage_take : bzd_sort_stage_take)(stage,
                                                                                             execution);
            return execution->status == BLITZDB_OK;
        }
    }
    self->returned++;
    return self->fn == NULL || return_row(self);
}

/** Replaces the two doubles of a point in a struct by the text that a hash would hold. */
static void write_point(blitzdb_datum *value, struct bzd_scratch *scratch) {
    double point[2];
    char *text = bzd_scratch_alloc(scratch, 2 * BZD_DOUBLE_TEXT_MAX + 1);
    if (text == NULL)
        return;
    memcpy(point, value->bytes.data, sizeof point);
    size_t size = bzd_format_double(point[0], text);
    text[size++] = ',';
    *value = blitzdb_datum_bytes(text, size + bzd_format_double(point[1], text + size));
}

static int take_row(void *user, const blitzdb_row *row) {
    struct aggregation *self = user;
    const struct bzd_execution *execution = &self->execution;
    struct bzd_schema *schema = self->plan.source;
    const size_t count = execution->query.column_count;
    begin_row(self);
    for (size_t i = 0; i < schema->count; i++) {
        const struct bzd_property *property = &schema->properties[i];
        blitzdb_datum *value = &schema->values[i];
        if (property->origin == BZD_FROM_KEY) {
            *value = blitzdb_datum_bytes(row->key.data, row->key.size);
        } else if (property->origin == BZD_FROM_COLUMN) {
            *value = row->columns[property->position];
            if (value->kind == BLITZDB_DATUM_NONE)
                *value = blitzdb_datum_none(); /* Drops the text of a malformed field. */
            if (value->kind == BLITZDB_DATUM_BYTES && execution->view.declared->type == BLITZDB_TYPE_STRING &&
                property->field != NULL && property->field->is.kind == BLITZDB_FIELD_POINT)
                write_point(value, &self->scratch);
        } else if (property->origin >= BZD_FROM_JSON_ELEMENTS) {
            *value =
                bzd_json_values_read(&self->json, property->field, property->origin == BZD_FROM_JSON_FIRST);
        }
    }
    if (bzd_execution_wants_hash(execution))
        schema->values[BZD_SLOT_HASH] = bzd_operand_list(
            row->column_count > count ? row->columns + count : NULL, row->column_count - count);
    return execution->status != BLITZDB_OK || !push_row(self, 0);
}

static void run_stages(struct aggregation *self) {
    struct bzd_execution *execution = &self->execution;
    const struct bzd_stage_plan *plan = &self->plan;
    uint64_t *total_out = execution->query.total_out, total = 0;
    const struct bzd_stage *counting =
        plan->counting < plan->stage_count ? &plan->stages[plan->counting] : NULL;
    self->counts = total_out != NULL;
    execution->query.total_out = self->counts && counting != NULL && counting->kind == 0 ? &total : NULL;
    for (struct bzd_stage *stage = plan->stages; stage < plan->stages + plan->stage_count; stage++)
        if (stage->kind == BLITZDB_STEP_GROUP || stage->kind == BLITZDB_STEP_SORT)
            (stage->kind == BLITZDB_STEP_GROUP ? bzd_group_stage_init : bzd_sort_stage_init)(stage,
                                                                                             execution);
    if (execution->status == BLITZDB_OK)
        bzd_query_run(execution, plan->is_empty ? NULL : take_row, self);
    for (size_t i = 0; i < plan->stage_count; i++) {
        struct bzd_stage *stage = &plan->stages[i];
        for (bool goes_on = stage->state != NULL; goes_on && bzd_execution_step(execution, 1);) {
            begin_row(self);
            goes_on = (stage->kind == BLITZDB_STEP_GROUP ? bzd_group_stage_next(stage, execution)
                                                         : bzd_sort_stage_next(stage)) &&
                      execution->status == BLITZDB_OK && push_row(self, i + 1);
        }
    }
    if (self->counts && execution->status == BLITZDB_OK)
        *total_out = counting == NULL ? self->returned : counting->kind == 0 ? total : counting->received;
}

/* -- The call ---------------------------------------------------------------------------------------- */

static bool is_valid_step(const blitzdb_step *step) {
    if (step->kind == BLITZDB_STEP_APPLY || step->kind == BLITZDB_STEP_FILTER)
        return step->expression != NULL && (step->kind == BLITZDB_STEP_FILTER || step->name != NULL);
    if (step->kind == BLITZDB_STEP_LIMIT)
        return true;
    bool is_valid = step->kind != 0 && step->kind < BLITZDB_STEP_LIMIT && step->term_count <= TERMS_MAX &&
                    bzd_size_is_valid(step->terms, step->term_count);
    for (size_t i = 0; is_valid && i < step->term_count; i++) {
        const blitzdb_step_term *term = &step->terms[i];
        const bool is_count = step->kind == BLITZDB_STEP_GROUP && term->reducer == BLITZDB_REDUCE_COUNT;
        is_valid = term->reducer <= BLITZDB_REDUCE_FIRST_VALUE &&
                   (term->source != NULL || (is_count && term->name != NULL));
    }
    return is_valid;
}

static bool check_pipeline(struct bzd_execution *execution, const blitzdb_pipeline *pipeline) {
    const blitzdb_query *query = &execution->query;
    if ((query->column_count | query->offset | query->limit) != 0 || bzd_execution_wants_hash(execution))
        return bzd_execution_fail(execution, BLITZDB_INVALID, NULL,
                                  "the query of a pipeline has columns or limits; use steps instead");
    bool is_valid = pipeline != NULL && pipeline->struct_size == sizeof *pipeline &&
                    bzd_size_is_valid(pipeline->steps, pipeline->step_count) &&
                    bzd_size_is_valid(pipeline->parameters, pipeline->parameter_count);
    if (is_valid && pipeline->step_count > STEPS_MAX)
        return bzd_execution_fail(execution, BLITZDB_INVALID, NULL, "A pipeline has at most 1024 steps");
    for (size_t i = 0; is_valid && i < pipeline->step_count; i++)
        is_valid = is_valid_step(&pipeline->steps[i]);
    for (size_t i = 0; is_valid && i < pipeline->parameter_count; i++) {
        const blitzdb_search_parameter *parameter = &pipeline->parameters[i];
        is_valid = bzd_size_is_valid(parameter->name.data, parameter->name.size) &&
                   bzd_size_is_valid(parameter->value.data, parameter->value.size);
    }
    return is_valid || bzd_execution_fail(execution, BLITZDB_INVALID, NULL,
                                          "a pipeline needs its struct_size, and each step a known kind, the "
                                          "members of that kind, and at most 1024 terms");
}

blitzdb_status blitzdb_pipeline_execute(blitzdb *db, const blitzdb_query *query,
                                        const blitzdb_pipeline *pipeline, blitzdb_row_fn fn, void *user) {
    struct aggregation self = {
        .scratch = {.refill = refill_scratch, .step = count_steps}, .fn = fn, .user = user};
    struct bzd_execution *execution = &self.execution;
    self.json = (struct bzd_json_values){.execution = execution, .scratch = &self.scratch};
    const blitzdb_status status = bzd_query_begin(execution, db, query);
    if (status != BLITZDB_OK)
        return status;
    if (check_pipeline(execution, pipeline) && bzd_stage_planner_run(&self.plan, execution, pipeline))
        run_stages(&self);
    return bzd_error_complete(execution->query.error, bzd_execution_end(execution));
}
