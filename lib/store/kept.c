#include "store/kept.h"

#include "base/alloc.h"
#include "table/table_lookup.h"

struct bzd_kept *bzd_kept_create(const blitzdb_env *env, const struct bzd_spot *spot, struct bzd_slice key) {
    struct bzd_kept *kept = bzd_alloc(env, sizeof *kept + key.size);
    if (kept == NULL)
        return NULL;
    *kept = (struct bzd_kept){.name.hash = spot->hash,
                              .watch.hash = spot->hash,
                              .spot = *spot,
                              .edits.env = env,
                              .key = {kept + 1, key.size}};
    if (key.size > 0)
        memcpy(kept + 1, key.data, key.size);
    return kept;
}

static void value_of(const struct bzd_kept *kept, const uint8_t *copy, struct bzd_value *value_out) {
    struct bzd_entry entry;
    bzd_entry_decode(copy, &entry);
    bzd_value_of_entry(value_out, kept->spot.shard->home, &entry);
}

static void free_copy(const struct bzd_kept *kept, uint8_t *copy) {
    if (copy != NULL && bzd_entry_has_anchor(copy))
        bzd_value_release_anchor(kept->spot.shard->home, copy);
    bzd_free(kept->edits.env, copy);
}

void bzd_kept_destroy(struct bzd_kept *kept) {
    const blitzdb_env *env = kept->edits.env;
    free_copy(kept, kept->other);
    bzd_undo_clear(&kept->undo, env);
    bzd_free(env, kept->edits.data);
    bzd_free(env, kept);
}

static bzd_ref look_up(const struct bzd_kept *kept, const uint8_t **block_out) {
    const struct bzd_spot *spot = &kept->spot;
    return bzd_table_look_up(bzd_spot_table(spot), spot->hash, kept->key, block_out);
}

const uint8_t *bzd_kept_entry(const struct bzd_kept *kept) {
    const uint8_t *block;
    return look_up(kept, &block) != 0 ? block : NULL;
}

/** Copies the entry in the table, if there is one; false: no memory. */
static bool copy_entry(const struct bzd_kept *kept, uint8_t **copy_out) {
    const uint8_t *block = bzd_kept_entry(kept);
    if (block == NULL)
        return true;
    size_t size = bzd_entry_block_size(block);
    *copy_out = bzd_alloc(kept->edits.env, size);
    if (*copy_out == NULL)
        return false;
    memcpy(*copy_out, block, size);
    if (bzd_entry_has_anchor(block))
        bzd_value_retain_anchor(kept->spot.shard->home, block);
    return true;
}

blitzdb_status bzd_kept_save(struct bzd_kept *kept) {
    kept->has_other = kept->has_other || copy_entry(kept, &kept->other);
    return kept->has_other ? BLITZDB_OK : BLITZDB_NO_MEMORY;
}

/* -- Edits in reverse -------------------------------------------------------------------------------- */

/** The edit that will take one back; its bytes may lie in `room`. */
static struct bzd_edit reverse_of(const struct bzd_value *value, const struct bzd_edit *edit,
                                  const struct bzd_found *found, struct bzd_decoded *room) {
    bool has_names = value->type->find != NULL;
    if (edit->kind == BZD_EDIT_CUT || edit->kind == BZD_EDIT_REPLACE) {
        enum bzd_edit_kind kind = edit->kind == BZD_EDIT_CUT ? BZD_EDIT_INSERT : BZD_EDIT_REPLACE;
        bzd_value_at(value, edit->rank, room);
        return (struct bzd_edit){has_names ? BZD_EDIT_PUT : kind, room->element, edit->rank, 0};
    }
    if (!has_names)
        return (struct bzd_edit){.kind = BZD_EDIT_CUT,
                                 .rank = edit->kind == BZD_EDIT_PUT ? bzd_value_count(value) : edit->rank,
                                 .count = 1};
    if (edit->kind == BZD_EDIT_EXPIRE)
        return bzd_edit_of_expiry(&found->it.element);
    if (found->is_there)
        return (struct bzd_edit){.kind = BZD_EDIT_PUT, .element = found->it.element};
    return (struct bzd_edit){.kind = BZD_EDIT_REMOVE,
                             .element = {.data = edit->element.data, .size = edit->element.size}};
}

/** Returns true if an edit changes the order of a compact collection, which no reverse edit can restore. */
static bool loses_order(const struct bzd_value *value, const struct bzd_edit *edit,
                        const struct bzd_found *found) {
    if (!value->trees->shape->starts_compact)
        return false;
    if (edit->kind == BZD_EDIT_REMOVE)
        return bzd_tree_is_compact(value->trees);
    return bzd_outgrows_compact(value->trees, value->type->number, !found->is_there, &edit->element);
}

blitzdb_status bzd_kept_edit(struct bzd_kept *kept, struct bzd_value *value, const struct bzd_edit *edit,
                             struct bzd_found *found) {
    if (!kept->has_other && loses_order(value, edit, found) && bzd_kept_save(kept) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    if (kept->has_other)
        return value->type->apply(value->trees, edit, found);
    struct bzd_decoded room;
    const struct bzd_edit reverse = reverse_of(value, edit, found, &room);
    const size_t offset = kept->edits.size;
    if (offset == 0)
        kept->version = value->version;
    blitzdb_status status = bzd_edit_append(&kept->edits, &reverse);
    if (status == BLITZDB_OK)
        status = bzd_buffer_append(&kept->edits, &offset, sizeof offset);
    if (status == BLITZDB_OK)
        status = value->type->apply(value->trees, edit, found);
    if (status != BLITZDB_OK)
        kept->edits.size = offset;
    return status;
}

/** Makes the last of the edits to the other state. */
static blitzdb_status step_back(struct bzd_kept *kept) {
    size_t offset, end = kept->edits.size - sizeof offset;
    uint8_t room[BZD_ANCHOR_SIZE_MAX];
    struct bzd_value value;
    memcpy(&offset, kept->edits.data + end, sizeof offset);
    value_of(kept, kept->other, &value);
    blitzdb_status status = bzd_value_apply(&value, bzd_slice_of(kept->edits.data + offset, end - offset));
    value.version = kept->version;
    bzd_entry_overwrite(kept->other, bzd_value_anchor(&value, room));
    if (status == BLITZDB_OK)
        kept->edits.size = offset;
    return status;
}

/** Applies the undo log to the other state, unless the exchange can apply it to the blob that both share. */
static blitzdb_status undo_patches(struct bzd_kept *kept) {
    const struct bzd_shard *shard = kept->spot.shard;
    const uint8_t *block;
    const bzd_ref ref = look_up(kept, &block);
    struct bzd_string_blob *blob = bzd_entry_blob(kept->other);
    const bool is_in_table = ref != 0 && bzd_entry_blob(block) == blob;
    if (is_in_table && kept->undo_cost <= blob->size && !bzd_shard_guards(shard, ref) &&
        bzd_string_blob_is_private(shard->home.heap, blob, 2))
        return BLITZDB_OK;
    if (!bzd_string_blob_is_private(shard->home.heap, blob, 1)) {
        struct bzd_string_blob *copy = bzd_undo_copy_blob(kept->undo, shard->home, blob);
        if (copy == NULL)
            return BLITZDB_NO_MEMORY;
        bzd_entry_set_blob(kept->other, copy);
        bzd_string_blob_release(shard->home.heap, blob);
    }
    (void)bzd_undo_swap(&kept->undo, bzd_entry_blob(kept->other));
    bzd_undo_clear(&kept->undo, kept->edits.env);
    return BLITZDB_OK;
}

/* -- Changing places --------------------------------------------------------------------------------- */

/** Takes all the memory that an exchange needs. */
static blitzdb_status prepare(struct bzd_kept *kept) {
    struct bzd_shard *shard = kept->spot.shard;
    blitzdb_status status = bzd_kept_save(kept);
    while (status == BLITZDB_OK && kept->edits.size > 0)
        status = step_back(kept);
    if (status == BLITZDB_OK && kept->undo != NULL)
        status = undo_patches(kept);
    if (status != BLITZDB_OK || !copy_entry(kept, &kept->leaving))
        return BLITZDB_NO_MEMORY;
    if (kept->other == NULL)
        return BLITZDB_OK;
    struct bzd_entry entry;
    bzd_entry_decode(kept->other, &entry);
    if (kept->leaving == NULL)
        status = bzd_shard_reserve(shard, kept->spot.keyspace, ++shard->pending_inserts);
    return status == BLITZDB_OK ? bzd_shard_make_entry(shard, &entry, &kept->coming) : status;
}

static void exchange(struct bzd_kept *kept) {
    const uint8_t *block;
    bzd_ref ref = look_up(kept, &block);
    if (kept->undo != NULL)
        kept->undo_cost += bzd_undo_swap(&kept->undo, bzd_entry_blob(kept->other));
    if (kept->coming != 0)
        bzd_shard_put(kept->spot.shard, kept->spot.hash, ref, kept->coming);
    else if (ref != 0)
        bzd_shard_remove(kept->spot.shard, kept->spot.hash, ref);
    uint8_t *used = kept->other;
    kept->other = kept->leaving;
    kept->leaving = used;
    kept->coming = 0;
}

/** The table is resized behind all exchanges: that may use reserved room. */
static void clear_up(struct bzd_kept *kept) {
    struct bzd_shard *shard = kept->spot.shard;
    bzd_shard_drop_entry(shard, kept->coming);
    free_copy(kept, kept->leaving);
    kept->coming = 0;
    kept->leaving = NULL;
    shard->pending_inserts = 0;
    bzd_shard_maintain(shard, kept->spot.keyspace);
}

blitzdb_status bzd_kept_exchange(struct bzd_kept *first, const struct bzd_kept *end) {
    blitzdb_status status = BLITZDB_OK;
    for (struct bzd_kept *kept = first; kept != end && status == BLITZDB_OK; kept = kept->next_in_use)
        status = bzd_kept_is_changed(kept) ? prepare(kept) : BLITZDB_OK;
    for (struct bzd_kept *kept = first; kept != end && status == BLITZDB_OK; kept = kept->next_in_use)
        if (kept->has_other)
            exchange(kept);
    for (struct bzd_kept *kept = first; kept != end; kept = kept->next_in_use)
        if (kept->has_other)
            clear_up(kept);
    return status;
}
