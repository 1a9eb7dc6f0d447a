/**
 * @file
 * @brief Describes the Raft group in the format of Redis Sentinel. session/shared/sentinel.h explains the
 * mapping.
 */
#ifndef BLITZDB_SERVER_SENTINEL_REPORT_H
#define BLITZDB_SERVER_SENTINEL_REPORT_H

#include "session/call.h"
#include "session/shared/sentinel.h"

/** A copy of the group's state, from which one reply is written. */
struct bzs_sentinel_report {
    struct bzs_call *call;
    struct bzs_sentinel_master master;
    struct bzs_group_view view;
    unsigned voters, usable_voters, quorum; /**< A voter is usable unless it has failed. */
};

/** Fills in a report with the current state of the Raft group. The server must be a member of a group. */
void bzs_sentinel_report_init(struct bzs_sentinel_report *report, struct bzs_call *call);

/** Replies with the leader's host and port, or with null if there is no leader. */
void bzs_sentinel_report_address(const struct bzs_sentinel_report *report);
/**
 * Replies with the fields of the master. If there is no leader, it reports the last known leader and flags it
 * as down.
 */
void bzs_sentinel_report_master(const struct bzs_sentinel_report *report);
/** Replies with the fields of each member except the leader. */
void bzs_sentinel_report_replicas(const struct bzs_sentinel_report *report);
/**
 * Replies with the fields of each other member that has the kind of port (Sentinel or ordinary) that the
 * client is connected to.
 */
void bzs_sentinel_report_sentinels(const struct bzs_sentinel_report *report);
/** Replies with this member's id, which is the same as in CLUSTER MYID. */
void bzs_sentinel_report_id(const struct bzs_sentinel_report *report);

/** Replies to ROLE on the Sentinel port. */
void bzs_sentinel_report_role(struct bzs_call *call);
/** Replies to INFO on the Sentinel port. The reply reveals nothing about the data or the machine. */
void bzs_sentinel_report_info(struct bzs_call *call);

#endif
