#include "questions/answer.h"

bool bzd_answer_init(struct bzd_answer *answer, struct bzd_asking *asking, blitzdb_row_fn fn, void *user) {
    const blitzdb_question *question = &asking->question;
    struct bzd_columns *columns = &answer->columns;
    answer->asking = asking;
    answer->fn = fn;
    answer->user = user;
    if (!bzd_columns_init(columns, asking))
        return false;
    if (question->flags != 0 && (columns->are_grouped || asking->view.declared->type != BLITZDB_TYPE_HASH))
        return bzd_asking_fail(asking, BLITZDB_INVALID, NULL,
                               "the flag WHOLE_HASH is not for structs or groups; name columns");
    if (fn != NULL &&
        (question->limit == 0 || __builtin_add_overflow(question->offset, question->limit, &answer->end)))
        answer->end = UINT64_MAX;
    answer->kept = (struct bzd_ranking){.asking = asking,
                                        .criteria = columns->criteria,
                                        .criterion_count = columns->criterion_count,
                                        .wanted = answer->end};
    return true;
}

static void read_datum(const struct bzd_answer *answer, const void *subject, size_t column,
                       blitzdb_datum *datum_out) {
    if (answer->grouping != NULL)
        bzd_grouping_read(answer->grouping, subject, column, datum_out);
    else
        bzd_column_read(&answer->columns.all[column], subject, answer->asking->view.now_ms, datum_out);
}

static bool reserve(struct bzd_answer *answer, size_t count) {
    if (count <= answer->capacity)
        return true;
    answer->capacity += count;
    answer->data = bzd_asking_alloc(answer->asking, answer->capacity, sizeof *answer->data);
    return answer->data != NULL;
}

/** Puts names and values behind the columns, and returns how many data that makes in all. */
static size_t read_hash(struct bzd_answer *answer, const uint8_t *block) {
    const struct bzd_view *view = &answer->asking->view;
    size_t count = answer->columns.count;
    struct bzd_entry entry;
    struct bzd_value hash;
    bzd_entry_decode_general(block, &entry);
    bzd_value_of_entry(&hash, (struct bzd_home){.heap = view->heap}, &entry);
    const size_t length = (size_t)bzd_value_count(&hash);
    if (!reserve(answer, count + 2 * length))
        return 0;
    for (size_t rank = 0; rank < length && bzd_asking_step(answer->asking, 1); rank++) {
        struct bzd_decoded field;
        bzd_value_at(&hash, rank, &field);
        if (bzd_is_past(field.element.expire_at_ms, view->now_ms))
            continue;
        answer->data[count++] = blitzdb_datum_bytes(field.element.data, field.element.size);
        answer->data[count++] = blitzdb_datum_bytes(field.element.value, field.element.value_size);
    }
    return count;
}

bool bzd_answer_show(struct bzd_answer *answer, const void *subject) {
    struct bzd_asking *asking = answer->asking;
    if (answer->shown++ < asking->question.offset)
        return true;
    blitzdb_row row = {.column_count =
                           asking->question.flags != 0 ? read_hash(answer, subject) : answer->columns.count};
    if (!bzd_asking_step(asking, 1 + row.column_count) || !reserve(answer, row.column_count))
        return false;
    if (answer->grouping == NULL) {
        struct bzd_entry entry;
        bzd_entry_decode(subject, &entry);
        row.key = (blitzdb_bytes){entry.key.data, entry.key.size};
    }
    for (size_t i = 0; i < answer->columns.count; i++)
        read_datum(answer, subject, i, &answer->data[i]);
    row.columns = answer->data;
    if (answer->fn(answer->user, &row) != 0)
        answer->end = 0;
    return answer->shown < answer->end;
}

bool bzd_answer_show_keys(struct bzd_answer *answer, struct bzd_bunch *bunch, uint64_t keys) {
    enum { AHEAD = 40 }; /* each key loads one behind it, which may be of the next bunch */
    blitzdb_row row = {0};
    bzd_bunch_load(bunch, keys & ~(keys << AHEAD), false);
    bunch->started = keys >> (BZD_BUNCH_MAX - AHEAD);
    while (keys != 0) {
        unsigned i = bzd_bunch_next(&keys);
        bzd_bunch_load_ahead(bunch, i + AHEAD, 0);
        if (answer->shown++ < answer->asking->question.offset)
            continue;
        struct bzd_entry entry;
        bzd_entry_decode(bunch->pairs[i].entry, &entry);
        row.key = (blitzdb_bytes){entry.key.data, entry.key.size};
        if (answer->fn(answer->user, &row) != 0 || answer->shown >= answer->end)
            return false;
    }
    return true;
}

bool bzd_answer_keep(struct bzd_answer *answer, const void *subject) {
    struct bzd_ranked *row = answer->end > 0 ? bzd_ranking_prepare(&answer->kept, subject) : NULL;
    if (row == NULL)
        return false;
    for (size_t i = 0; i < answer->kept.criterion_count; i++)
        read_datum(answer, subject, answer->kept.criteria[i].column, &row->data[i]);
    bzd_ranking_offer(&answer->kept);
    return answer->kept.criterion_count > 0 || answer->kept.count < answer->end;
}

bool bzd_answer_show_kept(struct bzd_answer *answer) {
    enum { AHEAD = 8 };
    const size_t count = bzd_ranking_finish(&answer->kept);
    for (size_t i = 0; i < count; i++) {
        if (i + AHEAD < count)
            __builtin_prefetch(answer->kept.rows[i + AHEAD]->subject);
        if (!bzd_answer_show(answer, answer->kept.rows[i]->subject))
            return false;
    }
    return answer->asking->status == BLITZDB_OK;
}
