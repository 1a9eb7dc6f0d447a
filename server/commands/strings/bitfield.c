/**
 * @file
 * @brief BITFIELD and BITFIELD_RO, which access integers of any width at any bit offset of a value.
 */
#include <stdlib.h>

#include "commands/strings/bitmap.h"
#include "commands/strings/lookups.h"
#include "session/changes.h"

enum { FIELDS_INLINE = 16 };

/** The operations of one command. */
struct program {
    blitzdb_bitfield *fields;
    blitzdb_bitfield_result *results;
    size_t count;
    bool writes;
};

/** Parses a type from "u1" to "u63" or from "i1" to "i64". Returns false after an error reply. */
static bool parse_type(struct bzs_call *call, struct bzs_slice text, blitzdb_bitfield *field) {
    int64_t width = 0;
    bool is_signed = text.size > 0 && text.data[0] == 'i';
    bool is_known = is_signed || (text.size > 0 && text.data[0] == 'u');
    if (!is_known || !bzs_parse_integer((struct bzs_slice){text.data + 1, text.size - 1}, &width) ||
        width < 1 || width > (is_signed ? 64 : 63)) {
        bzs_reply_error(call->reply, "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is "
                                     "not supported but i64 is.");
        return false;
    }
    field->width = (uint32_t)width;
    field->is_signed = is_signed;
    return true;
}

static bool parse_overflow(struct bzs_call *call, struct bzs_slice word, uint32_t *overflow) {
    if (bzs_arg_is(word, "wrap"))
        *overflow = BLITZDB_BITFIELD_WRAP;
    else if (bzs_arg_is(word, "sat"))
        *overflow = BLITZDB_BITFIELD_SATURATE;
    else if (bzs_arg_is(word, "fail"))
        *overflow = BLITZDB_BITFIELD_FAIL;
    else
        bzs_reply_error(call->reply, "ERR Invalid OVERFLOW type specified");
    return bzs_arg_is(word, "wrap") || bzs_arg_is(word, "sat") || bzs_arg_is(word, "fail");
}

/** Reads the operation that starts at argument `index`. Returns the number of its arguments, or 0 after
 * replying with an error. */
static size_t parse_operation(struct bzs_call *call, size_t index, blitzdb_bitfield *field) {
    struct bzs_slice word = call->argv[index];
    size_t left = call->argc - index - 1;
    if (bzs_arg_is(word, "get") && left >= 2) {
        field->operation = BLITZDB_BITFIELD_GET;
    } else if (bzs_arg_is(word, "set") && left >= 3) {
        field->operation = BLITZDB_BITFIELD_SET;
    } else if (bzs_arg_is(word, "incrby") && left >= 3) {
        field->operation = BLITZDB_BITFIELD_INCREMENT;
    } else {
        bzs_reply_syntax_error(call);
        return 0;
    }
    if (!parse_type(call, call->argv[index + 1], field) ||
        !bzs_bitmap_offset(call, call->argv[index + 2], field->width, &field->offset))
        return 0;
    if (field->operation == BLITZDB_BITFIELD_GET)
        return 3;
    return bzs_arg_integer(call, index + 3, &field->value) ? 4 : 0;
}

/** Parses all arguments after the key. Returns false after an error reply. */
static bool parse_program(struct bzs_call *call, struct program *program) {
    uint32_t overflow = BLITZDB_BITFIELD_WRAP;
    for (size_t i = 2, taken = 0; i < call->argc; i += taken) {
        if (bzs_arg_is(call->argv[i], "overflow") && i + 1 < call->argc) {
            if (!parse_overflow(call, call->argv[i + 1], &overflow))
                return false;
            taken = 2;
            continue;
        }
        blitzdb_bitfield *field = &program->fields[program->count++];
        *field = (blitzdb_bitfield){.overflow = overflow};
        taken = parse_operation(call, i, field);
        if (taken == 0)
            return false;
        program->writes |= field->operation != BLITZDB_BITFIELD_GET;
    }
    return true;
}

/** Runs the parsed operations and stores their results in `program`. Returns false after an error reply. */
static bool execute(struct bzs_call *call, const struct program *program, bool may_write) {
    const struct bzs_slice key = call->argv[1];
    int changed = 0;

    if (!program->writes)
        return bzs_lookup_succeeded(call,
                                    blitzdb_bitmap_get_fields(call->db, key.data, key.size, program->count,
                                                              program->fields, program->results));
    if (!may_write)
        return bzs_refuse(call, "ERR BITFIELD_RO only supports the GET subcommand");

    blitzdb_status status = blitzdb_bitmap_update_fields(call->db, key.data, key.size, program->count,
                                                         program->fields, program->results, &changed);

    if (status == BLITZDB_OK && changed)
        bzs_call_changed(call, BZS_EVENTS_STRING, "setbit", key);
    return bzs_data_succeeded(call, status);
}

static void reply_results(struct bzs_reply *reply, const struct program *program) {
    bzs_reply_array(reply, program->count);
    for (size_t i = 0; i < program->count; i++)
        if (program->results[i].overflowed)
            bzs_reply_null(reply);
        else
            bzs_reply_integer(reply, program->results[i].value);
}

static void run_program(struct bzs_call *call, bool may_write) {
    blitzdb_bitfield fields[FIELDS_INLINE];
    blitzdb_bitfield_result results[FIELDS_INLINE];
    struct program program = {.fields = fields, .results = results};
    size_t count_max = call->argc / 3 + 1; /* an operation has at least three arguments */

    if (count_max > FIELDS_INLINE) {
        program.fields = calloc(count_max, sizeof(*fields) + sizeof(*results));
        if (program.fields == NULL) {
            bzs_reply_status(call, BLITZDB_NO_MEMORY);
            return;
        }
        program.results = (void *)(program.fields + count_max);
    }
    if (parse_program(call, &program) && execute(call, &program, may_write))
        reply_results(call->reply, &program);
    if (program.fields != fields)
        free(program.fields);
}

static void run_bitfield(struct bzs_call *call) {
    run_program(call, true);
}

static void run_bitfield_ro(struct bzs_call *call) {
    run_program(call, false);
}

/** Adjusts the key's flags: if no operation writes, the command only reads its key. */
static void look_for_writes(const struct bzs_slice *argv, size_t argc, struct bzs_key_range *range) {
    range->flags = BZS_RO | BZS_ACCESS;
    for (size_t i = 2; i < argc; i++)
        if (bzs_arg_is(argv[i], "set") || bzs_arg_is(argv[i], "incrby"))
            range->flags = BZS_RW | BZS_ACCESS | BZS_UPDATE;
}

const struct bzs_command bzs_commands_bitfield[] = {
    {.name = "bitfield",
     .handler = run_bitfield,
     .arity = -2,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE | BZS_VARIABLE, .first = 1, .adjust = look_for_writes}},
     .family = BZS_FAMILY_BITMAP,
     .since = "3.2.0",
     .summary = "Reads and changes integers of any width at any bit of a value.",
     .complexity = "O(N) for N operations",
     .arguments = "key:key ?*operation(encoding_offset=GET{encoding offset:integer} "
                  "write{?wrap_sat_fail=OVERFLOW(wrap=WRAP sat=SAT fail=FAIL) "
                  "write_operation(encoding_offset_value=SET{encoding offset:integer value:integer} "
                  "encoding_offset_increment=INCRBY{encoding offset:integer increment:integer})})"},
    {.name = "bitfield_ro",
     .handler = run_bitfield_ro,
     .arity = -2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_BITMAP,
     .since = "6.0.0",
     .summary = "Reads integers of any width at any bit of a value.",
     .complexity = "O(N) for N operations",
     .arguments = "key:key ?*+encoding_offset=GET{encoding offset:integer}"},
    {.name = NULL},
};
