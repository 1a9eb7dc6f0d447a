/**
 * @file
 * @brief Event loop: one thread that waits for its connections, runs their commands and sends the replies.
 *
 * One turn of a loop:
 *
 *     wait -> accept, receive, run commands of every ready connection -> hand the log to the system once
 *          -> send the replies, or hold them for the syncer -> close who is done
 *
 * So all writes of a turn share one hand-over of the log, and no reply leaves before it. Connections never
 * change their loop. What other threads may do with a loop they do through its worker.
 */
#ifndef BLITZDB_SERVER_LOOP_H
#define BLITZDB_SERVER_LOOP_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/link.h"
#include "net/connection.h"
#include "net/ring.h"
#include "protocol/resp_batch.h"
#include "session/shared/worker.h"

struct bzs_acceptor;

/** Most that is received from one connection in one turn. */
#define BZS_READ_SIZE ((size_t)64 * 1024)
/** The room for short input: a page, and a line so that not all of them meet in the same sets of the cache.
 */
#define BZS_SHORT_READ_SIZE ((size_t)4096 + 64)

/** Connections whose short input is received together; see net/receive.h. */
struct bzs_receive_batch {
    size_t count;
    struct bzs_transfer transfers[BZS_TRANSFERS_MAX];
};

/** One loop. */
struct bzs_loop {
    struct bzs_worker worker; /**< what the commands see of the thread */

    /* Constant after initialisation */
    struct bzs_acceptor *acceptor; /**< where connections come in */
    int epoll_fd;
    int wake_fd;           /**< eventfd */
    char *read_buffer;     /**< where what arrives goes first: ::BZS_READ_SIZE bytes, then those of
                              `receive_batch` */
    struct bzs_ring *ring; /**< NULL: a system call for each socket */
    pthread_t thread;
    bool has_thread;

    /* Only for the own thread */
    struct bzs_receive_batch receive_batch; /**< who has input that is not yet received */
    struct bzs_resp_batch batch;            /**< the commands being run */
    struct bzs_reply_pool buffers;          /**< of connections that have nothing to say at the moment */
    unsigned settings_seen;                 /**< settings_epoch of the server that its sessions follow */
    int64_t iteration_ms; /**< `tick_ms` when the turn began: what had come by then is received in it */
    int64_t swept_ms;     /**< when idle clients were last looked for */
    int64_t stop_by_ms;   /**< when a stopping loop gives up on clients that do not read; 0: not stopping */
    int64_t listen_again_ms;      /**< when to accept again after descriptors ran out; 0: accepting */
    int64_t exhaustion_logged_ms; /**< when the log was last told that descriptors ran out */
    struct bzs_link active;       /**< connections to finish in this turn */
    struct bzs_link runnable;     /**< connections with commands for the next turn */
    struct bzs_link held;         /**< connections with held replies */
    struct bzs_link mailed;       /**< peers that got envelopes in this turn */
    struct bzs_mail mail;         /**< the envelopes being delivered */
    bool watches_soft_limits;     /**< a client is above its soft limit of output */
    bool must_write_out;          /**< a client wrote in this turn: hand the log over before answering */
    unsigned newly_held;          /**< connections, since it has last asked for a sync */
    bool must_sync;               /**< replies were held, or clients wait, and the syncer was not asked */
    unsigned batch_iterations;    /**< turns that may still pass before it is asked */
    uint64_t durable_seen;        /**< what waits for this position or less has been let go */
    uint64_t advances_seen;       /**< of the server's group */
    uint64_t failures_seen;       /**< failures of the syncer already dealt with */
};

/** The loop of a worker that has one. */
static inline struct bzs_loop *bzs_loop_of(struct bzs_worker *worker) {
    return BZS_LINK_OWNER(worker, struct bzs_loop, worker);
}

/** Prepares a loop; false if the system refused descriptors or memory. */
bool bzs_loop_init(struct bzs_loop *loop, struct bzs_server *server, struct bzs_acceptor *acceptor,
                   const struct bzs_worker_owner *owner);

/** Releases a loop whose thread has ended, and its connections. */
void bzs_loop_deinit(struct bzs_loop *loop);

/** Starts the thread, which takes one turn after the other (iteration.c); false if the system refused. */
bool bzs_loop_start(struct bzs_loop *loop);

/** Waits for the end of the thread, if it was started. */
void bzs_loop_join(struct bzs_loop *loop);

/** Ends the wait of a worker's loop, or the next one. From any thread. */
void bzs_loop_wake(struct bzs_worker *worker);

/** Makes epoll tell of a descriptor, for the loop's own use or for a connection; false: it cannot. */
bool bzs_loop_watch(const struct bzs_loop *loop, int fd, uint32_t events, void *owner);

/** Gives a connected stream, which must not block, to the loop; false and closed if it cannot be taken. Its
 * session has the addresses of the socket `address_fd`. */
bool bzs_loop_add(struct bzs_loop *loop, struct bzs_stream stream, int address_fd);

#endif
