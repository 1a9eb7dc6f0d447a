/**
 * @file
 * @brief Applies the edits of a record from a snapshot or a log, and bulk loads their consecutive PUTs.
 */
#ifndef BZD_VALUE_REPLAY_H
#define BZD_VALUE_REPLAY_H

#include "types/value.h"

/**
 * Has the same effect as bzd_value_apply(), but is several times as fast for many new elements. It may need
 * memory where that function needs none, so a rollback must not use it.
 */
blitzdb_status bzd_value_replay(struct bzd_value *value, struct bzd_slice edits);

#endif
