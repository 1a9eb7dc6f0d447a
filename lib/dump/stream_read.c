#include "dump/stream_read.h"

#include <stdlib.h>

#include "dump/packed.h"
#include "streams/db_stream_add.h"
#include "streams/row_loader.h"

/** A pending entry has this consumer number until its owner has been read. */
#define NO_OWNER_YET UINT64_MAX

struct rdb_reader {
    struct bzd_rdb_cursor *from;
    unsigned encoding;
    int32_t list_number; /* the number of `list` in the stream, or 0 if it is not shared */
    blitzdb *stream;
    struct bzd_rdb_scratch scratch;
    struct bzd_buffer list;    /* the field list of the latest entry (streams/rows.h) */
    struct bzd_buffer pending; /* the ::bzd_stream_pending entries of the group */
    uint64_t consumer;         /* A group numbers its consumers from 1, and 0 means none. */
    /* the entry in `pending` with the consumer's greatest id so far */
    const struct bzd_stream_pending *greatest_owned;
    blitzdb_stream_info info;
    struct bzd_slice group;
    uint64_t group_number; /* A new stream numbers its groups from 0. */
    struct bzd_rdb_scratch group_scratch;
    struct bzd_row_loader rows;
};

struct rdb_node {
    blitzdb_stream_id id;
    struct bzd_rdb_packed items, names; /* `names` points to the first name */
    uint64_t name_count;
    bool has_list; /* The reader's `list` holds the node's names. */
};

static inline bool is_building(const struct rdb_reader *reader) {
    return reader->stream != NULL && bzd_rdb_is_good(reader->from);
}

/** Records a status in the cursor. Any failure other than lack of memory means that the data is corrupt. */
static inline void note(struct rdb_reader *reader, blitzdb_status status) {
    if (status != BLITZDB_OK)
        bzd_rdb_fail(reader->from, status == BLITZDB_NO_MEMORY || status == BLITZDB_MEMORY_LIMIT
                                       ? status
                                       : BLITZDB_CORRUPT);
}

/** Reads a length, calls `take` that many times, and returns the sum of its results. */
static uint64_t take_each(struct rdb_reader *reader, uint64_t (*take)(struct rdb_reader *)) {
    uint64_t sum = 0;
    for (uint64_t left = bzd_rdb_take_length(reader->from); left > 0 && bzd_rdb_is_good(reader->from); left--)
        sum += take(reader);
    return sum;
}

static blitzdb_stream_id take_id(struct bzd_rdb_cursor *from) {
    uint64_t ms = bzd_rdb_take_length(from);
    return (blitzdb_stream_id){ms, bzd_rdb_take_length(from)};
}

static blitzdb_stream_id take_raw_id(struct bzd_rdb_cursor *from) {
    uint64_t ms = __builtin_bswap64(bzd_rdb_take_number(from, 8));
    return (blitzdb_stream_id){ms, __builtin_bswap64(bzd_rdb_take_number(from, 8))};
}

static int64_t take_time(struct bzd_rdb_cursor *from, int64_t least) {
    int64_t time_ms = bzd_rdb_take_signed(from, 8);
    bzd_rdb_require(from, time_ms >= least);
    return time_ms;
}

/** Checks that `count` more items can fit into the remaining bytes. Each item has at least two bytes. */
static inline bool has_items(struct bzd_rdb_packed *items, uint64_t count) {
    return bzd_rdb_require(&items->cursor,
                           count > 0 && count <= (uint64_t)(items->cursor.end - items->cursor.at) / 2);
}

/** Appends bytes to a buffer. They are preceded by `*number` as a varint, unless `number` is NULL. */
static void append(struct rdb_reader *reader, struct bzd_buffer *buffer, const size_t *number,
                   struct bzd_slice bytes) {
    if (bzd_buffer_reserve(buffer, BZD_VARINT_MAX + bytes.size) != BLITZDB_OK) {
        bzd_rdb_fail(reader->from, BLITZDB_NO_MEMORY);
        return;
    }
    if (number != NULL)
        buffer->size = (size_t)(bzd_put_varint(buffer->data + buffer->size, *number) - buffer->data);
    memcpy(buffer->data + buffer->size, bytes.data, bytes.size);
    buffer->size += bytes.size;
}

/** Encodes the names of the node or of the current entry as a field list, and shares it if possible. */
static void make_list(struct rdb_reader *reader, struct rdb_node *node, size_t count, bool has_names) {
    struct bzd_rdb_packed names = *(has_names ? &node->items : &node->names);
    node->has_list = !has_names;
    reader->list.size = 0;
    append(reader, &reader->list, &count, bzd_slice_of("", 0));
    for (; count > 0; count--) {
        const struct bzd_slice name = bzd_rdb_packed_take(&names, &reader->scratch);
        append(reader, &reader->list, &name.size, name);
        if (has_names && count > 1)
            (void)bzd_rdb_packed_take(&names, &reader->scratch);
    }
    if (bzd_rdb_is_good(reader->from))
        note(reader, bzd_stream_share_list(reader->stream, bzd_slice_of(reader->list.data, reader->list.size),
                                           &reader->list_number));
}

/** Begins the value of an entry's row with its field list. */
static void put_list(struct rdb_reader *reader, struct rdb_node *node, size_t count, bool has_names) {
    struct bzd_buffer *row = &reader->rows.bytes;
    if (has_names || !node->has_list)
        make_list(reader, node, count, has_names);
    append(reader, row, NULL, bzd_slice_of(&(uint8_t){(uint8_t)reader->list_number}, 1));
    if (reader->list_number == 0 && bzd_rdb_is_good(reader->from))
        append(reader, row, &reader->list.size, bzd_slice_of(reader->list.data, reader->list.size));
}

/** Reads the fields of an entry, and appends them to the current row if the entry is to be added. */
static void take_fields(struct rdb_reader *reader, struct rdb_node *node, bool has_names, bool is_added) {
    uint64_t count = has_names ? bzd_rdb_packed_take_integer(&node->items) : node->name_count;
    if (!has_items(&node->items, count))
        return;
    if (is_added)
        put_list(reader, node, (size_t)count, has_names);
    for (; count > 0; count--) {
        if (has_names)
            (void)bzd_rdb_packed_take(&node->items, &reader->scratch);
        const struct bzd_slice value = bzd_rdb_packed_take(&node->items, &reader->scratch);
        if (is_added)
            append(reader, &reader->rows.bytes, count > 1 ? &value.size : NULL, value);
    }
}

static void begin_entry(struct rdb_reader *reader, blitzdb_stream_id id) {
    if (bzd_rdb_require(reader->from, bzd_id_is_less(reader->info.last_id, id)))
        note(reader, bzd_row_loader_begin_item(&reader->rows, id));
    reader->info.last_id = id;
}

static inline void end_row(struct rdb_reader *reader) {
    if (is_building(reader))
        note(reader, bzd_row_loader_end_item(&reader->rows));
}

static void flush_rows(struct rdb_reader *reader) {
    if (is_building(reader))
        note(reader, bzd_row_loader_flush(&reader->rows));
}

/** Reads an entry, and returns false if it is marked as removed. */
static bool take_entry(struct rdb_reader *reader, struct rdb_node *node) {
    blitzdb_stream_id id = node->id;
    uint64_t first = node->items.taken;
    uint64_t flags = bzd_rdb_packed_take_integer(&node->items);
    id.ms += bzd_rdb_packed_take_integer(&node->items);
    id.sequence += bzd_rdb_packed_take_integer(&node->items);
    const bool is_added = (flags & BZD_RDB_ENTRY_REMOVED) == 0 && is_building(reader);
    if (is_added)
        begin_entry(reader, id);
    take_fields(reader, node, (flags & BZD_RDB_ENTRY_SAME_NAMES) == 0, is_added);
    uint64_t items = node->items.taken - first;
    bzd_rdb_require(reader->from, bzd_rdb_packed_take_integer(&node->items) == items &&
                                      bzd_rdb_is_good(&node->items.cursor));
    if ((flags & BZD_RDB_ENTRY_REMOVED) != 0)
        return false;
    if (reader->info.length++ == 0)
        reader->info.first_id = id;
    end_row(reader);
    return true;
}

static uint64_t take_node(struct rdb_reader *reader) {
    struct bzd_rdb_cursor *from = reader->from;
    struct bzd_rdb_cursor key = bzd_rdb_cursor_of(bzd_rdb_take_string(from, &reader->scratch));
    struct rdb_node node = {.id = take_raw_id(&key)};
    bzd_rdb_require(from, bzd_rdb_is_good(&key) && key.at == key.end);
    bzd_rdb_packed_begin(&node.items, BZD_RDB_LISTPACK, bzd_rdb_take_string(from, &reader->scratch));
    uint64_t count = bzd_rdb_packed_take_integer(&node.items), kept = 0;
    uint64_t all = count + bzd_rdb_packed_take_integer(&node.items);
    node.name_count = bzd_rdb_packed_take_integer(&node.items);
    node.names = node.items;
    for (uint64_t left = node.name_count; left > 0 && has_items(&node.items, left); left--)
        (void)bzd_rdb_packed_take(&node.items, &reader->scratch);
    bzd_rdb_require(from, bzd_rdb_packed_take_integer(&node.items) == 0);
    for (; bzd_rdb_is_good(from) && bzd_rdb_packed_has_more(&node.items); all--)
        kept += take_entry(reader, &node);
    bzd_rdb_require(from, bzd_rdb_is_good(&node.items.cursor) && all == 0 && kept == count);
    return count;
}

/** Compares two ids, or two pending entries, which begin with their id. */
static inline int compare_ids(const void *left_id, const void *right_id) {
    const blitzdb_stream_id *left = left_id, *right = right_id;
    return bzd_id_is_less(*left, *right) ? -1 : bzd_id_is_less(*right, *left);
}

static uint64_t take_pending(struct rdb_reader *reader) {
    struct bzd_stream_pending pending = {.id = take_raw_id(reader->from), .consumer = NO_OWNER_YET};
    pending.delivered_ms = take_time(reader->from, 0);
    pending.deliveries = bzd_rdb_take_length(reader->from);
    if (is_building(reader))
        note(reader, bzd_buffer_append(&reader->pending, &pending, sizeof pending));
    return 1;
}

/**
 * Reads the pending entries of a group, sorts them unless they are already in order, and returns their
 * number.
 */
static uint64_t take_all_pending(struct rdb_reader *reader) {
    reader->pending.size = 0;
    const uint64_t count = take_each(reader, take_pending);
    struct bzd_stream_pending *all = (void *)reader->pending.data;
    for (size_t i = 1; i < count && is_building(reader); i++)
        if (compare_ids(&all[i - 1], &all[i]) > 0)
            qsort(all, (size_t)count, sizeof *all, compare_ids);
    return count;
}

/** Reads the id of a pending entry, assigns that entry to the current consumer, and indexes it. */
static uint64_t take_owned(struct rdb_reader *reader) {
    const blitzdb_stream_id id = take_raw_id(reader->from);
    if (!is_building(reader) || !bzd_rdb_require(reader->from, reader->pending.size > 0))
        return 1;
    struct bzd_stream_pending *found =
        bsearch(&id, reader->pending.data, reader->pending.size / sizeof *found, sizeof *found, compare_ids);
    if (!bzd_rdb_require(reader->from, found != NULL && found->consumer == NO_OWNER_YET))
        return 1;
    found->consumer = reader->consumer;
    /* An id that is out of order belongs between earlier items, so it is inserted alone. */
    const bool goes_alone = found < reader->greatest_owned;
    if (goes_alone)
        flush_rows(reader);
    note(reader, bzd_row_loader_begin_item(&reader->rows, id));
    end_row(reader);
    if (goes_alone)
        flush_rows(reader);
    else
        reader->greatest_owned = found;
    return 1;
}

/** Reads the ids of the current consumer's pending entries, and returns their number. */
static uint64_t take_all_owned(struct rdb_reader *reader) {
    reader->rows.tree = 1;
    reader->rows.prefix = bzd_row_owner(reader->group_number, reader->consumer);
    reader->greatest_owned = (void *)reader->pending.data;
    const uint64_t count = take_each(reader, take_owned);
    flush_rows(reader);
    return count;
}

/**
 * Adds the rows of the pending entries. No id is repeated, because each entry was found by its id and given
 * one owner.
 */
static void put_all_pending(struct rdb_reader *reader) {
    const struct bzd_stream_pending *all = (void *)reader->pending.data;
    reader->rows.tree = 0;
    reader->rows.prefix = bzd_row_section(BZD_ROW_PENDING + reader->group_number);
    for (size_t i = 0; i * sizeof *all < reader->pending.size && is_building(reader); i++) {
        uint8_t value[BZD_PENDING_VALUE_MAX];
        note(reader, bzd_row_loader_begin_item(&reader->rows, all[i].id));
        append(reader, &reader->rows.bytes, NULL, bzd_stream_encode_pending(&all[i], value));
        end_row(reader);
    }
    flush_rows(reader);
}

/** Reads a consumer, and returns the number of its pending entries. */
static uint64_t take_consumer(struct rdb_reader *reader) {
    struct bzd_slice name = bzd_rdb_take_string(reader->from, &reader->scratch);
    blitzdb_stream_consumer consumer = {name.data, name.size, .seen_ms = take_time(reader->from, 0)};
    consumer.active_ms =
        reader->encoding >= BZD_RDB_STREAM_3 ? take_time(reader->from, -1) : consumer.seen_ms;
    reader->consumer++;
    if (is_building(reader))
        note(reader, blitzdb_stream_create_consumer(reader->stream, NULL, 0, reader->group.data,
                                                    reader->group.size, &consumer));
    return take_all_owned(reader);
}

/**
 * Derives a group's count of read entries from its last id, because the oldest encoding does not store that
 * count. The count is known only if the id is at either end of the stream. Otherwise the result is -1.
 */
static int64_t entries_up_to(const blitzdb_stream_info *info, blitzdb_stream_id id) {
    return info->length == 0 ? 0 : bzd_stream_added_up_to(info, id);
}

static uint64_t take_group(struct rdb_reader *reader) {
    struct bzd_rdb_cursor *from = reader->from;
    struct bzd_slice name = bzd_rdb_take_string(from, &reader->group_scratch);
    blitzdb_stream_group group = {name.data, name.size, .last_id = take_id(from)};
    group.entries_read = reader->encoding >= BZD_RDB_STREAM_2 ? (int64_t)bzd_rdb_take_length(from)
                                                              : entries_up_to(&reader->info, group.last_id);
    if (bzd_rdb_require(from, group.entries_read >= -1) && is_building(reader))
        note(reader, blitzdb_stream_create_group(reader->stream, NULL, 0, &group, 0));
    reader->group = name;
    uint64_t left = take_all_pending(reader);
    left -= take_each(reader, take_consumer);
    reader->consumer = 0;
    left -= reader->encoding >= BZD_RDB_STREAM_5 ? take_all_owned(reader) : 0;
    bzd_rdb_require(from, left == 0);
    put_all_pending(reader);
    reader->group_number++;
    return 1;
}

static uint64_t pass_message(struct rdb_reader *reader) {
    (void)bzd_rdb_take_string(reader->from, &reader->scratch);
    (void)take_id(reader->from);
    return 1;
}

static uint64_t pass_producer(struct rdb_reader *reader) {
    (void)bzd_rdb_take_string(reader->from, &reader->scratch);
    return take_each(reader, pass_message);
}

static void take_entries_and_ids(struct rdb_reader *reader) {
    blitzdb_stream_info *info = &reader->info;
    info->added = take_each(reader, take_node);
    flush_rows(reader);
    bzd_rdb_require(reader->from, bzd_rdb_take_length(reader->from) == info->length);
    info->last_id = take_id(reader->from);
    if (reader->encoding >= BZD_RDB_STREAM_2) {
        (void)take_id(reader->from); /* the first id, which is already known */
        info->max_removed_id = take_id(reader->from);
        info->added = bzd_rdb_take_length(reader->from);
    }
}

static void set_ids(struct rdb_reader *reader, uint64_t added) {
    reader->info.added = added;
    if (is_building(reader))
        note(reader, blitzdb_stream_set_ids(reader->stream, NULL, 0, &reader->info, 0));
}

void bzd_rdb_stream_read(struct bzd_rdb_cursor *from, unsigned encoding, blitzdb *stream) {
    struct rdb_reader reader = {.from = from,
                                .encoding = encoding,
                                .stream = stream,
                                .list.env = from->env,
                                .rows = {.stream = stream, .bytes.env = from->env},
                                .pending.env = from->env};
    take_entries_and_ids(&reader);
    /* Creating a group caps its count of read entries at `added`. The stored count can be larger if XSETID
     * has lowered `added`, so `added` is set to its maximum until the groups exist. */
    const uint64_t added = reader.info.added;
    set_ids(&reader, INT64_MAX);
    reader.info.added = added;
    (void)take_each(&reader, take_group);
    set_ids(&reader, added);
    if (encoding >= BZD_RDB_STREAM_4) {
        (void)take_id(from); /* two limits, stored like an id */
        (void)take_each(&reader, pass_producer);
        (void)take_id(from); /* two counters, stored like an id */
    }
    bzd_buffer_deinit(&reader.pending);
    bzd_buffer_deinit(&reader.list);
    bzd_buffer_deinit(&reader.rows.bytes);
    bzd_free(from->env, reader.scratch.unpacked);
    bzd_free(from->env, reader.group_scratch.unpacked);
}
