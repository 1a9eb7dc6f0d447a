/**
 * @file
 * @brief Opens the read view of a backup, and makes sure that its data is recent and committed.
 *
 * On a member of a Raft group this follows the three steps of raft/consensus/raft_status.h. A follower first
 * waits until it has every write that the leader had acknowledged when the backup was requested.
 */
#ifndef BLITZDB_SERVER_POINT_IN_TIME_H
#define BLITZDB_SERVER_POINT_IN_TIME_H

#include <blitzdb/keyspace.h>
#include <blitzdb/read_view.h>

#include "session/shared/shared.h"

/** What a backup holds besides its keys. It is valid until the encoder's `end` has returned. */
struct bzs_backup_contents {
    int64_t time_ms;    /**< The point in time, as a Unix time. */
    uint64_t key_count; /**< An upper bound on the number of keys. */
    /** The stored function libraries (scripting/function_store.h). The slice is empty if there are none. */
    struct bzs_slice functions;
    /** The declarations of the indexes (protocol/dump/index_list.h). The slice is empty if there are none. */
    struct bzs_slice indexes;
    /** A bit for each slot that the group owns, lowest bit first. A single server owns all of them. */
    uint8_t slots[BLITZDB_SLOTS / 8];
};

/** A read view with the attachments that a backup may show. A zeroed structure counts as closed. */
struct bzs_point_in_time {
    blitzdb_read_view *view;
    struct bzs_backup_contents contents;
    struct bzs_reply functions, indexes; /**< The bytes of the slices in `contents`. */
    bool owns_all_slots;
};

/**
 * Opens a read view that can be scanned once. On a member of a Raft group, this may wait for a few election
 * timeouts. Returns NULL on success, or else the error reply. The caller must call bzs_point_in_time_close()
 * in both cases.
 */
const char *bzs_point_in_time_open(struct bzs_point_in_time *point, struct bzs_server *server);

void bzs_point_in_time_close(struct bzs_point_in_time *point);

/** Returns false for a key that a slot migration is importing or has left behind. */
static inline bool bzs_point_in_time_owns(const struct bzs_point_in_time *point,
                                          const blitzdb_read_view_entry *entry) {
    if (point->owns_all_slots || entry->keyspace != 0)
        return true;
    unsigned slot = blitzdb_slot_of(entry->key, entry->key_size);
    return (point->contents.slots[slot / 8] >> slot % 8 & 1) != 0;
}

#endif
