/**
 * @file
 * @brief A query while it is answered: its view, its memory, its time, and the first thing that failed.
 *
 *     filter -> plan -> walk -> bunches of keys -> (nearest) -> (groups) -> ranking -> callback
 *
 * Whatever fails sets `status`, and every loop ends on that. Memory is given back all at once, at the end.
 * It all belongs to the asking thread, which holds no lock.
 */
#ifndef BZD_EXECUTION_H
#define BZD_EXECUTION_H

#include <blitzdb/filters.h>

#include "index/view.h"

enum { BZD_EXECUTION_INLINE_WORDS = 512, BZD_STEPS_PER_CLOCK = 256 };

struct bzd_execution {
    blitzdb_query query;
    const blitzdb_env *env;
    blitzdb_status status;
    uint64_t key_count; /**< of the view, expired ones included */
    uint64_t deadline_ns;
    uint64_t steps;         /**< since the clock was read */
    uint64_t allowed_words; /**< that may still be allocated */
    uint64_t *spare;
    size_t spare_words;
    struct bzd_chunk *chunks;
    struct bzd_view view;
    uint64_t inline_memory[BZD_EXECUTION_INLINE_WORDS]; /**< all that a simple query needs */
};

/** Opens the view; on OK bzd_execution_end() follows. */
blitzdb_status bzd_execution_begin(struct bzd_execution *execution, const blitzdb *db,
                                   const blitzdb_query *query);
blitzdb_status bzd_execution_end(struct bzd_execution *execution);

/** Fails with a text, which is about `name` unless that is NULL. Returns false. */
bool bzd_execution_fail(struct bzd_execution *execution, blitzdb_status status, const char *name,
                        const char *text) __attribute__((cold));

/** A zeroed array; NULL: the query has failed. */
void *bzd_execution_alloc(struct bzd_execution *execution, size_t count, size_t size);

/** The field of the index that has this name, or NULL. */
const struct bzd_field *bzd_execution_field(const struct bzd_execution *execution, const char *name);

void bzd_execution_read_clock(struct bzd_execution *execution);

/** Counts work against the time limit; false: the query has failed. */
static inline bool bzd_execution_step(struct bzd_execution *execution, uint64_t steps) {
    execution->steps += steps;
    if (execution->steps >= BZD_STEPS_PER_CLOCK)
        bzd_execution_read_clock(execution);
    return execution->status == BLITZDB_OK;
}

static inline const struct bzd_pairs *bzd_execution_tree(const struct bzd_execution *execution,
                                                         const struct bzd_field *field) {
    return execution->view.trees[field - execution->view.fields];
}

#endif
