/**
 * @file
 * @brief What a command makes others see, beside data: it happens at once, or is kept back while the thread
 *        runs something that may be taken back (session/dispatch/attempt.h).
 */
#ifndef BLITZDB_SERVER_EFFECTS_H
#define BLITZDB_SERVER_EFFECTS_H

#include "protocol/reply.h"

struct bzs_server;

/** One effect. What its numbers and parts mean is the affair of its function. */
struct bzs_effect {
    void (*happen)(struct bzs_server *server, const struct bzs_effect *effect);
    int64_t numbers[2];
    const struct bzs_slice *parts;
    size_t part_count;
    bool is_late;   /**< must not happen under the locks of keys */
    bool is_report; /**< only tells an operator: dropped when much is kept already */
};

/** From now on the effects of this thread are copied to the end of a buffer; NULL: no longer. */
void bzs_effects_keep_in(struct bzs_reply *kept);

/** True if the effect was kept back; else the caller has to bring it about. */
bool bzs_effects_keep(const struct bzs_effect *effect);

/** Lets an effect happen, now or later. */
static inline void bzs_effects_cause(struct bzs_server *server, const struct bzs_effect *effect) {
    if (!bzs_effects_keep(effect))
        effect->happen(server, effect);
}

/** Lets the late effects of a buffer happen, or the others, in their order. The thread keeps none. */
void bzs_effects_release(struct bzs_server *server, struct bzs_reply *kept, bool late);

#endif
