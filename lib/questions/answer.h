/**
 * @file
 * @brief The rows of an answer on their way to the callback: kept until their order is known, then shown.
 */
#ifndef BZD_ANSWER_H
#define BZD_ANSWER_H

#include "questions/grouping.h"
#include "questions/ranking.h"

struct bzd_answer {
    struct bzd_asking *asking;
    blitzdb_row_fn fn;
    void *user;
    struct bzd_columns columns;
    const struct bzd_grouping *grouping; /**< NULL: the subject of a row is an entry, not a group */
    struct bzd_ranking kept;
    uint64_t shown; /**< rows, those of the offset included */
    uint64_t end;   /**< of the rows that are wanted */
    blitzdb_datum *data;
    size_t capacity; /**< of `data` */
};

/** Of zeroed memory. False: the question has failed. */
bool bzd_answer_init(struct bzd_answer *answer, struct bzd_asking *asking, blitzdb_row_fn fn, void *user);

/* False from these three: no more rows are wanted, or the question has failed. */
bool bzd_answer_show(struct bzd_answer *answer, const void *subject);
bool bzd_answer_keep(struct bzd_answer *answer, const void *subject);
bool bzd_answer_show_kept(struct bzd_answer *answer);
/** As bzd_answer_show() for some keys of a bunch, if rows have nothing else. */
bool bzd_answer_show_keys(struct bzd_answer *answer, struct bzd_bunch *bunch, uint64_t keys);

#endif
