/**
 * @file
 * @brief `import --verify`, which compares a source server with a target key by key and changes neither.
 */
#ifndef BLITZDB_TRANSFER_VERIFY_H
#define BLITZDB_TRANSFER_VERIFY_H

#include "transfer_work.h"

/**
 * Compares `options.from` with `options.server` or `options.dir` over connections of its own, and prints each
 * difference and a summary. On an error or a difference, sets `work->failure` and returns false. The
 * failure's status is ::BZX_EXIT_DIFFERENT if the comparison was completed and found differences.
 */
bool bzx_verify(struct bzx_work *work);

#endif
