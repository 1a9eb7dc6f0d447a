/**
 * @file
 * @brief Runs the server's member of a Raft group (raft/consensus/member.h) on its own thread, with its
 * network links.
 *
 * Between start and stop, any thread may call these functions. The times in the Raft status are those of
 * ::BZS_LEASE_CLOCK.
 */
#ifndef BLITZDB_SERVER_GROUP_H
#define BLITZDB_SERVER_GROUP_H

#include "base/slice.h"
#include "raft/consensus/member.h"

struct bzs_config;
struct bzs_job_pool;
struct bzs_messages;
struct bzs_reply;
struct bzs_peer_connection;
struct bzs_tls;

/** The kinds of bus message. Servers exchange these outside Raft, so a message may be lost. */
enum bzs_bus_kind {
    BZS_BUS_PUBLISH = 1,
    BZS_BUS_SLOTS,
    BZS_BUS_ANNOUNCEMENT,
    BZS_BUS_FAILOVER = 7,
    BZS_BUS_EVENTS
};

/**
 * What the group's thread needs; all of it is borrowed. The callbacks run on that thread and must not block.
 * Only `receive_bus` may also run in a job, but never twice at the same time.
 */
struct bzs_group_context {
    struct bzs_config *config;
    struct bzs_messages *messages;
    struct bzs_job_pool *jobs;
    struct bzs_tls *tls;
    struct bzs_raft_status *raft_status;
    void (*notify)(void *user, bool is_progress_only); /**< See ::bzs_member_host. */
    void (*receive_bus)(void *user, const char *from, enum bzs_bus_kind kind, struct bzs_slice message);
    /** Writes the ::BZS_BUS_ANNOUNCEMENT with which each outgoing link begins. */
    void (*greet)(void *user, struct bzs_reply *message);
    /** Takes over the connection of a follower that forwards clients. It may be NULL. */
    void (*adopt_link)(void *user, struct bzs_peer_connection *connection);
    void (*lose_link)(void *user, const char *from); /**< An incoming link has ended. It may be NULL. */
    void (*fail_server)(void *user);                 /**< The member has failed, so the server must stop. */
    void *user;
};

struct bzs_group_thread;

/** Opens the member's files and port, and starts its threads. Returns NULL and fills `error` on failure. */
struct bzs_group_thread *bzs_group_start(const struct bzs_group_context *context, blitzdb *db,
                                         blitzdb_error *error);
/** Stops the threads and frees everything. NULL is allowed. */
void bzs_group_stop(struct bzs_group_thread *group);

/**
 * Performs `group-recover` on the directory of a stopped member. Returns false and fills `error` on failure.
 */
bool bzs_group_recover(struct bzs_config *config, struct bzs_messages *messages, blitzdb_error *error);

/** Returns this member's address. */
const char *bzs_group_address(const struct bzs_group_thread *group);

/**
 * Asks the member to propose everything written so far. `clients` is the number of additional clients that
 * wait for the commit. This makes a system call only if the member's thread is asleep.
 */
void bzs_group_propose(struct bzs_group_thread *group, unsigned clients);

/**
 * Makes the leader ask its followers to report as soon as they have applied a position, because a client is
 * waiting for that (raft/consensus/applied.h).
 */
void bzs_group_await_applied(struct bzs_group_thread *group, uint64_t position);

/**
 * Reports the earliest time that point-in-time recovery can restore, or 0, and the size of the old files that
 * are kept for it.
 */
void bzs_group_history(const struct bzs_group_thread *group, int64_t *since_ms_out, uint64_t *bytes_out);

/** Asks the member to write a Raft snapshot soon. */
void bzs_group_save(struct bzs_group_thread *group);

/**
 * Runs an admin request and waits for it. Returns NULL on success, or the reason for the failure. `address`
 * is in the form that an operator types.
 */
const char *bzs_group_admin_request(struct bzs_group_thread *group, enum bzs_admin_op op,
                                    const char *address);

/**
 * Sends a bus message of up to 1 GiB to a member of this or another group. Bus messages keep their order.
 * They are lost if the link breaks or its queue is full.
 */
void bzs_group_send_bus(struct bzs_group_thread *group, const char *address, enum bzs_bus_kind kind,
                        struct bzs_slice message);

#endif
