/**
 * @file
 * @brief A step of SCAN, or all of KEYS, over the keys in order that begin as the pattern does.
 */
#ifndef BLITZDB_SERVER_SCAN_ORDER_H
#define BLITZDB_SERVER_SCAN_ORDER_H

#include "commands/keys/scan.h"

/** Shows the matches among the next `count` keys, and moves the cursor. False: the tables have to be walked
 * from the cursor, which is one of theirs now; some keys may have been shown. */
bool bzs_scan_in_order(struct bzs_scan *scan, const struct bzs_call *call, size_t count, blitzdb_scan_fn show,
                       void *user);

#endif
