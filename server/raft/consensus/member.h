/**
 * @file
 * @brief One member of a Raft group. It keeps a database identical to those of the other members, using
 * libraft.
 *
 * The member has no thread and no socket. It reaches files, clocks and random numbers only through an
 * environment, so the simulation runs exactly the code that a server runs. Its host (host.h) passes it the
 * messages that have arrived and then calls bzs_member_tick().
 *
 * Neither of those calls waits for the disk or for a shard lock, so heartbeats are always on time. The member
 * hands such work to the host (::bzs_work). The one exception is the sync with which a founder creates a
 * group.
 *
 * "The thesis" in this folder is Diego Ongaro, "Consensus: Bridging Theory and Practice" (Stanford, 2014).
 * Unlike Raft as described there, the leader runs a command before it is committed, and the log holds the
 * resulting changes instead of the command. The thesis compares the two approaches in section 11.6.
 *
 *     raft_send.c, raft_receive.c   sending votes, results and TimeoutNow; receiving all messages
 *     replicate.c                   sending AppendEntries and snapshot chunks to the followers
 *     ping.c                        keeping contact with the followers on a saturated network
 *     raft_step.c                   the calls of libraft; the commit index
 *     propose.c                     turning the leader's changes into entries
 *     persist.c, slow_disk.c        syncing term, vote and entries; a leader whose disk is slow
 *     fsm.c, fsm_work.c             applying committed entries to the database
 *     status_update.c               the leader's lease and its quorum
 *     pending_snapshot.c            log compaction
 *     snapshot_fetch.c              InstallSnapshot
 *     membership.c                  bootstrap and configuration changes
 *     applied.c                     how far the followers have applied the log, for WAIT
 *     conversion.c                  founding a group on a single server's database
 *     read_replica.c                members that never vote
 *     admin_request.c               adding and removing members, leadership transfer
 */
#ifndef BLITZDB_SERVER_MEMBER_H
#define BLITZDB_SERVER_MEMBER_H

#include "raft/consensus/host.h"

struct bzs_member;

/**
 * Opens the member's files. The data is loaded later, during its ticks. Returns NULL and fills `error` on
 * failure.
 */
struct bzs_member *bzs_member_open(const struct bzs_member_setup *setup, blitzdb_error *error);
/**
 * Syncs the Raft log after the last tick, because a member serves committed entries before it has synced its
 * own copy. ::BZS_WORK_LOG must not be running. Returns false if the member has failed; a full disk is no
 * failure.
 */
bool bzs_member_sync(struct bzs_member *member);
/** Closes the member without writing anything. No call of bzs_member_work() may be running. */
void bzs_member_close(struct bzs_member *member);

/** Handles a message from another member. Malformed messages are ignored. */
void bzs_member_receive(struct bzs_member *member, const void *bytes, size_t size);

/**
 * Proposes new writes, runs the timers, and begins and collects work. Returns the milliseconds
 * until the next tick is due; a message or a write makes it due earlier. A negative result means that the
 * member has failed permanently and has logged the reason.
 */
int bzs_member_tick(struct bzs_member *member);

/**
 * Returns true if the member could propose an entry now. If it could not, new writes have to wait for a
 * message from a peer or for the end of some work anyway, so the host need not schedule a tick for them.
 */
bool bzs_member_may_propose(const struct bzs_member *member);

/**
 * Does the work that the host's `begin_work` has asked for. It may run at the same time as the other calls,
 * and as work of other kinds. blitzdb_snapshot_cancel() makes ::BZS_WORK_SNAPSHOT return early.
 */
void bzs_member_work(struct bzs_member *member, enum bzs_work kind);

/**
 * Starts an admin request. The previous one must be complete. The host's `complete_request` is called within
 * ten election timeouts. Only ::BZS_ADMIN_ADD needs the part of the address after '@'.
 */
void bzs_member_admin_request(struct bzs_member *member, enum bzs_admin_op op, const char *address);

/**
 * Makes bzs_member_work() abandon a conversion (conversion.h). Only bzs_member_close() may be called
 * afterwards.
 */
void bzs_member_cancel_conversion(struct bzs_member *member);

/** Asks the member to write a Raft snapshot soon. */
void bzs_member_save(struct bzs_member *member);

#endif
