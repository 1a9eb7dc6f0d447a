/**
 * @file
 * @brief How a member comes by its next image: writes it from its own data, or fetches the leader's.
 *
 * libraft only hears of images that are complete. One travels beside it, a piece for each request.
 */
#ifndef BLITZDB_SERVER_DRAFT_H
#define BLITZDB_SERVER_DRAFT_H

#include "consensus/state.h"

/** Does a bounded piece of what is due; true if more is to be done at once. */
bool bzs_draft_advance(struct bzs_member *member);
/** Does the part that takes long, in another thread. */
void bzs_draft_work(struct bzs_member *member);
/** Begins or goes on to fetch an image, whose last entry the journal lacks. */
void bzs_draft_take_offer(struct bzs_member *member, const struct bzs_letter *offer);
/** Takes a piece of it; with the last one it replaces journal and data. */
void bzs_draft_take_piece(struct bzs_member *member, const struct bzs_letter *piece);
/** Answers a request for a piece of the own image. */
void bzs_draft_give_piece(struct bzs_member *member, const struct bzs_letter *fetch);

#endif
