#include "write/large_string.h"

#include "write/admit.h"
#include "write/change.h"

void bzd_large_string_prepare(struct bzd_large_string *large, const blitzdb *db, struct bzd_slice key,
                              struct bzd_slice value) {
    struct bzd_core *core = db->core;
    struct bzd_buffer head = {.env = &core->env};
    large->keyspace = bzd_store_keyspace(&core->store, db->keyspace);
    const struct bzd_record set = {
        .type = BZD_RECORD_SET, .keyspace = large->keyspace, .key = key, .value = value};
    if (key.size >= BLITZDB_LARGE_CHANGE_BYTES || !bzd_parts_log_may_join(core) ||
        bzd_admit(db, key.size + value.size) != BLITZDB_OK ||
        bzd_buffer_reserve(&head, bzd_record_size(&set) - value.size) != BLITZDB_OK)
        return;
    head.size = (size_t)(bzd_record_encode_without_value(head.data, &set) - head.data);
    const struct bzd_home home = {&core->store.heap, atomic_fetch_add(&core->values, 1) % BZD_HEAP_ARENAS};
    large->blob = bzd_string_blob_create(home, value, value.size);
    if (large->blob != NULL)
        bzd_parts_log_ahead(&large->parts, core,
                            &(struct bzd_parts_source){.head = {head.data, head.size}, .body = value});
    bzd_buffer_deinit(&head);
}

static blitzdb_status add_record(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_record record) {
    blitzdb_status status = bzd_txn_reserve(txn, &record, false);
    if (status == BLITZDB_OK)
        bzd_txn_record(txn, txn_key, &record);
    return status;
}

blitzdb_status bzd_large_string_stage(struct bzd_large_string *large, struct bzd_txn *txn,
                                      struct bzd_txn_key *txn_key, const blitzdb_set_options *options) {
    int64_t expire_at_ms;
    blitzdb_status status = bzd_change_check_set(txn, txn_key, options, &expire_at_ms);
    if (status != BLITZDB_OK)
        return status;
    if (bzd_is_past(expire_at_ms, bzd_txn_now_ms(txn))) {
        bzd_txn_del(txn_key);
        return BLITZDB_OK;
    }
    large->replaced = txn_key->present ? txn_key->now.blob : NULL;
    if (large->replaced != NULL)
        bzd_string_blob_retain(large->replaced);
    const struct bzd_entry entry = {
        .value = bzd_string_blob_value(large->blob), .expire_at_ms = expire_at_ms, .blob = large->blob};
    status = bzd_txn_stage_entry(txn_key, &entry, BZD_CHANGE_SET);
    large->is_joined = status == BLITZDB_OK && bzd_parts_log_is_valid(&large->parts, txn->core) &&
                       bzd_txn_may_log_parts(txn) && txn_key->keyspace == large->keyspace;
    if (!large->is_joined)
        return status;
    status = add_record(txn, txn_key, bzd_parts_log_join(&large->parts));
    if (status != BLITZDB_OK || expire_at_ms == 0)
        return status;
    return add_record(txn, txn_key,
                      (struct bzd_record){.type = BZD_RECORD_EXPIRE_AT,
                                          .keyspace = txn_key->keyspace,
                                          .key = txn_key->key,
                                          .expire_at_ms = expire_at_ms});
}

void bzd_large_string_end(struct bzd_large_string *large, struct bzd_core *core) {
    if (large->is_joined)
        bzd_parts_log_note_use(&large->parts);
    bzd_parts_log_end(&large->parts, core);
    if (large->blob != NULL)
        bzd_string_blob_release(&core->store.heap, large->blob);
    if (large->replaced != NULL)
        bzd_string_blob_release(&core->store.heap, large->replaced);
}
