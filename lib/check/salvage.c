/*
 * An EDIT depends on all earlier edits. If salvage skips a damaged part of the WAL, a collection that was
 * changed there keeps its earlier state until a record replaces it. If the damaged part held a record that
 * replaced the collection, salvage may apply the later edits to the old collection. A COPY_ELEMENT whose
 * source has kept an earlier state is skipped and counted, so its target keeps an earlier state too. If the
 * source was emptied and filled again, its version may still match, and the target then gets an old element.
 *
 * A PATCH also depends on earlier records. After a damaged part, salvage skips and counts the PATCHes for
 * each key until a record replaces that key's whole value. If the damage is between the snapshot's start and
 * end positions, salvage also skips the earlier patches, because the snapshot may be newer than they are.
 */
#include "check/salvage.h"

#include <errno.h>
#include <string.h>

#include "base/error.h"
#include "snapshot/backup.h"
#include "store/apply.h"

/** The serial number of the first snapshot of a new database. */
enum { FIRST_SERIAL = 1 };

enum { SHARDS = 16 }; /* Few shards are enough, because only one thread uses the stores. */

blitzdb_status bzd_salvage_init(struct bzd_salvage *salvage, const struct bzd_check *check) {
    salvage->check = check;
    blitzdb_status status = bzd_store_init(&salvage->store, check->env, SHARDS, false);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_store_init(&salvage->intact, check->env, SHARDS, false);
    if (status != BLITZDB_OK)
        bzd_store_deinit(&salvage->store);
    return status;
}

void bzd_salvage_deinit(struct bzd_salvage *salvage) {
    bzd_store_deinit(&salvage->intact);
    bzd_store_deinit(&salvage->store);
}

static const struct bzd_record flush = {.type = BZD_RECORD_FLUSH, .number = BZD_FLUSH_ALL};

void bzd_salvage_restart(struct bzd_salvage *salvage, const struct bzd_check *check) {
    (void)bzd_store_apply(&salvage->store, &flush); /* a flush cannot fail */
    bzd_store_drop_all_parts(&salvage->store);
    salvage->check = check;
    salvage->gaps = salvage->patches_taken = salvage->patches_skipped = salvage->copies_lost = 0;
}

static bool has_key(const struct bzd_store *store, unsigned keyspace, struct bzd_slice key) {
    uint64_t hash = bzd_store_hash(store, keyspace, key);
    return bzd_table_find(bzd_store_table(store, keyspace, hash), hash, key) != 0;
}

/** Returns true if the record changes a part of a value whose other parts may be outdated. */
static bool is_unsafe_patch(struct bzd_store *intact, const struct bzd_record *record) {
    if (record->type == BZD_RECORD_ATTACH_TAIL)
        return bzd_attachment_find(&intact->attachments, record->key) == NULL;
    return record->type == BZD_RECORD_PATCH && !has_key(intact, record->keyspace, record->key);
}

static blitzdb_status note_intact(struct bzd_salvage *salvage, const struct bzd_record *record) {
    const struct bzd_record mark = {.type = BZD_RECORD_SET, .keyspace = record->keyspace, .key = record->key};
    if (record->type <= BZD_RECORD_SET_EXPIRING || record->type == BZD_RECORD_PATCH_NEW)
        return bzd_store_apply(&salvage->intact, &mark);
    /* A copy is intact if its source is. */
    return record->type == BZD_RECORD_COPY_STRING || record->type == BZD_RECORD_ATTACH
               ? bzd_store_apply(&salvage->intact, record)
               : BLITZDB_OK;
}

blitzdb_status bzd_salvage_take(void *user, const struct bzd_record *record) {
    struct bzd_salvage *salvage = user;
    blitzdb_status status = BLITZDB_OK;
    if (salvage->gaps != salvage->check->log_gaps) {
        status = bzd_store_apply(&salvage->intact, &flush);
        bzd_attachment_drop_all(salvage->check->env, &salvage->intact.attachments);
    }
    salvage->gaps = salvage->check->log_gaps;
    if (status == BLITZDB_OK && salvage->gaps > 0) {
        if (is_unsafe_patch(&salvage->intact, record)) {
            salvage->patches_skipped++;
            return BLITZDB_OK;
        }
        status = note_intact(salvage, record);
    }
    struct bzd_shard *shard;
    if (bzd_record_is_copy(record->type))
        salvage->copies_lost += bzd_store_find_source(&salvage->store, record, &shard) == 0;
    salvage->patches_taken += record->type == BZD_RECORD_PATCH || record->type == BZD_RECORD_ATTACH_TAIL;
    return status == BLITZDB_OK ? bzd_store_apply(&salvage->store, record) : status;
}

static int refuse_any_file(void *caller, const char *name) {
    (void)caller;
    return strcmp(name, BZD_LOCK_NAME) == 0 ? 0 : EEXIST;
}

blitzdb_status bzd_salvage_check_empty(const blitzdb_env *env, const char *dir, blitzdb_error *error) {
    int failure = env->list_dir(env->user, dir, refuse_any_file, NULL);
    if (failure == 0 || failure == ENOENT)
        return BLITZDB_OK;
    if (failure == EEXIST)
        return bzd_error_set(error, BLITZDB_CONDITION_FAILED, 0, "%s is not empty", dir);
    return bzd_error_set(error, bzd_status_of_errno(failure), failure, "listing %s", dir);
}

/** The store to write, and the callback for pauses while it is written. */
struct output {
    struct bzd_store *store;
    bzd_collect_pause_fn pause;
    void *user;
};

static blitzdb_status write_snapshot(const struct output *output, const char *dir, const uint8_t *database_id,
                                     blitzdb_error *error) {
    struct bzd_store *store = output->store;
    const blitzdb_env *env = store->env;
    struct bzd_snapshot_info info = {.serial = FIRST_SERIAL,
                                     .keyspace_map = bzd_keyspaces_header_map(&store->keyspaces),
                                     .created_ms = env->now_ms(env->user)};
    memcpy(info.database_id, database_id, sizeof info.database_id);
    struct bzd_snapshot_writer writer;
    memset(&writer, 0, sizeof writer);
    blitzdb_status status = bzd_snapshot_writer_begin(&writer, env, dir, &info, error);
    if (status == BLITZDB_OK)
        status = bzd_collect(&writer, store, NULL, output->pause, output->user, error);
    if (status == BLITZDB_OK)
        status = bzd_snapshot_writer_finish(&writer, 0, error);
    bzd_snapshot_writer_deinit(&writer);
    return status;
}

/** Writes the snapshot and the MANIFEST into a directory that bzd_backup_begin() has prepared. */
static blitzdb_status write_all(const struct output *output, struct bzd_backup *backup,
                                blitzdb_error *error) {
    const blitzdb_env *env = backup->env;
    /* The log range is empty (0 to 0), as if the database had been closed without a WAL. The next open can
     * start a WAL. */
    struct bzd_manifest manifest = {.has_snapshot = true, .snapshot_serial = FIRST_SERIAL};
    int failure = env->random(env->user, manifest.database_id, sizeof manifest.database_id);
    if (failure != 0)
        return bzd_error_set(error, BLITZDB_IO, failure, "reading random bytes for the database id");
    blitzdb_status status = write_snapshot(output, backup->dir, manifest.database_id, error);
    return status == BLITZDB_OK ? bzd_backup_publish(backup, &manifest, error) : status;
}

blitzdb_status bzd_salvage_write(struct bzd_store *store, const char *dir, bzd_collect_pause_fn pause,
                                 void *user, blitzdb_error *error) {
    struct bzd_backup backup;
    blitzdb_status status = bzd_backup_begin(&backup, store->env, dir, error);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_salvage_check_empty(store->env, dir, error);
    if (status == BLITZDB_OK)
        status = write_all(&(struct output){store, pause, user}, &backup, error);
    bzd_backup_end(&backup);
    return status;
}
