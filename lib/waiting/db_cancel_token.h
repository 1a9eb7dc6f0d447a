/**
 * @file
 * @brief How a waiting call subscribes to a cancel token.
 *
 * A call subscribes and then reads the token's flag. A cancel sets the flag and then wakes the subscribers.
 * So either the call sees the flag, or the cancel sees the subscription.
 */
#ifndef BZD_DB_CANCEL_TOKEN_H
#define BZD_DB_CANCEL_TOKEN_H

#include <stdbool.h>

#include <blitzdb/wait.h>

#include "os/event.h"

/** The entry of a waiting call in a token's list. The call owns the entry. */
struct bzd_subscription {
    struct bzd_subscription *_Atomic next;
    struct bzd_subscription *_Atomic *link; /**< the pointer that points to this subscription */
    struct bzd_event *event;                /**< the event that a cancel sets */
};

/* These functions accept NULL as a token that is never canceled. */
bool bzd_cancel_token_is_canceled(const blitzdb_cancel_token *token);
void bzd_cancel_token_subscribe(blitzdb_cancel_token *token, struct bzd_subscription *subscription);
/** Removes a subscription. After this call, no canceling thread uses the subscription or its event. */
void bzd_cancel_token_unsubscribe(blitzdb_cancel_token *token, struct bzd_subscription *subscription);

#endif
