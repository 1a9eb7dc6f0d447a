#include "index/filter.h"

#include <blitzdb/filters.h>

#include "base/alloc.h"
#include "base/error.h"
#include "expression/expression.h"

enum { FILTER_COST_MAX = 256, FILTER_COPY_COST = 8 };
_Static_assert(BZD_OP_PROPERTY < 64, "a set of operations must fit into 64 bits");

struct bzd_index_filter {
    const blitzdb_env *env;
    struct bzd_expression *expression;
    struct bzd_field fields[]; /**< one for each property of the expression; `@__key` has no `heap` */
};

static blitzdb_status init_property(struct bzd_field *field, const char *name, const blitzdb_index *declared,
                                    const blitzdb_env *env, blitzdb_error *error) {
    const blitzdb_field *known = declared->fields, *end = known + declared->field_count;
    while (known < end && strcmp(known->name, name) != 0)
        known++;
    field->is = known < end ? *known : (blitzdb_field){.name = name, .kind = BLITZDB_FIELD_WORD};
    if (declared->type == BLITZDB_TYPE_HASH) {
        bzd_field_set_source(field, field->is.source != NULL ? field->is.source : name);
        return BLITZDB_OK;
    }
    if (known == end && (declared->type != BLITZDB_TYPE_JSON || name[0] != '$'))
        return bzd_error_set(error, BLITZDB_INVALID, 0,
                             "the filter uses '@%.64s'; declare it as a field of the index", name);
    const blitzdb_status status =
        declared->type == BLITZDB_TYPE_JSON ? bzd_field_set_path(field, env, error) : BLITZDB_OK;
    if (field->json != NULL)
        field->json->takes_any_kind = known == end;
    return status;
}

/**
 * Estimates the cost of a filter, as the number of passes that one evaluation can make over the longest
 * property. A filter runs under the index lock and must produce a result for every key, so it cannot be
 * aborted while it runs. Its cost is therefore limited when it is compiled.
 */
static uint32_t cost_of(const struct bzd_expression *expression) {
#define BIT(name) ((uint64_t)1 << BZD_OP_##name)
    const uint64_t copying = BIT(UPPER) | BIT(LOWER) | BIT(FORMAT) | BIT(SPLIT) | BIT(GEODISTANCE);
    const uint64_t passing_on = (copying ^ BIT(GEODISTANCE)) | BIT(CASE) | BIT(TO_STR) | BIT(SUBSTR);
#undef BIT
    /* For each value on the stack, this is the number of properties that it can contain. */
    uint32_t sizes[BZD_EVALUATION_STACK_MAX], *top = sizes, cost = 0;
    for (size_t i = 0; i < expression->instruction_count; i++) {
        const unsigned operation = expression->instructions[i].operation;
        uint32_t size = 0;
        for (unsigned left = expression->instructions[i].count; left > 0; left--)
            size += *--top;
        cost += (copying >> operation & 1) != 0 ? size * FILTER_COPY_COST : size;
        *top++ = (passing_on >> operation & 1) != 0 ? size : operation == BZD_OP_PROPERTY;
    }
    return cost;
}

__attribute__((cold)) blitzdb_status bzd_index_filter_create(const blitzdb_index *declared,
                                                             struct bzd_heap *heap, const blitzdb_env *env,
                                                             struct bzd_index_filter **filter_out,
                                                             blitzdb_error *error) {
    struct bzd_expression *expression;
    blitzdb_status status = bzd_expression_compile(
        env, bzd_slice_of(declared->filter, strlen(declared->filter)), NULL, 0, &expression, error);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_index_filter *filter =
        bzd_alloc_zeroed(env, sizeof *filter + expression->property_count * sizeof *filter->fields);
    if (filter == NULL) {
        bzd_free(env, expression);
        return BLITZDB_NO_MEMORY;
    }
    filter->env = env;
    filter->expression = expression;
    *filter_out = filter;
    if (cost_of(expression) > FILTER_COST_MAX)
        return bzd_error_set(error, BLITZDB_INVALID, 0,
                             "the filter reads or copies fields too often; simplify it");
    for (size_t i = 0; i < expression->property_count && status == BLITZDB_OK; i++)
        if (strcmp(expression->properties[i], "__key") != 0) {
            filter->fields[i].heap = heap;
            status = init_property(&filter->fields[i], expression->properties[i], declared, env, error);
        }
    return status;
}

__attribute__((cold)) void bzd_index_filter_destroy(struct bzd_index_filter *filter) {
    if (filter == NULL)
        return;
    for (size_t i = 0; i < filter->expression->property_count; i++)
        bzd_json_field_destroy(filter->fields[i].json);
    bzd_free(filter->env, filter->expression);
    bzd_free(filter->env, filter);
}

/** One evaluation of a filter. */
struct filter_run {
    struct bzd_scratch scratch;
    const blitzdb_env *env;
    void **blocks; /**< the allocated scratch blocks; the first word of each points to the next */
    const struct bzd_field *field;
    blitzdb_datum *value;
};

static bool add_block(struct bzd_scratch *scratch, size_t size) {
    enum { SPARE_SIZE = 4096, LINK_SIZE = 8 };
    struct filter_run *run = (struct filter_run *)scratch;
    void **block = bzd_alloc(run->env, LINK_SIZE + size + SPARE_SIZE);
    if (block == NULL)
        return false;
    *block = run->blocks;
    run->blocks = block;
    scratch->spare = (char *)block + LINK_SIZE;
    scratch->spare_size = size + SPARE_SIZE;
    return true;
}

static bool take_property(void *user, struct bzd_slice bytes) {
    struct filter_run *run = user;
    const struct bzd_field *field = run->field;
    uint64_t code;
    if (field->is.kind == BLITZDB_FIELD_NUMBER) {
        if (bzd_field_number(field, bytes, &code))
            bzd_code_to_datum(field->is.format, code, run->value);
        return false;
    }
    void *copy = field->json != NULL ? bzd_scratch_alloc(&run->scratch, bytes.size) : NULL;
    *run->value =
        blitzdb_datum_bytes(copy != NULL ? memcpy(copy, bytes.data, bytes.size) : bytes.data, bytes.size);
    return false;
}

static bool read_property(struct filter_run *run, const uint8_t *entry) {
    const struct bzd_field *field = run->field;
    struct bzd_entry parts;
    struct bzd_json_document document;
    struct bzd_json_node match;
    if (field->heap == NULL) {
        bzd_entry_decode_general(entry, &parts);
        *run->value = blitzdb_datum_bytes(parts.key.data, parts.key.size);
        return true;
    }
    *run->value = blitzdb_datum_none();
    if (field->json != NULL && field->is.kind == BLITZDB_FIELD_WORD) {
        bzd_json_document_init(&document, field->heap, entry);
        const bool is_found = bzd_json_path_first(&field->json->path, &document.root, &match) == BLITZDB_OK;
        if (is_found && match.kind == BLITZDB_JSON_BOOLEAN)
            *run->value = blitzdb_datum_real(match.integer != 0);
        else if (is_found && field->json->takes_any_kind && bzd_json_is_number(&match))
            *run->value = blitzdb_datum_real(bzd_json_number(&match));
    }
    return run->value->kind != BLITZDB_DATUM_NONE ||
           (bzd_field_each_value(field, entry, 0, take_property, run) && !run->scratch.has_failed);
}

blitzdb_status bzd_index_filter_test(const struct bzd_index_filter *filter, const uint8_t *entry) {
    uint64_t memory[256];
    struct filter_run run = {{memory, sizeof memory, .refill = add_block}, .env = filter->env};
    const size_t count = filter->expression->property_count;
    blitzdb_datum result, *values = bzd_scratch_alloc(&run.scratch, count * sizeof *values);
    bool has_memory = values != NULL;
    for (size_t i = 0; has_memory && i < count; i++) {
        run.field = &filter->fields[i];
        run.value = &values[i];
        has_memory = read_property(&run, entry);
    }
    blitzdb_status status = BLITZDB_NO_MEMORY;
    if (has_memory && bzd_evaluation_run(filter->expression, values, NULL, &run.scratch, &result))
        status = bzd_operand_is_true(&result) ? BLITZDB_OK : BLITZDB_CONDITION_FAILED;
    for (void **block = run.blocks, **next; block != NULL; block = next) {
        next = *block;
        bzd_free(filter->env, block);
    }
    return status;
}
