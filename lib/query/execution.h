/**
 * @file
 * @brief The state of one query execution: its read view, its memory arena, its time limit and its first
 * error.
 *
 *     planner -> index scan -> key batches -> (nearest) -> (grouping) -> top-N sort -> result
 *
 * Any failure sets `status`, which ends every loop. All memory is freed together at the end. The state
 * belongs to the calling thread, which holds no lock.
 */
#ifndef BZD_EXECUTION_H
#define BZD_EXECUTION_H

#include <blitzdb/filters.h>

#include "index/view.h"

enum { BZD_EXECUTION_INLINE_WORDS = 512, BZD_STEPS_PER_CLOCK = 256 };

/** Reading this many postings of the inverted index counts as examining one key. */
enum { BZD_POSTINGS_PER_KEY = 16 };

struct bzd_execution {
    const blitzdb_env *env;
    blitzdb_status status;
    uint64_t key_count; /**< the number of keys in the view, including expired ones */
    uint64_t deadline_ns;
    uint64_t steps;                    /**< the units of work since the clock was last read */
    uint64_t allowed_words;            /**< the number of 8-byte words that may still be allocated */
    uint64_t postings;                 /**< the work of a text search so far, in postings */
    const struct bzd_text_hooks *text; /**< NULL unless the filter uses the inverted index */
    const void *emitted;               /**< the entry or group of the row that the callback is receiving */
    blitzdb_query query;
    struct bzd_buffer json_text; /**< room in the arena for a JSON value that is not kept */
    uint64_t *spare;
    size_t spare_words;
    struct bzd_chunk *chunks;
    struct bzd_listed_keys listed; /**< the `keys` of the query, if it has any */
    struct bzd_view view;
    uint64_t inline_memory[BZD_EXECUTION_INLINE_WORDS]; /**< enough that a simple query never allocates */
};

/** Opens the read view. If it returns BLITZDB_OK, the caller must call bzd_execution_end(). */
blitzdb_status bzd_execution_begin(struct bzd_execution *execution, const blitzdb *db,
                                   const blitzdb_query *query);
blitzdb_status bzd_execution_end(struct bzd_execution *execution);

/** Records a failure unless there already is one, and returns false. The message is `text`, preceded by
 * `name` if that is not NULL. */
bool bzd_execution_fail(struct bzd_execution *execution, blitzdb_status status, const char *name,
                        const char *text) __attribute__((cold));

/** Allocates a zeroed array from the arena. Returns NULL if the query has failed. */
void *bzd_execution_alloc(struct bzd_execution *execution, size_t count, size_t size);

/**
 * Allocates a zeroed array of `capacity` items from the arena, and copies `count` items to its start. Returns
 * NULL if the query has failed.
 */
void *bzd_execution_grow(struct bzd_execution *execution, const void *items, size_t count, size_t capacity,
                         size_t size);

/** Returns an environment that allocates from the arena. A failed allocation ends the query. */
blitzdb_env bzd_execution_env(struct bzd_execution *execution);

/** Returns the index's field of this name, or NULL. */
const struct bzd_field *bzd_execution_field(const struct bzd_execution *execution, const char *name);

void bzd_execution_read_clock(struct bzd_execution *execution);

/**
 * Counts work, and checks the deadline and the cancel callback after every BZD_STEPS_PER_CLOCK steps. Returns
 * false if the query has failed.
 */
static inline bool bzd_execution_step(struct bzd_execution *execution, uint64_t steps) {
    execution->steps += steps;
    if (execution->steps >= BZD_STEPS_PER_CLOCK)
        bzd_execution_read_clock(execution);
    return execution->status == BLITZDB_OK;
}

/** Fails the query because its `effort` is used up, and returns false. */
bool bzd_execution_fail_over_budget(struct bzd_execution *execution);

/** Counts work of a text search against the query's `effort`. Returns false if the query has failed. */
static inline bool bzd_execution_spend(struct bzd_execution *execution, uint64_t postings) {
    execution->postings += postings;
    if (execution->query.effort != 0 && execution->postings / BZD_POSTINGS_PER_KEY > execution->query.effort)
        return bzd_execution_fail_over_budget(execution);
    return bzd_execution_step(execution, 1 + postings / BZD_POSTINGS_PER_KEY);
}

static inline bool bzd_execution_wants_hash(const struct bzd_execution *execution) {
    return (execution->query.flags & BLITZDB_QUERY_WHOLE_HASH) != 0;
}

const struct bzd_pairs *bzd_execution_tree(const struct bzd_execution *execution,
                                           const struct bzd_field *field);

#endif
