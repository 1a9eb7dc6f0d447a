/**
 * @file
 * @brief Checks the clients' replies for linearizability, without searching through possible orders.
 *
 * Every command sees the digest of all data, and every write produces a new digest. So the states form a
 * tree, with a side branch for each leader whose writes were discarded. A history is linearizable if and only
 * if all replies lie on one path from the root, and no reply shows an earlier state than one that had been
 * replied before its command began.
 */
#ifndef BLITZDB_TESTS_HISTORY_H
#define BLITZDB_TESTS_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

/** The digest of a database at one log position. */
struct observation {
    uint64_t digest, position;
    uint64_t key_digest; /**< The digest of the one key that clients also read by itself. */
};

/** Begins a history with the empty database, whose digest is 0. */
void history_begin(void);
/** Records a write that ran on the state with the digest `before`. */
void history_write(uint64_t before, struct observation after);
/** Checks a reply. It must include everything that a leader had acknowledged before `fresh_as_of`. */
void history_answer(struct observation observation, int64_t fresh_as_of, bool is_of_leader);
/** Checks a leader's reply that shows only that one key. */
void history_answer_key(struct observation observation, int64_t fresh_as_of);
/** Checks that the final state includes everything that any client has seen. */
void history_end(struct observation observation);

#endif
