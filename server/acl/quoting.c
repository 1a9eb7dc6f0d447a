#include "acl/quoting.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/line_check.h"
#include "base/words.h"

static bool is_quote(char c) {
    return c == '"' || c == '\'';
}

static bool needs_quotes(struct bzs_slice word) {
    char reason[BZS_LINE_REASON_SIZE];
    /* Leading '#' characters are skipped, because bzs_line_check() would treat the name as a comment. */
    while (word.size > 1 && word.data[0] == '#')
        word = bzs_slice_from(word, 1);
    return word.size > 0 && (is_quote(word.data[0]) || is_quote(word.data[word.size - 1]) ||
                             !bzs_line_check(word, BZS_SYNTAX_CONFIG, reason));
}

void bzs_acl_word_write(struct bzs_reply *text, struct bzs_slice word) {
    if (!needs_quotes(word)) {
        bzs_reply_raw(text, word.data, word.size);
        return;
    }
    bzs_reply_raw(text, "\"", 1);
    for (size_t i = 0; i < word.size; i++) {
        unsigned char byte = (unsigned char)word.data[i];
        char escape[sizeof("\\xff")];
        bool is_plain = byte > ' ' && byte < 0x7F && byte != '"' && byte != '\\';
        int size = snprintf(escape, sizeof(escape), is_plain ? "%c" : "\\x%02x", byte);
        bzs_reply_raw(text, escape, (size_t)size);
    }
    bzs_reply_raw(text, "\"", 1);
}

bool bzs_acl_word_init(struct bzs_acl_word *word, struct bzs_slice given) {
    *word = (struct bzs_acl_word){.text = given};
    if (given.size == 0 || given.data[0] != '"')
        return true;
    word->copy = malloc(given.size);
    if (word->copy == NULL)
        return false;
    word->copy_size = given.size;
    char *cursor = memcpy(word->copy, given.data, given.size), *end = cursor + given.size;
    struct bzs_slice unquoted;
    if (bzs_words_next(&cursor, end, &unquoted) == BZS_WORDS_WORD && cursor == end && needs_quotes(unquoted))
        word->text = unquoted;
    return true;
}

void bzs_acl_word_deinit(struct bzs_acl_word *word) {
    if (word->copy != NULL)
        explicit_bzero(word->copy, word->copy_size);
    free(word->copy);
}
