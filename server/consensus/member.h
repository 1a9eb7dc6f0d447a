/**
 * @file
 * @brief A member of a group: keeps a database equal to those of the others, by libraft.
 *
 * It has no thread and no socket, and reaches files, clock and chance through an environment: so a simulation
 * runs the very code that a server does. Its host hands it what has arrived, then gives it a turn.
 */
#ifndef BLITZDB_SERVER_MEMBER_H
#define BLITZDB_SERVER_MEMBER_H

#include "consensus/host.h"

struct bzs_member;

/** Opens its files; the data are loaded in its turns. NULL: see `error`. */
struct bzs_member *bzs_member_open(const struct bzs_member_setup *setup, blitzdb_error *error);
/** Writes nothing. No work is under way. */
void bzs_member_close(struct bzs_member *member);

/** Takes a message of another member. */
void bzs_member_receive(struct bzs_member *member, const void *bytes, size_t size);

/** Proposes, syncs, applies and keeps time. Returns the milliseconds until the next turn is due, unless
 * something arrives or is written; below 0: it has failed for good, and has said why. */
int bzs_member_tick(struct bzs_member *member);

/** False: what is written now waits for a message, and needs no turn of its own. */
bool bzs_member_may_propose(const struct bzs_member *member);

/** Does what takes long, in another thread; blitzdb_snapshot_cancel() shortens it. */
void bzs_member_work(struct bzs_member *member);

/** Begins an order, after the last one was answered: within ten election timeouts. Only ADD needs the part
 * of the address behind '@'. */
void bzs_member_admin_request(struct bzs_member *member, enum bzs_admin_op op, const char *address);

/** Has an image written soon. */
void bzs_member_save(struct bzs_member *member);

#endif
