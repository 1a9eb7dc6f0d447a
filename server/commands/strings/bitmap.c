/**
 * @file
 * @brief SETBIT, GETBIT, BITCOUNT, BITPOS and BITOP, which treat strings as arrays of bits.
 */
#include "commands/strings/bitmap.h"

#include "commands/strings/lookups.h"
#include "session/changes.h"
#include "session/shared/shared.h"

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

static void run_setbit(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1];
    uint64_t offset = 0;
    int64_t bit = 0;
    int previous = 0, changed = 0;

    if (!bzs_bitmap_offset(call, call->argv[2], 0, &offset))
        return;
    if (!bzs_parse_integer(call->argv[3], &bit) || (bit != 0 && bit != 1)) {
        bzs_reply_error(call->reply, "ERR bit is not an integer or out of range");
        return;
    }
    if (!bzs_data_succeeded(
            call, blitzdb_bitmap_set(call->db, key.data, key.size, offset, (int)bit, &previous, &changed)))
        return;
    if (changed)
        bzs_call_changed(call, BZS_EVENTS_STRING, "setbit", key);
    bzs_reply_integer(call->reply, previous);
}

static void run_getbit(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1];
    uint64_t offset = 0;
    int bit = 0;

    if (bzs_bitmap_offset(call, call->argv[2], 0, &offset) &&
        bzs_lookup_succeeded(call, blitzdb_bitmap_get(call->db, key.data, key.size, offset, &bit)))
        bzs_reply_integer(call->reply, bit);
}

/** Reads the unit of a range, if there is one. Returns false after replying with an error. */
static bool parse_unit(struct bzs_call *call, size_t index, blitzdb_bitmap_range *range) {
    if (index >= call->argc || bzs_arg_is(call->argv[index], "byte"))
        return true;
    range->flags |= BLITZDB_BITMAP_IN_BITS;
    return bzs_arg_is(call->argv[index], "bit") || bzs_refuse(call, "ERR syntax error");
}

/** Reads `[start [end [BYTE|BIT]]]` of BITCOUNT or BITPOS. Returns false after replying with an error. */
static bool parse_range(struct bzs_call *call, bool is_count, blitzdb_bitmap_range *range) {
    size_t index = is_count ? 2 : 3;
    bool has_end = index + 1 < call->argc;
    *range =
        (blitzdb_bitmap_range){.struct_size = sizeof(*range), .flags = has_end ? 0 : BLITZDB_BITMAP_OPEN_END};
    if (call->argc > index + 3 || (is_count && call->argc == index + 1))
        return bzs_refuse(call, "ERR syntax error");
    if (index < call->argc && !bzs_arg_integer(call, index, &range->first))
        return false;
    /* As in Redis, BITPOS checks the unit before it checks `end`. */
    if (!is_count && !parse_unit(call, index + 2, range))
        return false;
    if (has_end && !bzs_arg_integer(call, index + 1, &range->last))
        return false;
    return !is_count || parse_unit(call, index + 2, range);
}

static void run_bitcount(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1];
    blitzdb_bitmap_range range;
    uint64_t count = 0;

    if (parse_range(call, true, &range) &&
        bzs_lookup_succeeded(call, blitzdb_bitmap_count(call->db, key.data, key.size, &range, &count)))
        bzs_reply_integer(call->reply, (int64_t)count);
}

static void run_bitpos(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1];
    blitzdb_bitmap_range range;
    int64_t bit = 0, offset = 0;

    if (!bzs_arg_integer(call, 2, &bit))
        return;
    if (bit != 0 && bit != 1)
        bzs_reply_error(call->reply, "ERR The bit argument must be 1 or 0.");
    else if (parse_range(call, false, &range) &&
             bzs_lookup_succeeded(
                 call, blitzdb_bitmap_find(call->db, key.data, key.size, (int)bit, &range, &offset)))
        bzs_reply_integer(call->reply, offset);
}

static bool parse_operation(struct bzs_call *call, uint32_t *operation_out) {
    static const char *const words[] = {
        [BLITZDB_BITMAP_AND] = "AND",     [BLITZDB_BITMAP_OR] = "OR",      [BLITZDB_BITMAP_XOR] = "XOR",
        [BLITZDB_BITMAP_NOT] = "NOT",     [BLITZDB_BITMAP_ONE] = "ONE",    [BLITZDB_BITMAP_DIFF] = "DIFF",
        [BLITZDB_BITMAP_DIFF1] = "DIFF1", [BLITZDB_BITMAP_ANDOR] = "ANDOR"};
    uint32_t operation = 0;
    while (operation <= BLITZDB_BITMAP_ANDOR && !bzs_arg_is(call->argv[1], words[operation]))
        operation++;
    if (operation > BLITZDB_BITMAP_ANDOR)
        return bzs_refuse(call, "ERR syntax error");
    if (operation == BLITZDB_BITMAP_NOT && call->argc != 4)
        return bzs_refuse(call, "ERR BITOP NOT must be called with a single source key.");
    if (operation >= BLITZDB_BITMAP_DIFF && call->argc == 4) {
        bzs_reply_error(call->reply, "ERR BITOP %s must be called with at least two source keys.",
                        words[operation]);
        return false;
    }
    *operation_out = operation;
    return true;
}

static void run_bitop(struct bzs_call *call) {
    const blitzdb_key target = bzs_data_key(call, 2);
    uint32_t operation = 0;
    struct bzs_lookups sources;
    blitzdb_outcome outcome;

    if (!parse_operation(call, &operation) || !bzs_lookups_begin_write(&sources, call, 3, 2))
        return;

    blitzdb_status status = blitzdb_bitmap_combine(sources.db, operation, sources.count, sources.keys.list,
                                                   &target, sources.statuses, &outcome);

    if (!bzs_lookups_end(&sources, call, status))
        return;
    if (outcome.length > 0)
        bzs_call_changed(call, BZS_EVENTS_STRING, "set", call->argv[2]);
    else if (outcome.removed > 0)
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "del", call->argv[2]);
    bzs_reply_integer(call->reply, (int64_t)outcome.length);
}

/** Returns true if the result of a BITOP is so large that a Raft leader has to replicate it in pieces. */
static bool bitop_is_long(const struct bzs_call *call) {
    size_t size = 0;

    for (size_t i = 3; call->server->group != NULL && i < call->argc && size < BLITZDB_LARGE_CHANGE_BYTES;
         i++)
        if (blitzdb_get(call->db, call->argv[i].data, call->argv[i].size, NULL, 0, &size) !=
            BLITZDB_BUFFER_TOO_SMALL)
            size = 0;
    return size >= BLITZDB_LARGE_CHANGE_BYTES;
}

const struct bzs_command bzs_commands_bitmap[] = {
    {.name = "setbit",
     .handler = run_setbit,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_BITMAP,
     .since = "2.2.0",
     .summary = "Sets one bit of a value, filling a gap with zeros.",
     .arguments = "key:key offset:integer value:integer"},
    {.name = "getbit",
     .handler = run_getbit,
     .arity = 3,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_BITMAP,
     .since = "2.2.0",
     .summary = "Gets one bit of a value.",
     .arguments = "key:key offset:integer"},
    {.name = "bitcount",
     .handler = run_bitcount,
     .arity = -2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_BITMAP,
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
     .family = BZS_FAMILY_BITMAP,
     .since = "2.8.7",
     .summary = "Finds the first bit that is set, or is not.",
     .complexity = "O(N) for N bytes looked at",
     .arguments = "key:key bit:integer ?index{start:integer ?end_index{end:integer "
                  "?index_unit@7.0.0(byte=BYTE bit=BIT)}}",
     .history = "7.0.0 BYTE and BIT"},
    {.name = "bitop",
     .handler = run_bitop,
     .is_long = bitop_is_long,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .traits = BZS_LOGS_RESULT,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 2}, {BZS_RO | BZS_ACCESS, .first = 3, .last = -1}},
     .family = BZS_FAMILY_BITMAP,
     .since = "2.6.0",
     .summary = "Combines values bit by bit and stores the result under another key.",
     .complexity = "O(N) for N bytes of the longest value",
     .arguments = "operation(and=AND or=OR xor=XOR not=NOT diff=DIFF diff1=DIFF1 andor=ANDOR one=ONE) "
                  "destkey:key *key:key#1"},
    {.name = NULL},
};
