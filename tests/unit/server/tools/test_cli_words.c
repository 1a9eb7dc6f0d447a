/* A line that somebody typed: its words, and whether it holds a secret. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "cli_format.h"
#include "cli_words.h"

/** Splits a copy of a line; the words as "[a][b c]", or "unbalanced". */
static char *split(const char *line, size_t size) {
    struct cli_words words;
    char *text = NULL;
    size_t text_size;
    char *copy = malloc(size + 1);
    memcpy(copy, line, size);
    FILE *out = open_memstream(&text, &text_size);
    bool fine = cli_words_split(&words, copy, size);
    if (!fine)
        fputs("unbalanced", out);
    for (size_t i = 0; fine && i < words.count; i++) {
        fputc('[', out);
        fwrite(words.words[i].data, 1, words.words[i].size, out);
        fputc(']', out);
    }
    if (fine)
        cli_words_deinit(&words);
    fclose(out);
    free(copy);
    return text;
}

/** The rules of redis-cli: blanks, both kinds of quotes, escapes, and what is not balanced. */
Test(cli_words, split) {
    static const char *const lines[][2] = {
        {"", ""},
        {"  \t\n", ""},
        {"get key\r\n", "[get][key]"},
        {"  set   k  v  ", "[set][k][v]"},
        {"\"a b\" 'c d'", "[a b][c d]"},
        {"\"\" ''", "[][]"},
        {"\"a\\nb\\x41\\\"\\\\\"", "[a\nbA\"\\]"},
        {"'a\\n\\''", "[a\\n']"},
        {"\"\\xzz\"", "[xzz]"},
        {"a\"b\"", "[ab]"},
        {"\"a", "unbalanced"},
        {"'a", "unbalanced"},
        {"\"a\"b", "unbalanced"},
        {"a \"", "unbalanced"},
    };
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        char *text = split(lines[i][0], strlen(lines[i][0]));
        cr_assert_str_eq(text, lines[i][1], "%s: %s", lines[i][0], text);
        free(text);
    }
}

/** Any bytes come back as they were when they are quoted and split again. */
Test(cli_words, quoting_is_undone) {
    unsigned seed = 1;
    for (int round = 0; round < 2000; round++) {
        char bytes[24], *quoted = NULL;
        size_t quoted_size, size = (size_t)round % sizeof bytes;
        for (size_t i = 0; i < size; i++) {
            seed = seed * 1664525 + 1013904223;
            bytes[i] = (char)(seed >> 24);
        }
        FILE *out = open_memstream(&quoted, &quoted_size);
        cli_format_quoted(out, bytes, size);
        fclose(out);
        for (size_t i = 0; i < quoted_size; i++)
            cr_assert(quoted[i] >= ' ' && quoted[i] <= '~');
        struct cli_words words;
        cr_assert(cli_words_split(&words, quoted, quoted_size));
        cr_assert_eq(words.count, 1);
        cr_assert_eq(words.words[0].size, size);
        cr_assert(memcmp(words.words[0].data, bytes, size) == 0);
        cli_words_deinit(&words);
        free(quoted);
    }
}

/** Lines with a password are known, whatever their case, and no others. */
Test(cli_words, secrets) {
    static const char *const secret[] = {
        "auth pw",
        "AUTH user pw",
        "HELLO 3 AUTH u p",
        "config set requirepass x",
        "config set group-secret x",
        "CONFIG SET maxmemory 1 RequirePass x",
        "config set masterauth x",
        "acl SETUSER ann on >pw",
        "migrate h 1 k 0 1 AUTH2 u p",
        "auth",
    };
    static const char *const open[] = {
        "get auth",          "hello 3",         "config get requirepass", "acl list",
        "set requirepass 1", "acl getuser ann", "config set maxmemory 1", ""};
    for (size_t i = 0; i < sizeof secret / sizeof secret[0] + sizeof open / sizeof open[0]; i++) {
        bool is_secret = i < sizeof secret / sizeof secret[0];
        const char *line = is_secret ? secret[i] : open[i - sizeof secret / sizeof secret[0]];
        struct cli_words words;
        char copy[128];
        strcpy(copy, line);
        cr_assert(cli_words_split(&words, copy, strlen(copy)));
        cr_assert_eq(cli_words_are_secret(&words), is_secret, "%s", line);
        cli_words_deinit(&words);
    }
}
