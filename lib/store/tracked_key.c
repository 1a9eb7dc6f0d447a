#include "store/tracked_key.h"

#include "base/alloc.h"
#include "table/table_lookup.h"

void bzd_tracked_key_init(struct bzd_tracked_key *tracked, const blitzdb_env *env,
                          const struct bzd_spot *spot, struct bzd_slice key, uint8_t *edits_room) {
    *tracked =
        (struct bzd_tracked_key){.spot = *spot,
                                 .edits = {.env = env,
                                           .data = edits_room,
                                           .capacity = edits_room != NULL ? BZD_TRACKED_EDITS_ROOM : 0},
                                 .edits_room = edits_room,
                                 .key = {tracked + 1, key.size}};
    if (key.size > 0)
        memcpy(tracked + 1, key.data, key.size);
}

static void value_of(const struct bzd_tracked_key *tracked, const uint8_t *copy,
                     struct bzd_value *value_out) {
    struct bzd_entry entry;
    bzd_entry_decode(copy, &entry);
    bzd_value_of_entry(value_out, tracked->spot.shard->home, &entry);
}

static void free_copy(const struct bzd_tracked_key *tracked, uint8_t *copy) {
    if (copy != NULL && bzd_entry_has_anchor(copy))
        bzd_value_release_anchor(tracked->spot.shard->home, copy);
    bzd_free(tracked->edits.env, copy);
}

void bzd_tracked_key_deinit(struct bzd_tracked_key *tracked) {
    const blitzdb_env *env = tracked->edits.env;
    free_copy(tracked, tracked->other);
    bzd_undo_clear(&tracked->undo, env);
    bzd_buffer_free_beyond(&tracked->edits, tracked->edits_room);
}

static bzd_ref look_up(const struct bzd_tracked_key *tracked, const uint8_t **block_out) {
    const struct bzd_spot *spot = &tracked->spot;
    return bzd_table_look_up(bzd_spot_table(spot), spot->hash, tracked->key, block_out);
}

const uint8_t *bzd_tracked_key_entry(const struct bzd_tracked_key *tracked) {
    const uint8_t *block;
    return look_up(tracked, &block) != 0 ? block : NULL;
}

/** Copies the key's entry, unless `block` is NULL. Returns false if there is no memory. */
static bool copy_entry(const struct bzd_tracked_key *tracked, const uint8_t *block, uint8_t **copy_out) {
    if (block == NULL)
        return true;
    size_t size = bzd_entry_block_size(block);
    *copy_out = bzd_alloc(tracked->edits.env, size);
    if (*copy_out == NULL)
        return false;
    memcpy(*copy_out, block, size);
    if (bzd_entry_has_anchor(block))
        bzd_value_retain_anchor(tracked->spot.shard->home, block);
    return true;
}

blitzdb_status bzd_tracked_key_save(struct bzd_tracked_key *tracked) {
    tracked->has_other =
        tracked->has_other || copy_entry(tracked, bzd_tracked_key_entry(tracked), &tracked->other);
    return tracked->has_other ? BLITZDB_OK : BLITZDB_NO_MEMORY;
}

/* -- Reverse edits ----------------------------------------------------------------------------------- */

/** Returns the edit that will undo `edit`. Its bytes may point into `room`. */
static struct bzd_edit reverse_of(const struct bzd_value *value, const struct bzd_edit *edit,
                                  const struct bzd_found *found, struct bzd_decoded *room) {
    bool has_names = value->type->find != NULL;
    if (edit->kind == BZD_EDIT_CUT || edit->kind == BZD_EDIT_REPLACE) {
        enum bzd_edit_kind kind = edit->kind == BZD_EDIT_CUT ? BZD_EDIT_INSERT : BZD_EDIT_REPLACE;
        bzd_value_at(value, edit->rank, room);
        return (struct bzd_edit){
            .kind = has_names ? BZD_EDIT_PUT : kind, .element = room->element, .rank = edit->rank};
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

blitzdb_status bzd_tracked_key_prepare_edit(struct bzd_tracked_key *tracked, const struct bzd_value *value,
                                            const struct bzd_edit *edit, const struct bzd_found *found) {
    if (!tracked->has_other && loses_order(value, edit, found) && bzd_tracked_key_save(tracked) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    if (tracked->has_other)
        return BLITZDB_OK;
    struct bzd_decoded room;
    const struct bzd_edit reverse = reverse_of(value, edit, found, &room);
    const size_t offset = tracked->edits.size;
    if (offset == 0)
        tracked->version = value->version;
    const blitzdb_status status =
        bzd_tracked_key_reserve(tracked, reverse.element.size + reverse.element.value_size);
    if (status != BLITZDB_OK)
        return status;
    (void)bzd_edit_append(&tracked->edits, &reverse);
    memcpy(tracked->edits.data + tracked->edits.size, &offset, sizeof offset);
    tracked->edits.size += sizeof offset;
    return BLITZDB_OK;
}

static blitzdb_status prepare_at_rank(struct bzd_tracked_key *tracked, const struct bzd_value *value,
                                      enum bzd_edit_kind kind, uint64_t rank) {
    return bzd_tracked_key_prepare_edit(tracked, value, &(struct bzd_edit){.kind = kind, .rank = rank}, NULL);
}

bool bzd_tracked_key_prefers_copy(const struct bzd_tracked_key *tracked, const struct bzd_value *value,
                                  size_t bytes_min) {
    enum { EDIT_TO_COPY_COST_RATIO = 64 };
    return tracked->edits.size > bytes_min && !tracked->has_other &&
           tracked->edits.size > bzd_value_bytes(value) / EDIT_TO_COPY_COST_RATIO;
}

blitzdb_status bzd_tracked_key_edit(struct bzd_tracked_key *tracked, struct bzd_value *value,
                                    const struct bzd_edit *edit, struct bzd_found *found) {
    /* Saving the key shares its pages, so the next edit must allocate. That is allowed for a PUT, but not for
     * a removal, which may be the second half of a move between keys and must not fail. */
    enum { EDIT_BYTES_MIN = 512 };
    const size_t offset = tracked->edits.size;
    if (edit->kind == BZD_EDIT_PUT && bzd_tracked_key_prefers_copy(tracked, value, EDIT_BYTES_MIN))
        (void)bzd_tracked_key_save(tracked);
    /* A longer CUT is recorded as if it removed one element at a time, beginning with the last. */
    blitzdb_status status = BLITZDB_OK;
    for (uint64_t i = edit->count; i > 1 && status == BLITZDB_OK; i--)
        status = prepare_at_rank(tracked, value, BZD_EDIT_CUT, edit->rank + i - 1);
    if (status == BLITZDB_OK)
        status = bzd_tracked_key_prepare_edit(tracked, value, edit, found);
    if (status == BLITZDB_OK)
        status = value->type->apply(value->trees, edit, found);
    if (status != BLITZDB_OK)
        tracked->edits.size = offset;
    return status;
}

blitzdb_status bzd_tracked_key_push(struct bzd_tracked_key *tracked, struct bzd_value *list,
                                    struct bzd_load *load) {
    const size_t offset = tracked->edits.size;
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < load->count && status == BLITZDB_OK; i++)
        status = prepare_at_rank(tracked, list, load->is_reversed ? BZD_EDIT_INSERT : BZD_EDIT_PUT, 0);
    if (status == BLITZDB_OK)
        status = bzd_value_load(list, load);
    if (status != BLITZDB_OK)
        tracked->edits.size = offset;
    return status;
}

/** Applies the newest reverse edit to the other state, and drops it. */
static blitzdb_status step_back(struct bzd_tracked_key *tracked) {
    size_t offset, end = tracked->edits.size - sizeof offset;
    uint8_t room[BZD_ANCHOR_SIZE_MAX];
    struct bzd_value value;
    memcpy(&offset, tracked->edits.data + end, sizeof offset);
    value_of(tracked, tracked->other, &value);
    blitzdb_status status = bzd_value_apply(&value, bzd_slice_of(tracked->edits.data + offset, end - offset));
    value.version = tracked->version;
    bzd_entry_overwrite(tracked->other, bzd_value_anchor(&value, room));
    if (status == BLITZDB_OK)
        tracked->edits.size = offset;
    return status;
}

/** Returns true if an exchange can apply the undo log to a blob that both states share. */
static bool can_undo_in_exchange(const struct bzd_tracked_key *tracked) {
    const struct bzd_shard *shard = tracked->spot.shard;
    const uint8_t *block;
    const bzd_ref ref = look_up(tracked, &block);
    const struct bzd_string_blob *blob = bzd_entry_blob(tracked->other);
    return ref != 0 && bzd_entry_blob(block) == blob && tracked->undo_cost <= blob->size &&
           !bzd_shard_guards(shard, ref) && bzd_string_blob_is_private(shard->home.heap, blob, 2);
}

/** Applies the undo log to the other state, which gets a blob of its own if it shares one. */
static blitzdb_status undo_patches(struct bzd_tracked_key *tracked) {
    const struct bzd_shard *shard = tracked->spot.shard;
    struct bzd_string_blob *blob = bzd_entry_blob(tracked->other);
    if (!bzd_string_blob_is_private(shard->home.heap, blob, 1)) {
        struct bzd_string_blob *copy = bzd_undo_copy_blob(tracked->undo, shard->home, blob);
        if (copy == NULL)
            return BLITZDB_NO_MEMORY;
        bzd_entry_set_blob(tracked->other, copy);
        bzd_string_blob_release(shard->home.heap, blob);
    }
    (void)bzd_undo_swap(&tracked->undo, bzd_entry_blob(tracked->other));
    bzd_undo_clear(&tracked->undo, tracked->edits.env);
    return BLITZDB_OK;
}

blitzdb_status bzd_tracked_key_build_other(struct bzd_tracked_key *tracked, bool is_for_exchange) {
    blitzdb_status status = bzd_tracked_key_save(tracked);
    while (status == BLITZDB_OK && tracked->edits.size > 0)
        status = step_back(tracked);
    if (status == BLITZDB_OK && tracked->undo != NULL && !(is_for_exchange && can_undo_in_exchange(tracked)))
        status = undo_patches(tracked);
    return status;
}

/* -- Exchanging the states --------------------------------------------------------------------------- */

/**
 * Returns true if the entry in the table can take the other state in place, because the two differ only in
 * their expiry times and in values of the same size. That excludes large strings and compressed values, whose
 * entries do not hold the value itself. It also excludes a collection if the shard would have to count its
 * deadlines again, or if a read view would have to be charged for keeping it.
 */
static bool can_exchange_in_place(const struct bzd_tracked_key *tracked, bzd_ref ref, const uint8_t *block) {
    const struct bzd_shard *shard = tracked->spot.shard;
    const uint8_t *other = tracked->other;
    if (ref == 0 || other == NULL || block[0] != other[0] ||
        bzd_entry_block_size(block) != bzd_entry_block_size(other) || bzd_shard_guards(shard, ref))
        return false;
    return !bzd_entry_has_anchor(block) ||
           (block[1] == other[1] && !bzd_entry_is_string(block) && !bzd_entry_is_compressed(block) &&
            !shard->has_deadlines && !bzd_shard_has_views(shard));
}

/** Exchanges the values and the expiry times of the two states. */
static void exchange_in_place(struct bzd_tracked_key *tracked) {
    struct bzd_shard *shard = tracked->spot.shard;
    const bzd_ref ref = tracked->staying;
    struct bzd_entry entry, other;
    bzd_entry_decode(bzd_arena_at(shard->arena, ref), &entry);
    bzd_entry_decode(tracked->other, &other);
    bzd_swap_bytes((uint8_t *)(uintptr_t)entry.value.data, (uint8_t *)(uintptr_t)other.value.data,
                   entry.value.size);
    if (entry.expire_at_ms != other.expire_at_ms) {
        bzd_shard_change_expiry(shard, tracked->spot.hash, ref, &entry, other.expire_at_ms);
        bzd_entry_set_expiry(&other, entry.expire_at_ms);
    }
    bzd_shard_mark_overwritten(shard, ref);
}

/** Allocates all the memory that an exchange needs. */
static blitzdb_status prepare(struct bzd_tracked_key *tracked) {
    struct bzd_shard *shard = tracked->spot.shard;
    const uint8_t *block;
    const bzd_ref ref = look_up(tracked, &block);
    bzd_shard_before_edit(shard, tracked->spot.hash, ref); /* A view may have been opened during a pause. */
    blitzdb_status status = bzd_tracked_key_build_other(tracked, true);
    if (status != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    if (can_exchange_in_place(tracked, ref, block)) {
        tracked->staying = ref;
        return BLITZDB_OK;
    }
    if (ref != 0 && !copy_entry(tracked, block, &tracked->leaving))
        return BLITZDB_NO_MEMORY;
    if (tracked->other == NULL)
        return BLITZDB_OK;
    struct bzd_entry entry;
    bzd_entry_decode(tracked->other, &entry);
    if (tracked->leaving == NULL)
        status = bzd_shard_promise_insert(shard, tracked->spot.keyspace);
    return status == BLITZDB_OK ? bzd_shard_make_entry(shard, &entry, &tracked->coming) : status;
}

static void exchange(struct bzd_tracked_key *tracked) {
    const uint8_t *block;
    /* Absent keys are not looked up. The table grows only after all inserts, so those lookups would take
     * quadratic time. */
    bzd_ref ref = tracked->leaving != NULL ? look_up(tracked, &block) : 0;
    if (tracked->undo != NULL)
        tracked->undo_cost += bzd_undo_swap(&tracked->undo, bzd_entry_blob(tracked->other));
    if (tracked->coming != 0)
        bzd_shard_put(tracked->spot.shard, tracked->spot.hash, ref, tracked->coming);
    else if (ref != 0)
        bzd_shard_remove(tracked->spot.shard, tracked->spot.hash, ref);
    uint8_t *used = tracked->other;
    tracked->other = tracked->leaving;
    tracked->leaving = used;
    tracked->coming = 0;
}

/**
 * Frees what an exchange has left over, and resizes the table. This must wait until all keys are exchanged,
 * because resizing may use up reserved room.
 */
static void clear_up(struct bzd_tracked_key *tracked) {
    struct bzd_shard *shard = tracked->spot.shard;
    bzd_shard_drop_entry(shard, tracked->coming);
    free_copy(tracked, tracked->leaving);
    tracked->coming = tracked->staying = 0;
    tracked->leaving = NULL;
    bzd_shard_end_promises(shard, tracked->spot.keyspace);
    bzd_shard_maintain(shard, tracked->spot.keyspace);
}

struct bzd_tracked_key *bzd_tracked_key_prefetch(struct bzd_tracked_key *first,
                                                 const struct bzd_tracked_key *end, bool only_changed) {
    struct bzd_probe probes[BZD_TRACKED_BATCH_KEYS];
    struct bzd_tracked_key *tracked = first;
    size_t count = 0;
    for (size_t i = 0; i < BZD_TRACKED_BATCH_KEYS && tracked != end; i++, tracked = tracked->next_in_use) {
        if (only_changed && !bzd_tracked_key_is_changed(tracked))
            continue;
        bzd_probe_begin(&probes[count++], bzd_spot_table(&tracked->spot), tracked->spot.hash);
        bzd_prefetch(tracked->other != NULL ? tracked->other : tracked->edits.data);
    }
    bzd_probe_entries(probes, count);
    return tracked;
}

blitzdb_status bzd_tracked_key_exchange(struct bzd_tracked_key *first, const struct bzd_tracked_key *end) {
    blitzdb_status status = BLITZDB_OK;
    for (struct bzd_tracked_key *tracked = first, *batch_end = first; tracked != end && status == BLITZDB_OK;
         tracked = tracked->next_in_use) {
        if (tracked == batch_end)
            batch_end = bzd_tracked_key_prefetch(tracked, end, true);
        status = bzd_tracked_key_is_changed(tracked) ? prepare(tracked) : BLITZDB_OK;
    }
    for (struct bzd_tracked_key *tracked = first; tracked != end && status == BLITZDB_OK;
         tracked = tracked->next_in_use)
        if (tracked->staying != 0)
            exchange_in_place(tracked);
        else if (tracked->has_other)
            exchange(tracked);
    for (struct bzd_tracked_key *tracked = first; tracked != end; tracked = tracked->next_in_use)
        if (tracked->has_other)
            clear_up(tracked);
    return status;
}
