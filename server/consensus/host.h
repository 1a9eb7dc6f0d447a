/**
 * @file
 * @brief What a member (member.h) is given by whoever runs it: a server, or a simulation.
 */
#ifndef BLITZDB_SERVER_HOST_H
#define BLITZDB_SERVER_HOST_H

#include <blitzdb/blitzdb.h>

#include "consensus/raft_status.h"

/** Largest message between members. */
enum { BZS_RAFT_MESSAGE_SIZE_MAX = 2 << 20 };

/** What an operator asks of a member. */
enum bzs_admin_op {
    BZS_ADMIN_NONE,
    BZS_ADMIN_ADD,      /**< an empty server; done when it is listed, and it votes once it has caught up */
    BZS_ADMIN_REMOVE,   /**< another member than the leader */
    BZS_ADMIN_TRANSFER, /**< to the member at an address, or with "" to any */
};

/** What a member needs done. All are called from its own calls, and make none themselves. */
struct bzs_member_host {
    /** Sends at once what it can. Messages may be lost, late, doubled or out of order, but not changed. */
    void (*send)(void *user, const char *address, const void *bytes, size_t size);
    /** The standing has changed: its progress only, or also reign, duty, leader, members or freshness. */
    void (*notify)(void *user, bool is_progress_only);
    /** Has bzs_member_work() called once, beside the turns; never before the last such call has ended. */
    void (*begin_work)(void *user);
    /** Whether it should not propose yet; then the host gives it another turn soon. May be NULL. */
    bool (*lingers)(void *user);
    /** The order is over; `failure` is a constant text, or NULL. */
    void (*complete_request)(void *user, const char *failure);
    /** A line for the operator. */
    void (*say)(void *user, bool is_warning, const char *text);
};

/** How a member begins. What it points to is borrowed. */
struct bzs_member_setup {
    const blitzdb_env *env; /**< complete */
    const char *dir;
    blitzdb *db; /**< just opened with ::BLITZDB_OPEN_AGREED */
    struct bzs_raft_status *raft_status;
    const struct bzs_member_host *host;
    void *user;
    const char *address;
    /** Whom an empty member greets. If it is among them, they found a group once all are there and empty, and
     * later it takes the place of who had its address. Otherwise it asks them to be added. */
    const char *contacts[BZS_MEMBERS_MAX];
    unsigned contact_count;
    unsigned election_ms;
    unsigned lag_max_ms;  /**< of a follower that is read */
    bool skips_lease;     /**< a leader needs no lease */
    bool recovers;        /**< makes a new group of itself alone, with all that its journal has */
    uint32_t chunk_bytes; /**< of entries and of images on their way; 0: 1 MiB, which is the most */
    uint64_t log_bytes;   /**< an image is written when the journal has outgrown this and the last one */
};

#endif
