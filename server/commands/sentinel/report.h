/**
 * @file
 * @brief Describes the Raft group in the format of Redis Sentinel. session/shared/sentinel.h has the model.
 */
#ifndef BLITZDB_SERVER_SENTINEL_REPORT_H
#define BLITZDB_SERVER_SENTINEL_REPORT_H

#include "session/call.h"
#include "session/shared/sentinel.h"

/** What one reply is written from. */
struct bzs_sentinel_report {
    struct bzs_call *call;
    struct bzs_sentinel_master master;
    struct bzs_group_view view;
    unsigned voters, usable_voters, quorum; /**< A voter is usable unless it has failed. */
};

/** Takes the current state of the group. The server must be a member of one. */
void bzs_sentinel_report_init(struct bzs_sentinel_report *report, struct bzs_call *call);

/** Replies with the leader's host and port, or with null if there is no leader. */
void bzs_sentinel_report_address(const struct bzs_sentinel_report *report);
/** Replies with the fields of the master. Without a leader, the last known one is flagged as down. */
void bzs_sentinel_report_master(const struct bzs_sentinel_report *report);
/** Replies with the fields of each member except the leader. */
void bzs_sentinel_report_replicas(const struct bzs_sentinel_report *report);
/** Replies with the fields of each other member that has the kind of port that the client is using. */
void bzs_sentinel_report_sentinels(const struct bzs_sentinel_report *report);
/** Replies with this member's id, which is the same as in CLUSTER MYID. */
void bzs_sentinel_report_id(const struct bzs_sentinel_report *report);

/** Answers ROLE on the Sentinel port. */
void bzs_sentinel_report_role(struct bzs_call *call);
/** Answers INFO on the Sentinel port, which tells nothing about the data or the machine. */
void bzs_sentinel_report_info(struct bzs_call *call);

#endif
