/**
 * @file
 * @brief From the files of a member to libraft's first step.
 */
#ifndef BLITZDB_SERVER_START_H
#define BLITZDB_SERVER_START_H

#include "consensus/state.h"

/** Starts libraft, or starts it anew, with ballot, image and journal. */
bool bzs_start_from_files(struct bzs_member *member);
/** The same as the only member of a new group. */
bool bzs_start_alone(struct bzs_member *member);

#endif
