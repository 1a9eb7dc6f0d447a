#include "base/line_reader.h"

#include "base/utf8.h"

/*
 * Line endings are searched for in blocks of SEARCH_SIZE bytes. Otherwise, in a text without LF, the search
 * for LF would scan the whole rest of the text for every line.
 */
enum { READ_SIZE = 64 * 1024, SEARCH_SIZE = 1024 };

/** The search for the end of one line. Offsets count from the start of the line. */
struct search {
    size_t end;       /**< the line does not end before this offset */
    size_t quotes_at; /**< The text before this offset has been scanned for quotes. */
    char quote;       /**< The quote character that is open at `quotes_at`, or zero. */
};

void bzs_line_reader_init(struct bzs_line_reader *reader, enum bzs_line_syntax syntax, char *text,
                          size_t size) {
    *reader = (struct bzs_line_reader){.syntax = syntax, .unread_size = size};
    reader->unread = text;
}

void bzs_line_reader_init_source(struct bzs_line_reader *reader, enum bzs_line_syntax syntax,
                                 bzs_line_source *source, void *user) {
    *reader = (struct bzs_line_reader){.syntax = syntax, .source = source, .user = user};
}

void bzs_line_reader_deinit(struct bzs_line_reader *reader) {
    bzs_input_deinit(&reader->buffer);
}

/** Reads more bytes from the source and appends them to the unread bytes. */
static enum bzs_line_result fill(struct bzs_line_reader *reader) {
    struct bzs_input *buffer = &reader->buffer;
    size_t returned = bzs_input_size(buffer) - reader->unread_size;
    if (returned > 0)
        bzs_input_consume(buffer, returned);
    if (!bzs_input_reserve(buffer, READ_SIZE))
        return BZS_LINE_NO_MEMORY;
    reader->unread = buffer->data + buffer->begin;
    ssize_t size = reader->source(reader->user, buffer->data + buffer->end, READ_SIZE);
    if (size < 0)
        return BZS_LINE_FAILED;
    if (size == 0)
        reader->source = NULL;
    bzs_input_received(buffer, (size_t)size);
    reader->unread_size += (size_t)size;
    return BZS_LINE_OK;
}

/** Returns the offset of the first CR or LF at or after `at`, or `size` if there is none. */
static size_t find_break(const char *text, size_t at, size_t size) {
    while (at < size) {
        size_t block = size - at < SEARCH_SIZE ? size - at : SEARCH_SIZE;
        const char *feed = memchr(text + at, '\n', block);
        const char *cr = memchr(text + at, '\r', feed != NULL ? (size_t)(feed - text) - at : block);
        if (cr != NULL || feed != NULL)
            return (size_t)((cr != NULL ? cr : feed) - text);
        at += block;
    }
    return size;
}

/** Returns true if the byte at `search->end` is inside of quotes. */
static bool is_quoted(const char *text, struct search *search) {
    for (; search->quotes_at < search->end; search->quotes_at++) {
        const char *c = text + search->quotes_at;
        if (*c == '\\' && (search->quote == '"' || (search->quote == '\'' && c[1] == '\'')))
            search->quotes_at++;
        else if (search->quote == '\0' && (*c == '"' || *c == '\''))
            search->quote = *c;
        else if (*c == search->quote)
            search->quote = '\0';
    }
    return search->quote != '\0';
}

/** Returns the size of the line ending at `search->end`, or 0 if the unread bytes hold no complete one. */
static size_t find_ending(const struct bzs_line_reader *reader, struct search *search) {
    const char *text = reader->unread;
    size_t size = reader->unread_size;
    for (; (search->end = find_break(text, search->end, size)) < size; search->end++) {
        if (text[search->end] == '\n')
            return 1;
        if (search->end + 1 == size) /* If more input can arrive, this CR may be the first half of a CRLF. */
            return reader->source == NULL;
        if (text[search->end + 1] == '\n')
            return 2;
        if (reader->syntax != BZS_SYNTAX_COMMANDS || !is_quoted(text, search))
            return 1;
    }
    return 0;
}

static enum bzs_line_result check(struct bzs_line_reader *reader, const struct bzs_line *line) {
    bool is_encoded_well = bzs_line_check_encoding(line->raw, reader->reason);
    if (is_encoded_well && bzs_line_check(bzs_line_text(line), reader->syntax, reader->reason))
        return BZS_LINE_OK;
    if (!is_encoded_well || memchr(line->text, '\0', line->size) != NULL) {
        reader->source = NULL;
        reader->unread_size = 0;
    }
    return BZS_LINE_REFUSED;
}

enum bzs_line_result bzs_line_reader_next(struct bzs_line_reader *reader, struct bzs_line *line_out) {
    struct search search = {0};
    size_t ending, mark = 0;
    while ((ending = find_ending(reader, &search)) == 0 && reader->source != NULL) {
        enum bzs_line_result result = fill(reader);
        if (result != BZS_LINE_OK)
            return result;
    }
    if (reader->unread_size == 0)
        return BZS_LINE_END;
    for (size_t size; (size = bzs_utf8_mark(reader->unread + mark, search.end - mark)) > 0;)
        mark += size;
    *line_out =
        (struct bzs_line){reader->unread + mark, search.end - mark, {reader->unread, search.end + ending}};
    reader->unread += line_out->raw.size;
    reader->unread_size -= line_out->raw.size;
    reader->number++;
    return check(reader, line_out);
}
