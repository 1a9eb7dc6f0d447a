#include "store/read_view.h"

#include "base/alloc.h"
#include "base/prefetch.h"
#include "pages/shared_runs.h"

enum {
    /* An edit in place is assumed to copy this much, besides its element. */
    PATH_BYTES = 16 * 1024,
    /* An old version's `held_bytes` is measured again once the estimate has doubled, plus this many bytes. */
    MEASURE_STEP_BYTES = 256 * 1024,
    /* Measuring this many bytes or more is slow; see should_measure(). */
    MEASURED_BYTES_MAX = 16 << 20,
};

/* -- Accounting -------------------------------------------------------------------------------------- */

void bzd_read_view_fail(struct bzd_read_view *view, blitzdb_status reason) {
    int healthy = BLITZDB_OK;
    (void)atomic_compare_exchange_strong(&view->status, &healthy, reason);
}

bool bzd_read_view_charge(struct bzd_read_view *view, uint64_t bytes) {
    uint64_t before = atomic_load_explicit(&view->bytes, memory_order_relaxed);
    while (bzd_read_view_status(view) == BLITZDB_OK)
        if (before + bytes > view->limit_bytes)
            bzd_read_view_fail(view, BLITZDB_MEMORY_LIMIT);
        else if (atomic_compare_exchange_weak(&view->bytes, &before, before + bytes))
            return true;
    return false;
}

static void refund(struct bzd_read_view *view, uint64_t bytes) {
    view->bytes -= bytes;
    view->version_bytes -= bytes;
}

/**
 * Sets the `held_bytes` of an old version. Returns false, and changes nothing, if the amount would grow and
 * the view fails now or has failed before.
 */
static bool set_held(struct bzd_read_view *view, struct bzd_old_version *version, uint64_t bytes) {
    const uint64_t before = version->held_bytes;
    if (bytes == before)
        return true;
    if (bytes > before && !bzd_read_view_charge(view, bytes - before))
        return false;
    if (bytes > before)
        view->version_bytes += bytes - before;
    else
        refund(view, before - bytes);
    *view->retired_bytes += bytes - before;
    version->held_bytes = bytes;
    return true;
}

void bzd_read_view_drop(struct bzd_read_view *view, struct bzd_view_partition *partition,
                        struct bzd_old_version *version) {
    (void)set_held(view, version, 0);
    const uint64_t bytes = bzd_old_version_bytes(version->entry);
    refund(view, bytes);
    *view->allocated_bytes -= bytes;
    bzd_old_versions_remove(&partition->versions, view->heap, version);
}

void bzd_read_view_free_chunk(struct bzd_read_view *view, struct bzd_view_chunk *chunk, bool is_full) {
    view->bytes -= sizeof *chunk;
    view->version_bytes -= is_full ? sizeof *chunk : 0;
    *view->allocated_bytes -= sizeof *chunk;
    bzd_free(view->arenas->env, chunk);
}

/** The part of an entry that lies in the heap. */
struct heap_part {
    struct bzd_value value;
    const struct bzd_string_blob *blob;
    uint64_t bytes;
};

static struct heap_part heap_part_of(const struct bzd_read_view *view, const uint8_t *block) {
    struct bzd_entry entry;
    struct heap_part part;
    bzd_entry_decode(block, &entry);
    bzd_value_of_entry(&part.value, (struct bzd_home){.heap = view->heap}, &entry);
    part.blob = entry.blob;
    part.bytes = bzd_value_bytes(&part.value) + bzd_string_blob_bytes(entry.blob);
    return part;
}

uint64_t bzd_read_view_heap_bytes(const struct bzd_read_view *view, const uint8_t *block) {
    return heap_part_of(view, block).bytes;
}

/** Returns the bytes in the shared pages of a collection. It only has to visit the unshared pages. */
static uint64_t shared_bytes(const struct bzd_value *value) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        bytes += bzd_tree_shared_bytes(value->trees[i].home.heap, value->trees[i].root, true);
    return bytes;
}

/**
 * Returns the heap bytes that a key stops using when `new_block`, which may be NULL, replaces `old_block`.
 */
static uint64_t bytes_given_up(const struct bzd_read_view *view, const uint8_t *old_block,
                               const uint8_t *new_block) {
    const struct heap_part before = heap_part_of(view, old_block);
    if (new_block == NULL)
        return before.bytes;
    const struct heap_part after = heap_part_of(view, new_block);
    if (before.blob == after.blob && before.value.trees->root == after.value.trees->root)
        return 0;
    const bool is_edited =
        before.value.type == after.value.type && before.value.version < after.value.version;
    const uint64_t kept = is_edited && before.bytes > PATH_BYTES ? shared_bytes(&after.value) : 0;
    return kept < before.bytes ? before.bytes - kept : 0;
}

/** Returns the bytes of the pages that two versions of a collection have in common, or fewer if memory runs
 * out.
 */
static uint64_t common_bytes(const struct bzd_read_view *view, const struct bzd_value *old,
                             const struct bzd_value *current) {
    struct bzd_buffer runs = {.env = view->arenas->env};
    uint64_t bytes = 0;
    for (unsigned i = 0; i < BZD_TREES_MAX; i++) {
        (void)bzd_shared_runs_find(&old->trees[i], &current->trees[i], &runs);
        for (size_t at = 0; at < runs.size / sizeof(struct bzd_shared_run); at++)
            bytes += bzd_tree_bytes(view->heap, ((const struct bzd_shared_run *)(void *)runs.data)[at].block);
    }
    bzd_buffer_deinit(&runs);
    return bytes;
}

/**
 * Returns true if an estimate has grown enough to justify measuring the real size. A long measurement delays
 * the writer, so it is made only when the view is in danger of failing.
 */
static bool should_measure(const struct bzd_read_view *view, const struct bzd_old_version *version) {
    const uint64_t held = version->held_bytes, measured = (uint64_t)version->measured_kib * 1024;
    if (view->bytes > view->limit_bytes - view->limit_bytes / 4)
        return held > measured + measured / 4 + MEASURE_STEP_BYTES;
    return held < MEASURED_BYTES_MAX && held > 2 * measured + MEASURE_STEP_BYTES;
}

/* -- One view ---------------------------------------------------------------------------------------- */

/** A change of one key, as one view sees it. */
struct change {
    struct bzd_read_view *view;
    struct bzd_view_site site;
    struct bzd_view_partition *partition;
    struct bzd_ref_marks *marks;
    bool is_only_view;
};

/**
 * Completes `change` for the entry `ref`. Returns false if the view needs nothing saved for this key, because
 * its scan has passed the key, or the partition was empty or has been flushed.
 */
static inline bool concerns(struct change *change, const struct bzd_read_view *views, bzd_ref ref) {
    struct bzd_read_view *view = change->view;
    const unsigned keyspace = bzd_entry_keyspace(bzd_arena_at(change->site.arena, ref));
    const size_t index = bzd_view_index(view, keyspace, change->site.shard);
    if (bzd_view_position(index, change->site.hash) <
        atomic_load_explicit(&view->passed, memory_order_relaxed))
        return false;
    change->partition = &view->partitions[index];
    change->marks = &view->marks[change->site.arena - view->arenas];
    change->is_only_view = views->next == NULL;
    return change->partition->table != NULL && change->partition->detached == NULL;
}

static void mark(const struct change *change, bzd_ref ref) {
    uint64_t bytes = 0;
    if (bzd_read_view_status(change->view) == BLITZDB_OK && !bzd_ref_marks_add(change->marks, ref, &bytes))
        bzd_read_view_fail(change->view, BLITZDB_NO_MEMORY);
    if (bytes > 0 && bzd_read_view_charge(change->view, bytes))
        *change->view->allocated_bytes += bytes;
}

/** Adds the partition to its shard's backlog, so that the scan of a one-pass view finds its old versions. */
static void list_partition(const struct change *change) {
    struct bzd_view_partition *partition = change->partition;
    if (change->view->backlogs == NULL || partition->is_listed)
        return;
    partition->is_listed = true;
    partition->next_saved = change->view->backlogs[change->site.shard].partitions;
    change->view->backlogs[change->site.shard].partitions = partition;
}

/** Begins a new chunk in a backlog. Returns NULL if the view has failed, or fails now for lack of memory. */
static struct bzd_view_chunk *add_chunk(struct bzd_read_view *view, struct bzd_view_backlog *backlog) {
    if (!bzd_read_view_charge(view, sizeof(struct bzd_view_chunk)))
        return NULL;
    struct bzd_view_chunk *chunk = bzd_alloc(view->arenas->env, sizeof *chunk);
    if (chunk == NULL) {
        view->bytes -= sizeof *chunk;
        bzd_read_view_fail(view, BLITZDB_NO_MEMORY);
        return NULL;
    }
    *view->allocated_bytes += sizeof *chunk;
    chunk->next = backlog->chunks;
    backlog->chunks = chunk;
    if (chunk->next != NULL) {
        chunk->next->size = backlog->first_size;
        view->version_bytes += sizeof *chunk;
        backlog->has_full_chunk = true;
    }
    backlog->first_size = 0;
    return chunk;
}

/**
 * Copies an entry into a chunk of its shard's backlog. Returns false, and does nothing, if the view is not a
 * one-pass view, or if the entry is a collection, a large string or larger than a quarter of a chunk.
 * Otherwise it returns true, even if no chunk could be added and the view has failed.
 */
static bool save_in_chunk(const struct change *change, const uint8_t *block) {
    const size_t size = bzd_entry_block_size(block);
    if (change->view->backlogs == NULL || bzd_entry_has_anchor(block) || size > BZD_VIEW_CHUNK_BYTES / 4)
        return false;
    struct bzd_view_backlog *backlog = &change->view->backlogs[change->site.shard];
    struct bzd_view_chunk *chunk = atomic_load_explicit(&backlog->chunks, memory_order_relaxed);
    if (chunk == NULL || backlog->first_size + size > BZD_VIEW_CHUNK_BYTES)
        chunk = add_chunk(change->view, backlog);
    if (chunk != NULL) {
        /* gcc would turn a memcpy() of a bounded size into `rep movsq`, which is slow for small entries. */
        memmove(chunk->entries + backlog->first_size, block, size);
        const size_t end = backlog->first_size += (uint32_t)size;
        /* Prefetch the next cache lines, or the shard's next writer would stall on them when it unlocks. */
        for (size_t at = end + 64; at <= end + 128 && at < BZD_VIEW_CHUNK_BYTES; at += 64)
            bzd_prefetch_for_write(chunk->entries + at);
    }
    return true;
}

/** Saves a copy of an entry that is unchanged since the view was opened, and marks the entry as changed. */
static void save(const struct change *change, bzd_ref ref) {
    struct bzd_read_view *view = change->view;
    const uint8_t *block = bzd_arena_at(change->site.arena, ref);
    mark(change, ref);
    if (!bzd_entry_is_live(bzd_entry_expire_at(block), view->now_ms) || save_in_chunk(change, block))
        return;
    const uint64_t bytes = bzd_old_version_bytes(block);
    if (!bzd_read_view_charge(view, bytes))
        return;
    view->version_bytes += bytes;
    if (bzd_old_versions_add(&change->partition->versions, view->heap, change->site.hash, block) != NULL) {
        *view->allocated_bytes += bytes;
        list_partition(change);
        return;
    }
    refund(view, bytes);
    bzd_read_view_fail(view, BLITZDB_NO_MEMORY);
}

/**
 * Returns the old version of an entry's key if the entry has a collection or a large string, which the two
 * may share. Otherwise it returns NULL.
 */
static struct bzd_old_version *find_sharing(const struct change *change, const uint8_t *block) {
    if (!bzd_entry_has_anchor(block))
        return NULL;
    return bzd_old_versions_find(&change->partition->versions, change->site.hash, bzd_entry_key(block));
}

/**
 * Adds `bytes`, which the key no longer uses, to the heap memory that its old version holds. If the view has
 * failed, this frees the version instead.
 *
 * Repeated edits of the same pages are counted each time, so the estimate is corrected by a measurement from
 * time to time. Reference counts are misleading while another view is open. The version is then compared with
 * `block`, which is the key's entry, or NULL during an edit.
 */
static void leave(const struct change *change, struct bzd_old_version *version, const uint8_t *block,
                  uint64_t bytes) {
    struct bzd_read_view *view = change->view;
    const struct heap_part old = heap_part_of(view, version->entry);
    uint64_t held = version->held_bytes;
    if (block != NULL && held < old.bytes && should_measure(view, version)) {
        const struct heap_part current = heap_part_of(view, block);
        const uint64_t kept =
            change->is_only_view ? shared_bytes(&old.value) : common_bytes(view, &old.value, &current.value);
        const uint64_t larger = change->is_only_view || old.bytes > current.bytes ? old.bytes : current.bytes;
        held = old.bytes - kept < held || change->is_only_view ? old.bytes - kept : held;
        version->measured_kib = (uint32_t)((larger - kept) / 1024);
    }
    if (bzd_read_view_status(view) != BLITZDB_OK ||
        !set_held(view, version, held + bytes < old.bytes ? held + bytes : old.bytes))
        bzd_read_view_drop(view, change->partition, version);
}

/* -- All views --------------------------------------------------------------------------------------- */

static bool is_marked_in_all(const struct bzd_read_view *views, const struct bzd_arena *arena, bzd_ref ref) {
    while (views != NULL && bzd_ref_marks_has(&views->marks[arena - views->arenas], ref))
        views = views->next;
    return views == NULL;
}

void bzd_read_views_before_edit(struct bzd_read_view *views, struct bzd_view_site site, bzd_ref ref) {
    const uint8_t *block = bzd_arena_at(site.arena, ref);
    /* Under heavy load, most writes go to strings that have been saved already. */
    if (!bzd_entry_has_anchor(block) && is_marked_in_all(views, site.arena, ref))
        return;
    for (struct change change = {.view = views, .site = site}; change.view != NULL;
         change.view = change.view->next) {
        if (!concerns(&change, views, ref))
            continue;
        if (!bzd_ref_marks_has(change.marks, ref))
            save(&change, ref);
        struct bzd_old_version *version = find_sharing(&change, block);
        if (version == NULL)
            continue;
        const struct heap_part part = heap_part_of(change.view, block);
        const uint64_t count = bzd_value_count(&part.value);
        leave(&change, version, block, count > 0 ? PATH_BYTES + part.bytes / count : 0);
    }
}

void bzd_read_views_after_edits(struct bzd_read_view *views, struct bzd_view_site site, bzd_ref ref,
                                uint64_t bytes) {
    for (struct change change = {.view = views, .site = site}; change.view != NULL;
         change.view = change.view->next) {
        struct bzd_old_version *version =
            concerns(&change, views, ref) ? find_sharing(&change, bzd_arena_at(site.arena, ref)) : NULL;
        if (version != NULL)
            leave(&change, version, NULL, bytes);
    }
}

void bzd_read_views_before_replace(struct bzd_read_view *views, struct bzd_view_site site, bzd_ref old_ref,
                                   bzd_ref new_ref) {
    const uint8_t *new_block = new_ref != 0 ? bzd_arena_at(site.arena, new_ref) : NULL;
    for (struct change change = {.view = views, .site = site}; change.view != NULL;
         change.view = change.view->next) {
        if (!concerns(&change, views, old_ref != 0 ? old_ref : new_ref))
            continue;
        if (new_ref != 0)
            mark(&change, new_ref);
        if (old_ref == 0)
            continue;
        if (!bzd_ref_marks_has(change.marks, old_ref))
            save(&change, old_ref);
        const uint8_t *old_block = bzd_arena_at(site.arena, old_ref);
        struct bzd_old_version *version = find_sharing(&change, old_block);
        if (version != NULL)
            leave(&change, version, old_block, bytes_given_up(change.view, old_block, new_block));
    }
}

void bzd_read_views_prefetch(const struct bzd_read_view *views, const struct bzd_arena *arena, bzd_ref ref) {
    for (const struct bzd_read_view *view = views; view != NULL; view = view->next)
        bzd_ref_marks_prefetch(&view->marks[arena - view->arenas], ref);
}

void bzd_read_views_before_move(struct bzd_read_view *views, struct bzd_view_site site, bzd_ref old_ref,
                                bzd_ref new_ref) {
    for (struct change change = {.view = views, .site = site}; change.view != NULL;
         change.view = change.view->next) {
        if (!concerns(&change, views, old_ref))
            continue;
        /* An original stays an original, unless it moves to a region that the view's marks do not cover. */
        if (bzd_ref_marks_has(change.marks, old_ref))
            mark(&change, new_ref);
        else if (!bzd_ref_marks_remove(change.marks, new_ref))
            save(&change, old_ref);
    }
}
