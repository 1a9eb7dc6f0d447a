/**
 * @file
 * @brief A move as the group sees it that gets the slots; departure.h has the whole.
 */
#ifndef BLITZDB_SERVER_ARRIVAL_H
#define BLITZDB_SERVER_ARRIVAL_H

#include "sharding/office.h"

/** Carries out a request of a group whose atlas was heard and merged, and returns the answer. */
enum bzs_purpose bzs_arrival_serve(struct bzs_office *office, unsigned sender,
                                   const struct bzs_note *request);

/** Whether the atlas that was heard and merged shows that the attempt is over, in one way or the other. */
bool bzs_arrival_is_over(const struct bzs_office *office, unsigned sender);

/** Ends it in the atlas, which has to be saved. */
void bzs_arrival_end(struct bzs_office *office);

#endif
