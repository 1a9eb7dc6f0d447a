/**
 * @file
 * @brief A thread's calls on a real database: makes them up, makes them, and notes for each what it answered
 * and when it began and ended.
 *
 * Values are decimal numbers, so that they can be added to. Views and transactions yield the processor while
 * they hold their locks, so that calls overlap on a machine with few processors. An answer that no call can
 * give ends the program.
 */
#ifndef BLITZDB_TESTS_LINEAR_CALLER_H
#define BLITZDB_TESTS_LINEAR_CALLER_H

#include <blitzdb/blitzdb.h>

#include "linear.h"

/** What the keys of a history are in the database. */
enum linear_subject {
    LINEAR_STRINGS,
    LINEAR_FIELDS,     /**< of the hash "h" */
    LINEAR_LISTS,      /**< "a", "b" and so on, between which digits are moved */
    LINEAR_STREAMS,    /**< likewise named: the number of their entries, or of those that are pending */
    LINEAR_OPTIMISTIC, /**< strings; all but single steps are made in optimistic transactions */
};

/** One thread. */
struct linear_caller {
    blitzdb *db;
    unsigned thread;
    struct rng rng;
    int64_t seen[LINEAR_KEYS_MAX]; /**< the value of each key as this thread saw it last */
    enum linear_subject subject;
};

/** Makes up a call (see linear_make_up()), makes it, and notes it. */
void linear_caller_call(struct linear_caller *caller, const struct linear_mix *mix, uint64_t number,
                        struct linear_call *call_out);

/** Opens a read view and then reads from it. The call that is noted lasts only as long as the opening. */
void linear_caller_read_view(struct linear_caller *caller, const struct linear_mix *mix,
                             struct linear_call *call_out);

/** Reads one key. */
void linear_caller_read(struct linear_caller *caller, unsigned key, struct linear_call *call_out);

#endif
