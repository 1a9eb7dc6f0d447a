/**
 * @file
 * @brief An image: a file with the whole database as of one entry, which replaces the journal up to there.
 *
 * Its body is bytes for blitzdb_changes_apply(), which checks them. A directory has one image, and one draft
 * at most. Each is used by one thread at a time. Calls answer 0 or an errno, EBADMSG for damage.
 */
#ifndef BLITZDB_SERVER_RAFT_SNAPSHOT_H
#define BLITZDB_SERVER_RAFT_SNAPSHOT_H

#include <blitzdb/blitzdb.h>

/** Room for an encoded list of members. */
enum { BZS_CONFIGURATION_SIZE_MAX = 3072 };

/** What an image stands for. */
struct bzs_raft_snapshot_metadata {
    uint64_t index, term, position; /**< of the last entry in it */
    uint64_t configuration_index;   /**< of the entry that `members` are from */
    uint32_t configuration_size;
    uint8_t members[BZS_CONFIGURATION_SIZE_MAX];
};

/** An image or a draft; it may be moved by assignment. Zeroed: none. */
struct bzs_raft_snapshot {
    const blitzdb_env *env;
    const char *dir; /**< borrowed */
    blitzdb_file *file;
    uint64_t size;     /**< of the body */
    uint32_t checksum; /**< of the body, however it was cut */
    struct bzs_raft_snapshot_metadata metadata;
};

/** Opens the image of a directory, makes its name durable, and removes a draft. Zeroed if there is none. */
int bzs_raft_snapshot_open(struct bzs_raft_snapshot *snapshot, const blitzdb_env *env, const char *dir);
/** The same, but it changes nothing, and compares the body with its checksum. */
int bzs_raft_snapshot_inspect(struct bzs_raft_snapshot *snapshot, const blitzdb_env *env, const char *dir);
/** Closes and zeroes it. For one that was replaced this frees its space, which takes long. */
void bzs_raft_snapshot_close(struct bzs_raft_snapshot *snapshot);
/** Reads a part of the body. */
int bzs_raft_snapshot_read(const struct bzs_raft_snapshot *snapshot, uint64_t offset, void *bytes_out,
                           size_t size);

/** Begins an empty draft, in place of an older one. */
int bzs_raft_snapshot_begin(struct bzs_raft_snapshot *pending, const blitzdb_env *env, const char *dir);
/** Adds to its body. Syncs after every few MiB, so that no sync of the journal has much to wait for. */
int bzs_raft_snapshot_append(struct bzs_raft_snapshot *pending, const void *bytes, size_t size);
/** Writes the label that the caller has filled in, and syncs. */
int bzs_raft_snapshot_seal(struct bzs_raft_snapshot *pending);
/** Makes a sealed draft the image of the directory, durably; it stays open. After a failure either may be. */
int bzs_raft_snapshot_publish(struct bzs_raft_snapshot *pending);
/** Removes the name of a draft, which is still to be closed. */
void bzs_raft_snapshot_discard(struct bzs_raft_snapshot *pending);

#endif
