/**
 * @file
 * @brief Reads a server's view of its Raft group, and finds the leader starting from any member.
 */
#ifndef BLITZDB_TOOLS_GROUP_H
#define BLITZDB_TOOLS_GROUP_H

#include "bzt_addresses.h"
#include "bzt_client.h"

enum { BZT_MEMBERS_MAX = 9, BZT_GROUP_WORD_SIZE = 48, BZT_GROUP_PAUSE_MS = 50 };

/** A member, as INFO describes it. */
struct bzt_member {
    char address[BZT_ENDPOINT_NAME_SIZE]; /**< its `group-address`, without the "@port" suffix */
    char role[BZT_GROUP_WORD_SIZE];       /**< leader, follower, replica or joining */
    uint64_t position, lag_bytes, silent_ms;
    struct bzt_addresses addresses;
};

/** A group, as one member sees it. */
struct bzt_group {
    char state[BZT_GROUP_WORD_SIZE]; /**< the state of that member; empty on a standalone server */
    char id[BZT_GROUP_WORD_SIZE];
    char leader[BZT_ENDPOINT_NAME_SIZE]; /**< empty if that member knows no leader */
    uint64_t term, lag_max_ms;
    uint64_t slow_sync_ms; /**< how long a sync of that member takes if its disk is slow, and otherwise 0 */
    uint64_t missing_founders; /**< how many founding members have yet to join a converted single server */
    bool is_replica;   /**< That member is a read replica. A leader of version 0.1.1 does not report this. */
    bool is_disk_full; /**< That member is paused, because its Raft log has no room. */
    bool has_snapshot_failed; /**< That member could not store its last Raft snapshot. */
    unsigned count;
    struct bzt_member members[BZT_MEMBERS_MAX];
};

/**
 * A client of a Raft group, which is connected to at most one member at a time. Its owner closes `client`.
 */
struct bzt_group_client {
    struct bzt_endpoint *endpoint; /**< points at the current member */
    struct bzt_client *client;     /**< NULL while there is no connection */
    struct bzt_group group;        /**< the most recent view of the group */
    struct bzt_error error;        /**< why a call returned false or NULL */
    struct bzt_addresses target;   /**< the current member; empty until a member has been selected */
    bool goes_direct;              /**< the members' own hosts are tried before their announced endpoints */
};

/**
 * Closes the connection. The next call, which must be bzt_group_client_refresh(), connects to this member.
 */
bool bzt_group_client_select(struct bzt_group_client *self, const struct bzt_addresses *addresses);
/** Works like bzt_group_client_select(), for the member of `group` that has this address. */
bool bzt_group_client_select_member(struct bzt_group_client *self, const char *address);

/**
 * Runs a command of up to five words, terminated by NULL, and returns its text reply. An error reply is a
 * failure.
 */
struct bzt_reply *bzt_group_client_call(struct bzt_group_client *self, const char *const words[]);

/**
 * Refreshes `group`. If the group has other members, a short timeout applies, in case this member hangs. If
 * the member does not reply at one of its two addresses, or another server replies there, the other address
 * is tried.
 */
bool bzt_group_client_refresh(struct bzt_group_client *self);

/**
 * Connects to the leader, and waits up to the connect timeout for one to appear. A connection to a standalone
 * server is kept as it is.
 */
bool bzt_group_client_find_leader(struct bzt_group_client *self);

#endif
