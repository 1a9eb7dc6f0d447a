/**
 * @file
 * @brief The stream as a type: *rows*, which are elements with a name and a value, in the order of their
 * names.
 *
 * A name begins with the *number* of its section, unless it is that of an entry, which is its *id* and comes
 * last. Both are written, highest byte first and as short as can be, so that their bytes have their order:
 *
 *     number   below 0xC0: itself    below 0x2000: 0xC000 + it, 2 bytes    else: 0xE0 + n, then n bytes
 *     id       ms below 15 * 2^40: 0xF0 * 2^40 + ms, 6 bytes    else: 0xFF, then 8 bytes;    the sequence, a
 * number
 *
 * What the rows say is in streams/rows.h. The second tree is in no file and follows from the first: it has
 * the ids of the pending rows once more, by consumer.
 */
#ifndef BZD_TYPE_STREAM_H
#define BZD_TYPE_STREAM_H

#include <blitzdb/stream.h>

#include "types/type.h"

enum bzd_row_section {
    BZD_ROW_HEAD,
    BZD_ROW_FIELDS,
    BZD_ROW_GROUP,
    BZD_ROW_CONSUMER,
    BZD_ROW_CONSUMER_NAME,
    BZD_ROW_PENDING = 8, /**< plus the number of the group; then an id. The value begins with the consumer. */
    BZD_ROW_ENTRY = 0xF0, /**< no number: the least first byte of an id */
};

/** A name, or the beginning of some. */
struct bzd_row_name {
    uint8_t size;
    uint8_t bytes[39];
    struct bzd_slice rest; /**< follows them; only in the sections before the pending rows */
};

/** Ranks: the first, and the one behind the last. */
struct bzd_ranks {
    uint64_t begin, end;
};

#define BZD_ID_MIN ((blitzdb_stream_id){0, 0})
#define BZD_ID_MAX ((blitzdb_stream_id){UINT64_MAX, UINT64_MAX})

void bzd_row_add_number(struct bzd_row_name *name, uint64_t number);
void bzd_row_add_id(struct bzd_row_name *name, blitzdb_stream_id id);

static inline struct bzd_row_name bzd_row_section(uint64_t section) {
    struct bzd_row_name name = {0};
    bzd_row_add_number(&name, section);
    return name;
}

/** What stands before the ids of a consumer in the second tree. */
struct bzd_row_name bzd_row_owner(uint64_t group, uint64_t consumer);
/** The id of an item that has one behind so many bytes. */
blitzdb_stream_id bzd_row_id(struct bzd_slice item, size_t offset);

/** As `find` of type.h. */
void bzd_row_find(const struct bzd_tree *trees, const struct bzd_row_name *name, struct bzd_found *out);
/** The items before a name, in either tree. */
uint64_t bzd_row_rank(const struct bzd_tree *tree, const struct bzd_row_name *name);
/** The items whose names are a prefix and an id from `min` to `max`, in either tree. */
struct bzd_ranks bzd_row_span(const struct bzd_tree *tree, const struct bzd_row_name *prefix,
                              blitzdb_stream_id min, blitzdb_stream_id max);

#endif
