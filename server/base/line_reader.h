/**
 * @file
 * @brief Reads a text file line by line. The server and the tools use this reader for every text format.
 *
 * A line ends with LF, CRLF, CR or the end of the text. A UTF-8 byte order mark is skipped at the start of
 * any line, because joined files have one in the middle. Each line is checked by line_check.h, so a file is
 * either understood or refused. The text is in memory or comes from a function. Only one thread at a time may
 * use a reader.
 */
#ifndef BLITZDB_SERVER_LINE_READER_H
#define BLITZDB_SERVER_LINE_READER_H

#include <sys/types.h>

#include "base/input.h"
#include "base/line_check.h"

/** Reads up to `size` bytes into `buffer`. Returns their number, 0 at the end, or -1 after a failure. */
typedef ssize_t bzs_line_source(void *user, char *buffer, size_t size);

/** The state of a reader. Callers may read all its fields. */
struct bzs_line_reader {
    enum bzs_line_syntax syntax;
    char *unread; /**< the bytes that have arrived but have not been returned */
    size_t unread_size;
    size_t number;                     /**< the number of the last line, starting at 1 */
    char reason[BZS_LINE_REASON_SIZE]; /**< why the last line was refused */
    bzs_line_source *source;           /**< NULL once all of the text has arrived */
    void *user;
    struct bzs_input buffer;
};

/** One line. It is valid until the next call; the lines of a text in memory live as long as that text. */
struct bzs_line {
    char *text; /**< without byte order mark and line ending; the caller may change it */
    size_t size;
    struct bzs_slice raw; /**< with byte order mark and line ending */
};

/** The result of reading a line. */
enum bzs_line_result {
    BZS_LINE_OK,
    BZS_LINE_END,       /**< there are no more lines */
    BZS_LINE_REFUSED,   /**< See `reason`. After a zero byte or a wrong encoding, no more lines follow. */
    BZS_LINE_FAILED,    /**< the source has failed; an incomplete line is never returned */
    BZS_LINE_NO_MEMORY, /**< This can happen only when reading from a source. */
};

/** Starts reading a borrowed text. The reader does not change it and allocates nothing. */
void bzs_line_reader_init(struct bzs_line_reader *reader, enum bzs_line_syntax syntax, char *text,
                          size_t size);

/** Starts reading from a source. Memory grows with the longest line, not with the text. */
void bzs_line_reader_init_source(struct bzs_line_reader *reader, enum bzs_line_syntax syntax,
                                 bzs_line_source *source, void *user);

/** Frees the buffer of a reader that was started with a source. */
void bzs_line_reader_deinit(struct bzs_line_reader *reader);

/** Returns the next line, including blank lines and comments. In commands, a CR inside of quotes is data. */
enum bzs_line_result bzs_line_reader_next(struct bzs_line_reader *reader, struct bzs_line *line_out);

/** Returns the text of a line as a slice. */
static inline struct bzs_slice bzs_line_text(const struct bzs_line *line) {
    return (struct bzs_slice){line->text, line->size};
}

#endif
