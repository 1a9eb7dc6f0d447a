/**
 * @file
 * @brief Translates the statuses of the library into Redis's error replies.
 */
#ifndef BLITZDB_SERVER_STATUS_H
#define BLITZDB_SERVER_STATUS_H

#include "session/call.h"

/** Writes the error reply for a status. It uses Redis's text where one exists, such as OOM or MISCONF. */
void bzs_reply_status(struct bzs_call *call, blitzdb_status status);

#endif
