#include "query/tags.h"

#include "query/json_column.h"

/** Hashes the code of a word. The hash depends on a secret, so that nobody can choose words that collide. */
static uint64_t hash_of(const struct bzd_tags *tags, uint64_t code) {
    return bzd_hash(tags->field->heap->hash_key, 0, bzd_slice_of(&code, sizeof code)) | BZD_CODE_SIGN;
}

/** Returns the slot of a word, or a free slot. If `word` is NULL, any word with this hash matches. */
static struct bzd_lookup_slot *find_slot(const struct bzd_tags *tags, uint64_t hash,
                                         const struct bzd_slice *word) {
    for (uint64_t at = hash;;) {
        struct bzd_lookup_slot *slot = bzd_lookup_table_next(&tags->table, hash, &at);
        const blitzdb_datum *known = slot->item;
        if (slot->hash == 0 || word == NULL ||
            bzd_words_compare(&tags->field->is, *word, bzd_slice_of(known->bytes.data, known->bytes.size)) ==
                0)
            return slot;
    }
}

static void add_word(struct bzd_tags *tags, struct bzd_slice word, uint64_t code) {
    if ((word.size == 0 && (tags->field->is.flags & BLITZDB_FIELD_INDEX_EMPTY) == 0) ||
        !bzd_lookup_table_reserve(&tags->table, tags->execution, 1))
        return;
    const uint64_t hash = hash_of(tags, code);
    struct bzd_lookup_slot *slot = find_slot(tags, hash, &word);
    const bool folds = bzd_words_are_folded(&tags->field->is);
    const size_t copied_size = folds || tags->field->json != NULL ? word.size : 0;
    blitzdb_datum *tag =
        slot->hash == 0 ? bzd_execution_alloc(tags->execution, 1, sizeof *tag + copied_size) : NULL;
    if (tag == NULL)
        return;
    uint8_t *copy = (uint8_t *)(tag + 1);
    for (size_t i = 0; i < copied_size; i++)
        copy[i] = folds ? bzd_words_fold(word, i) : ((const uint8_t *)word.data)[i];
    *tag = blitzdb_datum_bytes(copied_size > 0 ? copy : word.data, word.size);
    *slot = (struct bzd_lookup_slot){hash, tag};
    tags->table.count++;
}

static bool add_words(void *user, struct bzd_slice bytes) {
    struct bzd_tags *tags = user;
    struct bzd_codes codes = {.bytes = bytes};
    while (bzd_execution_step(tags->execution, 1) && bzd_field_next(tags->field, &codes))
        add_word(tags, codes.word, codes.code);
    return tags->execution->status == BLITZDB_OK;
}

static void add_entry(struct bzd_tags *tags, const uint8_t *entry) {
    if (bzd_json_column_charge(tags->execution, tags->field, entry) &&
        !bzd_field_each_value(tags->field, entry, 0, add_words, tags))
        bzd_execution_fail(tags->execution, BLITZDB_NO_MEMORY, tags->field->is.name, "could not be read");
}

bool bzd_tags_take(void *user, struct bzd_key_batch *batch, uint64_t keys) {
    struct bzd_tags *tags = user;
    struct bzd_slice bytes[BZD_KEY_BATCH_MAX];
    while (tags->field->json != NULL && keys != 0)
        add_entry(tags, batch->pairs[bzd_key_batch_next(&keys)].entry);
    for (keys = bzd_key_batch_bytes(batch, keys, tags->field, bytes); keys != 0;)
        add_words(tags, bytes[bzd_key_batch_next(&keys)]);
    return tags->execution->status == BLITZDB_OK;
}

/**
 * Returns true if a word with this code was added. Two codes may have the same hash, so the code is compared
 * too.
 */
static bool has_code(const struct bzd_tags *tags, uint64_t code) {
    const blitzdb_datum *tag =
        tags->table.count > 0 ? find_slot(tags, hash_of(tags, code), NULL)->item : NULL;
    return tag != NULL &&
           bzd_code_of_word(tags->field, bzd_slice_of(tag->bytes.data, tag->bytes.size)) == code;
}

bool bzd_tags_take_from_tree(struct bzd_tags *tags) {
    struct bzd_execution *execution = tags->execution;
    const struct bzd_view *view = &execution->view;
    if (!tags->field->is_sorted)
        return false;
    const struct bzd_pairs *tree = bzd_execution_tree(execution, tags->field);
    uint64_t examined = 0;
    for (struct bzd_pair_run run = bzd_pairs_seek(tree, 0);
         run.count > 0 && bzd_execution_step(execution, 1);) {
        const struct bzd_pair pair = run.pairs[0];
        if (!bzd_view_has_one_word(view, tags->field, pair.code))
            return false;
        if (!has_code(tags, pair.code)) {
            if (++examined > execution->query.effort && execution->query.effort != 0)
                return false; /* A scan counts an expired key only once, and not once for each word. */
            if (!bzd_view_is_live(view, pair.entry, tags->field)) {
                run = (struct bzd_pair_run){run.pairs + 1, run.rank + 1, run.count - 1};
                if (run.count == 0 && run.rank < bzd_pairs_count(tree))
                    run = bzd_pairs_run(tree, run.rank);
                continue;
            }
            add_entry(tags, pair.entry);
        }
        if (pair.code == UINT64_MAX)
            break;
        run = bzd_pairs_seek(tree, pair.code + 1);
    }
    return true;
}
