/**
 * @file
 * @brief A member of a group: keeps a database equal to those of the others, by libraft.
 *
 * It has no thread and no socket, and reaches files, clock and chance through an environment: so a simulation
 * runs the very code that a server does. Its host hands it what has arrived, then gives it a turn.
 */
#ifndef BLITZDB_SERVER_MEMBER_H
#define BLITZDB_SERVER_MEMBER_H

#include <blitzdb/blitzdb.h>

#include "consensus/standing.h"

/** Largest message between members. */
enum { BZS_LETTER_SIZE_MAX = 2 << 20 };

/** What an operator asks of a member. */
enum bzs_order {
    BZS_ORDER_NONE,
    BZS_ORDER_ADD,       /**< an empty server; done when it is listed, and it votes once it has caught up */
    BZS_ORDER_REMOVE,    /**< another member than the leader */
    BZS_ORDER_HAND_OVER, /**< to the member at an address, or with "" to any */
};

/** What a member needs done. All are called from its own calls, and make none themselves. */
struct bzs_member_host {
    /** Sends at once what it can. Messages may be lost, late, doubled or out of order, but not changed. */
    void (*send)(void *user, const char *address, const void *bytes, size_t size);
    /** The standing has changed: its progress only, or also reign, duty, leader, members or freshness. */
    void (*tell)(void *user, bool is_progress_only);
    /** Has bzs_member_work() called once, beside the turns; never before the last such call has ended. */
    void (*begin_work)(void *user);
    /** The order is over; `failure` is a constant text, or NULL. */
    void (*answer)(void *user, const char *failure);
    /** A line for the operator. */
    void (*say)(void *user, bool is_warning, const char *text);
};

/** How a member begins. What it points to is borrowed. */
struct bzs_member_setup {
    const blitzdb_env *env; /**< complete */
    const char *dir;
    blitzdb *db; /**< just opened with ::BLITZDB_OPEN_AGREED */
    struct bzs_standing *standing;
    const struct bzs_member_host *host;
    void *user;
    const char *address;
    /** Whom an empty member greets. If it is among them, they found a group once all are there and empty, and
     * later it takes the place of who had its address. Otherwise it asks them to be added. */
    const char *contacts[BZS_MEMBERS_MAX];
    unsigned contact_count;
    unsigned election_ms;
    unsigned lag_max_ms;    /**< of a follower that is read */
    bool trusts_itself;     /**< a leader needs no lease */
    bool recovers;          /**< makes a new group of itself alone, with all that its journal has */
    uint32_t piece_bytes;   /**< of entries and of images on their way; 0: 1 MiB, which is the most */
    uint64_t journal_bytes; /**< an image is written when the journal has outgrown this and the last one */
};

struct bzs_member;

/** Opens its files; the data are loaded in its turns. NULL: see `error`. */
struct bzs_member *bzs_member_open(const struct bzs_member_setup *setup, blitzdb_error *error);
/** Writes nothing. No work is under way. */
void bzs_member_close(struct bzs_member *member);

/** Takes a message of another member. */
void bzs_member_receive(struct bzs_member *member, const void *bytes, size_t size);

/** Proposes, syncs, applies and keeps time. Returns the milliseconds until the next turn is due, unless
 * something arrives or is written; below 0: it has failed for good, and has said why. */
int bzs_member_turn(struct bzs_member *member);

/** False: what is written now waits for a message, and needs no turn of its own. */
bool bzs_member_may_propose(const struct bzs_member *member);

/** Does what takes long, in another thread; blitzdb_snapshot_cancel() shortens it. */
void bzs_member_work(struct bzs_member *member);

/** Begins an order, after the last one was answered: within ten election timeouts. Only ADD needs the part
 * of the address behind '@'. */
void bzs_member_order(struct bzs_member *member, enum bzs_order order, const char *address);

/** Has an image written soon. */
void bzs_member_save(struct bzs_member *member);

#endif
