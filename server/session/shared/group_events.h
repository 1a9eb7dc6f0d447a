/**
 * @file
 * @brief Passes a change of `notify-keyspace-events` on to the other members of a Raft group.
 *
 * Applications turn notifications on with CONFIG SET, on whichever member they have connected to. With
 * `group-forward`, their commands run on the leader, so every member that may lead needs the setting. The
 * change travels as a bus message, which a member misses if it is down. `cluster status` reports that.
 */
#ifndef BLITZDB_SERVER_GROUP_EVENTS_H
#define BLITZDB_SERVER_GROUP_EVENTS_H

#include "session/shared/shared.h"

/** The name of the setting. */
#define BZS_EVENTS_SETTING "notify-keyspace-events"

/** Prepares the job that applies received changes. */
void bzs_group_events_init(struct bzs_server *server);

/** Sends this member's setting to the other members, if `group-forward` is on. */
void bzs_group_events_send(struct bzs_server *server);

/**
 * Parses a value of the setting. Returns false if the value is invalid, or longer than any that a member
 * sends.
 */
bool bzs_group_events_parse(struct bzs_slice value, int64_t *events_out);

/** Changes this member's setting at once, without telling the other members. */
void bzs_group_events_apply(struct bzs_server *server, int64_t events);

/** Handles ::BZS_BUS_EVENTS, whose content is the letters of the setting. It does not block. */
void bzs_group_events_receive(struct bzs_server *server, struct bzs_slice message);

#endif
