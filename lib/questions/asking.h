/**
 * @file
 * @brief A question while it is answered: its view, its memory, its time, and the first thing that failed.
 *
 *     filter -> plan -> walk -> bunches of keys -> (nearest) -> (groups) -> ranking -> callback
 *
 * Whatever fails sets `status`, and every loop ends on that. Memory is given back all at once, at the end.
 * It all belongs to the asking thread, which holds no lock.
 */
#ifndef BZD_ASKING_H
#define BZD_ASKING_H

#include <blitzdb/filters.h>

#include "index/view.h"

enum { BZD_ASKING_ROOM_WORDS = 512, BZD_STEPS_PER_CLOCK = 256 };

struct bzd_asking {
    blitzdb_question question;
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
    uint64_t room[BZD_ASKING_ROOM_WORDS]; /**< all that a simple question needs */
};

/** Opens the view; on OK bzd_asking_end() follows. */
blitzdb_status bzd_asking_begin(struct bzd_asking *asking, const blitzdb *db,
                                const blitzdb_question *question);
blitzdb_status bzd_asking_end(struct bzd_asking *asking);

/** Fails with a text, which is about `name` unless that is NULL. Returns false. */
bool bzd_asking_fail(struct bzd_asking *asking, blitzdb_status status, const char *name, const char *text)
    __attribute__((cold));

/** A zeroed array; NULL: the question has failed. */
void *bzd_asking_alloc(struct bzd_asking *asking, size_t count, size_t size);

/** The field of the index that has this name, or NULL. */
const struct bzd_field *bzd_asking_field(const struct bzd_asking *asking, const char *name);

void bzd_asking_read_clock(struct bzd_asking *asking);

/** Counts work against the time limit; false: the question has failed. */
static inline bool bzd_asking_step(struct bzd_asking *asking, uint64_t steps) {
    asking->steps += steps;
    if (asking->steps >= BZD_STEPS_PER_CLOCK)
        bzd_asking_read_clock(asking);
    return asking->status == BLITZDB_OK;
}

static inline const struct bzd_pairs *bzd_asking_tree(const struct bzd_asking *asking,
                                                      const struct bzd_field *field) {
    return asking->view.trees[field - asking->view.fields];
}

#endif
