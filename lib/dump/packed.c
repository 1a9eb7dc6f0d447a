#include "rdb/packed.h"

enum { LONG_SIZE = 254, END = 255 };

static void begin_intset(struct bzs_rdb_packed *packed) {
    unsigned width = (unsigned)bzs_rdb_take_number(&packed->cursor, 4);
    packed->width = bzs_rdb_require(&packed->cursor, width == 2 || width == 4 || width == 8) ? width : 2;
    packed->count = bzs_rdb_take_number(&packed->cursor, 4);
}

/** The forms that have an end mark. */
static void begin_marked(struct bzs_rdb_packed *packed, size_t size) {
    struct bzs_rdb_cursor *cursor = &packed->cursor;
    if (!bzs_rdb_require(cursor, size > 0 && (uint8_t)cursor->end[-1] == END))
        return;
    cursor->end--;
    if (packed->form == BZS_RDB_ZIPMAP) {
        uint64_t pairs = bzs_rdb_take_number(cursor, 1);
        packed->count = pairs < LONG_SIZE ? 2 * pairs : UINT64_MAX;
        return;
    }
    bzs_rdb_require(cursor, bzs_rdb_take_number(cursor, 4) == size);
    if (packed->form == BZS_RDB_ZIPLIST)
        packed->last_size = size - 1 - bzs_rdb_take_number(cursor, 4);
    uint64_t count = bzs_rdb_take_number(cursor, 2);
    packed->count = count < UINT16_MAX ? count : UINT64_MAX;
}

void bzs_rdb_packed_begin(struct bzs_rdb_packed *packed, enum bzs_rdb_form form, struct bzs_slice bytes) {
    *packed = (struct bzs_rdb_packed){.cursor = bzs_rdb_over(bytes), .form = form, .count = 1};
    if (form == BZS_RDB_INTSET)
        begin_intset(packed);
    else if (form != BZS_RDB_PLAIN)
        begin_marked(packed, bytes.size);
}

bool bzs_rdb_packed_has_more(struct bzs_rdb_packed *packed) {
    struct bzs_rdb_cursor *cursor = &packed->cursor;
    if (cursor->at != cursor->end)
        return bzs_rdb_is_good(cursor);
    bzs_rdb_require(cursor, packed->count == packed->taken || packed->count == UINT64_MAX);
    bzs_rdb_require(cursor, packed->size_before == packed->last_size);
    return false;
}

/** A size in a ziplist or zipmap: one byte, or a mark and four. */
static uint64_t take_size(struct bzs_rdb_cursor *cursor) {
    uint64_t size = bzs_rdb_take_number(cursor, 1);
    bzs_rdb_require(cursor, size != END);
    return size == LONG_SIZE ? bzs_rdb_take_number(cursor, 4) : size;
}

static int64_t take_ziplist_integer(struct bzs_rdb_cursor *cursor, int kind) {
    static const unsigned widths[] = {2, 4, 8, 3}; /* of 0xC0, 0xD0, 0xE0, 0xF0 */
    if (kind == 0xFE)
        return bzs_rdb_take_signed(cursor, 1);
    if (kind > 0xF0)
        return kind - 0xF1;
    bzs_rdb_require(cursor, (kind & 0xF) == 0);
    return bzs_rdb_take_signed(cursor, widths[kind >> 4 & 3]);
}

static struct bzs_slice take_of_ziplist(struct bzs_rdb_packed *packed, struct bzs_rdb_room *room) {
    struct bzs_rdb_cursor *cursor = &packed->cursor;
    const char *begin = cursor->at;
    bzs_rdb_require(cursor, take_size(cursor) == packed->size_before);
    int kind = bzs_rdb_take_if(cursor, 0xC0, 0xFE);
    struct bzs_slice item = kind < 0 ? bzs_rdb_take_bytes(cursor, bzs_rdb_take_length(cursor))
                                     : bzs_rdb_digits(take_ziplist_integer(cursor, kind), room);
    packed->size_before = (uint64_t)(cursor->at - begin);
    return item;
}

static struct bzs_slice take_listpack_content(struct bzs_rdb_cursor *cursor, struct bzs_rdb_room *room) {
    static const unsigned widths[] = {8, 2, 3, 4}; /* of 0xF4, 0xF1, 0xF2, 0xF3 */
    uint64_t kind = bzs_rdb_take_number(cursor, 1);
    if (kind < 0x80)
        return bzs_rdb_digits((int64_t)kind, room);
    if (kind < 0xC0)
        return bzs_rdb_take_bytes(cursor, kind & 0x3F);
    if (kind < 0xF0) { /* an integer of 13 bits, or a size of 12 */
        uint64_t bits = (kind & 0x1F) << 8 | bzs_rdb_take_number(cursor, 1);
        return kind < 0xE0 ? bzs_rdb_digits((int64_t)(bits ^ 0x1000) - 0x1000, room)
                           : bzs_rdb_take_bytes(cursor, bits);
    }
    if (kind == 0xF0)
        return bzs_rdb_take_bytes(cursor, bzs_rdb_take_number(cursor, 4));
    bzs_rdb_require(cursor, kind <= 0xF4);
    return bzs_rdb_digits(bzs_rdb_take_signed(cursor, widths[kind & 3]), room);
}

/** The size behind an item has seven bits a byte, highest first; some sizes have a byte of zeros in front. */
static struct bzs_slice take_of_listpack(struct bzs_rdb_cursor *cursor, struct bzs_rdb_room *room) {
    const char *begin = cursor->at;
    struct bzs_slice item = take_listpack_content(cursor, room);
    uint64_t size = (uint64_t)(cursor->at - begin);
    uint64_t told = bzs_rdb_take_number(cursor, 1);
    for (int byte; told < size && (byte = bzs_rdb_take_if(cursor, 0x80, 0xFF)) >= 0;)
        told = told << 7 | ((unsigned)byte & 0x7F);
    bzs_rdb_require(cursor, told == size);
    return item;
}

static struct bzs_slice take_of_intset(struct bzs_rdb_packed *packed, struct bzs_rdb_room *room) {
    int64_t before = packed->number;
    packed->number = bzs_rdb_take_signed(&packed->cursor, packed->width);
    bzs_rdb_require(&packed->cursor, packed->taken == 1 || packed->number > before);
    return bzs_rdb_digits(packed->number, room);
}

static struct bzs_slice take_of_zipmap(struct bzs_rdb_cursor *cursor, bool is_value) {
    uint64_t size = take_size(cursor);
    uint64_t spare = is_value ? bzs_rdb_take_number(cursor, 1) : 0;
    struct bzs_slice item = bzs_rdb_take_bytes(cursor, size);
    (void)bzs_rdb_take_bytes(cursor, spare);
    return item;
}

struct bzs_slice bzs_rdb_packed_take(struct bzs_rdb_packed *packed, struct bzs_rdb_room *room) {
    struct bzs_rdb_cursor *cursor = &packed->cursor;
    packed->taken++;
    switch (packed->form) {
    case BZS_RDB_ZIPLIST:
        return take_of_ziplist(packed, room);
    case BZS_RDB_LISTPACK:
        return take_of_listpack(cursor, room);
    case BZS_RDB_INTSET:
        return take_of_intset(packed, room);
    case BZS_RDB_ZIPMAP:
        return take_of_zipmap(cursor, packed->taken % 2 == 0);
    default:
        return bzs_rdb_take_bytes(cursor, (uint64_t)(cursor->end - cursor->at));
    }
}
