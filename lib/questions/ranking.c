#include "questions/ranking.h"

#include "questions/datum.h"

static int compare_data(const struct bzd_criterion *by, const blitzdb_datum *a, const blitzdb_datum *b) {
    int order;
    if (a->kind == BLITZDB_DATUM_NONE || b->kind == BLITZDB_DATUM_NONE)
        return (a->kind == BLITZDB_DATUM_NONE) - (b->kind == BLITZDB_DATUM_NONE);
    if (a->kind != BLITZDB_DATUM_BYTES)
        order = bzd_datum_compare(a, b);
    else if (by->words != NULL)
        order = bzd_words_compare(by->words, bzd_datum_bytes(a), bzd_datum_bytes(b));
    else
        order = bzd_slice_compare(bzd_datum_bytes(a), bzd_datum_bytes(b));
    return by->order > 0 ? order : (order < 0) - (order > 0);
}

static bool precedes(const struct bzd_ranking *ranking, const struct bzd_ranked *a,
                     const struct bzd_ranked *b) {
    struct bzd_entry entries[2];
    for (size_t i = 0; i < ranking->criterion_count; i++) {
        int order = compare_data(&ranking->criteria[i], &a->data[i], &b->data[i]);
        if (order != 0)
            return order < 0;
    }
    if (ranking->criterion_count == 0)
        return false;
    bzd_entry_decode_general(a->subject, &entries[0]);
    bzd_entry_decode_general(b->subject, &entries[1]);
    return bzd_slice_compare(entries[0].key, entries[1].key) < 0;
}

/** By merging. A failure of the question leaves the same rows in any order. */
static void sort(const struct bzd_ranking *ranking, struct bzd_ranked **rows, size_t count) {
    const size_t half = count / 2;
    if (half == 0 || !bzd_asking_step(ranking->asking, 1))
        return;
    sort(ranking, rows, half);
    sort(ranking, rows + half, count - half);
    if (!precedes(ranking, rows[half], rows[half - 1]))
        return;
    struct bzd_ranked **first = ranking->rows + ranking->capacity;
    memcpy(first, rows, half * sizeof(struct bzd_ranked *));
    for (size_t i = 0, j = half, to = 0; i < half; to++) {
        bool takes_second =
            j < count && bzd_asking_step(ranking->asking, 1) && precedes(ranking, rows[j], first[i]);
        rows[to] = takes_second ? rows[j++] : first[i++];
    }
}

static bool grow(struct bzd_ranking *ranking) {
    const size_t capacity = ranking->capacity > 0 ? 2 * ranking->capacity : 32;
    struct bzd_ranked **rows =
        bzd_asking_alloc(ranking->asking, capacity + capacity / 2, sizeof(struct bzd_ranked *));
    if (rows == NULL)
        return false;
    if (ranking->count > 0)
        memcpy(rows, ranking->rows, ranking->count * sizeof(struct bzd_ranked *));
    ranking->rows = rows;
    ranking->capacity = capacity;
    return true;
}

struct bzd_ranked *bzd_ranking_prepare(struct bzd_ranking *ranking, const void *subject) {
    if (!bzd_asking_step(ranking->asking, ranking->criterion_count) ||
        (ranking->count == ranking->capacity && !grow(ranking)))
        return NULL;
    struct bzd_ranked **row = &ranking->rows[ranking->count];
    if (*row == NULL)
        *row = bzd_asking_alloc(ranking->asking, 1,
                                sizeof **row + ranking->criterion_count * sizeof(blitzdb_datum));
    if (*row != NULL)
        (*row)->subject = subject;
    return *row;
}

void bzd_ranking_offer(struct bzd_ranking *ranking) {
    if (ranking->last != NULL && !precedes(ranking, ranking->rows[ranking->count], ranking->last))
        return;
    if (++ranking->count / 2 < ranking->wanted)
        return;
    sort(ranking, ranking->rows, ranking->count);
    ranking->count = (size_t)ranking->wanted;
    ranking->last = ranking->rows[ranking->count - 1];
}

size_t bzd_ranking_finish(struct bzd_ranking *ranking) {
    const size_t count = ranking->count < ranking->wanted ? ranking->count : (size_t)ranking->wanted;
    sort(ranking, ranking->rows, ranking->count);
    ranking->count = 0;
    ranking->last = NULL;
    return ranking->asking->status == BLITZDB_OK ? count : 0;
}
