#include "raft/consensus/conversion.h"

#include <errno.h>

#include <blitzdb/consensus.h>
#include <blitzdb/format.h>

#include "base/import_marks.h"
#include "base/stemmer.h"
#include "raft/consensus/fsm.h"
#include "raft/consensus/raft_start.h"
#include "raft/storage/files.h"
#include "raft/storage/single_files.h"

/* The snapshot replaces two imaginary log entries of the first term: the configuration, and then the data. */
enum { FIRST_TERM = 1, CONFIGURATION_INDEX = 1, SNAPSHOT_INDEX = 2 };

static const char ERROR_CONTEXT[] = "converting the single server's database";

/**
 * A conversion that is not committed yet. The fields from `metadata` on are the inputs and results of writing
 * the Raft snapshot, which runs as ::BZS_WORK_SNAPSHOT.
 */
struct bzs_conversion {
    blitzdb_file *lock; /**< Keeps a single server from changing the database after it was loaded. */
    bool has_begun, is_committing;
    _Atomic bool is_canceled;

    struct bzs_raft_snapshot_metadata metadata;
    struct bzs_raft_snapshot snapshot;
    bool needs_format_7;
    int failure;         /**< The errno with which the writing failed. */
    blitzdb_error error; /**< Why the database could not be read. */
};

/* ---- Writing the Raft snapshot, as BZS_WORK_SNAPSHOT ---- */

static int report_progress(void *user, const blitzdb_progress *progress) {
    const struct bzs_conversion *conversion = user;
    (void)progress;
    return conversion->is_canceled;
}

static int append_bytes(void *user, const void *bytes, size_t size) {
    struct bzs_conversion *conversion = user;
    conversion->failure =
        conversion->is_canceled ? ECANCELED : bzs_raft_snapshot_append(&conversion->snapshot, bytes, size);
    return conversion->failure;
}

/** Replaces the library's locking of the directory, because the conversion already holds that lock. */
static int skip_lock(void *user, const char *path, blitzdb_file **file_out) {
    (void)user, (void)path;
    *file_out = NULL;
    return 0;
}

static blitzdb_status load(struct bzs_conversion *conversion, const struct bzs_member_setup *setup,
                           blitzdb **db_out) {
    blitzdb_env env = *setup->env;
    blitzdb_options options = setup->single_options;
    env.lock = skip_lock;
    options.struct_size = sizeof(options);
    options.flags = BLITZDB_OPEN_CONSENSUS | BLITZDB_OPEN_DETACHED;
    options.keyspaces = blitzdb_keyspace_count(setup->db);
    options.env = &env;
    options.stem = bzs_stem;
    options.error = &conversion->error;
    options.progress = report_progress;
    options.progress_user = conversion;
    return blitzdb_open(setup->single_dir, &options, db_out);
}

/** Copies the mark of a partial import from the directory into the data, so that all members get it. */
static int copy_import_mark(const struct bzs_member_setup *setup, blitzdb *db) {
    bool is_marked = false;
    int failure = bzs_single_files_find(setup->env, setup->single_dir, BZS_IMPORT_PARTIAL_FILE, &is_marked);
    if (!is_marked)
        return failure;
    blitzdb_status status = blitzdb_consensus_lead(db);
    if (status == BLITZDB_OK)
        status = blitzdb_attachment_set(db, BZS_IMPORT_PARTIAL_ATTACHMENT, "1", 1);
    if (status == BLITZDB_OK)
        status = blitzdb_consensus_follow(db);
    return status == BLITZDB_OK ? 0 : ENOMEM;
}

static int write_snapshot(struct bzs_conversion *conversion, const struct bzs_member_setup *setup,
                          blitzdb *db) {
    struct bzs_raft_snapshot *snapshot = &conversion->snapshot;
    uint64_t begin = 0;
    int failure = copy_import_mark(setup, db);
    if (failure == 0)
        failure = bzs_raft_snapshot_begin(snapshot, setup->env, setup->dir);
    if (failure != 0)
        return failure;
    snapshot->metadata = conversion->metadata;
    if (blitzdb_set_snapshot_share(db, 100) != BLITZDB_OK ||
        blitzdb_consensus_snapshot(db, append_bytes, conversion, &begin, &snapshot->metadata.position) !=
            BLITZDB_OK)
        failure = conversion->failure != 0 ? conversion->failure : ENOMEM;
    if (failure == 0)
        failure = bzs_raft_snapshot_seal(snapshot);
    if (failure == 0)
        failure = bzs_raft_snapshot_stage(snapshot);
    if (failure != 0)
        bzs_raft_snapshot_discard(snapshot);
    bzs_raft_snapshot_close(snapshot);
    return failure;
}

void bzs_conversion_work(struct bzs_member *member) {
    struct bzs_conversion *conversion = member->conversion;
    blitzdb *db = NULL;
    if (load(conversion, &member->setup, &db) == BLITZDB_OK) {
        conversion->failure = write_snapshot(conversion, &member->setup, db);
        conversion->needs_format_7 = blitzdb_format_used(db) >= BLITZDB_FORMAT_PARTIAL_WRITES;
        if (blitzdb_close(db) != BLITZDB_OK && conversion->failure == 0)
            conversion->failure = EIO;
    }
}

void bzs_conversion_cancel(struct bzs_member *member) {
    if (member->conversion != NULL)
        member->conversion->is_canceled = true;
}

/* ---- Publishing the snapshot and removing the single server's files ---- */

/**
 * Publishes the staged snapshot as the member's Raft snapshot. The term is stored first, because a snapshot
 * must never have a later term than the hard state.
 */
static int adopt_snapshot(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    uint64_t id = bzs_raft_log_hard_state(member->log).id, group_id = bzs_member_random(member);
    if (member->has_failed)
        return ECANCELED;
    bzs_raft_log_set_hard_state(member->log, (struct bzs_hard_state){id, group_id, FIRST_TERM, id});
    int failure = bzs_raft_log_flush(member->log);
    return failure != 0 ? failure : bzs_raft_snapshot_publish_staged(setup->env, setup->dir);
}

static bool finish(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    /* An earlier process may have renamed the MANIFEST without syncing the directory. */
    int failure = bzs_file_sync_dir(setup->env, setup->single_dir);
    if (failure == 0 && bzs_raft_log_last_index(member->log) == 0)
        failure = adopt_snapshot(member);
    if (failure == ENOENT)
        return bzs_member_fail(
            member, ERROR_CONTEXT,
            "its Raft snapshot is missing. Restore a backup, or rename " BZS_RETIRED_MANIFEST_NAME
            " to MANIFEST and start again");
    if (failure == 0)
        failure = bzs_single_files_remove(setup->env, setup->single_dir);
    return bzs_member_check(member, ERROR_CONTEXT, failure);
}

/**
 * Finishes a conversion that an earlier process has committed. The single server's files are kept if the Raft
 * snapshot is damaged.
 */
static bool resume(struct bzs_member *member) {
    struct bzs_raft_snapshot snapshot;
    int failure = bzs_raft_snapshot_inspect_converted(&snapshot, member->setup.env, member->setup.dir);
    bzs_raft_snapshot_close(&snapshot);
    if (failure == EBADMSG)
        return bzs_member_fail(member, ERROR_CONTEXT,
                               "its Raft snapshot is damaged. Remove the folder '" BZS_GROUP_FOLDER
                               "', rename " BZS_RETIRED_MANIFEST_NAME " to MANIFEST and start again");
    return bzs_member_check(member, ERROR_CONTEXT, failure) && finish(member);
}

/* ---- Opening and closing ---- */

static bool begin(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    struct bzs_conversion *conversion = setup->env->alloc(setup->env->user, sizeof(*conversion));
    if (conversion == NULL)
        return bzs_member_check(member, ERROR_CONTEXT, ENOMEM);
    *conversion = (struct bzs_conversion){0};
    int failure = bzs_single_files_lock(setup->env, setup->single_dir, &conversion->lock);
    if (failure == 0) {
        member->conversion = conversion;
        return true;
    }
    setup->env->free(setup->env->user, conversion);
    if (failure == EWOULDBLOCK)
        return bzs_member_fail(member, ERROR_CONTEXT,
                               "it is open in another process; stop that process first");
    return bzs_member_check(member, ERROR_CONTEXT, failure);
}

bool bzs_conversion_open(struct bzs_member *member) {
    const blitzdb_env *env = member->setup.env;
    const char *dir = member->setup.single_dir;
    bool has_database = false, is_committed = false, has_snapshot = false;
    if (dir == NULL)
        return true;
    int failure = bzs_single_files_find(env, dir, "MANIFEST", &has_database);
    if (failure == 0)
        failure = bzs_single_files_find(env, dir, BZS_RETIRED_MANIFEST_NAME, &is_committed);
    if (failure == 0 && has_database)
        failure = bzs_single_files_find(env, member->setup.dir, BZS_RAFT_SNAPSHOT_NAME, &has_snapshot);
    if (!bzs_member_check(member, "looking for a single server's database", failure))
        return false;
    if (!has_database)
        return !is_committed || resume(member);
    if (is_committed || has_snapshot || bzs_raft_log_last_index(member->log) > 0)
        return bzs_member_fail(
            member, dir,
            "it holds both a single server's database and a member's data in '" BZS_GROUP_FOLDER
            "': move one of them away");
    return begin(member);
}

void bzs_conversion_close(struct bzs_member *member) {
    struct bzs_conversion *conversion = member->conversion;
    const blitzdb_env *env = member->setup.env;
    if (conversion == NULL)
        return;
    if (!conversion->is_committing)
        bzs_raft_snapshot_discard_staged(env, member->setup.dir);
    env->unlock(env->user, conversion->lock);
    env->free(env->user, conversion);
    member->conversion = NULL;
}

/* ---- On the member's thread ---- */

static void begin_writing(struct bzs_member *member) {
    struct bzs_raft_snapshot_metadata *metadata = &member->conversion->metadata;
    char address[BZS_MEMBER_ADDRESS_SIZE];
    snprintf(address, sizeof(address), "%s", member->setup.address);
    struct raft_server itself = {bzs_raft_log_hard_state(member->log).id, address, RAFT_VOTER};
    struct raft_buffer bytes;
    if (!bzs_member_check(
            member, ERROR_CONTEXT,
            raft_configuration_encode(&(struct raft_configuration){&itself, 1}, &bytes) == 0 ? 0 : ENOMEM))
        return;
    *metadata = (struct bzs_raft_snapshot_metadata){.index = SNAPSHOT_INDEX,
                                                    .term = FIRST_TERM,
                                                    .configuration_index = CONFIGURATION_INDEX,
                                                    .configuration_size = (uint32_t)bytes.len};
    memcpy(metadata->members, bytes.base, bytes.len);
    raft_free(bytes.base);
    bzs_member_say(member, false, "%s in %s", ERROR_CONTEXT, member->setup.single_dir);
    member->conversion->has_begun = true;
    bzs_member_begin_work(member, BZS_WORK_SNAPSHOT);
}

static void fail_unchanged(struct bzs_member *member, const char *why) {
    (void)bzs_member_fail(member, "the single server's database is unchanged and cannot be converted", why);
}

/** Commits the conversion by renaming the MANIFEST, and publishes the snapshot. This may wait for the disk,
 * because nobody expects heartbeats from this member yet.
 */
static void commit(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    if (member->conversion->needs_format_7)
        bzs_raft_log_upgrade_format(member->log);
    if (!bzs_member_check(member, ERROR_CONTEXT, bzs_raft_log_flush(member->log)))
        return;
    member->conversion->is_committing = true;
    if (!bzs_member_check(member, ERROR_CONTEXT, bzs_single_files_retire(setup->env, setup->single_dir)) ||
        !finish(member) ||
        !bzs_member_check(member, ERROR_CONTEXT,
                          bzs_raft_snapshot_open(&member->snapshot, setup->env, setup->dir)))
        return;
    bzs_conversion_close(member);
    bzs_member_say(member, false, "the single server's database is now the data of a new group");
    member->missing_founders = (1U << setup->contact_count) - 1;
    bzs_raft_log_reset(member->log, SNAPSHOT_INDEX + 1);
    bzs_fsm_reload(member);
    if (bzs_member_check(member, ERROR_CONTEXT, bzs_raft_log_flush(member->log)))
        (void)bzs_raft_start(member);
}

void bzs_conversion_advance(struct bzs_member *member, bool may_commit) {
    const struct bzs_conversion *conversion = member->conversion;
    if (!conversion->has_begun)
        begin_writing(member);
    (void)bzs_member_collect_work(member, BZS_WORK_SNAPSHOT);
    if (member->has_failed || bzs_member_is_working(member, BZS_WORK_SNAPSHOT))
        return;
    if (conversion->error.status != BLITZDB_OK)
        fail_unchanged(member, conversion->error.text);
    else if (conversion->failure != 0)
        fail_unchanged(member, strerror(conversion->failure));
    else if (may_commit && !bzs_member_is_working(member, BZS_WORK_LOG) &&
             !bzs_member_is_working(member, BZS_WORK_DATA))
        commit(member);
}

void bzs_conversion_refuse(struct bzs_member *member, const struct bzs_raft_message *message) {
    char why[BZS_MEMBER_ADDRESS_SIZE + 160];
    snprintf(
        why, sizeof(why), "%s %s", message->address,
        message->kind == BZS_RAFT_CONVERTING
            ? "has data too. Only one founding member may have data: give the others empty directories"
            : "belongs to a group that exists. Join it with an empty directory, and import the data with "
              "blitzdb-cli");
    fail_unchanged(member, why);
}
