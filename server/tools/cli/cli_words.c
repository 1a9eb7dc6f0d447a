#include "cli_words.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/grow.h"
#include "base/words.h"

bool cli_words_add(struct cli_words *words, const void *data, size_t size) {
    struct bzt_slice *larger = bzs_grow(words->words, words->count, &words->capacity, sizeof *larger);
    if (larger == NULL)
        return false;
    words->words = larger;
    words->words[words->count++] = (struct bzt_slice){data, size};
    return true;
}

void cli_words_deinit(struct cli_words *words) {
    free(words->words);
    *words = (struct cli_words){0};
}

bool cli_words_split(struct cli_words *words, char *line, size_t size) {
    struct bzs_slice word;
    char *cursor = line;
    *words = (struct cli_words){0};
    for (;;) {
        enum bzs_words_result result = bzs_words_next(&cursor, line + size, &word);
        if (result == BZS_WORDS_END)
            return true;
        if (result == BZS_WORDS_UNBALANCED || !cli_words_add(words, word.data, word.size)) {
            cli_words_deinit(words);
            return false;
        }
    }
}

bool cli_words_take(struct cli_words *words, int argc, char *const argv[]) {
    *words = (struct cli_words){0};
    for (int i = 0; i < argc; i++) {
        if (!cli_words_add(words, argv[i], strlen(argv[i]))) {
            cli_words_deinit(words);
            return false;
        }
    }
    return true;
}

bool cli_words_has(const struct cli_words *words, size_t index, const char *word) {
    return index < words->count && words->words[index].size == strlen(word) &&
           strncasecmp(words->words[index].data, word, strlen(word)) == 0;
}

/** True if one of the words from this place on is this one. */
static bool contain(const struct cli_words *words, size_t from, const char *word) {
    for (size_t i = from; i < words->count; i++)
        if (cli_words_has(words, i, word))
            return true;
    return false;
}

bool cli_words_are_secret(const struct cli_words *words) {
    static const char *const settings[] = {"requirepass", "requirepass-hash",  "masterauth",
                                           "masteruser",  "tls-key-file-pass", "tls-client-key-file-pass",
                                           "group-secret"};
    if (cli_words_has(words, 0, "auth"))
        return true;
    if (cli_words_has(words, 0, "hello") || cli_words_has(words, 0, "migrate"))
        return contain(words, 1, "auth") || contain(words, 1, "auth2");
    if (cli_words_has(words, 0, "acl"))
        return cli_words_has(words, 1, "setuser");
    if (!cli_words_has(words, 0, "config") || !cli_words_has(words, 1, "set"))
        return false;
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++)
        if (contain(words, 2, settings[i]))
            return true;
    return false;
}
