#include "write/patch.h"

#include "store/patched.h"
#include "write/evict.h"
#include "write/tentative.h"
#include "write/whole.h"

/** With so few bytes around a patch, a SET record is no longer, and keeps the log in an older format. */
enum { UNCHANGED_BYTES_MAX = 4 };

/* -- In place ---------------------------------------------------------------------------------------- */

/** Who owns the blob that a draft shows, among those that belong to its key. */
struct owners {
    bool has_table;        /**< the entry in the table */
    struct bzd_kept *kept; /**< the rollback state of a tentative section; NULL: it does not */
    bool are_all;          /**< no other key, reader or index uses the blob */
};

static blitzdb_status find_owners(struct bzd_txn *txn, const struct bzd_draft *draft, struct owners *out) {
    struct bzd_string_blob *blob = draft->now.blob;
    *out = (struct owners){0};
    if (blob == NULL)
        return BLITZDB_OK;
    if (bzd_is_tentative(txn->db)) {
        const struct bzd_spot spot = {draft->shard, draft->keyspace, draft->hash};
        struct bzd_kept *kept;
        blitzdb_status status = bzd_tentative_find(txn->db->section, &spot, draft->key, &kept);
        if (status == BLITZDB_OK)
            status = bzd_kept_save(kept);
        if (status != BLITZDB_OK)
            return status;
        out->kept = kept->other != NULL && bzd_entry_blob(kept->other) == blob ? kept : NULL;
    }
    out->has_table = draft->old_ref != 0 && bzd_entry_blob(draft->old_block) == blob;
    unsigned count = (unsigned)out->has_table + (draft->staged != 0) + (out->kept != NULL);
    out->are_all = bzd_string_blob_is_private(draft->shard->home.heap, blob, count);
    return BLITZDB_OK;
}

static bool fits_in_place(const struct bzd_draft *draft, const struct owners *owners,
                          struct bzd_patch patch) {
    return owners->are_all && bzd_patch_end(patch) <= draft->now.blob->capacity &&
           (owners->kept == NULL || owners->kept->undo_cost <= draft->now.blob->size);
}

/** BUSY: an index needs the old bytes. */
static blitzdb_status write_to_table(struct bzd_txn *txn, struct bzd_draft *draft, struct bzd_patch patch) {
    if (bzd_undo_push(&draft->undo, &txn->core->env, draft->now.blob, patch) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    txn->has_undo = true;
    if (bzd_patched_write(draft->shard, draft->old_ref, patch))
        return BLITZDB_OK;
    bzd_undo_pop(&draft->undo, &txn->core->env);
    return BLITZDB_BUSY;
}

/** A section's undo entry for a patch that is then not made is harmless: it restores the bytes that are
 * there. */
static blitzdb_status write_in_place(struct bzd_txn *txn, struct bzd_draft *draft,
                                     const struct owners *owners, struct bzd_patch patch) {
    struct bzd_string_blob *blob = draft->now.blob;
    struct bzd_kept *kept = owners->kept;
    blitzdb_status status = BLITZDB_OK;
    if (kept != NULL) {
        if (bzd_undo_push(&kept->undo, &txn->core->env, blob, patch) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
        kept->undo_cost += bzd_undo_cost(kept->undo);
    }
    if (owners->has_table)
        status = write_to_table(txn, draft, patch);
    else
        bzd_string_blob_write(blob, patch);
    draft->now.value = bzd_string_blob_value(blob);
    return status;
}

/* -- On a copy --------------------------------------------------------------------------------------- */

bool bzd_patch_has_room(const struct bzd_txn *txn, size_t taken, size_t freed) {
    const struct bzd_section *section = txn->db->section;
    if (taken <= freed || (section != NULL && section->passes_limit) ||
        bzd_evict_has_room(txn->core, taken - freed))
        return true;
    return txn->may_grow && bzd_evict_can_make_room(txn->core, taken - freed);
}

static blitzdb_status write_to_copy(struct bzd_txn *txn, struct bzd_draft *draft, const struct owners *owners,
                                    struct bzd_patch patch) {
    struct bzd_entry entry = draft->present ? draft->now : (struct bzd_entry){0};
    entry.keyspace = draft->keyspace;
    entry.key = draft->key;
    const size_t size = bzd_patched_size(entry.value.size, patch);
    const size_t freed = entry.blob == NULL || owners->are_all ? entry.value.size : 0;
    const size_t key_bytes = draft->present ? 0 : entry.key.size;
    size_t capacity = bzd_patched_capacity(entry.value.size, size);
    if (capacity > size && !bzd_patch_has_room(txn, capacity, freed))
        capacity = size;
    if (!bzd_patch_has_room(txn, key_bytes + capacity, freed))
        return BLITZDB_MEMORY_LIMIT;
    bzd_ref ref;
    blitzdb_status status = bzd_patched_make_entry(draft->shard, &entry, patch, capacity, &ref);
    if (status == BLITZDB_OK)
        bzd_txn_stage(draft, ref, draft->change);
    return status;
}

static blitzdb_status write_patch(struct bzd_txn *txn, struct bzd_draft *draft, struct bzd_patch patch) {
    struct owners owners = {0};
    blitzdb_status status = draft->present ? find_owners(txn, draft, &owners) : BLITZDB_OK;
    if (status != BLITZDB_OK)
        return status;
    status = fits_in_place(draft, &owners, patch) ? write_in_place(txn, draft, &owners, patch) : BLITZDB_BUSY;
    return status == BLITZDB_BUSY ? write_to_copy(txn, draft, &owners, patch) : status;
}

/* -- Records ----------------------------------------------------------------------------------------- */

/** False: the commit logs the whole value, if it logs anything. */
static bool logs_range(const struct bzd_txn *txn, const struct bzd_draft *draft, struct bzd_patch patch) {
    const size_t size = draft->present ? draft->now.value.size : 0;
    if (!bzd_txn_may_log_parts(txn))
        return false;
    if (draft->change == BZD_CHANGE_SET) /* its bytes are logged anyway, but the zeros of a gap need not be */
        return patch.offset > size + UNCHANGED_BYTES_MAX;
    return bzd_patched_size(size, patch) - patch.bytes.size > UNCHANGED_BYTES_MAX ||
           (draft->present && draft->now.expire_at_ms != 0);
}

/** Makes room for the record of a patch, after that of a SET which it builds on. */
static blitzdb_status reserve_range(struct bzd_txn *txn, struct bzd_draft *draft,
                                    const struct bzd_record *record, struct bzd_patch patch) {
    blitzdb_status status = BLITZDB_OK;
    if (draft->change == BZD_CHANGE_SET && draft->staged == 0 && draft->now.blob == NULL)
        status =
            bzd_txn_stage_entry(draft, draft->now, BZD_CHANGE_SET); /* it was to be overwritten in place */
    if (status == BLITZDB_OK && draft->change == BZD_CHANGE_SET)
        status = bzd_txn_record_set(txn, draft);
    return status == BLITZDB_OK
               ? bzd_buffer_reserve(&txn->records, bzd_record_size(record) + bzd_record_range_size_max(patch))
               : status;
}

/** Consecutive patches to one key share a record. The caller has reserved room. */
static void record_range(struct bzd_txn *txn, struct bzd_draft *draft, const struct bzd_record *record,
                         struct bzd_patch patch) {
    struct bzd_buffer *records = &txn->records;
    if (txn->last_patched != draft || record->type == BZD_RECORD_PATCH_NEW)
        bzd_txn_record(txn, draft, record);
    txn->last_patched = draft;
    /* The caller's bytes may have been a part of the string, and be overwritten or freed by now. */
    patch.bytes.data = (const uint8_t *)draft->now.value.data + patch.offset;
    records->size = (size_t)(bzd_record_add_range(records->data + records->size, patch) - records->data);
}

blitzdb_status bzd_patch_stage(struct bzd_txn *txn, struct bzd_draft *draft, struct bzd_patch patch) {
    BZD_ASSERT(patch.bytes.size > 0 && patch.bytes.size <= BLITZDB_SIZE_MAX);
    if (bzd_draft_is_collection(draft))
        return BLITZDB_WRONG_TYPE;
    if (patch.offset > BLITZDB_SIZE_MAX - patch.bytes.size)
        return BLITZDB_TOO_LARGE;
    const struct bzd_record record = {.type = draft->present ? BZD_RECORD_PATCH : BZD_RECORD_PATCH_NEW,
                                      .keyspace = draft->keyspace,
                                      .key = draft->key};
    const bool is_logged = logs_range(txn, draft, patch);
    blitzdb_status status = is_logged ? reserve_range(txn, draft, &record, patch) : BLITZDB_OK;
    if (status == BLITZDB_OK)
        status = write_patch(txn, draft, patch);
    if (status != BLITZDB_OK)
        return status;
    if (is_logged)
        record_range(txn, draft, &record, patch);
    else
        draft->change = BZD_CHANGE_SET;
    return BLITZDB_OK;
}

blitzdb_status bzd_patch_stage_copy(struct bzd_txn *txn, const struct bzd_draft *from, struct bzd_draft *to) {
    const struct bzd_record record = {.type = BZD_RECORD_COPY_STRING,
                                      .keyspace = to->keyspace,
                                      .key = to->key,
                                      .number = from->keyspace,
                                      .value = from->key,
                                      .expire_at_ms = from->now.expire_at_ms};
    const bool refers = from->now.blob != NULL && bzd_txn_may_log_parts(txn) && bzd_whole_may_name(txn, from);
    blitzdb_status status = refers ? bzd_txn_reserve(txn, &record, false) : BLITZDB_OK;
    if (status == BLITZDB_OK)
        status = bzd_txn_stage_entry(to, from->now, BZD_CHANGE_SET);
    if (status == BLITZDB_OK && refers)
        bzd_txn_record(txn, to, &record);
    return status;
}
