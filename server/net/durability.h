/**
 * @file
 * @brief Decides when replies may be sent, depending on the log.
 *
 * The log records of an iteration are written to the operating system before any of its replies is sent. With
 * `appendfsync always` or CLIENT DURABILITY always, the reply to a write is held until the log is synced. On
 * a Raft leader, the reply to every command that uses data is held until the changes that it may have seen
 * are committed (session/read_position.h). Commands that wait for the log, such as WAITAOF, are polled here
 * too.
 *
 * Only the loop's own thread calls these functions.
 */
#ifndef BLITZDB_SERVER_DURABILITY_H
#define BLITZDB_SERVER_DURABILITY_H

#include "net/loop.h"

/**
 * Records what the replies to the commands that have just run must wait for. `log_begin` is the log position
 * before those commands.
 */
void bzs_durability_note_writes(struct bzs_loop *loop, struct bzs_connection *connection, uint64_t log_begin);

/** Adds a session to the waiting sessions of the loop if its last command has begun to wait. */
void bzs_durability_note_wait(struct bzs_loop *loop, struct bzs_session *session);

/**
 * Writes the log of this iteration to the operating system. On failure, the writers' replies are discarded.
 */
void bzs_durability_write_log(struct bzs_loop *loop);

/**
 * Releases or discards held replies, ends the waits that are over, and requests a sync if one is needed.
 * `is_drained` is true if this iteration found no events.
 */
void bzs_durability_update(struct bzs_loop *loop, bool is_drained);

#endif
