#include "dump/packed.h"

enum { PACKED_LONG_SIZE = 254, PACKED_END = 255 };

static void begin_intset(struct bzd_rdb_packed *packed) {
    unsigned width = (unsigned)bzd_rdb_take_number(&packed->cursor, 4);
    packed->width = bzd_rdb_require(&packed->cursor, width == 2 || width == 4 || width == 8) ? width : 2;
    packed->count = bzd_rdb_take_number(&packed->cursor, 4);
}

/** Reads the header of a form that has an end mark. */
static void begin_marked(struct bzd_rdb_packed *packed, size_t size) {
    struct bzd_rdb_cursor *cursor = &packed->cursor;
    if (!bzd_rdb_require(cursor, size > 0 && (uint8_t)cursor->end[-1] == PACKED_END))
        return;
    cursor->end--;
    if (packed->form == BZD_RDB_ZIPMAP) {
        uint64_t pairs = bzd_rdb_take_byte(cursor);
        packed->count = pairs < PACKED_LONG_SIZE ? 2 * pairs : UINT64_MAX;
        return;
    }
    bzd_rdb_require(cursor, bzd_rdb_take_number(cursor, 4) == size);
    if (packed->form == BZD_RDB_ZIPLIST)
        packed->last_size = size - 1 - bzd_rdb_take_number(cursor, 4);
    uint64_t count = bzd_rdb_take_number(cursor, 2);
    packed->count = count < UINT16_MAX ? count : UINT64_MAX;
}

void bzd_rdb_packed_begin(struct bzd_rdb_packed *packed, enum bzd_rdb_form form, struct bzd_slice bytes) {
    *packed = (struct bzd_rdb_packed){.cursor = bzd_rdb_cursor_of(bytes), .form = form, .count = 1};
    if (form == BZD_RDB_INTSET)
        begin_intset(packed);
    else if (form != BZD_RDB_PLAIN)
        begin_marked(packed, bytes.size);
}

bool bzd_rdb_packed_has_more(struct bzd_rdb_packed *packed) {
    struct bzd_rdb_cursor *cursor = &packed->cursor;
    if (cursor->at != cursor->end)
        return bzd_rdb_is_good(cursor);
    bzd_rdb_require(cursor, packed->count == packed->taken || packed->count == UINT64_MAX);
    bzd_rdb_require(cursor, packed->size_before == packed->last_size);
    return false;
}

/** Reads a size in a ziplist or zipmap, which is one byte, or a mark and four bytes. */
static uint64_t take_size(struct bzd_rdb_cursor *cursor) {
    uint64_t size = bzd_rdb_take_byte(cursor);
    bzd_rdb_require(cursor, size != PACKED_END);
    return size == PACKED_LONG_SIZE ? bzd_rdb_take_number(cursor, 4) : size;
}

static int64_t take_ziplist_integer(struct bzd_rdb_cursor *cursor, int kind) {
    static const unsigned widths[] = {2, 4, 8, 3}; /* for the kinds 0xC0, 0xD0, 0xE0 and 0xF0 */
    if (kind == 0xFE)
        return bzd_rdb_take_signed(cursor, 1);
    if (kind > 0xF0)
        return kind - 0xF1;
    bzd_rdb_require(cursor, (kind & 0xF) == 0);
    return bzd_rdb_take_signed(cursor, widths[kind >> 4 & 3]);
}

static struct bzd_slice take_of_ziplist(struct bzd_rdb_packed *packed, struct bzd_rdb_scratch *scratch) {
    struct bzd_rdb_cursor *cursor = &packed->cursor;
    const char *begin = cursor->at;
    bzd_rdb_require(cursor, take_size(cursor) == packed->size_before);
    int kind = bzd_rdb_take_if(cursor, 0xC0, 0xFE);
    struct bzd_slice item = kind < 0 ? bzd_rdb_take_bytes(cursor, bzd_rdb_take_length(cursor))
                                     : bzd_rdb_digits(take_ziplist_integer(cursor, kind), scratch);
    packed->size_before = (uint64_t)(cursor->at - begin);
    return item;
}

/** Returns a string. For an integer, it sets `*number_out` and returns a slice whose `data` is NULL. */
static struct bzd_slice take_listpack_content(struct bzd_rdb_cursor *cursor, int64_t *number_out) {
    static const unsigned widths[] = {8, 2, 3, 4}; /* for the kinds 0xF4, 0xF1, 0xF2 and 0xF3 */
    uint64_t kind = bzd_rdb_take_byte(cursor);
    if (kind < 0x80) {
        *number_out = (int64_t)kind;
    } else if (kind < 0xC0) {
        return bzd_rdb_take_bytes(cursor, kind & 0x3F);
    } else if (kind < 0xF0) { /* The item is a 13-bit integer, or a string with a 12-bit size. */
        uint64_t bits = (kind & 0x1F) << 8 | bzd_rdb_take_byte(cursor);
        if (kind >= 0xE0)
            return bzd_rdb_take_bytes(cursor, bits);
        *number_out = (int64_t)(bits ^ 0x1000) - 0x1000;
    } else if (kind == 0xF0) {
        return bzd_rdb_take_bytes(cursor, bzd_rdb_take_number(cursor, 4));
    } else {
        bzd_rdb_require(cursor, kind <= 0xF4);
        *number_out = bzd_rdb_take_signed(cursor, widths[kind & 3]);
    }
    return bzd_slice_of(NULL, 0);
}

/**
 * Reads an item and checks the size after it, which has seven bits in each byte, highest first. Some sizes
 * begin with a zero byte.
 */
static struct bzd_slice take_of_listpack(struct bzd_rdb_cursor *cursor, int64_t *number_out) {
    const char *begin = cursor->at;
    struct bzd_slice item = take_listpack_content(cursor, number_out);
    uint64_t size = (uint64_t)(cursor->at - begin);
    uint64_t stored_size = bzd_rdb_take_byte(cursor);
    for (int byte; stored_size < size && (byte = bzd_rdb_take_if(cursor, 0x80, 0xFF)) >= 0;)
        stored_size = stored_size << 7 | ((unsigned)byte & 0x7F);
    bzd_rdb_require(cursor, stored_size == size);
    return item;
}

static struct bzd_slice take_of_intset(struct bzd_rdb_packed *packed, struct bzd_rdb_scratch *scratch) {
    int64_t before = packed->number;
    packed->number = bzd_rdb_take_signed(&packed->cursor, packed->width);
    bzd_rdb_require(&packed->cursor, packed->taken == 1 || packed->number > before);
    return bzd_rdb_digits(packed->number, scratch);
}

static struct bzd_slice take_of_zipmap(struct bzd_rdb_cursor *cursor, bool is_value) {
    uint64_t size = take_size(cursor);
    uint64_t spare = is_value ? bzd_rdb_take_byte(cursor) : 0;
    struct bzd_slice item = bzd_rdb_take_bytes(cursor, size);
    (void)bzd_rdb_take_bytes(cursor, spare);
    return item;
}

struct bzd_slice bzd_rdb_packed_take(struct bzd_rdb_packed *packed, struct bzd_rdb_scratch *scratch) {
    struct bzd_rdb_cursor *cursor = &packed->cursor;
    packed->taken++;
    switch (packed->form) {
    case BZD_RDB_ZIPLIST:
        return take_of_ziplist(packed, scratch);
    case BZD_RDB_LISTPACK: {
        const struct bzd_slice item = take_of_listpack(cursor, &packed->number);
        return item.data != NULL ? item : bzd_rdb_digits(packed->number, scratch);
    }
    case BZD_RDB_INTSET:
        return take_of_intset(packed, scratch);
    case BZD_RDB_ZIPMAP:
        return take_of_zipmap(cursor, packed->taken % 2 == 0);
    default:
        return bzd_rdb_take_bytes(cursor, (uint64_t)(cursor->end - cursor->at));
    }
}

uint64_t bzd_rdb_packed_decode_integer(struct bzd_rdb_cursor *cursor) {
    int64_t number = 0;
    const struct bzd_slice item = take_of_listpack(cursor, &number);
    bzd_rdb_require(cursor, item.data == NULL || bzd_parse_integer(item, &number));
    return (uint64_t)number;
}
