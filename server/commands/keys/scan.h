/**
 * @file
 * @brief What SCAN shares with the scans of collections: cursor, options and reply.
 *
 * Functions that answer false have written the error reply. A scan owns nothing until it has found something.
 */
#ifndef BLITZDB_SERVER_SCAN_H
#define BLITZDB_SERVER_SCAN_H

#include "commands/data.h"

/** One step of a scan. */
struct bzs_scan {
    const struct bzs_cluster *cluster; /**< which may hide keys */
    uint64_t cursor;
    size_t count;
    struct bzs_slice pattern; /**< data NULL: everything */
    struct bzs_slice type;    /**< likewise */
    bool without_values;
    struct bzs_reply found; /**< a reply of its own: their number must be announced before they can be sent */
    size_t found_count;
};

/** Reads the cursor in this argument. */
bool bzs_scan_begin(struct bzs_scan *scan, struct bzs_call *call, size_t index);

/** Reads the options of the scan of this ::blitzdb_type; ::BLITZDB_TYPE_NONE: those of SCAN. */
bool bzs_scan_options(struct bzs_scan *scan, struct bzs_call *call, uint32_t type);

/** Answers the cursor and what was found, or the error. */
void bzs_scan_end(struct bzs_scan *scan, struct bzs_call *call, blitzdb_status status);

/** `is_long` of the scan of a collection: its COUNT is large, and so is the collection. */
bool bzs_scan_is_long(const struct bzs_call *call);

#endif
