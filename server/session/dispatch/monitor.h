/**
 * @file
 * @brief MONITOR: shows every command that runs to the clients that asked for it.
 *
 * One line for each command, after it has run: time, keyspace, address and the arguments, quoted. Commands of
 * administration are not shown, and passwords never are. Any thread.
 */
#ifndef BLITZDB_SERVER_MONITOR_H
#define BLITZDB_SERVER_MONITOR_H

#include <stdbool.h>

#include "session/call.h"

/** Shows a command that has run to everybody who wants to see it. */
void bzs_monitor_show(const struct bzs_call *call);

/** Shows a command regardless of its flags. A script uses it to appear before the commands that it calls. */
void bzs_monitor_show_always(const struct bzs_call *call);

#endif
