/**
 * @file
 * @brief The contents of the rows of a stream (types/type_stream.h), and functions that read them.
 *
 * Each row has a name and a value. Numbers in a value are varints, an id is two varints, and missing numbers
 * at the end count as 0.
 *
 *     name                  kind       value
 *     0                     head       removed entries, lower bound of the last id, greatest removed id,
 *                                      groups created
 *     1  n                  field list number of fields, then the size and bytes of each field name
 *     2  name               group      its number, last delivered id, entries read + 1, consumers created
 *     3  group  name        consumer   its number (from 1), seen time, active time + 1
 *     4  group  consumer    name       the bytes of the name of the consumer with this number
 *     8 + group  id         pending    consumer or 0, delivery time - id.ms modulo 2^64, deliveries - 1
 *     id                    entry      n of a shared field list, or 0 and a field list with its size;
 *                                      then the values, each except the last preceded by its size
 *
 * Row 0 is the *head*. It counts the entries that are gone, so an append does not change it. Values from
 * files are not validated, so these functions accept any bytes, and cope with missing rows.
 */
#ifndef BZD_ROWS_H
#define BZD_ROWS_H

#include "types/type_stream.h"
#include "types/value.h"

struct bzd_stream_head {
    uint64_t gone;
    blitzdb_stream_id last_id; /**< bzd_rows_head() raises this to the id of the last entry. */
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

/**
 * Returns true if the consumer was seen so recently that an empty poll need not update `seen_ms`. That update
 * would be a logged and replicated write.
 */
static inline bool bzd_consumer_was_just_seen(const struct bzd_stream_consumer *consumer, int64_t now_ms) {
    enum { RESOLUTION_MS = 100 };
    return (uint64_t)now_ms - (uint64_t)consumer->seen_ms < RESOLUTION_MS;
}

struct bzd_stream_pending {
    blitzdb_stream_id id;
    uint64_t consumer;
    int64_t delivered_ms;
    uint64_t deliveries;
};

static inline bool bzd_id_is_less(blitzdb_stream_id a, blitzdb_stream_id b) {
    return a.ms < b.ms || (a.ms == b.ms && a.sequence < b.sequence);
}

/** Advances to the next id. Returns false if there is none. */
static inline bool bzd_id_advance(blitzdb_stream_id *id) {
    return ++id->sequence != 0 || ++id->ms != 0;
}

static inline bool bzd_pending_is_idle(const struct bzd_stream_pending *pending, int64_t min_idle_ms,
                                       int64_t now_ms) {
    return min_idle_ms <= 0 || pending->consumer == 0 || pending->delivered_ms <= now_ms - min_idle_ms;
}

/* These functions build the names of rows. */
struct bzd_row_name bzd_name_of_entry(blitzdb_stream_id id);
struct bzd_row_name bzd_name_of_pending(uint64_t group, blitzdb_stream_id id);
struct bzd_row_name bzd_name_of_group(struct bzd_slice name);
struct bzd_row_name bzd_name_of_consumer(uint64_t group, struct bzd_slice name);
struct bzd_row_name bzd_name_of_consumer_number(uint64_t group, uint64_t consumer);

/* These functions decode the values of rows. */
struct bzd_stream_group bzd_group_of_row(const blitzdb_element *row);
struct bzd_stream_consumer bzd_consumer_of_row(const blitzdb_element *row);
struct bzd_stream_pending bzd_pending_of_row(const blitzdb_element *row, blitzdb_stream_id id);

/* These functions look up single rows, and return NULL or false if the row is absent. */
const blitzdb_element *bzd_rows_find(const struct bzd_value *stream, struct bzd_row_name name,
                                     struct bzd_found *found_out);
bool bzd_rows_group(const struct bzd_value *stream, struct bzd_slice name, struct bzd_stream_group *out);
bool bzd_rows_consumer(const struct bzd_value *stream, uint64_t group, struct bzd_slice name,
                       struct bzd_stream_consumer *out);
/** Looks up a pending entry. `found` is used as in bzd_row_find_next(). */
bool bzd_rows_pending(const struct bzd_value *stream, uint64_t group, blitzdb_stream_id id,
                      struct bzd_found *found, struct bzd_stream_pending *out);
struct bzd_stream_head bzd_rows_head(const struct bzd_value *stream);
/** Returns the id of the last entry that exists, or ::BZD_ID_MIN if the stream has no entry. */
blitzdb_stream_id bzd_rows_last_entry_id(const struct bzd_value *stream);

/** Returns the stream's information, without the number of consumer groups. */
blitzdb_stream_info bzd_rows_info(const struct bzd_value *stream);
/**
 * Returns how many entries were ever added up to and including `id`, or -1 if that is unknown. The count is
 * known for the last id. It is also known for ids up to the first entry, unless a later entry was deleted.
 */
int64_t bzd_stream_added_up_to(const blitzdb_stream_info *info, blitzdb_stream_id id);
/** Returns the new `entries_read` of a consumer group to which the entry `id` is delivered next. */
int64_t bzd_group_count_read(const struct bzd_stream_group *group, const blitzdb_stream_info *info,
                             blitzdb_stream_id id);
int64_t bzd_group_lag(const struct bzd_stream_group *group, const blitzdb_stream_info *info);

/** An iterator over rows. A change to its tree invalidates it. */
struct bzd_rows {
    const struct bzd_tree *tree;
    struct bzd_ranks ranks; /**< the rows that have not been visited yet */
    /** The size of the prefix that the names of all these rows share. An id or a user's name follows it. */
    size_t prefix_size;
    bool is_backwards;
    bool alternates; /**< The direction changes after each row. */
    bool can_step;   /**< `place` is next to the row that comes next. */
    struct bzd_place place;
};

void bzd_rows_of_entries(struct bzd_rows *rows, const struct bzd_value *stream, blitzdb_stream_id min,
                         blitzdb_stream_id max);
/**
 * Iterates over pending rows. With a consumer, it yields only ids, from the tree that indexes the pending ids
 * by consumer (types/type_stream.h).
 */
void bzd_rows_of_pending(struct bzd_rows *rows, const struct bzd_value *stream, uint64_t group,
                         const struct bzd_stream_consumer *consumer, blitzdb_stream_id min,
                         blitzdb_stream_id max);
/**
 * Iterates over the one row that has `name`. If `name.rest.data` is NULL, it iterates instead over all rows
 * whose names begin with `name`.
 */
void bzd_rows_of_name(struct bzd_rows *rows, const struct bzd_tree *tree, struct bzd_row_name name);
void bzd_rows_of_groups(struct bzd_rows *rows, const struct bzd_value *stream);
/** Iterates over the consumers of a group. `section` is BZD_ROW_CONSUMER or BZD_ROW_CONSUMER_NAME. */
void bzd_rows_of_consumers(struct bzd_rows *rows, const struct bzd_value *stream, unsigned section,
                           uint64_t group);

static inline uint64_t bzd_rows_left(const struct bzd_rows *rows) {
    return rows->ranks.end - rows->ranks.begin;
}

/** Moves to the next row. Returns false if there is none. */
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

/** A decoded stream entry. `list` holds its field names, and is empty if the entry was removed. */
struct bzd_stream_entry {
    blitzdb_stream_id id;
    uint64_t list_number;
    struct bzd_slice list, values;
};

/** Returns the number of the shared field list of an entry's row, or 0 if the row contains its list. */
static inline unsigned bzd_row_list_number(const blitzdb_element *row) {
    return row->value_size > 0 ? *(const uint8_t *)row->value : 0;
}

/** Decodes an entry. `entry` must be zeroed, or hold the entry that was last read from the same stream. */
void bzd_entry_of_row(const struct bzd_value *stream, const blitzdb_element *row,
                      struct bzd_stream_entry *entry);
/** Passes an entry to `see`, and returns its result. */
int bzd_stream_entry_show(const struct bzd_stream_entry *entry, blitzdb_stream_entry_fn see, void *user);

#endif
