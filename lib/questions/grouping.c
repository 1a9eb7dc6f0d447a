#include "questions/grouping.h"

#include "questions/datum.h"
#include "questions/plan.h"

/** What the keys of a bunch have in a column GROUP. */
struct bzd_trait {
    size_t column;
    uint64_t having;
    uint64_t unsure; /* those whose code does not tell all: they have `bytes` */
    uint64_t codes[BZD_BUNCH_MAX];
    struct bzd_slice bytes[BZD_BUNCH_MAX];
};

static bool is_number(const struct bzd_field *field) {
    return field->is.kind == BLITZDB_FIELD_NUMBER;
}

/** Whether keys with this code have the same bytes. */
static inline bool tells_word(const struct bzd_view *view, const struct bzd_field *field, uint64_t code) {
    if (bzd_words_are_folded(&field->is))
        return false;
    return field->is.kind == BLITZDB_FIELD_WORD && bzd_has_one_pair(field)
               ? bzd_view_has_one_word(view, field, code)
               : bzd_code_is_whole_word(code);
}

static void read_words(struct bzd_trait *trait, const struct bzd_field *field, struct bzd_bunch *bunch,
                       uint64_t keys) {
    const bool is_coded = field == bunch->coded && field->is.kind == BLITZDB_FIELD_WORD;
    const bool is_folded = bzd_words_are_folded(&field->is);
    if (field->is.kind == BLITZDB_FIELD_POINT)
        keys = bzd_bunch_having(bunch, keys, field);
    trait->having = is_coded ? keys : bzd_bunch_bytes(bunch, keys, field, trait->bytes);
    trait->unsure = 0;
    for (uint64_t left = trait->having; left != 0;) {
        unsigned i = bzd_bunch_next(&left);
        trait->codes[i] = is_coded ? bunch->pairs[i].code : bzd_code_of_word(field, trait->bytes[i]);
        trait->unsure |= (uint64_t)!tells_word(&bunch->asking->view, field, trait->codes[i]) << i;
    }
    if (is_coded)
        bzd_bunch_bytes(bunch, trait->unsure, field, trait->bytes);
    /* All spellings of a word have one code, and would crowd the table. */
    for (uint64_t left = trait->having; is_folded && left != 0;) {
        unsigned i = bzd_bunch_next(&left);
        trait->codes[i] = bzd_heap_hash(bunch->asking->view.heap, trait->bytes[i]);
    }
}

static void read_trait(struct bzd_trait *trait, const struct bzd_field *field, struct bzd_bunch *bunch,
                       uint64_t keys) {
    if (is_number(field))
        trait->having = bzd_bunch_numbers(bunch, keys, field, trait->codes);
    else
        read_words(trait, field, bunch, keys);
    for (keys ^= trait->having; keys != 0;)
        trait->codes[bzd_bunch_next(&keys)] = 0;
}

static bool belongs(const struct bzd_grouping *grouping, const struct bzd_key_group *group, unsigned key) {
    for (size_t i = 0; i < grouping->trait_count; i++) {
        const struct bzd_trait *trait = &grouping->traits[i];
        const struct bzd_tally *tally = &group->tallies[trait->column];
        if (tally->code != trait->codes[key] || tally->count != (trait->having >> key & 1) ||
            ((trait->unsure >> key & 1) != 0 && !bzd_slice_equal(tally->bytes, trait->bytes[key])))
            return false;
    }
    return true;
}

static struct bzd_key_group *add_group(struct bzd_grouping *grouping, const uint8_t *entry, unsigned key) {
    struct bzd_key_group *group = bzd_asking_alloc(
        grouping->asking, 1, sizeof *group + grouping->columns->count * sizeof *group->tallies);
    if (group == NULL)
        return NULL;
    for (size_t i = 0; i < grouping->trait_count; i++) {
        const struct bzd_trait *trait = &grouping->traits[i];
        group->tallies[trait->column] = (struct bzd_tally){
            .count = trait->having >> key & 1, .code = trait->codes[key], .bytes = trait->bytes[key]};
    }
    group->entry = entry;
    group->next = grouping->groups;
    grouping->groups = group;
    grouping->table.count++;
    return group;
}

static struct bzd_key_group *find_group(struct bzd_grouping *grouping, const uint8_t *entry, unsigned key) {
    /* Begins with a secret, so that nobody can choose numbers that crowd the table. */
    uint64_t hash = grouping->secret;
    for (size_t i = 0; i < grouping->trait_count; i++)
        hash = bzd_slots_mix(hash ^ grouping->traits[i].codes[key]);
    hash |= BZD_CODE_SIGN;
    for (uint64_t at = hash;;) {
        struct bzd_slot *slot = bzd_slots_next(&grouping->table, hash, &at);
        if (slot->hash == 0)
            *slot = (struct bzd_slot){hash, add_group(grouping, entry, key)};
        else if (!belongs(grouping, slot->item, key))
            continue;
        return slot->item;
    }
}

static bool find_groups(struct bzd_grouping *grouping, struct bzd_bunch *bunch, uint64_t keys) {
    for (size_t i = 0; i < grouping->trait_count && bzd_asking_step(grouping->asking, BZD_BUNCH_MAX); i++)
        read_trait(&grouping->traits[i], grouping->columns->all[grouping->traits[i].column].field, bunch,
                   keys);
    if (grouping->asking->status != BLITZDB_OK ||
        !bzd_slots_reserve(&grouping->table, grouping->asking, keys))
        return false;
    /* In the tree of their field the keys of a group stand together. */
    const bool are_sorted = grouping->columns->all[grouping->traits->column].field == bunch->coded;
    for (struct bzd_key_group *group = NULL; keys != 0;) {
        unsigned i = bzd_bunch_next(&keys);
        if (!are_sorted || group == NULL || !belongs(grouping, group, i))
            group = find_group(grouping, bunch->pairs[i].entry, i);
        if (group == NULL)
            return false;
        grouping->of_keys[i] = group;
    }
    return true;
}

static inline void add_number(struct bzd_tally *tally, uint32_t kind, uint32_t format, uint64_t code) {
    if (kind == BLITZDB_COLUMN_LEAST || kind == BLITZDB_COLUMN_GREATEST) {
        if (tally->count == 0 || (code < tally->code) == (kind == BLITZDB_COLUMN_LEAST))
            tally->code = code;
    } else if (format == BLITZDB_NUMBER_FLOATING) {
        tally->sum += bzd_real_of_code(code);
    } else {
        const uint64_t sign = format == BLITZDB_NUMBER_SIGNED ? BZD_CODE_SIGN : 0;
        tally->code += code ^ sign;
        tally->high += (tally->code < (code ^ sign)) - (code < sign);
    }
    tally->count++;
}

static void add_word(struct bzd_tally *tally, const struct bzd_column *column, struct bzd_slice word) {
    if (tally->count++ == 0 || (bzd_words_compare(&column->field->is, word, tally->bytes) < 0) ==
                                   (column->kind == BLITZDB_COLUMN_LEAST))
        tally->bytes = word;
}

static void add_numbers(const struct bzd_grouping *grouping, size_t index, struct bzd_bunch *bunch,
                        uint64_t keys) {
    const struct bzd_column *column = &grouping->columns->all[index];
    const uint32_t kind = column->kind, format = column->field->is.format;
    uint64_t codes[BZD_BUNCH_MAX];
    keys = bzd_bunch_numbers(bunch, keys, column->field, codes);
    if (grouping->trait_count == 0 && format == BLITZDB_NUMBER_FLOATING &&
        (kind == BLITZDB_COLUMN_SUM || kind == BLITZDB_COLUMN_MEAN)) {
        struct bzd_tally *tally = &grouping->groups->tallies[index];
        double sum = tally->sum; /* in a register: each addition waits for the one before */
        for (; keys != 0; tally->count++)
            sum += bzd_real_of_code(codes[bzd_bunch_next(&keys)]);
        tally->sum = sum;
    }
    while (keys != 0) {
        unsigned i = bzd_bunch_next(&keys);
        add_number(&grouping->of_keys[i]->tallies[index], kind, format, codes[i]);
    }
}

static void add_column(const struct bzd_grouping *grouping, size_t index, struct bzd_bunch *bunch,
                       uint64_t keys) {
    const struct bzd_column column = grouping->columns->all[index];
    struct bzd_key_group *const *groups = grouping->of_keys;
    if (column.kind == BLITZDB_COLUMN_COUNT) {
        for (keys = column.field != NULL ? bzd_bunch_having(bunch, keys, column.field) : keys; keys != 0;)
            groups[bzd_bunch_next(&keys)]->tallies[index].count++;
    } else if (is_number(column.field)) {
        add_numbers(grouping, index, bunch, keys);
    } else {
        struct bzd_slice bytes[BZD_BUNCH_MAX];
        for (keys = bzd_bunch_bytes(bunch, keys, column.field, bytes); keys != 0;) {
            unsigned i = bzd_bunch_next(&keys);
            add_word(&groups[i]->tallies[index], &column, bytes[i]);
        }
    }
}

bool bzd_grouping_take(void *user, struct bzd_bunch *bunch, uint64_t keys) {
    struct bzd_grouping *grouping = user;
    if (grouping->trait_count > 0 && !find_groups(grouping, bunch, keys))
        return false;
    for (size_t i = 0; i < grouping->columns->count && bzd_asking_step(grouping->asking, BZD_BUNCH_MAX); i++)
        if (grouping->columns->all[i].kind != BLITZDB_COLUMN_GROUP)
            add_column(grouping, i, bunch, keys);
    return grouping->asking->status == BLITZDB_OK;
}

void bzd_grouping_take_count(struct bzd_grouping *grouping, uint64_t count) {
    for (size_t i = 0; i < grouping->columns->count; i++)
        grouping->groups->tallies[i].count = count;
}

struct bzd_grouping *bzd_grouping_create(struct bzd_asking *asking, const struct bzd_columns *columns) {
    size_t count = 0;
    for (size_t i = 0; i < columns->count; i++)
        count += columns->all[i].kind == BLITZDB_COLUMN_GROUP;
    struct bzd_grouping *grouping = bzd_asking_alloc(asking, 1, sizeof *grouping);
    if (grouping == NULL)
        return NULL;
    grouping->asking = asking;
    grouping->columns = columns;
    grouping->secret = bzd_hash(asking->view.heap->hash_key, BLITZDB_KEYSPACES_MAX, bzd_slice_of("", 0));
    grouping->traits = bzd_asking_alloc(asking, count, sizeof *grouping->traits);
    if (grouping->traits == NULL || (count == 0 && add_group(grouping, NULL, 0) == NULL))
        return NULL;
    for (size_t i = 0; i < columns->count; i++)
        if (columns->all[i].kind == BLITZDB_COLUMN_GROUP)
            grouping->traits[grouping->trait_count++].column = i;
    for (size_t i = 0; i < BZD_BUNCH_MAX; i++)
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
    const struct bzd_pair_run first = bzd_pairs_seek(bzd_asking_tree(grouping->asking, field), 0);
    return first.count > 0 && !tells_word(&grouping->asking->view, field, first.pairs->code);
}

static void read_sum(const struct bzd_tally *tally, uint32_t format, blitzdb_datum *datum_out) {
    if (format == BLITZDB_NUMBER_FLOATING)
        bzd_datum_of_real(tally->sum, datum_out);
    else if (tally->high == 0)
        bzd_datum_of_code(BLITZDB_NUMBER_UNSIGNED, tally->code, datum_out);
    else if (tally->high == -1 && tally->code >= BZD_CODE_SIGN)
        bzd_datum_of_code(BLITZDB_NUMBER_SIGNED, tally->code ^ BZD_CODE_SIGN, datum_out);
    else
        bzd_datum_of_real((double)tally->high * 0x1p64 + (double)tally->code, datum_out);
}

void bzd_grouping_read(const struct bzd_grouping *grouping, const struct bzd_key_group *group, size_t index,
                       blitzdb_datum *datum_out) {
    const struct bzd_column *column = &grouping->columns->all[index];
    const struct bzd_tally *tally = &group->tallies[index];
    if (column->kind == BLITZDB_COLUMN_GROUP)
        bzd_column_read(column, group->entry, grouping->asking->view.now_ms, datum_out);
    else if (column->kind == BLITZDB_COLUMN_COUNT)
        bzd_datum_of_code(BLITZDB_NUMBER_UNSIGNED, tally->count, datum_out);
    else if (tally->count == 0 && column->kind != BLITZDB_COLUMN_SUM)
        *datum_out = blitzdb_datum_none();
    else if (column->kind == BLITZDB_COLUMN_SUM || column->kind == BLITZDB_COLUMN_MEAN)
        read_sum(tally, column->field->is.format, datum_out);
    else if (is_number(column->field))
        bzd_datum_of_code(column->field->is.format, tally->code, datum_out);
    else
        *datum_out = blitzdb_datum_bytes(tally->bytes.data, tally->bytes.size);
    if (column->kind == BLITZDB_COLUMN_MEAN && datum_out->kind != BLITZDB_DATUM_NONE)
        bzd_datum_of_real(datum_out->real / (double)tally->count, datum_out);
}
