/**
 * @file
 * @brief What a command makes others see, beside data: it happens at once, or is kept back while the thread
 *        runs something that may be taken back (session/dispatch/execution.h).
 */
#ifndef BLITZDB_SERVER_DEFERRED_H
#define BLITZDB_SERVER_DEFERRED_H

#include "protocol/reply.h"

struct bzs_server;

/** One action. What its numbers and parts mean is the affair of its function. */
struct bzs_action {
    void (*run)(struct bzs_server *server, const struct bzs_action *action);
    int64_t numbers[2];
    const struct bzs_slice *parts;
    size_t part_count;
    bool after_unlock;  /**< must not happen under the locks of keys */
    bool is_diagnostic; /**< only tells an operator: dropped when much is kept already */
};

/** From now on the effects of this thread are copied to the end of a buffer; NULL: no longer. */
void bzs_deferred_capture(struct bzs_reply *kept);

/** True if the action was kept back; else the caller has to bring it about. */
bool bzs_deferred_add(const struct bzs_action *action);

/** Lets an action happen, now or later. */
static inline void bzs_defer(struct bzs_server *server, const struct bzs_action *action) {
    if (!bzs_deferred_add(action))
        action->run(server, action);
}

/** Lets the late effects of a buffer happen, or the others, in their order. The thread keeps none. */
void bzs_deferred_release(struct bzs_server *server, struct bzs_reply *kept, bool late);

#endif
