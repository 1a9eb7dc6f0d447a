/**
 * @file
 * @brief Reads the history of a consensus database from the frames that the caller supplies.
 */
#ifndef BZD_WALK_FRAMES_H
#define BZD_WALK_FRAMES_H

#include "history/walk.h"

/** Takes the bases and the time marks from `walk->options.source`. */
void bzd_walk_frames_open(struct bzd_walk *walk);

#endif
