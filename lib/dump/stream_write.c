#include "dump/stream_write.h"

#include <string.h>

#include "streams/rows.h"

/* A node is closed at Redis's default limits. The AT_ offsets are relative to the start of the node's
 * listpack. */
enum { LISTPACK_ENTRIES = 100, LISTPACK_BYTES = 4096, AT_ITEMS = 4, AT_ENTRIES = 6 };

struct rdb_writer {
    struct bzd_rdb_payload *to;
    blitzdb *stream;
    blitzdb_dump_options options;
    blitzdb_status status;
    unsigned version;
    uint32_t nodes;
    bool has_ambiguous_size; /* Redis 8.8 and older versions disagree on how to encode some item's size. */
    struct {
        blitzdb_stream_id id;
        struct bzd_slice names; /* the encoded field names of its first entry, borrowed from the stream */
        size_t at, items, bytes;
        unsigned entries; /* 0 if no node is open */
    } node;
    blitzdb_stream_reader group;
    uint64_t unowned; /* the group's pending entries without a consumer that have yet to be written */
};

/** Keeps the first failure, and returns 1 after any failure, which stops an iteration. */
static int note(struct rdb_writer *writer, blitzdb_status status) {
    if (writer->status == BLITZDB_OK)
        writer->status = status;
    return writer->status != BLITZDB_OK;
}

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

/** Writes a placeholder for a 32-bit length, and returns the offset after it for patch_length(). */
static size_t reserve_length(struct bzd_rdb_payload *to) {
    bzd_rdb_put_length(to, UINT32_MAX);
    return to->size;
}

static void patch_length(struct bzd_rdb_payload *to, size_t end_offset, uint32_t length) {
    patch(to, end_offset - 4, __builtin_bswap32(length), 4);
}

/**
 * Ends the listpack item that began at `begin` by writing its size (the backlen). Up to Redis 8.6, the sizes
 * 2^14 - 1, 2^21 - 1 and 2^28 - 1 take an extra byte.
 */
static void end_item(struct rdb_writer *writer, size_t begin) {
    uint64_t size = writer->to->size - begin;
    unsigned shift = 0;
    bool is_old = writer->options.stream_version < BLITZDB_RDB_REDIS_8_8 &&
                  (writer->options.flags & BLITZDB_DUMP_FOR_VALKEY) == 0;
    while (size > 127 && (size + is_old) >> shift > 127)
        shift += 7;
    bzd_rdb_put_number(writer->to, size >> shift, 1);
    for (; shift > 0; shift -= 7)
        bzd_rdb_put_number(writer->to, size >> (shift - 7) | 0x80, 1);
    writer->node.items++;
}

static void put_integer(struct rdb_writer *writer, uint64_t number) {
    writer->node.items++;
    if (number < 0x80) { /* The item has one byte, and the backlen 1 follows it. */
        bzd_rdb_put_number(writer->to, number | 1 << 8, 2);
        return;
    }
    const unsigned size = number + 0x8000 <= UINT16_MAX ? 2 : number + 0x80000000 <= UINT32_MAX ? 4 : 8;
    bzd_rdb_put_number(writer->to, size == 2 ? 0xF1 : size == 4 ? 0xF3 : 0xF4, 1);
    bzd_rdb_put_number(writer->to, number, size);
    bzd_rdb_put_number(writer->to, 1 + size, 1);
}

static void put_item(struct rdb_writer *writer, const void *data, size_t size) {
    size_t begin = writer->to->size;
    int64_t number = 0;
    if (bzd_parse_integer((struct bzd_slice){data, size}, &number)) {
        put_integer(writer, (uint64_t)number);
        return;
    }
    if (size < 1 << 6)
        bzd_rdb_put_number(writer->to, 0x80 | size, 1);
    else if (size < 1 << 12)
        bzd_rdb_put_number(writer->to, __builtin_bswap16((uint16_t)(0xE000 | size)), 2);
    else
        bzd_rdb_put_number(writer->to, 0xF0 | (uint64_t)size << 8, 5);
    bzd_rdb_put_bytes(writer->to, data, size);
    end_item(writer, begin);
}

static void begin_node(struct rdb_writer *writer, blitzdb_stream_entry first) {
    writer->to->defers_flush = true;
    bzd_rdb_put_length(writer->to, sizeof first.id);
    put_raw_id(writer->to, first.id);
    writer->node.id = first.id;
    writer->node.at = reserve_length(writer->to);
    writer->node.names = bzd_stream_entry_names(&first);
    bzd_rdb_put_number(writer->to, 0, AT_ENTRIES);
    put_integer(writer, LISTPACK_ENTRIES);
    put_integer(writer, 0);
    put_integer(writer, first.field_count);
    for (blitzdb_element field; blitzdb_stream_next_field(&first, &field);)
        put_item(writer, field.data, field.size);
    put_integer(writer, 0);
}

static void end_node(struct rdb_writer *writer) {
    struct bzd_rdb_payload *to = writer->to;
    size_t at = writer->node.at;
    bzd_rdb_put_number(to, 0xFF, 1);
    patch_length(to, at, (uint32_t)(to->size - at));
    patch(to, at, to->size - at, 4);
    patch(to, at + AT_ITEMS, writer->node.items < UINT16_MAX ? writer->node.items : UINT16_MAX, 2);
    patch(to, at + AT_ENTRIES, writer->node.entries, 1);
    to->defers_flush = false;
    bzd_rdb_payload_flush(to);
}

/**
 * Returns true if a string of this size makes an item whose size end_item() encodes differently for different
 * versions of Redis.
 */
static bool is_ambiguous_size(size_t size) {
    enum { HEADER_SIZE = 5 };
    const size_t next = size + HEADER_SIZE + 1;
    return next == (size_t)1 << 14 || next == (size_t)1 << 21 || next == (size_t)1 << 28;
}

/** Gets the next field of an entry, and adds its size to the current node. Returns false if there is none. */
static bool take_field(struct rdb_writer *writer, blitzdb_stream_entry *entry, blitzdb_element *field_out) {
    enum { ITEM_OVERHEAD = 2 };
    if (entry->field_count == 0)
        return false;
    (void)blitzdb_stream_next_field(entry, field_out);
    writer->node.bytes += field_out->size + field_out->value_size + ITEM_OVERHEAD;
    return true;
}

/**
 * Counts an entry whose fields have been taken, and returns true if the node is then full. The rule does not
 * depend on the encoded bytes, so that the nodes can be counted without writing them.
 */
static bool fill_node(struct rdb_writer *writer) {
    return ++writer->node.entries == LISTPACK_ENTRIES || writer->node.bytes >= LISTPACK_BYTES;
}

static void forget_node(struct rdb_writer *writer) {
    memset(&writer->node, 0, sizeof writer->node);
}

static int count_entry(void *user, blitzdb_stream_entry *entry) {
    struct rdb_writer *writer = user;
    writer->nodes += writer->node.entries == 0;
    for (blitzdb_element field; take_field(writer, entry, &field);)
        writer->has_ambiguous_size |= is_ambiguous_size(field.size) || is_ambiguous_size(field.value_size);
    if (fill_node(writer))
        forget_node(writer);
    return 0;
}

static int put_entry(void *user, blitzdb_stream_entry *entry) {
    struct rdb_writer *writer = user;
    if (writer->node.entries == 0)
        begin_node(writer, *entry);
    bool is_same = bzd_slice_equal(writer->node.names, bzd_stream_entry_names(entry));
    size_t first = writer->node.items;
    put_integer(writer, is_same ? BZD_RDB_ENTRY_SAME_NAMES : 0);
    put_integer(writer, entry->id.ms - writer->node.id.ms);
    put_integer(writer, entry->id.sequence - writer->node.id.sequence);
    if (!is_same)
        put_integer(writer, entry->field_count);
    for (blitzdb_element field; take_field(writer, entry, &field);) {
        if (!is_same)
            put_item(writer, field.data, field.size);
        put_item(writer, field.value, field.value_size);
    }
    put_integer(writer, writer->node.items - first);
    if (fill_node(writer)) {
        end_node(writer);
        forget_node(writer);
    }
    return writer->to->data == NULL;
}

static void put_entries_and_ids(struct rdb_writer *writer, const blitzdb_stream_info *info) {
    /* The count takes 32 bits even if it is small, so that the payloads equal those of release 0.1.1. */
    bzd_rdb_put_number(writer->to, BZD_RDB_LENGTH_32, 1);
    bzd_rdb_put_number(writer->to, __builtin_bswap32(writer->nodes), 4);
    if (info->length > 0)
        note(writer, blitzdb_stream_range(writer->stream, NULL, 0, NULL, put_entry, writer, NULL));
    if (writer->node.entries > 0)
        end_node(writer);
    bzd_rdb_put_length(writer->to, info->length);
    put_id(writer->to, info->last_id);
    if (writer->version >= BLITZDB_RDB_REDIS_7) {
        put_id(writer->to, info->first_id);
        put_id(writer->to, info->max_removed_id);
        bzd_rdb_put_length(writer->to, info->added);
    }
}

static int visit_pending(struct rdb_writer *writer, blitzdb_stream_reader whose,
                         blitzdb_stream_pending_fn see) {
    return note(writer,
                blitzdb_stream_list_pending(writer->stream, NULL, 0, &whose, NULL, see, writer, NULL));
}

static int put_pending(void *user, const blitzdb_stream_pending *pending) {
    struct rdb_writer *writer = user;
    put_raw_id(writer->to, pending->id);
    bzd_rdb_put_number(writer->to, (uint64_t)pending->delivered_ms, 8);
    bzd_rdb_put_length(writer->to, pending->deliveries);
    writer->unowned += pending->consumer == NULL;
    return 0;
}

static int put_owned(void *writer, const blitzdb_stream_pending *pending) {
    put_raw_id(((struct rdb_writer *)writer)->to, pending->id);
    return 0;
}

static int put_unowned(void *user, const blitzdb_stream_pending *pending) {
    struct rdb_writer *writer = user;
    if (pending->consumer == NULL) {
        put_raw_id(writer->to, pending->id);
        writer->unowned--;
    }
    return writer->unowned == 0;
}

static void put_time(struct rdb_writer *writer, int64_t time_ms) {
    bool is_replayed = time_ms == 1 && writer->options.replayed_ms != 0;
    bzd_rdb_put_number(writer->to, (uint64_t)(is_replayed ? writer->options.replayed_ms : time_ms), 8);
}

static bool needs_owner(const struct rdb_writer *writer) {
    return writer->unowned > 0 && writer->version < BLITZDB_RDB_REDIS_8_8;
}

static int put_consumer(void *user, const blitzdb_stream_consumer *consumer) {
    struct rdb_writer *writer = user;
    blitzdb_stream_reader whose = {writer->group.group, writer->group.group_size, consumer->name,
                                   consumer->name_size};
    bzd_rdb_put_string(writer->to, consumer->name, consumer->name_size);
    put_time(writer, consumer->seen_ms);
    if (writer->version >= BLITZDB_RDB_REDIS_7_2)
        put_time(writer, consumer->active_ms);
    bzd_rdb_put_length(writer->to, consumer->pending + (needs_owner(writer) ? writer->unowned : 0));
    if (needs_owner(writer))
        visit_pending(writer, writer->group, put_unowned);
    return visit_pending(writer, whose, put_owned);
}

static int put_group(void *user, const blitzdb_stream_group *group) {
    struct rdb_writer *writer = user;
    writer->group = (blitzdb_stream_reader){group->name, group->name_size, NULL, 0};
    bzd_rdb_put_string(writer->to, group->name, group->name_size);
    put_id(writer->to, group->last_id);
    if (writer->version >= BLITZDB_RDB_REDIS_7)
        bzd_rdb_put_length(writer->to, (uint64_t)group->entries_read);
    bzd_rdb_put_length(writer->to, group->pending);
    visit_pending(writer, writer->group, put_pending);
    bool lacks_consumer = group->consumers == 0 && needs_owner(writer);
    bzd_rdb_put_length(writer->to, group->consumers + lacks_consumer);
    if (lacks_consumer)
        return put_consumer(writer, &(blitzdb_stream_consumer){.name = "", .active_ms = -1});
    note(writer,
         blitzdb_stream_list_consumers(writer->stream, NULL, 0, &writer->group, put_consumer, writer, NULL));
    if (writer->version < BLITZDB_RDB_REDIS_8_8)
        return 0;
    bzd_rdb_put_length(writer->to, writer->unowned);
    return visit_pending(writer, writer->group, put_unowned);
}

/**
 * Raises the RDB version to the one that a part of the stream needs. If the options do not allow that
 * version, it records the loss of that part instead.
 */
static void require_version(struct rdb_writer *writer, unsigned version, uint32_t loss) {
    const bool is_foreign =
        version > BLITZDB_RDB_REDIS_7_2 && (writer->options.flags & BLITZDB_DUMP_FOR_VALKEY) != 0;
    if (is_foreign || version > writer->options.stream_version)
        writer->to->losses |= loss;
    else if (version > writer->version)
        writer->version = version;
}

static int subtract_owned(void *count, const blitzdb_stream_consumer *consumer) {
    *(uint64_t *)count -= consumer->pending;
    return 0;
}

static int require_version_for_group(void *user, const blitzdb_stream_group *group) {
    struct rdb_writer *writer = user;
    const blitzdb_stream_reader all = {group->name, group->name_size, NULL, 0};
    uint64_t unowned = group->pending;
    note(writer,
         blitzdb_stream_list_consumers(writer->stream, NULL, 0, &all, subtract_owned, &unowned, NULL));
    if (group->consumers > 0)
        require_version(writer, BLITZDB_RDB_REDIS_7_2, BLITZDB_RDB_LOST_ACTIVE_TIMES);
    if (unowned > 0)
        require_version(writer, BLITZDB_RDB_REDIS_8_8, BLITZDB_RDB_LOST_UNOWNED_STATE);
    return 0;
}

blitzdb_status bzd_rdb_stream_write(struct bzd_rdb_payload *payload, blitzdb *stream,
                                    const blitzdb_dump_options *options) {
    static const enum bzd_rdb_encoding encodings[] = {[BLITZDB_RDB_REDIS_5] = BZD_RDB_STREAM,
                                                      [BLITZDB_RDB_REDIS_7] = BZD_RDB_STREAM_2,
                                                      [BLITZDB_RDB_REDIS_7_2] = BZD_RDB_STREAM_3,
                                                      [BLITZDB_RDB_REDIS_8_8] = BZD_RDB_STREAM_5};
    /* The section on idempotent producers: Redis's default limits, no producers, and counters of 0. */
    static const uint8_t no_producers[] = {0x40, 100, 0x40, 100, 0, 0, 0};
    struct rdb_writer writer = {payload, stream, *options, .version = BLITZDB_RDB_REDIS_5};
    blitzdb_stream_info info = {0};
    note(&writer, blitzdb_stream_describe(stream, NULL, 0, &info));
    if (info.groups > 0 || info.added != info.length ||
        (info.max_removed_id.ms | info.max_removed_id.sequence) != 0)
        require_version(&writer, BLITZDB_RDB_REDIS_7, BLITZDB_RDB_LOST_STREAM_COUNTERS);
    note(&writer,
         blitzdb_stream_list_groups(stream, NULL, 0, NULL, 0, require_version_for_group, &writer, NULL));
    const bool is_bare = (options->flags & BLITZDB_DUMP_WITHOUT_ENTRIES) != 0;
    if (!is_bare && info.length > 0)
        note(&writer, blitzdb_stream_range(stream, NULL, 0, NULL, count_entry, &writer, NULL));
    forget_node(&writer);
    /* An older Redis does not validate listpacks in a file, and would misread the newer form of the size.
     * Using the newer stream encoding makes it refuse the file instead. */
    if (writer.has_ambiguous_size && payload->output != NULL)
        require_version(&writer, BLITZDB_RDB_REDIS_8_8, 0);
    bzd_rdb_payload_begin_as(payload, encodings[writer.version], writer.version);
    put_entries_and_ids(&writer, is_bare ? &(blitzdb_stream_info){.added = info.added} : &info);
    bzd_rdb_put_length(payload, info.groups);
    note(&writer, blitzdb_stream_list_groups(stream, NULL, 0, NULL, 0, put_group, &writer, NULL));
    if (writer.version == BLITZDB_RDB_REDIS_8_8)
        bzd_rdb_put_bytes(payload, no_producers, sizeof no_producers);
    return payload->data != NULL ? writer.status : BLITZDB_NO_MEMORY;
}
