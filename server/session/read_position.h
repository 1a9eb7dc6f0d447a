/**
 * @file
 * @brief On a Raft leader, finds the log position that must be committed before replies may be sent.
 *
 * A read that uses only the keys it declares depends only on the last changes of those keys. Every other
 * command depends on the whole log. The worker counts every command that it admits as depending on the whole
 * log. A read of declared keys is subtracted from that count after it has run, so an unknown command safely
 * waits for the whole log.
 */
#ifndef BLITZDB_SERVER_READ_POSITION_H
#define BLITZDB_SERVER_READ_POSITION_H

#include "session/call.h"

/** Reports a command that was admitted and has run. */
void bzs_read_position_note_call(const struct bzs_call *call);
/** Reports keys that were read together with an earlier command, without being admitted themselves. */
void bzs_read_position_note_keys(struct bzs_worker *worker, size_t count, const void *const keys[],
                                 const size_t sizes[]);
/** Returns the position on which the commands since the last call depend, given the end of the log. */
uint64_t bzs_read_position_take(struct bzs_worker *worker, uint64_t log_end);

#endif
