/**
 * @file
 * @brief What a server says about its group, and the way from any member to the leader.
 */
#ifndef BLITZDB_TOOLS_GROUP_H
#define BLITZDB_TOOLS_GROUP_H

#include "bzt_client.h"

enum { BZT_MEMBERS_MAX = 9, BZT_GROUP_WORD_SIZE = 48, BZT_GROUP_PAUSE_MS = 50 };

/** A member, as INFO describes it. */
struct bzt_member {
    char address[BZT_ENDPOINT_NAME_SIZE]; /**< for clients */
    char role[BZT_GROUP_WORD_SIZE];       /**< leader, follower or joining */
    uint64_t position, lag_bytes, silent_ms;
};

/** A group, as one member sees it. */
struct bzt_group {
    char state[BZT_GROUP_WORD_SIZE]; /**< of that member; empty: the server is in no group */
    char id[BZT_GROUP_WORD_SIZE];
    char leader[BZT_ENDPOINT_NAME_SIZE]; /**< empty: it knows of none */
    uint64_t term, lag_max_ms;
    unsigned count;
    struct bzt_member members[BZT_MEMBERS_MAX];
};

/** A connection that moves from member to member. Its owner closes `client`. */
struct bzt_visit {
    struct bzt_endpoint *endpoint; /**< moves with it */
    struct bzt_client *client;     /**< NULL: not connected */
    struct bzt_group group;        /**< what was heard last */
    struct bzt_error error;        /**< why a call answered false or NULL */
};

/** Ends the connection; the next one goes to "host:port". */
bool bzt_visit_turn_to(struct bzt_visit *visit, const char *address);

/** Runs a command of up to five words, which end with NULL, and returns its text. An error reply fails. */
struct bzt_reply *bzt_visit_call(struct bzt_visit *visit, const char *const words[]);

/** Brings `group` up to date. A member that hangs is soon given up if there are others. */
bool bzt_visit_ask(struct bzt_visit *visit);

/** Goes to the leader, and waits for one as long as for a connection. Stays at a server without a group. */
bool bzt_visit_leader(struct bzt_visit *visit);

#endif
