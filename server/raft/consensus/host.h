/**
 * @file
 * @brief The interface between a member (member.h) and its host, which is a server or the simulation.
 */
#ifndef BLITZDB_SERVER_HOST_H
#define BLITZDB_SERVER_HOST_H

#include <blitzdb/blitzdb.h>

#include "base/slice.h"
#include "raft/consensus/raft_status.h"

/** The size in bytes of the largest Raft message. */
enum { BZS_RAFT_MESSAGE_SIZE_MAX = 2 << 20 };

/** The operations that an operator can request from the leader. */
enum bzs_admin_op {
    BZS_ADMIN_NONE,
    /**
     * Adds an empty server. The request is complete when the new configuration is committed. The server
     * becomes a voter later, when it has caught up.
     */
    BZS_ADMIN_ADD,
    BZS_ADMIN_REMOVE, /**< Removes a member other than the leader. */
    /** Transfers leadership to the member at an address, or to any member if the address is "". */
    BZS_ADMIN_TRANSFER,
};

/**
 * The kinds of work that may wait for the disk or for a lock. Work of one kind must never wait for work of
 * another kind, so each kind needs its own thread.
 */
enum bzs_work {
    BZS_WORK_LOG,      /**< Writes and syncs the Raft log and the hard state. */
    BZS_WORK_DATA,     /**< Applies entries, loads the snapshot, and changes the role of the database. */
    BZS_WORK_SNAPSHOT, /**< Writes, publishes and closes snapshot files. */
    BZS_WORK_READ,     /**< Reads old entries and snapshot chunks for a follower. */
    BZS_WORK_KINDS
};

/** The host's callbacks. They run inside calls of the member, and must not call the member. */
struct bzs_member_host {
    /**
     * Sends a message without blocking. It may be lost, delayed, duplicated or reordered, but not changed.
     * The receiver gets the header and the body as one block. Both are valid only during the call.
     */
    void (*send)(void *user, const char *address, struct bzs_slice header, struct bzs_slice body);
    /** Sends a ping (ping.h) in the same way, but without waiting for the messages that `send` has queued. */
    void (*send_ping)(void *user, const char *address, struct bzs_slice header, struct bzs_slice body);
    /**
     * Reports a change of the ::bzs_raft_status. If `is_progress_only` is false, then the role epoch, role,
     * leader, configuration or lease may have changed, and not only the commit progress.
     */
    void (*notify)(void *user, bool is_progress_only);
    /**
     * Asks the host to call bzs_member_work() once on another thread, and to call bzs_member_tick() after
     * that. The previous work of this kind has ended, although its bzs_member_work() may still be about to
     * return.
     */
    void (*begin_work)(void *user, enum bzs_work kind);
    /** Returns true to delay the next proposal; the host then ticks again soon. May be NULL. */
    bool (*delays_proposal)(void *user);
    /** Returns true if many clients wait for the latest proposal; see persist.h. May be NULL. */
    bool (*has_many_writers)(void *user);
    /** Reports the end of an admin request. `failure` is a constant string, or NULL on success. */
    void (*complete_request)(void *user, const char *failure);
    /** Writes a line to the server's log. */
    void (*say)(void *user, bool is_warning, const char *text);
};

/** The parameters of a member. Everything that they point to is borrowed. */
struct bzs_member_setup {
    const blitzdb_env *env; /**< Every function must be set. */
    const char *dir;
    /**
     * If this member founds a group, it converts a single server's database in this directory (conversion.h).
     * It may be NULL.
     */
    const char *single_dir;
    blitzdb_options single_options; /**< The options with which that database is loaded. */
    blitzdb *db;                    /**< Newly opened with ::BLITZDB_OPEN_CONSENSUS. */
    struct bzs_raft_status *raft_status;
    const struct bzs_member_host *host;
    void *user;
    const char *address;
    /**
     * The addresses to which an empty member sends join requests. If its own address is among them, it is a
     * founder: the founders bootstrap a group once all of them are up and empty. A founder that starts empty
     * later replaces the member that had its address. An empty member that is not a founder asks these
     * addresses to add it.
     */
    const char *contacts[BZS_MEMBERS_MAX];
    unsigned contact_count;
    unsigned election_ms;
    unsigned lag_max_ms;  /**< A follower serves reads only while it lags less than this. */
    bool skips_lease;     /**< The leader serves reads without a lease. */
    bool is_replica;      /**< The member is a read replica; see read_replica.h. */
    bool recovers;        /**< Starts a new group of this member alone, and keeps its whole log. */
    uint32_t chunk_bytes; /**< The largest entry or snapshot chunk. 0 means the maximum, 1 MiB. */
    /** A snapshot is taken when the log is larger than both this size and the last snapshot. */
    uint64_t log_bytes;
    struct bzs_raft_history *history; /**< Keeps old files for point-in-time recovery. It may be NULL. */
};

#endif
