/**
 * @file
 * @brief Parses the first line of a RESP2 or RESP3 reply, without allocating.
 *
 *     +OK          a whole reply
 *     $5           five bytes and the end of a line follow
 *     %2           four elements follow, each of them a reply
 *     $-1, *-1, _  null
 *
 * The text of a whole reply is not examined. RESP3's strings and aggregates without a length (`$?`, `*?`),
 * which no server sends, are refused.
 *
 * Specification: the Redis serialization protocol, RESP2 and RESP3.
 */
#ifndef BLITZDB_TOOLS_LINE_H
#define BLITZDB_TOOLS_LINE_H

#include "bzt_reply.h"

/** Says what follows the first line of a reply. */
enum bzt_line_form {
    BZT_LINE_WRONG, /**< The line is not valid RESP. */
    BZT_LINE_WHOLE, /**< Nothing follows, because the reply is complete. */
    BZT_LINE_BYTES,
    BZT_LINE_ELEMENTS,
};

/** A parsed line. */
struct bzt_line {
    enum bzt_line_form form;
    enum bzt_type type;
    uint64_t count; /**< the number of bytes or elements; a map has two for each pair */
};

/** Parses a line, given without its line ending. */
struct bzt_line bzt_line_read(const char *line, size_t size);

#endif
