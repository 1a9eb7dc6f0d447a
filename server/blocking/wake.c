#include "blocking/wake.h"

#include <assert.h>
#include <string.h>

#include "blocking/queues/ready_streams.h"
#include "catalog/key_search.h"
#include "session/proxy_session.h"
#include "session/rights.h"
#include "session/routing.h"
#include "session/suspend.h"

static void reply_timeout(const struct bzs_suspension *wait, const struct bzs_wait_state *state,
                          struct bzs_reply *reply) {
    (void)wait;
    (void)state;
    bzs_reply_null_array(reply);
}

static const struct bzs_suspend_reason for_keys = {.resumption = BZS_RESUME_BACKGROUND,
                                                   .shown_as = BZS_BLOCKED,
                                                   .is_open_ended = true,
                                                   .reply = reply_timeout};
static const struct bzs_suspend_reason for_retry = {.resumption = BZS_RESUME_DISPATCH};

/**
 * Marks the queues of a command's keys as ready. Unless the mutex is already held, it is taken for the first
 * key that may have a queue. Returns true if the mutex is held afterwards.
 */
static bool signal_keys(struct bzs_blocked_clients *clients, const struct bzs_command *command,
                        const struct bzs_slice *argv, size_t argc, bool is_locked) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = bzs_keys_find(command, argv, argc, ranges);
    for (size_t i = 0; i < count; i++)
        for (size_t key = ranges[i].first; key <= ranges[i].last; key += ranges[i].step) {
            if (!bzs_blocked_clients_may_wait_for(clients, argv[key]))
                continue;
            if (!is_locked)
                pthread_mutex_lock(&clients->mutex);
            is_locked = true;
            bzs_blocked_clients_signal(clients, argv[key]);
        }
    return is_locked;
}

static struct bzs_background *background_at(struct bzs_link *entry) {
    return BZS_LINK_OWNER(BZS_LINK_OWNER(entry, struct bzs_key_queue_entry, link)->client,
                          struct bzs_background, client);
}

/**
 * Returns true if a blocked client has disconnected. It checks the connection itself, because the worker may
 * not have noticed yet, and an element given to that client would be lost.
 */
static bool is_disconnected(struct bzs_background *background) {
    if (!background->is_disconnected)
        background->is_disconnected =
            background->session->killed || background->worker->owner->has_gone(background->session);
    return background->is_disconnected;
}

/** Reserves a blocked session for this thread. Returns false if CLIENT UNBLOCK came first. */
static bool claim(struct bzs_session *session) {
    uint8_t expected = BZS_BLOCKED;
    return atomic_compare_exchange_strong(&session->blocked, &expected, (uint8_t)BZS_BEING_SERVED);
}

/**
 * Returns true if the stream has entries for a blocked client. Many clients wait for the same entries, so
 * `last_unready` remembers the last client for which there were none.
 */
static bool is_stream_ready(blitzdb *db, const struct bzs_key_queue_entry *entry,
                            const struct bzs_key_queue_entry **last_unready) {
    if ((*last_unready == NULL || !bzs_stream_waits_are_equal(entry, *last_unready)) &&
        bzs_stream_is_ready(db, entry))
        return true;
    *last_unready = entry;
    return false;
}

/**
 * Claims the first client in a queue that the key can serve, or returns NULL. `new_client`, which is about to
 * block, is also claimed if the key has another type, so that it gets WRONGTYPE.
 */
static struct bzs_background *claim_next(struct bzs_key_queue *queue,
                                         const struct bzs_background *new_client) {
    uint32_t type = BLITZDB_TYPE_NONE;
    const struct bzs_key_queue_entry *last_unready = NULL;
    assert(!bzs_link_is_alone(&queue->entries));
    blitzdb *db = background_at(queue->entries.next)->db;
    if (blitzdb_type_of(db, queue->key, queue->size, &type) != BLITZDB_OK ||
        (type == BLITZDB_TYPE_NONE && queue->consumers == 0))
        return NULL;
    for (struct bzs_link *entry = queue->examined->next; entry != &queue->entries; entry = entry->next) {
        struct bzs_background *background = background_at(entry);
        bool is_due =
            background->type == BLITZDB_TYPE_STREAM
                ? is_stream_ready(db, BZS_LINK_OWNER(entry, struct bzs_key_queue_entry, link), &last_unready)
                : background->type == type || (background == new_client && type != BLITZDB_TYPE_NONE);
        if (is_due && (background == new_client || !is_disconnected(background)) &&
            claim(background->session))
            return background;
        /* If all clients wait for the same thing, the rest need no check, unless a new client may get
         * WRONGTYPE. */
        if (!is_due && !queue->is_mixed && (new_client == NULL || background->type == BLITZDB_TYPE_STREAM))
            break;
        queue->examined = entry;
    }
    return NULL;
}

/**
 * Runs a blocked command after checking its permissions and its slot again, because they may have changed
 * while it waited.
 */
static void run_if_permitted(struct bzs_call *call) {
    struct bzs_session *proxy = call->session;
    struct bzs_background *background = proxy->background;
    proxy->address = background->session->address;
    if (background->caller->is_outdated) {
        proxy->user = bzs_access_current_version(&call->server->access, background->caller);
        bzs_user_release(background->caller);
        background->caller = proxy->user;
    }
    if (!bzs_rights_refuse(proxy, call, BZS_FROM_CLIENT) &&
        (call->server->cluster == NULL || bzs_routing_admit_nested(call, false)))
        call->command->handler(call);
}

/**
 * Returns the queue of the key that a claimed client prefers. One transaction may have filled several of the
 * client's keys, and a command prefers the key that it names first. A stream reader has no preference,
 * because it reads all of its keys.
 */
static struct bzs_key_queue *preferred_queue(const struct bzs_background *background,
                                             struct bzs_key_queue *ready) {
    const struct bzs_key_queue_entry *entry = background->client.entries;
    uint32_t type;
    if (background->type == BLITZDB_TYPE_STREAM)
        return ready;
    while (entry->queue != ready &&
           (blitzdb_type_of(background->db, entry->queue->key, entry->queue->size, &type) != BLITZDB_OK ||
            type != background->type))
        entry++;
    return entry->queue;
}

/**
 * Runs the command of a claimed client and wakes the client. The queue may have been freed afterwards. The
 * client stays blocked if another thread has taken the element first.
 */
static void serve(struct bzs_blocked_clients *clients, const struct bzs_key_queue *queue,
                  struct bzs_background *background) {
    const struct bzs_queued *queued = background->queued;
    assert(background->session->blocked == BZS_BEING_SERVED);
    assert(background->reply.size == 0);
    background->ready_key = (struct bzs_slice){queue->key, queue->size};
    bzs_proxy_session_run(background, run_if_permitted);
    if (background->reply.size == 0 && !background->reply.failed) {
        atomic_store(&background->session->blocked, BZS_BLOCKED);
        return;
    }
    (void)bzs_session_unblock(background->session);
    bzs_blocked_clients_remove(clients, &background->client);
    /* A command such as BLMOVE has written another key, for which other clients may be waiting. */
    if (bzs_command_may_wake(queued->command))
        signal_keys(clients, queued->command, queued->argv, queued->argc, true);
    bzs_background_complete(background);
}

/**
 * Serves clients until no queue is ready. If a client prefers another key, that key's queue is served first,
 * so that the client cannot overtake those that have waited there for longer. Each such step leads to the
 * same client or to an older one, so the steps cannot form a cycle.
 */
static void serve_ready(struct bzs_blocked_clients *clients, const struct bzs_background *new_client) {
    while (!bzs_link_is_alone(&clients->ready)) {
        struct bzs_key_queue *queue = BZS_LINK_OWNER(clients->ready.next, struct bzs_key_queue, ready);
        struct bzs_background *background = claim_next(queue, new_client);
        struct bzs_key_queue *preferred = background != NULL ? preferred_queue(background, queue) : NULL;
        if (background == NULL) {
            bzs_link_remove(&queue->ready);
        } else if (preferred == queue) {
            serve(clients, queue, background);
        } else {
            atomic_store(&background->session->blocked, BZS_BLOCKED);
            bzs_blocked_clients_mark_urgent(clients, preferred);
        }
    }
}

/** Marks the queue as mixed if a client waits for something different from the client before it. */
static void compare_with_previous(struct bzs_key_queue_entry *entry) {
    struct bzs_link *previous = entry->link.previous;
    if (previous != &entry->queue->entries)
        entry->queue->is_mixed |=
            background_at(previous)->type != background_at(&entry->link)->type ||
            !bzs_stream_waits_are_equal(entry, BZS_LINK_OWNER(previous, struct bzs_key_queue_entry, link));
}

static bool join(struct bzs_blocked_clients *clients, struct bzs_background *background,
                 const struct bzs_wake_condition *condition) {
    const struct bzs_slice *argv = background->queued->argv;
    struct bzs_blocked_client *client = &background->client;
    if (!bzs_blocked_clients_add(clients, client, background->keyspace, &argv[condition->first],
                                 condition->count))
        return false;
    background->type = condition->type;
    if (condition->group != 0)
        bzs_blocked_clients_set_group(clients, client, argv[condition->group]);
    for (size_t i = 0; condition->after != NULL && i < condition->count; i++)
        client->entries[i].after = condition->after[i];
    for (size_t i = 0; i < condition->count; i++)
        compare_with_previous(&client->entries[i]);
    return true;
}

/** Marks as ready those queues of a client whose keys may be able to serve it. */
static void signal_for(struct bzs_blocked_clients *clients, const struct bzs_background *background) {
    for (size_t i = 0; i < background->client.entry_count; i++) {
        const struct bzs_key_queue_entry *entry = &background->client.entries[i];
        if (background->type != BLITZDB_TYPE_STREAM || bzs_stream_is_ready(background->db, entry))
            bzs_blocked_clients_mark_ready(clients, entry->queue);
    }
}

bool bzs_wake_when_ready(struct bzs_call *call, const struct bzs_wake_condition *condition) {
    struct bzs_blocked_clients *clients = &call->server->blocked_clients;
    struct bzs_background *background = bzs_background_create(call);
    if (background == NULL)
        return false;
    background->queued->timeout = condition->timeout;
    pthread_mutex_lock(&clients->mutex);
    bool has_joined = join(clients, background, condition);
    if (has_joined) {
        call->session->background = background;
        bzs_session_suspend(
            call, (struct bzs_suspension){.reason = &for_keys, .until_ms = condition->timeout.until_ms});
    }
    signal_for(clients, background);
    serve_ready(clients, background);
    pthread_mutex_unlock(&clients->mutex);
    if (!has_joined)
        bzs_background_destroy(background);
    return has_joined;
}

bool bzs_wake_is_blocked_on_keys(const struct bzs_session *session) {
    return bzs_session_is_waiting(session) && session->suspension.reason == &for_keys;
}

bool bzs_wake_to_retry(struct bzs_session *session) {
    struct bzs_background *background = session->background;
    if (!bzs_wake_is_blocked_on_keys(session) ||
        !bzs_blocked_clients_withdraw(&session->worker->server->blocked_clients, &background->client))
        return false;
    const struct bzs_queued *blocked = background->queued;
    size_t size;
    struct bzs_queued *copy = bzs_queued_create(blocked->command, blocked->argv, blocked->argc, &size);
    if (copy != NULL)
        copy->timeout = blocked->timeout;
    bzs_reply_take(session->reply, &background->invalidations);
    bzs_reply_init(&background->invalidations);
    (void)bzs_session_wake(session);
    bzs_session_cancel_suspension(session);
    session->suspension.queued = copy;
    session->suspension.reason = copy != NULL ? &for_retry : NULL;
    session->close_when_sent |= copy == NULL;
    return true;
}

/** Marks as ready the queues that have blocked consumers but no longer a stream. */
static void signal_deleted_streams(struct bzs_blocked_clients *clients) {
    if (clients->consumer_queue_count == 0)
        return;
    for (struct bzs_link *link = clients->all.next; link != &clients->all; link = link->next) {
        struct bzs_key_queue *queue = BZS_LINK_OWNER(link, struct bzs_key_queue, all);
        if (queue->consumers == 0)
            continue;
        blitzdb *db = background_at(queue->entries.next)->db;
        uint32_t type;
        if (blitzdb_type_of(db, queue->key, queue->size, &type) == BLITZDB_OK && type != BLITZDB_TYPE_STREAM)
            bzs_blocked_clients_mark_ready(clients, queue);
    }
}

void bzs_wake_if_streams_are_gone(struct bzs_server *server, int64_t period) {
    struct bzs_blocked_clients *clients = &server->blocked_clients;
    if (clients->consumer_queue_count == 0 || atomic_exchange(&clients->checked_period, period) == period)
        return;
    pthread_mutex_lock(&clients->mutex);
    signal_deleted_streams(clients);
    serve_ready(clients, NULL);
    pthread_mutex_unlock(&clients->mutex);
}

void bzs_wake_after_host_writes(struct bzs_server *server) {
    struct bzs_blocked_clients *clients = &server->blocked_clients;
    if (!server->is_embedded)
        return;
    pthread_mutex_lock(&clients->mutex);
    bzs_blocked_clients_signal_written(clients);
    serve_ready(clients, NULL);
    pthread_mutex_unlock(&clients->mutex);
}

/** Returns true for FLUSHDB and FLUSHALL. The command that represents a script's writes has no name. */
static bool is_flush(const struct bzs_command *command) {
    return command->name != NULL &&
           (strcmp(command->name, "flushdb") == 0 || strcmp(command->name, "flushall") == 0);
}

/** Marks as ready the queues that a write without key arguments may have affected. */
static void signal_keyless(struct bzs_blocked_clients *clients, const struct bzs_command *command) {
    if (is_flush(command))
        signal_deleted_streams(clients);
    else if (command->family != BZS_FAMILY_SCRIPTING && command->family != BZS_FAMILY_SEARCH)
        bzs_blocked_clients_signal_all(clients);
}

void bzs_wake_for_keys(struct bzs_blocked_clients *clients, const struct bzs_command *command,
                       const struct bzs_slice *argv, size_t argc) {
    if (!bzs_keys_are_declared(command)) {
        pthread_mutex_lock(&clients->mutex);
        signal_keyless(clients, command);
    } else if (!signal_keys(clients, command, argv, argc, false)) {
        return;
    }
    serve_ready(clients, NULL);
    pthread_mutex_unlock(&clients->mutex);
}
