/**
 * @file
 * @brief Judges the answers that clients get, without a search.
 *
 * Every command sees the digest of all data, and every write leads to one that never was. So the states form
 * a tree, with a branch for each leader whose writes were undone. A history is linearizable if and only if
 * all answers lie on one path from the root, and none before one that was given when its command began.
 */
#ifndef BLITZDB_TESTS_HISTORY_H
#define BLITZDB_TESTS_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

/** The data at a position of a database. */
struct observation {
    uint64_t digest, position;
};

/** Begins with the empty database, whose digest is 0. */
void history_begin(void);
/** Notes a write that has run on the data with a digest. */
void history_write(uint64_t before, struct observation after);
/** Checks an answer, which must have all that leaders had answered before a moment. */
void history_answer(struct observation observation, int64_t fresh_as_of, bool is_of_leader);
/** Checks that the last data have all that anybody was told. */
void history_end(struct observation observation);

#endif
