/**
 * @file
 * @brief Slot migration: how a range of slots migrates from one shard to another while clients keep working.
 *
 * The leader of the source drives the migration (migration_source.c), and the leader of the target handles
 * its requests (migration_target.c). It is a two-phase commit with the source as coordinator. The source
 * serves all keys until the commit point, so clients never get the ASK redirections of Redis Cluster.
 *
 *     source                                                target
 *     1. commits MIGRATING, new attempt    -- BEGIN --->    commits IMPORTING
 *     2. copies all keys, tracks writes    -- STORE --->    stores the keys
 *     3. copies the dirty keys, in rounds  -- STORE --->    stores the keys
 *     4. pauses clients, copies the rest   -- PREPARE ->    commits PREPARED
 *     5. commits the new owner             -- FINISH -->    merges the slot map, serves the slots
 *     6. deletes the orphaned keys
 *
 * 1. After CLUSTER MOVE, the source commits the migration and an attempt number in its slot map. BEGIN
 *    carries its function libraries. The target replies BUSY until it has deleted any old orphaned keys.
 * 2. The source scans its keys, and sends those of the migrating slots in the format of DUMP. Meanwhile the
 *    router (router.h) marks each key that a client is about to write as dirty.
 * 3. The source sends the dirty keys again, until few remain or it reaches a limit of rounds.
 * 4. The source pauses the commands on the slots, waits for the running ones, and sends the last dirty keys.
 *    A prepared target keeps the keys until it learns the outcome, and makes commands on the slots wait.
 * 5. The source commits a slot map in which the target owns the slots. This is the commit point. The paused
 *    commands are then redirected with MOVED.
 * 6. The source deletes the keys of the slots in the background (bzs_leader_delete_orphans()).
 *
 * A large key is sent in pieces (large_keys.h), if the target's response to BEGIN says that it accepts them.
 * Each piece is an ordinary small write on the target, which keeps only a few batches uncommitted. In steps 3
 * and 4 only the changes of such a key are sent. If they take more than one piece in step 4, the source lifts
 * the pause for all slots except the slot of that key, and returns to step 3.
 *
 * The source pipelines its requests (request_window.h), if the target's response to BEGIN allows that.
 *
 * Before the commit point the source has all the data, so a failure only ends the attempt. A write that names
 * no keys, such as FLUSHALL, on either side also ends the attempt. The source then starts again at step 1,
 * and gives up after a few attempts or a permanent error. A new leader of the source that finds MIGRATING in
 * the slot map also starts a new attempt.
 *
 * Messages may be lost or repeated. Each request carries its attempt and a step number, and the target
 * executes the steps once and in order. The target learns the outcome from any later slot map of the source,
 * so FINISH may be lost too. If the attempt has failed, the target deletes the imported keys as orphans.
 *
 * Only the cluster thread calls these functions. Their assertions check only what this server's own code
 * guarantees, so no message from a peer and no stored slot map can trigger one.
 */
#ifndef BLITZDB_SERVER_MIGRATION_H
#define BLITZDB_SERVER_MIGRATION_H

#include "sharding/leader.h"

/** A batch of keys is full when it has this size. */
enum { BZS_BATCH_BYTES = 256 << 10 };

/**
 * On the source: completes or abandons the migration that the slot map records. Returns false if the map
 * still records it, for example after a change of leader.
 */
bool bzs_migration_run(struct bzs_leader *leader);

/** On the target: executes a request and returns the response. The sender's map must have been merged. */
enum bzs_cluster_message_kind bzs_migration_handle_request(struct bzs_leader *leader, unsigned sender,
                                                           const struct bzs_cluster_message *request);

/** On the target: returns true if the map that was just merged shows that the attempt is over. */
bool bzs_migration_import_is_over(const struct bzs_leader *leader, unsigned sender);

/** On the target: removes the migration from the slot map, which the caller then commits. */
void bzs_migration_end_import(struct bzs_leader *leader);

#endif
