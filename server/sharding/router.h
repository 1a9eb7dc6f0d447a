/**
 * @file
 * @brief Whether the keys of a command are this group's. For any thread.
 *
 * While slots move, the gate notes which of their keys are about to be written. The move reads them when all
 * that was admitted has run: so a worker runs a command at once, or takes a ticket for the thread that will.
 */
#ifndef BLITZDB_SERVER_ROUTER_H
#define BLITZDB_SERVER_ROUTER_H

#include "catalog/declaration.h"
#include "raft/consensus/raft_status.h"
#include "sharding/slot.h"

struct bzs_cluster;

/** What becomes of a command. */
enum bzs_router_verdict {
    BZS_ROUTER_ADMITTED, /**< it is this group's */
    BZS_ROUTER_WAIT,     /**< put it off until the next stir */
    BZS_ROUTER_REFUSED,  /**< answer the error: MOVED, CROSSSLOT and the like */
};

/** A command at the gate, or one after the other of a transaction. */
struct bzs_router_call {
    const struct bzs_command *command;
    const struct bzs_slice *argv;
    size_t argc;
    unsigned keyspace;
    int slot;    /**< ::BZS_NO_SLOT at first; with several groups it becomes that of the keys so far */
    char *error; /**< room for ::BZS_ROUTER_ERROR_SIZE bytes */
};

enum { BZS_ROUTER_ERROR_SIZE = BZS_MEMBER_ADDRESS_SIZE + 16 };

/** Judges a command of a client, for a member that is on duty. In no section. */
enum bzs_router_verdict bzs_router_admit(struct bzs_cluster *cluster, struct bzs_router_call *call);

/** Judges what runs as a part of an admitted command: a call of its script, a blocked command that it serves.
 * False: see the error. Only with several groups; also in a section. */
bool bzs_router_admit_nested(struct bzs_cluster *cluster, struct bzs_router_call *call);

/** How often the group has lost slots, by the data as they are now. No move waits for the reads of a
 * follower, which count only if this is the same before and after them. In no section. */
uint64_t bzs_router_loss_count(struct bzs_cluster *cluster);

/** For an admitted command that another thread will run. 0 if none is needed, as with a NULL cluster. */
uint64_t bzs_router_take_ticket(struct bzs_cluster *cluster, const struct bzs_command *command);
/** It has run, and has served who was blocked. 0 does nothing. */
void bzs_router_return_ticket(struct bzs_cluster *cluster, uint64_t ticket);

/* These take a NULL cluster, and may be called under locks of the library. */

/** Whether there are several groups. */
bool bzs_router_is_sharded(const struct bzs_cluster *cluster);
/** Whether a key is another group's: it is here only because it is arriving, or has just left. */
bool bzs_router_is_foreign_key(const struct bzs_cluster *cluster, struct bzs_slice key);
/** A key was evicted. */
void bzs_router_key_evicted(struct bzs_cluster *cluster, struct bzs_slice key);

#endif
