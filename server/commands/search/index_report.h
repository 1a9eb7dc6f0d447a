/**
 * @file
 * @brief The reply of FT.INFO.
 *
 * Some clients read it by position, so it has every field of Redis 7.4's search module, in that order. A
 * statistic of a structure that does not exist here is 0.
 */
#ifndef BLITZDB_SERVER_INDEX_REPORT_H
#define BLITZDB_SERVER_INDEX_REPORT_H

#include "commands/search/query_context.h"

/** Replies with the definition and the statistics of the index. */
void bzs_index_report(struct bzs_query_context *context);

#endif
