/** Reading calls about one key, under the read lock of its shard. */
#include "api/db_read.h"

#include "base/struct_size.h"

/** A key being read: its shard is locked for reading. */
struct reading {
    const blitzdb *db;
    struct bzd_shard *shard;
    const uint8_t *block; /**< the entry */
    bzd_ref ref;          /**< its name */
};

/** Checks a key and locks its shard; on failure nothing is locked. */
static inline __attribute__((always_inline)) blitzdb_status lock_spot(const blitzdb *db, struct bzd_slice key,
                                                                      struct bzd_spot *spot_out) {
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(key.data, key.size);
    return status == BLITZDB_OK
               ? bzd_spot_lock(db, key, bzd_rwlock_read_acquire, bzd_rwlock_read_release, spot_out)
               : status;
}

/** Locks and finds. On OK the shard is locked until read_end(); otherwise nothing is. */
static inline __attribute__((always_inline)) blitzdb_status
read_begin(blitzdb *db, const void *key, size_t key_size, struct reading *reading) {
    struct bzd_spot spot;
    struct bzd_slice bytes = bzd_slice_of(key, key_size);
    blitzdb_status status = lock_spot(db, bytes, &spot);
    if (status != BLITZDB_OK)
        return status;
    reading->db = db;
    reading->shard = spot.shard;
    reading->ref = bzd_spot_find(db, &spot, bytes, &reading->block);
    if (reading->ref != 0) {
        bzd_touch(db->core, spot.shard, spot.hash, reading->ref);
        return BLITZDB_OK;
    }
    bzd_spot_unlock(db, spot.shard, bzd_rwlock_read_release);
    return BLITZDB_NOT_FOUND;
}

static void read_end(struct reading *reading) {
    bzd_spot_unlock(reading->db, reading->shard, bzd_rwlock_read_release);
}

/** The same as read_begin() for a call that needs a string. */
static inline __attribute__((always_inline)) blitzdb_status
read_string_begin(blitzdb *db, const void *key, size_t key_size, struct reading *reading) {
    blitzdb_status status = read_begin(db, key, key_size, reading);
    if (status != BLITZDB_OK || bzd_entry_is_string(reading->block))
        return status;
    read_end(reading);
    return BLITZDB_WRONG_TYPE;
}

blitzdb_status bzd_get_any(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
                           size_t *value_size_out) {
    struct reading reading;
    if (!bzd_size_is_valid(buffer, buffer_size))
        return BLITZDB_INVALID;
    blitzdb_status status = read_string_begin(db, key, key_size, &reading);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_copy_value(bzd_entry_value(reading.block), buffer, buffer_size, value_size_out);
    read_end(&reading);
    return status;
}

blitzdb_status blitzdb_get_alloc(blitzdb *db, const void *key, size_t key_size, void **value_out,
                                 size_t *value_size_out) {
    struct reading reading;
    if (value_out == NULL || value_size_out == NULL)
        return BLITZDB_INVALID;
    size_t room = 0;
    char *copy = NULL;
    for (;;) { /* memory is not asked for under the lock: learn the size, allocate, look again */
        blitzdb_status status = read_string_begin(db, key, key_size, &reading);
        if (status != BLITZDB_OK) {
            if (copy != NULL)
                bzd_free(&db->core->env, copy);
            return status;
        }
        struct bzd_slice value = bzd_entry_value(reading.block);
        size_t size = value.size;
        if (copy != NULL && size <= room) {
            (void)bzd_copy_value(value, copy, room, value_size_out);
            read_end(&reading);
            copy[size] = '\0';
            *value_out = copy;
            return BLITZDB_OK;
        }
        read_end(&reading);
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
    struct reading reading;
    if (!bzd_size_is_valid(buffer, buffer_size) || size_out == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = read_string_begin(db, key, key_size, &reading);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_slice value = bzd_entry_value(reading.block);
    size_t left = offset < value.size ? value.size - offset : 0;
    *size_out = left < buffer_size ? left : buffer_size;
    if (*size_out > 0)
        memcpy(buffer, (const uint8_t *)value.data + offset, *size_out);
    read_end(&reading);
    return BLITZDB_OK;
}

struct blitzdb_pinned {
    blitzdb *db;
    struct bzd_arena *arena;
    struct bzd_region *region; /**< that is kept; NULL: the value is a copy */
    size_t room;
    char copy[];
};

/** Keeps the value where it is, or copies it if there is room; BUFFER_TOO_SMALL with its size if there is
 * not. */
static blitzdb_status pin_or_copy(struct blitzdb_pinned *pinned, const struct reading *reading,
                                  const void **value_out, size_t *value_size_out) {
    struct bzd_slice value = bzd_entry_value(reading->block);
    *value_size_out = value.size;
    const struct bzd_string_blob *blob = bzd_entry_blob(reading->block);
    pinned->region =
        blob != NULL ? bzd_string_blob_pin(reading->shard->home.heap, blob, &pinned->arena) : NULL;
    *value_out = pinned->region != NULL ? value.data : pinned->copy;
    return pinned->region != NULL ? BLITZDB_OK : bzd_copy_value(value, pinned->copy, pinned->room, NULL);
}

/** Makes room until the value is kept or copied; `*pinned` is the caller's to free if that fails. */
static blitzdb_status get_pinned(blitzdb *db, const void *key, size_t key_size, blitzdb_pinned **pinned,
                                 const void **value_out, size_t *value_size_out) {
    struct reading reading;
    for (size_t room = 0;; room = *value_size_out) { /* as in blitzdb_get_alloc() */
        blitzdb_pinned *larger = bzd_realloc(&db->core->env, *pinned, sizeof *larger + room);
        if (larger == NULL)
            return BLITZDB_NO_MEMORY;
        larger->db = db;
        larger->room = room;
        *pinned = larger;
        blitzdb_status status = read_string_begin(db, key, key_size, &reading);
        if (status != BLITZDB_OK)
            return status;
        status = pin_or_copy(larger, &reading, value_out, value_size_out);
        read_end(&reading);
        if (status == BLITZDB_OK)
            return status;
    }
}

blitzdb_status blitzdb_get_pinned(blitzdb *db, const void *key, size_t key_size, blitzdb_pinned **pinned_out,
                                  const void **value_out, size_t *value_size_out) {
    blitzdb_pinned *pinned = NULL;
    const void *value;
    size_t value_size;
    blitzdb_status status = bzd_enter_outside(db);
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

void blitzdb_unpin(blitzdb_pinned *pinned) {
    if (pinned == NULL || bzd_enter(pinned->db) != BLITZDB_OK)
        return;
    if (pinned->region != NULL)
        bzd_arena_unpin(pinned->arena, pinned->region);
    bzd_free(&pinned->db->core->env, pinned);
}

blitzdb_status blitzdb_exists(blitzdb *db, const void *key, size_t key_size) {
    struct reading reading;
    blitzdb_status status = read_begin(db, key, key_size, &reading);
    if (status == BLITZDB_OK)
        read_end(&reading);
    return status;
}

blitzdb_status blitzdb_expire_time(blitzdb *db, const void *key, size_t key_size, int64_t *expire_at_ms_out) {
    struct reading reading;
    if (expire_at_ms_out == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = read_begin(db, key, key_size, &reading);
    if (status != BLITZDB_OK)
        return status;
    *expire_at_ms_out = bzd_entry_expire_at(reading.block);
    read_end(&reading);
    return BLITZDB_OK;
}

/** Fills in what is known of a key whose shard is locked; it is not touched. */
static blitzdb_status inspect(const blitzdb *db, const struct bzd_spot *spot, struct bzd_slice key,
                              blitzdb_key_info *info_out) {
    const uint8_t *block;
    struct bzd_value value;
    bzd_ref ref = bzd_spot_find(db, spot, key, &block);
    if (ref == 0)
        return BLITZDB_NOT_FOUND;
    bzd_shard_value(spot->shard, ref, &value);
    info_out->value_size =
        bzd_entry_is_string(block) ? bzd_entry_value(block).size : bzd_value_shown_count(&value);
    info_out->memory_bytes = bzd_shard_memory_of(spot->shard, ref);
    info_out->expire_at_ms = bzd_entry_expire_at(block);
    info_out->use = bzd_table_marks(&spot->shard->table, spot->hash, ref);
    info_out->is_compact = bzd_tree_is_compact(value.trees);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_inspect(blitzdb *db, const void *key, size_t key_size, blitzdb_key_info *info) {
    struct bzd_spot spot;
    struct bzd_slice bytes = bzd_slice_of(key, key_size);
    blitzdb_key_info filled = {0};
    if (info == NULL || !bzd_struct_size_is_known(info->struct_size, sizeof filled))
        return BLITZDB_INVALID;
    blitzdb_status status = lock_spot(db, bytes, &spot);
    if (status != BLITZDB_OK)
        return status;
    status = inspect(db, &spot, bytes, &filled);
    bzd_spot_unlock(db, spot.shard, bzd_rwlock_read_release);
    if (status == BLITZDB_OK) {
        filled.struct_size = info->struct_size;
        memcpy(info, &filled, filled.struct_size);
    }
    return status;
}

blitzdb_status blitzdb_ttl(blitzdb *db, const void *key, size_t key_size, int64_t *ttl_ms_out) {
    int64_t expire_at_ms;
    if (ttl_ms_out == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = blitzdb_expire_time(db, key, key_size, &expire_at_ms);
    if (status != BLITZDB_OK)
        return status;
    int64_t left = expire_at_ms - bzd_clock_ms(db);
    *ttl_ms_out = expire_at_ms == 0 ? -1 : left > 0 ? left : 0;
    return BLITZDB_OK;
}

blitzdb_status bzd_view_one(blitzdb *db, const void *key, size_t key_size, blitzdb_view_fn view, void *user) {
    struct reading reading;
    blitzdb_view_entry shown = {0};
    blitzdb_status status = read_begin(db, key, key_size, &reading);
    if (status == BLITZDB_NOT_FOUND) {
        view(user, &shown);
        return BLITZDB_OK;
    }
    if (status != BLITZDB_OK)
        return status;
    shown = bzd_shown_entry(0, reading.block);
    view(user, &shown);
    read_end(&reading);
    return BLITZDB_OK;
}
