/**
 * @file
 * @brief An event loop is a thread that waits for its connections, runs their commands and sends the replies.
 *
 * One iteration (iteration.c) takes these steps:
 *
 *     wait (event_wait.h) --> accept (admission.h), receive and run commands (receive.h)
 *                         --> write the log, hold or release replies (durability.h)
 *                         --> add pushes (delivery.h) --> send replies, close connections (send.h)
 *
 * All writes of an iteration share one write of the log, and no reply is sent before it. A connection may
 * move to another loop between two iterations (balance.h). Other threads reach a loop through its worker.
 */
#ifndef BLITZDB_SERVER_LOOP_H
#define BLITZDB_SERVER_LOOP_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/epoll.h>

#include "base/deadlines.h"
#include "base/link.h"
#include "net/connection.h"
#include "net/ring.h"
#include "net/spread_trial.h"
#include "protocol/resp_batch.h"
#include "session/shared/worker.h"

struct bzs_acceptor;
struct bzs_tunnel_link;

/** The epoll events of a client whose input is being read. */
enum { BZS_INPUT_EVENTS = EPOLLIN | EPOLLRDHUP };

/** The most bytes received from one connection in one iteration. */
#define BZS_READ_SIZE ((size_t)64 * 1024)
/**
 * The size of a buffer for short input: a page plus a cache line, so that the buffers do not all map to the
 * same cache sets.
 */
#define BZS_SHORT_READ_SIZE ((size_t)4096 + 64)

/** The connections whose short input is received together (net/receive.h). */
struct bzs_receive_batch {
    size_t count;
    struct bzs_transfer transfers[BZS_TRANSFERS_MAX];
};

/** The tunnel links of a loop (net/forwarding.h). */
struct bzs_forwarding_state {
    _Atomic(struct bzs_tunnel_link *) arrivals; /**< The links that the Raft thread has passed to the loop. */
    struct bzs_link links;
    uint64_t status_changes_seen; /**< The server's `raft_status_changes` at the last review of the links. */
    uint64_t old_leaders_term;    /**< A term whose leader is too old for tunnels, or 0. */
    int64_t review_ms, next_connect_ms, next_warning_ms;
};

/** How a loop distributes its connections (net/balance.h). */
struct bzs_balance {
    int64_t window_begin_ms;
    uint64_t busy_ns;  /**< The time that all loops had spent in iterations when the window began. */
    uint64_t commands; /**< The commands that all loops had run by then. */
    struct bzs_spread_trial trial; /**< Only the first loop uses this. */
    uint64_t last_client;          /**< The id of the client that was served last. */
    unsigned switches;             /**< How often that client has changed in this window. */
    unsigned next_loop;            /**< Spreading gives connections to all loops in turn. */
    bool gathers;                  /**< In this iteration, connections move to the first loop. */
    _Atomic int64_t busy_since_ms; /**< When the running iteration began, or 0. Other threads read this. */
};

enum { BZS_REPLICA_QUEUES = 4 };

/** One loop. */
struct bzs_loop {
    struct bzs_worker worker; /**< The part of the thread's state that commands use. */

    /* Constant after initialisation */
    struct bzs_acceptor *acceptor;
    int epoll_fd;
    int wake_fd;           /**< An eventfd. It is edge-triggered, so it never has to be read. */
    int timer_fd;          /**< A timerfd (net/event_wait.h), which is edge-triggered too. */
    char *read_buffer;     /**< ::BZS_READ_SIZE bytes, followed by the buffers of `receive_batch`. */
    struct bzs_ring *ring; /**< NULL if each socket needs its own system call. */
    pthread_t thread;
    bool has_thread;

    /* Only the loop's own thread uses these fields. */
    struct bzs_receive_batch receive_batch;
    struct bzs_resp_batch batch;   /**< the commands being run */
    struct bzs_reply_pool buffers; /**< The output buffers of connections that have no output. */
    unsigned settings_seen;        /**< The server's `settings_epoch` that the sessions have applied. */
    /**
     * `tick_ms` at the start of the iteration. Input that arrived before this time is received in this
     * iteration.
     */
    int64_t iteration_ms;
    int64_t timer_ms;             /**< When `timer_fd` expires, or has expired. */
    int64_t swept_ms;             /**< when idle clients were last looked for */
    int64_t stop_by_ms;           /**< When a stopping loop closes the clients that do not read, or 0. */
    int64_t listen_again_ms;      /**< when to accept again after descriptors ran out; 0: accepting */
    int64_t exhaustion_logged_ms; /**< When the last warning about a lack of descriptors was logged. */
    struct bzs_link active;       /**< The connections to flush at the end of this iteration. */
    struct bzs_link runnable;     /**< The connections with buffered commands for the next iteration. */
    struct bzs_link held;         /**< The connections with held replies. */
    struct bzs_link mailed;       /**< The subscribers (::bzs_peer) that got pushes in this iteration. */
    struct bzs_mail mail;         /**< the envelopes being delivered */
    bool knows_all_connected;     /**< Epoll has just reported that no client has hung up (net/hangup.h). */
    bool watches_soft_limits;     /**< a client is above its soft limit of output */
    bool must_write_out;          /**< The log must be written before this iteration's replies are sent. */
    unsigned newly_held;          /**< The number of holds since the last request for a sync. */
    bool must_sync;               /**< Replies or clients wait for a sync that has not been requested yet. */
    unsigned batch_iterations;    /**< The iterations that may still pass before the sync is requested. */
    uint64_t durable_seen;        /**< The replies up to this log position have been released. */
    uint64_t advances_seen;       /**< The last value seen of the server's `raft_notifications`. */
    uint64_t failures_seen;       /**< The number of sync failures that the loop has handled. */
    int64_t close_writers_ms;     /**< When the clients that wrote to this former leader are closed, or 0. */
    struct bzs_deadlines blocked; /**< The sessions that are blocked on keys; see net/suspended.h. */
    /** The sessions that wait for replicas, in one queue for each kind of wait; see net/suspended.h. */
    struct bzs_link replica_waits[BZS_REPLICA_QUEUES];
    struct bzs_forwarding_state forwarding;
    struct bzs_balance balance;
};

/** Returns the loop of a worker. The worker must belong to a loop. */
static inline struct bzs_loop *bzs_loop_of(struct bzs_worker *worker) {
    return BZS_LINK_OWNER(worker, struct bzs_loop, worker);
}

/** Prepares a loop; false if the system refused descriptors or memory. */
bool bzs_loop_init(struct bzs_loop *loop, struct bzs_server *server, struct bzs_acceptor *acceptor,
                   const struct bzs_worker_owner *owner);

/** Releases a loop and its connections after its thread has exited. */
void bzs_loop_deinit(struct bzs_loop *loop);

/** Starts the loop's thread. Returns false if the thread could not be created. */
bool bzs_loop_start(struct bzs_loop *loop);

/** Waits for the loop's thread to exit, if it was started. */
void bzs_loop_join(struct bzs_loop *loop);

/** Makes the current or next epoll_wait() of a worker's loop return. Any thread may call this. */
void bzs_loop_wake(struct bzs_worker *worker);

/** Adds a descriptor to the loop's epoll set, with `owner` as its event data. Returns false on failure. */
bool bzs_loop_watch(const struct bzs_loop *loop, int fd, uint32_t events, void *owner);

/**
 * Gives a connected, non-blocking stream to the loop. Its session gets the addresses of the socket
 * `address_fd`. On failure, closes the stream and returns false.
 */
bool bzs_loop_add(struct bzs_loop *loop, struct bzs_stream stream, int address_fd, bool is_gathered);

/** Gives a new connection to the loop. On failure, the caller keeps it. */
bool bzs_loop_add_connection(struct bzs_loop *loop, struct bzs_connection *connection);

#endif
