/**
 * @file
 * @brief Sections of INFO that need no more than the server: about commands, memory and the process, as text.
 *
 * Where a thing does not exist here its field has the value it has in a Redis that does not use it.
 */
#ifndef BLITZDB_SERVER_INFO_COMMANDS_H
#define BLITZDB_SERVER_INFO_COMMANDS_H

#include <blitzdb/blitzdb.h>

#include "protocol/reply.h"

struct bzs_memory_report;
struct bzs_server;
struct bzs_session;

/** Adds a formatted piece of at most 1 KiB. */
void bzs_info_put(struct bzs_reply *text, const char *format, ...) __attribute__((format(printf, 2, 3)));

/** Adds a field with any value. */
void bzs_info_put_field(struct bzs_reply *text, const char *name, struct bzs_slice value);

/** Adds a field that is a non-negative number with two decimals. `unit` follows the number, unless it is 0.
 */
void bzs_info_put_fraction(struct bzs_reply *text, const char *name, double number, char unit);

/** Adds a field that is a number. */
void bzs_info_put_number(struct bzs_reply *text, const char *name, uint64_t number);

/** For each command that was called or refused: how often, how long, how often in vain. */
void bzs_info_put_commandstats(const struct bzs_server *server, struct bzs_reply *text);
/** How often each error code was answered. */
void bzs_info_put_errorstats(const struct bzs_server *server, struct bzs_reply *text);
/** For each command the percentiles of its durations that latency-tracking-info-percentiles names. */
void bzs_info_put_latencystats(const struct bzs_server *server, struct bzs_reply *text);
/** For each command all of its durations, as they were counted: what two looks differ by is what came
 * between. */
void bzs_info_put_histograms(const struct bzs_server *server, struct bzs_reply *text);

/** How the program was made and how it runs, in the section Server. */
void bzs_info_put_process(const struct bzs_server *server, int64_t now_ms, struct bzs_reply *text);
/** The section Memory. */
void bzs_info_put_memory(struct bzs_server *server, const struct bzs_memory_report *report,
                         struct bzs_reply *text);
/** What the section Stats has for parts that are not here. */
void bzs_info_put_absent_stats(struct bzs_reply *text);
/** The section Replication. */
void bzs_info_put_replication(const struct bzs_session *session, struct bzs_reply *text);
/** The end of that section on a member: the endpoints of the members, and the settings that differ. */
void bzs_info_put_announcements(const struct bzs_session *session, struct bzs_reply *text);
/** Ends a line with a member's address, its announced endpoint, and its endpoint without the announced parts.
 */
void bzs_info_put_endpoint(const struct bzs_session *session, const char *address, struct bzs_reply *text);
/** The section CPU. */
void bzs_info_put_cpu(struct bzs_reply *text);

#endif
