#include "session/shared/worker.h"

#include "base/clock.h"
#include "base/plain_locale.h"
#include "session/shared/shared.h"

/* The worker of this thread, or NULL. */
static _Thread_local struct bzs_worker *current;

static void ignore_worker(struct bzs_worker *worker) {
    (void)worker;
}

static void ignore_session(struct bzs_session *session) {
    (void)session;
}

const struct bzs_worker_owner bzs_worker_owner_none = {
    .wake = ignore_worker, .take_mail = ignore_worker, .measure = ignore_session};

/** The mailbox calls this when a message is posted to it. */
static void note_mail(struct bzs_mailbox *box) {
    bzs_worker_notify(BZS_LINK_OWNER(box, struct bzs_worker, mailbox), BZS_WORKER_MAIL);
}

void bzs_worker_init(struct bzs_worker *worker, struct bzs_server *server, struct bzs_account *account,
                     const struct bzs_worker_owner *owner) {
    *worker = (struct bzs_worker){.server = server,
                                  .owner = owner,
                                  .account = account,
                                  .index = server->worker_count,
                                  .loading = true,
                                  .wait_until_ms = INT64_MAX};
    bzs_link_init(&worker->waiting);
    bzs_link_init(&worker->sessions);
    bzs_link_init(&worker->interrupted);
    bzs_mailbox_init(&worker->mailbox, note_mail);
    pthread_mutex_init(&worker->sessions_mutex, NULL);
    bzs_worker_read_clocks(worker);
    server->workers[server->worker_count++] = worker;
    bzs_job_pool_set_workers(&server->jobs, server->worker_count);
}

void bzs_worker_deinit(struct bzs_worker *worker) {
    bzs_reply_deinit(&worker->script_buffers.answer);
    bzs_reply_deinit(&worker->script_buffers.tally);
    bzs_mailbox_deinit(&worker->mailbox);
    bzs_map_deinit(&worker->sessions_by_id);
    pthread_mutex_destroy(&worker->sessions_mutex);
}

/**
 * Unix time is read first, so the worker's time may lag slightly but is never ahead of the library's. If it
 * were ahead, a key that a command expires now would stay alive.
 */
void bzs_worker_read_clocks(struct bzs_worker *worker) {
    int64_t unix_ns = bzs_clock_ns(CLOCK_REALTIME);
    (void)bzs_cycle_clock_read_exactly(&worker->clock);
    const int64_t now_ns = worker->clock.exact_ns;
    worker->iteration_begin_ns = now_ns;
    worker->unix_offset_ns = unix_ns - now_ns;
    if (worker->server->raft_status != NULL)
        worker->lease_offset_ms = (bzs_clock_ns(BZS_LEASE_CLOCK) - now_ns) / 1000000;
    bzs_worker_move_time(worker);
}

void bzs_worker_enter(struct bzs_worker *worker) {
    current = worker;
    bzs_locale_use_plain();
}

bool bzs_worker_is_current(const struct bzs_worker *worker) {
    return worker == current;
}

void bzs_worker_notify(struct bzs_worker *worker, unsigned events) {
    atomic_fetch_or(&worker->events, events);
    if (current == NULL || current->server != worker->server) {
        worker->owner->wake(worker);
    } else if (current != worker) {
        current->to_wake[worker->index / 64] |= (uint64_t)1 << worker->index % 64;
        current->has_wakeups = true;
    }
}

void bzs_worker_wake_others(struct bzs_worker *worker) {
    if (!worker->has_wakeups)
        return;
    worker->has_wakeups = false;
    for (unsigned i = 0; i < sizeof(worker->to_wake) / sizeof(worker->to_wake[0]); i++) {
        for (uint64_t left = worker->to_wake[i]; left != 0; left &= left - 1) {
            struct bzs_worker *other = worker->server->workers[i * 64 + (unsigned)__builtin_ctzll(left)];
            other->owner->wake(other);
        }
        worker->to_wake[i] = 0;
    }
}

void bzs_workers_wake(struct bzs_server *server) {
    for (unsigned i = 0; i < server->worker_count; i++)
        server->workers[i]->owner->wake(server->workers[i]);
}

void bzs_workers_wake_for_sync(void *server) {
    const struct bzs_server *all = server;
    for (unsigned i = 0; i < all->worker_count; i++)
        if (atomic_exchange(&all->workers[i]->awaits_sync, false))
            all->workers[i]->owner->wake(all->workers[i]);
}
