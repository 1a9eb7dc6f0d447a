#include "index/indexes.h"

#include "index/alias.h"
#include "index/build.h"
#include "index/guard.h"
#include "index/plain_values.h"
#include "index/prefix_table.h"
#include "index/vectors.h"

/** Creates the structure that holds all indexes. Returns NULL if memory runs out. */
static struct bzd_indexes *create_all(struct bzd_core *core) {
    struct bzd_indexes *all = bzd_alloc_zeroed(&core->env, sizeof *all);
    if (all == NULL || bzd_mutex_init(&all->unique_mutex) != BLITZDB_OK)
        goto err_free;
    if (bzd_observer_lock_init(&all->lock, &core->store) != BLITZDB_OK)
        goto err_mutex;
    all->core = core;
    all->by_prefix.env = &core->env;
    bzd_guard_init(all);
    core->indexes = &all->guard;
    return all;
err_mutex:
    bzd_mutex_deinit(&all->unique_mutex);
err_free:
    bzd_free(&core->env, all);
    return NULL;
}

static void init_field(struct bzd_index *index, unsigned number) {
    const blitzdb_field *given = &index->declaration->fields[number];
    struct bzd_field *field = &index->fields[number];
    field->is = *given;
    field->heap = &index->all->core->store.heap;
    const bool is_indexed = (given->flags & BLITZDB_FIELD_UNSORTED) == 0;
    field->is_inverted = is_indexed && given->kind == BLITZDB_FIELD_TEXT;
    field->is_sorted = is_indexed && given->kind != BLITZDB_FIELD_VECTOR && !field->is_inverted;
    index->text.state.fields |= (uint64_t)field->is_inverted << number;
    if (index->declaration->index.type == BLITZDB_TYPE_HASH)
        bzd_field_set_source(field, given->source != NULL ? given->source : given->name);
    index->unique |= (uint64_t)((given->flags & BLITZDB_FIELD_UNIQUE) != 0) << number;
    index->has_only_pairs &= index->unique == 0 && !field->is_inverted && !bzd_field_is_approximate(field);
}

/** Compiles the JSON paths and the filter of an index's declaration. */
static blitzdb_status compile(struct bzd_index *index, blitzdb_error *error) {
    const blitzdb_index *declared = &index->declaration->index;
    const bool has_paths = declared->type == BLITZDB_TYPE_JSON;
    blitzdb_status status = BLITZDB_OK;
    for (unsigned i = 0; has_paths && i < index->field_count && status == BLITZDB_OK; i++)
        status = bzd_field_set_path(&index->fields[i], index->memory.env, error);
    if (status == BLITZDB_OK && declared->filter != NULL)
        status =
            bzd_index_filter_create(declared, index->fields->heap, index->memory.env, &index->filter, error);
    return status;
}

/**
 * Chooses the field whose tree also serves as the list of keys (index.h), or returns `field_count` for none.
 * A separate rest tree is faster to scan, because it lists the entries in address order. It is omitted only
 * in an index with a single sorted field, whose size it would double.
 */
static unsigned choose_key_list_field(const struct bzd_index *index) {
    unsigned key_list_field = index->field_count, sorted = 0;
    for (unsigned i = 0; i < index->field_count; i++) {
        const struct bzd_field *field = &index->fields[i];
        sorted += field->is_sorted || field->is_inverted || field->is.kind == BLITZDB_FIELD_VECTOR;
        if (field->is_sorted && field->is.separator == 0)
            key_list_field = i;
    }
    return sorted == 1 && !index->is_partial && index->declaration->index.type != BLITZDB_TYPE_JSON
               ? key_list_field
               : index->field_count;
}

blitzdb_status bzd_indexes_check_language(const struct bzd_core *core, const char *language) {
    char stem[16];
    size_t size = sizeof stem;
    if (language == NULL)
        return BLITZDB_OK;
    return core->stem != NULL ? core->stem(core->stem_user, language, "a", 1, stem, &size)
                              : BLITZDB_UNSUPPORTED;
}

static void init_text(struct bzd_text_index *text, const struct bzd_core *core, const char *language) {
    text->memory.env = &core->env;
    bzd_term_counts_init(&text->counts, &core->env, core->store.heap.hash_key);
    if (language != NULL && bzd_indexes_check_language(core, language) != BLITZDB_UNSUPPORTED)
        text->state.stemmer = (struct bzd_stemmer){core->stem, core->stem_user, language};
}

/** Adds a compiled index to the list, and to the guard. */
static void link_index(struct bzd_core *core, struct bzd_index *index) {
    struct bzd_indexes *all = index->all;
    const struct bzd_declaration *declaration = index->declaration;
    index->key_list_field = choose_key_list_field(index);
    core->unique_indexes_made += index->unique != 0;
    struct bzd_index **link = &all->first;
    while (*link != NULL)
        link = &(*link)->next;
    bzd_index_lock(all);
    bzd_index_clear(index, declaration->skips_existing ||
                               bzd_store_count(&core->store, declaration->keyspace, NULL) == 0);
    *link = index;
    bzd_index_unlock(all);
    bzd_guard_update(all);
}

blitzdb_status bzd_indexes_add(struct bzd_core *core, const blitzdb *db, struct bzd_declaration *declaration,
                               struct bzd_index **index_out, blitzdb_error *error) {
    const unsigned count = (unsigned)declaration->index.field_count;
    const size_t arrays = count * sizeof(struct bzd_field) + (count + 2) * sizeof(struct bzd_pairs *);
    struct bzd_indexes *all = core->indexes != NULL ? bzd_indexes_of(core) : create_all(core);
    struct bzd_index *index = all != NULL ? bzd_alloc_zeroed(&core->env, sizeof *index + arrays) : NULL;
    if (index == NULL) {
        bzd_free(&core->env, declaration);
        return BLITZDB_NO_MEMORY;
    }
    index->all = all;
    index->declaration = declaration;
    index->field_count = count;
    index->is_partial = declaration->skips_existing || declaration->index.filter != NULL;
    index->has_only_pairs = !index->is_partial;
    index->memory.env = index->existing.env = &core->env;
    index->trees = (struct bzd_pairs **)(void *)(index->fields + count);
    for (unsigned i = 0; i < count; i++)
        init_field(index, i);
    init_text(&index->text, core, declaration->index.language);
    blitzdb_status status = compile(index, error);
    /* Decompressing may evict keys, so it is done only after the declaration has proved valid. */
    if (status == BLITZDB_OK)
        status = bzd_index_decompress(core, declaration, db);
    if (status == BLITZDB_OK)
        status = bzd_prefix_table_add(index);
    if (status != BLITZDB_OK) {
        bzd_index_destroy(index);
        return status;
    }
    link_index(core, index);
    *index_out = index;
    return BLITZDB_OK;
}

static void set_state(struct bzd_index *index, enum bzd_index_state state) {
    bzd_observer_acquire_for(&index->all->lock, index->all->core->store.shards);
    index->state = state;
    if (state == BZD_INDEX_DROPPED)
        bzd_index_clear(index, true);
    bzd_index_unlock(index->all);
}

void bzd_indexes_drop(struct bzd_index *index) {
    set_state(index, BZD_INDEX_DROPPED);
    bzd_guard_update(index->all);
}

void bzd_indexes_drop_declared(struct bzd_core *core, const struct bzd_slice *name) {
    struct bzd_indexes *all = bzd_indexes_of(core);
    if (all == NULL)
        return;
    for (struct bzd_index *index = all->first; index != NULL; index = index->next)
        if (index->state == BZD_INDEX_DECLARED &&
            (name == NULL || bzd_slice_equal(*name, index->declaration->record.key)))
            set_state(index, BZD_INDEX_DROPPED);
    bzd_guard_update(all);
}

void bzd_indexes_declare(struct bzd_index *index) {
    bzd_indexes_drop_declared(index->all->core, &index->declaration->record.key);
    set_state(index, BZD_INDEX_DECLARED);
}

/** Declares the index of an ATTACH record. Returns INVALID if the record is not a declaration. */
static blitzdb_status declare_attached(struct bzd_core *core, const struct bzd_record *record,
                                       bool is_opening) {
    struct bzd_declaration *declaration;
    blitzdb_status status = bzd_declaration_decode(&core->env, record, &declaration);
    if (status != BLITZDB_OK)
        return status;
    /* A snapshot does not say which of its keys are older than the index, so they are all indexed. */
    declaration->skips_existing &= !is_opening && core->replica.complete_to != 0;
    if (bzd_indexes_check_language(core, declaration->index.language) == BLITZDB_UNSUPPORTED)
        bzd_logger_write(&core->logger, BLITZDB_LOG_WARNING, "index",
                         "there is no stemmer for %.32s, so a word in the index %.64s matches only itself",
                         declaration->index.language, declaration->index.name);
    struct bzd_index *index;
    if (is_opening) /* The database is being opened, so the caller holds no lock. */
        bzd_store_write_acquire_all(&core->store);
    status = bzd_indexes_add(core, NULL, declaration, &index, NULL);
    if (is_opening)
        bzd_store_write_release_all(&core->store);
    if (status != BLITZDB_OK)
        return status;
    set_state(index, BZD_INDEX_DECLARED);
    if (!is_opening) /* Unique indexes are built now, because a replica may be promoted at any time. */
        bzd_guard_build_unique(index->all, true);
    return BLITZDB_OK;
}

blitzdb_status bzd_indexes_attach(struct bzd_core *core, const struct bzd_record *record) {
    bzd_indexes_drop_declared(core, &record->key);
    return declare_attached(core, record, false) == BLITZDB_NO_MEMORY ? BLITZDB_NO_MEMORY : BLITZDB_OK;
}

void bzd_indexes_block_queries(struct bzd_core *core) {
    struct bzd_indexes *all = bzd_indexes_of(core);
    if (all == NULL)
        return;
    bzd_observer_acquire_for(&all->lock, core->store.shards);
    bzd_index_unlock(all);
}

blitzdb_status bzd_indexes_open(struct bzd_core *core) {
    for (const struct bzd_attachment *at = core->store.attachments.first; at != NULL; at = at->next) {
        struct bzd_index_alias alias;
        if (bzd_index_alias_decode(&at->record, &alias))
            continue;
        blitzdb_status status = declare_attached(core, &at->record, true);
        if (status == BLITZDB_NO_MEMORY)
            return status;
        if (status != BLITZDB_OK && bzd_declaration_has_name(at->record.key))
            bzd_logger_write(&core->logger, BLITZDB_LOG_WARNING, "open",
                             "%.*s is unknown to this version, and not built", (int)at->record.key.size,
                             (const char *)at->record.key.data);
    }
    struct bzd_indexes *all = bzd_indexes_of(core);
    if (all != NULL) {
        bzd_build_by_sorting(all);
        bzd_guard_build_unique(all, true);
    }
    return BLITZDB_OK;
}

void bzd_indexes_close(struct bzd_core *core) {
    struct bzd_indexes *all = bzd_indexes_of(core);
    if (all == NULL)
        return;
    bzd_indexes_drop_declared(core, NULL);
    bzd_buffer_deinit(&all->by_prefix);
    bzd_rwlock_deinit(&all->lock.lock);
    bzd_mutex_deinit(&all->unique_mutex);
    bzd_free(&core->env, all);
}
