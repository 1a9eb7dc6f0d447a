#include "dump/stream_write.h"

#include <string.h>

#include "collections/scope.h"
#include "streams/rows.h"

/* A node is closed at Redis's default limits. The AT_ offsets are relative to the start of the node's
 * listpack. */
enum { LISTPACK_ENTRIES = 100, LISTPACK_BYTES = 4096, AT_ITEMS = 4, AT_ENTRIES = 6 };

struct rdb_writer {
    struct bzd_rdb_payload *to;
    const struct bzd_value *stream;
    const blitzdb_dump_options *options;
    unsigned version;
    uint32_t nodes;
    bool has_ambiguous_size; /* An item has a size that Redis 8.8 encodes differently from older versions. */
    struct {
        blitzdb_stream_id id;
        struct bzd_slice list;         /* the field list of its first entry, borrowed from the stream */
        size_t name_count, name_bytes; /* the number and the total size of the names in `list` */
        size_t at, items, bytes;
        unsigned entries; /* 0 if no node is open */
    } node;
    struct bzd_stream_group group; /* the consumer group that is being written */
    struct bzd_rows groups;        /* the groups that have yet to be visited */
    struct bzd_rows unowned;   /* the group's pending ids without a consumer that have yet to be written */
    struct bzd_rows consumers; /* the group's consumers that have yet to be written */
};

static void put_id(struct bzd_rdb_payload *to, blitzdb_stream_id id) {
    bzd_rdb_put_length(to, id.ms);
    bzd_rdb_put_length(to, id.sequence);
}

static void put_raw_id(struct bzd_rdb_payload *to, blitzdb_stream_id id) {
    bzd_rdb_put_number(to, __builtin_bswap64(id.ms), 8);
    bzd_rdb_put_number(to, __builtin_bswap64(id.sequence), 8);
}

/** Overwrites a number that was not known when it was written. */
static void patch(struct bzd_rdb_payload *to, size_t at, uint64_t number, unsigned size) {
    for (unsigned i = 0; i < size && to->data != NULL; i++)
        to->data[at + i] = (char)(number >> (8 * i));
}

/** Writes a length in 32 bits, and returns the offset after it for patch_length(). */
static size_t put_long_length(struct bzd_rdb_payload *to, uint32_t length) {
    bzd_rdb_put_number(to, BZD_RDB_LENGTH_32 | (uint64_t)__builtin_bswap32(length) << 8, 5);
    return to->size;
}

static void patch_length(struct bzd_rdb_payload *to, size_t end_offset, uint32_t length) {
    patch(to, end_offset - 4, __builtin_bswap32(length), 4);
}

/**
 * Ends a listpack item by writing its size (the backlen). Up to Redis 8.6, the sizes 2^14 - 1, 2^21 - 1 and
 * 2^28 - 1 take an extra byte.
 */
static void end_item(struct rdb_writer *writer, uint64_t size) {
    unsigned shift = 0;
    bool is_old = writer->options->stream_version < BLITZDB_RDB_REDIS_8_8 &&
                  (writer->options->flags & BLITZDB_DUMP_FOR_VALKEY) == 0;
    writer->has_ambiguous_size |= size + 1 == 1 << 14 || size + 1 == 1 << 21 || size + 1 == 1 << 28;
    while (size > 127 && (size + is_old) >> shift > 127)
        shift += 7;
    bzd_rdb_put_number(writer->to, size >> shift, 1);
    for (; shift > 0; shift -= 7)
        bzd_rdb_put_number(writer->to, size >> (shift - 7) | 0x80, 1);
}

/** Writes an item for an integer: its kind, its bytes and the backlen. */
static inline void put_integer(struct bzd_rdb_payload *to, uint64_t number) {
    if (number < 0x80) {
        bzd_rdb_put_number(to, number | 1 << 8, 2);
    } else if (number + 0x8000 <= UINT16_MAX) {
        bzd_rdb_put_number(to, 0xF1 | (number & UINT16_MAX) << 8 | 3 << 24, 4);
    } else if (number + 0x80000000 <= UINT32_MAX) {
        bzd_rdb_put_number(to, 0xF3 | (number & UINT32_MAX) << 8 | UINT64_C(5) << 40, 6);
    } else {
        bzd_rdb_put_number(to, 0xF4 | number << 8, 8);
        bzd_rdb_put_number(to, number >> 56 | 9 << 8, 2);
    }
}

/** Writes a name or a value, and returns the size of its text. */
static size_t put_item(struct rdb_writer *writer, struct bzd_slice text) {
    struct bzd_rdb_payload *to = writer->to;
    const size_t size = text.size;
    int64_t number;
    if (bzd_rdb_is_integer(text, &number)) {
        put_integer(to, (uint64_t)number);
    } else if (size > 0 && size < 1 << 6 && bzd_rdb_has_room(to, size + 2)) {
        uint8_t *item = (uint8_t *)to->data + to->size;
        to->size += size + 2;
        item[0] = (uint8_t)(0x80 | size);
        item[1 + size] = (uint8_t)(1 + size);
        bzd_rdb_copy(item + 1, text.data, size);
    } else {
        const unsigned header_size = size < 1 << 6 ? 1 : size < 1 << 12 ? 2 : 5;
        const uint64_t header = header_size == 1   ? 0x80 | size
                                : header_size == 2 ? __builtin_bswap16((uint16_t)(0xE000 | size))
                                                   : 0xF0 | (uint64_t)size << 8;
        bzd_rdb_put_number(to, header, header_size);
        bzd_rdb_put_bytes(to, text.data, size);
        end_item(writer, header_size + size);
    }
    return size;
}

/** Writes and returns the number of names in a field list. `names_out` receives a cursor at the first name.
 */
static size_t put_name_count(struct rdb_writer *writer, struct bzd_slice list, struct bzd_cursor *names_out) {
    *names_out = bzd_cursor_over(list);
    const uint64_t stored = bzd_cursor_varint(names_out);
    const size_t count = stored < list.size ? (size_t)stored : 0;
    put_integer(writer->to, count);
    return count;
}

static inline size_t put_next_item(struct rdb_writer *writer, struct bzd_cursor *strings) {
    return put_item(writer, bzd_cursor_sized(strings, BLITZDB_SIZE_MAX));
}

static void begin_node(struct rdb_writer *writer, const struct bzd_stream_entry *first) {
    struct bzd_rdb_payload *to = writer->to;
    struct bzd_cursor names;
    writer->nodes++;
    to->defers_flush = true;
    bzd_rdb_put_length(to, sizeof first->id);
    put_raw_id(to, first->id);
    writer->node.id = first->id;
    writer->node.at = put_long_length(to, 0);
    writer->node.list = first->list;
    bzd_rdb_put_number(to, 0, AT_ENTRIES);
    put_integer(to, LISTPACK_ENTRIES);
    put_integer(to, 0);
    writer->node.name_count = put_name_count(writer, first->list, &names);
    for (size_t i = 0; i < writer->node.name_count; i++)
        writer->node.name_bytes += put_next_item(writer, &names);
    put_integer(to, 0);
    writer->node.items = 4 + writer->node.name_count;
}

static void end_node(struct rdb_writer *writer) {
    struct bzd_rdb_payload *to = writer->to;
    size_t at = writer->node.at;
    bzd_rdb_put_number(to, 0xFF, 1);
    const uint32_t size = (uint32_t)(to->size - at);
    const uint64_t items = writer->node.items < UINT16_MAX ? writer->node.items : UINT16_MAX;
    patch_length(to, at, size);
    patch(to, at, size | items << 8 * AT_ITEMS | (uint64_t)writer->node.entries << 8 * AT_ENTRIES,
          AT_ENTRIES + 1);
    to->defers_flush = false;
    bzd_rdb_payload_flush(to);
    memset(&writer->node, 0, sizeof writer->node);
}

/**
 * Writes an entry, and ends the node if it is then full. That rule does not depend on the encoded bytes, so
 * the nodes can be counted with a payload that ignores all writes.
 */
static void put_entry(struct rdb_writer *writer, const struct bzd_stream_entry *entry) {
    enum { FIELD_OVERHEAD = 2 };
    struct bzd_rdb_payload *to = writer->to;
    struct bzd_cursor names, values = bzd_cursor_over(entry->values);
    if (writer->node.entries == 0)
        begin_node(writer, entry);
    const bool is_same =
        writer->node.list.data == entry->list.data || bzd_slice_equal(writer->node.list, entry->list);
    put_integer(to, is_same ? BZD_RDB_ENTRY_SAME_NAMES : 0);
    put_integer(to, entry->id.ms - writer->node.id.ms);
    put_integer(to, entry->id.sequence - writer->node.id.sequence);
    const size_t count = is_same ? writer->node.name_count : put_name_count(writer, entry->list, &names);
    size_t bytes = count * FIELD_OVERHEAD + (is_same ? writer->node.name_bytes : 0);
    for (size_t left = count; left > 0; left--) {
        if (!is_same)
            bytes += put_next_item(writer, &names);
        bytes += left > 1 ? put_next_item(writer, &values)
                          : put_item(writer, bzd_slice_of(values.at, (size_t)(values.end - values.at)));
    }
    const size_t items = is_same ? 3 + count : 4 + 2 * count;
    put_integer(to, items);
    writer->node.items += items + 1;
    writer->node.bytes += bytes;
    if (++writer->node.entries == LISTPACK_ENTRIES || writer->node.bytes >= LISTPACK_BYTES)
        end_node(writer);
}

/** Writes and counts the nodes. If `only_counts` is true, the payload has not begun, and ignores all writes.
 */
static void put_nodes(struct rdb_writer *writer, bool only_counts) {
    /* Each slot keeps a field list, so that lists which alternate are not looked up for every entry. */
    enum { SLOTS = 16 };
    struct bzd_stream_entry recent[SLOTS] = {0};
    struct bzd_rows rows;
    bzd_rows_of_entries(&rows, writer->stream, BZD_ID_MIN, BZD_ID_MAX);
    while ((writer->to->data != NULL || only_counts) && bzd_rows_next(&rows)) {
        const blitzdb_element row = bzd_row_at(&rows.place);
        struct bzd_stream_entry *entry = &recent[bzd_row_list_number(&row) % SLOTS];
        bzd_entry_of_row(writer->stream, &row, entry);
        put_entry(writer, entry);
    }
    if (writer->node.entries > 0)
        end_node(writer);
}

static void put_entries_and_ids(struct rdb_writer *writer, const blitzdb_stream_info *info) {
    struct bzd_rdb_payload *to = writer->to;
    /* The count takes 32 bits even if it is small, so that the payloads equal those of release 0.1.1. */
    const size_t count_end = put_long_length(to, writer->nodes);
    if (info->length > 0)
        put_nodes(writer, false);
    if (to->output == NULL)
        patch_length(to, count_end, writer->nodes);
    bzd_rdb_put_length(to, info->length);
    put_id(to, info->last_id);
    if (writer->version >= BLITZDB_RDB_REDIS_7) {
        put_id(to, info->first_id);
        put_id(to, info->max_removed_id);
        bzd_rdb_put_length(to, info->added);
    }
}

/**
 * Sets `rows_out` to the group's pending rows or, if `consumer` is not NULL, to that consumer's ids. Returns
 * their number.
 */
static uint64_t select_pending(const struct rdb_writer *writer, const struct bzd_stream_consumer *consumer,
                               struct bzd_rows *rows_out) {
    bzd_rows_of_pending(rows_out, writer->stream, writer->group.number, consumer, BZD_ID_MIN, BZD_ID_MAX);
    return bzd_rows_left(rows_out);
}

static void put_all_pending(struct rdb_writer *writer) {
    struct bzd_rows rows;
    bzd_rdb_put_length(writer->to, select_pending(writer, NULL, &rows));
    while (bzd_rows_next(&rows)) {
        const blitzdb_element row = bzd_row_at(&rows.place);
        const struct bzd_stream_pending pending = bzd_pending_of_row(&row, bzd_rows_id(&rows));
        put_raw_id(writer->to, pending.id);
        bzd_rdb_put_number(writer->to, (uint64_t)pending.delivered_ms, 8);
        bzd_rdb_put_length(writer->to, pending.deliveries);
    }
}

static void put_raw_ids(struct rdb_writer *writer, struct bzd_rows *rows) {
    while (bzd_rows_next(rows))
        put_raw_id(writer->to, bzd_rows_id(rows));
}

static void put_time(struct rdb_writer *writer, int64_t time_ms) {
    bool is_replayed = time_ms == 1 && writer->options->replayed_ms != 0;
    bzd_rdb_put_number(writer->to, (uint64_t)(is_replayed ? writer->options->replayed_ms : time_ms), 8);
}

/**
 * Returns the number of unowned pending entries that must be assigned to a consumer. RDB versions before 14
 * require every pending entry to have one.
 */
static uint64_t count_orphans(const struct rdb_writer *writer) {
    return writer->version < BLITZDB_RDB_REDIS_8_8 ? bzd_rows_left(&writer->unowned) : 0;
}

/** Writes the name of the current group or consumer, and returns its row. */
static blitzdb_element put_row_name(struct rdb_writer *writer, const struct bzd_rows *rows) {
    const blitzdb_element row = bzd_row_at(&rows->place);
    bzd_rdb_put_string(writer->to, (const uint8_t *)row.data + rows->prefix_size,
                       row.size - rows->prefix_size);
    return row;
}

/** Writes the part of a consumer that follows its name. */
static void put_consumer(struct rdb_writer *writer, const struct bzd_stream_consumer *consumer) {
    const uint64_t orphans = count_orphans(writer);
    struct bzd_rows owned;
    put_time(writer, consumer->seen_ms);
    if (writer->version >= BLITZDB_RDB_REDIS_7_2)
        put_time(writer, consumer->active_ms);
    bzd_rdb_put_length(writer->to, orphans + select_pending(writer, consumer, &owned));
    if (orphans > 0)
        put_raw_ids(writer, &writer->unowned);
    put_raw_ids(writer, &owned);
}

/** Makes the next group the current group, and writes its name if the payload has begun. Returns false if
 * there is none. */
static bool next_group(struct rdb_writer *writer) {
    if (!bzd_rows_next(&writer->groups))
        return false;
    const blitzdb_element row = put_row_name(writer, &writer->groups);
    writer->group = bzd_group_of_row(&row);
    (void)select_pending(writer, &(struct bzd_stream_consumer){0}, &writer->unowned);
    bzd_rows_of_consumers(&writer->consumers, writer->stream, BZD_ROW_CONSUMER, writer->group.number);
    return true;
}

static void put_group(struct rdb_writer *writer) {
    put_id(writer->to, writer->group.last_id);
    if (writer->version >= BLITZDB_RDB_REDIS_7)
        bzd_rdb_put_length(writer->to, (uint64_t)writer->group.entries_read);
    put_all_pending(writer);
    const bool lacks_consumer = bzd_rows_left(&writer->consumers) == 0 && count_orphans(writer) > 0;
    bzd_rdb_put_length(writer->to, bzd_rows_left(&writer->consumers) + lacks_consumer);
    if (lacks_consumer) { /* A new consumer with an empty name takes the entries. */
        bzd_rdb_put_length(writer->to, 0);
        put_consumer(writer, &(struct bzd_stream_consumer){.number = 1, .active_ms = -1});
    }
    while (bzd_rows_next(&writer->consumers)) {
        const blitzdb_element row = put_row_name(writer, &writer->consumers);
        const struct bzd_stream_consumer consumer = bzd_consumer_of_row(&row);
        put_consumer(writer, &consumer);
    }
    if (writer->version >= BLITZDB_RDB_REDIS_8_8) {
        bzd_rdb_put_length(writer->to, bzd_rows_left(&writer->unowned));
        put_raw_ids(writer, &writer->unowned);
    }
}

/**
 * Raises the RDB version to the one that a part of the stream needs. If the options do not allow that
 * version, it records the loss of that part instead.
 */
static void require_version(struct rdb_writer *writer, unsigned version, uint32_t loss) {
    const bool is_foreign =
        version > BLITZDB_RDB_REDIS_7_2 && (writer->options->flags & BLITZDB_DUMP_FOR_VALKEY) != 0;
    if (is_foreign || version > writer->options->stream_version)
        writer->to->losses |= loss;
    else if (version > writer->version)
        writer->version = version;
}

static void choose_version(struct rdb_writer *writer, const blitzdb_stream_info *info) {
    bzd_rows_of_groups(&writer->groups, writer->stream);
    if (bzd_rows_left(&writer->groups) > 0 || info->added != info->length ||
        (info->max_removed_id.ms | info->max_removed_id.sequence) != 0)
        require_version(writer, BLITZDB_RDB_REDIS_7, BLITZDB_RDB_LOST_STREAM_COUNTERS);
    while (next_group(writer)) {
        if (bzd_rows_left(&writer->consumers) > 0)
            require_version(writer, BLITZDB_RDB_REDIS_7_2, BLITZDB_RDB_LOST_ACTIVE_TIMES);
        if (bzd_rows_left(&writer->unowned) > 0)
            require_version(writer, BLITZDB_RDB_REDIS_8_8, BLITZDB_RDB_LOST_UNOWNED_STATE);
    }
}

/**
 * Writes the whole stream. It is not inlined, because addressing the large writer on the stack would take
 * more code.
 */
static __attribute__((noinline)) void put_stream(struct rdb_writer *writer) {
    static const uint8_t encodings[] = {[BLITZDB_RDB_REDIS_5] = BZD_RDB_STREAM,
                                        [BLITZDB_RDB_REDIS_7] = BZD_RDB_STREAM_2,
                                        [BLITZDB_RDB_REDIS_7_2] = BZD_RDB_STREAM_3,
                                        [BLITZDB_RDB_REDIS_8_8] = BZD_RDB_STREAM_5};
    /* The section on idempotent producers: Redis's default limits, no producers, and counters of 0. */
    static const uint8_t no_producers[] = {0x40, 100, 0x40, 100, 0, 0, 0};
    struct bzd_rdb_payload *to = writer->to;
    blitzdb_stream_info info = bzd_rows_info(writer->stream);
    choose_version(writer, &info);
    /* When writing to an output callback, count the nodes first, because flushed bytes cannot be patched. */
    if ((writer->options->flags & BLITZDB_DUMP_WITHOUT_ENTRIES) != 0)
        info = (blitzdb_stream_info){.added = info.added};
    else if (to->output != NULL)
        put_nodes(writer, true);
    /* An older Redis does not validate listpacks in a file, and would misread the newer form of the size.
     * Using the newer stream encoding makes it refuse the file instead. */
    if (writer->has_ambiguous_size)
        require_version(writer, BLITZDB_RDB_REDIS_8_8, 0);
    bzd_rdb_payload_begin_as(to, encodings[writer->version], writer->version);
    put_entries_and_ids(writer, &info);
    bzd_rows_of_groups(&writer->groups, writer->stream);
    bzd_rdb_put_length(to, bzd_rows_left(&writer->groups));
    while (next_group(writer))
        put_group(writer);
    if (writer->version == BLITZDB_RDB_REDIS_8_8)
        bzd_rdb_put_bytes(to, no_producers, sizeof no_producers);
}

blitzdb_status bzd_rdb_stream_write(struct bzd_rdb_payload *payload, blitzdb *stream,
                                    const blitzdb_dump_options *options) {
    struct rdb_writer writer = {payload, &stream->scope->value->value, options,
                                .version = BLITZDB_RDB_REDIS_5};
    put_stream(&writer);
    return payload->data != NULL ? BLITZDB_OK : BLITZDB_NO_MEMORY;
}
