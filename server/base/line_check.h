/**
 * @file
 * @brief Finds the characters that make a line of text mean something other than what its author sees.
 *
 * Word processors, web pages and chat programs replace spaces, quotes and dashes with similar characters and
 * insert invisible ones. Such a character is refused unless it is inside straight quotes. A byte that is not
 * valid UTF-8 is interpreted as a character of Windows-1252. The functions are pure.
 */
#ifndef BLITZDB_SERVER_LINE_CHECK_H
#define BLITZDB_SERVER_LINE_CHECK_H

#include "base/slice.h"

/** The size of a buffer for the reason of a refusal. */
enum { BZS_LINE_REASON_SIZE = 192 };

/** The kind of text, which decides what is a comment, what is quoted and which characters are refused. */
enum bzs_line_syntax {
    /** Only the encoding is checked, because the caller has a strict parser, as for JSON. */
    BZS_SYNTAX_PLAIN,
    /** The syntax of redis.conf: `#` starts a comment line, and words are quoted as in words.h. */
    BZS_SYNTAX_CONFIG,
    /** An ACL file: `#` starts a comment line, and only a double quote at the start of a word is special. */
    BZS_SYNTAX_ACL,
    /** Commands, quoted as in words.h. They carry data, so control characters, dashes, bytes that are not
     * UTF-8 and wide spaces inside of non-ASCII text are accepted. */
    BZS_SYNTAX_COMMANDS,
};

/** Returns true if the line is empty, holds only spaces, or is a comment in a syntax that has comments. */
bool bzs_line_is_blank(struct bzs_slice line, enum bzs_line_syntax syntax);

/** Returns false, with a reason, if the first bytes of a file are the byte order mark of UTF-16 or UTF-32. */
bool bzs_line_check_encoding(struct bzs_slice start, char reason_out[BZS_LINE_REASON_SIZE]);

/**
 * Checks one line, given without its line ending. Returns false if the line is refused. The reason names the
 * character, its column and the fix. It never quotes the line, which may hold a password.
 */
bool bzs_line_check(struct bzs_slice line, enum bzs_line_syntax syntax,
                    char reason_out[BZS_LINE_REASON_SIZE]);

#endif
