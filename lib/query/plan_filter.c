#include "query/planner.h"

#include "query/json_column.h"

/** A predicate that is tested on each value of a field. */
struct value_test {
    struct bzd_execution *execution;
    const struct bzd_plan *test;
    bool has_passed;
};

static bool test_value(void *user, struct bzd_slice bytes) {
    struct value_test *state = user;
    const struct bzd_plan *test = state->test;
    uint64_t code;
    if (test->field->is.kind == BLITZDB_FIELD_NUMBER)
        state->has_passed =
            bzd_field_number(test->field, bytes, &code) && code >= test->low && code <= test->high;
    else
        state->has_passed = bzd_word_test_value(state->execution, test->words, &test->field->is, bytes);
    return !state->has_passed && bzd_execution_step(state->execution, 1);
}

/** Looks up each word or number of a value in the hash table of an OR's values. */
static bool find_in_values(void *user, struct bzd_slice bytes) {
    struct value_test *state = user;
    const struct bzd_field *field = state->test->values_field;
    struct bzd_codes codes = {.bytes = bytes};
    while (!state->has_passed && bzd_field_next(field, &codes) && bzd_execution_step(state->execution, 1)) {
        const uint64_t hash = bzd_plan_hash_code(codes.code);
        uint64_t at = hash;
        const struct bzd_plan *part = bzd_lookup_table_next(&state->test->values, hash, &at)->item;
        state->has_passed = part != NULL && part->low == codes.code &&
                            (part->words == NULL ||
                             bzd_word_test_word(state->execution, part->words, &field->is, codes.word));
    }
    return !state->has_passed && bzd_execution_step(state->execution, 1);
}

/**
 * Returns those of `keys` in which some value of a field passes a predicate, or is in the hash table of an
 * OR's values.
 */
static uint64_t select_by_values(const struct bzd_plan *test, const struct bzd_field *field,
                                 struct bzd_key_batch *batch, uint64_t keys) {
    uint64_t passed = 0;
    bzd_key_batch_load(batch, keys, true);
    while (keys != 0) {
        const unsigned i = bzd_key_batch_next(&keys);
        struct value_test state = {batch->execution, test, false};
        if (bzd_json_column_charge(batch->execution, field, batch->pairs[i].entry) &&
            !bzd_field_each_value(field, batch->pairs[i].entry, batch->execution->view.now_ms,
                                  test->values.count > 0 ? find_in_values : test_value, &state))
            bzd_execution_fail(batch->execution, BLITZDB_NO_MEMORY, field->is.name, "could not be read");
        passed |= (uint64_t)state.has_passed << i;
    }
    return passed;
}

/**
 * Evaluates one predicate. The function is not inlined, because its array would then be on the stack once for
 * each level of the filter.
 */
static __attribute__((noinline)) uint64_t select_by_test(const struct bzd_plan *test,
                                                         struct bzd_key_batch *batch, uint64_t keys) {
    union {
        uint64_t codes[BZD_KEY_BATCH_MAX];
        double distances[BZD_KEY_BATCH_MAX];
        struct bzd_slice bytes[BZD_KEY_BATCH_MAX];
    } read;
    uint64_t passed = 0;
    for (uint64_t left = test->text_fields; left != 0;)
        passed |= select_by_values(test, &batch->execution->view.fields[bzd_key_batch_next(&left)], batch,
                                   keys ^ passed);
    if (test->text_fields != 0)
        return passed;
    if (test->field->json != NULL && test->field != batch->coded && test->measure == NULL &&
        test->filter->test != BLITZDB_TEST_PRESENT)
        return select_by_values(test, test->field, batch, keys);
    if (test->field->is.kind == BLITZDB_FIELD_NUMBER) {
        for (keys = bzd_key_batch_numbers(batch, keys, test->field, read.codes); keys != 0;) {
            unsigned i = bzd_key_batch_next(&keys);
            passed |= (uint64_t)(read.codes[i] - test->low <= test->high - test->low) << i;
        }
        return passed;
    }
    if (test->filter->test == BLITZDB_TEST_PRESENT)
        return bzd_key_batch_with_field(batch, keys, test->field);
    keys = test->measure != NULL ? bzd_field_distance_of_keys(test->measure, batch, keys, read.distances)
                                 : bzd_key_batch_bytes(batch, keys, test->field, read.bytes);
    while (keys != 0) {
        unsigned i = bzd_key_batch_next(&keys);
        if (test->measure != NULL
                ? read.distances[i] <= test->radius
                : bzd_word_test_value(batch->execution, test->words, &test->field->is, read.bytes[i]))
            passed |= (uint64_t)1 << i;
    }
    return passed;
}

uint64_t bzd_plan_select_by_entries(const struct bzd_plan *plan, struct bzd_key_batch *batch, uint64_t keys) {
    if (keys == 0 || plan->cost == 0 || !bzd_execution_step(batch->execution, BZD_KEY_BATCH_MAX / 4))
        return 0;
    if (plan->field != NULL)
        return select_by_test(plan, batch, keys);
    uint64_t undecided = keys;
    if (plan->values.count > 0)
        undecided ^= select_by_values(plan, plan->values_field, batch, keys);
    const size_t part_count = plan->values.count < plan->part_count ? plan->part_count : 0;
    for (size_t i = 0; i < part_count && undecided != 0; i++) {
        if (plan->parts[i].is_in_values)
            continue;
        uint64_t passed = bzd_plan_select_by_entries(&plan->parts[i], batch, undecided);
        undecided = bzd_plan_is_and(plan) ? passed : undecided ^ passed;
    }
    return bzd_plan_is_and(plan) || plan->filter->test == BLITZDB_TEST_NOT ? undecided : keys ^ undecided;
}

uint64_t bzd_plan_select(const struct bzd_plan *plan, struct bzd_key_batch *batch, uint64_t keys) {
    return plan->has_text && keys != 0 ? batch->execution->text->select(plan, batch, keys)
                                       : bzd_plan_select_by_entries(plan, batch, keys);
}

uint64_t bzd_plan_recheck(const struct bzd_plan *root, const struct bzd_plan *test,
                          struct bzd_key_batch *batch, uint64_t keys) {
    for (const struct bzd_plan *part = test; part != root; part = part->parent) {
        const struct bzd_plan *whole = part->parent;
        for (size_t i = 0; bzd_plan_is_and(whole) && i < whole->part_count; i++)
            if (&whole->parts[i] != part)
                keys = bzd_plan_select(&whole->parts[i], batch, keys);
    }
    return test->is_exact ? keys : bzd_plan_select(test, batch, keys);
}
