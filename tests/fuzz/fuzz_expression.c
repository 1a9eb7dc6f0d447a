/* Any text is either refused with a message, or can be evaluated on values of every type within its memory.
 */
#include <stdlib.h>

#include "base/alloc.h"
#include "expression/expression.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

static void evaluate(const struct bzd_expression *expression, blitzdb_datum input, size_t memory_size) {
    const blitzdb_datum items[] = {blitzdb_datum_real(1), blitzdb_datum_text("a")};
    const blitzdb_datum kinds[] = {blitzdb_datum_none(),        blitzdb_datum_integer(INT64_MIN),
                                   blitzdb_datum_real(-2.5),    blitzdb_datum_unsigned(UINT64_MAX),
                                   blitzdb_datum_text("13,52"), blitzdb_datum_bytes(NULL, 0),
                                   bzd_operand_list(items, 2),  input};
    uint8_t slots[BZD_EXPRESSION_PROPERTIES_MAX];
    for (size_t i = 0; i < expression->property_count; i++)
        slots[i] = (uint8_t)expression->properties[i][0] % 8;
    void *memory = malloc(memory_size);
    struct bzd_scratch scratch = {.spare = memory, .spare_size = memory_size};
    blitzdb_datum result;
    require(bzd_evaluation_run(expression, kinds, slots, &scratch, &result) == !scratch.has_failed);
    require(result.kind <= BLITZDB_DATUM_LIST && bzd_operand_compare(&result, &result) == 0);
    free(memory);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const blitzdb_search_parameter parameter = {{"p", 1}, {data, size}};
    const blitzdb_env *env = blitzdb_env_default();
    struct bzd_expression *expression = NULL;
    blitzdb_error error = {0};
    const blitzdb_status status =
        bzd_expression_compile(env, bzd_slice_of(data, size), &parameter, 1, &expression, &error);
    require(status == BLITZDB_OK ? expression != NULL : error.status == status && error.text[0] != '\0');
    if (status == BLITZDB_OK) {
        evaluate(expression, blitzdb_datum_bytes(data, size), 1 << 16);
        evaluate(expression, blitzdb_datum_bytes(data, size), 40);
    }
    bzd_free(env, expression);
    return 0;
}
