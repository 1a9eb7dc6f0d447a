/**
 * @file
 * @brief The target of a slot migration, which imports the keys. migration.h describes the protocol.
 */
#include "sharding/migration.h"

#include <assert.h>

#include "protocol/rdb/libraries.h"

/* ---- Functions ---- */

/** Adds the code of each library in a payload to a set. */
static blitzdb_status collect_libraries(struct bzs_key_set *codes, struct bzs_slice payload) {
    struct bzs_rdb_libraries libraries;
    bzs_rdb_libraries_open(&libraries, payload);
    for (struct bzs_slice code; bzs_rdb_libraries_next(&libraries, &code);)
        bzs_key_set_add(codes, code);
    const blitzdb_status status = bzs_rdb_libraries_close(&libraries);
    return codes->is_incomplete ? BLITZDB_NO_MEMORY : status;
}

static bool has_all(const struct bzs_key_set *codes, const struct bzs_key_set *wanted) {
    for (const struct bzs_key_name *code = wanted->first; code != NULL; code = code->next)
        if (bzs_key_set_find(codes, (struct bzs_slice){code->data, code->size}) == NULL)
            return false;
    return true;
}

struct library_import {
    const struct bzs_cluster *cluster;
    struct bzs_slice libraries;
    bool is_needed, has_conflict;
};

/** Compares the imported libraries with the group's own, and sets `is_needed` and `has_conflict`. */
static blitzdb_status compare_libraries(struct library_import *library_import, struct bzs_slice own_payload) {
    struct bzs_key_set own = {.secret = &library_import->cluster->secret}, imported = own;
    blitzdb_status status = collect_libraries(&own, own_payload);
    if (status == BLITZDB_OK)
        status = collect_libraries(&imported, library_import->libraries);
    library_import->is_needed = status == BLITZDB_OK && !has_all(&own, &imported);
    library_import->has_conflict = library_import->is_needed && !has_all(&imported, &own);
    bzs_key_set_clear(&own);
    bzs_key_set_clear(&imported);
    return status;
}

/**
 * Keeps whichever set of libraries contains the other. The sets are never mixed, because only Lua could tell
 * whether their function names collide.
 */
static blitzdb_status merge_libraries(blitzdb *db, void *user) {
    struct library_import *library_import = user;
    const struct bzs_cluster_host *host = &library_import->cluster->host;
    void *bytes = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(db, BZS_LIBRARIES_ATTACHMENT, &bytes, &size);
    library_import->is_needed = status == BLITZDB_NOT_FOUND;
    if (status == BLITZDB_OK)
        status = compare_libraries(library_import, (struct bzs_slice){bytes, size});
    blitzdb_free(db, bytes);
    if (!library_import->is_needed || library_import->has_conflict)
        return status;
    status = blitzdb_attachment_set(db, BZS_LIBRARIES_ATTACHMENT, library_import->libraries.data,
                                    library_import->libraries.size);
    host->on_functions_changed(host->user);
    return status;
}

static bool import_functions(struct bzs_leader *leader, struct bzs_slice libraries) {
    struct library_import library_import = {.cluster = leader->cluster, .libraries = libraries};
    if (libraries.size > 0 && !bzs_leader_write(leader, NULL, merge_libraries, &library_import))
        return false;
    return !library_import.has_conflict ||
           bzs_leader_refuse(leader, "it has other functions; load the same libraries into both groups");
}

/* ---- Keys ---- */

static bool check_no_key_lost(struct bzs_leader *leader) {
    return leader->cluster->evicted_imported_key
               ? bzs_leader_refuse(leader, "it is short of memory and has evicted imported keys")
               : bzs_leader_check_keyless_writes(leader);
}

struct key_import {
    struct bzs_migrated_key record;
    blitzdb_value *collection; /**< The decoded collection, or NULL for a string. */
};

/** Decodes a collection before its key is locked, because that can take long. */
static blitzdb_status decode_collection(blitzdb *db, struct key_import *key_import) {
    const struct bzs_slice payload = key_import->record.payload;
    blitzdb_rdb_value value;
    if (blitzdb_rdb_type((uint8_t)payload.data[0], BLITZDB_RDB_REDIS_8_8) == BLITZDB_TYPE_STRING)
        return BLITZDB_OK;
    blitzdb_status status = blitzdb_rdb_verify(payload.data, payload.size, &value);
    return status == BLITZDB_OK ? blitzdb_rdb_load(db, &value, &key_import->collection) : status;
}

static blitzdb_status put(blitzdb *db, void *user) {
    const struct key_import *key_import = user;
    const struct bzs_migrated_key *record = &key_import->record;
    const blitzdb_restore_options how = {sizeof(how), .replace = 1, .expire_at_ms = record->expire_at_ms};
    if (key_import->collection != NULL)
        return blitzdb_value_store(db, record->key.data, record->key.size, key_import->collection,
                                   record->expire_at_ms, BLITZDB_COPY_REPLACE);
    return blitzdb_restore(db, record->key.data, record->key.size, record->payload.data, record->payload.size,
                           &how, NULL);
}

static blitzdb_status apply_piece(blitzdb *db, const struct bzs_migrated_key *record) {
    const struct bzs_slice key = record->key, piece = record->payload;
    if (piece.size > 1)
        return blitzdb_piece_apply(db, key.data, key.size, piece.data, piece.size);
    blitzdb_status status = blitzdb_expire_at(db, key.data, key.size, record->expire_at_ms, 0);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status; /* All fields of a hash may have expired. */
}

struct piece_import {
    const struct bzs_migrated_key *record;
    blitzdb_status status;
};

static blitzdb_status try_piece(blitzdb *db, void *user) {
    struct piece_import *piece_import = user;
    piece_import->status = apply_piece(db, piece_import->record);
    return piece_import->status;
}

static bool store_piece(struct bzs_leader *leader, const struct bzs_migrated_key *record) {
    struct piece_import piece_import = {record, BLITZDB_OK};
    if (bzs_leader_write(leader, &record->key, try_piece, &piece_import))
        return true;
    if (piece_import.status == BLITZDB_FORMAT_LIMIT && record->payload.data[1] == BLITZDB_TYPE_STRING) {
        leader->needs_whole_strings = true;
        return bzs_leader_fail(leader, "it cannot take a string in pieces until all its members run 0.1.2");
    }
    /* A flush or an eviction has removed the earlier pieces. check_no_key_lost() records the reason. */
    if (piece_import.status == BLITZDB_CONDITION_FAILED)
        (void)check_no_key_lost(leader);
    return false;
}

static bool store_next(struct bzs_leader *leader, struct bzs_rdb_cursor *body) {
    struct key_import key_import = {.collection = NULL};
    struct bzs_migrated_key *record = &key_import.record;
    if (!bzs_cluster_message_take_key(body, record) ||
        !bzs_slot_range_contains(leader->map.migration.slots, bzs_slot_of(record->key)))
        return bzs_leader_check(leader, BLITZDB_CORRUPT);
    if (record->payload.size > 0 && (uint8_t)record->payload.data[0] == BLITZDB_PIECE_MARK)
        return store_piece(leader, record);
    leader->cluster->migrated_keys++;
    if (record->payload.size == 0)
        return bzs_leader_delete(leader, record->key);
    blitzdb_status status = decode_collection(leader->cluster->host.db, &key_import);
    bool is_stored =
        bzs_leader_check(leader, status) && bzs_leader_write(leader, &record->key, put, &key_import);
    blitzdb_value_destroy(key_import.collection);
    return is_stored;
}

/* ---- Requests ---- */

static bool begin(struct bzs_leader *leader, unsigned sender, const struct bzs_cluster_message *request) {
    struct bzs_slot_map *map = &leader->map;
    const struct bzs_migration *remote = &leader->received_map.migration;
    if (map->migration.stage != BZS_MIGRATION_NONE)
        return bzs_leader_refuse(leader, "it is already taking part in another slot migration");
    if (leader->received_map.shards[remote->peer].name != map->shards[BZS_OWN_SHARD].name ||
        !bzs_slot_map_owns(map, sender, remote->slots))
        return bzs_leader_refuse(leader, "the request is outdated");
    leader->cluster->saw_keyless_write = false;
    leader->cluster->evicted_imported_key = false;
    leader->cluster->migrated_keys = 0;
    if (!bzs_leader_set_fence(leader, BZS_FENCE_NONE, remote->slots) ||
        !import_functions(leader, request->body))
        return false;
    map->migration = (struct bzs_migration){BZS_MIGRATION_IMPORTING, sender, remote->slots, request->attempt};
    return bzs_leader_commit_map(leader);
}

/**
 * Stores a batch of keys. A full batch is acknowledged while up to `window_bytes` of the log are uncommitted,
 * because more batches usually follow. That is safe, because PREPARE waits for the commit of all batches, and
 * a new role epoch ends an import that is not prepared.
 */
static bool store(struct bzs_leader *leader, struct bzs_slice records) {
    assert(leader->map.migration.stage == BZS_MIGRATION_IMPORTING); /* Prepared keys never change. */
    for (struct bzs_rdb_cursor body = bzs_rdb_cursor_of(records); body.at != body.end;)
        if (!store_next(leader, &body))
            return false;
    const uint64_t window_bytes = leader->cluster->host.raft_status->window_bytes;
    return check_no_key_lost(leader) &&
           bzs_leader_await_commit(leader, records.size >= BZS_BATCH_BYTES ? window_bytes : 0);
}

static bool prepare(struct bzs_leader *leader) {
    struct bzs_migration *migration = &leader->map.migration;
    assert(migration->stage == BZS_MIGRATION_IMPORTING);
    bool is_prepared =
        bzs_leader_set_fence(leader, BZS_FENCE_PAUSE_KEYLESS, migration->slots) && check_no_key_lost(leader);
    if (is_prepared) {
        migration->stage = BZS_MIGRATION_PREPARED;
        leader->needs_whole_strings = false;
        is_prepared = bzs_leader_commit_map(leader);
    }
    bzs_leader_clear_fence(leader);
    return is_prepared;
}

enum bzs_cluster_message_kind bzs_migration_handle_request(struct bzs_leader *leader, unsigned sender,
                                                           const struct bzs_cluster_message *request) {
    const struct bzs_migration *migration = &leader->map.migration;
    assert(sender != BZS_OWN_SHARD);
    bool is_begun = migration->stage >= BZS_MIGRATION_IMPORTING && migration->peer == sender &&
                    migration->attempt == request->attempt;
    bool is_repeated =
        is_begun && (migration->stage == BZS_MIGRATION_PREPARED || request->step <= leader->import_step);
    if (is_repeated || request->kind == BZS_REQUEST_FINISH)
        return BZS_RESPONSE_OK;
    if (request->kind == BZS_REQUEST_BEGIN && migration->stage == BZS_MIGRATION_NONE &&
        leader->map.has_orphans)
        return BZS_RESPONSE_BUSY;
    if (is_begun && request->step > leader->import_step + 1)
        return BZS_RESPONSE_BUSY; /* An earlier request was lost. */
    bool is_done;
    if (request->kind == BZS_REQUEST_BEGIN)
        is_done = begin(leader, sender, request);
    else if (!is_begun)
        is_done = bzs_leader_fail(leader, "its leader has changed");
    else
        is_done = request->kind == BZS_REQUEST_STORE ? store(leader, request->body) : prepare(leader);
    if (!is_done)
        return leader->is_permanent ? BZS_RESPONSE_REFUSED : BZS_RESPONSE_RESTART;
    leader->import_step = request->step;
    return BZS_RESPONSE_OK;
}

bool bzs_migration_import_is_over(const struct bzs_leader *leader, unsigned sender) {
    const struct bzs_migration *migration = &leader->map.migration, *remote = &leader->received_map.migration;
    if (migration->stage < BZS_MIGRATION_IMPORTING)
        return false;
    bool is_running = remote->stage == BZS_MIGRATION_MIGRATING && remote->attempt == migration->attempt;
    return leader->map.owners[migration->slots.first] != migration->peer ||
           (sender == migration->peer && leader->received_map.serial >= migration->attempt && !is_running);
}

void bzs_migration_end_import(struct bzs_leader *leader) {
    struct bzs_slot_map *map = &leader->map;
    assert(map->migration.stage >= BZS_MIGRATION_IMPORTING);
    map->has_orphans |= !bzs_slot_map_owns(map, BZS_OWN_SHARD, map->migration.slots);
    map->migration = (struct bzs_migration){.stage = BZS_MIGRATION_NONE};
}
