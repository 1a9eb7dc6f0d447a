/**
 * @file
 * @brief Reads a server's view of its Raft group, and finds the leader starting from any member.
 */
#ifndef BLITZDB_TOOLS_GROUP_H
#define BLITZDB_TOOLS_GROUP_H

#include "bzt_client.h"

enum { BZT_MEMBERS_MAX = 9, BZT_GROUP_WORD_SIZE = 48, BZT_GROUP_PAUSE_MS = 50 };

/** A member, as INFO describes it. */
struct bzt_member {
    char address[BZT_ENDPOINT_NAME_SIZE]; /**< the address for clients */
    char role[BZT_GROUP_WORD_SIZE];       /**< leader, follower or joining */
    uint64_t position, lag_bytes, silent_ms;
};

/** A group, as one member sees it. */
struct bzt_group {
    char state[BZT_GROUP_WORD_SIZE]; /**< the state of that member; empty on a standalone server */
    char id[BZT_GROUP_WORD_SIZE];
    char leader[BZT_ENDPOINT_NAME_SIZE]; /**< empty if it knows no leader */
    uint64_t term, lag_max_ms;
    unsigned count;
    struct bzt_member members[BZT_MEMBERS_MAX];
};

/** A connection that moves from member to member. Its owner closes `client`. */
struct bzt_visit {
    struct bzt_endpoint *endpoint; /**< points at the current member */
    struct bzt_client *client;     /**< NULL: not connected */
    struct bzt_group group;        /**< the most recent view of the group */
    struct bzt_error error;        /**< why a call returned false or NULL */
};

/** Closes the connection. The next call connects to "host:port". */
bool bzt_visit_turn_to(struct bzt_visit *visit, const char *address);

/**
 * Runs a command of up to five words, terminated by NULL, and returns its text reply. An error reply is a
 * failure.
 */
struct bzt_reply *bzt_visit_call(struct bzt_visit *visit, const char *const words[]);

/** Refreshes `group`. If the group has other members, a short timeout applies, in case this member hangs. */
bool bzt_visit_ask(struct bzt_visit *visit);

/**
 * Connects to the leader, and waits up to the connect timeout for one to appear. It stays on a standalone
 * server.
 */
bool bzt_visit_leader(struct bzt_visit *visit);

#endif
