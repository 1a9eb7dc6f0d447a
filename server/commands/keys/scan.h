/**
 * @file
 * @brief The cursor, options and reply that SCAN shares with the scans of collections.
 *
 * A function that returns false has written the error reply. A scan owns no memory until it has found
 * something.
 */
#ifndef BLITZDB_SERVER_SCAN_H
#define BLITZDB_SERVER_SCAN_H

#include "commands/data.h"
#include "cursors/cursor_tag.h"

/** The arguments and the results of one call of a scan command. */
struct bzs_scan {
    const struct bzs_cluster *cluster; /**< keys in the slots of other shards are hidden */
    uint64_t cursor;
    struct bzs_cursor_tag tag; /**< used only by a member of a Raft group */
    size_t count;
    struct bzs_slice pattern; /**< NULL data matches everything */
    struct bzs_slice type;    /**< NULL data matches every type */
    bool without_values;
    struct bzs_reply found; /**< a separate buffer, because the count must be sent before the results */
    size_t found_count;
};

/** Initializes a scan, and parses its cursor from argument `index`. */
bool bzs_scan_begin(struct bzs_scan *scan, struct bzs_call *call, size_t index);

/** Parses the options of the scan of this ::blitzdb_type, or those of SCAN for ::BLITZDB_TYPE_NONE. */
bool bzs_scan_options(struct bzs_scan *scan, struct bzs_call *call, uint32_t type);

/** Replies with the cursor and the results, or with the error of `status`. It frees the scan's buffer. */
void bzs_scan_end(struct bzs_scan *scan, struct bzs_call *call, blitzdb_status status);

/** The `is_long` of HSCAN, SSCAN and ZSCAN. Returns true if both COUNT and the collection are large. */
bool bzs_scan_is_long(const struct bzs_call *call);

#endif
