/**
 * @file
 * @brief SETBIT, GETBIT, BITCOUNT, BITPOS and BITOP: values as rows of bits; see bits.h.
 */
#include "commands/strings/bitmap.h"
#include "session/changes.h"

#include <stdlib.h>
#include <string.h>

#include "commands/strings/bits.h"
#include "engine/shared.h"

bool bzs_bitmap_offset(struct bzs_call *call, struct bzs_slice text, unsigned multiple,
                       uint64_t *offset_out) {
    int64_t number = 0;
    bool is_multiple = multiple > 0 && text.size > 0 && text.data[0] == '#';
    struct bzs_slice digits = is_multiple ? (struct bzs_slice){text.data + 1, text.size - 1} : text;
    bool is_valid = bzs_parse_integer(digits, &number) &&
                    (!is_multiple || !__builtin_mul_overflow(number, (int64_t)multiple, &number));
    int64_t size_max = atomic_load_explicit(&call->server->config->bulk_size_max, memory_order_relaxed);
    if (!is_valid || number < 0 || number >> 3 >= size_max) {
        bzs_reply_error(call->reply, "ERR bit offset is not an integer or out of range");
        return false;
    }
    *offset_out = (uint64_t)number;
    return true;
}

/** Shows the value as the transaction has it now. An absent one is empty. */
static blitzdb_status look(struct bzs_bitmap *bitmap) {
    const void *value = NULL;
    blitzdb_status status = blitzdb_txn_get(bitmap->txn, 0, &value, &bitmap->size, NULL);
    bitmap->data = value;
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

static blitzdb_status write_bytes(struct bzs_bitmap *bitmap, size_t offset, const void *bytes, size_t size) {
    blitzdb_status status = blitzdb_txn_set_range(bitmap->txn, 0, offset, bytes, size);
    bitmap->has_changed = true;
    return status == BLITZDB_OK ? look(bitmap) : status;
}

blitzdb_status bzs_bitmap_open(blitzdb_txn *txn, size_t size_min, struct bzs_bitmap *bitmap_out) {
    *bitmap_out = (struct bzs_bitmap){.txn = txn};
    blitzdb_status status = look(bitmap_out);
    if (status != BLITZDB_OK || bitmap_out->size >= size_min)
        return status;
    return write_bytes(bitmap_out, size_min - 1, "", 1);
}

blitzdb_status bzs_bitmap_write(struct bzs_bitmap *bitmap, uint64_t at, struct bzs_bits_type type,
                                int64_t value) {
    uint8_t bytes[1 + sizeof(value)];
    size_t offset = (size_t)(at / 8), size = (size_t)(at % 8 + type.width + 7) / 8;
    memcpy(bytes, bitmap->data + offset, size);
    bzs_bits_write(bytes, at % 8, type, value);
    return memcmp(bytes, bitmap->data + offset, size) == 0 ? BLITZDB_OK
                                                           : write_bytes(bitmap, offset, bytes, size);
}

/** One bit being set. */
struct bit_change {
    uint64_t offset;
    bool bit;
    bool before;  /* what it was */
    bool changes; /* the value is another one */
};

static blitzdb_status stage_bit(blitzdb_txn *txn, struct bit_change *change) {
    struct bzs_bitmap bitmap;
    blitzdb_status status = bzs_bitmap_open(txn, (size_t)(change->offset >> 3) + 1, &bitmap);
    if (status != BLITZDB_OK)
        return status;
    change->before = bzs_bits_get(bitmap.data, change->offset);
    status = bzs_bitmap_write(&bitmap, change->offset, (struct bzs_bits_type){1, false}, change->bit);
    change->changes = bitmap.has_changed;
    return status;
}

static void run_setbit(struct bzs_call *call) {
    struct bit_change change = {.changes = false};
    int64_t bit = 0;
    blitzdb_txn *txn = NULL;

    if (!bzs_bitmap_offset(call, call->argv[2], 0, &change.offset))
        return;
    if (!bzs_parse_integer(call->argv[3], &bit) || (bit != 0 && bit != 1)) {
        bzs_reply_error(call->reply, "ERR bit is not an integer or out of range");
        return;
    }
    change.bit = bit == 1;
    if (!bzs_data_begin(call, 1, &txn))
        return;
    if (bzs_data_succeeded(call, bzs_data_end(txn, stage_bit(txn, &change)))) {
        if (change.changes)
            bzs_call_changed(call, BZS_EVENTS_STRING, "setbit", call->argv[1]);
        bzs_reply_integer(call->reply, change.before);
    }
}

/** The range of BITCOUNT or BITPOS as it was given. Negative positions count from the end. */
struct bounds {
    int64_t first, last;
    bool in_bits, has_end;
};

/** What a view callback of this file wants to know. */
struct question {
    struct bzs_call *call;
    uint64_t offset; /**< of GETBIT */
    bool bit;        /**< of BITPOS */
    struct bounds bounds;
};

static void reply_bit(void *user, const blitzdb_view_entry *entry) {
    const struct question *question = user;
    bool has_bit = question->offset >> 3 < entry->value_size;

    bzs_reply_integer(question->call->reply, has_bit && bzs_bits_get(entry->value, question->offset));
}

static void run_getbit(struct bzs_call *call) {
    struct question question = {.call = call};

    if (bzs_bitmap_offset(call, call->argv[2], 0, &question.offset))
        bzs_data_view_string(call, reply_bit, &question);
}

/** A range of bits. */
struct range {
    uint64_t first, last;
    bool is_empty;
    bool has_end; /**< the end was given, not the value's */
};

/** Reads the unit of a range, by default bytes; false: the error reply has been written. */
static bool parse_unit(struct bzs_call *call, size_t index, bool *in_bits_out) {
    *in_bits_out = false;
    if (index >= call->argc)
        return true;
    *in_bits_out = bzs_arg_is(call->argv[index], "bit");
    if (*in_bits_out || bzs_arg_is(call->argv[index], "byte"))
        return true;
    bzs_reply_syntax_error(call);
    return false;
}

static int64_t clamp(int64_t position, int64_t total) {
    position = position < 0 ? position + total : position;
    return position < 0 ? 0 : position;
}

/** Reads `[start [end [BYTE|BIT]]]` of BITCOUNT or BITPOS; false: the error reply has been written. */
static bool parse_bounds(struct bzs_call *call, bool is_count, struct bounds *bounds) {
    size_t index = is_count ? 2 : 3;
    *bounds = (struct bounds){.last = -1, .has_end = index + 1 < call->argc};
    if (call->argc > index + 3 || (is_count && call->argc == index + 1))
        return bzs_refuse(call, "ERR syntax error");
    if (index < call->argc && !bzs_arg_integer(call, index, &bounds->first))
        return false;
    if (!is_count && !parse_unit(call, index + 2, &bounds->in_bits)) /* BITPOS looks at it before the end */
        return false;
    if (bounds->has_end && !bzs_arg_integer(call, index + 1, &bounds->last))
        return false;
    return !is_count || parse_unit(call, index + 2, &bounds->in_bits);
}

/** Returns the bits that the bounds select in a value of this size. */
static struct range range_of(const struct bounds *bounds, size_t size) {
    int64_t total = bounds->in_bits ? (int64_t)size * 8 : (int64_t)size;
    int64_t first = clamp(bounds->first, total), last = clamp(bounds->last, total);
    last = last >= total ? total - 1 : last;
    struct range range = {.is_empty = first > last, .has_end = bounds->has_end};
    if (!range.is_empty) {
        range.first = bounds->in_bits ? (uint64_t)first : (uint64_t)first * 8;
        range.last = bounds->in_bits ? (uint64_t)last : (uint64_t)last * 8 + 7;
    }
    return range;
}

static void reply_count(void *user, const blitzdb_view_entry *entry) {
    const struct question *question = user;
    const struct bounds *bounds = &question->bounds;
    struct range range = range_of(bounds, entry->value_size);
    bool is_empty = range.is_empty || (bounds->first < 0 && bounds->first > bounds->last);

    bzs_reply_integer(question->call->reply,
                      is_empty ? 0 : (int64_t)bzs_bits_count(entry->value, range.first, range.last));
}

static void run_bitcount(struct bzs_call *call) {
    struct question question = {.call = call};

    if (parse_bounds(call, true, &question.bounds))
        bzs_data_view_string(call, reply_count, &question);
}

/** Behind a value whose end was not given, all bits count as zeros. */
static int64_t find_bit(const uint8_t *data, const struct range *range, bool bit) {
    if (range->is_empty)
        return -1;
    uint64_t at = bzs_bits_find(data, range->first, range->last, bit);
    if (at <= range->last || (!bit && !range->has_end))
        return (int64_t)at;
    return -1;
}

static void reply_position(void *user, const blitzdb_view_entry *entry) {
    const struct question *question = user;
    struct bzs_call *call = question->call;
    struct range range = range_of(&question->bounds, entry->value_size);

    if (entry->value == NULL)
        bzs_reply_integer(call->reply, question->bit ? -1 : 0);
    else
        bzs_reply_integer(call->reply, find_bit(entry->value, &range, question->bit));
}

static void run_bitpos(struct bzs_call *call) {
    struct question question = {.call = call};
    int64_t bit = 0;

    if (!bzs_arg_integer(call, 2, &bit))
        return;
    if (bit != 0 && bit != 1) {
        bzs_reply_error(call->reply, "ERR The bit argument must be 1 or 0.");
        return;
    }
    question.bit = bit == 1;
    if (parse_bounds(call, false, &question.bounds))
        bzs_data_view_string(call, reply_position, &question);
}

/** The operators of BITOP. Those from DIFF on hold the first source against the union of the others. */
enum combination {
    COMBINE_AND,
    COMBINE_OR,
    COMBINE_XOR,
    COMBINE_NOT,
    COMBINE_ONE,
    COMBINE_DIFF,
    COMBINE_DIFF1,
    COMBINE_ANDOR,
    COMBINATIONS
};

static bool parse_combination(struct bzs_call *call, enum combination *combination_out) {
    static const char *const words[COMBINATIONS] = {"AND", "OR",   "XOR",   "NOT",
                                                    "ONE", "DIFF", "DIFF1", "ANDOR"};
    unsigned how = 0;
    while (how < COMBINATIONS && !bzs_arg_is(call->argv[1], words[how]))
        how++;
    if (how == COMBINATIONS)
        return bzs_refuse(call, "ERR syntax error");
    if (how == COMBINE_NOT && call->argc != 4)
        return bzs_refuse(call, "ERR BITOP NOT must be called with a single source key.");
    if (how >= COMBINE_DIFF && call->argc == 4) {
        bzs_reply_error(call->reply, "ERR BITOP %s must be called with at least two source keys.",
                        words[how]);
        return false;
    }
    *combination_out = (enum combination)how;
    return true;
}

/** What BITOP makes of its sources. */
struct result {
    enum combination how;
    uint8_t *bytes; /* for ONE as many again behind them: the bits that were seen twice */
    size_t size;    /* of the largest source */
    bool changes;   /* the key is another one */
};

/** Takes a source into the result. Missing bytes of it are zeros. */
static void combine(struct result *result, enum combination how, struct bzs_slice source) {
    const uint8_t *from = (const uint8_t *)source.data;
    uint8_t *bytes = result->bytes;
    uint8_t *twice = bytes + result->size;
    switch (how) {
    case COMBINE_OR:
        for (size_t i = 0; i < source.size; i++)
            bytes[i] |= from[i];
        break;
    case COMBINE_XOR:
        for (size_t i = 0; i < source.size; i++)
            bytes[i] ^= from[i];
        break;
    case COMBINE_ONE:
        for (size_t i = 0; i < source.size; i++) {
            twice[i] |= bytes[i] & from[i];
            bytes[i] = (bytes[i] | from[i]) & (uint8_t)~twice[i];
        }
        break;
    case COMBINE_DIFF1:
        for (size_t i = 0; i < source.size; i++)
            bytes[i] &= (uint8_t)~from[i];
        break;
    default: /* AND, ANDOR, and DIFF of a result that was inverted */
        for (size_t i = 0; i < source.size; i++)
            bytes[i] &= from[i];
        memset(bytes + source.size, 0, result->size - source.size);
    }
}

static void invert(uint8_t *bytes, size_t size) {
    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)~bytes[i];
}

/** The value of a source; an absent one is empty. */
static blitzdb_status get_source(blitzdb_txn *txn, size_t index, struct bzs_slice *source_out) {
    const void *value = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_txn_get(txn, index, &value, &size, NULL);
    if (status == BLITZDB_NOT_FOUND)
        size = 0;
    *source_out = (struct bzs_slice){size > 0 ? value : "", size};
    return status;
}

/** Counts what was looked up, and finds the largest source; false if one is no string. */
static bool measure_sources(struct bzs_call *call, blitzdb_txn *txn, size_t *largest) {
    for (size_t i = 3; i < call->argc; i++) {
        struct bzs_slice source;
        blitzdb_status status = get_source(txn, i - 2, &source);
        bzs_data_looked_up(call, call->argv[i], status != BLITZDB_NOT_FOUND);
        if (status == BLITZDB_WRONG_TYPE)
            return false;
        *largest = source.size > *largest ? source.size : *largest;
    }
    return true;
}

/** Goes from the last source to the first one, which so meets the union of the others. */
static void combine_sources(struct result *result, blitzdb_txn *txn, size_t count) {
    for (size_t index = count; index > 0; index--) {
        struct bzs_slice source;
        (void)get_source(txn, index, &source);
        if (index == count)
            memcpy(result->bytes, source.data, source.size);
        else
            combine(result, index > 1 && result->how >= COMBINE_DIFF ? COMBINE_OR : result->how, source);
        if (result->how == COMBINE_NOT || (result->how == COMBINE_DIFF && index == 2))
            invert(result->bytes, result->size);
    }
}

/** Stages the result under the first key of the transaction; an empty one deletes it. */
static blitzdb_status stage_result(struct bzs_call *call, blitzdb_txn *txn, struct result *result) {
    if (!measure_sources(call, txn, &result->size))
        return BLITZDB_WRONG_TYPE;
    if (result->size == 0) {
        blitzdb_status deleted = blitzdb_txn_del(txn, 0);
        result->changes = deleted == BLITZDB_OK;
        return deleted == BLITZDB_NOT_FOUND ? BLITZDB_OK : deleted;
    }
    result->bytes = calloc(result->how == COMBINE_ONE ? 2 : 1, result->size);
    if (result->bytes == NULL)
        return BLITZDB_NO_MEMORY;
    combine_sources(result, txn, call->argc - 3);
    blitzdb_status status = blitzdb_txn_set(txn, 0, result->bytes, result->size, 0);
    free(result->bytes);
    return status;
}

static void run_bitop(struct bzs_call *call) {
    struct result result = {.how = COMBINE_AND, .changes = true};
    blitzdb_txn *txn = NULL;

    if (!parse_combination(call, &result.how) || !bzs_data_begin_at(call, 2, call->argc - 2, &txn))
        return;
    if (bzs_data_succeeded(call, bzs_data_end(txn, stage_result(call, txn, &result)))) {
        if (result.size > 0)
            bzs_call_changed(call, BZS_EVENTS_STRING, "set", call->argv[2]);
        else if (result.changes)
            bzs_call_changed(call, BZS_EVENTS_GENERIC, "del", call->argv[2]);
        bzs_reply_integer(call->reply, (int64_t)result.size);
    }
}

const struct bzs_command bzs_commands_bitmap[] = {
    {.name = "setbit",
     .handler = run_setbit,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .group = BZS_GROUP_BITMAP,
     .since = "2.2.0",
     .summary = "Sets one bit of a value, filling a gap with zeros.",
     .arguments = "key:key offset:integer value:integer"},
    {.name = "getbit",
     .handler = run_getbit,
     .arity = 3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .group = BZS_GROUP_BITMAP,
     .since = "2.2.0",
     .summary = "Gets one bit of a value.",
     .arguments = "key:key offset:integer"},
    {.name = "bitcount",
     .handler = run_bitcount,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .group = BZS_GROUP_BITMAP,
     .since = "2.6.0",
     .summary = "Counts the bits that are set in a value or a part of it.",
     .complexity = "O(N) for N bytes counted",
     .arguments = "key:key ?index{start:integer end:integer ?index_unit@7.0.0(byte=BYTE bit=BIT)}",
     .history = "7.0.0 BYTE and BIT"},
    {.name = "bitpos",
     .handler = run_bitpos,
     .arity = -3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .group = BZS_GROUP_BITMAP,
     .since = "2.8.7",
     .summary = "Finds the first bit that is set, or is not.",
     .complexity = "O(N) for N bytes looked at",
     .arguments = "key:key bit:integer ?index{start:integer ?end_index{end:integer "
                  "?index_unit@7.0.0(byte=BYTE bit=BIT)}}",
     .history = "7.0.0 BYTE and BIT"},
    {.name = "bitop",
     .handler = run_bitop,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 2}, {BZS_RO | BZS_ACCESS, .first = 3, .last = -1}},
     .group = BZS_GROUP_BITMAP,
     .since = "2.6.0",
     .summary = "Combines values bit by bit and keeps the result under another key.",
     .complexity = "O(N) for N bytes of the longest value",
     .arguments = "operation(and=AND or=OR xor=XOR not=NOT diff=DIFF diff1=DIFF1 andor=ANDOR one=ONE) "
                  "destkey:key *key:key#1"},
    {.name = NULL},
};
