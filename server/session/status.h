/**
 * @file
 * @brief Translates the statuses of the library into Redis's error replies.
 */
#ifndef BLITZDB_SERVER_STATUS_H
#define BLITZDB_SERVER_STATUS_H

#include "session/call.h"

/** Writes the reply for a failed status: "ERR ..." or the Redis text where Redis has one (OOM, MISCONF). */
void bzs_reply_status(struct bzs_call *call, blitzdb_status status);

#endif
