/**
 * @file
 * @brief The small file from which an interrupted restore or import goes on.
 *
 * A text, replaced as a whole and synced each time:
 *
 *     blitzdb transfer 3
 *     from redis://127.0.0.1:6379
 *     to server 127.0.0.1:7777
 *     to-run 4567...
 *     mode empty
 *     position run 0123... keyspace 3 cursor 4711
 *     entries 250000
 *     left-out 2
 *     put 249000
 *     ended yes
 *     crc32c 0a939570
 *
 * It is written only after everything before the position is settled in the target, so at worst entries are
 * put a second time. It is removed when the work is done. "ended no" is what a killed run leaves behind: it
 * may have put more than it says. "to-run" is the run of the server that is the target: one that was started
 * again may have lost what was put.
 *
 * A run keeps the file locked, so that a second run cannot mistake it for the file of an interrupted run.
 */
#ifndef BLITZDB_TRANSFER_RESUME_STATE_H
#define BLITZDB_TRANSFER_RESUME_STATE_H

#include "entry_source.h"
#include "put_mode.h"
#include "server_keyspaces.h"

enum { BZX_RESUME_NAME_SIZE = 512 };

/** What the file says. */
struct bzx_resume_state {
    const char *path; /**< borrowed; NULL: there is no file, and nothing is remembered */
    char from[BZX_RESUME_NAME_SIZE];
    char to[BZX_RESUME_NAME_SIZE];
    char to_run[BZX_RUN_ID_SIZE];     /**< "-" if the target is no server, or does not tell */
    enum bzx_put_mode mode;           /**< the user's choice; that of the earlier run must be the same */
    char position[BZX_POSITION_SIZE]; /**< "" if nothing was begun */
    uint64_t entries;                 /**< done before the position */
    uint64_t left_out;                /**< of these, what could not be moved */
    uint64_t put;   /**< of these, what is in the target; keys that the last run repeated count twice */
    bool has_ended; /**< nothing was put after this was written */
    bool is_locked; /**< This run has loaded or saved the file, and `lock_fd` holds its lock. */
    int lock_fd;
};

/**
 * Reads the file, if there is one, into what follows the mode. A file about another source, target or mode,
 * or one that is damaged, is a failure: nobody's progress is thrown away. So is a place where it cannot be
 * written.
 */
bool bzx_resume_state_load(struct bzx_resume_state *state, struct bzx_failure *failure);

bool bzx_resume_state_save(struct bzx_resume_state *state, struct bzx_failure *failure);

/** Forgets what an earlier run has done; the file stays as it is. */
void bzx_resume_state_forget(struct bzx_resume_state *state);

/** There is nothing to go on from: the work is done, or nothing of it. */
void bzx_resume_state_remove(struct bzx_resume_state *state);

/** Lets other runs use the file. */
void bzx_resume_state_unlock(struct bzx_resume_state *state);

#endif
