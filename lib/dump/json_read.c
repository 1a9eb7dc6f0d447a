#include "dump/json_read.h"

#include <math.h>
#include <string.h>

#include "dump/payload.h"

/* ---- CBOR ---- */

enum { CBOR_DEPTH_MAX = 128 }; /* the nesting limit of the module that writes the CBOR */
enum major { UNSIGNED, NEGATIVE, BYTES, TEXT, ARRAY, MAP, TAG, SIMPLE };

/** The head of an item (RFC 8949, section 3). */
struct head {
    enum major major;
    unsigned size; /**< the bytes of the argument that follow the first byte */
    uint64_t argument;
};

/** A conversion of CBOR into text. */
struct conversion {
    struct bzd_rdb_cursor from;
    struct bzd_rdb_payload to;
};

static struct head take_head(struct bzd_rdb_cursor *from) {
    const unsigned first = (unsigned)bzd_rdb_take_number(from, 1), low = first & 31;
    struct head head = {(enum major)(first >> 5), 0, low};
    if (low >= 24 && bzd_rdb_require(from, low <= 27)) {
        head.size = 1U << (low - 24);
        head.argument = __builtin_bswap64(bzd_rdb_take_number(from, head.size)) >> (64 - 8 * head.size);
    }
    return head;
}

static void put_text(struct conversion *self, const char *text) {
    bzd_rdb_put_bytes(&self->to, text, strlen(text));
}

static void put_digits(struct conversion *self, int64_t number) {
    char text[BZD_INTEGER_TEXT_MAX];
    bzd_rdb_put_bytes(&self->to, text, bzd_format_integer(number, text));
}

static void put_unsigned(struct conversion *self, uint64_t number) {
    if (number >= 10)
        put_digits(self, (int64_t)(number / 10));
    put_digits(self, (int64_t)(number % 10));
}

/** Converts an IEEE 754 number of 2, 4 or 8 bytes. */
static double widen(uint64_t bits, unsigned size) {
    uint32_t low = (uint32_t)bits;
    float single;
    double wide;
    if (size == 2) /* Builds a float that is 2^112 times too small, which is corrected below. */
        low = (low & 0x8000) << 16 | (low & 0x7FFF) << 13 | ((low & 0x7C00) == 0x7C00 ? 0x7F800000 : 0);
    memcpy(&single, &low, sizeof single);
    memcpy(&wide, &bits, sizeof wide);
    return size == 8 ? wide : (double)single * (size == 2 ? 0x1p112 : 1);
}

static void put_real(struct conversion *self, double number) {
    char text[BZD_DOUBLE_TEXT_MAX + 1] = "";
    if (bzd_rdb_require(&self->from, isfinite(number)))
        text[bzd_format_double(fabs(number), text)] = '\0';
    put_text(self, signbit(number) ? "-" : "");
    put_text(self, text);
    put_text(self, strpbrk(text, ".eE") == NULL ? ".0" : "");
}

static void put_string(struct conversion *self, uint64_t size) {
    const struct bzd_slice string = bzd_rdb_take_bytes(&self->from, size);
    put_text(self, "\"");
    for (const uint8_t *at = string.data, *end = at + string.size; at < end; at++) {
        const char escape[] = {'\\', 'u', '0', '0', (char)('0' + (*at >> 4)), "0123456789abcdef"[*at & 15]};
        if (*at < ' ' || *at == '"' || *at == '\\')
            bzd_rdb_put_bytes(&self->to, escape, sizeof escape);
        else
            bzd_rdb_put_bytes(&self->to, at, 1);
    }
    put_text(self, "\"");
}

/**
 * Converts a typed array (RFC 8746) to a JSON array. Its tag has the bits 010fsell: floating point, signed,
 * little endian, and two bits for the size.
 */
static void put_typed_array(struct conversion *self, uint64_t tag) {
    enum { BFLOAT16 = 0x10000 }; /* a private tag */
    const bool is_real = tag == BFLOAT16 || (tag >= 84 && tag <= 86);
    const unsigned size = (is_real ? 2U : 1U) << (tag & 3);
    const struct head head = take_head(&self->from);
    const bool is_integer = tag >= 64 && tag < 80 && (size == 1 || (tag & 4) != 0);
    if (!bzd_rdb_require(&self->from,
                         (is_real || is_integer) && head.major == BYTES && head.argument % size == 0))
        return;
    put_text(self, "[");
    for (uint64_t done = 0; done < head.argument && bzd_rdb_is_good(&self->from); done += size) {
        put_text(self, done > 0 ? "," : "");
        if (tag == BFLOAT16)
            put_real(self, widen(bzd_rdb_take_number(&self->from, size) << 16, 4));
        else if (is_real)
            put_real(self, widen(bzd_rdb_take_number(&self->from, size), size));
        else if ((tag & 8) != 0)
            put_digits(self, bzd_rdb_take_signed(&self->from, size));
        else
            put_unsigned(self, bzd_rdb_take_number(&self->from, size));
    }
    put_text(self, "]");
}

static void put_item(struct conversion *self, unsigned depth);

static void put_container(struct conversion *self, struct head head, unsigned depth) {
    put_text(self, head.major == MAP ? "{" : "[");
    for (uint64_t i = 0; i < head.argument && bzd_rdb_require(&self->from, depth < CBOR_DEPTH_MAX); i++) {
        put_text(self, i > 0 ? "," : "");
        if (head.major == MAP) {
            const struct head name = take_head(&self->from);
            bzd_rdb_require(&self->from, name.major == TEXT);
            put_string(self, name.argument);
            put_text(self, ":");
        }
        put_item(self, depth + 1);
    }
    put_text(self, head.major == MAP ? "}" : "]");
}

static void put_item(struct conversion *self, unsigned depth) {
    enum { FALSE_VALUE = 20, TRUE_VALUE, NULL_VALUE };
    const struct head head = take_head(&self->from);
    if (head.major == UNSIGNED)
        put_unsigned(self, head.argument);
    else if (head.major == NEGATIVE && head.argument <= INT64_MAX)
        put_digits(self, -1 - (int64_t)head.argument);
    else if (head.major == TEXT)
        put_string(self, head.argument);
    else if (head.major == ARRAY || head.major == MAP)
        put_container(self, head, depth);
    else if (head.major == TAG)
        put_typed_array(self, head.argument);
    else if (head.major == SIMPLE && head.size >= 2)
        put_real(self, widen(head.argument, head.size));
    else if (bzd_rdb_require(&self->from, head.major == SIMPLE && head.argument >= FALSE_VALUE &&
                                              head.argument <= NULL_VALUE))
        put_text(self, head.argument == NULL_VALUE ? "null" : head.argument == TRUE_VALUE ? "true" : "false");
}

/**
 * Converts a document from CBOR to text. Unknown bytes may come from a later version of the module, so they
 * cause the status VERSION instead of CORRUPT.
 */
static struct bzd_slice convert(struct bzd_rdb_cursor *from, struct bzd_slice cbor, bool has_marker,
                                struct bzd_rdb_scratch *scratch) {
    const size_t capacity = 2 * cbor.size + 8;
    struct conversion self = {bzd_rdb_cursor_of(cbor),
                              {from->env, bzd_alloc(from->env, capacity), .capacity = capacity}};
    bzd_rdb_require(&self.from, !has_marker || bzd_rdb_take_number(&self.from, 1) == 0);
    put_item(&self, 0);
    bzd_free(from->env, scratch->unpacked);
    scratch->unpacked = self.to.data;
    if (!bzd_rdb_require(&self.from, self.from.at == self.from.end))
        bzd_rdb_fail(from, BLITZDB_VERSION);
    if (self.to.data == NULL)
        bzd_rdb_fail(from, BLITZDB_NO_MEMORY);
    return bzd_rdb_is_good(from) ? bzd_slice_of(self.to.data, self.to.size) : bzd_slice_of("", 0);
}

/* ---- The value of the module ---- */

static void expect_item(struct bzd_rdb_cursor *from, enum bzd_rdb_module_item item) {
    bzd_rdb_require(from, bzd_rdb_take_length(from) == item);
}

static struct bzd_slice take_string_item(struct bzd_rdb_cursor *from, struct bzd_rdb_scratch *scratch) {
    expect_item(from, BZD_RDB_MODULE_STRING);
    return bzd_rdb_take_string(from, scratch);
}

struct bzd_slice bzd_rdb_json_read(struct bzd_rdb_cursor *from, struct bzd_rdb_scratch *scratch,
                                   struct bzd_rdb_scratch *spare) {
    const uint64_t version = bzd_rdb_take_length(from) - BZD_RDB_JSON_TYPE;
    if (version < 2 || version > 5)
        bzd_rdb_fail(from, BLITZDB_VERSION);
    struct bzd_slice text = take_string_item(from, scratch);
    if (version == 2) {
        expect_item(from, BZD_RDB_MODULE_UNSIGNED);
        for (unsigned left = bzd_rdb_take_length(from) > 0 ? 2 : 0; left > 0; left--)
            (void)take_string_item(from, spare);
    }
    expect_item(from, BZD_RDB_MODULE_END);
    return version >= 4 && bzd_rdb_is_good(from) ? convert(from, text, version == 5, spare) : text;
}
