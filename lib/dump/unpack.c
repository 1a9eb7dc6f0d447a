#include "dump/unpack.h"

#include <math.h>
#include <string.h>

#include "base/real.h"
#include "dump/json_read.h"
#include "dump/stream_read.h"

static const struct {
    uint8_t type;    /* a blitzdb_type */
    uint8_t form;    /* a bzd_rdb_form */
    bool is_counted; /* the value begins with the number of its elements or packed strings */
} encodings[] = {
    [BZD_RDB_STRING] = {BLITZDB_TYPE_STRING, BZD_RDB_PLAIN, false},
    [BZD_RDB_LIST] = {BLITZDB_TYPE_LIST, BZD_RDB_PLAIN, true},
    [BZD_RDB_LIST_ZIPLIST] = {BLITZDB_TYPE_LIST, BZD_RDB_ZIPLIST, false},
    [BZD_RDB_QUICKLIST] = {BLITZDB_TYPE_LIST, BZD_RDB_ZIPLIST, true},
    [BZD_RDB_QUICKLIST_2] = {BLITZDB_TYPE_LIST, BZD_RDB_LISTPACK, true},
    [BZD_RDB_SET] = {BLITZDB_TYPE_SET, BZD_RDB_PLAIN, true},
    [BZD_RDB_SET_INTSET] = {BLITZDB_TYPE_SET, BZD_RDB_INTSET, false},
    [BZD_RDB_SET_LISTPACK] = {BLITZDB_TYPE_SET, BZD_RDB_LISTPACK, false},
    [BZD_RDB_SORTED] = {BLITZDB_TYPE_SORTED_SET, BZD_RDB_PLAIN, true},
    [BZD_RDB_SORTED_TEXT] = {BLITZDB_TYPE_SORTED_SET, BZD_RDB_PLAIN, true},
    [BZD_RDB_SORTED_ZIPLIST] = {BLITZDB_TYPE_SORTED_SET, BZD_RDB_ZIPLIST, false},
    [BZD_RDB_SORTED_LISTPACK] = {BLITZDB_TYPE_SORTED_SET, BZD_RDB_LISTPACK, false},
    [BZD_RDB_HASH] = {BLITZDB_TYPE_HASH, BZD_RDB_PLAIN, true},
    [BZD_RDB_HASH_ZIPMAP] = {BLITZDB_TYPE_HASH, BZD_RDB_ZIPMAP, false},
    [BZD_RDB_HASH_ZIPLIST] = {BLITZDB_TYPE_HASH, BZD_RDB_ZIPLIST, false},
    [BZD_RDB_HASH_LISTPACK] = {BLITZDB_TYPE_HASH, BZD_RDB_LISTPACK, false},
    [BZD_RDB_HASH_VALKEY] = {BLITZDB_TYPE_HASH, BZD_RDB_PLAIN, true},
    [BZD_RDB_HASH_EXPIRING] = {BLITZDB_TYPE_HASH, BZD_RDB_PLAIN, true},
    [BZD_RDB_HASH_EXPIRING_LISTPACK] = {BLITZDB_TYPE_HASH, BZD_RDB_LISTPACK, false},
    [BZD_RDB_MODULE] = {BLITZDB_TYPE_JSON, BZD_RDB_PLAIN, false},
    [BZD_RDB_STREAM] = {BLITZDB_TYPE_STREAM, BZD_RDB_PLAIN, false},
    [BZD_RDB_STREAM_2] = {BLITZDB_TYPE_STREAM, BZD_RDB_PLAIN, false},
    [BZD_RDB_STREAM_3] = {BLITZDB_TYPE_STREAM, BZD_RDB_PLAIN, false},
    [BZD_RDB_STREAM_4] = {BLITZDB_TYPE_STREAM, BZD_RDB_PLAIN, false},
    [BZD_RDB_STREAM_5] = {BLITZDB_TYPE_STREAM, BZD_RDB_PLAIN, false},
};

uint32_t blitzdb_rdb_type(uint32_t encoding, uint32_t version) {
    bool is_of_the_other =
        version >= BLITZDB_RDB_VALKEY_9 ? encoding > BZD_RDB_HASH_VALKEY : encoding == BZD_RDB_HASH_VALKEY;
    if (is_of_the_other || encoding >= sizeof encodings / sizeof encodings[0])
        return BLITZDB_TYPE_NONE;
    return encodings[encoding].type;
}

void bzd_rdb_unpack_begin(struct bzd_rdb_unpack *unpack, const blitzdb_env *env,
                          const blitzdb_rdb_value *value) {
    const unsigned encoding = value->encoding;
    struct bzd_rdb_cursor *from = &unpack->from;
    *unpack = (struct bzd_rdb_unpack){.from = bzd_rdb_cursor_of(bzd_slice_of(value->data, value->size)),
                                      .type = blitzdb_rdb_type(encoding, value->version)};
    from->env = env;
    if (unpack->type == BLITZDB_TYPE_NONE) {
        bzd_rdb_fail(from, BLITZDB_VERSION);
        return;
    }
    unpack->encoding = encoding;
    if (encoding == BZD_RDB_HASH_EXPIRING || encoding == BZD_RDB_HASH_EXPIRING_LISTPACK)
        unpack->earliest_ms = bzd_rdb_take_number(from, 8);
    unpack->left = encodings[encoding].is_counted ? bzd_rdb_take_length(from) : 1;
}

void bzd_rdb_unpack_end(struct bzd_rdb_unpack *unpack) {
    bzd_free(unpack->from.env, unpack->name.unpacked);
    bzd_free(unpack->from.env, unpack->value.unpacked);
    bzd_free(unpack->from.env, unpack->block.unpacked);
}

static bool is_packed(const struct bzd_rdb_unpack *unpack) {
    return encodings[unpack->encoding].form != BZD_RDB_PLAIN;
}

/** Returns true if there was no failure so far, including inside the packed string. */
static bool is_good(struct bzd_rdb_unpack *unpack) {
    return bzd_rdb_require(&unpack->from, bzd_rdb_is_good(&unpack->packed.cursor));
}

static void begin_packed(struct bzd_rdb_unpack *unpack) {
    enum { NODE_PLAIN = 1, NODE_PACKED = 2 };
    uint64_t node =
        unpack->encoding == BZD_RDB_QUICKLIST_2 ? bzd_rdb_take_length(&unpack->from) : NODE_PACKED;
    bzd_rdb_require(&unpack->from, node == NODE_PLAIN || node == NODE_PACKED);
    enum bzd_rdb_form form = node == NODE_PLAIN ? BZD_RDB_PLAIN : encodings[unpack->encoding].form;
    bzd_rdb_packed_begin(&unpack->packed, form, bzd_rdb_take_string(&unpack->from, &unpack->block));
}

/** Moves to the beginning of the next element. Returns false if there is none. */
static bool advance(struct bzd_rdb_unpack *unpack) {
    while (!bzd_rdb_packed_has_more(&unpack->packed)) {
        if (!is_good(unpack) || unpack->left == 0)
            return false;
        unpack->left--;
        if (!is_packed(unpack))
            break;
        begin_packed(unpack);
    }
    return true;
}

static struct bzd_slice take_item(struct bzd_rdb_unpack *unpack, struct bzd_rdb_scratch *scratch) {
    struct bzd_slice item = is_packed(unpack) ? bzd_rdb_packed_take(&unpack->packed, scratch)
                                              : bzd_rdb_take_string(&unpack->from, scratch);
    bzd_rdb_require(&unpack->from, item.size <= BLITZDB_SIZE_MAX);
    return item;
}

/** Parses a score, and returns NaN if the text is not a number. */
static double score_of(struct bzd_slice text) {
    double score = 0;
    return bzd_parse_score(text, &score) ? score : (double)NAN;
}

static double take_score(struct bzd_rdb_unpack *unpack) {
    enum { FIRST_SPECIAL = 253 };
    static const double specials[] = {(double)NAN, HUGE_VAL, -HUGE_VAL};
    if (is_packed(unpack))
        return score_of(take_item(unpack, &unpack->value));
    if (unpack->encoding == BZD_RDB_SORTED_TEXT) {
        uint64_t size = bzd_rdb_take_number(&unpack->from, 1);
        return size >= FIRST_SPECIAL ? specials[size - FIRST_SPECIAL]
                                     : score_of(bzd_rdb_take_bytes(&unpack->from, size));
    }
    uint64_t bits = bzd_rdb_take_number(&unpack->from, 8);
    double score;
    memcpy(&score, &bits, sizeof score);
    return score;
}

/**
 * Reads the expiry of a field in an encoding that puts it first. The result is negative if it is not a valid
 * time.
 */
static int64_t take_expiry_before(struct bzd_rdb_unpack *unpack) {
    uint64_t later = unpack->encoding == BZD_RDB_HASH_EXPIRING ? bzd_rdb_take_length(&unpack->from) : 0;
    int64_t time_ms = 0;
    return later > 0 && __builtin_add_overflow(unpack->earliest_ms, later - 1, &time_ms) ? -1 : time_ms;
}

/** Reads the value and the expiry that follow the name of a field. */
static void take_rest_of_field(struct bzd_rdb_unpack *unpack, blitzdb_element *field) {
    struct bzd_slice value = take_item(unpack, &unpack->value);
    field->value = value.data;
    field->value_size = value.size;
    if (unpack->encoding == BZD_RDB_HASH_EXPIRING_LISTPACK) {
        field->expire_at_ms = (int64_t)bzd_rdb_packed_take_integer(&unpack->packed);
    } else if (unpack->encoding == BZD_RDB_HASH_VALKEY) {
        int64_t time_ms = bzd_rdb_take_signed(&unpack->from, 8);
        /* Valkey writes -1 for no expiry and 0 for an expiry in the past. The library uses 0 and 1 for
         * these. */
        field->expire_at_ms = time_ms == -1 || time_ms == 0 ? time_ms + 1 : time_ms;
    }
}

/** Reads the name of an element, or the whole value if it is a string, a stream or a JSON document. */
static struct bzd_slice take_name(struct bzd_rdb_unpack *unpack) {
    const char *begin = unpack->from.at;
    if (unpack->type == BLITZDB_TYPE_JSON)
        return bzd_rdb_json_read(&unpack->from, &unpack->name, &unpack->value);
    if (unpack->type != BLITZDB_TYPE_STREAM)
        return take_item(unpack, &unpack->name);
    bzd_rdb_stream_read(&unpack->from, unpack->encoding, NULL);
    return (struct bzd_slice){begin, (size_t)(unpack->from.at - begin)};
}

bool bzd_rdb_unpack_next(struct bzd_rdb_unpack *unpack, blitzdb_element *element_out) {
    if (!bzd_rdb_is_good(&unpack->from) || !advance(unpack))
        return false;
    int64_t expire_at_ms = take_expiry_before(unpack);
    struct bzd_slice name = take_name(unpack);
    *element_out = (blitzdb_element){.data = name.data, .size = name.size, .expire_at_ms = expire_at_ms};
    if (unpack->type == BLITZDB_TYPE_HASH)
        take_rest_of_field(unpack, element_out);
    if (unpack->type == BLITZDB_TYPE_SORTED_SET)
        element_out->score = take_score(unpack);
    bzd_rdb_require(&unpack->from, !isnan(element_out->score) && element_out->expire_at_ms >= 0);
    return is_good(unpack);
}
