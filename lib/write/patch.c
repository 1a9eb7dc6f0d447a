/*
 * A partial write copies the whole string once in these cases:
 *
 * - The string outgrows its allocation. The new allocation has 25 % spare room, and less above 1 MiB.
 * - The string is pinned, or is shared with a copy, a running query or a running snapshot.
 * - A transaction has renamed the string, and still holds it under the old name for a rollback.
 * - The write changes a unique field of an indexed struct.
 * - An optimistic transaction writes the string many times, or writes a string that a secondary index covers
 *   and then pauses.
 *
 * An allocation of over 512 KiB can usually be extended to four times its size without a copy.
 */
#include "write/patch.h"

#include "store/patched.h"
#include "write/assignment.h"
#include "write/evict.h"
#include "write/optimistic.h"

/**
 * If a patch leaves at most this many bytes unchanged, a SET record is no longer than a PATCH record, and
 * keeps the log in an older format.
 */
enum { UNCHANGED_BYTES_MAX = 4 };

/* -- In place ---------------------------------------------------------------------------------------- */

/** Describes which references to a key's current blob belong to the key itself. */
struct owners {
    bool has_table;                  /**< The entry in the table owns the blob. */
    struct bzd_tracked_key *tracked; /**< the tracked key whose rollback state owns the blob, or NULL */
    bool are_all;                    /**< No other key, reader or index refers to the blob. */
};

static blitzdb_status find_owners(struct bzd_txn *txn, const struct bzd_txn_key *txn_key,
                                  struct owners *out) {
    struct bzd_string_blob *blob = txn_key->now.blob;
    *out = (struct owners){0};
    if (blob == NULL)
        return BLITZDB_OK;
    if (bzd_is_optimistic(txn->db)) {
        const struct bzd_spot spot = {txn_key->shard, txn_key->keyspace, txn_key->hash};
        struct bzd_tracked_key *tracked;
        blitzdb_status status = bzd_optimistic_find(txn->db->section, &spot, txn_key->key, &tracked);
        if (status == BLITZDB_OK)
            status = bzd_tracked_key_save(tracked);
        if (status != BLITZDB_OK)
            return status;
        out->tracked = tracked->other != NULL && bzd_entry_blob(tracked->other) == blob ? tracked : NULL;
    }
    out->has_table = txn_key->old_ref != 0 && bzd_entry_blob(txn_key->old_block) == blob;
    unsigned count = (unsigned)out->has_table + (txn_key->staged != 0) + (out->tracked != NULL);
    out->are_all = bzd_string_blob_is_private(txn_key->shard->home.heap, blob, count);
    return BLITZDB_OK;
}

/** Returns true if the blob can be patched in place. It extends the blob if that is needed and possible. */
static bool make_room_in_place(const struct bzd_txn *txn, const struct bzd_txn_key *txn_key,
                               const struct owners *owners, struct bzd_patch patch) {
    struct bzd_string_blob *blob = txn_key->now.blob;
    const size_t end = bzd_patch_end(patch);
    return owners->are_all && (owners->tracked == NULL || owners->tracked->undo_cost <= blob->size) &&
           (end <= blob->capacity || bzd_patch_has_room(txn, end + BZD_PATCHED_GROWTH, blob->capacity)) &&
           bzd_patched_make_room(txn_key->shard->home.heap, blob, patch);
}

/**
 * Patches the entry in the table and keeps the overwritten bytes. Returns BUSY if an index needs the old
 * bytes.
 */
static blitzdb_status write_to_table(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                     struct bzd_patch patch) {
    if (bzd_undo_push(&txn_key->undo, &txn->core->env, txn_key->now.blob, patch) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    txn->has_undo = true;
    if (bzd_patched_write(txn_key->shard, txn_key->old_ref, patch))
        return BLITZDB_OK;
    bzd_undo_pop(&txn_key->undo, &txn->core->env);
    return BLITZDB_BUSY;
}

/**
 * Patches the blob in place. If the patch fails after an undo entry was added for the section, that entry is
 * harmless, because it restores the bytes that are already there.
 */
static blitzdb_status write_in_place(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                     const struct owners *owners, struct bzd_patch patch) {
    struct bzd_string_blob *blob = txn_key->now.blob;
    struct bzd_tracked_key *tracked = owners->tracked;
    blitzdb_status status = BLITZDB_OK;
    if (tracked != NULL) {
        if (bzd_undo_push(&tracked->undo, &txn->core->env, blob, patch) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
        tracked->undo_cost += bzd_undo_cost(tracked->undo);
    }
    if (owners->has_table)
        status = write_to_table(txn, txn_key, patch);
    else
        bzd_string_blob_write(blob, patch);
    txn_key->now.value = bzd_string_blob_value(blob);
    return status;
}

/* -- On a copy --------------------------------------------------------------------------------------- */

bool bzd_patch_has_room(const struct bzd_txn *txn, size_t taken, size_t freed) {
    if (taken <= freed || bzd_passes_limit(txn->db) || bzd_evict_has_room(txn->core, taken - freed))
        return true;
    return txn->may_grow && bzd_evict_can_make_room(txn->core, taken - freed);
}

static blitzdb_status write_to_copy(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                    const struct owners *owners, struct bzd_patch patch) {
    struct bzd_entry entry = txn_key->present ? txn_key->now : (struct bzd_entry){0};
    entry.keyspace = txn_key->keyspace;
    entry.key = txn_key->key;
    const size_t size = bzd_patched_size(entry.value.size, patch);
    /* An old version that a read view keeps does not count against the limit. */
    const bool is_freed = entry.blob == NULL || owners->are_all || bzd_shard_has_views(txn_key->shard);
    const size_t freed = is_freed ? entry.value.size : 0;
    const size_t key_bytes = txn_key->present ? 0 : entry.key.size;
    size_t capacity = bzd_patched_capacity(txn_key->shard->home.heap, entry.value.size, patch);
    if (capacity > size && !bzd_patch_has_room(txn, capacity, freed))
        capacity = size;
    if (!bzd_patch_has_room(txn, key_bytes + capacity, freed))
        return BLITZDB_MEMORY_LIMIT;
    bzd_ref ref;
    blitzdb_status status = bzd_patched_make_entry(txn_key->shard, &entry, patch, capacity, &ref);
    if (status == BLITZDB_OK)
        bzd_txn_stage(txn_key, ref, txn_key->change);
    return status;
}

static blitzdb_status write_patch(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_patch patch) {
    struct owners owners = {0};
    blitzdb_status status = txn_key->present ? find_owners(txn, txn_key, &owners) : BLITZDB_OK;
    if (status != BLITZDB_OK)
        return status;
    status = make_room_in_place(txn, txn_key, &owners, patch) ? write_in_place(txn, txn_key, &owners, patch)
                                                              : BLITZDB_BUSY;
    return status == BLITZDB_BUSY ? write_to_copy(txn, txn_key, &owners, patch) : status;
}

/* -- Records ----------------------------------------------------------------------------------------- */

/**
 * Returns true if the patch gets a PATCH record. Otherwise the commit logs the whole value, if logging is on.
 */
static bool logs_range(const struct bzd_txn *txn, const struct bzd_txn_key *txn_key, struct bzd_patch patch) {
    const size_t size = txn_key->present ? txn_key->now.value.size : 0;
    if (!bzd_txn_may_log_parts(txn))
        return false;
    if (txn_key->change == BZD_CHANGE_SET) /* The SET logs all bytes anyway, except the zeros of a gap. */
        return patch.offset > size + UNCHANGED_BYTES_MAX;
    return bzd_patched_size(size, patch) - patch.bytes.size > UNCHANGED_BYTES_MAX ||
           (txn_key->present && txn_key->now.expire_at_ms != 0);
}

/**
 * Reserves room for the record of a patch. If the patch builds on a staged SET, that SET is recorded first.
 */
static blitzdb_status reserve_range(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                    const struct bzd_record *record, struct bzd_patch patch) {
    blitzdb_status status = BLITZDB_OK;
    /* A SET that the commit would have made in place has no staged entry yet, so create one. */
    if (txn_key->change == BZD_CHANGE_SET && txn_key->staged == 0 && txn_key->now.blob == NULL)
        status = bzd_txn_stage_entry(txn_key, &txn_key->now, BZD_CHANGE_SET);
    if (status == BLITZDB_OK && txn_key->change == BZD_CHANGE_SET)
        status = bzd_txn_record_set(txn, txn_key);
    return status == BLITZDB_OK
               ? bzd_txn_reserve_bytes(txn, bzd_record_size(record) + bzd_record_range_size_max(patch))
               : status;
}

/**
 * Adds a patch to the log records of the transaction. Consecutive patches to one key share a record. The
 * caller has reserved room.
 */
static void record_range(struct bzd_txn *txn, struct bzd_txn_key *txn_key, const struct bzd_record *record,
                         struct bzd_patch patch) {
    struct bzd_buffer *records = &txn->records;
    if (txn->last_patched != txn_key || record->type == BZD_RECORD_PATCH_NEW)
        bzd_txn_record(txn, txn_key, record);
    txn->last_patched = txn_key;
    /* Log the bytes from the patched string, because the caller's bytes may have been in the old string,
     * which may be freed by now. */
    patch.bytes.data = (const uint8_t *)txn_key->now.value.data + patch.offset;
    records->size = (size_t)(bzd_record_add_range(records->data + records->size, patch) - records->data);
}

blitzdb_status bzd_patch_stage(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_patch patch) {
    BZD_ASSERT(patch.bytes.size > 0 && patch.bytes.size <= BLITZDB_SIZE_MAX);
    if (bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    if (patch.offset > BLITZDB_SIZE_MAX - patch.bytes.size)
        return BLITZDB_TOO_LARGE;
    const struct bzd_record record = {.type = txn_key->present ? BZD_RECORD_PATCH : BZD_RECORD_PATCH_NEW,
                                      .keyspace = txn_key->keyspace,
                                      .key = txn_key->key};
    const bool is_logged = logs_range(txn, txn_key, patch);
    blitzdb_status status = is_logged ? reserve_range(txn, txn_key, &record, patch) : BLITZDB_OK;
    if (status == BLITZDB_OK)
        status = write_patch(txn, txn_key, patch);
    if (status != BLITZDB_OK)
        return status;
    if (is_logged)
        record_range(txn, txn_key, &record, patch);
    else
        txn_key->change = BZD_CHANGE_SET;
    return BLITZDB_OK;
}

/**
 * Returns true if a copy should be logged with the name of its source (the key, and up to 2 bytes for the
 * keyspace) instead of with its value. Such a record needs format 7, which older programs refuse, so the
 * format of the log is not raised for a small saving.
 */
static bool is_worth_naming(const struct bzd_txn *txn, const struct bzd_txn_key *source) {
    enum { KEYSPACE_SIZE_MAX = 2, SAVING_FOR_NEW_FORMAT = 256 };
    const bool has_format =
        atomic_load_explicit(&txn->core->log.format, memory_order_relaxed) >= BLITZDB_FORMAT_PARTIAL_WRITES;
    return source->now.value.size >
           source->key.size + (has_format ? KEYSPACE_SIZE_MAX : SAVING_FOR_NEW_FORMAT);
}

blitzdb_status bzd_patch_stage_copy(struct bzd_txn *txn, const struct bzd_txn_key *from,
                                    struct bzd_txn_key *to) {
    const struct bzd_record record = {.type = BZD_RECORD_COPY_STRING,
                                      .keyspace = to->keyspace,
                                      .key = to->key,
                                      .number = from->keyspace,
                                      .value = from->key,
                                      .expire_at_ms = from->now.expire_at_ms};
    const bool refers =
        is_worth_naming(txn, from) && bzd_txn_may_log_parts(txn) && bzd_assignment_may_name_source(txn, from);
    blitzdb_status status = refers ? bzd_txn_reserve(txn, &record, false) : BLITZDB_OK;
    if (status == BLITZDB_OK)
        status = bzd_txn_stage_entry(to, &from->now, BZD_CHANGE_SET);
    if (status == BLITZDB_OK && refers)
        bzd_txn_record(txn, to, &record);
    return status;
}
