/**
 * @file
 * @brief Times the leader's commits and flushes. The leader warns of slow commits, and transfers leadership
 * if its disk is much slower than its followers' disks.
 *
 * A flush is *late* if it takes at least a fifth of the election timeout, and at least four times as long as
 * the average commit that the followers completed meanwhile. Disks that are all slow make the commits slow
 * too, so their flushes are not late. If the followers form no quorum without the leader, its flushes are not
 * late either, because a new leader would have to wait for the same disk.
 */
#ifndef BLITZDB_SERVER_SLOW_DISK_H
#define BLITZDB_SERVER_SLOW_DISK_H

#include "raft/consensus/member_state.h"

/** Notes that a flush begins. */
void bzs_slow_disk_begin_flush(struct bzs_member *member);
/**
 * Records whether the flush that has just been written was late. Call it before the log counts the flush's
 * entries as synced.
 */
void bzs_slow_disk_end_flush(struct bzs_member *member);
/** Times the commits and the running flush, and gives up the leadership if the flushes stay late. */
void bzs_slow_disk_advance(struct bzs_member *member);

#endif
