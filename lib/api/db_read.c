/** Reading calls about one key, under the read lock of its shard. */
#include "api/db_read.h"

#include "types/compressed.h"
#include "write/optimistic.h"

/** A key being read: its shard is locked for reading. */
struct reading {
    const blitzdb *db;
    struct bzd_shard *shard;
    const uint8_t *block; /**< the entry */
    bzd_ref ref;          /**< its name */
};

/** Locks and finds. On OK the shard is locked until read_end(); otherwise nothing is. */
static inline __attribute__((always_inline)) blitzdb_status
read_begin(blitzdb *db, const void *key, size_t key_size, bool is_use, struct reading *reading) {
    struct bzd_spot spot;
    struct bzd_slice bytes = bzd_slice_of(key, key_size);
    blitzdb_status status = bzd_read_lock(db, bytes, &spot);
    if (status != BLITZDB_OK)
        return status;
    reading->db = db;
    reading->shard = spot.shard;
    reading->ref = bzd_spot_find(db, &spot, bytes, &reading->block);
    if (reading->ref != 0) {
        if (is_use)
            bzd_touch(db->core, spot.shard, spot.keyspace, spot.hash, reading->ref);
        return BLITZDB_OK;
    }
    bzd_spot_unlock(db, spot.shard, bzd_rwlock_read_release);
    return BLITZDB_NOT_FOUND;
}

static inline __attribute__((always_inline)) void read_end(struct reading *reading) {
    bzd_spot_unlock(reading->db, reading->shard, bzd_rwlock_read_release);
}

/** A key being read through any handle, for the calls that need no fast path. */
struct found {
    struct reading reading; /**< `db` is NULL in a transaction, which holds the lock itself */
    struct bzd_entry entry;
    struct bzd_plain plain;
};

/** Works like read_begin(). After BLITZDB_OK, the caller must call found_end(). */
static blitzdb_status find(blitzdb *db, const void *key, size_t key_size, bool is_use, struct found *found) {
    found->reading.db = NULL;
    found->plain.is_used = false;
    if (bzd_is_scoped(db)) {
        struct bzd_scoped_entry scoped;
        blitzdb_status status = bzd_scoped_find(db, bzd_slice_of(key, key_size), &scoped);
        if (status != BLITZDB_OK)
            return status;
        found->entry = scoped.entry;
        found->reading = (struct reading){.db = scoped.is_locked ? db : NULL, .shard = scoped.shard};
        return BLITZDB_OK;
    }
    blitzdb_status status = read_begin(db, key, key_size, is_use, &found->reading);
    if (status == BLITZDB_OK)
        bzd_entry_decode(found->reading.block, &found->entry);
    return status;
}

static void found_end(struct found *found) {
    bzd_plain_deinit(&found->plain);
    if (found->reading.db != NULL)
        read_end(&found->reading);
}

/** Works like find(), for a call that needs a string. */
static blitzdb_status find_string(blitzdb *db, const void *key, size_t key_size, struct found *found) {
    blitzdb_status status = find(db, key, key_size, true, found);
    if (status != BLITZDB_OK)
        return status;
    status = found->entry.collection != 0 ? BLITZDB_WRONG_TYPE : BLITZDB_OK;
    if (status == BLITZDB_OK && found->entry.dictionary != 0) {
        bzd_shard_vote(found->reading.shard, &found->entry);
        status = bzd_plain_decompress(&found->plain, found->reading.shard->home, &found->entry);
    }
    if (status != BLITZDB_OK)
        found_end(found);
    return status;
}

blitzdb_status bzd_get_any(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
                           size_t *value_size_out) {
    struct reading reading;
    if (!bzd_size_is_valid(buffer, buffer_size))
        return BLITZDB_INVALID;
    if (bzd_is_scoped(db))
        return bzd_scoped_get(db, key, key_size, buffer, buffer_size, value_size_out);
    blitzdb_status status = read_begin(db, key, key_size, true, &reading);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_copy_string(reading.shard, reading.block, buffer, buffer_size, value_size_out);
    read_end(&reading);
    return status;
}

blitzdb_status blitzdb_get_alloc(blitzdb *db, const void *key, size_t key_size, void **value_out,
                                 size_t *value_size_out) {
    struct found found;
    if (value_out == NULL || value_size_out == NULL)
        return BLITZDB_INVALID;
    size_t room = 0;
    char *copy = NULL;
    for (;;) { /* memory is not asked for under the lock: learn the size, allocate, look again */
        blitzdb_status status = find_string(db, key, key_size, &found);
        if (status != BLITZDB_OK) {
            if (copy != NULL)
                bzd_free(&db->core->env, copy);
            return status;
        }
        struct bzd_slice value = found.entry.value;
        size_t size = value.size;
        if (copy != NULL && size <= room) {
            (void)bzd_copy_value(value, copy, room, value_size_out);
            found_end(&found);
            copy[size] = '\0';
            *value_out = copy;
            return BLITZDB_OK;
        }
        found_end(&found);
        char *larger = bzd_realloc(&db->core->env, copy, size + 1);
        if (larger == NULL) {
            bzd_free(&db->core->env, copy);
            return BLITZDB_NO_MEMORY;
        }
        copy = larger;
        room = size;
    }
}

blitzdb_status blitzdb_get_range(blitzdb *db, const void *key, size_t key_size, size_t offset, void *buffer,
                                 size_t buffer_size, size_t *size_out) {
    struct found found;
    if (!bzd_size_is_valid(buffer, buffer_size) || size_out == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = find_string(db, key, key_size, &found);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_slice value = found.entry.value;
    size_t left = offset < value.size ? value.size - offset : 0;
    *size_out = left < buffer_size ? left : buffer_size;
    if (*size_out > 0)
        memcpy(buffer, (const uint8_t *)value.data + offset, *size_out);
    found_end(&found);
    return BLITZDB_OK;
}

struct blitzdb_pinned {
    struct bzd_core *core;
    struct bzd_arena *arena;
    struct bzd_region *region;    /**< the pinned region, if the value has one of its own */
    struct bzd_string_blob *blob; /**< the retained blob, if the value has no such region and is not a copy */
    size_t room;
    char copy[];
};

/** Keeps the value where it is, or copies it if there is room; BUFFER_TOO_SMALL with its size if there is
 * not. */
static blitzdb_status pin_or_copy(struct blitzdb_pinned *pinned, const struct found *found,
                                  const void **value_out, size_t *value_size_out) {
    struct bzd_slice value = found->entry.value;
    *value_size_out = value.size;
    /* The abort of a transaction may restore bytes of the blob, so its reader gets a copy. */
    const struct bzd_string_blob *blob = found->reading.db != NULL ? found->entry.blob : NULL;
    pinned->region =
        blob != NULL ? bzd_string_blob_pin(found->reading.shard->home.heap, blob, &pinned->arena) : NULL;
    *value_out = pinned->region != NULL ? value.data : pinned->copy;
    return pinned->region != NULL ? BLITZDB_OK : bzd_copy_value(value, pinned->copy, pinned->room, NULL);
}

/** Makes room until the value is kept or copied; `*pinned` is the caller's to free if that fails. */
static blitzdb_status get_pinned(blitzdb *db, const void *key, size_t key_size, blitzdb_pinned **pinned,
                                 const void **value_out, size_t *value_size_out) {
    struct found found;
    for (size_t room = 0;; room = *value_size_out) { /* as in blitzdb_get_alloc() */
        blitzdb_pinned *larger = bzd_realloc(&db->core->env, *pinned, sizeof *larger + room);
        if (larger == NULL)
            return BLITZDB_NO_MEMORY;
        larger->core = db->core;
        larger->blob = NULL;
        larger->room = room;
        *pinned = larger;
        blitzdb_status status = find_string(db, key, key_size, &found);
        if (status != BLITZDB_OK)
            return status;
        status = pin_or_copy(larger, &found, value_out, value_size_out);
        found_end(&found);
        if (status == BLITZDB_OK)
            return status;
    }
}

blitzdb_status blitzdb_get_pinned(blitzdb *db, const void *key, size_t key_size, blitzdb_pinned **pinned_out,
                                  const void **value_out, size_t *value_size_out) {
    blitzdb_pinned *pinned = NULL;
    const void *value;
    size_t value_size;
    blitzdb_status status = bzd_is_scoped(db) ? bzd_enter_any(db) : bzd_enter_outside(db);
    if (status == BLITZDB_OK && (pinned_out == NULL || value_out == NULL || value_size_out == NULL))
        status = BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    status = get_pinned(db, key, key_size, &pinned, &value, &value_size);
    if (status != BLITZDB_OK) {
        bzd_free(&db->core->env, pinned);
        return status;
    }
    *pinned_out = pinned;
    *value_out = value;
    *value_size_out = value_size;
    return BLITZDB_OK;
}

__attribute__((cold)) blitzdb_status blitzdb_view_pin(blitzdb *db, const blitzdb_view_entry *entry,
                                                      blitzdb_pinned **pinned_out) {
    blitzdb_status status = entry != NULL && pinned_out != NULL ? bzd_enter(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    /*
     * A larger string is never compressed, so `value` points to the bytes of its blob. The rollback of an
     * optimistic transaction may restore some of those bytes.
     */
    if (entry->type != BLITZDB_TYPE_STRING || entry->value_size <= BZD_COMPRESSED_SIZE_MAX ||
        bzd_is_optimistic(db))
        return BLITZDB_CONDITION_FAILED;
    blitzdb_pinned *pinned = bzd_alloc(&db->core->env, sizeof *pinned);
    if (pinned == NULL)
        return BLITZDB_NO_MEMORY;
    struct bzd_string_blob *blob = (struct bzd_string_blob *)(uintptr_t)entry->value - 1;
    *pinned = (blitzdb_pinned){.core = db->core};
    pinned->region = bzd_string_blob_pin(&db->core->store.heap, blob, &pinned->arena);
    if (pinned->region == NULL) {
        bzd_string_blob_retain(blob);
        pinned->blob = blob;
    }
    *pinned_out = pinned;
    return BLITZDB_OK;
}

void blitzdb_unpin(blitzdb_pinned *pinned) {
    if (pinned == NULL || pinned->core->fast_paths->is_alive != 1)
        return;
    if (pinned->region != NULL)
        bzd_arena_unpin(pinned->arena, pinned->region);
    else if (pinned->blob != NULL)
        bzd_string_blob_recycle(&pinned->core->store.heap, pinned->blob);
    bzd_free(&pinned->core->env, pinned);
}

blitzdb_status blitzdb_exists(blitzdb *db, const void *key, size_t key_size) {
    struct found found;
    blitzdb_status status = find(db, key, key_size, true, &found);
    if (status == BLITZDB_OK)
        found_end(&found);
    return status;
}

blitzdb_status blitzdb_expire_time(blitzdb *db, const void *key, size_t key_size, int64_t *expire_at_ms_out) {
    struct found found;
    if (expire_at_ms_out == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = find(db, key, key_size, false, &found);
    if (status != BLITZDB_OK)
        return status;
    *expire_at_ms_out = found.entry.expire_at_ms;
    found_end(&found);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_ttl(blitzdb *db, const void *key, size_t key_size, int64_t *ttl_ms_out) {
    int64_t expire_at_ms;
    if (ttl_ms_out == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = blitzdb_expire_time(db, key, key_size, &expire_at_ms);
    if (status != BLITZDB_OK)
        return status;
    int64_t left = expire_at_ms - (db->scope != NULL ? bzd_txn_now_ms(db->scope->txn) : bzd_clock_ms(db));
    *ttl_ms_out = expire_at_ms == 0 ? -1 : left > 0 ? left : 0;
    return BLITZDB_OK;
}

/**
 * Views one key through a scoped handle. This function is not inlined, so that the key of bzd_view_one() can
 * stay in registers.
 */
static __attribute__((noinline)) blitzdb_status view_scoped(blitzdb *db, const void *key, size_t key_size,
                                                            blitzdb_view_fn view, void *user) {
    return bzd_scoped_view(db, 1, &key, &key_size, view, user);
}

blitzdb_status bzd_view_one(blitzdb *db, const void *key, size_t key_size, blitzdb_view_fn view, void *user) {
    if (bzd_is_scoped(db))
        return view_scoped(db, key, key_size, view, user);
    struct reading reading;
    blitzdb_status status = read_begin(db, key, key_size, true, &reading);
    if (status == BLITZDB_NOT_FOUND) {
        view(user, &(blitzdb_view_entry){0});
        return BLITZDB_OK;
    }
    if (status != BLITZDB_OK)
        return status;
    status = bzd_show_block(reading.shard, 0, reading.block, view, user);
    read_end(&reading);
    return status;
}
