#include "query/highlight.h"

#include "query/datum.h"
#include "query/text_term.h"

/** Returns true if a plan looks for a case-folded word in one of `fields`. */
static bool looks_for(struct bzd_execution *execution, const struct bzd_plan *plan, uint64_t fields,
                      struct bzd_slice word) {
    if (!plan->has_score || !bzd_execution_step(execution, 1))
        return false;
    if ((plan->text_fields & fields) != 0 && plan->filter->test != BLITZDB_TEST_EQUAL)
        return bzd_word_test_word(execution, plan->words, &plan->field->is, word);
    for (const struct bzd_term *term = plan->terms; term != NULL && bzd_execution_step(execution, 1);
         term = term->next)
        for (size_t i = 0; i < term->form_count; i++)
            if ((term->forms[i].fields & fields) != 0 && bzd_slice_equal(term->forms[i].word, word))
                return true;
    for (size_t i = 0; i < plan->part_count; i++)
        if (looks_for(execution, &plan->parts[i], fields, word))
            return true;
    return false;
}

static void append(struct bzd_highlight *output, struct bzd_execution *execution, const void *bytes,
                   size_t size) {
    if (size > output->capacity - output->size) {
        const size_t capacity = 2 * (output->size + size);
        uint8_t *grown = bzd_execution_grow(execution, output->bytes, output->size, capacity, 1);
        if (grown == NULL)
            return;
        output->bytes = grown;
        output->capacity = capacity;
    }
    if (size > 0)
        memcpy(output->bytes + output->size, bytes, size);
    output->size += size;
}

void bzd_highlight(struct bzd_highlight *output, struct bzd_execution *execution,
                   const struct bzd_field *field, blitzdb_datum *datum) {
    const blitzdb_bytes *marks = execution->query.highlight;
    const struct bzd_slice text = bzd_datum_bytes(datum);
    const uint8_t *copied = text.data;
    uint8_t folded[BZD_WORD_SIZE_MAX];
    struct bzd_slice word;
    if (execution->text == NULL || !field->is_inverted || datum->kind != BLITZDB_DATUM_BYTES)
        return;
    output->size = 0;
    for (size_t at = 0; bzd_words_next(&field->is, text, &at, &word) && bzd_execution_step(execution, 1);) {
        if (!looks_for(execution, execution->text->root, (uint64_t)1 << (field - execution->view.fields),
                       bzd_words_fold_into(folded, sizeof folded, word)))
            continue;
        append(output, execution, copied, (size_t)((const uint8_t *)word.data - copied));
        append(output, execution, marks[0].data, marks[0].size);
        append(output, execution, word.data, word.size);
        append(output, execution, marks[1].data, marks[1].size);
        copied = (const uint8_t *)word.data + word.size;
    }
    if (output->size == 0)
        return;
    append(output, execution, copied, text.size - (size_t)(copied - (const uint8_t *)text.data));
    *datum = blitzdb_datum_bytes(output->bytes, output->size);
}
