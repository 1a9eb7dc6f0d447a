#include "aof_command.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool bzx_aof_argument_is(const struct bzx_aof_reader *reader, size_t index, const char *word) {
    size_t size = 0;
    const char *text = bzx_aof_reader_argument(reader, index, &size);
    return size == strlen(word) && strncasecmp(text, word, size) == 0;
}

/* Whether an argument is one of these words; the last one is NULL. */
static bool is_one_of(const struct bzx_aof_reader *reader, size_t index, const char *const words[]) {
    while (*words != NULL && !bzx_aof_argument_is(reader, index, *words))
        words++;
    return *words != NULL;
}

unsigned long bzx_aof_number_at(const struct bzx_aof_reader *reader, size_t index) {
    char text[8] = "";
    size_t size = 0;
    const char *argument = bzx_aof_reader_argument(reader, index, &size);
    memcpy(text, argument, size < sizeof text ? size : sizeof text - 1);
    return strtoul(text, NULL, 10);
}

/* ---- Keys that are replaced ---- */

/* The last argument that follows a word, which stands at `from` or behind it; 0: none. */
static size_t index_behind(const struct bzx_aof_reader *reader, const char *word, size_t from) {
    for (size_t i = reader->argc - 1; i > from; i--)
        if (bzx_aof_argument_is(reader, i - 1, word))
            return i;
    return 0;
}

static bool are_equal(const struct bzx_aof_reader *reader, size_t index, size_t other) {
    size_t size = 0, other_size = 0;
    const char *text = bzx_aof_reader_argument(reader, index, &size);
    const char *other_text = bzx_aof_reader_argument(reader, other, &other_size);
    return size == other_size && memcmp(text, other_text, size) == 0;
}

/* COPY source target [DB keyspace] [REPLACE] */
static struct bzx_aof_replaced find_target_of_copy(const struct bzx_aof_reader *reader,
                                                   unsigned long keyspace) {
    size_t argc = reader->argc, at = index_behind(reader, "DB", 3);
    struct bzx_aof_replaced target = {0, at > 0 ? bzx_aof_number_at(reader, at) : keyspace};
    bool replaces = argc > 3 && (bzx_aof_argument_is(reader, 3, "REPLACE") ||
                                 bzx_aof_argument_is(reader, argc - 1, "REPLACE"));
    if (replaces && (target.keyspace != keyspace || !are_equal(reader, 1, 2)))
        target.index = 2;
    return target;
}

struct bzx_aof_replaced bzx_aof_find_replaced(const struct bzx_aof_reader *reader, unsigned long keyspace) {
    if (bzx_aof_argument_is(reader, 0, "COPY"))
        return find_target_of_copy(reader, keyspace);
    bool renames = bzx_aof_argument_is(reader, 0, "RENAME") && reader->argc == 3 && !are_equal(reader, 1, 2);
    return (struct bzx_aof_replaced){renames ? 2 : 0, keyspace};
}

size_t bzx_aof_find_changed(const struct bzx_aof_reader *reader) {
    /* Writers that may be refused, for a new option or a late expiry, by where their key stands. */
    static const char *const first[] = {"PFADD",       "PFMERGE",  "SET",    "SETEX",    "PSETEX",
                                        "SETNX",       "GETSET",   "APPEND", "INCR",     "INCRBY",
                                        "DECR",        "DECRBY",   "SETBIT", "SETRANGE", "GETDEL",
                                        "INCRBYFLOAT", "BITFIELD", "HSETEX", "ZADD",     NULL};
    size_t size = 0;
    const char *name = bzx_aof_reader_argument(reader, 0, &size);
    bool stores = size >= 5 && strncasecmp(name + size - 5, "STORE", 5) == 0; /* RESTORE, ZUNIONSTORE, ... */
    size_t index = stores || is_one_of(reader, 0, first)     ? 1
                   : bzx_aof_argument_is(reader, 0, "BITOP") ? 2
                                                             : 0;
    return index < reader->argc ? index : 0;
}

/* ---- Commands of newer servers ---- */

/* SET with the key and value that stand at `key`, and the options from `option` on, but for those that only
 * decide whether it takes effect. */
static size_t translate_set(const struct bzx_aof_reader *reader, size_t key, size_t option,
                            struct bzs_slice words[BZX_AOF_WORDS_MAX]) {
    static const char *const comparisons[] = {"IFEQ", "IFNE", "IFDEQ", "IFDNE", NULL};
    static const char *const conditions[] = {"NX", "XX", "GET", NULL};
    size_t count = 0;
    words[count++] = (struct bzs_slice){"SET", 3};
    for (size_t i = key; i < key + 2; i++, count++)
        words[count].data = bzx_aof_reader_argument(reader, i, &words[count].size);
    for (size_t i = option; i < reader->argc && count < BZX_AOF_WORDS_MAX; i++) {
        if (is_one_of(reader, i, comparisons)) {
            i++;
        } else if (!is_one_of(reader, i, conditions)) {
            words[count].data = bzx_aof_reader_argument(reader, i, &words[count].size);
            count++;
        }
    }
    return count;
}

/* Whether SET has a condition that newer servers know: IFEQ, IFNE, ... */
static bool has_comparison(const struct bzx_aof_reader *reader) {
    size_t size = 0;
    for (size_t i = 3; i + 1 < reader->argc; i++)
        if (strncasecmp(bzx_aof_reader_argument(reader, i, &size), "IF", 2) == 0)
            return true;
    return false;
}

size_t bzx_aof_translate(const struct bzx_aof_reader *reader, size_t part,
                         struct bzs_slice words_out[BZX_AOF_WORDS_MAX]) {
    size_t argc = reader->argc;
    if (argc > 4 && part == 0 && bzx_aof_argument_is(reader, 0, "SET") && has_comparison(reader))
        return translate_set(reader, 1, 3, words_out);
    if (argc > 3 && bzx_aof_argument_is(reader, 0, "MSETEX")) {
        size_t keys = bzx_aof_number_at(reader, 1);
        return part < keys && 2 + 2 * keys <= argc
                   ? translate_set(reader, 2 + 2 * part, 2 + 2 * keys, words_out)
                   : 0;
    }
    if (argc < 2 || part > 0 || !is_one_of(reader, 0, (const char *const[]){"DELEX", "DELIFEQ", NULL}))
        return 0;
    words_out[0] = (struct bzs_slice){"DEL", 3};
    words_out[1].data = bzx_aof_reader_argument(reader, 1, &words_out[1].size);
    return 2;
}
