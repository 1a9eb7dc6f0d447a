#include "replica/receiver.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "replica/psync_parser.h"

enum {
    RECEIVE_BYTES = 256 << 10,
    ACK_PERIOD_MS = 1000,
    FIRST_ACK_PERIOD_MS = 10,
    BACKOFF_MIN_MS = 50,
    BACKOFF_MAX_MS = 2000,
    FIRST_ATTEMPTS_MAX = 4, /* limits the attempts with a server that never replies to PSYNC */
};

struct bzx_receiver {
    /* These fields are constant after the start. */
    const struct bzx_topology *topology;
    size_t shard;
    struct bzx_spool *spool;
    int stop_fd, wake_fd;
    pthread_t thread;

    atomic_bool is_stopping, must_reconnect;

    /* The mutex guards these fields. The receiver's thread is the only writer of `status` and `id`, so it
     * reads them without the mutex. */
    pthread_mutex_t mutex;
    struct bzx_link_status status;
    char id[BZX_REPLICATION_ID_SIZE]; /* empty while there is no stream that could be continued */
    uint64_t acknowledged;
    bool is_streaming;

    /* Only the receiver's thread uses these fields. */
    struct bzt_client *client; /* a connection on which the handshake has yet to be made */
    struct bzt_socket socket;
    struct bzx_psync_parser parser;
    bool is_in_rdb;
    unsigned unanswered; /* attempts that got no reply to PSYNC before any succeeded */
    int64_t heard_ms, ack_due_ms, ack_period_ms;
    struct bzt_error error;     /* why the connection has ended */
    struct bzx_failure failure; /* set if the link has ended permanently */
    char out[192];
    size_t out_size;
    char in[BZX_PSYNC_LINE_MAX + RECEIVE_BYTES];
    size_t in_size;
};

static int64_t now_ms(void) {
    return bzs_clock_ms(CLOCK_MONOTONIC);
}

static bool has_ever_synced(const struct bzx_receiver *self) {
    return self->status.full_syncs + self->status.partial_syncs > 0;
}

static bool fail_refused(struct bzx_receiver *self, const char *answer) {
    const char *advice = strncmp(answer, "NOPERM", 6) == 0
                             ? "allow it with ACL SETUSER name +psync +replconf, or "
                             : "hosted services often disable it; ";
    return bzx_fail(
        &self->failure, BZX_EXIT_FAILED,
        "%.200s refuses PSYNC, which --follow needs (%.200s); %sstop the writers and import without "
        "--follow, or import an RDB file with --rdb",
        self->status.master, answer, advice);
}

/*
 * Handles an error reply, which ends the connection. Unless the error is temporary, it also ends the link.
 * Always returns false.
 */
static bool take_refusal(struct bzx_receiver *self, const char *answer) {
    static const char *const passing[] = {"LOADING", "NOMASTERLINK", "MASTERDOWN", "BUSY", "TRYAGAIN"};
    (void)bzt_error_set(&self->error, "%.200s cannot be replicated now: %.200s", self->status.master, answer);
    for (size_t i = 0; i < sizeof passing / sizeof passing[0]; i++)
        if (strncmp(answer, passing[i], strlen(passing[i])) == 0) {
            self->unanswered = 0;
            return false;
        }
    if (strstr(answer, "BGSAVE") != NULL)
        return has_ever_synced(self) ? false
                                     : bzx_fail(&self->failure, BZX_EXIT_FAILED, "%s", self->error.text);
    return fail_refused(self, answer);
}

/*
 * Announces what this replica understands. Valkey sends an RDB with the expiries of hash fields only to a
 * replica of version 9, and Redis rejects that option. A user who may not send REPLCONF could not acknowledge
 * anything, so an error reply to the first REPLCONF is treated as a refusal.
 */
static bool configure(struct bzx_receiver *self) {
    if (!bzt_client_append_words(self->client, "REPLCONF", "capa", "eof", "capa", "psync2", NULL) ||
        !bzt_client_append_words(self->client, "REPLCONF", "version", "9.0.0", NULL))
        return bzx_fail_memory(&self->failure);
    for (int i = 0; i < 2; i++) {
        struct bzt_reply *reply = bzt_client_read(self->client, &self->error);
        bool is_accepted =
            reply != NULL && (i > 0 || reply->type != BZT_ERROR || take_refusal(self, reply->text));
        bzt_reply_destroy(reply);
        if (!is_accepted)
            return false;
    }
    return true;
}

static void queue_command(struct bzx_receiver *self, const char *name, const char *word, int64_t number) {
    char digits[BZS_DECIMAL_SIZE];
    int size = (int)bzs_format_integer(number, digits);
    self->out_size =
        (size_t)snprintf(self->out, sizeof self->out, "*3\r\n$%zu\r\n%s\r\n$%zu\r\n%s\r\n$%d\r\n%.*s\r\n",
                         strlen(name), name, strlen(word), word, size, size, digits);
}

static bool put_position(struct bzx_receiver *self, enum bzx_record_kind kind) {
    struct bzx_link_position position;
    memset(&position, 0, sizeof position);
    memcpy(position.id, self->id, sizeof position.id);
    position.offset = self->status.received_offset;
    return bzx_spool_put(self->spool, kind, (struct bzs_slice){(const char *)&position, sizeof position},
                         &self->failure);
}

static bool begin_sync(struct bzx_receiver *self, bool is_full, struct bzs_slice id) {
    if (!is_full && self->id[0] == '\0')
        return fail_refused(self, "+CONTINUE without a full sync");
    pthread_mutex_lock(&self->mutex);
    memcpy(self->id, id.data, id.size);
    self->status.is_connected = true;
    self->status.error.text[0] = '\0';
    self->status.full_syncs += is_full;
    self->status.partial_syncs += !is_full;
    self->is_streaming = !is_full;
    if (is_full) {
        self->status.received_offset = self->parser.offset;
        self->acknowledged = 0;
    }
    pthread_mutex_unlock(&self->mutex);
    self->is_in_rdb = is_full;
    return put_position(self, is_full ? BZX_RECORD_FULL_SYNC : BZX_RECORD_NEW_ID);
}

/*
 * Records the end of the RDB. After a diskless transfer the master holds back the stream until an ACK
 * arrives. It ignores an ACK that comes before it has noticed the end of the transfer, so the first ACKs
 * follow each other quickly.
 */
static bool end_rdb(struct bzx_receiver *self) {
    pthread_mutex_lock(&self->mutex);
    self->is_streaming = true;
    pthread_mutex_unlock(&self->mutex);
    self->is_in_rdb = false;
    self->ack_period_ms = FIRST_ACK_PERIOD_MS;
    return bzx_spool_put(self->spool, BZX_RECORD_RDB_END, bzs_slice_of(""), &self->failure);
}

static bool take_part(struct bzx_receiver *self, enum bzx_psync_part part, struct bzs_slice bytes) {
    char answer[BZX_PSYNC_LINE_MAX];
    switch (part) {
    case BZX_PSYNC_CONTINUE:
    case BZX_PSYNC_FULL:
        return begin_sync(self, part == BZX_PSYNC_FULL, bytes);
    case BZX_PSYNC_RDB:
        return bzx_spool_put(self->spool, BZX_RECORD_RDB, bytes, &self->failure);
    case BZX_PSYNC_RDB_END:
        return end_rdb(self);
    case BZX_PSYNC_STREAM:
        pthread_mutex_lock(&self->mutex);
        self->status.received_offset += bytes.size;
        pthread_mutex_unlock(&self->mutex);
        return bzx_spool_put(self->spool, BZX_RECORD_STREAM, bytes, &self->failure);
    case BZX_PSYNC_ERROR:
        (void)snprintf(answer, sizeof answer, "%.*s", (int)bytes.size, bytes.data);
        return take_refusal(self, answer);
    default:
        return fail_refused(self, "its reply does not follow the replication protocol");
    }
}

static bool receive(struct bzx_receiver *self) {
    ssize_t size = bzt_socket_receive(&self->socket, self->in + self->in_size, RECEIVE_BYTES);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return true;
    if (size <= 0)
        return bzt_error_set(&self->error, "lost the connection to %s: %s", self->status.master,
                             size == 0 ? "it was closed" : strerror(errno));
    self->heard_ms = now_ms();
    struct bzs_slice input = {self->in, self->in_size + (size_t)size}, bytes;
    for (enum bzx_psync_part part;
         (part = bzx_psync_parser_next(&self->parser, &input, &bytes)) != BZX_PSYNC_MORE;)
        if (!take_part(self, part, bytes))
            return false;
    memmove(self->in, input.data, input.size);
    self->in_size = input.size;
    return true;
}

/* Sends what is queued, and an ACK if one is due. A broken connection is noticed by reading from it. */
static void send_due(struct bzx_receiver *self) {
    if (self->parser.state == BZX_IN_STREAM && self->out_size == 0 && now_ms() >= self->ack_due_ms) {
        pthread_mutex_lock(&self->mutex);
        queue_command(self, "REPLCONF", "ACK", (int64_t)self->acknowledged);
        pthread_mutex_unlock(&self->mutex);
        self->ack_due_ms = now_ms() + self->ack_period_ms;
        self->ack_period_ms =
            2 * self->ack_period_ms < ACK_PERIOD_MS ? 2 * self->ack_period_ms : ACK_PERIOD_MS;
    }
    ssize_t sent = self->out_size > 0 ? bzt_socket_send(&self->socket, self->out, self->out_size) : 0;
    if (sent > 0) {
        self->out_size -= (size_t)sent;
        memmove(self->out, self->out + sent, self->out_size);
    }
}

/* Waits for the master or the consumer. Returns false if the connection is to end. */
static bool exchange(struct bzx_receiver *self) {
    const int64_t timeout_ms = bzx_topology_timeout_ms(self->topology);
    send_due(self);
    struct pollfd fds[] = {{self->socket.fd, (short)(POLLIN | (self->out_size > 0 ? POLLOUT : 0)), 0},
                           {self->wake_fd, POLLIN, 0},
                           {self->stop_fd, POLLIN, 0}};
    int64_t wait_ms = ACK_PERIOD_MS;
    if (self->parser.state == BZX_IN_STREAM && self->out_size == 0)
        wait_ms = self->ack_due_ms - now_ms();
    (void)poll(fds, 3, wait_ms > 0 ? (int)wait_ms : 0);
    eventfd_t count;
    if (fds[1].revents != 0 && eventfd_read(self->wake_fd, &count) == 0)
        self->ack_due_ms = 0;
    if (atomic_load(&self->is_stopping))
        return false;
    if (atomic_load(&self->must_reconnect))
        return bzt_error_set(&self->error, "%s is no longer the master", self->status.master);
    if ((fds[0].revents & ~POLLOUT) != 0)
        return receive(self);
    return now_ms() - self->heard_ms < timeout_ms ||
           bzt_error_set(&self->error, "%s has sent nothing within --from-timeout", self->status.master);
}

/* Replicates over the current connection until it ends. */
static void replicate(struct bzx_receiver *self) {
    self->unanswered++;
    if (!configure(self))
        return;
    self->socket = bzt_client_detach(self->client);
    self->client = NULL;
    self->parser = (struct bzx_psync_parser){0};
    self->in_size = 0;
    self->heard_ms = self->ack_due_ms = now_ms();
    self->ack_period_ms = ACK_PERIOD_MS;
    bool continues = self->id[0] != '\0';
    queue_command(self, "PSYNC", continues ? self->id : "?",
                  continues ? (int64_t)(self->status.received_offset + 1) : -1);
    while (exchange(self))
        continue;
    bzt_socket_close(&self->socket);
}

static void end_connection(struct bzx_receiver *self) {
    bzt_client_close(self->client);
    self->client = NULL;
    pthread_mutex_lock(&self->mutex);
    self->status.is_connected = self->is_streaming = false;
    self->status.error = self->error;
    if (self->is_in_rdb)
        self->id[0] = '\0';
    atomic_store(&self->must_reconnect, false);
    pthread_mutex_unlock(&self->mutex);
    if (self->is_in_rdb && self->failure.exit == BZX_EXIT_OK)
        (void)bzx_spool_put(self->spool, BZX_RECORD_RDB_CUT, bzs_slice_of(""), &self->failure);
    self->is_in_rdb = false;
    if (!has_ever_synced(self) && self->unanswered >= FIRST_ATTEMPTS_MAX)
        (void)fail_refused(self, self->error.text);
}

static bool connect_to_master(struct bzx_receiver *self) {
    self->client = bzx_topology_connect(self->topology, self->shard, self->stop_fd, &self->error);
    if (self->client == NULL)
        return false;
    pthread_mutex_lock(&self->mutex);
    (void)snprintf(self->status.master, sizeof self->status.master, "%s", bzt_client_name(self->client));
    pthread_mutex_unlock(&self->mutex);
    return true;
}

static void *run(void *argument) {
    struct bzx_receiver *self = argument;
    int64_t backoff_ms = BACKOFF_MIN_MS;
    while (!atomic_load(&self->is_stopping)) {
        if (self->client != NULL || connect_to_master(self))
            replicate(self);
        if (self->status.is_connected && !self->is_in_rdb)
            backoff_ms = BACKOFF_MIN_MS;
        end_connection(self);
        if (self->failure.exit != BZX_EXIT_OK) {
            bzx_spool_end(self->spool, &self->failure);
            break;
        }
        (void)bzt_socket_wait(self->stop_fd, POLLIN, -1, backoff_ms);
        backoff_ms = 2 * backoff_ms < BACKOFF_MAX_MS ? 2 * backoff_ms : BACKOFF_MAX_MS;
    }
    return NULL;
}

static void destroy(struct bzx_receiver *self) {
    bzt_client_close(self->client);
    if (self->stop_fd >= 0)
        close(self->stop_fd);
    if (self->wake_fd >= 0)
        close(self->wake_fd);
    pthread_mutex_destroy(&self->mutex);
    free(self);
}

/* Connects and starts the thread. The thread blocks all signals, so that they interrupt the consumer. */
static bool start_thread(struct bzx_receiver *self, struct bzx_failure *failure) {
    sigset_t all, before;
    self->stop_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    self->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (self->stop_fd < 0 || self->wake_fd < 0)
        return bzx_fail(failure, BZX_EXIT_FAILED, "cannot start a replication link: %s", strerror(errno));
    if (!connect_to_master(self))
        return bzx_fail_request(failure, self->error.text);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(&self->thread, NULL, run, self);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return error == 0 || bzx_fail(failure, BZX_EXIT_FAILED, "cannot start a thread: %s", strerror(error));
}

struct bzx_receiver *bzx_receiver_start(const struct bzx_topology *topology, size_t shard,
                                        const struct bzx_link_position *resume, struct bzx_spool *spool,
                                        struct bzx_failure *failure) {
    struct bzx_receiver *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->topology = topology;
    self->shard = shard;
    self->spool = spool;
    pthread_mutex_init(&self->mutex, NULL);
    if (resume != NULL) {
        memcpy(self->id, resume->id, BZX_PSYNC_ID_LENGTH);
        self->acknowledged = self->status.received_offset = resume->offset;
    }
    if (start_thread(self, failure))
        return self;
    destroy(self);
    return NULL;
}

void bzx_receiver_stop(struct bzx_receiver *receiver) {
    if (receiver == NULL)
        return;
    atomic_store(&receiver->is_stopping, true);
    (void)eventfd_write(receiver->stop_fd, 1);
    pthread_join(receiver->thread, NULL);
    destroy(receiver);
}

void bzx_receiver_acknowledge(struct bzx_receiver *receiver, uint64_t full_syncs, uint64_t offset,
                              bool is_urgent) {
    pthread_mutex_lock(&receiver->mutex);
    if (full_syncs == receiver->status.full_syncs)
        receiver->acknowledged = offset;
    pthread_mutex_unlock(&receiver->mutex);
    if (is_urgent)
        (void)eventfd_write(receiver->wake_fd, 1);
}

bool bzx_receiver_confirm_id(struct bzx_receiver *receiver, const struct bzx_link_status *before,
                             const char *id) {
    pthread_mutex_lock(&receiver->mutex);
    bool is_same = strcmp(id, receiver->id) == 0;
    bool is_current = before->full_syncs == receiver->status.full_syncs &&
                      before->partial_syncs == receiver->status.partial_syncs;
    if (!is_same && is_current && receiver->is_streaming) {
        atomic_store(&receiver->must_reconnect, true);
        (void)eventfd_write(receiver->wake_fd, 1);
    }
    pthread_mutex_unlock(&receiver->mutex);
    return is_same && is_current;
}

struct bzx_link_status bzx_receiver_status(struct bzx_receiver *receiver) {
    pthread_mutex_lock(&receiver->mutex);
    struct bzx_link_status status = receiver->status;
    pthread_mutex_unlock(&receiver->mutex);
    return status;
}
