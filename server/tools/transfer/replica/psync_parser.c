#include "replica/psync_parser.h"

#include "base/decimal.h"

static struct bzs_slice take(struct bzs_slice *input, size_t size) {
    struct bzs_slice taken = {input->data, size};
    *input = bzs_slice_from(*input, size);
    return taken;
}

static bool take_prefix(struct bzs_slice *line, const char *prefix) {
    size_t size = strlen(prefix);
    if (line->size < size || memcmp(line->data, prefix, size) != 0)
        return false;
    (void)take(line, size);
    return true;
}

static bool take_id(struct bzs_slice *line, struct bzs_slice *id_out) {
    if (line->size < BZX_PSYNC_ID_LENGTH)
        return false;
    *id_out = take(line, BZX_PSYNC_ID_LENGTH);
    for (size_t i = 0; i < id_out->size; i++)
        if (id_out->data[i] <= ' ' || id_out->data[i] > '~')
            return false;
    return true;
}

static bool parse_size(struct bzs_slice text, uint64_t *size_out) {
    int64_t number = 0;
    if (!bzs_parse_integer(text, &number) || number < 0)
        return false;
    *size_out = (uint64_t)number;
    return true;
}

static enum bzx_psync_part parse_reply(struct bzx_psync_parser *parser, struct bzs_slice line,
                                       struct bzs_slice *id_out) {
    if (take_prefix(&line, "+CONTINUE")) {
        parser->state = BZX_IN_STREAM;
        bool is_valid =
            line.size == 0 || (take_prefix(&line, " ") && take_id(&line, id_out) && line.size == 0);
        return is_valid ? BZX_PSYNC_CONTINUE : BZX_PSYNC_MALFORMED;
    }
    parser->state = BZX_AT_RDB_HEADER;
    bool is_valid = take_prefix(&line, "+FULLRESYNC ") && take_id(&line, id_out) && take_prefix(&line, " ") &&
                    parse_size(line, &parser->offset);
    return is_valid ? BZX_PSYNC_FULL : BZX_PSYNC_MALFORMED;
}

/* Parses the line before the RDB. A valid header is reported as an empty chunk of the RDB. */
static enum bzx_psync_part parse_rdb_header(struct bzx_psync_parser *parser, struct bzs_slice line) {
    if (!take_prefix(&line, "$EOF:")) {
        parser->state = BZX_IN_SIZED_RDB;
        return take_prefix(&line, "$") && parse_size(line, &parser->rdb_left) ? BZX_PSYNC_RDB
                                                                              : BZX_PSYNC_MALFORMED;
    }
    if (line.size != sizeof parser->mark)
        return BZX_PSYNC_MALFORMED;
    memcpy(parser->mark, line.data, sizeof parser->mark);
    parser->state = BZX_IN_MARKED_RDB;
    return BZX_PSYNC_RDB;
}

static enum bzx_psync_part parse_line(struct bzx_psync_parser *parser, struct bzs_slice *input,
                                      struct bzs_slice *bytes_out) {
    while (take_prefix(input, "\n"))
        continue;
    size_t limit = input->size < BZX_PSYNC_LINE_MAX ? input->size : BZX_PSYNC_LINE_MAX;
    const char *end = memchr(input->data, '\n', limit);
    if (end == NULL)
        return limit < BZX_PSYNC_LINE_MAX ? BZX_PSYNC_MORE : BZX_PSYNC_MALFORMED;
    if (end[-1] != '\r')
        return BZX_PSYNC_MALFORMED;
    struct bzs_slice line = take(input, (size_t)(end + 1 - input->data));
    line.size -= 2;
    if (take_prefix(&line, "-")) {
        *bytes_out = line;
        return BZX_PSYNC_ERROR;
    }
    return parser->state == BZX_AT_REPLY ? parse_reply(parser, line, bytes_out)
                                         : parse_rdb_header(parser, line);
}

static enum bzx_psync_part parse_sized(struct bzx_psync_parser *parser, struct bzs_slice *input,
                                       struct bzs_slice *bytes_out) {
    if (parser->rdb_left == 0) {
        parser->state = BZX_IN_STREAM;
        return BZX_PSYNC_RDB_END;
    }
    *bytes_out = take(input, input->size < parser->rdb_left ? input->size : (size_t)parser->rdb_left);
    parser->rdb_left -= bytes_out->size;
    return bytes_out->size > 0 ? BZX_PSYNC_RDB : BZX_PSYNC_MORE;
}

/* Parses an RDB that ends with a mark. The last bytes of the input are held back, because they may be the
 * start of the mark. */
static enum bzx_psync_part parse_marked(struct bzx_psync_parser *parser, struct bzs_slice *input,
                                        struct bzs_slice *bytes_out) {
    const size_t mark_size = sizeof parser->mark;
    if (input->size < mark_size)
        return BZX_PSYNC_MORE;
    const char *mark = memmem(input->data, input->size, parser->mark, mark_size);
    if (mark == input->data) {
        (void)take(input, mark_size);
        parser->state = BZX_IN_STREAM;
        return BZX_PSYNC_RDB_END;
    }
    *bytes_out = take(input, mark != NULL ? (size_t)(mark - input->data) : input->size - (mark_size - 1));
    return BZX_PSYNC_RDB;
}

enum bzx_psync_part bzx_psync_parser_next(struct bzx_psync_parser *parser, struct bzs_slice *input,
                                          struct bzs_slice *bytes_out) {
    *bytes_out = (struct bzs_slice){"", 0};
    switch (parser->state) {
    case BZX_IN_SIZED_RDB:
        return parse_sized(parser, input, bytes_out);
    case BZX_IN_MARKED_RDB:
        return parse_marked(parser, input, bytes_out);
    case BZX_IN_STREAM:
        *bytes_out = take(input, input->size);
        return bytes_out->size > 0 ? BZX_PSYNC_STREAM : BZX_PSYNC_MORE;
    default:
        return parse_line(parser, input, bytes_out);
    }
}
