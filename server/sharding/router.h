/**
 * @file
 * @brief Decides whether a command runs on this shard, waits, or is redirected with MOVED. Any thread may
 * call it.
 *
 * During a migration the router records which keys of the migrating slots are about to be written. The
 * migration reads those keys only after every admitted command has finished. A worker must therefore either
 * run an admitted command at once, or take a *ticket* for the thread that will run it. The migration waits
 * until all earlier tickets have been returned.
 */
#ifndef BLITZDB_SERVER_ROUTER_H
#define BLITZDB_SERVER_ROUTER_H

#include "catalog/declaration.h"
#include "raft/consensus/raft_status.h"
#include "sharding/slot.h"

struct bzs_cluster;

/** The result of routing a command. */
enum bzs_router_verdict {
    BZS_ROUTER_ADMITTED, /**< The command runs on this shard. */
    BZS_ROUTER_WAIT,     /**< The command is postponed until `on_routing_changed` is called. */
    BZS_ROUTER_REFUSED,  /**< The client gets an error such as MOVED or CROSSSLOT. */
};

/** A command to be routed. The commands of a transaction use the same structure one after another. */
struct bzs_router_call {
    const struct bzs_command *command;
    const struct bzs_slice *argv;
    size_t argc;
    unsigned keyspace;
    /** The caller sets this to ::BZS_NO_SLOT. In a sharded cluster it becomes the slot of the keys. */
    int slot;
    char *error;     /**< A buffer of ::BZS_ROUTER_ERROR_SIZE bytes. */
    bool speaks_tls; /**< The client uses TLS, so a redirection names the TLS port. */
};

enum { BZS_ROUTER_ERROR_SIZE = BZS_MEMBER_ADDRESS_SIZE + 16 };

/** Routes a client's command, on a member that may serve clients. The caller must not be in a section. */
enum bzs_router_verdict bzs_router_admit(struct bzs_cluster *cluster, struct bzs_router_call *call);

/**
 * Routes a command that runs as part of an admitted one: a call from its script, or a blocked command that
 * the admitted one has woken. On refusal it returns false and fills `error`. Call it only in a sharded
 * cluster. The caller may be in a section.
 */
bool bzs_router_admit_nested(struct bzs_cluster *cluster, struct bzs_router_call *call);

/**
 * Returns a count that increases whenever this shard loses slots, according to the current data. A migration
 * does not wait for reads on followers, so such a read is valid only if this count is the same before and
 * after it. The caller must not be in a section.
 */
uint64_t bzs_router_loss_count(struct bzs_cluster *cluster);

/**
 * Returns a ticket for an admitted command that another thread will run. Returns 0 if no ticket is needed,
 * for example if `cluster` is NULL.
 */
uint64_t bzs_router_take_ticket(struct bzs_cluster *cluster, const struct bzs_command *command);
/** Gives a ticket back after its command has run and has served the blocked clients. It accepts 0. */
void bzs_router_return_ticket(struct bzs_cluster *cluster, uint64_t ticket);

/* These functions accept a NULL cluster, and may be called under locks of the library. */

/** Returns true if the cluster has more than one shard. */
bool bzs_router_is_sharded(const struct bzs_cluster *cluster);
/** Returns true if another shard owns the key's slot. Such a key is being imported, or is orphaned. */
bool bzs_router_is_foreign_key(const struct bzs_cluster *cluster, struct bzs_slice key);
/** Reports a flush, a swap of keyspaces or a change of the functions. A running migration then starts again.
 */
void bzs_router_note_keyless_write(struct bzs_cluster *cluster);
/** Reports an eviction, which a running migration has to take into account. */
void bzs_router_key_evicted(struct bzs_cluster *cluster, struct bzs_slice key);

#endif
