#include "store/apply.h"

#include "base/alloc.h"
#include "store/compressible.h"
#include "store/compression.h"
#include "store/flush.h"
#include "store/patched.h"
#include "types/value_replay.h"

/** The key that a record changes. Its shard is locked, and has room to insert the key. */
struct target {
    struct bzd_shard *shard;
    uint64_t hash;
    bzd_ref ref; /**< 0 if the key is absent */
};

static blitzdb_status put_entry(struct target target, const struct bzd_entry *entry) {
    bzd_ref ref;
    blitzdb_status status = bzd_shard_make_entry(target.shard, entry, &ref);
    if (status == BLITZDB_OK)
        bzd_shard_put(target.shard, target.hash, target.ref, ref);
    return status;
}

static blitzdb_status remove_entry(struct target target) {
    if (target.ref != 0)
        bzd_shard_remove(target.shard, target.hash, target.ref);
    return BLITZDB_OK;
}

/**
 * Builds an entry for the record's key. `value` is a string, or the anchor (types/value.h) of a collection.
 */
static struct bzd_entry entry_of(const struct bzd_record *record, struct bzd_slice value,
                                 unsigned collection) {
    return (struct bzd_entry){record->keyspace, record->key, value, record->expire_at_ms,
                              collection,       0,           NULL};
}

/** Stores a collection under the record's key, or removes the key if the collection is empty. */
static blitzdb_status put_value(struct target target, const struct bzd_record *record,
                                const struct bzd_value *value) {
    uint8_t anchor[BZD_ANCHOR_SIZE_MAX];
    if (bzd_value_count(value) == 0)
        return remove_entry(target);
    const struct bzd_entry entry = entry_of(record, bzd_value_anchor(value, anchor), value->type->number);
    return put_entry(target, &entry);
}

static blitzdb_status put_expiry(struct target target, int64_t expire_at_ms) {
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(target.shard->arena, target.ref), &entry);
    entry.expire_at_ms = expire_at_ms;
    return put_entry(target, &entry);
}

static blitzdb_status make(struct target target, const struct bzd_record *record) {
    struct bzd_value value;
    bzd_value_init(&value, target.shard->home, bzd_type_at(record->collection));
    value.version = record->version;
    blitzdb_status status = bzd_value_replay(&value, record->value);
    if (status == BLITZDB_OK)
        status = put_value(target, record, &value);
    bzd_value_release(&value);
    return status;
}

/** Reports to the open read views an estimate of the bytes that a record's edits have removed or copied. */
static __attribute__((noinline)) void tell_views(struct target target, const struct bzd_record *record,
                                                 uint64_t bytes_before, const struct bzd_value *after) {
    enum { COPIED_PER_RECORD_BYTE = 256 }; /* An edit of a few bytes may copy a page of a few KiB. */
    const uint64_t bytes_after = bzd_value_bytes(after);
    const uint64_t removed = bytes_before > bytes_after ? bytes_before - bytes_after : 0;
    bzd_read_views_after_edits(target.shard->views, bzd_shard_view_site(target.shard, target.hash),
                               target.ref, removed + (uint64_t)record->value.size * COPIED_PER_RECORD_BYTE);
}

static blitzdb_status edit(struct target target, const struct bzd_record *record) {
    struct bzd_value value;
    bzd_shard_value(target.shard, target.ref, &value);
    if (value.type->number != record->collection || value.version != record->version)
        return BLITZDB_OK; /* The snapshot already has a later state of the key. */
    bzd_ref edited = bzd_shard_begin_edit(target.shard, target.ref);
    if (edited == 0)
        return BLITZDB_NO_MEMORY;
    const uint64_t bytes_before = bzd_shard_has_views(target.shard) ? bzd_value_bytes(&value) : 0;
    blitzdb_status status = bzd_value_replay(&value, record->value);
    value.version++;
    if (bytes_before > 0 && edited == target.ref)
        tell_views(target, record, bytes_before, &value);
    bzd_shard_note_put(target.shard, target.hash);
    target.ref = bzd_shard_end_edit(target.shard, target.ref, edited, &value);
    return bzd_value_count(&value) == 0 && status == BLITZDB_OK ? remove_entry(target) : status;
}

static struct target target_of(struct bzd_shard *shard, uint64_t hash, const struct bzd_record *record) {
    return (struct target){shard, hash,
                           bzd_table_find(bzd_shard_table(shard, record->keyspace), hash, record->key)};
}

/** Writes one range of bytes into the string of `entry`, which is the target's entry or a new, empty one. */
static blitzdb_status put_range(struct target target, const struct bzd_entry *entry, struct bzd_patch patch) {
    struct bzd_shard *shard = target.shard;
    bzd_shard_before_edit(shard, target.hash, target.ref);
    if (entry->blob != NULL && bzd_string_blob_is_private(shard->home.heap, entry->blob, 1) &&
        bzd_patched_make_room(shard->home.heap, entry->blob, patch) &&
        bzd_patched_write(shard, target.ref, patch)) {
        bzd_shard_note_put(shard, target.hash);
        return BLITZDB_OK;
    }
    size_t capacity = bzd_patched_capacity(shard->home.heap, entry->value.size, patch);
    bzd_ref ref;
    blitzdb_status status = bzd_patched_make_entry(shard, entry, patch, capacity, &ref);
    if (status == BLITZDB_OK)
        bzd_shard_put(shard, target.hash, target.ref, ref);
    return status;
}

static blitzdb_status put_ranges(struct bzd_shard *shard, uint64_t hash, const struct bzd_record *record) {
    struct bzd_cursor ranges = bzd_cursor_over(record->value);
    struct bzd_patch patch;
    blitzdb_status status = BLITZDB_OK;
    for (bool is_new = record->type == BZD_RECORD_PATCH_NEW;
         status == BLITZDB_OK && bzd_record_next_range(&ranges, &patch); is_new = false) {
        const struct target target = target_of(shard, hash, record);
        struct bzd_entry entry = {.keyspace = record->keyspace, .key = record->key};
        if (!is_new && (target.ref == 0 || !bzd_entry_is_string(bzd_arena_at(shard->arena, target.ref))))
            break; /* The snapshot already has a later state of the key. */
        if (!is_new)
            bzd_entry_decode(bzd_arena_at(shard->arena, target.ref), &entry);
        status = put_range(target, &entry, patch);
    }
    return status;
}

blitzdb_status bzd_store_apply_to_shard(struct bzd_shard *shard, uint64_t hash,
                                        const struct bzd_record *record) {
    struct target target = target_of(shard, hash, record);
    if ((record->type == BZD_RECORD_PATCH || record->type == BZD_RECORD_EDIT) && target.ref != 0 &&
        bzd_entry_is_compressed(bzd_arena_at(shard->arena, target.ref))) {
        bzd_dictionaries_of(shard->home.heap)->has_edits = true;
        if (bzd_shard_decompress_for_write(shard, hash, &target.ref) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
    }
    if (bzd_record_is_patch(record->type))
        return put_ranges(shard, hash, record);
    if (record->type == BZD_RECORD_SET || record->type == BZD_RECORD_SET_EXPIRING) {
        const struct bzd_entry entry = entry_of(record, record->value, 0);
        return put_entry(target, &entry);
    }
    if (record->type == BZD_RECORD_MAKE)
        return make(target, record);
    if (target.ref == 0 || record->type == BZD_RECORD_DEL) /* Other records do nothing to an absent key. */
        return remove_entry(target);
    return record->type == BZD_RECORD_EDIT ? edit(target, record) : put_expiry(target, record->expire_at_ms);
}

/** Applies a record to its key or, if `entry` is not NULL, stores that entry under the record's key. */
static blitzdb_status apply_to_key(struct bzd_store *store, const struct bzd_record *record,
                                   const struct bzd_entry *entry, bool locks) {
    uint64_t hash = bzd_store_hash(store, record->keyspace, record->key);
    struct bzd_shard *shard = &store->shards[bzd_store_shard_index(store, hash)];
    if (locks)
        bzd_rwlock_write_acquire(&shard->lock);
    blitzdb_status status = bzd_shard_reserve(shard, record->keyspace, 1);
    if (status == BLITZDB_OK)
        status = entry != NULL ? put_entry(target_of(shard, hash, record), entry)
                               : bzd_store_apply_to_shard(shard, hash, record);
    bzd_shard_maintain(shard, record->keyspace);
    if (locks)
        bzd_rwlock_write_release(&shard->lock);
    return status;
}

/* -- Large collections. Their parts or sources are missing only if a salvage has skipped damage. ----- */

static blitzdb_status remove_key(struct bzd_store *store, const struct bzd_record *record, bool locks) {
    const struct bzd_record removal = {
        .type = BZD_RECORD_DEL, .keyspace = record->keyspace, .key = record->key};
    return apply_to_key(store, &removal, NULL, locks);
}

static blitzdb_status add_part(struct bzd_store *store, const struct bzd_record *record) {
    const struct bzd_type *type = bzd_type_at(record->collection);
    if (record->count == 0) {
        struct bzd_parts *first = bzd_alloc(store->env, sizeof *first);
        if (first == NULL)
            return BLITZDB_NO_MEMORY;
        bzd_store_drop_parts(store, bzd_store_parts_link(store, record->number));
        *first = (struct bzd_parts){.next = store->parts, .number = record->number};
        bzd_value_init(&first->value, (struct bzd_home){&store->heap, record->number % BZD_HEAP_ARENAS},
                       type);
        store->parts = first;
    }
    struct bzd_parts *parts = *bzd_store_parts_link(store, record->number);
    bool follows =
        parts != NULL && parts->value.type == type && bzd_value_count(&parts->value) == record->count;
    return follows ? bzd_value_replay(&parts->value, record->value) : BLITZDB_OK;
}

static blitzdb_status adopt(struct bzd_store *store, const struct bzd_record *record, bool locks) {
    struct bzd_parts **link = bzd_store_parts_link(store, record->number);
    blitzdb_status status;
    if (*link != NULL && bzd_value_count(&(*link)->value) == record->count) {
        uint8_t anchor[BZD_ANCHOR_SIZE_MAX];
        struct bzd_value *value = &(*link)->value;
        value->version = record->version;
        const struct bzd_entry entry = entry_of(record, bzd_value_anchor(value, anchor), value->type->number);
        status =
            record->count > 0 ? apply_to_key(store, record, &entry, locks) : remove_key(store, record, locks);
    } else {
        status = remove_key(store, record, locks);
    }
    bzd_store_drop_parts(store, link);
    return status;
}

bzd_ref bzd_store_find_source(const struct bzd_store *store, const struct bzd_record *record,
                              struct bzd_shard **shard_out) {
    const unsigned keyspace = (unsigned)record->number;
    const uint64_t hash = bzd_store_hash(store, keyspace, record->value);
    *shard_out = &store->shards[bzd_store_shard_index(store, hash)];
    const bzd_ref ref = bzd_table_find(bzd_shard_table(*shard_out, keyspace), hash, record->value);
    if (ref == 0 || record->type != BZD_RECORD_COPY_ELEMENT)
        return ref;
    struct bzd_value source;
    bzd_shard_value(*shard_out, ref, &source);
    const uint32_t difference = ((uint32_t)source.version << BZD_ELEMENT_FLAG_BITS) ^ record->count;
    return source.type == &bzd_type_list && difference >> BZD_ELEMENT_FLAG_BITS == 0 ? ref : 0;
}

/** Applies the EDIT or MAKE that a COPY_ELEMENT stands for. `ref` is the entry of its source in `shard`. */
static blitzdb_status copy_element(struct bzd_store *store, const struct bzd_record *record,
                                   const struct bzd_shard *shard, bzd_ref ref, bool locks) {
    const uint32_t flags = record->count;
    struct bzd_value source;
    bzd_shard_value(shard, ref, &source);
    const uint64_t rank = (flags & BZD_ELEMENT_FROM_TAIL) != 0 ? bzd_value_count(&source) - 1 : 0;
    struct bzd_decoded decoded;
    bzd_value_at(&source, rank, &decoded);

    struct bzd_buffer edits = {.env = store->env};
    struct bzd_edit step = {.kind = BZD_EDIT_CUT, .rank = rank, .count = 1};
    blitzdb_status status = (flags & BZD_ELEMENT_ROTATES) != 0 ? bzd_edit_append(&edits, &step) : BLITZDB_OK;
    step.kind = (flags & BZD_ELEMENT_TO_TAIL) != 0 ? BZD_EDIT_PUT : BZD_EDIT_INSERT;
    step.element = decoded.element;
    step.rank = 0;
    if (status == BLITZDB_OK)
        status = bzd_edit_append(&edits, &step);

    struct bzd_record expanded = *record;
    expanded.type = (flags & BZD_ELEMENT_CREATES) != 0 ? BZD_RECORD_MAKE : BZD_RECORD_EDIT;
    expanded.collection = BLITZDB_TYPE_LIST;
    expanded.value = bzd_slice_of(edits.data, edits.size);
    if (status == BLITZDB_OK)
        status = apply_to_key(store, &expanded, NULL, locks);
    bzd_buffer_deinit(&edits);
    return status;
}

/**
 * Applies a record that reads another key. These occur only in the log, where no other thread applies records
 * meanwhile.
 */
static blitzdb_status copy(struct bzd_store *store, const struct bzd_record *record, bool locks) {
    struct bzd_shard *shard;
    bzd_ref ref = bzd_store_find_source(store, record, &shard);
    if (record->type == BZD_RECORD_COPY_ELEMENT)
        return ref != 0 ? copy_element(store, record, shard, ref, locks) : BLITZDB_OK;
    if (ref == 0 ||
        bzd_entry_is_string(bzd_arena_at(shard->arena, ref)) != (record->type == BZD_RECORD_COPY_STRING))
        return remove_key(store, record, locks);
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(shard->arena, ref), &entry);
    entry.keyspace = record->keyspace;
    entry.key = record->key;
    entry.expire_at_ms = record->expire_at_ms;
    return apply_to_key(store, record, &entry, locks);
}

static void flush_keyspaces(struct bzd_store *store, const struct bzd_record *record) {
    if (record->type == BZD_RECORD_WIDE_FLUSH)
        bzd_flush_detach(store, (unsigned)record->number);
    else if (record->number == BZD_FLUSH_ALL)
        bzd_flush_detach(store, BZD_ALL_KEYSPACES);
    else
        for (uint64_t rest = record->number; rest != 0; rest &= rest - 1)
            bzd_flush_detach(store, (unsigned)__builtin_ctzll(rest));
}

static blitzdb_status apply_to_all(struct bzd_store *store, const struct bzd_record *record, bool locks) {
    if (locks)
        bzd_store_write_acquire_all(store);
    if (bzd_record_is_map(record->type))
        bzd_keyspaces_apply_map(&store->keyspaces, record);
    else
        flush_keyspaces(store, record);
    if (locks) {
        bzd_store_write_release_all(store);
        bzd_flush_free_all(store);
    }
    return BLITZDB_OK;
}

/**
 * Applies an ATTACH record, which sets a named metadata value (attachment.h), without locking. If other
 * threads may read attachments, the caller has locked all shards.
 */
static blitzdb_status attach(struct bzd_store *store, const struct bzd_record *record) {
    struct bzd_attachment *attachment = bzd_attachment_create(store->env, record);
    if (attachment == NULL)
        return BLITZDB_NO_MEMORY;
    bzd_attachment_put(store->env, &store->attachments, attachment);
    return BLITZDB_OK;
}

static blitzdb_status attach_tail(struct bzd_store *store, const struct bzd_record *record) {
    struct bzd_attachment *attachment;
    const blitzdb_status status =
        bzd_attachment_reserve_tail(store->env, &store->attachments, record, &attachment);
    if (status == BLITZDB_OK)
        bzd_attachment_write_tail(attachment, record);
    return status == BLITZDB_OUT_OF_RANGE ? BLITZDB_OK : status;
}

static blitzdb_status apply_any(struct bzd_store *store, const struct bzd_record *record, bool locks) {
    switch (record->type) {
    case BZD_RECORD_BATCH: /* A BATCH only marks the start of the records that follow. */
        return BLITZDB_OK;
    case BZD_RECORD_FLUSH:
    case BZD_RECORD_WIDE_FLUSH:
        return apply_to_all(store, record, locks);
    case BZD_RECORD_MAP:
    case BZD_RECORD_WIDE_MAP:
        return bzd_map_record_is_valid(record) ? apply_to_all(store, record, locks) : BLITZDB_CORRUPT;
    case BZD_RECORD_PART:
        return add_part(store, record);
    case BZD_RECORD_ADOPT:
        return adopt(store, record, locks);
    case BZD_RECORD_FORGET:
        bzd_store_drop_parts(store, bzd_store_parts_link(store, record->number));
        return BLITZDB_OK;
    case BZD_RECORD_COPY:
    case BZD_RECORD_COPY_STRING:
    case BZD_RECORD_COPY_ELEMENT:
        return copy(store, record, locks);
    case BZD_RECORD_ATTACH:
        return attach(store, record);
    case BZD_RECORD_ATTACH_TAIL:
        return attach_tail(store, record);
    case BZD_RECORD_JOIN: /* A follower expands a valid JOIN before it gets here (apply_large.h). */
        return BLITZDB_CORRUPT;
    default:
        return apply_to_key(store, record, NULL, locks);
    }
}

blitzdb_status bzd_store_apply(struct bzd_store *store, const struct bzd_record *record) {
    bzd_heap_collect_bytes(&store->heap, UINT64_MAX);
    bzd_compression_catch_up(store);
    return apply_any(store, record, true);
}

blitzdb_status bzd_store_apply_locked(struct bzd_store *store, const struct bzd_record *record) {
    return apply_any(store, record, false);
}
