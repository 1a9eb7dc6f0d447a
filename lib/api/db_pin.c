/** Keeps the bytes of a string readable after the lock of its shard has been released. */
#include "api/db_read.h"
#include "types/compressed.h"
#include "write/optimistic.h"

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
static blitzdb_status pin_or_copy(struct blitzdb_pinned *pinned, const struct bzd_found_key *found,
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
    struct bzd_found_key found;
    for (size_t room = 0;; room = *value_size_out) { /* as in blitzdb_get_alloc() */
        blitzdb_pinned *larger = bzd_realloc(&db->core->env, *pinned, sizeof *larger + room);
        if (larger == NULL)
            return BLITZDB_NO_MEMORY;
        larger->core = db->core;
        larger->blob = NULL;
        larger->room = room;
        *pinned = larger;
        blitzdb_status status = bzd_find_string(db, key, key_size, &found);
        if (status != BLITZDB_OK)
            return status;
        status = pin_or_copy(larger, &found, value_out, value_size_out);
        bzd_found_key_end(&found);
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

blitzdb_status blitzdb_view_pin(blitzdb *db, const blitzdb_view_entry *entry, blitzdb_pinned **pinned_out) {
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
