/**
 * @file
 * @brief A client as other threads know it: who subscribes, monitors, has its reads tracked or takes
 *        invalidations for another, is reached by its peer.
 *
 * A peer is made when it is first needed, so that the memory of a plain connection stays small, and lives as
 * long as somebody holds it: tables and envelopes do, also after the client has gone. Only the client's own
 * thread looks at its session; everybody else puts envelopes into the box of that thread.
 *
 * Bounded memory: what waits in the box for one peer is counted. Beyond the limit of its class of
 * `client-output-buffer-limit` envelopes are not put any more, and the client is closed.
 */
#ifndef BLITZDB_SERVER_PEER_H
#define BLITZDB_SERVER_PEER_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/link.h"
#include "pubsub/mailbox.h"

struct bzs_hub;
struct bzs_output_limit;
struct bzs_session;

/** What CLIENT TRACKING turned on; flags of `tracking`. */
enum bzs_tracking_flags {
    BZS_TRACKING_ON = 1,
    BZS_TRACKING_BCAST = 2,
    BZS_TRACKING_OPTIN = 4,
    BZS_TRACKING_OPTOUT = 8,
    BZS_TRACKING_NOLOOP = 16,
    BZS_TRACKING_BROKEN = 32, /**< whom it redirects to has gone */
};

/** Kinds of subscriptions, one list each. */
enum bzs_subscription_kind {
    BZS_SUBSCRIPTION_CHANNEL = 0,
    BZS_SUBSCRIPTION_PATTERN,
    BZS_SUBSCRIPTION_SHARD,
    BZS_SUBSCRIPTION_PREFIX, /**< of CLIENT TRACKING BCAST */
    BZS_SUBSCRIPTION_KINDS,
};

/** One client, seen from elsewhere. */
struct bzs_peer {
    _Atomic unsigned holders;

    /* Constant */
    struct bzs_hub *hub;
    uint64_t id;                  /**< of the session */
    bool is_sentinel, speaks_tls; /**< as in the session */

    /* Only for the thread of the worker */
    struct bzs_session *session; /**< NULL once it has gone */
    /** in the worker's list of peers that have new messages */
    struct bzs_link mailed;
    struct bzs_link subscriptions[BZS_SUBSCRIPTION_KINDS]; /**< see topics.h */
    int64_t soft_since_ms; /**< since when it has more unread than the soft limit; 0: it has not */

    /* Atomic */
    _Atomic bool gone;               /**< the client is closed */
    _Atomic bool dropped;            /**< it had too much unread and will be closed */
    _Atomic bool is_redirect_target; /**< Another client has redirected its invalidations here. */
    _Atomic unsigned tracking;       /**< ::bzs_tracking_flags */
    _Atomic unsigned subscribed[BZS_SUBSCRIPTION_KINDS]; /**< sizes of the lists */

    pthread_mutex_t mutex;     /**< a leaf, as that of a mailbox */
    struct bzs_peer *redirect; /**< guarded by mutex: who takes the invalidations; NULL: it does itself */

    /** The mailbox of the session's worker. It changes only under the mutex of the mailbox that it leaves. */
    struct bzs_mailbox *_Atomic box;
    /* Guarded by the mutex of `box` */
    uint64_t generation; /**< The generation of `box` in which this peer last got an envelope, or 0. */
    size_t queued_bytes; /**< The size of the messages of that generation. */
};

/** Creates a peer with one reference. Returns NULL if memory ran out. */
struct bzs_peer *bzs_peer_create(struct bzs_hub *hub, struct bzs_mailbox *box, uint64_t id,
                                 struct bzs_session *session);

/** Makes a client that is about to be closed unreachable. Only the thread of its worker calls this. */
void bzs_peer_retire(struct bzs_peer *peer);

/** Ends all subscriptions. In the thread of its worker. */
void bzs_peer_leave_all(struct bzs_peer *peer);

struct bzs_peer *bzs_peer_hold(struct bzs_peer *peer);
/** NULL is allowed. */
void bzs_peer_release(struct bzs_peer *peer);

/** True if it has a subscription to a channel or pattern. */
bool bzs_peer_is_subscriber(const struct bzs_peer *peer);

/** How much it may leave unread. */
const struct bzs_output_limit *bzs_peer_output_limit(const struct bzs_peer *peer);

/**
 * Sends a message to a client, which reads it after the replies it already has. From any thread, under any
 * lock but those of mailboxes and peers. A NULL message closes the client.
 * @param[in] via whose invalidation this is, if another one takes it; NULL: nobody's.
 */
void bzs_peer_post(struct bzs_peer *peer, struct bzs_peer *via, struct bzs_message *message);

/** Works like bzs_peer_post() for several clients, and locks each mailbox once. It overwrites `peers`. */
void bzs_peer_post_all(struct bzs_peer *peers[], size_t count, struct bzs_peer *via,
                       struct bzs_message *message);

/** Closes a client that cannot be told what it has to know. From any thread. */
void bzs_peer_drop(struct bzs_peer *peer);

/**
 * Sends an invalidation to a client, or to the client that it redirects to. NULL means that there was no
 * memory for the message: the client is closed, because it must not keep a stale value. From any thread.
 */
void bzs_peer_invalidate(struct bzs_peer *peer, struct bzs_message *message);

/** Chooses who takes the invalidations of a client; NULL: itself. */
void bzs_peer_redirect(struct bzs_peer *peer, struct bzs_peer *to);
/** Who takes them, held for the caller; NULL: itself. */
struct bzs_peer *bzs_peer_redirection(struct bzs_peer *peer);
/** The number of the client that takes them, 0: the client itself, -1: there are none, it does not track.
 * NULL is allowed. */
int64_t bzs_peer_redirection_id(struct bzs_peer *peer);

#endif
