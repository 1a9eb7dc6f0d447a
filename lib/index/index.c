#include "index/index.h"

#include "base/prefetch.h"
#include "index/vectors.h"
#include "store/flush.h"

void bzd_index_lock(struct bzd_indexes *all) {
    bzd_rwlock_write_acquire(&all->lock.lock);
}

void bzd_index_unlock(struct bzd_indexes *all) {
    bzd_rwlock_write_release(&all->lock.lock);
}

void bzd_index_lock_for(struct bzd_indexes *all, const blitzdb *db) {
    if (db->section != NULL)
        bzd_index_lock(all);
    else
        bzd_observer_acquire_settled(&all->lock, false);
}

struct bzd_index *bzd_index_find(struct bzd_index *index, const blitzdb *db, const char *name) {
    unsigned keyspace = bzd_store_keyspace(&db->core->store, db->keyspace);
    while (index != NULL && (index->state != BZD_INDEX_DECLARED || index->declaration->keyspace != keyspace ||
                             (name != NULL && strcmp(index->declaration->index.name, name) != 0)))
        index = index->next;
    return index;
}

bool bzd_index_covers_key(const struct bzd_index *index, unsigned keyspace, struct bzd_slice key,
                          unsigned type) {
    const blitzdb_index *declared = &index->declaration->index;
    if (index->declaration->keyspace != keyspace || (type != 0 ? type != declared->type : index->unique == 0))
        return false;
    return bzd_declaration_has_key(index->declaration, key);
}

const uint8_t *bzd_index_covered(const struct bzd_index *index, const uint8_t *entry) {
    struct bzd_entry parts;
    if (entry == NULL)
        return NULL;
    bzd_entry_decode(entry, &parts);
    return bzd_index_covers_key(index, parts.keyspace, parts.key, bzd_entry_type(&parts)) ? entry : NULL;
}

/** Borrows the value of an entry, and returns the time at which its key expires. */
static int64_t borrow_value(const struct bzd_index *index, const uint8_t *entry,
                            struct bzd_value *value_out) {
    struct bzd_entry parts;
    bzd_entry_decode_general(entry, &parts);
    bzd_value_of_entry(value_out, (struct bzd_home){index->fields->heap, 0}, &parts);
    return parts.expire_at_ms != 0 ? parts.expire_at_ms : BZD_NEVER;
}

int64_t bzd_index_due_ms(const struct bzd_index *index, const uint8_t *entry) {
    struct bzd_value value;
    if (entry == NULL || (bzd_entry_is_string(entry) && (entry[0] & BZD_ENTRY_HAS_EXPIRY) == 0))
        return BZD_NEVER;
    int64_t key_ms = borrow_value(index, entry, &value);
    int64_t fields_ms = bzd_tree_earliest_ms(value.trees);
    return key_ms < fields_ms ? key_ms : fields_ms;
}

bool bzd_index_is_live(const struct bzd_index *index, const uint8_t *entry, int64_t now_ms) {
    struct bzd_value value;
    if (bzd_entry_is_string(entry))
        return bzd_entry_is_live(bzd_entry_expire_at(entry), now_ms);
    return borrow_value(index, entry, &value) > now_ms && !bzd_value_is_spent(&value, now_ms);
}

bool bzd_pair_change_may_mix_code(const struct bzd_pair_change *change) {
    const struct bzd_index *index = change->index;
    return change->source != NULL && change->tree < index->field_count &&
           index->fields[change->tree].is.kind == BLITZDB_FIELD_WORD &&
           !bzd_code_is_whole_word(change->path.pair.code) &&
           (index->mixed[change->tree] & bzd_code_bit(change->path.pair.code)) == 0;
}

/**
 * Returns another entry that has the code that a change adds, so that their words can be compared. If there
 * is none, it returns the change's own entry.
 */
static const uint8_t *find_same_code(const struct bzd_pair_change *change) {
    const struct bzd_field *field = &change->index->fields[change->tree];
    const uint8_t *same_code = bzd_pairs_find_code(change->index->trees[change->tree], &change->path);
    if (same_code == NULL || same_code == change->path.pair.entry)
        return change->source;
    if (field->source.data != NULL)
        (void)bzd_type_hash_load(field->heap, same_code);
    return same_code;
}

bool bzd_pair_change_has_word_of(const struct bzd_pair_change *change, const uint8_t *entry) {
    const struct bzd_field *field = &change->index->fields[change->tree];
    const uint64_t code = change->path.pair.code;
    return bzd_field_has_word(field, (struct bzd_pair){code, entry},
                              bzd_field_word(field, change->source, code));
}

static void compare_words(const struct bzd_pair_change *change, const uint8_t *same_code) {
    if (!bzd_pair_change_has_word_of(change, same_code))
        change->index->mixed[change->tree] |= bzd_code_bit(change->path.pair.code);
}

static void make_change(const struct bzd_pair_change *change) {
    struct bzd_index *index = change->index;
    const uint64_t bytes = index->memory.bytes;
    bool is_done =
        bzd_pairs_change(&index->trees[change->tree], &index->memory, &change->path, change->source != NULL);
    if (index->memory.bytes != bytes)
        bzd_observers_count(index->all->lock.store, index->memory.bytes - bytes);
    if (is_done)
        return;
    index->has_failed = true;
    bzd_index_clear(index, false);
}

/** Descends one level for all pending changes. Returns false when all have reached a leaf. */
static bool prefetch_level(struct bzd_indexes *all) {
    bool goes_on = false;
    for (struct bzd_pair_change *change = all->pending.at; change < all->pending.at + all->pending.count;
         change++) {
        const struct bzd_pair *beside = change->path.node != NULL ? bzd_pairs_prefetch(&change->path) : NULL;
        if (beside != NULL && beside->code == change->path.pair.code &&
            bzd_pair_change_may_mix_code(change)) {
            bzd_prefetch(beside->entry);
            bzd_prefetch(beside->entry + 63);
        }
        goes_on |= change->path.node != NULL;
    }
    return goes_on;
}

void bzd_index_apply_pending(struct bzd_indexes *all) {
    const uint8_t *same_code[BZD_PAIR_CHANGES_MAX];
    while (prefetch_level(all))
        continue;
    const unsigned count = all->pending.count;
    for (unsigned i = 0; i < count; i++) {
        same_code[i] =
            bzd_pair_change_may_mix_code(&all->pending.at[i]) ? find_same_code(&all->pending.at[i]) : NULL;
        make_change(&all->pending.at[i]);
    }
    for (unsigned i = 0; i < count; i++)
        if (same_code[i] != NULL)
            compare_words(&all->pending.at[i], same_code[i]);
    all->pending.count = 0;
}

void bzd_index_add(struct bzd_index *index, unsigned tree, struct bzd_pair pair) {
    const struct bzd_pair_change change = {index, {.pair = pair}, pair.entry, tree};
    if (bzd_pair_change_may_mix_code(&change))
        compare_words(&change, find_same_code(&change));
    make_change(&change);
}

/**
 * Appends a change to `changes`, which is either a plan for a parallel write or the pending list. The pending
 * list is applied when it is full.
 */
static void change_pair(struct bzd_index *index, struct bzd_pair_changes *changes, unsigned tree,
                        struct bzd_pair pair, const uint8_t *source) {
    struct bzd_indexes *all = index->all;
    if (pair.entry == NULL)
        return;
    if (changes != &all->pending) {
        changes->is_incomplete |= changes->count == BZD_PAIR_CHANGES_MAX;
        if (!changes->is_incomplete)
            changes->at[changes->count++] = (struct bzd_pair_change){index, {.pair = pair}, source, tree};
        return;
    }
    index->changes++;
    if (index->unsorted != NULL)
        index->has_failed |= bzd_buffer_append(&index->unsorted[tree], &pair, sizeof pair) != BLITZDB_OK;
    else
        all->pending.at[all->pending.count++] =
            (struct bzd_pair_change){index, {.pair = pair, .node = index->trees[tree]}, source, tree};
    if (all->pending.count == BZD_PAIR_CHANGES_MAX)
        bzd_index_apply_pending(all);
}

/**
 * Counts a malformed value. Counting needs the exclusive lock, so for a parallel write this only marks the
 * plan as incomplete.
 */
static void count_failure(struct bzd_index *index, struct bzd_pair_changes *changes, unsigned field) {
    if (changes == &index->all->pending)
        index->failures[field]++;
    else
        changes->is_incomplete = true;
}

/**
 * Updates `list_counts` and `list_fields` for an added or removed list (see bzd_index::list_counts). That
 * needs the exclusive lock, so for a parallel write this only marks the plan as incomplete.
 */
static void count_list(struct bzd_index *index, struct bzd_pair_changes *changes, unsigned field, bool adds) {
    _Atomic uint8_t *count = &index->list_counts[field];
    if (*count == UINT8_MAX)
        return;
    if (changes != &index->all->pending) {
        changes->is_incomplete = true;
        return;
    }
    /* The count may not include the list during a build, or during a flush, which empties the index first. */
    assert(adds || *count > 0 || !bzd_index_is_built(index) || index->trees[field] == NULL);
    if (!adds && (*count == 0 || !bzd_index_is_built(index)))
        return;
    if (adds ? (*count)++ == 0 : --*count == 0)
        index->list_fields ^= (uint64_t)1 << field;
}

static void change_field(struct bzd_index *index, struct bzd_pair_changes *changes, unsigned field,
                         struct bzd_slice bytes, const uint8_t *address, const uint8_t *source) {
    struct bzd_codes codes = {.bytes = bytes};
    bool has_code = false;
    for (; bzd_field_next(&index->fields[field], &codes); has_code = true)
        change_pair(index, changes, field, (struct bzd_pair){codes.code, address}, source);
    if (bytes.data != NULL && index->fields[field].is.kind == BLITZDB_FIELD_WORD &&
        index->fields[field].json == NULL && (!has_code || codes.word.size != bytes.size))
        count_list(index, changes, field, source != NULL);
    if (has_code)
        return;
    if (field == index->key_list_field)
        change_pair(index, changes, index->field_count, (struct bzd_pair){0, address}, source);
    if (source != NULL && bytes.data != NULL && index->fields[field].is.kind != BLITZDB_FIELD_WORD)
        count_failure(index, changes, field);
}

void bzd_index_fail(struct bzd_index *index) {
    bzd_index_apply_pending(index->all);
    index->has_failed = true;
    bzd_index_clear(index, false);
}

enum { REMOVED_CODES_MAX = 32 };

/** The arguments of change_field() for each value of a field in a JSON document. */
struct value_change {
    struct bzd_index *index;
    struct bzd_pair_changes *changes;
    unsigned field;
    const uint8_t *address, *source;
    size_t removed_count; /**< If it exceeds REMOVED_CODES_MAX, the list of codes is incomplete. */
    uint64_t *removed_codes;
    size_t word_count; /**< the number of values so far; a value that is itself a list counts as 2 */
};

/** Adds a value to `word_count`. Returns false once the values are known to form a list. */
static bool count_value(void *user, struct bzd_slice bytes) {
    struct value_change *change = user;
    const blitzdb_field *field = &change->index->fields[change->field].is;
    struct bzd_slice word;
    const bool is_list = field->kind == BLITZDB_FIELD_WORD && field->separator != 0 &&
                         !(bzd_words_next(field, bytes, &(size_t){0}, &word) && word.size == bytes.size);
    return (change->word_count += 1u + is_list) < 2;
}

static bool change_value(void *user, struct bzd_slice bytes) {
    const struct value_change *change = user;
    (void)count_value(user, bytes);
    change_field(change->index, change->changes, change->field, bytes, change->address, change->source);
    return !change->changes->is_incomplete;
}

/** Removes the pairs of a value, and lists their codes. */
static bool remove_value(void *user, struct bzd_slice bytes) {
    struct value_change *change = user;
    struct bzd_codes codes = {.bytes = bytes};
    (void)count_value(change, bytes);
    for (; bzd_field_next(&change->index->fields[change->field], &codes); change->removed_count++) {
        change->removed_codes[change->removed_count % REMOVED_CODES_MAX] = codes.code;
        change_pair(change->index, change->changes, change->field,
                    (struct bzd_pair){codes.code, change->address}, NULL);
    }
    return !change->changes->is_incomplete;
}

/** Adds a value again if it has one of the removed codes. It ends the walk once all codes are restored. */
static bool restore_value(void *user, struct bzd_slice bytes) {
    struct value_change *change = user;
    const size_t count = change->removed_count;
    struct bzd_codes codes = {.bytes = bytes};
    while (bzd_field_next(&change->index->fields[change->field], &codes))
        for (size_t i = change->removed_count; i-- > 0;)
            if (change->removed_codes[i] == codes.code)
                change->removed_codes[i] = change->removed_codes[--change->removed_count];
    return (change->removed_count == count || change_value(change, bytes)) && change->removed_count > 0;
}

/**
 * Updates `list_counts` after an edit that has left some values unchanged. Only the start of a long container
 * is searched for a list. If the search is cut short, the new version is assumed to have a list, and the old
 * version counts as having one only if it was found. The count thus remains an upper bound.
 */
static void count_edited_list(struct value_change *change, const uint8_t *before, const uint8_t *after,
                              struct bzd_json_common_ends ends) {
    enum { SEARCHED_MAX = 64 };
    struct bzd_index *index = change->index;
    struct bzd_json_field *field = index->fields[change->field].json;
    const size_t unchanged = ends.head + ends.tail;
    const struct bzd_json_difference start = {.ends.tail =
                                                  unchanged > SEARCHED_MAX ? unchanged - SEARCHED_MAX : 0};
    change->word_count = 0;
    const bool had =
        bzd_json_field_each_value(field, before, &start, count_value, change) == BLITZDB_CANCELED;
    change->word_count = 0;
    const bool has = start.ends.tail > 0 ||
                     bzd_json_field_each_value(field, after, &start, count_value, change) != BLITZDB_OK;
    if (had != has)
        count_list(index, change->changes, change->field, has);
}

/**
 * Updates the pairs of a JSON field. An unchanged value may share its pair with a removed value, so the new
 * document is searched for the removed codes. If there are too many of those, all values are added again.
 */
static void update_json_field(struct bzd_index *index, struct bzd_pair_changes *changes, unsigned number,
                              const uint8_t *before, const uint8_t *after, const uint8_t *address) {
    struct bzd_json_field *field = index->fields[number].json;
    struct bzd_json_difference difference = {.removes = before != NULL, .adds = after != NULL};
    uint64_t removed_codes[REMOVED_CODES_MAX];
    struct value_change change = {index, changes, number, before, .removed_codes = removed_codes};
    blitzdb_status status = BLITZDB_OK;
    if (before == address)
        difference = bzd_json_field_compare(field, before, after);
    if (!difference.removes && !difference.adds)
        return;
    const bool is_edit = bzd_json_difference_has_unchanged(&difference);
    if (is_edit)
        count_edited_list(&change, before, after, difference.ends);
    change.word_count = 0;
    if (difference.removes)
        status = bzd_json_field_each_value(field, before, &difference, remove_value, &change);
    if (change.removed_count > REMOVED_CODES_MAX)
        difference = (struct bzd_json_difference){.adds = after != NULL};
    const bool had_list = change.word_count > 1;
    change.word_count = 0;
    change.address = address;
    change.source = after;
    if (status != BLITZDB_NO_MEMORY && bzd_json_difference_has_unchanged(&difference) &&
        change.removed_count > 0)
        status = bzd_json_field_each_value(field, after, NULL, restore_value, &change);
    if (status != BLITZDB_NO_MEMORY && difference.adds) {
        status = bzd_json_field_each_value(field, after, &difference, change_value, &change);
        if (status == BLITZDB_TOO_LARGE)
            count_failure(index, changes, number);
    }
    if (!is_edit && had_list != (change.word_count > 1))
        count_list(index, changes, number, !had_list);
    if (status == BLITZDB_NO_MEMORY && changes == &index->all->pending)
        bzd_index_fail(index);
    else if (status == BLITZDB_NO_MEMORY)
        changes->is_incomplete = true;
}

static void update_vectors(struct bzd_index *index, unsigned field, const uint8_t *before,
                           const uint8_t *after, const uint8_t *address) {
    struct bzd_vectors vectors = {.field = &index->fields[field],
                                  .ivf = &index->ivfs[field],
                                  .tree = &index->trees[field],
                                  .memory = &index->memory,
                                  .changes = &index->changes};
    const uint64_t bytes = index->memory.bytes;
    const bool is_done = bzd_vectors_update(&vectors, before, after, address);
    bzd_observers_count(index->all->lock.store, index->memory.bytes - bytes);
    if (!is_done)
        bzd_index_fail(index);
}

static void update_fields(struct bzd_index *index, struct bzd_pair_changes *changes, const uint8_t *before,
                          const uint8_t *after, const uint8_t *address) {
    for (unsigned i = 0; i < index->field_count; i++) {
        const struct bzd_field *field = &index->fields[i];
        if (after != NULL && bzd_field_has_wrong_type(field, after) &&
            (before == NULL || !bzd_field_has_wrong_type(field, before)))
            count_failure(index, changes, i);
        if (bzd_field_is_approximate(field))
            update_vectors(index, i, before, after, address);
        if (!field->is_sorted)
            continue;
        if (field->json != NULL) {
            update_json_field(index, changes, i, before, after, address);
            continue;
        }
        struct bzd_slice was = bzd_field_stored(field, before), is = bzd_field_stored(field, after);
        if (before == address && bzd_field_is_same(was, is))
            continue;
        if (before != NULL)
            change_field(index, changes, i, was, before, NULL);
        if (after != NULL)
            change_field(index, changes, i, is, address, after);
    }
}

static struct bzd_pair deadline_of(const struct bzd_index *index, const uint8_t *entry,
                                   const uint8_t *address) {
    int64_t due_ms = bzd_index_due_ms(index, entry);
    return (struct bzd_pair){(uint64_t)due_ms, due_ms != BZD_NEVER ? address : NULL};
}

static void replace_pair(struct bzd_index *index, struct bzd_pair_changes *changes, unsigned tree,
                         struct bzd_pair was, struct bzd_pair is) {
    if (was.code == is.code && was.entry == is.entry)
        return;
    change_pair(index, changes, tree, was, NULL);
    change_pair(index, changes, tree, is, is.entry);
}

static uint64_t free_text_nodes(struct bzd_store *store, uint64_t root) {
    return (uintptr_t)bzd_text_node_free_step((struct bzd_text_node *)(uintptr_t)root, store->env);
}

/** Empties the inverted index. If `may_detach` is set, large trees are queued to be freed later. */
static void clear_text(struct bzd_text_index *text, struct bzd_store *store, bool may_detach) {
    struct bzd_text_node *const roots[] = {text->state.postings, text->state.documents.root};
    uint64_t bytes = text->memory.bytes;
    bzd_observers_count(store, 0 - bytes);
    for (unsigned i = 0; i < 2; i++)
        if (may_detach && roots[i] != NULL && roots[i]->height > 1 &&
            bzd_flush_detach_tree(store, free_text_nodes, (uintptr_t)roots[i], bytes))
            bytes = 0;
        else
            bzd_text_node_release(roots[i], store->env);
    bzd_term_counts_clear(&text->counts, true);
    text->state.postings = NULL;
    text->state.documents = (struct bzd_documents){0};
    text->memory.bytes = text->posting_count = 0;
}

/**
 * Adds or removes the pair of a document in the rest tree. The change is not queued, because the next update
 * may look for the pair. Returns false if memory runs out.
 */
static bool list_document(struct bzd_index *index, const uint8_t *entry, uint32_t number, bool adds) {
    const struct bzd_pair_path path = {.pair = {bzd_document_code(entry, number), entry}};
    return entry == NULL || bzd_pairs_change(&index->trees[index->field_count], &index->memory, &path, adds);
}

/** Updates the inverted index and the rest tree of an index that has text. */
static void update_document(struct bzd_index *index, const uint8_t *before, const uint8_t *after,
                            const uint8_t *address) {
    struct bzd_text_index *text = &index->text;
    struct bzd_document_change change = {bzd_documents_next(&text->state.documents),
                                         {before, after},
                                         address,
                                         bzd_index_due_ms(index, after) != BZD_NEVER};
    const uint8_t *known = before != NULL ? before : address;
    const bool is_listed =
        known != NULL && bzd_document_find(index->trees[index->field_count], known, &change.number);
    if (is_listed ? before == NULL : after == NULL)
        return;
    change.versions[0] = before = is_listed ? before : NULL;
    const uint64_t bytes = index->memory.bytes + text->memory.bytes, postings = text->posting_count;
    const bool is_done = bzd_text_index_update(text, index->fields, &change) &&
                         (before == address || (list_document(index, before, change.number, false) &&
                                                list_document(index, address, change.number, true)));
    index->changes += 1 + (text->posting_count > postings ? text->posting_count - postings : 0);
    if (index->memory.bytes + text->memory.bytes != bytes)
        bzd_observers_count(index->all->lock.store, index->memory.bytes + text->memory.bytes - bytes);
    if (!is_done)
        bzd_index_fail(index);
    else if (index->trees[index->field_count] == NULL)
        clear_text(text, index->all->lock.store, false);
}

void bzd_index_compact(struct bzd_index *index, uint64_t removed_words) {
    enum { FACTOR = 4, FREE_WORDS = 64 };
    struct bzd_text_index *text = &index->text;
    const uint64_t bytes = text->memory.bytes;
    const uint8_t *moved = bzd_documents_compact(&text->state.documents, &text->memory,
                                                 bzd_pairs_count(index->trees[index->field_count]),
                                                 FACTOR * removed_words + FREE_WORDS);
    if (moved != NULL) {
        update_document(index, moved, NULL, NULL);
        update_document(index, NULL, moved, moved);
    } else if (text->memory.bytes != bytes) {
        bzd_observers_count(index->all->lock.store, text->memory.bytes - bytes);
    }
    if (bzd_documents_are_compacting(&text->state.documents))
        index->all->has_work = true;
}

/** Returns `entry`, which may be NULL, if it satisfies the filter of the index, and otherwise NULL. */
static const uint8_t *filtered(struct bzd_index *index, const uint8_t *entry) {
    const blitzdb_status status =
        entry != NULL && index->filter != NULL ? bzd_index_filter_test(index->filter, entry) : BLITZDB_OK;
    if (status == BLITZDB_NO_MEMORY)
        bzd_index_fail(index);
    return status == BLITZDB_OK ? entry : NULL;
}

/**
 * Sets each of `*before` and `*after` to NULL if that version of the key does not belong in a partial index.
 * This is also called when an entry merely moves in memory, so a key that was left out stays out while its
 * value is unchanged.
 */
static void select_members(struct bzd_index *index, const uint8_t **before, const uint8_t **after) {
    if (!bzd_index_is_built(index)) {
        *before = filtered(index, *before);
    } else if (*before != NULL && !bzd_index_lists(index, index->trees[index->field_count], *before)) {
        if (*after != NULL && bzd_slice_equal(bzd_entry_value(*before), bzd_entry_value(*after)))
            *after = NULL;
        *before = NULL;
    }
    *after = filtered(index, *after);
}

void bzd_index_plan_update(struct bzd_index *index, struct bzd_pair_changes *changes, const uint8_t *before,
                           const uint8_t *after, const uint8_t *address) {
    const unsigned rest = index->field_count;
    if (index->is_partial)
        select_members(index, &before, &after);
    if (after == NULL)
        address = NULL;
    update_fields(index, changes, before, after, address);
    if (index->text.state.fields != 0) {
        const uint64_t words = index->text.state.documents.length;
        update_document(index, before, after, address);
        if (after == NULL)
            bzd_index_compact(index, words - index->text.state.documents.length);
    } else if (index->key_list_field == rest) {
        replace_pair(index, changes, rest, (struct bzd_pair){0, before}, (struct bzd_pair){0, address});
    }
    replace_pair(index, changes, rest + 1, deadline_of(index, before, before),
                 deadline_of(index, after, address));
}

void bzd_index_update(struct bzd_index *index, const uint8_t *before, const uint8_t *after,
                      const uint8_t *address) {
    bzd_index_plan_update(index, &index->all->pending, before, after, address);
}

__attribute__((cold)) void bzd_index_destroy(struct bzd_index *index) {
    const blitzdb_env *env = index->memory.env;
    for (unsigned i = 0; i < index->field_count; i++)
        bzd_json_field_destroy(index->fields[i].json);
    bzd_index_filter_destroy(index->filter);
    bzd_free(env, index->declaration);
    bzd_free(env, index);
}

static uint64_t free_pairs(struct bzd_store *store, uint64_t root) {
    return (uintptr_t)bzd_pairs_free_step((struct bzd_pairs *)(uintptr_t)root, store->env);
}

/**
 * Queues a large tree to be freed later, so that no writer waits for that. Returns false if the tree was not
 * queued, and the caller must then call bzd_pairs_release().
 */
static bool detach_pairs(const struct bzd_index *index, struct bzd_pairs *tree) {
    enum { PAIRS_MIN = 4096 };
    const uint64_t count = bzd_pairs_count(tree);
    return index->views == 0 && count >= PAIRS_MIN &&
           bzd_flush_detach_tree(index->all->lock.store, free_pairs, (uintptr_t)tree,
                                 count * sizeof(struct bzd_pair));
}

void bzd_index_clear(struct bzd_index *index, bool is_built) {
    struct bzd_store *store = index->all->lock.store;
    for (unsigned i = 0; i < index->field_count + 2; i++) {
        if (!is_built || !detach_pairs(index, index->trees[i]))
            bzd_pairs_release(index->trees[i], store->env);
        index->trees[i] = NULL;
        index->mixed[i] = 0;
    }
    clear_text(&index->text, store, is_built && index->views == 0);
    for (unsigned i = 0; i < index->field_count; i++) {
        bzd_ivf_destroy(index->ivfs[i]);
        index->ivfs[i] = NULL;
        index->list_counts[i] = 0;
    }
    bzd_observers_count(store, 0 - index->memory.bytes);
    index->memory.bytes = index->cursor = 0;
    index->list_fields = 0;
    index->built_shards = is_built ? store->shard_count : 0;
    index->all->has_work = true;
}
