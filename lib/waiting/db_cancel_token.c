#include "waiting/db_cancel_token.h"

#include "write/core.h"

/**
 * A cancel token. A cancel may run in a signal handler, so it walks the list of subscriptions without the
 * mutex.
 */
struct blitzdb_cancel_token {
    blitzdb_env env;        /**< a copy, because the token may outlive the database */
    struct bzd_mutex mutex; /**< guards changes of the list */
    struct bzd_subscription *_Atomic first;
    _Atomic uint32_t running_cancels;
    _Atomic bool is_canceled;
};

blitzdb_status blitzdb_cancel_token_create(blitzdb *db, blitzdb_cancel_token **token_out) {
    blitzdb_status status = token_out != NULL ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    blitzdb_cancel_token *token = bzd_alloc_zeroed(&db->core->env, sizeof *token);
    if (token == NULL)
        return BLITZDB_NO_MEMORY;
    token->env = db->core->env;
    status = bzd_mutex_init(&token->mutex);
    if (status == BLITZDB_OK)
        *token_out = token;
    else
        bzd_free(&db->core->env, token);
    return status;
}

void blitzdb_cancel_token_cancel(blitzdb_cancel_token *token) {
    if (token == NULL)
        return;
    token->running_cancels++;
    if (!atomic_exchange(&token->is_canceled, true))
        for (struct bzd_subscription *each = token->first; each != NULL; each = each->next)
            bzd_event_set(each->event);
    token->running_cancels--;
}

/**
 * Waits until no thread is canceling the token. The wait is short, because only the first cancel walks the
 * list, and it never blocks.
 */
static void wait_for_cancels(const blitzdb_cancel_token *token) {
    while (token->running_cancels != 0)
        bzd_thread_yield();
}

void blitzdb_cancel_token_destroy(blitzdb_cancel_token *token) {
    if (token == NULL)
        return;
    const blitzdb_env env = token->env;
    wait_for_cancels(token);
    bzd_mutex_deinit(&token->mutex);
    bzd_free(&env, token);
}

bool bzd_cancel_token_is_canceled(const blitzdb_cancel_token *token) {
    return token != NULL && token->is_canceled;
}

void bzd_cancel_token_subscribe(blitzdb_cancel_token *token, struct bzd_subscription *subscription) {
    if (token == NULL)
        return;
    bzd_mutex_acquire(&token->mutex);
    struct bzd_subscription *next = token->first;
    subscription->next = next;
    subscription->link = &token->first;
    if (next != NULL)
        next->link = &subscription->next;
    token->first = subscription;
    bzd_mutex_release(&token->mutex);
}

void bzd_cancel_token_unsubscribe(blitzdb_cancel_token *token, struct bzd_subscription *subscription) {
    if (token == NULL)
        return;
    bzd_mutex_acquire(&token->mutex);
    struct bzd_subscription *next = subscription->next;
    *subscription->link = next;
    if (next != NULL)
        next->link = subscription->link;
    bzd_mutex_release(&token->mutex);
    wait_for_cancels(token);
}
