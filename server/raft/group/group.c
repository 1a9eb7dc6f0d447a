#include "raft/group/group.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/consensus.h>
#include <blitzdb/env.h>
#include <blitzdb/snapshot.h>

#include "base/clock.h"
#include "base/stemmer.h"
#include "jobs/job_pool.h"
#include "protocol/reply.h"
#include "raft/group/batching.h"
#include "raft/group/bus_inbox.h"
#include "raft/group/links.h"
#include "raft/storage/files.h"
#include "raft/storage/raft_history.h"
#include "settings/compact_limits.h"
#include "settings/compression.h"
#include "telemetry/messages.h"

_Static_assert(BZS_CONTACTS_MAX == BZS_MEMBERS_MAX, "settings and member agree");
_Static_assert((int)BZS_ADDRESS_TEXT_SIZE == (int)BZS_MEMBER_ADDRESS_SIZE, "settings and member agree");

enum { CANCEL_MS = 10, HISTORY_MS = 100 };

/** Tells writers whether they have to wake the member's thread. */
enum wake_state {
    BUSY,     /**< The thread will look for new changes by itself. */
    ASLEEP,   /**< The thread has to be woken. */
    NOTIFIED, /**< There are changes that the thread has not seen. */
};

/** An admin request. It is on the stack of the thread that waits for it. */
struct request {
    enum bzs_admin_op op;
    char address[BZS_ADDRESS_TEXT_SIZE];
    const char *failure;
};

/** The work that other threads have left for the member's thread. */
struct mailbox {
    struct bzs_send_queue bus_queue;
    const struct request *request;
    bool wants_snapshot;
};

/** The job that does one kind of the member's work. */
struct work_job {
    struct bzs_job job;
    struct bzs_group_thread *group;
    enum bzs_work kind;
};

static const enum bzs_job_class job_classes[BZS_WORK_KINDS] = {[BZS_WORK_LOG] = BZS_JOB_RAFT_LOG,
                                                               [BZS_WORK_DATA] = BZS_JOB_RAFT_DATA,
                                                               [BZS_WORK_SNAPSHOT] = BZS_JOB_RAFT_SNAPSHOT,
                                                               [BZS_WORK_READ] = BZS_JOB_RAFT_READ};

struct bzs_group_thread {
    /* These fields are constant after the start. Only `thread` and the jobs use the member and the links. */
    struct bzs_group_context context;
    blitzdb *db;
    blitzdb_env env; /**< The default environment, but with the lease clock. */
    char dir[PATH_MAX];
    struct bzs_member *member;
    struct bzs_links *links;
    pthread_t thread;
    bool has_thread;

    struct work_job work_jobs[BZS_WORK_KINDS];
    struct bzs_bus_inbox bus_inbox;
    struct bzs_raft_history history;
    struct bzs_job history_job;

    /* `mutex` guards these fields. No other lock is taken while it is held. */
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    struct mailbox mailbox;
    struct request *request; /**< The admin request in progress, or NULL. */
    bool is_over;

    struct bzs_batching batching; /**< batching.h says which thread uses which field. */

    /* These fields are atomic. */
    _Atomic int wake_state;
    _Atomic bool has_mail, stops;
};

/** Sets a flag under the mutex, and wakes the threads that wait for it. */
static void signal_flag(struct bzs_group_thread *group, bool *flag) {
    pthread_mutex_lock(&group->mutex);
    *flag = true;
    pthread_cond_broadcast(&group->changed);
    pthread_mutex_unlock(&group->mutex);
}

/* ---- The member's host. During `group-recover` it has no links, jobs or `notify` callback. ---- */

static void send_raft_message(void *user, const char *address, struct bzs_slice header,
                              struct bzs_slice body) {
    const struct bzs_group_thread *group = user;
    if (group->links != NULL)
        bzs_links_send(group->links, bzs_send_item_borrow(address, BZS_SEND_RAFT, header, body));
}

static void send_ping(void *user, const char *address, struct bzs_slice header, struct bzs_slice body) {
    const struct bzs_group_thread *group = user;
    if (group->links != NULL)
        bzs_links_ping(group->links, bzs_send_item_borrow(address, BZS_SEND_RAFT, header, body));
}

static void notify(void *user, bool is_progress_only) {
    const struct bzs_group_thread *group = user;
    if (group->context.notify != NULL)
        group->context.notify(group->context.user, is_progress_only);
}

static bool delays_proposal(void *user) {
    struct bzs_group_thread *group = user;
    return bzs_batching_delays_proposal(&group->batching, bzs_clock_ns(CLOCK_MONOTONIC));
}

static bool has_many_writers(void *user) {
    const struct bzs_group_thread *group = user;
    return group->batching.batch_size >= BZS_BATCHING_MIN / 2;
}

static void begin_work(void *user, enum bzs_work kind) {
    struct bzs_group_thread *group = user;
    if (group->context.jobs != NULL)
        (void)bzs_job_pool_submit(group->context.jobs, job_classes[kind], &group->work_jobs[kind].job);
}

static void complete_request(void *user, const char *failure) {
    struct bzs_group_thread *group = user;
    pthread_mutex_lock(&group->mutex);
    group->request->failure = failure;
    group->request = NULL;
    pthread_cond_broadcast(&group->changed);
    pthread_mutex_unlock(&group->mutex);
}

static void say(void *user, bool is_warning, const char *text) {
    const struct bzs_group_thread *group = user;
    bzs_say(group->context.messages, is_warning ? BZS_WARNING : BZS_NOTICE, "group: %s", text);
}

static const struct bzs_member_host host = {.send = send_raft_message,
                                            .send_ping = send_ping,
                                            .notify = notify,
                                            .delays_proposal = delays_proposal,
                                            .has_many_writers = has_many_writers,
                                            .begin_work = begin_work,
                                            .complete_request = complete_request,
                                            .say = say};

/* ---- The thread and the jobs ---- */

static void deliver_bus(void *user, const char *from, uint8_t kind, struct bzs_slice message) {
    const struct bzs_group_thread *group = user;
    group->context.receive_bus(group->context.user, from, (enum bzs_bus_kind)kind, message);
}

/** Dispatches a received message. Kinds that only a later version knows are ignored. */
static void receive_message(void *user, const char *from, uint8_t kind, struct bzs_slice message) {
    struct bzs_group_thread *group = user;
    if (kind == BZS_SEND_RAFT)
        bzs_member_receive(group->member, message.data, message.size);
    else if (kind <= BZS_BUS_ANNOUNCEMENT || kind == BZS_BUS_FAILOVER || kind == BZS_BUS_EVENTS)
        bzs_bus_inbox_receive(&group->bus_inbox, from, kind, message);
}

static void receive_large(void *user, const char *from, uint8_t kind, struct bzs_input *message) {
    struct bzs_group_thread *group = user;
    if (kind <= BZS_BUS_ANNOUNCEMENT || kind == BZS_BUS_FAILOVER || kind == BZS_BUS_EVENTS)
        bzs_bus_inbox_take(&group->bus_inbox, from, kind, message);
}

static void lose_link(void *user, const char *from) {
    const struct bzs_group_thread *group = user;
    if (group->context.lose_link != NULL)
        group->context.lose_link(group->context.user, from);
}

static struct bzs_send_item *greet(void *user, const char *address) {
    const struct bzs_group_thread *group = user;
    struct bzs_reply text = {0};
    group->context.greet(group->context.user, &text);
    const struct bzs_slice message = {text.data, text.size};
    struct bzs_send_item *item =
        text.failed ? NULL : bzs_send_item_create(address, BZS_BUS_ANNOUNCEMENT, message);
    bzs_reply_deinit(&text);
    return item;
}

static void adopt_link(void *user, struct bzs_peer_connection *connection) {
    const struct bzs_group_thread *group = user;
    if (group->context.adopt_link != NULL)
        group->context.adopt_link(group->context.user, connection);
}

static void drain_mailbox(struct bzs_group_thread *group) {
    pthread_mutex_lock(&group->mutex);
    struct mailbox mailbox = group->mailbox;
    group->mailbox = (struct mailbox){0};
    group->has_mail = false;
    pthread_mutex_unlock(&group->mutex);
    while (mailbox.bus_queue.first != NULL)
        bzs_links_send(group->links, bzs_send_queue_pop(&mailbox.bus_queue));
    if (mailbox.wants_snapshot)
        bzs_member_save(group->member);
    if (mailbox.request != NULL) {
        /* The request is copied, because the original is gone as soon as the request is complete. */
        const struct request request = *mailbox.request;
        bzs_member_admin_request(group->member, request.op, request.address);
    }
}

/**
 * Returns true if the member's thread may sleep. While the member waits for its followers, writers need not
 * wake it, because the followers' replies will wake it.
 */
static bool may_sleep(struct bzs_group_thread *group) {
    return !bzs_member_may_propose(group->member) || atomic_exchange(&group->wake_state, ASLEEP) != NOTIFIED;
}

/** Stops the server. Nothing will be committed any more, so this also ends the calls that wait for a commit.
 */
static void fail(struct bzs_group_thread *group) {
    group->context.fail_server(group->context.user);
    while (bzs_job_pool_wait(group->context.jobs, BZS_JOB_RAFT_DATA, -1) &&
           blitzdb_consensus_follow(group->db) == BLITZDB_BUSY)
        continue;
}

static bool sync_log(struct bzs_group_thread *group) {
    (void)bzs_job_pool_wait(group->context.jobs, BZS_JOB_RAFT_LOG, -1);
    return bzs_member_sync(group->member);
}

static void *run(void *argument) {
    struct bzs_group_thread *group = argument;
    (void)pthread_setname_np(pthread_self(), "blitzdb-group");
    int due_ms = 0;
    while (due_ms >= 0 && !group->stops) {
        bzs_links_wait(group->links, due_ms > 0 && may_sleep(group) ? due_ms : 0);
        /*
         * An exchange is used instead of a store because it also reads the state. That synchronizes with the
         * writers, and makes their changes visible to this thread.
         */
        (void)atomic_exchange(&group->wake_state, BUSY);
        bzs_links_serve(group->links, bzs_clock_ms(CLOCK_MONOTONIC));
        if (group->has_mail)
            drain_mailbox(group);
        due_ms = bzs_member_tick(group->member);
        if (due_ms > BZS_BATCHING_DELAY_MS && group->batching.until_ns != 0 &&
            bzs_member_may_propose(group->member))
            due_ms = BZS_BATCHING_DELAY_MS;
    }
    signal_flag(group, &group->is_over);
    if (due_ms < 0 || !sync_log(group))
        fail(group);
    return NULL;
}

static void run_work_job(struct bzs_job *job) {
    const struct work_job *work = BZS_LINK_OWNER(job, struct work_job, job);
    bzs_member_work(work->group->member, work->kind);
    bzs_links_wake(work->group->links);
}

/* ---- Calls from other threads ---- */

static void wake_for_mail(struct bzs_group_thread *group) {
    if (!atomic_exchange(&group->has_mail, true))
        bzs_links_wake(group->links);
}

const char *bzs_group_address(const struct bzs_group_thread *group) {
    return group->context.config->group.address;
}

void bzs_group_propose(struct bzs_group_thread *group, unsigned clients) {
    if (bzs_batching_add(&group->batching, clients) &&
        atomic_exchange(&group->wake_state, NOTIFIED) == ASLEEP)
        bzs_links_wake(group->links);
}

void bzs_group_await_applied(struct bzs_group_thread *group, uint64_t position) {
    if (bzs_raft_status_await_applied(group->context.raft_status, position))
        wake_for_mail(group);
}

void bzs_group_save(struct bzs_group_thread *group) {
    signal_flag(group, &group->mailbox.wants_snapshot);
    wake_for_mail(group);
}

void bzs_group_send_bus(struct bzs_group_thread *group, const char *address, enum bzs_bus_kind kind,
                        struct bzs_slice message) {
    struct bzs_send_item *item = bzs_send_item_create(address, (uint8_t)kind, message);
    if (item == NULL)
        return;
    pthread_mutex_lock(&group->mutex);
    (void)bzs_send_queue_push(&group->mailbox.bus_queue, item);
    pthread_mutex_unlock(&group->mutex);
    wake_for_mail(group);
}

/**
 * Fills in the address of a request. An existing member is found by its client address alone, so a
 * placeholder is used if its group port is omitted.
 */
static const char *address_request(const struct bzs_group_thread *group, struct request *request,
                                   const char *address) {
    char text[2 * BZS_ADDRESS_TEXT_SIZE];
    if (request->op == BZS_ADMIN_TRANSFER && address[0] == '\0')
        return NULL;
    snprintf(text, sizeof(text), "%s%s", address,
             request->op != BZS_ADMIN_ADD && strchr(address, '@') == NULL ? "@1" : "");
    return bzs_group_complete_address(&group->context.config->group, text, request->address);
}

const char *bzs_group_admin_request(struct bzs_group_thread *group, enum bzs_admin_op op,
                                    const char *address) {
    struct request request = {.op = op, .failure = "this member has ended"};
    const char *why = address_request(group, &request, address);
    if (why != NULL)
        return why;
    pthread_mutex_lock(&group->mutex);
    while (group->request != NULL && !group->is_over)
        pthread_cond_wait(&group->changed, &group->mutex);
    group->mailbox.request = group->request = &request;
    wake_for_mail(group);
    while (group->request == &request && !group->is_over)
        pthread_cond_wait(&group->changed, &group->mutex);
    if (group->is_over)
        group->mailbox.request = group->request = NULL;
    pthread_mutex_unlock(&group->mutex);
    return request.failure;
}

/* ---- The history ---- */

static void maintain_history(struct bzs_group_thread *group) {
    struct bzs_group_view view;
    bzs_raft_status_view(group->context.raft_status, &view);
    const struct bzs_history_mark committed = {0, view.stored_position, view.stored_index, view.stored_term};
    if (bzs_raft_history_maintain(&group->history, view.snapshot_index, committed))
        say(group, true, "the disk is full, so the oldest history was removed");
}

static void run_history_job(struct bzs_job *job) {
    struct bzs_group_thread *group = BZS_LINK_OWNER(job, struct bzs_group_thread, history_job);
    maintain_history(group);
    (void)bzs_job_pool_schedule(group->context.jobs, BZS_JOB_RAFT_HISTORY, job, HISTORY_MS);
}

void bzs_group_history(const struct bzs_group_thread *group, int64_t *since_ms_out, uint64_t *bytes_out) {
    *since_ms_out = group->history.since_ms;
    *bytes_out = group->history.kept_bytes;
}

/* ---- Start and stop ---- */

/** Returns true if `failure` is 0. Otherwise it describes that errno in `error`. */
static bool succeeds(int failure, const char *needed, blitzdb_error *error) {
    if (failure == 0)
        return true;
    error->status = failure == EADDRINUSE ? BLITZDB_BUSY : failure == ENOMEM ? BLITZDB_NO_MEMORY : BLITZDB_IO;
    error->system_errno = failure;
    snprintf(error->text, sizeof(error->text), "the member cannot set up its %s: %s", needed,
             failure == EADDRINUSE ? "see above" : strerror(failure));
    return false;
}

static uint64_t read_lease_clock_ns(void *user) {
    (void)user;
    return (uint64_t)bzs_clock_ns(BZS_LEASE_CLOCK);
}

static struct bzs_group_thread *create(const struct bzs_group_context *context, blitzdb *db,
                                       blitzdb_error *error) {
    struct bzs_group_thread *group = malloc(sizeof(*group));
    if (group == NULL) {
        succeeds(ENOMEM, "memory", error);
        return NULL;
    }
    *group = (struct bzs_group_thread){.context = *context, .db = db, .env = *blitzdb_env_default()};
    for (unsigned kind = 0; kind < BZS_WORK_KINDS; kind++)
        group->work_jobs[kind] = (struct work_job){.job.run = run_work_job, .group = group, .kind = kind};
    group->bus_inbox = (struct bzs_bus_inbox){
        .jobs = context->jobs, .messages = context->messages, .deliver = deliver_bus, .user = group};
    group->env.monotonic_ns = read_lease_clock_ns;
    group->history = (struct bzs_raft_history){.env = &group->env,
                                               .dir = group->dir,
                                               .seconds = &context->config->history_s,
                                               .bytes = &context->config->history_bytes};
    group->history_job.run = run_history_job;
    bzs_raft_history_init(&group->history);
    pthread_mutex_init(&group->mutex, NULL);
    pthread_cond_init(&group->changed, NULL);
    return group;
}

/** Creates `dir`, in which the member creates its own directory. Returns 0 or an errno. */
static int prepare_dir(struct bzs_group_thread *group, const blitzdb_env *env) {
    const char *dir = group->context.config->dir;
    char parent[PATH_MAX];
    if (snprintf(group->dir, sizeof(group->dir), "%s/" BZS_GROUP_FOLDER, dir) >= (int)sizeof(group->dir))
        return ENAMETOOLONG;
    snprintf(parent, sizeof(parent), "%s/..", dir);
    int failure = env->make_dir(env->user, dir);
    if (failure != 0)
        return failure;
    failure = env->sync_dir(env->user, parent);
    /* The server may lack the right to open the parent of a directory that somebody else created. */
    return failure == EIO ? failure : 0;
}

static bool open_member(struct bzs_group_thread *group, blitzdb_error *error) {
    const struct bzs_group_settings *settings = &group->context.config->group;
    struct bzs_member_setup setup = {
        .env = &group->env,
        .dir = group->dir,
        .single_dir = group->context.config->dir,
        .db = group->db,
        .raft_status = group->context.raft_status,
        .host = &host,
        .user = group,
        .address = settings->address,
        .contact_count = settings->contact_count,
        .election_ms = (unsigned)settings->election_ms,
        .lag_max_ms = (unsigned)settings->lag_max_ms,
        .skips_lease = settings->reads_locally != 0,
        .is_replica = settings->is_replica != 0,
        .recovers = settings->recovers != 0,
        .log_bytes = (uint64_t)settings->journal_bytes,
        .history = &group->history,
    };
    bzs_compact_limits_fill(group->context.config, &setup.single_options);
    setup.single_options.codec = bzs_compression_codec(group->context.config);
    memcpy(setup.contacts, settings->contacts, sizeof(setup.contacts));
    if (succeeds(prepare_dir(group, setup.env), "'dir'", error))
        group->member = bzs_member_open(&setup, error);
    return group->member != NULL;
}

static bool open_links(struct bzs_group_thread *group, blitzdb_error *error) {
    const struct bzs_group_context *context = &group->context;
    group->links = bzs_links_open(
        &(struct bzs_peer_context){context->config, context->messages, context->tls, receive_message, group,
                                   greet, adopt_link, .lose = lose_link, .receive_large = receive_large});
    if (group->links == NULL)
        succeeds(errno, "'group-port'", error);
    return group->links != NULL;
}

static bool start_threads(struct bzs_group_thread *group, blitzdb_error *error) {
    int failure = bzs_job_pool_reserve(group->context.jobs, BZS_JOB_BUS) ? 0 : EAGAIN;
    for (unsigned kind = 0; kind < BZS_WORK_KINDS && failure == 0; kind++)
        failure = bzs_job_pool_reserve(group->context.jobs, job_classes[kind]) ? 0 : EAGAIN;
    if (failure == 0 &&
        !(bzs_job_pool_reserve(group->context.jobs, BZS_JOB_RAFT_HISTORY) &&
          bzs_job_pool_submit(group->context.jobs, BZS_JOB_RAFT_HISTORY, &group->history_job)))
        failure = EAGAIN;
    group->has_thread = succeeds(failure, "threads", error) &&
                        succeeds(pthread_create(&group->thread, NULL, run, group), "threads", error);
    return group->has_thread;
}

struct bzs_group_thread *bzs_group_start(const struct bzs_group_context *context, blitzdb *db,
                                         blitzdb_error *error) {
    struct bzs_group_thread *group = create(context, db, error);
    if (group != NULL && open_links(group, error) && open_member(group, error) && start_threads(group, error))
        return group;
    bzs_group_stop(group);
    return NULL;
}

/**
 * Cancels a running snapshot and stops the jobs. The cancel is repeated, because the snapshot may not have
 * begun yet.
 */
static void stop_jobs(struct bzs_group_thread *group) {
    while (group->has_thread && blitzdb_snapshot_cancel(group->db) == BLITZDB_OK &&
           !bzs_job_pool_wait(group->context.jobs, BZS_JOB_RAFT_SNAPSHOT, CANCEL_MS))
        continue;
    for (unsigned kind = 0; kind < BZS_WORK_KINDS; kind++)
        bzs_job_pool_stop(group->context.jobs, job_classes[kind]);
    bzs_job_pool_stop(group->context.jobs, BZS_JOB_BUS);
    bzs_job_pool_stop(group->context.jobs, BZS_JOB_RAFT_HISTORY);
    if (group->has_thread)
        maintain_history(group);
}

void bzs_group_stop(struct bzs_group_thread *group) {
    if (group == NULL)
        return;
    group->stops = true;
    if (group->has_thread) {
        bzs_links_wake(group->links);
        pthread_join(group->thread, NULL);
        bzs_member_cancel_conversion(group->member);
    }
    if (group->context.jobs != NULL)
        stop_jobs(group);
    bzs_member_close(group->member);
    bzs_raft_history_deinit(&group->history);
    bzs_links_close(group->links);
    bzs_send_queue_clear(&group->mailbox.bus_queue);
    pthread_cond_destroy(&group->changed);
    pthread_mutex_destroy(&group->mutex);
    free(group);
}

bool bzs_group_recover(struct bzs_config *config, struct bzs_messages *messages, blitzdb_error *error) {
    struct bzs_raft_status raft_status;
    const struct bzs_group_context context = {
        .config = config, .messages = messages, .raft_status = &raft_status};
    blitzdb_options options = {
        .struct_size = sizeof(options), .flags = BLITZDB_OPEN_CONSENSUS, .error = error, .stem = bzs_stem};
    blitzdb *db = NULL;
    bzs_compact_limits_fill(config, &options);
    options.codec = bzs_compression_codec(config);
    messages->to_terminal = config->logfile != NULL;
    if (blitzdb_open(NULL, &options, &db) != BLITZDB_OK)
        return false;
    bzs_raft_status_init(&raft_status);
    struct bzs_group_thread *group = create(&context, db, error);
    bool has_recovered = group != NULL && open_member(group, error);
    if (has_recovered)
        say(group, true,
            "this member is now a group by itself. Acknowledged writes that had not reached it are lost, and "
            "unacknowledged ones may appear. Start it without 'group-recover', and add the others with empty "
            "directories");
    bzs_group_stop(group);
    bzs_raft_status_deinit(&raft_status);
    return blitzdb_close(db) == BLITZDB_OK && has_recovered;
}
