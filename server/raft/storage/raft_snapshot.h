/**
 * @file
 * @brief The Raft snapshot: a file with the whole database as of one entry. It replaces the log up to that
 * entry.
 *
 * The body is input for blitzdb_changes_apply(), which validates it. A directory has at most one snapshot
 * (the file `image`) and one pending snapshot (`image.draft`). Each is used by one thread at a time. The
 * functions return 0 or an errno, which is EBADMSG for a damaged file.
 */
#ifndef BLITZDB_SERVER_RAFT_SNAPSHOT_H
#define BLITZDB_SERVER_RAFT_SNAPSHOT_H

#include <blitzdb/blitzdb.h>

/** The name of the file. */
#define BZS_RAFT_SNAPSHOT_NAME "image"

/** The largest size of an encoded configuration. */
enum { BZS_CONFIGURATION_SIZE_MAX = 3072 };

/** The part of the log that a snapshot replaces (Ongaro's thesis, section 5.1). */
struct bzs_raft_snapshot_metadata {
    uint64_t index, term, position; /**< These describe the last included entry. */
    uint64_t configuration_index;   /**< The index of the configuration entry that `members` holds. */
    uint32_t configuration_size;
    uint8_t members[BZS_CONFIGURATION_SIZE_MAX];
};

/**
 * A published or pending snapshot. It may be moved by assignment. A zeroed structure means that there is no
 * snapshot.
 */
struct bzs_raft_snapshot {
    const blitzdb_env *env;
    const char *dir; /**< The string is borrowed. */
    blitzdb_file *file;
    uint64_t size;     /**< The size of the body. */
    uint32_t checksum; /**< The CRC-32C of the whole body. */
    struct bzs_raft_snapshot_metadata metadata;
};

/**
 * Opens the snapshot of a directory, makes its name durable, and removes a leftover pending snapshot. The
 * result is zeroed if there is no snapshot.
 */
int bzs_raft_snapshot_open(struct bzs_raft_snapshot *snapshot, const blitzdb_env *env, const char *dir);
/** Opens the snapshot without changing the directory, and verifies the checksum of its body. */
int bzs_raft_snapshot_inspect(struct bzs_raft_snapshot *snapshot, const blitzdb_env *env, const char *dir);
/**
 * Works like bzs_raft_snapshot_inspect(), but opens the staged snapshot (bzs_raft_snapshot_stage()) if none
 * is published yet.
 */
int bzs_raft_snapshot_inspect_converted(struct bzs_raft_snapshot *snapshot, const blitzdb_env *env,
                                        const char *dir);
/** Opens the snapshot at a path for reading, and checks only its header. Returns ENOENT if there is none. */
int bzs_raft_snapshot_open_path(struct bzs_raft_snapshot *snapshot, const blitzdb_env *env, const char *path);
/** Closes and zeroes a snapshot. Closing a replaced file frees its disk space, which can take a long time. */
void bzs_raft_snapshot_close(struct bzs_raft_snapshot *snapshot);
/** Reads a part of the body. */
int bzs_raft_snapshot_read(const struct bzs_raft_snapshot *snapshot, uint64_t offset, void *bytes_out,
                           size_t size);

/** Creates an empty pending snapshot, and replaces any older one. */
int bzs_raft_snapshot_begin(struct bzs_raft_snapshot *pending, const blitzdb_env *env, const char *dir);
/** Appends to the body. It syncs every few MiB, so that a sync of the Raft log never waits for much data. */
int bzs_raft_snapshot_append(struct bzs_raft_snapshot *pending, const void *bytes, size_t size);
/** Writes the metadata that the caller has filled in, and syncs the file. */
int bzs_raft_snapshot_seal(struct bzs_raft_snapshot *pending);
/**
 * Durably makes a sealed pending snapshot the snapshot of the directory. The file stays open. After a failure
 * the directory may have the old snapshot or the new one.
 */
int bzs_raft_snapshot_publish(struct bzs_raft_snapshot *pending);
/** Unlinks a pending snapshot. The caller still has to close it. */
void bzs_raft_snapshot_discard(struct bzs_raft_snapshot *pending);

/** Durably sets a sealed pending snapshot aside as `image.staged`, which a restart neither uses nor removes.
 */
int bzs_raft_snapshot_stage(struct bzs_raft_snapshot *pending);
/**
 * Durably publishes the staged snapshot, unless it is already published. Returns ENOENT if there is no
 * snapshot at all.
 */
int bzs_raft_snapshot_publish_staged(const blitzdb_env *env, const char *dir);
/** Unlinks the staged snapshot, if there is one. */
void bzs_raft_snapshot_discard_staged(const blitzdb_env *env, const char *dir);

#endif
