#include "query/top_n.h"

#include "query/datum.h"

static int compare_data(const struct bzd_sort_key *by, const blitzdb_datum *a, const blitzdb_datum *b) {
    int order;
    if (a->kind == BLITZDB_DATUM_NONE || b->kind == BLITZDB_DATUM_NONE)
        return (a->kind == BLITZDB_DATUM_NONE) - (b->kind == BLITZDB_DATUM_NONE);
    if ((a->kind == BLITZDB_DATUM_BYTES) != (b->kind == BLITZDB_DATUM_BYTES))
        order = a->kind == BLITZDB_DATUM_BYTES ? 1 : -1; /* Numbers precede strings. */
    else if (a->kind != BLITZDB_DATUM_BYTES)
        order = bzd_datum_compare(a, b);
    else if (by->words != NULL)
        order = bzd_words_compare(by->words, bzd_datum_bytes(a), bzd_datum_bytes(b));
    else
        order = bzd_slice_compare(bzd_datum_bytes(a), bzd_datum_bytes(b));
    return by->order > 0 ? order : (order < 0) - (order > 0);
}

static bool precedes(const struct bzd_top_n *top, const struct bzd_top_n_row *a,
                     const struct bzd_top_n_row *b) {
    struct bzd_entry entries[2];
    for (size_t i = 0; i < top->sort_key_count; i++) {
        int order = compare_data(&top->sort_keys[i], &a->data[i], &b->data[i]);
        if (order != 0)
            return order < 0;
    }
    if (top->sort_key_count == 0)
        return false;
    bzd_entry_decode_general(a->subject, &entries[0]);
    bzd_entry_decode_general(b->subject, &entries[1]);
    return bzd_slice_compare(entries[0].key, entries[1].key) < 0;
}

/**
 * A merge sort. If the query fails during the sort, the array still holds the same rows, in an unspecified
 * order.
 */
static void sort(const struct bzd_top_n *top, struct bzd_top_n_row **rows, size_t count) {
    const size_t half = count / 2;
    if (half == 0 || !bzd_execution_step(top->execution, 1))
        return;
    sort(top, rows, half);
    sort(top, rows + half, count - half);
    if (!precedes(top, rows[half], rows[half - 1]))
        return;
    struct bzd_top_n_row **first = top->rows + top->capacity;
    memcpy(first, rows, half * sizeof(struct bzd_top_n_row *));
    for (size_t i = 0, j = half, to = 0; i < half; to++) {
        bool takes_second =
            j < count && bzd_execution_step(top->execution, 1) && precedes(top, rows[j], first[i]);
        rows[to] = takes_second ? rows[j++] : first[i++];
    }
}

static bool grow(struct bzd_top_n *top) {
    const size_t capacity = top->capacity > 0 ? 2 * top->capacity : 32;
    struct bzd_top_n_row **rows = bzd_execution_grow(top->execution, top->rows, top->count,
                                                     capacity + capacity / 2, sizeof(struct bzd_top_n_row *));
    if (rows == NULL)
        return false;
    top->rows = rows;
    top->capacity = capacity;
    return true;
}

struct bzd_top_n_row *bzd_top_n_prepare(struct bzd_top_n *top, const void *subject) {
    if (!bzd_execution_step(top->execution, top->sort_key_count) ||
        (top->count == top->capacity && !grow(top)))
        return NULL;
    struct bzd_top_n_row **row = &top->rows[top->count];
    if (*row == NULL)
        *row = bzd_execution_alloc(
            top->execution, 1, sizeof **row + top->sort_key_count * sizeof(blitzdb_datum) + top->extra_size);
    if (*row != NULL)
        (*row)->subject = subject;
    return *row;
}

void bzd_top_n_offer(struct bzd_top_n *top) {
    if (top->last != NULL && !precedes(top, top->rows[top->count], top->last))
        return;
    if (++top->count / 2 < top->wanted)
        return;
    sort(top, top->rows, top->count);
    top->count = (size_t)top->wanted;
    top->last = top->rows[top->count - 1];
}

size_t bzd_top_n_finish(struct bzd_top_n *top) {
    const size_t count = top->count < top->wanted ? top->count : (size_t)top->wanted;
    sort(top, top->rows, top->count);
    top->count = 0;
    top->last = NULL;
    return top->execution->status == BLITZDB_OK ? count : 0;
}
