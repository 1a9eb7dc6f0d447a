/**
 * @file
 * @brief The declarations of indexes, as a dump stores them and FT._RESTORE receives them.
 *
 * A list is a sequence of indexes. In this layout, n is a little-endian number of 4 bytes, s is a size of the
 * form n followed by that many bytes, and t is like s but ends in a zero byte. blitzdb/index.h explains the
 * fields.
 *
 *     each index:   n keyspace   t name   n type   n prefixes   n fields   s note
 *                   t language   t filter   s weights, no bytes or a little-endian double for each field
 *     each prefix:  s bytes
 *     each field:   t name   t source, no bytes for none   n kind   n format   n offset   n size   n flags
 *                   n separator
 *
 * An alias follows its index, as an entry of type 0 whose note is the name of that index, with a zero byte at
 * its end.
 */
#ifndef BLITZDB_SERVER_INDEX_LIST_H
#define BLITZDB_SERVER_INDEX_LIST_H

#include <blitzdb/index.h>

#include "protocol/reply.h"

enum { BZS_INDEX_PREFIXES_MAX = 1024 };

/** A decoded index. It points into the list and into itself, so it must not be copied. */
struct bzs_listed_index {
    struct bzs_slice bytes; /**< The index in its encoded form, as a list with a single entry. */
    unsigned keyspace;
    blitzdb_index index;
    blitzdb_bytes prefixes[BZS_INDEX_PREFIXES_MAX];
    blitzdb_field fields[BLITZDB_INDEX_FIELDS_MAX];
    double weights[BLITZDB_INDEX_FIELDS_MAX];
};

/** Appends an index to a list. If memory runs out, the list is marked as failed. */
void bzs_index_list_add(struct bzs_reply *list, unsigned keyspace, const blitzdb_index *index);

/** Appends an alias to the ::bzs_reply `list`. It is a ::blitzdb_alias_fn. */
void bzs_index_list_add_alias(void *list, unsigned keyspace, const char *alias, const char *index);

/** Returns the name of the index if the entry is an alias, and otherwise NULL. */
const char *bzs_index_list_alias_of(const struct bzs_listed_index *listed);

/**
 * Decodes the first index of a list and removes it from the slice. Returns false, and leaves the slice alone,
 * if it is empty or malformed. The library checks whether the declaration makes sense.
 */
bool bzs_index_list_next(struct bzs_slice *list, struct bzs_listed_index *index_out);

#endif
