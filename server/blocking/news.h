/**
 * @file
 * @brief Whether a stream has something for those who wait for it, found out without running their commands.
 */
#ifndef BLITZDB_SERVER_NEWS_H
#define BLITZDB_SERVER_NEWS_H

#include "blocking/waiters.h"

/** Counts the entries behind an id; 0 if the key holds no stream. */
uint64_t bzs_news_count(blitzdb *db, struct bzs_slice key, blitzdb_stream_id after);

/** Tells behind which id entries are new to a group; false if there is no such stream or group. */
bool bzs_news_of_group(blitzdb *db, struct bzs_slice key, struct bzs_slice group,
                       blitzdb_stream_id *after_out);

/** True if a waiter would be answered: by entries, or by the end of its group. */
bool bzs_news_exist(blitzdb *db, const struct bzs_place *place);

/** True if two in one queue wait for the same. */
bool bzs_news_are_shared(const struct bzs_place *a, const struct bzs_place *b);

#endif
