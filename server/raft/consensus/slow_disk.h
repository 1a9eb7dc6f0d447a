/**
 * @file
 * @brief Notices that the leader's disk is much slower than its followers' disks, and then hands over.
 *
 * A flush is *late* if it takes a fifth of the election timeout, and four times as long as the commits that
 * the followers made without it. Disks that are all slow make the commits slow too, so their flushes are not
 * late. Neither are those of a leader that the quorum needs, because another leader would need it as well.
 */
#ifndef BLITZDB_SERVER_SLOW_DISK_H
#define BLITZDB_SERVER_SLOW_DISK_H

#include "raft/consensus/member_state.h"

/** Notes that a flush begins. */
void bzs_slow_disk_begin_flush(struct bzs_member *member);
/** Judges a flush that has been written. It is called before the log counts its entries as synced. */
void bzs_slow_disk_end_flush(struct bzs_member *member);
/** Times the commits and the running flush, and gives up the leadership if the flushes stay late. */
void bzs_slow_disk_advance(struct bzs_member *member);

#endif
