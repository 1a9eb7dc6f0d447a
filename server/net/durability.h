/**
 * @file
 * @brief When answers may leave: the log of a turn is handed to the system before them, and those that
 * promise more are held until the syncer has come that far. Commands that wait for the log wait here, too.
 * On a member the group stands for the syncer, and every answer about data is held
 * (raft/consensus/raft_status.h).
 *
 * Only for the loop's own thread.
 */
#ifndef BLITZDB_SERVER_DURABILITY_H
#define BLITZDB_SERVER_DURABILITY_H

#include "net/loop.h"

/** Remembers what the commands just run have to wait for before they are answered; `log_begin` is where the
 * log ended before them. */
void bzs_durability_note_writes(struct bzs_loop *loop, struct bzs_connection *connection, uint64_t log_begin);

/** Takes note of a session whose last command has begun to wait. */
void bzs_durability_note_wait(struct bzs_loop *loop, struct bzs_session *session);

/** Hands the log of this turn to the system; what cannot be handed over is not acknowledged. */
void bzs_durability_write_log(struct bzs_loop *loop);

/** Deals with held replies and with waiting sessions at the end of a turn. */
void bzs_durability_update(struct bzs_loop *loop, bool is_drained);

#endif
