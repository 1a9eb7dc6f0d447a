#include "rdb/unpack.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/floating.h"
#include "rdb/stream_read.h"

static const struct {
    uint32_t type;
    enum bzs_rdb_form form;
    bool is_counted; /* it begins with the number of its elements or packed strings */
} encodings[] = {
    [BZS_RDB_STRING] = {BLITZDB_TYPE_STRING, BZS_RDB_PLAIN, false},
    [BZS_RDB_LIST] = {BLITZDB_TYPE_LIST, BZS_RDB_PLAIN, true},
    [BZS_RDB_LIST_ZIPLIST] = {BLITZDB_TYPE_LIST, BZS_RDB_ZIPLIST, false},
    [BZS_RDB_QUICKLIST] = {BLITZDB_TYPE_LIST, BZS_RDB_ZIPLIST, true},
    [BZS_RDB_QUICKLIST_2] = {BLITZDB_TYPE_LIST, BZS_RDB_LISTPACK, true},
    [BZS_RDB_SET] = {BLITZDB_TYPE_SET, BZS_RDB_PLAIN, true},
    [BZS_RDB_SET_INTSET] = {BLITZDB_TYPE_SET, BZS_RDB_INTSET, false},
    [BZS_RDB_SET_LISTPACK] = {BLITZDB_TYPE_SET, BZS_RDB_LISTPACK, false},
    [BZS_RDB_SORTED] = {BLITZDB_TYPE_SORTED_SET, BZS_RDB_PLAIN, true},
    [BZS_RDB_SORTED_TEXT] = {BLITZDB_TYPE_SORTED_SET, BZS_RDB_PLAIN, true},
    [BZS_RDB_SORTED_ZIPLIST] = {BLITZDB_TYPE_SORTED_SET, BZS_RDB_ZIPLIST, false},
    [BZS_RDB_SORTED_LISTPACK] = {BLITZDB_TYPE_SORTED_SET, BZS_RDB_LISTPACK, false},
    [BZS_RDB_HASH] = {BLITZDB_TYPE_HASH, BZS_RDB_PLAIN, true},
    [BZS_RDB_HASH_ZIPMAP] = {BLITZDB_TYPE_HASH, BZS_RDB_ZIPMAP, false},
    [BZS_RDB_HASH_ZIPLIST] = {BLITZDB_TYPE_HASH, BZS_RDB_ZIPLIST, false},
    [BZS_RDB_HASH_LISTPACK] = {BLITZDB_TYPE_HASH, BZS_RDB_LISTPACK, false},
    [BZS_RDB_HASH_VALKEY] = {BLITZDB_TYPE_HASH, BZS_RDB_PLAIN, true},
    [BZS_RDB_HASH_EXPIRING] = {BLITZDB_TYPE_HASH, BZS_RDB_PLAIN, true},
    [BZS_RDB_HASH_EXPIRING_LISTPACK] = {BLITZDB_TYPE_HASH, BZS_RDB_LISTPACK, false},
    [BZS_RDB_STREAM] = {BLITZDB_TYPE_STREAM, BZS_RDB_PLAIN, false},
    [BZS_RDB_STREAM_2] = {BLITZDB_TYPE_STREAM, BZS_RDB_PLAIN, false},
    [BZS_RDB_STREAM_3] = {BLITZDB_TYPE_STREAM, BZS_RDB_PLAIN, false},
    [BZS_RDB_STREAM_4] = {BLITZDB_TYPE_STREAM, BZS_RDB_PLAIN, false},
    [BZS_RDB_STREAM_5] = {BLITZDB_TYPE_STREAM, BZS_RDB_PLAIN, false},
};

uint32_t bzs_rdb_type_of(unsigned encoding, unsigned version) {
    bool is_of_the_other =
        version >= BZS_RDB_VALKEY_9 ? encoding > BZS_RDB_HASH_VALKEY : encoding == BZS_RDB_HASH_VALKEY;
    if (is_of_the_other || encoding >= sizeof encodings / sizeof encodings[0])
        return BLITZDB_TYPE_NONE;
    return encodings[encoding].type;
}

void bzs_rdb_unpack_begin(struct bzs_rdb_unpack *unpack, struct bzs_rdb_cursor *from, unsigned encoding,
                          unsigned version) {
    *unpack = (struct bzs_rdb_unpack){.from = from, .type = bzs_rdb_type_of(encoding, version)};
    if (unpack->type == BLITZDB_TYPE_NONE) {
        bzs_rdb_fail(from, BZS_RDB_UNKNOWN);
        return;
    }
    unpack->encoding = encoding;
    if (encoding == BZS_RDB_HASH_EXPIRING || encoding == BZS_RDB_HASH_EXPIRING_LISTPACK)
        unpack->earliest_ms = bzs_rdb_take_number(from, 8);
    unpack->left = encodings[encoding].is_counted ? bzs_rdb_take_length(from) : 1;
}

void bzs_rdb_unpack_end(struct bzs_rdb_unpack *unpack) {
    free(unpack->name.unpacked);
    free(unpack->value.unpacked);
    free(unpack->block.unpacked);
}

static bool is_packed(const struct bzs_rdb_unpack *unpack) {
    return encodings[unpack->encoding].form != BZS_RDB_PLAIN;
}

/** Whether all is good so far, also inside the packed string. */
static bool is_good(struct bzs_rdb_unpack *unpack) {
    return bzs_rdb_require(unpack->from, bzs_rdb_is_good(&unpack->packed.cursor));
}

static void begin_packed(struct bzs_rdb_unpack *unpack) {
    enum { NODE_PLAIN = 1, NODE_PACKED = 2 };
    uint64_t node = unpack->encoding == BZS_RDB_QUICKLIST_2 ? bzs_rdb_take_length(unpack->from) : NODE_PACKED;
    bzs_rdb_require(unpack->from, node == NODE_PLAIN || node == NODE_PACKED);
    enum bzs_rdb_form form = node == NODE_PLAIN ? BZS_RDB_PLAIN : encodings[unpack->encoding].form;
    bzs_rdb_packed_begin(&unpack->packed, form, bzs_rdb_take_string(unpack->from, &unpack->block));
}

/** Goes to where the next element begins; false: there is none. */
static bool advance(struct bzs_rdb_unpack *unpack) {
    while (!bzs_rdb_packed_has_more(&unpack->packed)) {
        if (!is_good(unpack) || unpack->left == 0)
            return false;
        unpack->left--;
        if (!is_packed(unpack))
            break;
        begin_packed(unpack);
    }
    return true;
}

static struct bzs_slice take_item(struct bzs_rdb_unpack *unpack, struct bzs_rdb_room *room) {
    struct bzs_slice item = is_packed(unpack) ? bzs_rdb_packed_take(&unpack->packed, room)
                                              : bzs_rdb_take_string(unpack->from, room);
    bzs_rdb_require(unpack->from, item.size <= BLITZDB_SIZE_MAX);
    return item;
}

/** NaN for what is no number. */
static double score_of(struct bzs_slice text) {
    double score = 0;
    return bzs_parse_double(text, &score) ? score : (double)NAN;
}

static double take_score(struct bzs_rdb_unpack *unpack) {
    enum { FIRST_SPECIAL = 253 };
    static const double specials[] = {(double)NAN, HUGE_VAL, -HUGE_VAL};
    if (is_packed(unpack))
        return score_of(take_item(unpack, &unpack->value));
    if (unpack->encoding == BZS_RDB_SORTED_TEXT) {
        uint64_t size = bzs_rdb_take_number(unpack->from, 1);
        return size >= FIRST_SPECIAL ? specials[size - FIRST_SPECIAL]
                                     : score_of(bzs_rdb_take_bytes(unpack->from, size));
    }
    uint64_t bits = bzs_rdb_take_number(unpack->from, 8);
    double score;
    memcpy(&score, &bits, sizeof score);
    return score;
}

/** The expiry of a field, if it stands before it; negative for what is no time. */
static int64_t take_expiry_before(struct bzs_rdb_unpack *unpack) {
    uint64_t later = unpack->encoding == BZS_RDB_HASH_EXPIRING ? bzs_rdb_take_length(unpack->from) : 0;
    int64_t time_ms = 0;
    return later > 0 && __builtin_add_overflow(unpack->earliest_ms, later - 1, &time_ms) ? -1 : time_ms;
}

/** What follows the name of a field. */
static void take_rest_of_field(struct bzs_rdb_unpack *unpack, blitzdb_element *field) {
    struct bzs_slice value = take_item(unpack, &unpack->value);
    field->value = value.data;
    field->value_size = value.size;
    if (unpack->encoding == BZS_RDB_HASH_EXPIRING_LISTPACK) {
        struct bzs_slice time = take_item(unpack, &unpack->block); /* of the room only the digits are used */
        bzs_rdb_require(unpack->from, bzs_parse_integer(time, &field->expire_at_ms));
    } else if (unpack->encoding == BZS_RDB_HASH_VALKEY) {
        int64_t time_ms = bzs_rdb_take_signed(unpack->from, 8);
        field->expire_at_ms = time_ms == -1 || time_ms == 0 ? time_ms + 1 : time_ms; /* never; long ago */
    }
}

static struct bzs_slice take_stream(struct bzs_rdb_unpack *unpack) {
    const char *begin = unpack->from->at;
    (void)bzs_rdb_stream_read(unpack->from, unpack->encoding, NULL);
    return (struct bzs_slice){begin, (size_t)(unpack->from->at - begin)};
}

bool bzs_rdb_unpack_next(struct bzs_rdb_unpack *unpack, blitzdb_element *element_out) {
    if (!advance(unpack))
        return false;
    int64_t expire_at_ms = take_expiry_before(unpack);
    struct bzs_slice name =
        unpack->type == BLITZDB_TYPE_STREAM ? take_stream(unpack) : take_item(unpack, &unpack->name);
    *element_out = (blitzdb_element){.data = name.data, .size = name.size, .expire_at_ms = expire_at_ms};
    if (unpack->type == BLITZDB_TYPE_HASH)
        take_rest_of_field(unpack, element_out);
    if (unpack->type == BLITZDB_TYPE_SORTED_SET)
        element_out->score = take_score(unpack);
    bzs_rdb_require(unpack->from, !isnan(element_out->score) && element_out->expire_at_ms >= 0);
    return is_good(unpack);
}

blitzdb_status bzs_rdb_collect(blitzdb_value *value, uint32_t type, const blitzdb_element *element) {
    blitzdb_outcome outcome;
    blitzdb_status status =
        blitzdb_collection_add(blitzdb_value_handle(value), NULL, 0, type, 1, element, 0, &outcome);
    if (status != BLITZDB_OK || outcome.added == 1)
        return status;
    bool has_expired = element->expire_at_ms != 0 && outcome.updated + outcome.removed == 0;
    return has_expired ? BLITZDB_OK : BLITZDB_CORRUPT;
}
