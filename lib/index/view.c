/** An entry that leaves its table is given to the newest view. A view that closes passes its retired entries
 * to the next older view, and the oldest view frees them. */
#include "index/view.h"

#include "index/alias.h"
#include "index/build.h"
#include "index/prefix_table.h"
#include "store/flush.h"
#include "vector/ivf.h"
#include "write/section.h"

static void capture(struct bzd_view *view, struct bzd_index *index, const blitzdb *db) {
    struct bzd_indexes *all = index->all;
    const unsigned rest = index->field_count;
    view->declared = &index->declaration->index;
    view->fields = index->fields;
    view->heap = index->fields->heap;
    view->now_ms = index->trees[rest + 1] != NULL ? bzd_clock_ms(db) : 0;
    view->due_count = bzd_pairs_rank(index->trees[rest + 1], (uint64_t)view->now_ms + 1);
    view->deadlines = view->due_count > 0 ? bzd_pairs_retain(index->trees[rest + 1]) : NULL;
    for (unsigned i = 0; i <= rest; i++) {
        view->trees[i] = bzd_pairs_retain(index->trees[i]);
        view->mixed[i] = index->mixed[i];
    }
    for (unsigned i = 0; i < rest; i++)
        view->cells[i] = bzd_ivf_retain(index->ivfs[i]);
    view->keys[0] = index->key_list_field < rest ? index->trees[index->key_list_field] : NULL;
    view->keys[1] = index->trees[rest];
    view->list_fields = index->list_fields;
    view->text = index->text.state;
    bzd_text_node_retain(view->text.postings);
    bzd_text_node_retain(view->text.documents.root);
    view->index = index;
    view->retired = view->last_retired = NULL;
    view->tables.first = NULL;
    view->left_bytes = 0;
    view->newer = NULL;
    view->older = all->newest_view;
    if (view->older != NULL)
        view->older->newer = view;
    all->newest_view = view;
    all->guard.readers++;
    index->users++;
    index->views++;
}

/**
 * Returns true if a view of the index contains `entry`, which is still in its table. If any view contains it,
 * the newest one does.
 */
static bool is_known(const struct bzd_index *index, const uint8_t *entry) {
    const struct bzd_view *view = index->all->newest_view;
    while (view->index != index)
        view = view->older;
    if (view->keys[0] != NULL) {
        const struct bzd_field *key_list_field = &index->fields[index->key_list_field];
        struct bzd_codes codes = {.bytes = bzd_field_stored(key_list_field, entry)};
        if (bzd_field_next(key_list_field, &codes))
            return bzd_pairs_has(view->keys[0], (struct bzd_pair){codes.code, entry});
    }
    return bzd_index_lists(index, view->keys[1], entry);
}

/**
 * Looks up the listed keys, and collects the entries that the index's newest view contains. The caller has
 * held all shard locks since before it opened that view.
 */
static void find_listed(const struct bzd_index *index, struct bzd_listed_keys *listed) {
    const struct bzd_store *store = index->all->lock.store;
    const unsigned keyspace = index->declaration->keyspace;
    for (size_t i = 0; i < listed->count; i++) {
        const struct bzd_slice key = bzd_slice_of(listed->keys[i].data, listed->keys[i].size);
        const uint64_t hash = bzd_store_hash(store, keyspace, key);
        const struct bzd_table *table = bzd_store_table(store, keyspace, hash);
        const bzd_ref ref = bzd_table_find(table, hash, key);
        const uint8_t *entry = ref != 0 ? bzd_index_covered(index, bzd_arena_at(table->arena, ref)) : NULL;
        if (entry != NULL && is_known(index, entry))
            listed->found[listed->found_count++].entry = entry;
    }
}

static uint64_t filter_bit(const uint8_t *entry) {
    return (uintptr_t)entry * UINT64_C(0x9e3779b97f4a7c15) >> (64 - BZD_VIEW_FILTER_LOG2);
}

/** Fills the Bloom filter. If too many entries are due, it sets all bits instead of visiting them. */
static void fill_due_filter(struct bzd_view *view) {
    const bool is_full = view->due_count > BZD_VIEW_FILTERED_MAX;
    struct bzd_pair_run run = {0};
    memset(view->due_filter, is_full ? UINT8_MAX : 0, sizeof view->due_filter);
    for (uint64_t rank = 0; !is_full && rank < view->due_count; rank++) {
        if (rank == run.rank + run.count)
            run = bzd_pairs_run(view->deadlines, rank);
        const uint64_t bit = filter_bit(run.pairs[rank - run.rank].entry);
        view->due_filter[bit / 8] |= (uint8_t)(1U << bit % 8);
    }
}

struct view_request {
    struct bzd_view *view;
    struct bzd_listed_keys *listed;
};

static blitzdb_status open_named(void *user, const blitzdb *db, const char *name) {
    const struct view_request *request = user;
    struct bzd_indexes *all = bzd_indexes_of(db->core);
    struct bzd_store *store = &db->core->store;
    if (!bzd_may_use_all(db, false))
        return BLITZDB_INVALID;
    if (all == NULL)
        return BLITZDB_NOT_FOUND;
    const uint32_t locked_shards = request->listed != NULL && db->section == NULL ? store->shard_count : 0;
    for (uint32_t i = 0; i < locked_shards; i++)
        bzd_rwlock_read_acquire(&store->shards[i].lock);
    if (locked_shards > 0)
        bzd_index_lock(all);
    else
        bzd_index_lock_for(all, db);
    struct bzd_index *index = bzd_index_find(all->first, db, name);
    blitzdb_status status = index == NULL               ? BLITZDB_NOT_FOUND
                            : bzd_index_is_built(index) ? BLITZDB_OK
                                                        : BLITZDB_BUSY;
    if (status == BLITZDB_OK)
        capture(request->view, index, db);
    if (status == BLITZDB_OK && request->listed != NULL)
        find_listed(index, request->listed);
    for (uint32_t i = 0; i < locked_shards; i++)
        bzd_rwlock_read_release(&store->shards[i].lock);
    if (status == BLITZDB_BUSY && bzd_build_step(index, db->section != NULL, NULL) != BLITZDB_OK)
        status = BLITZDB_NO_MEMORY;
    bzd_index_unlock(all);
    if (status == BLITZDB_OK && request->view->due_count > 0)
        fill_due_filter(request->view);
    return status;
}

blitzdb_status bzd_view_open(struct bzd_view *view, const blitzdb *db, const char *name,
                             struct bzd_listed_keys *listed) {
    return bzd_index_alias_follow(db, name, open_named, &(struct view_request){view, listed});
}

static void hand_over(struct bzd_view *view, struct bzd_retired *first, struct bzd_retired *last) {
    last->next = view->retired;
    if (view->retired == NULL)
        view->last_retired = last;
    view->retired = first;
}

static __attribute__((cold)) void free_retired(struct bzd_store *store, struct bzd_retired *retired) {
    for (struct bzd_retired *next; retired != NULL; retired = next) {
        next = retired->next;
        bzd_shard_drop_entry(retired->shard, retired->ref);
        store->retired_bytes -= retired->bytes;
        if (!atomic_exchange(&retired->is_lent, false))
            bzd_free(store->env, retired);
    }
}

void bzd_view_close(struct bzd_view *view) {
    struct bzd_index *index = view->index;
    struct bzd_indexes *all = index->all;
    bzd_index_lock(all);
    for (unsigned i = 0; i <= index->field_count; i++)
        bzd_pairs_release(view->trees[i], index->memory.env);
    bzd_pairs_release(view->deadlines, index->memory.env);
    bzd_text_node_release(view->text.postings, index->memory.env);
    bzd_text_node_release(view->text.documents.root, index->memory.env);
    for (unsigned i = 0; i < index->field_count; i++)
        bzd_ivf_cells_release(view->cells[i], index->memory.env);
    index->views--;
    *(view->newer != NULL ? &view->newer->older : &all->newest_view) = view->older;
    if (view->older != NULL) {
        view->older->newer = view->newer;
        view->older->left_bytes += view->left_bytes;
        bzd_flush_splice(&view->older->tables, &view->tables);
    }
    if (view->older != NULL && view->retired != NULL)
        hand_over(view->older, view->retired, view->last_retired);
    if (view->older == NULL && view->retired != NULL) {
        bzd_index_unlock(all);
        free_retired(all->lock.store, view->retired);
        bzd_index_lock(all);
    }
    if (view->older == NULL && view->left_bytes != 0)
        all->lock.store->retired_bytes -= view->left_bytes;
    all->guard.readers--;
    index->users--;
    bzd_index_unlock(all);
    if (view->tables.first == NULL)
        return;
    bzd_flush_enqueue(all->lock.store, &view->tables);
    bzd_core_free_detached(all->core);
}

bool bzd_view_is_live(const struct bzd_view *view, const uint8_t *entry, const struct bzd_field *field) {
    const uint64_t bit = filter_bit(entry);
    if (view->due_count == 0 || (view->due_filter[bit / 8] >> bit % 8 & 1) == 0)
        return true;
    return bzd_index_is_live(view->index, entry, view->now_ms) &&
           (field == NULL || view->declared->type != BLITZDB_TYPE_HASH ||
            bzd_field_bytes(field, entry, view->now_ms).data != NULL);
}

bool bzd_view_has_document(const struct bzd_view *view, uint32_t document, const struct bzd_field *field) {
    const struct bzd_documents *documents = &view->text.documents;
    return !bzd_documents_stats(documents, document).may_expire ||
           bzd_view_is_live(view, bzd_documents_entry(documents, document), field);
}

bool bzd_view_may_read(const struct bzd_indexes *all, const uint8_t *entry) {
    for (const struct bzd_index_prefix *at = bzd_prefix_table_find_entry(all, entry); at != NULL;
         at = at->next)
        if (at->index->views > 0 && bzd_index_covered(at->index, entry) != NULL && is_known(at->index, entry))
            return true;
    return false;
}

static __attribute__((cold)) bzd_ref root_of(const struct bzd_shard *shard, bzd_ref ref) {
    struct bzd_value value;
    if (ref == 0)
        return 0;
    bzd_shard_value(shard, ref, &value);
    return value.trees->root;
}

/**
 * Returns the number of bytes that a new entry shares with the entry that it replaces. A new root does not
 * count as shared merely because the writer still holds a reference to it.
 */
static __attribute__((cold)) uint64_t inherited_bytes(const struct bzd_shard *shard, bzd_ref old_root,
                                                      bzd_ref new_ref) {
    bzd_ref root = root_of(shard, new_ref);
    return bzd_tree_shared_bytes(shard->home.heap, root, root == old_root);
}

__attribute__((cold)) bool bzd_view_keeps(struct bzd_indexes *all, const struct bzd_shard *shard, bzd_ref ref,
                                          bzd_ref new_ref) {
    const struct bzd_heap *heap = shard->home.heap;
    const uint8_t *entry = bzd_arena_at(shard->arena, ref);
    bool is_viewed = false;
    for (const struct bzd_index_prefix *at = bzd_prefix_table_find_entry(all, entry); at != NULL;
         at = at->next)
        if (at->index->views > 0 && bzd_index_covered(at->index, entry) != NULL) {
            if (is_known(at->index, entry))
                return true;
            is_viewed = true;
        }
    if (!is_viewed)
        return false;
    bzd_ref root = root_of(shard, ref);
    uint64_t shared = bzd_tree_shared_bytes(heap, root, true),
             inherited = inherited_bytes(shard, root, new_ref);
    if (shared <= inherited)
        return false;
    if (bzd_head_is_shared(bzd_heap_head(heap, root)))
        /*
         * The entry is retired, because the root's other owner may not be a retired entry. That owner could
         * free the shared blocks while they are still counted in `retired_bytes`.
         */
        return true;
    all->newest_view->left_bytes += shared - inherited;
    all->lock.store->retired_bytes += shared - inherited;
    return false;
}

static struct bzd_retired *create_retired(struct bzd_indexes *all) {
    struct bzd_retired *retired = bzd_alloc_zeroed(&all->core->env, sizeof *retired);
    for (unsigned i = 0; retired == NULL && i < BZD_RETIRED_SPARES; i++)
        if (!atomic_exchange(&all->spares[i].is_lent, true))
            retired = &all->spares[i];
    return retired;
}

__attribute__((cold)) void bzd_view_retire(struct bzd_guard *guard, struct bzd_shard *shard, bzd_ref ref,
                                           bzd_ref new_ref) {
    struct bzd_indexes *all = (struct bzd_indexes *)guard;
    struct bzd_store *store = all->lock.store;
    struct bzd_retired *retired = create_retired(all);
    if (retired == NULL)
        return; /* Without memory for a record, the entry is freed only with its arena. */
    retired->next = NULL;
    retired->shard = shard;
    retired->ref = ref;
    uint64_t bytes = bzd_shard_memory_of(shard, ref),
             inherited = inherited_bytes(shard, root_of(shard, ref), new_ref);
    retired->bytes = bytes > inherited ? bytes - inherited : 0;
    store->retired_bytes += retired->bytes;
    bzd_index_lock(all);
    if (all->newest_view != NULL)
        hand_over(all->newest_view, retired, retired);
    else
        free_retired(store, retired);
    bzd_index_unlock(all);
}

__attribute__((cold)) void bzd_view_retire_tables(struct bzd_guard *guard, struct bzd_detached_list *tables,
                                                  uint64_t entry_bytes) {
    struct bzd_indexes *all = (struct bzd_indexes *)guard;
    bzd_index_lock(all);
    if (all->newest_view != NULL) {
        bzd_flush_splice(&all->newest_view->tables, tables);
        all->newest_view->left_bytes += entry_bytes;
        all->lock.store->retired_bytes += entry_bytes;
    }
    bzd_index_unlock(all);
}
