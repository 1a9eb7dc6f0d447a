/**
 * @file
 * @brief What the rows of a stream say (types/type_stream.h), and how they are read.
 *
 *     name                       value: varints, an id as two; those that are missing are 0
 *     0                          entries that are gone, least last id, greatest removed id, groups ever
 *     1  n                       the n-th list of fields: their number, then size and bytes of each name
 *     2  name                    a group: its number, last id, entries read + 1, consumers ever
 *     3  group  name             a consumer: its number, from 1; seen, active + 1
 *     4  group  consumer         its name, as bytes
 *     8 + group  id              pending: consumer or 0, delivered - id.ms modulo 2^64, deliveries - 1
 *     id                         an entry: n, or 0 and a list with its size; the values, with sizes but the
 * last
 *
 * The head counts what is gone, so an append does not change it. Values come from files unchecked: whatever
 * they hold, and whichever rows are missing, they read as something.
 */
#ifndef BZD_ROWS_H
#define BZD_ROWS_H

#include "base/struct_size.h"
#include "types/type_stream.h"
#include "types/value.h"

struct bzd_stream_head {
    uint64_t gone;
    blitzdb_stream_id last_id; /**< as it is read: that of the last entry, if that is greater */
    blitzdb_stream_id max_removed_id;
    uint64_t groups_ever;
};

struct bzd_stream_group {
    uint64_t number;
    blitzdb_stream_id last_id;
    int64_t entries_read;
    uint64_t consumers_ever;
};

struct bzd_stream_consumer {
    uint64_t number;
    int64_t seen_ms, active_ms;
};

struct bzd_stream_pending {
    blitzdb_stream_id id;
    uint64_t consumer;
    int64_t delivered_ms;
    uint64_t deliveries;
};

static inline bool bzd_id_is_less(blitzdb_stream_id a, blitzdb_stream_id b) {
    return a.ms < b.ms || (a.ms == b.ms && a.sequence < b.sequence);
}

/** Goes on to the next id; false: there is none. */
static inline bool bzd_id_advance(blitzdb_stream_id *id) {
    return ++id->sequence != 0 || ++id->ms != 0;
}

static inline bool bzd_pending_is_idle(const struct bzd_stream_pending *pending, int64_t min_idle_ms,
                                       int64_t now_ms) {
    return min_idle_ms <= 0 || pending->consumer == 0 || pending->delivered_ms <= now_ms - min_idle_ms;
}

/** Copies a structure that begins with its size, or NULL, over one that is zero; false: it is not known. */
static inline bool bzd_stream_take_struct(const void *given, void *ours, size_t size) {
    if (given != NULL && !bzd_struct_size_is_known(*(const size_t *)given, size))
        return false;
    if (given != NULL)
        memcpy(ours, given, *(const size_t *)given);
    return true;
}

/* Names. */
struct bzd_row_name bzd_name_of_entry(blitzdb_stream_id id);
struct bzd_row_name bzd_name_of_pending(uint64_t group, blitzdb_stream_id id);
struct bzd_row_name bzd_name_of_group(struct bzd_slice name);
struct bzd_row_name bzd_name_of_consumer(uint64_t group, struct bzd_slice name);
struct bzd_row_name bzd_name_of_consumer_number(uint64_t group, uint64_t consumer);

/* Values. */
struct bzd_stream_group bzd_group_of_row(const blitzdb_element *row);
struct bzd_stream_consumer bzd_consumer_of_row(const blitzdb_element *row);
struct bzd_stream_pending bzd_pending_of_row(const blitzdb_element *row, blitzdb_stream_id id);

/* Single rows; NULL or false: it is not there. */
const blitzdb_element *bzd_rows_find(const struct bzd_value *stream, struct bzd_row_name name,
                                     struct bzd_found *found_out);
bool bzd_rows_group(const struct bzd_value *stream, struct bzd_slice name, struct bzd_stream_group *out);
bool bzd_rows_consumer(const struct bzd_value *stream, uint64_t group, struct bzd_slice name,
                       struct bzd_stream_consumer *out);
bool bzd_rows_pending(const struct bzd_value *stream, uint64_t group, blitzdb_stream_id id,
                      struct bzd_stream_pending *out);
struct bzd_stream_head bzd_rows_head(const struct bzd_value *stream);

/** All but the number of groups. */
blitzdb_stream_info bzd_rows_info(const struct bzd_value *stream);
/** What `entries_read` becomes when a group is given the next entry. */
int64_t bzd_group_count_read(const struct bzd_stream_group *group, const blitzdb_stream_info *info,
                             blitzdb_stream_id id);
int64_t bzd_group_lag(const struct bzd_stream_group *group, const blitzdb_stream_info *info);

/** Rows one after the other. A change of its tree ends it. */
struct bzd_rows {
    const struct bzd_tree *tree;
    struct bzd_ranks ranks; /**< of those that are yet to come */
    size_t prefix_size; /**< what all their names have before an id, or before the name that a user gave */
    bool is_backwards, has_begun;
    struct bzd_place place;
};

void bzd_rows_of_entries(struct bzd_rows *rows, const struct bzd_value *stream, blitzdb_stream_id min,
                         blitzdb_stream_id max);
/** With a consumer they are items of the second tree, and have nothing but ids. */
void bzd_rows_of_pending(struct bzd_rows *rows, const struct bzd_value *stream, uint64_t group,
                         const struct bzd_stream_consumer *consumer, blitzdb_stream_id min,
                         blitzdb_stream_id max);
void bzd_rows_of_groups(struct bzd_rows *rows, const struct bzd_value *stream);
/** `section` is one of the two that consumers have. */
void bzd_rows_of_consumers(struct bzd_rows *rows, const struct bzd_value *stream, unsigned section,
                           uint64_t group);

static inline uint64_t bzd_rows_left(const struct bzd_rows *rows) {
    return rows->ranks.end - rows->ranks.begin;
}

/** Goes to the next one; false: there is none. */
bool bzd_rows_next(struct bzd_rows *rows);

static inline blitzdb_element bzd_row_at(const struct bzd_place *place) {
    struct bzd_decoded decoded;
    bzd_type_stream.decode(bzd_place_item(place), &decoded);
    return decoded.element;
}

static inline blitzdb_stream_id bzd_rows_id(const struct bzd_rows *rows) {
    return bzd_row_id(bzd_place_item(&rows->place), rows->prefix_size);
}

static inline struct bzd_slice bzd_row_value(const blitzdb_element *row) {
    return bzd_slice_of(row->value, row->value_size);
}

/** An entry taken apart. Without a list of fields it is one that was removed. */
struct bzd_stream_entry {
    blitzdb_stream_id id;
    uint64_t list_number;
    struct bzd_slice list, values;
};

/** `entry` is zero, or the one that was read before from the same stream. */
void bzd_entry_of_row(const struct bzd_value *stream, const blitzdb_element *row,
                      struct bzd_stream_entry *entry);
/** Returns what `see` does. */
int bzd_stream_entry_show(const struct bzd_stream_entry *entry, blitzdb_stream_entry_fn see, void *user);

#endif
