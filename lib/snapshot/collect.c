#include "snapshot/collect.h"

#include "base/alloc.h"
#include "base/error.h"
#include "types/plain.h"

enum { BUCKETS_AT_ONCE = 32, BYTES_AT_ONCE = 128 * 1024, LOCKED_STRING_MAX = 4 * 1024 * 1024 };

_Static_assert(2 * BLITZDB_SIZE_MAX + 2 * BZD_PART_BYTES <= BZD_SNAPSHOT_RECORD_MAX,
               "a part may end with the largest element");

/** A read view of a large collection or string, which is written after the lock has been released. */
struct value_view {
    struct value_view *next;
    struct bzd_value value;
    struct bzd_string_blob *blob; /**< the bytes of a string, or NULL for a collection */
    struct bzd_record record;
    uint8_t key[];
};

struct walk {
    struct bzd_snapshot_writer *writer;
    struct bzd_copy_sources *sources;
    bzd_collect_pause_fn pause;
    void *user;
    blitzdb_error *error;
    struct bzd_shard *shard;
    const struct bzd_partition *partition;
    struct bzd_buffer edits;
    struct value_view *waiting;
    uint64_t view_count;
    blitzdb_status status;
};

static blitzdb_status open_view(struct walk *walk, const struct bzd_value *value,
                                struct bzd_string_blob *blob, const struct bzd_record *record) {
    struct value_view *view = bzd_alloc(walk->edits.env, sizeof *view + record->key.size);
    if (view == NULL)
        return BLITZDB_NO_MEMORY;
    *view = (struct value_view){walk->waiting, *value, blob, *record};
    view->record.key.data = memcpy(view->key, record->key.data, record->key.size);
    view->record.number = ++walk->view_count;
    bzd_value_retain(value);
    if (blob != NULL)
        bzd_string_blob_retain(blob);
    walk->waiting = view;
    return BLITZDB_OK;
}

static blitzdb_status add_entry(struct walk *walk, const struct bzd_entry *entry) {
    struct bzd_record record = {
        .type = entry->expire_at_ms == 0 ? BZD_RECORD_SET : BZD_RECORD_SET_EXPIRING,
        .keyspace = entry->keyspace,
        .key = entry->key,
        .value = entry->value,
        .expire_at_ms = entry->expire_at_ms,
    };
    if (entry->collection == 0 && entry->value.size <= LOCKED_STRING_MAX)
        return bzd_snapshot_writer_add(walk->writer, &record);
    struct bzd_value value;
    bzd_value_of_entry(&value, walk->shard->home, entry);
    if (entry->blob != NULL || bzd_value_bytes(&value) > BZD_PART_BYTES)
        return open_view(walk, &value, entry->blob, &record);
    blitzdb_status status = bzd_record_of_collection(&value, &walk->edits, &record);
    return status == BLITZDB_OK ? bzd_snapshot_writer_add(walk->writer, &record) : status;
}

static void add_block(struct walk *walk, const uint8_t *block) {
    struct bzd_entry entry;
    struct bzd_plain plain;
    if (walk->status != BLITZDB_OK)
        return;
    bzd_entry_decode(block, &entry);
    walk->status = bzd_plain_init(&plain, walk->shard->home, &entry);
    if (walk->status == BLITZDB_OK)
        walk->status = add_entry(walk, &entry);
    bzd_plain_deinit(&plain);
}

static void visit(void *user, bzd_ref ref) {
    struct walk *walk = user;
    const uint8_t *block = bzd_arena_at(walk->shard->arena, ref);
    if (walk->sources == NULL || !bzd_copy_sources_cover(walk->sources, walk->shard, block))
        add_block(walk, block);
}

/** Adds the entries of a few buckets. Returns the cursor at which to continue, or 0 at the end. */
static uint64_t add_buckets(struct walk *walk, uint64_t cursor) {
    const struct bzd_buffer *block = &walk->writer->block;
    size_t enough = block->size + BYTES_AT_ONCE;
    unsigned buckets = 0;
    bzd_rwlock_read_acquire(&walk->shard->lock);
    do
        cursor = bzd_table_scan(&walk->partition->table, cursor, visit, walk);
    while (cursor != 0 && ++buckets < BUCKETS_AT_ONCE && block->size < enough &&
           block->size < BZD_SNAPSHOT_BLOCK_SIZE);
    bzd_rwlock_read_release(&walk->shard->lock);
    return cursor;
}

static void end_piece(struct walk *walk) {
    if (walk->status == BLITZDB_OK)
        walk->status = bzd_snapshot_writer_flush(walk->writer, walk->error);
    if (walk->status == BLITZDB_OK && walk->pause != NULL)
        walk->status = walk->pause(walk->user, walk->error);
}

static void add_parts(struct walk *walk, const struct bzd_value *value, uint64_t number) {
    struct bzd_record part = {.number = number};
    for (uint64_t rank = 0; walk->status == BLITZDB_OK && rank < bzd_value_count(value);) {
        walk->status = bzd_record_next_part(value, &rank, &walk->edits, &part);
        if (walk->status == BLITZDB_OK)
            walk->status = bzd_snapshot_writer_add(walk->writer, &part);
        end_piece(walk);
    }
}

/** Writes the first waiting value, unless an error has occurred, and releases it. */
static void add_view(struct walk *walk) {
    struct value_view *view = walk->waiting;
    if (view->blob == NULL) {
        add_parts(walk, &view->value, view->record.number);
        bzd_record_adoption(&view->value, &view->record);
    }
    if (walk->status == BLITZDB_OK)
        walk->status = bzd_snapshot_writer_add(walk->writer, &view->record);
    walk->waiting = view->next;
    bzd_value_release(&view->value);
    if (view->blob != NULL)
        bzd_string_blob_release(walk->shard->home.heap, view->blob);
    bzd_free(walk->edits.env, view);
}

/** Writes the saved entries of copied keys (see copy_sources.h) for the shard that has just been scanned. */
static void add_copy_sources(struct walk *walk) {
    struct bzd_copy_source *source = bzd_copy_sources_take(walk->sources, walk->shard);
    for (; source != NULL; source = bzd_copy_sources_release(walk->sources, walk->shard, source)) {
        add_block(walk, source->entry);
        if (walk->waiting != NULL)
            add_view(walk);
        end_piece(walk);
    }
}

/**
 * Adds the data that belongs to no key: the attachments, and a keyspace map that does not fit into the
 * header.
 */
static void add_attachments(struct walk *walk, struct bzd_store *store) {
    uint8_t room[BZD_MAP_BYTES_MAX];
    bzd_rwlock_read_acquire(&store->shards->lock);
    const struct bzd_record map = bzd_keyspaces_map_record(&store->keyspaces, 0, 0, room);
    if (map.type == BZD_RECORD_WIDE_MAP)
        walk->status = bzd_snapshot_writer_add(walk->writer, &map);
    for (const struct bzd_attachment *at = store->attachments.first; at != NULL && walk->status == BLITZDB_OK;
         at = at->next)
        walk->status = bzd_snapshot_writer_add(walk->writer, &at->record);
    bzd_rwlock_read_release(&store->shards->lock);
}

static void add_partition(struct walk *walk) {
    uint64_t cursor = 0;
    if (walk->partition->keyspace != 0 &&
        !atomic_load_explicit(&walk->partition->is_used, memory_order_relaxed))
        return; /* Any key that is added to the partition later is in the log. */
    do {
        cursor = add_buckets(walk, cursor);
        while (walk->waiting != NULL)
            add_view(walk);
        end_piece(walk);
    } while (cursor != 0 && walk->status == BLITZDB_OK);
}

blitzdb_status bzd_collect(struct bzd_snapshot_writer *writer, struct bzd_store *store,
                           struct bzd_copy_sources *sources, bzd_collect_pause_fn pause, void *user,
                           blitzdb_error *error) {
    struct walk walk = {.writer = writer, .sources = sources, .pause = pause, .user = user, .error = error};
    bzd_buffer_init(&walk.edits, store->env);
    add_attachments(&walk, store);
    for (uint32_t i = 0; i < store->shard_count; i++) {
        walk.shard = &store->shards[i];
        for (walk.partition = &walk.shard->first; walk.partition != NULL && walk.status == BLITZDB_OK;
             walk.partition = bzd_partition_next(walk.partition))
            add_partition(&walk);
        if (sources != NULL && walk.status == BLITZDB_OK)
            add_copy_sources(&walk);
    }
    bzd_buffer_deinit(&walk.edits);
    if (walk.status != BLITZDB_OK)
        return bzd_error_set(error, walk.status, 0, "collecting entries for a snapshot");
    return BLITZDB_OK;
}

blitzdb_status bzd_collect_parts(struct bzd_snapshot_writer *writer, const struct bzd_parts *parts,
                                 bzd_collect_pause_fn pause, void *user, blitzdb_error *error) {
    struct walk walk = {.writer = writer, .pause = pause, .user = user, .error = error};
    bzd_buffer_init(&walk.edits, writer->block.env);
    for (; parts != NULL; parts = parts->next)
        add_parts(&walk, &parts->value, parts->number);
    bzd_buffer_deinit(&walk.edits);
    if (walk.status != BLITZDB_OK)
        return bzd_error_set(error, walk.status, 0, "collecting the parts of a large change for a snapshot");
    return BLITZDB_OK;
}
