/** The reading calls of stream.h and stream_group.h. */
#include "base/struct_size.h"
#include "collections/reading.h"
#include "streams/rows.h"
#include "write/spot.h"

/**
 * The cost of returning a row that requires lookups of other rows, as a multiple of the cost of one plain
 * element.
 */
enum { SEARCHING = 16 };

static blitzdb_status begin(struct bzd_reading *reading, const blitzdb *db, const void *key,
                            size_t key_size) {
    return bzd_reading_begin_collection(reading, db, bzd_slice_of(key, key_size), BLITZDB_TYPE_STREAM);
}

static blitzdb_status end(struct bzd_reading *reading, blitzdb_status status) {
    bzd_reading_end(reading);
    return status;
}

/** Copies a caller's span and fills in the defaults. Returns false if it is not valid. */
static bool take_span(const blitzdb_stream_span *given, blitzdb_stream_span *span_out) {
    *span_out = (blitzdb_stream_span){0};
    if (!bzd_struct_copy(span_out, given, sizeof *span_out))
        return false;
    if ((span_out->flags & BLITZDB_STREAM_UP_TO) == 0)
        span_out->max = BZD_ID_MAX;
    if (span_out->limit == 0)
        span_out->limit = UINT64_MAX;
    return (span_out->flags & ~(unsigned)(BLITZDB_STREAM_REVERSE | BLITZDB_STREAM_UP_TO |
                                          BLITZDB_STREAM_IDS_ONLY | BLITZDB_STREAM_BOTH_ENDS)) == 0;
}

/**
 * Sets the direction of `rows` from a span, and returns the number of rows to read, at most the span's limit.
 */
static uint64_t follow_span(struct bzd_rows *rows, const blitzdb_stream_span *span) {
    rows->is_backwards = (span->flags & BLITZDB_STREAM_REVERSE) != 0;
    rows->alternates = (span->flags & BLITZDB_STREAM_BOTH_ENDS) != 0;
    return bzd_rows_left(rows) < span->limit ? bzd_rows_left(rows) : span->limit;
}

blitzdb_status blitzdb_stream_range(blitzdb *db, const void *key, size_t key_size,
                                    const blitzdb_stream_span *given, blitzdb_stream_entry_fn see, void *user,
                                    uint64_t *count_out) {
    struct bzd_reading reading;
    struct bzd_rows rows;
    struct bzd_stream_entry entry = {0};
    blitzdb_stream_span span;
    blitzdb_status status = take_span(given, &span) ? begin(&reading, db, key, key_size) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    bzd_rows_of_entries(&rows, &reading.value, span.min, span.max);
    uint64_t count = follow_span(&rows, &span);
    if (count_out != NULL)
        *count_out = count;
    bzd_reading_expect(&reading, see != NULL ? count : 0);
    for (; see != NULL && count > 0 && bzd_rows_next(&rows); count--) {
        const blitzdb_element row = bzd_row_at(&rows.place);
        bzd_entry_of_row(&reading.value, &row, &entry);
        if (bzd_stream_entry_show(&entry, see, user) != 0)
            break;
    }
    return end(&reading, BLITZDB_OK);
}

blitzdb_status blitzdb_stream_describe(blitzdb *db, const void *key, size_t key_size,
                                       blitzdb_stream_info *info_out) {
    struct bzd_reading reading;
    struct bzd_rows groups;
    blitzdb_status status = info_out != NULL ? begin(&reading, db, key, key_size) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    if (reading.value.type == NULL)
        return end(&reading, BLITZDB_NOT_FOUND);
    bzd_rows_of_groups(&groups, &reading.value);
    *info_out = bzd_rows_info(&reading.value);
    info_out->groups = bzd_rows_left(&groups);
    return end(&reading, BLITZDB_OK);
}

/* -- Groups and consumers ---------------------------------------------------------------------------- */

/**
 * Prepares to read the groups, or the consumers of one group. If `name.rest.data` is NULL, all of these rows
 * are selected, and otherwise only the row with that name.
 */
static void pick(struct bzd_reading *reading, struct bzd_rows *rows, struct bzd_row_name name,
                 uint64_t *count_out) {
    bzd_rows_of_name(rows, reading->value.trees, name);
    if (count_out != NULL)
        *count_out = bzd_rows_left(rows);
    bzd_reading_expect(reading, SEARCHING * bzd_rows_left(rows));
}

static uint64_t count_pending(const struct bzd_value *stream, uint64_t group) {
    struct bzd_rows rows;
    bzd_rows_of_pending(&rows, stream, group, NULL, BZD_ID_MIN, BZD_ID_MAX);
    return bzd_rows_left(&rows);
}

static void show_groups(const struct bzd_value *stream, struct bzd_rows *rows, blitzdb_stream_group_fn see,
                        void *user) {
    const blitzdb_stream_info info = bzd_rows_info(stream);
    while (bzd_rows_next(rows)) {
        const blitzdb_element row = bzd_row_at(&rows->place);
        const struct bzd_stream_group group = bzd_group_of_row(&row);
        struct bzd_rows consumers;
        bzd_rows_of_consumers(&consumers, stream, BZD_ROW_CONSUMER, group.number);
        const blitzdb_stream_group shown = {.name = (const uint8_t *)row.data + rows->prefix_size,
                                            .name_size = row.size - rows->prefix_size,
                                            .last_id = group.last_id,
                                            .entries_read = group.entries_read,
                                            .lag = bzd_group_lag(&group, &info),
                                            .consumers = bzd_rows_left(&consumers),
                                            .pending = count_pending(stream, group.number)};
        if (see(user, &shown) != 0)
            return;
    }
}

blitzdb_status blitzdb_stream_list_groups(blitzdb *db, const void *key, size_t key_size, const void *group,
                                          size_t group_size, blitzdb_stream_group_fn see, void *user,
                                          uint64_t *count_out) {
    struct bzd_reading reading;
    struct bzd_rows rows;
    blitzdb_status status = bzd_check_bytes(group, group_size);
    if (status == BLITZDB_OK)
        status = begin(&reading, db, key, key_size);
    if (status != BLITZDB_OK)
        return status;
    pick(&reading, &rows, bzd_name_of_group(bzd_slice_of(group, group_size)), count_out);
    if (reading.value.type == NULL || (group != NULL && bzd_rows_left(&rows) == 0))
        return end(&reading, BLITZDB_NOT_FOUND);
    if (see != NULL)
        show_groups(&reading.value, &rows, see, user);
    return end(&reading, BLITZDB_OK);
}

/** A consumer group that is being read. */
struct visit {
    struct bzd_reading reading;
    struct bzd_stream_group group;
    struct bzd_slice consumer;
    struct bzd_rows rows;
    blitzdb_stream_span span; /**< the span of pending entries */
    int64_t now_ms;           /**< the current time; it is read only if the span has a minimum idle time */
};

static blitzdb_status begin_visit(struct visit *visit, const blitzdb *db, const void *key, size_t key_size,
                                  const blitzdb_stream_reader *reader) {
    blitzdb_status status =
        reader != NULL ? bzd_check_bytes(reader->group, reader->group_size) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(reader->consumer, reader->consumer_size);
    if (status == BLITZDB_OK)
        status = begin(&visit->reading, db, key, key_size);
    if (status != BLITZDB_OK)
        return status;
    visit->consumer = bzd_slice_of(reader->consumer, reader->consumer_size);
    if (!bzd_rows_group(&visit->reading.value, bzd_slice_of(reader->group, reader->group_size),
                        &visit->group))
        return end(&visit->reading, BLITZDB_NOT_FOUND);
    return BLITZDB_OK;
}

/**
 * The rank at which the ids of a consumer begin, in the tree that indexes pending ids by consumer
 * (types/type_stream.h). A zeroed structure is not valid for any consumer.
 */
struct owned_start {
    uint64_t consumer, rank;
};

/** Returns the rank at which the ids of a consumer begin, and remembers it in `known`. */
static uint64_t rank_of_owned(const struct visit *visit, uint64_t consumer, struct owned_start *known) {
    if (known->consumer != consumer || consumer == 0) {
        const struct bzd_row_name owner = bzd_row_owner(visit->group.number, consumer);
        *known = (struct owned_start){consumer, bzd_row_rank(&visit->reading.value.trees[1], &owner)};
    }
    return known->rank;
}

/**
 * Counts the pending entries of a consumer. Its ids end at the rank where those of the consumer with the next
 * number begin. That rank stays in `known`, which saves a search if that consumer is counted next.
 */
static uint64_t count_owned(const struct visit *visit, uint64_t consumer, struct owned_start *known) {
    const uint64_t first = rank_of_owned(visit, consumer, known);
    const uint64_t end = rank_of_owned(visit, consumer + 1, known);
    return end > first ? end - first : 0;
}

blitzdb_status blitzdb_stream_list_consumers(blitzdb *db, const void *key, size_t key_size,
                                             const blitzdb_stream_reader *reader,
                                             blitzdb_stream_consumer_fn see, void *user,
                                             uint64_t *count_out) {
    struct visit visit;
    struct bzd_rows *rows = &visit.rows;
    struct owned_start known = {0};
    blitzdb_status status = begin_visit(&visit, db, key, key_size, reader);
    if (status != BLITZDB_OK)
        return status;
    pick(&visit.reading, rows, bzd_name_of_consumer(visit.group.number, visit.consumer), count_out);
    while (see != NULL && bzd_rows_next(rows)) {
        const blitzdb_element row = bzd_row_at(&rows->place);
        const struct bzd_stream_consumer consumer = bzd_consumer_of_row(&row);
        const blitzdb_stream_consumer shown = {
            (const uint8_t *)row.data + rows->prefix_size, row.size - rows->prefix_size, consumer.seen_ms,
            consumer.active_ms, count_owned(&visit, consumer.number, &known)};
        if (see(user, &shown) != 0)
            break;
    }
    return end(&visit.reading, BLITZDB_OK);
}

/* -- Pending entries --------------------------------------------------------------------------------- */

/** Moves to the next pending entry that is idle enough. Returns false if there is none. */
static bool next_pending(const struct visit *visit, struct bzd_rows *rows, struct bzd_found *last,
                         struct bzd_stream_pending *pending_out) {
    while (bzd_rows_next(rows)) {
        if (visit->consumer.data == NULL) {
            const blitzdb_element row = bzd_row_at(&rows->place);
            *pending_out = bzd_pending_of_row(&row, bzd_rows_id(rows));
        } else {
            (void)bzd_rows_pending(&visit->reading.value, visit->group.number, bzd_rows_id(rows), last,
                                   pending_out);
        }
        if (bzd_pending_is_idle(pending_out, visit->span.min_idle_ms, visit->now_ms))
            return true;
    }
    return false;
}

/** Passes the pending entries to `see`, which may be NULL, and returns their number. */
static uint64_t show_pending(const struct visit *visit, blitzdb_stream_pending_fn see, void *user) {
    struct bzd_rows rows = visit->rows;
    struct bzd_stream_pending pending = {0};
    struct bzd_slice name = {0};
    const bool wants_names = see != NULL && (visit->span.flags & BLITZDB_STREAM_IDS_ONLY) == 0;
    uint64_t count = 0, named = 0;
    struct bzd_found last;
    last.is_there = false;
    for (; count < visit->span.limit && next_pending(visit, &rows, &last, &pending); count++) {
        if (wants_names && pending.consumer != named) {
            struct bzd_found found;
            named = pending.consumer;
            const blitzdb_element *row = bzd_rows_find(
                &visit->reading.value, bzd_name_of_consumer_number(visit->group.number, named), &found);
            name = row != NULL ? bzd_row_value(row) : bzd_slice_of(NULL, 0);
        }
        const blitzdb_stream_pending shown = {pending.id, name.data, name.size, pending.delivered_ms,
                                              pending.deliveries};
        if (see != NULL && see(user, &shown) != 0)
            break;
    }
    return count;
}

static void find_pending(struct visit *visit) {
    const struct bzd_value *stream = &visit->reading.value;
    const bool is_of_one = visit->consumer.data != NULL;
    struct bzd_stream_consumer consumer = {0};
    if (is_of_one && !bzd_rows_consumer(stream, visit->group.number, visit->consumer, &consumer))
        visit->span.limit = 0;
    bzd_rows_of_pending(&visit->rows, stream, visit->group.number, is_of_one ? &consumer : NULL,
                        visit->span.min, visit->span.max);
}

static int64_t time_of(const blitzdb *db) {
    if (db->scope == NULL)
        return bzd_clock_ms(db);
    return db->scope->value != NULL ? db->scope->value->now_ms : bzd_txn_now_ms(db->scope->txn);
}

blitzdb_status blitzdb_stream_list_pending(blitzdb *db, const void *key, size_t key_size,
                                           const blitzdb_stream_reader *reader,
                                           const blitzdb_stream_span *span, blitzdb_stream_pending_fn see,
                                           void *user, uint64_t *count_out) {
    struct visit visit;
    blitzdb_status status =
        take_span(span, &visit.span) ? begin_visit(&visit, db, key, key_size, reader) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    find_pending(&visit);
    const bool filters = visit.span.min_idle_ms > 0;
    const uint64_t most = follow_span(&visit.rows, &visit.span);
    visit.now_ms = filters ? time_of(db) : 0;
    bzd_reading_expect(&visit.reading, SEARCHING * (filters ? bzd_rows_left(&visit.rows) : most));
    if (count_out != NULL)
        *count_out = filters ? show_pending(&visit, NULL, NULL) : most;
    if (see != NULL && (count_out == NULL || *count_out > 0))
        (void)show_pending(&visit, see, user);
    return end(&visit.reading, BLITZDB_OK);
}
