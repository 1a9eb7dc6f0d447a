/**
 * @file
 * @brief Quotes the few user names and rules that would be misread if they were written to a file unchanged.
 *
 * Such a word starts or ends with a quote, or contains a character that base/line_check.h refuses. It is
 * written in double quotes with the escapes of base/words.h and without spaces, as in `"~a\xc2\xa0b"`. Only
 * these words are unquoted when they are read, so every other word means what it means in Redis.
 */
#ifndef BLITZDB_SERVER_ACCESS_QUOTING_H
#define BLITZDB_SERVER_ACCESS_QUOTING_H

#include "base/slice.h"
#include "protocol/reply.h"

/** A word after unquoting. */
struct bzs_acl_word {
    struct bzs_slice text; /**< Points to the given word if that was not quoted, and otherwise into `copy`. */
    char *copy;
    size_t copy_size;
};

/** Appends a name or rule to a text, in quotes if it needs them. */
void bzs_acl_word_write(struct bzs_reply *text, struct bzs_slice word);

/** Reverses bzs_acl_word_write(). Returns false if memory ran out. */
bool bzs_acl_word_init(struct bzs_acl_word *word, struct bzs_slice given);

/** Wipes and frees the copy, which may hold a password. */
void bzs_acl_word_deinit(struct bzs_acl_word *word);

#endif
