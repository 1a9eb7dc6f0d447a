/**
 * @file
 * @brief GETs that follow each other in a pipeline, answered with one look at the database.
 *
 * Almost all of what a GET costs beside its system calls is the way to the value: hash, lock, and memory that
 * the processor has to wait for. GETs in a row go it together, and take the commands behind them along, whose
 * memory is loaded meanwhile:
 *
 *     GET GET GET SET GET GET SET GET
 *     '--- shown ---' '--- loaded ---'      blitzdb_view_ahead(), when the batch begins
 *                         '-----'           blitzdb_view_ahead(), later runs, of two and more
 *
 * The GETs of a run see the database at one moment, which lies between the arrival of the first one and its
 * answer: nobody can tell. What needs a closer look than that is left to bzs_session_run(): large values,
 * transactions, clients that are watched, commands that are timed one by one.
 */
#ifndef BLITZDB_SERVER_GET_RUN_H
#define BLITZDB_SERVER_GET_RUN_H

#include <stddef.h>

#include "protocol/resp_batch.h"

struct bzs_session;

/**
 * Answers the GETs that follow each other from one command of a batch on; where the batch begins, starts
 * loading what the commands behind them need, too.
 * @return how many commands were answered; 0: this one is to be run by itself
 */
size_t bzs_get_run(struct bzs_session *session, const struct bzs_resp_batch *batch, size_t from);

#endif
