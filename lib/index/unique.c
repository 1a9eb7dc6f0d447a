#include "index/unique.h"

/**
 * The state of checking one unique field. `tree` is the field's tree, or a copy of it that includes the
 * changes of a transaction.
 */
struct unique_check {
    const struct bzd_index *index;
    const struct bzd_field *field;
    struct bzd_pairs *tree;
    int64_t now_ms;
};

static struct bzd_codes live_codes(const struct unique_check *check, const uint8_t *entry) {
    struct bzd_codes codes = {0};
    if (entry != NULL && bzd_index_is_live(check->index, entry, check->now_ms))
        codes.bytes = bzd_field_bytes(check->field, entry, check->now_ms);
    return codes;
}

static bool has_value(const struct unique_check *check, const uint8_t *entry,
                      const struct bzd_codes *wanted) {
    for (struct bzd_codes codes = live_codes(check, entry); bzd_field_next(check->field, &codes);)
        if (codes.code == wanted->code && bzd_words_compare(&check->field->is, codes.word, wanted->word) == 0)
            return true;
    return false;
}

/** Returns true if an entry of the tree other than `own` shares a value with `entry`. */
static bool has_duplicate(const struct unique_check *check, const uint8_t *entry, const uint8_t *own) {
    const uint64_t count = bzd_pairs_count(check->tree);
    for (struct bzd_codes codes = live_codes(check, entry); bzd_field_next(check->field, &codes);)
        for (uint64_t rank = bzd_pairs_rank(check->tree, codes.code); rank < count; rank++) {
            struct bzd_pair_run run = bzd_pairs_run(check->tree, rank);
            struct bzd_pair pair = run.pairs[rank - run.rank];
            if (pair.code != codes.code)
                break;
            if (pair.entry != own && has_value(check, pair.entry, &codes))
                return true;
        }
    return false;
}

/** Begins the check of the lowest field in the mask `fields`. */
static struct unique_check begin_check(const struct bzd_index *index, uint64_t fields, int64_t now_ms) {
    int field = __builtin_ctzll(fields);
    return (struct unique_check){index, &index->fields[field], index->trees[field], now_ms};
}

const struct bzd_field *bzd_unique_find_duplicate(const struct bzd_index *index, const uint8_t *entry,
                                                  int64_t now_ms) {
    for (uint64_t fields = index->unique; fields != 0; fields &= fields - 1) {
        const struct unique_check check = begin_check(index, fields, now_ms);
        if (has_duplicate(&check, entry, entry))
            return check.field;
    }
    return NULL;
}

static blitzdb_status simulate_change(struct unique_check *check, const uint8_t *entry, bool adds) {
    struct bzd_pair_memory memory = {.env = check->index->memory.env};
    for (struct bzd_codes codes = live_codes(check, entry); bzd_field_next(check->field, &codes);)
        if (!bzd_pairs_change(&check->tree, &memory, &(struct bzd_pair_path){.pair = {codes.code, entry}},
                              adds))
            return BLITZDB_NO_MEMORY;
    return BLITZDB_OK;
}

static const uint8_t *covered_at(const struct unique_check *check, const struct bzd_txn_key *txn_key,
                                 bzd_ref ref) {
    return ref != 0 ? bzd_index_covered(check->index, bzd_arena_at(txn_key->shard->arena, ref)) : NULL;
}

/**
 * Without `adds`, removes a transaction key's old entry from the check's tree. With `adds`, checks the key's
 * new entry for duplicates, and adds it to the tree unless it is the transaction's only key.
 */
static blitzdb_status try_txn_key(struct unique_check *check, const struct bzd_txn_key *txn_key, bool adds,
                                  bool is_alone) {
    const struct bzd_index *index = check->index;
    const uint8_t *before = covered_at(check, txn_key, txn_key->old_ref),
                  *after = covered_at(check, txn_key, txn_key->staged);
    /* An edit in place never changes a unique field. */
    const bool is_in_place = txn_key->present && txn_key->staged == 0;
    if (txn_key->change == BZD_CHANGE_NONE || is_in_place ||
        (bzd_index_due_ms(index, before) == BZD_NEVER &&
         bzd_field_is_same(bzd_field_stored(check->field, before), bzd_field_stored(check->field, after))))
        return BLITZDB_OK;
    if (!adds)
        return simulate_change(check, before, false);
    if (after != NULL && index->state == BZD_INDEX_DECLARED && !bzd_index_is_built(index))
        return BLITZDB_NO_MEMORY;
    if (has_duplicate(check, after, before))
        return BLITZDB_DUPLICATE;
    return is_alone ? BLITZDB_OK : simulate_change(check, after, true);
}

blitzdb_status bzd_unique_check(const struct bzd_index *index, struct bzd_txn *txn) {
    const bool is_alone = txn->count == 1;
    blitzdb_status status = BLITZDB_OK;
    for (uint64_t fields = index->unique; fields != 0; fields &= fields - 1) {
        struct unique_check check = begin_check(index, fields, bzd_txn_now_ms(txn));
        (void)bzd_pairs_retain(check.tree);
        for (size_t i = 0; !is_alone && i < txn->count && status == BLITZDB_OK; i++)
            status = try_txn_key(&check, &txn->txn_keys[i], false, false);
        for (size_t i = 0; i < txn->count && status == BLITZDB_OK; i++)
            status = try_txn_key(&check, &txn->txn_keys[i], true, is_alone);
        bzd_pairs_release(check.tree, index->memory.env);
    }
    return status;
}
