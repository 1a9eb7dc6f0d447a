/*
 * The import leaves out these keys after it has skipped a command:
 *
 * - For a command that BlitzDB refuses, or a known command of Redis 8.8 or its modules, the keys that the
 *   command writes.
 * - For a script, which Redis before 7.0 can log, its declared keys and the keys that its arguments name.
 * - For any other command, its first argument and the existing keys that its other arguments name.
 *
 * SORT ... STORE with a BY or GET pattern can read any key, so its result is left out if any earlier command
 * was skipped.
 */
#include "aof_command.h"

#include <limits.h>

#include "base/decimal.h"

size_t bzx_aof_find_option(struct bzx_aof_command command, size_t from, const char *words) {
    for (size_t i = from; i < command.argc; i++)
        if (bzs_slice_is_among(command.argv[i], words))
            return i;
    return 0;
}

unsigned bzx_aof_number_at(struct bzx_aof_command command, size_t index) {
    int64_t number = 0;
    bool is_number = index < command.argc && bzs_parse_integer(command.argv[index], &number);
    return is_number && number >= 0 && number < UINT_MAX ? (unsigned)number : UINT_MAX;
}

/* ---- Keys ---- */

/** The positions of the keys in commands that BlitzDB lacks. The first row that matches is used. */
static const struct foreign {
    const char *names; /* whole names, or the part of a name before its dot */
    size_t first, last, step;
} foreign_commands[] = {
    {"TS.MADD", 1, SIZE_MAX, 3},
    {"TS.CREATERULE TS.DELETERULE", 1, 2, 1},
    {"FT.SUGADD FT.SUGDEL", 1, 1, 1},
    {"FT.ADD FT.SAFEADD FT.DEL", 2, 2, 1},
    /* XCFGSET and XIDMPRECORD only change a stream's record of its producers, which is not imported. */
    {"FT _FT SEARCH XCFGSET XIDMPRECORD TRIMSLOTS SFLUSH", 0, 0, 0},
    {"JSON TS BF CF CMS TOPK TDIGEST VADD VREM VSETATTR INCREX XNACK", 1, 1, 1},
    {"ARDEL ARDELRANGE ARINSERT ARMSET ARRING ARSEEK ARSET", 1, 1, 1},
};

static const struct foreign *find_foreign(struct bzs_slice name) {
    const char *dot = memchr(name.data, '.', name.size);
    struct bzs_slice module = {name.data, dot != NULL ? (size_t)(dot - name.data) : name.size};
    for (size_t i = 0; i < sizeof foreign_commands / sizeof foreign_commands[0]; i++)
        if (bzs_slice_is_among(name, foreign_commands[i].names) ||
            bzs_slice_is_among(module, foreign_commands[i].names))
            return &foreign_commands[i];
    return NULL;
}

/** Limits a range to the command's arguments and stores it. Returns 1, or 0 if the range is empty. */
static size_t put_range(struct bzx_aof_command command, struct bzs_replay_keys range,
                        struct bzs_replay_keys *range_out) {
    range.last = range.last < command.argc ? range.last : command.argc - 1;
    if (range.first == 0 || range.first > range.last)
        return 0;
    *range_out = range;
    return 1;
}

size_t bzx_aof_find_keys(struct bzx_aof_command command,
                         struct bzs_replay_keys ranges_out[BZS_REPLAY_RANGES_MAX]) {
    struct bzs_replay_keys rest = {2, SIZE_MAX, 1, BZS_REPLAY_MAY_UPDATE};
    size_t count = 0;
    if (bzs_replay_find_keys(command.argv, command.argc, ranges_out, &count)) {
        rest.first = bzx_aof_is(command, "EVAL EVALSHA FCALL") ? 3 : 0; /* a script may take keys from ARGV */
        return count + put_range(command, rest, ranges_out + count);
    }
    const struct foreign *row = find_foreign(command.argv[0]);
    if (row != NULL)
        return put_range(command,
                         (struct bzs_replay_keys){row->first, row->last, row->step, BZS_REPLAY_UPDATES},
                         ranges_out);
    count = put_range(command, (struct bzs_replay_keys){1, 1, 1, BZS_REPLAY_UPDATES}, ranges_out);
    return count + put_range(command, rest, ranges_out + count);
}

bool bzx_aof_moves_or_copies(unsigned keyspace, struct bzx_aof_command command, struct bzx_aof_key *to_out) {
    if (command.argc < 3 || !bzx_aof_is(command, "RENAME RENAMENX COPY MOVE"))
        return false;
    *to_out = (struct bzx_aof_key){keyspace, command.argv[2]};
    if (bzx_aof_is(command, "MOVE"))
        *to_out = (struct bzx_aof_key){bzx_aof_number_at(command, 2), command.argv[1]};
    /* If COPY has several DB options, Redis uses the last one. */
    for (size_t option = 2; (option = bzx_aof_find_option(command, option + 1, "DB")) > 0;)
        to_out->keyspace = bzx_aof_number_at(command, option + 1);
    return true;
}

bool bzx_aof_reads_by_pattern(struct bzx_aof_command command) {
    if (!bzx_aof_is(command, "SORT"))
        return false;
    for (size_t i = 3; i < command.argc; i++)
        if (bzs_slice_is_among(command.argv[i - 1], "BY GET") &&
            memchr(command.argv[i].data, '*', command.argv[i].size) != NULL)
            return true;
    return false;
}

/* ---- Commands of newer servers ---- */

/* Returns the number of words of the option of XADD at `words`, or 0 if the id begins there. */
static size_t add_option_size(const struct bzs_slice words[2]) {
    if (bzs_slice_is_among(words[0], "MAXLEN MINID"))
        return bzs_slice_is_among(words[1], "= ~") ? 3 : 2;
    if (bzs_slice_is_among(words[0], "LIMIT IDMPAUTO"))
        return 2;
    return bzs_slice_is(words[0], "IDMP") ? 3
                                          : bzs_slice_is_among(words[0], "NOMKSTREAM KEEPREF DELREF ACKED");
}

size_t bzx_aof_drop_producer(struct bzs_slice *argv, size_t argc) {
    bool has_producer = false;
    for (size_t i = 2; i + 2 < argc && bzs_slice_is(argv[0], "XADD");) {
        const size_t count = add_option_size(argv + i);
        /* Redis replaces an asterisk by the id if it has added an entry. */
        if (count == 0 || i + count >= argc)
            return has_producer && bzs_slice_is(argv[i], "*") ? 0 : argc;
        if (bzs_slice_is_among(argv[i], "IDMP IDMPAUTO")) {
            argc -= count;
            memmove(argv + i, argv + i + count, (argc - i) * sizeof *argv);
            has_producer = true;
        } else {
            i += count;
        }
    }
    return argc;
}

#define COMPARISONS "IFEQ IFNE IFDEQ IFDNE"

/*
 * Builds a SET from the key and value at index `key` and the options from `option` on. It drops the options
 * that only decide whether the command takes effect.
 */
static size_t translate_set(struct bzx_aof_command command, size_t key, size_t option,
                            struct bzs_slice words[BZX_AOF_WORDS_MAX]) {
    size_t count = 0;
    words[count++] = bzs_slice_of("SET");
    words[count++] = command.argv[key];
    words[count++] = command.argv[key + 1];
    for (size_t i = option; i < command.argc && count < BZX_AOF_WORDS_MAX; i++)
        if (bzs_slice_is_among(command.argv[i], COMPARISONS))
            i++;
        else if (!bzs_slice_is_among(command.argv[i], "NX XX GET"))
            words[count++] = command.argv[i];
    return count;
}

/* Copies a JSON.SET without the option FPHA and its argument, so the numbers keep their full precision. */
static size_t drop_precision(struct bzx_aof_command command, struct bzs_slice words[BZX_AOF_WORDS_MAX]) {
    const size_t option = bzx_aof_find_option(command, 4, "FPHA");
    size_t count = 0;
    for (size_t i = 0; option > 0 && i < command.argc && count < BZX_AOF_WORDS_MAX; i++)
        if (i != option && i != option + 1)
            words[count++] = command.argv[i];
    return count;
}

size_t bzx_aof_translate(struct bzx_aof_command command, size_t part,
                         struct bzs_slice words_out[BZX_AOF_WORDS_MAX]) {
    size_t argc = command.argc;
    if (argc > 4 && part == 0 && bzx_aof_is(command, "SET") &&
        bzx_aof_find_option(command, 3, COMPARISONS) > 0)
        return translate_set(command, 1, 3, words_out);
    if (argc > 5 && part == 0 && bzx_aof_is(command, "JSON.SET"))
        return drop_precision(command, words_out);
    if (argc > 3 && bzx_aof_is(command, "MSETEX")) {
        size_t keys = bzx_aof_number_at(command, 1);
        return part < keys && keys <= (argc - 2) / 2
                   ? translate_set(command, 2 + 2 * part, 2 + 2 * keys, words_out)
                   : 0;
    }
    if (argc < 2 || part > 0 || !bzx_aof_is(command, "DELEX DELIFEQ"))
        return 0;
    words_out[0] = bzs_slice_of("DEL");
    words_out[1] = command.argv[1];
    return 2;
}
