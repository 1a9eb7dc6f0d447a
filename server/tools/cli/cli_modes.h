/**
 * @file
 * @brief What blitzdb-cli does beside running commands. Each mode takes a session, says on standard error why
 * it cannot go on, and answers the exit status.
 */
#ifndef BLITZDB_CLI_MODES_H
#define BLITZDB_CLI_MODES_H

#include "cli_session.h"

/** --pipe: sends standard input and counts the replies. */
int cli_pipe(struct cli_session *session);
/** --stat: a line of figures every interval. */
int cli_stat(struct cli_session *session);
/** --scan: lists keys. */
int cli_scan(struct cli_session *session);
/** --bigkeys and --memkeys: the largest keys of each type. */
int cli_keys(struct cli_session *session);
/** Runs --estimate-compression, which tells what `value-compression` would save. */
int cli_estimate(struct cli_session *session);
/** Runs --indexes, which lists the indexes. */
int cli_indexes(struct cli_session *session);
/** --latency and --latency-history. */
int cli_latency(struct cli_session *session);
/** Runs cluster status, add, remove, move or hand-over. */
int cli_cluster(struct cli_session *session);

/** Ends a mode that failed: what was being done, and the exit status. */
int cli_mode_fail(const struct bzt_error *error);

#endif
