/**
 * @file
 * @brief The log without files: its groups are given out as frames, and are durable when the caller says so.
 *
 *     collecting --cut--> group --> proposal --> the caller's buffer
 *
 * It counts as written for good, so no writer waits or relieves it; and as failed while it follows, so no
 * write takes place. Positions are used again after a clear: the top bits of `position` count how often it
 * has resigned, and so tell a late writer that an agreement is not about its record.
 */
#ifndef BZD_CONSENSUS_LOG_H
#define BZD_CONSENSUS_LOG_H

#include "log/frame.h"
#include "log/log.h"

/** The frame that is being given out; used by one thread at a time. */
struct bzd_proposal {
    struct bzd_buffer wal_group; /**< empty: there is none */
    size_t given;                /**< bytes of the frame */
    uint64_t end;
    uint8_t header[BZD_FRAME_HEADER_SIZE];
};

/** Takes records. All before them counts as agreed on. Every shard is locked. */
void bzd_consensus_log_lead(struct bzd_log *log);
/** Refuses records, drops its groups and ends all waits. Every shard is locked. */
void bzd_consensus_log_step_down(struct bzd_log *log);
/** Moves one that has resigned to a position that is agreed on. */
void bzd_consensus_log_move(struct bzd_log *log, uint64_t position);
/** Ends the group being collected; the next one is fresh. Every shard is locked. BUSY: the group that was
 * ended before still waits. */
blitzdb_status bzd_consensus_log_refresh(struct bzd_log *log);

/** Takes the next group, if there is one, in place of a proposal that is given out. NO_MEMORY. */
blitzdb_status bzd_consensus_log_take(struct bzd_log *log, struct bzd_proposal *proposal);
/** Copies the next bytes of a frame, and returns their number; behind the last ones it is empty. */
size_t bzd_proposal_read(struct bzd_proposal *proposal, uint8_t *to, size_t size);

/** INVALID: the position is behind all that was taken. */
blitzdb_status bzd_consensus_log_commit(struct bzd_log *log, uint64_t position);
/** Waits for the commit of a position as an append has told it. LOG_FAILED: it has resigned. */
blitzdb_status bzd_consensus_log_await(struct bzd_log *log, uint64_t position);

#endif
