/**
 * @file
 * @brief What the thread of a cluster has, and can do to its own group, during one reign as leader.
 *
 * Nothing is written outside that reign, and nothing is told to others before it is agreed on. Functions
 * that answer false have left the reason in `error`.
 */
#ifndef BLITZDB_SERVER_OFFICE_H
#define BLITZDB_SERVER_OFFICE_H

#include "sharding/common.h"

/** Election timeouts for which an answer or a long command is waited for: while clients wait, and else. */
enum { BZS_HASTE_TIMEOUTS = 2, BZS_PATIENCE_TIMEOUTS = 20 };

struct bzs_office {
    struct bzs_cluster *cluster;
    uint64_t role_epoch;
    char error[BZS_CLUSTER_ERROR_SIZE];
    bool is_hopeless; /**< another attempt would meet the same error */
    int64_t news_due_ms, warning_due_ms;
    int64_t heard_ms[BZS_GROUPS_MAX];
    struct bzs_note request;                /**< the last own one; its kind becomes that of the answer */
    unsigned respondent;                    /**< the group that has answered it */
    char objection[BZS_CLUSTER_ERROR_SIZE]; /**< and what that has said */
    uint64_t stored_step;                   /**< of the move that arrives */
    uint64_t sweep_cursor;
    struct bzs_atlas atlas; /**< the agreed one, but between a change and bzs_office_save() */
    struct bzs_atlas heard; /**< of the note at hand */
};

/** NULL if the member does not lead, or there is no memory. To be freed. */
struct bzs_office *bzs_office_create(struct bzs_cluster *cluster);

/** Whether the reign goes on. */
bool bzs_office_lasts(struct bzs_office *office);

/** These answer false; the second means that it is hopeless. */
bool bzs_office_fail(struct bzs_office *office, const char *error);
bool bzs_office_refuse(struct bzs_office *office, const char *error);
/** Refuses unless the status is good. */
bool bzs_office_check(struct bzs_office *office, blitzdb_status status);

/** How long to wait for somebody. */
int64_t bzs_office_patience_ms(const struct bzs_office *office);

/** Makes a change, in a section over a key or, with NULL, over all. */
bool bzs_office_write(struct bzs_office *office, const struct bzs_slice *key,
                      blitzdb_status (*change)(blitzdb *db, void *user), void *user);
/** Deletes a key, if it is there. */
bool bzs_office_delete(struct bzs_office *office, struct bzs_slice key);
/** Waits until all that was written is agreed on. */
bool bzs_office_agree(struct bzs_office *office);

/** Raises the serial and returns it. It follows the clock, so that a recovery does not bring one back. */
uint64_t bzs_office_advance(struct bzs_office *office);
/** Brings the own members in the atlas up to date; true if that is a change. */
bool bzs_office_describe(struct bzs_office *office);
/** Makes a group alone the whole of a cluster, in an atlas that is not saved yet. */
void bzs_office_found(struct bzs_office *office);
/** Takes back the changes of the atlas. */
void bzs_office_revert(struct bzs_office *office);
/** Has them agreed on and shows them. False: they are taken back, or the reign is over. */
bool bzs_office_save(struct bzs_office *office);

/** Sets the guard of the gate, and waits until all has run that was admitted before. */
bool bzs_office_guard(struct bzs_office *office, enum bzs_guard guard, struct bzs_slots slots);
/** Whether no write without keys was admitted since the attempt began. */
bool bzs_office_is_undisturbed(struct bzs_office *office);
/** Lifts the guard. */
void bzs_office_lift(struct bzs_office *office);

/** Whether no keyspace from this one on has a key. */
bool bzs_office_is_empty(struct bzs_office *office, unsigned first_keyspace);

/** Deletes the next strays. */
bool bzs_office_sweep(struct bzs_office *office);

#endif
