/**
 * @file
 * @brief The state that all event loops share.
 */
#ifndef BLITZDB_SERVER_ACCEPTOR_H
#define BLITZDB_SERVER_ACCEPTOR_H

#include "net/loop.h"
#include "transport/listener.h"

/** The listening sockets, and the loops that can take their connections. */
struct bzs_acceptor {
    /* These fields are constant while the threads run. */
    struct bzs_listener listener;
    struct bzs_loop *loops; /**< An array of `loop_count` event loops. */
    unsigned loop_count;
    /** The sockets on which SHUTDOWN arrives stay open until the process ends. Only main() sets this. */
    bool keeps_shutdown_sockets;
    bool balances; /**< Connections move between the loops as the load changes (balance.h). */
    /* These fields are atomic. */
    _Atomic int64_t spreads_until_ms; /**< The load counts as high until this time. */
    _Atomic int64_t gathers_until_ms; /**< Until this time, even a high load stays on one thread. */
    /** Until this time, the connections stay spread because a loop has stalled. */
    _Atomic int64_t stalled_until_ms;
};

#endif
