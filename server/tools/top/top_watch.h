/**
 * @file
 * @brief Keeps watch on a server: a sample in every interval, what happened since the one before, and what
 * keeps samples from coming.
 *
 * Never waits but while it connects: whoever owns it waits for `fd` and for the time to pass, and then calls
 * top_watch_step().
 */
#ifndef BLITZDB_TOP_WATCH_H
#define BLITZDB_TOP_WATCH_H

#include "top_history.h"
#include "top_rates.h"
#include "top_source.h"

/** The latest of everything. */
struct top_watch {
    struct top_source source;
    struct top_sample earlier, now; /**< `earlier` is empty before there are two */
    struct top_rates rates;         /**< between them */
    struct top_history history;     /**< operations per second */
    size_t samples;                 /**< so many have come */
    char clock[16];                 /**< time of the day of the last one */
    struct bzt_error problem;       /**< fit for a terminal; empty: none */
    double asked_s;                 /**< when the last sample was asked for */
    double connected_s;             /**< when the connection was made */
    double retry_s, patience_s;     /**< when to connect again; how long to wait the next time */
};

/** What somebody wants of the next sample. */
struct top_wish {
    unsigned interval_ms;
    bool is_now; /**< whatever the interval says; false once it was asked for */
    bool never;  /**< unless it is wanted now */
    bool with_clients;
};

void top_watch_init(struct top_watch *watch, const struct bzt_endpoint *endpoint);
void top_watch_deinit(struct top_watch *watch);

/** Connects; false: the problem says why not. */
bool top_watch_open(struct top_watch *watch);

/** Does what is to be done now. True: there is something new to see. */
bool top_watch_step(struct top_watch *watch, struct top_wish *condition);

/** Seconds until top_watch_step() must be called even if nothing comes. */
double top_watch_patience_s(const struct top_watch *watch, const struct top_wish *condition);

/** The connection's descriptor to wait for, -1: none. */
int top_watch_fd(const struct top_watch *watch);

#endif
