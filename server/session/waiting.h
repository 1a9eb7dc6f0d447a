/**
 * @file
 * @brief What a session waits for whose last command could not be answered at once.
 *
 * A waiting session runs none of its later commands; everybody else goes on. Its loop looks whether the wait
 * is over when the log has become durable further on, when a sync has failed and when the time is up, and
 * writes the answer then. Waiting for the log ends as soon as it can; waiting for more replicas than
 * there are ends with its time, or with the server.
 */
#ifndef BLITZDB_SERVER_WAITING_H
#define BLITZDB_SERVER_WAITING_H

#include <stdbool.h>
#include <stdint.h>

#include "protocol/reply.h"
#include "raft/consensus/raft_status.h"

/** Which command waits, and so what is answered. */
enum bzs_wait_kind {
    BZS_WAIT_NONE = 0,   /**< nobody waits */
    BZS_WAIT_REPLICAS,   /**< WAIT: answered by the number of replicas */
    BZS_WAIT_LOG,        /**< WAITAOF: answered by two numbers, of logs here and at replicas */
    BZS_WAIT_LOGIN,      /**< AUTH, HELLO: the handler runs again when it is over */
    BZS_WAIT_PAUSE,      /**< CLIENT PAUSE, a claim, or the group: the command runs when it is over */
    BZS_WAIT_KEYS,       /**< BLPOP and the like: until its background command is back, or the time is up */
    BZS_WAIT_BACKGROUND, /**< until its background command is back, whatever happens */
};

/** One wait. */
struct bzs_wait {
    enum bzs_wait_kind kind;
    bool needs_log : 1;    /**< asks the syncer, and a failed sync ends it */
    bool needs_time : 1;   /**< nothing but time ends it, or the end of the server */
    bool is_for_claim : 1; /**< see session/shared/offloaded_scripts.h */
    bool is_for_hash : 1;  /**< a login found no place, see acl/login_limit.h */
    bool is_for_group : 1; /**< see session/routing.h */
    bool is_for_room : 1;  /**< the same, while too much is uncommitted */
    bool is_read_only : 1; /**< the postponed command may run during CLIENT PAUSE WRITE */
    uint8_t replicas;      /**< that have to have its writes */
    union {
        uint64_t raft_status_changes; /**< that its worker had seen when it began */
        uint64_t log_position;        /**< the session has written up to here */
        uint64_t releases;            /**< of claims, when it began */
    };
    int64_t until_ms; /**< on the clock of the loop's `tick_ms`; INT64_MAX: forever */
};

/** The wait for a background command that nothing can call off. */
#define BZS_WAIT_FOR_BACKGROUND ((struct bzs_wait){.kind = BZS_WAIT_BACKGROUND, .until_ms = INT64_MAX})

/** What is known when a loop looks at its waits. */
struct bzs_wait_state {
    struct bzs_raft_status *raft_status; /**< NULL: there are no replicas */
    uint64_t role_epoch;
    bool has_log;
    uint64_t durable; /**< the log is durable up to here */
    bool failed;      /**< a sync has failed since the loop looked last */
    bool stopping;    /**< the server ends */
    int64_t tick_ms;
};

/** True if it takes as long as somebody else likes: a client that sends no more is not kept for it. */
bool bzs_wait_is_for_others(const struct bzs_wait *wait);

/** True if there is nothing more to wait for. */
bool bzs_wait_is_over(const struct bzs_wait *wait, const struct bzs_wait_state *state);

/** Writes the answer as things are: what was asked for, or less if the time was up. */
void bzs_wait_answer(const struct bzs_wait *wait, const struct bzs_wait_state *state,
                     struct bzs_reply *reply);

#endif
