/**
 * @file
 * @brief Socket activation: the listening sockets that the process has inherited from a service manager.
 *
 * The protocol is that of sd_listen_fds(3): the sockets are the descriptors from 3 on. The service manager
 * keeps them open during a restart, so new connections wait in the backlog instead of being refused.
 *
 * The settings still decide where the server listens. The listener adopts an inherited socket only in place
 * of one that it would bind to the same address. It never adopts one for `group-port`, so the other members
 * notice at once that this member is down.
 */
#ifndef BLITZDB_SERVER_ACTIVATION_H
#define BLITZDB_SERVER_ACTIVATION_H

#include <stdbool.h>
#include <sys/socket.h>

#include "settings/config.h"
#include "telemetry/messages.h"

enum { BZS_ACTIVATION_FIRST_FD = 3 };

/** Returns LISTEN_FDS if LISTEN_PID names this process, and otherwise 0. It must be called before a fork. */
int bzs_activation_count(void);

/** Returns true if a socket is bound to this address. Two paths are equal if they lead to the same file. */
bool bzs_activation_is_bound_to(int fd, const struct sockaddr *address);

/**
 * Makes an inherited socket non-blocking and close-on-exec. It logs the reason and returns false if the
 * descriptor is not a listening stream socket, if `is_wanted` is false because no setting names its address,
 * or if it admits more clients than the settings allow.
 */
bool bzs_activation_prepare(int fd, bool is_wanted, const struct bzs_config *config,
                            const struct bzs_messages *messages);

#endif
