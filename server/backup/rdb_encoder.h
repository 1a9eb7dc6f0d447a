/**
 * @file
 * @brief Sends a backup as an RDB file, in the format in which Redis replies to SYNC.
 *
 *     `$EOF:` 40 random characters CRLF | the file | the same 40 characters
 *     `$` the size of the file CRLF | the file
 *
 * The second form needs a temporary file, because the size is known only at the end. If the RDB format cannot
 * hold some data, the omission is noted in the file and in the server's log.
 */
#ifndef BLITZDB_SERVER_RDB_ENCODER_H
#define BLITZDB_SERVER_RDB_ENCODER_H

#include "session/call.h"

/** What the client has asked for with REPLCONF. */
struct bzs_rdb_request {
    bool accepts_end_mark;
    bool is_functions_only;
    /** If this is false, the client may wait for a replication stream, so an error follows the file. */
    bool is_rdb_only;
};

/** Starts a backup for the client of a call, or replies with an error. */
void bzs_rdb_encoder_start(struct bzs_call *call, struct bzs_rdb_request request);

#endif
