/**
 * @file
 * @brief The stream type. A stream consists of *rows*, which are elements with a name and a value, sorted by
 * name.
 *
 * The name of an entry is its *id*, and entries come last. Every other name begins with the *number* of its
 * section. Ids and numbers are encoded compactly, highest byte first, so that their bytes sort in their
 * order:
 *
 *     number   below 0xC0: itself    below 0x2000: 0xC000 + it, 2 bytes    else: 0xE0 + n, then n bytes
 *     id       ms below 15 * 2^40: 0xF0 * 2^40 + ms, 6 bytes    else: 0xFF, then 8 bytes;    the sequence, a
 * number
 *
 * streams/rows.h describes the contents of the rows. The second tree indexes the ids of the pending rows by
 * consumer. It is derived from the first tree, and is not stored in files.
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
    /**
     * A pending row's section is this plus its group's number, and an id follows. The row's value begins with
     * the number of the consumer.
     */
    BZD_ROW_PENDING = 8,
    BZD_ROW_ENTRY = 0xF0, /**< not a section number, but the smallest first byte of an id */
};

/** The name of a row, or a prefix of names. */
struct bzd_row_name {
    uint8_t size;
    uint8_t bytes[39];
    struct bzd_slice rest; /**< follows `bytes`; used only in the sections before the pending rows */
};

/** A range of ranks from `begin` up to, but not including, `end`. */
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

/** Returns the prefix of a consumer's ids in the second tree. */
struct bzd_row_name bzd_row_owner(uint64_t group, uint64_t consumer);
/** Decodes the stream id that begins at byte `offset` of an item. */
blitzdb_stream_id bzd_row_id(struct bzd_slice item, size_t offset);
/** Gets the number of the group and the id of a pending row. Returns false for any other item. */
bool bzd_row_split_pending(struct bzd_slice item, uint64_t *group_out, blitzdb_stream_id *id_out);

/** Searches for a row, as the `find` of type.h does. */
void bzd_row_find(const struct bzd_tree *trees, const struct bzd_row_name *name, struct bzd_found *out);
/**
 * Searches for a row whose name has an id. If `found->is_there` is true, `found` must be the result of an
 * earlier search in the same, unchanged tree, and the rows just after it are tried first.
 */
void bzd_row_find_next(const struct bzd_tree *trees, const struct bzd_row_name *name,
                       struct bzd_found *found);
/** Moves to the first row that is not before a name. Returns false if there is none. */
bool bzd_row_seek(const struct bzd_tree *tree, const struct bzd_row_name *name, struct bzd_place *place_out);
/** Returns the number of items before a name, in either tree. */
uint64_t bzd_row_rank(const struct bzd_tree *tree, const struct bzd_row_name *name);
/**
 * Returns the ranks of the items whose names consist of a prefix and an id from `min` to `max`, in either
 * tree.
 */
struct bzd_ranks bzd_row_span(const struct bzd_tree *tree, const struct bzd_row_name *prefix,
                              blitzdb_stream_id min, blitzdb_stream_id max);

#endif
