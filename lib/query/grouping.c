#include "query/grouping.h"

#include "query/datum.h"
#include "query/planner.h"

/** The values of one GROUP column for the keys of a batch. */
struct bzd_group_key {
    size_t column;
    uint64_t present;
    uint64_t ambiguous; /* the keys whose code does not identify the value; `bytes` is set for them */
    uint64_t codes[BZD_KEY_BATCH_MAX];
    struct bzd_slice bytes[BZD_KEY_BATCH_MAX];
};

static bool is_number(const struct bzd_field *field) {
    return field->is.kind == BLITZDB_FIELD_NUMBER;
}

/** Returns true if all keys with this code have the same bytes in the field. */
static inline bool code_holds_word(const struct bzd_view *view, const struct bzd_field *field,
                                   uint64_t code) {
    if (bzd_words_are_folded(&field->is))
        return false;
    return field->is.kind == BLITZDB_FIELD_WORD && bzd_has_one_pair(view, field)
               ? bzd_view_has_one_word(view, field, code)
               : bzd_code_is_whole_word(code);
}

static void read_words(struct bzd_group_key *group_key, const struct bzd_field *field,
                       struct bzd_key_batch *batch, uint64_t keys) {
    const bool is_coded = field == batch->coded && field->is.kind == BLITZDB_FIELD_WORD;
    const bool is_folded = bzd_words_are_folded(&field->is);
    if (field->is.kind == BLITZDB_FIELD_POINT)
        keys = bzd_key_batch_with_field(batch, keys, field);
    group_key->present = is_coded ? keys : bzd_key_batch_bytes(batch, keys, field, group_key->bytes);
    group_key->ambiguous = is_folded ? group_key->present : 0;
    for (uint64_t left = group_key->present; !is_folded && left != 0;) {
        unsigned i = bzd_key_batch_next(&left);
        group_key->codes[i] = is_coded ? batch->pairs[i].code : bzd_code_of_word(field, group_key->bytes[i]);
        group_key->ambiguous |=
            (uint64_t)!code_holds_word(&batch->execution->view, field, group_key->codes[i]) << i;
    }
    if (is_coded)
        bzd_key_batch_bytes(batch, group_key->ambiguous, field, group_key->bytes);
    /* All spellings of a case-insensitive word have the same code and would collide, so the bytes are hashed
     * instead. */
    for (uint64_t left = group_key->present; is_folded && left != 0;) {
        unsigned i = bzd_key_batch_next(&left);
        group_key->codes[i] = bzd_heap_hash(batch->execution->view.heap, group_key->bytes[i]);
    }
}

static void read_group_key(struct bzd_group_key *group_key, const struct bzd_field *field,
                           struct bzd_key_batch *batch, uint64_t keys) {
    if (is_number(field))
        group_key->present = bzd_key_batch_numbers(batch, keys, field, group_key->codes);
    else
        read_words(group_key, field, batch, keys);
    for (keys ^= group_key->present; keys != 0;)
        group_key->codes[bzd_key_batch_next(&keys)] = 0;
}

static bool is_in_group(const struct bzd_grouping *grouping, const struct bzd_row_group *group,
                        unsigned key) {
    for (size_t i = 0; i < grouping->group_key_count; i++) {
        const struct bzd_group_key *group_key = &grouping->group_keys[i];
        const struct bzd_accumulator *accumulator = &group->accumulators[group_key->column];
        if (accumulator->code != group_key->codes[key] ||
            accumulator->count != (group_key->present >> key & 1) ||
            ((group_key->ambiguous >> key & 1) != 0 &&
             !bzd_slice_equal(accumulator->bytes, group_key->bytes[key])))
            return false;
    }
    return true;
}

static struct bzd_row_group *add_group(struct bzd_grouping *grouping, const uint8_t *entry, unsigned key) {
    struct bzd_row_group *group = bzd_execution_alloc(
        grouping->execution, 1, sizeof *group + grouping->columns->count * sizeof *group->accumulators);
    if (group == NULL)
        return NULL;
    for (size_t i = 0; i < grouping->group_key_count; i++) {
        const struct bzd_group_key *group_key = &grouping->group_keys[i];
        group->accumulators[group_key->column] =
            (struct bzd_accumulator){.count = group_key->present >> key & 1,
                                     .code = group_key->codes[key],
                                     .bytes = group_key->bytes[key]};
    }
    group->entry = entry;
    group->next = grouping->groups;
    grouping->groups = group;
    grouping->table.count++;
    return group;
}

static struct bzd_row_group *find_group(struct bzd_grouping *grouping, const uint8_t *entry, unsigned key) {
    /* The hash starts from a secret, so that nobody can choose numbers that collide. */
    uint64_t hash = grouping->secret;
    for (size_t i = 0; i < grouping->group_key_count; i++)
        hash = bzd_lookup_table_mix(hash ^ grouping->group_keys[i].codes[key]);
    hash |= BZD_CODE_SIGN;
    for (uint64_t at = hash;;) {
        struct bzd_lookup_slot *slot = bzd_lookup_table_next(&grouping->table, hash, &at);
        if (slot->hash == 0)
            *slot = (struct bzd_lookup_slot){hash, add_group(grouping, entry, key)};
        else if (!is_in_group(grouping, slot->item, key))
            continue;
        return slot->item;
    }
}

static bool find_groups(struct bzd_grouping *grouping, struct bzd_key_batch *batch, uint64_t keys) {
    for (size_t i = 0;
         i < grouping->group_key_count && bzd_execution_step(grouping->execution, BZD_KEY_BATCH_MAX); i++)
        read_group_key(&grouping->group_keys[i], grouping->columns->all[grouping->group_keys[i].column].field,
                       batch, keys);
    if (grouping->execution->status != BLITZDB_OK ||
        !bzd_lookup_table_reserve(&grouping->table, grouping->execution, keys))
        return false;
    /* When the scan follows the tree of the GROUP field, the keys of a group are adjacent. */
    const bool are_sorted = grouping->columns->all[grouping->group_keys->column].field == batch->coded;
    for (struct bzd_row_group *group = NULL; keys != 0;) {
        unsigned i = bzd_key_batch_next(&keys);
        if (!are_sorted || group == NULL || !is_in_group(grouping, group, i))
            group = find_group(grouping, batch->pairs[i].entry, i);
        if (group == NULL)
            return false;
        grouping->of_keys[i] = group;
    }
    return true;
}

static inline void add_number(struct bzd_accumulator *accumulator, uint32_t kind, uint32_t format,
                              uint64_t code) {
    if (kind == BLITZDB_COLUMN_MIN || kind == BLITZDB_COLUMN_MAX) {
        if (accumulator->count == 0 || (code < accumulator->code) == (kind == BLITZDB_COLUMN_MIN))
            accumulator->code = code;
    } else if (format == BLITZDB_NUMBER_FLOATING) {
        accumulator->sum += bzd_real_of_code(code);
    } else {
        const uint64_t sign = format == BLITZDB_NUMBER_SIGNED ? BZD_CODE_SIGN : 0;
        accumulator->code += code ^ sign;
        accumulator->high += (accumulator->code < (code ^ sign)) - (code < sign);
    }
    accumulator->count++;
}

static void add_word(struct bzd_accumulator *accumulator, const struct bzd_column *column,
                     struct bzd_slice word) {
    if (accumulator->count++ == 0 || (bzd_words_compare(&column->field->is, word, accumulator->bytes) < 0) ==
                                         (column->kind == BLITZDB_COLUMN_MIN))
        accumulator->bytes = word;
}

static void add_numbers(const struct bzd_grouping *grouping, size_t index, struct bzd_key_batch *batch,
                        uint64_t keys) {
    const struct bzd_column *column = &grouping->columns->all[index];
    const uint32_t kind = column->kind, format = column->field->is.format;
    uint64_t codes[BZD_KEY_BATCH_MAX];
    keys = bzd_key_batch_numbers(batch, keys, column->field, codes);
    if (grouping->group_key_count == 0 && format == BLITZDB_NUMBER_FLOATING &&
        (kind == BLITZDB_COLUMN_SUM || kind == BLITZDB_COLUMN_AVG)) {
        struct bzd_accumulator *accumulator = &grouping->groups->accumulators[index];
        /* Each addition depends on the previous one, so the sum is kept in a register instead of memory. */
        double sum = accumulator->sum;
        for (; keys != 0; accumulator->count++)
            sum += bzd_real_of_code(codes[bzd_key_batch_next(&keys)]);
        accumulator->sum = sum;
    }
    while (keys != 0) {
        unsigned i = bzd_key_batch_next(&keys);
        add_number(&grouping->of_keys[i]->accumulators[index], kind, format, codes[i]);
    }
}

static void add_column(const struct bzd_grouping *grouping, size_t index, struct bzd_key_batch *batch,
                       uint64_t keys) {
    const struct bzd_column column = grouping->columns->all[index];
    struct bzd_row_group *const *groups = grouping->of_keys;
    if (column.kind == BLITZDB_COLUMN_COUNT) {
        for (keys = column.field != NULL ? bzd_key_batch_with_field(batch, keys, column.field) : keys;
             keys != 0;)
            groups[bzd_key_batch_next(&keys)]->accumulators[index].count++;
    } else if (is_number(column.field)) {
        add_numbers(grouping, index, batch, keys);
    } else {
        struct bzd_slice bytes[BZD_KEY_BATCH_MAX];
        for (keys = bzd_key_batch_bytes(batch, keys, column.field, bytes); keys != 0;) {
            unsigned i = bzd_key_batch_next(&keys);
            add_word(&groups[i]->accumulators[index], &column, bytes[i]);
        }
    }
}

bool bzd_grouping_take(void *user, struct bzd_key_batch *batch, uint64_t keys) {
    struct bzd_grouping *grouping = user;
    if (grouping->group_key_count > 0 && !find_groups(grouping, batch, keys))
        return false;
    for (size_t i = 0;
         i < grouping->columns->count && bzd_execution_step(grouping->execution, BZD_KEY_BATCH_MAX); i++)
        if (grouping->columns->all[i].kind != BLITZDB_COLUMN_GROUP)
            add_column(grouping, i, batch, keys);
    return grouping->execution->status == BLITZDB_OK;
}

void bzd_grouping_take_count(struct bzd_grouping *grouping, uint64_t count) {
    for (size_t i = 0; i < grouping->columns->count; i++)
        grouping->groups->accumulators[i].count = count;
}

struct bzd_grouping *bzd_grouping_create(struct bzd_execution *execution, const struct bzd_columns *columns) {
    size_t count = 0;
    for (size_t i = 0; i < columns->count; i++)
        count += columns->all[i].kind == BLITZDB_COLUMN_GROUP;
    struct bzd_grouping *grouping = bzd_execution_alloc(execution, 1, sizeof *grouping);
    if (grouping == NULL)
        return NULL;
    grouping->execution = execution;
    grouping->columns = columns;
    grouping->secret = bzd_hash(execution->view.heap->hash_key, BLITZDB_KEYSPACES_MAX, bzd_slice_of("", 0));
    grouping->group_keys = bzd_execution_alloc(execution, count, sizeof *grouping->group_keys);
    if (grouping->group_keys == NULL || (count == 0 && add_group(grouping, NULL, 0) == NULL))
        return NULL;
    for (size_t i = 0; i < columns->count; i++)
        if (columns->all[i].kind == BLITZDB_COLUMN_GROUP)
            grouping->group_keys[grouping->group_key_count++].column = i;
    for (size_t i = 0; i < BZD_KEY_BATCH_MAX; i++)
        grouping->of_keys[i] = grouping->groups;
    return grouping;
}

const struct bzd_field *bzd_grouping_field(const struct bzd_grouping *grouping) {
    const struct bzd_field *field = NULL;
    for (size_t i = 0; i < grouping->columns->count && (field == NULL || !field->is_sorted); i++)
        if (grouping->columns->all[i].field != NULL)
            field = grouping->columns->all[i].field;
    return field;
}

bool bzd_grouping_reads_entries(const struct bzd_grouping *grouping, const struct bzd_field *field) {
    for (size_t i = 0; i < grouping->columns->count; i++)
        if (grouping->columns->all[i].field != NULL && grouping->columns->all[i].field != field)
            return true;
    if (field == NULL || !field->is_sorted || is_number(field))
        return false;
    const struct bzd_pair_run first = bzd_pairs_seek(bzd_execution_tree(grouping->execution, field), 0);
    return first.count > 0 && !code_holds_word(&grouping->execution->view, field, first.pairs->code);
}

static void read_sum(const struct bzd_accumulator *accumulator, uint32_t format, blitzdb_datum *datum_out) {
    if (format == BLITZDB_NUMBER_FLOATING)
        bzd_datum_of_real(accumulator->sum, datum_out);
    else if (accumulator->high == 0)
        bzd_code_to_datum(BLITZDB_NUMBER_UNSIGNED, accumulator->code, datum_out);
    else if (accumulator->high == -1 && accumulator->code >= BZD_CODE_SIGN)
        bzd_code_to_datum(BLITZDB_NUMBER_SIGNED, accumulator->code ^ BZD_CODE_SIGN, datum_out);
    else
        bzd_datum_of_real((double)accumulator->high * 0x1p64 + (double)accumulator->code, datum_out);
}

void bzd_grouping_read(const struct bzd_grouping *grouping, const struct bzd_row_group *group, size_t index,
                       blitzdb_datum *datum_out) {
    const struct bzd_column *column = &grouping->columns->all[index];
    const struct bzd_accumulator *accumulator = &group->accumulators[index];
    if (column->kind == BLITZDB_COLUMN_GROUP)
        bzd_column_read(column, grouping->execution, group->entry, &(struct bzd_buffer){0}, datum_out);
    else if (column->kind == BLITZDB_COLUMN_COUNT)
        bzd_code_to_datum(BLITZDB_NUMBER_UNSIGNED, accumulator->count, datum_out);
    else if (accumulator->count == 0 && column->kind != BLITZDB_COLUMN_SUM)
        *datum_out = blitzdb_datum_none();
    else if (column->kind == BLITZDB_COLUMN_SUM || column->kind == BLITZDB_COLUMN_AVG)
        read_sum(accumulator, column->field->is.format, datum_out);
    else if (is_number(column->field))
        bzd_code_to_datum(column->field->is.format, accumulator->code, datum_out);
    else
        *datum_out = blitzdb_datum_bytes(accumulator->bytes.data, accumulator->bytes.size);
    if (column->kind == BLITZDB_COLUMN_AVG && datum_out->kind != BLITZDB_DATUM_NONE)
        bzd_datum_of_real(datum_out->real / (double)accumulator->count, datum_out);
}
