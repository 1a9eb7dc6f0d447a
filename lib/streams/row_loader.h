/**
 * @file
 * @brief Bulk loading for a stream that is being restored: items are buffered and inserted a page at a time.
 *
 * An item is the name of an entry or a pending row followed by its value, or it is an item of the second tree
 * (types/type_stream.h). The loader checks no order. The items between two flushes must be new, must ascend,
 * and must all belong at one position of one tree. The caller also keeps the two trees consistent.
 */
#ifndef BZD_ROW_LOADER_H
#define BZD_ROW_LOADER_H

#include "streams/stream_update.h"

enum { BZD_ROW_LOADER_ITEMS = 256 };

/** The caller sets `stream` and `bytes.env`, zeroes the rest, and frees `bytes` at the end. It may change
 * `tree` and `prefix` after a flush. */
struct bzd_row_loader {
    blitzdb *stream; /**< the handle of a value without a key, which must be destroyed after a failure */
    unsigned tree;   /**< the index of the tree that receives the buffered items */
    unsigned count;
    const struct bzd_tree *target; /**< during a flush, that tree */
    uint64_t rank;                 /**< during a flush, the position of the first item */
    struct bzd_buffer bytes;    /**< the buffered items; the caller appends the value of the current item */
    struct bzd_row_name prefix; /**< the part of each name before the id */
    struct bzd_row_name name;   /**< the name of the latest item */
    uint32_t offsets[BZD_ROW_LOADER_ITEMS + 1];
};

/** Begins an item whose name is the prefix and an id. It may return NO_MEMORY. */
blitzdb_status bzd_row_loader_begin_item(struct bzd_row_loader *loader, blitzdb_stream_id id);
/** Ends the current item, and flushes if the buffer is full. Returns TOO_LARGE for an oversized item. */
blitzdb_status bzd_row_loader_end_item(struct bzd_row_loader *loader);
/**
 * Inserts the buffered items into the stream, which must have its head row. It may return NO_MEMORY,
 * MEMORY_LIMIT or TOO_LARGE.
 */
blitzdb_status bzd_row_loader_flush(struct bzd_row_loader *loader);

#endif
