/** Reading calls about one key, under the read lock of its shard. */
#include "api/db_read.h"

#include "types/compressed.h"

/** Locks and finds. On OK the shard is locked until read_end(); otherwise nothing is. */
static blitzdb_status read_begin(blitzdb *db, const void *key, size_t key_size, bool is_use,
                                 struct bzd_key_read *reading) {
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

static inline __attribute__((always_inline)) void read_end(struct bzd_key_read *reading) {
    bzd_spot_unlock(reading->db, reading->shard, bzd_rwlock_read_release);
}

/** Works like read_begin(). After BLITZDB_OK, the caller must call bzd_found_key_end(). */
static blitzdb_status find(blitzdb *db, const void *key, size_t key_size, bool is_use,
                           struct bzd_found_key *found) {
    found->reading.db = NULL;
    found->plain.is_used = false;
    if (bzd_is_scoped(db)) {
        struct bzd_scoped_entry scoped;
        blitzdb_status status = bzd_scoped_find(db, bzd_slice_of(key, key_size), &scoped);
        if (status != BLITZDB_OK)
            return status;
        found->entry = scoped.entry;
        found->reading = (struct bzd_key_read){.db = scoped.is_locked ? db : NULL, .shard = scoped.shard};
        return BLITZDB_OK;
    }
    blitzdb_status status = read_begin(db, key, key_size, is_use, &found->reading);
    if (status == BLITZDB_OK)
        bzd_entry_decode(found->reading.block, &found->entry);
    return status;
}

void bzd_found_key_end(struct bzd_found_key *found) {
    bzd_plain_deinit(&found->plain);
    if (found->reading.db != NULL)
        read_end(&found->reading);
}

blitzdb_status bzd_find_string(blitzdb *db, const void *key, size_t key_size, struct bzd_found_key *found) {
    blitzdb_status status = find(db, key, key_size, true, found);
    if (status != BLITZDB_OK)
        return status;
    status = found->entry.collection != 0 ? BLITZDB_WRONG_TYPE : BLITZDB_OK;
    if (status == BLITZDB_OK && found->entry.dictionary != 0) {
        bzd_shard_vote(found->reading.shard, &found->entry);
        status = bzd_plain_decompress(&found->plain, found->reading.shard->home, &found->entry);
    }
    if (status != BLITZDB_OK)
        bzd_found_key_end(found);
    return status;
}

blitzdb_status bzd_get_any(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
                           size_t *value_size_out) {
    struct bzd_key_read reading;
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
    struct bzd_found_key found;
    if (value_out == NULL || value_size_out == NULL)
        return BLITZDB_INVALID;
    size_t room = 0;
    char *copy = NULL;
    for (;;) { /* memory is not asked for under the lock: learn the size, allocate, look again */
        blitzdb_status status = bzd_find_string(db, key, key_size, &found);
        if (status != BLITZDB_OK) {
            if (copy != NULL)
                bzd_free(&db->core->env, copy);
            return status;
        }
        struct bzd_slice value = found.entry.value;
        size_t size = value.size;
        if (copy != NULL && size <= room) {
            (void)bzd_copy_value(value, copy, room, value_size_out);
            bzd_found_key_end(&found);
            copy[size] = '\0';
            *value_out = copy;
            return BLITZDB_OK;
        }
        bzd_found_key_end(&found);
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
    struct bzd_found_key found;
    if (!bzd_size_is_valid(buffer, buffer_size) || size_out == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_find_string(db, key, key_size, &found);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_slice value = found.entry.value;
    size_t left = offset < value.size ? value.size - offset : 0;
    *size_out = left < buffer_size ? left : buffer_size;
    if (*size_out > 0)
        memcpy(buffer, (const uint8_t *)value.data + offset, *size_out);
    bzd_found_key_end(&found);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_exists(blitzdb *db, const void *key, size_t key_size) {
    struct bzd_found_key found;
    blitzdb_status status = find(db, key, key_size, true, &found);
    if (status == BLITZDB_OK)
        bzd_found_key_end(&found);
    return status;
}

blitzdb_status blitzdb_expire_time(blitzdb *db, const void *key, size_t key_size, int64_t *expire_at_ms_out) {
    struct bzd_found_key found;
    if (expire_at_ms_out == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = find(db, key, key_size, false, &found);
    if (status != BLITZDB_OK)
        return status;
    *expire_at_ms_out = found.entry.expire_at_ms;
    bzd_found_key_end(&found);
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
    struct bzd_key_read reading;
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
