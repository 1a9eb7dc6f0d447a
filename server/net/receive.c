#include "net/receive.h"

#include <errno.h>
#include <sys/epoll.h>

#include <blitzdb/blitzdb.h>

#include "net/certificate_login.h"
#include "net/durability.h"
#include "session/background.h"
#include "session/shared/shared.h"

enum {
    KEYS_MIN = 4,            /* Prefetching fewer keys saves no time. */
    FEW_COMMANDS_SIZE = 512, /* Longer input has so many keys that it is prefetched separately. */
};

/** Runs the buffered commands and those in `data`, and records what their replies have to wait for. */
static void run(struct bzs_loop *loop, struct bzs_connection *connection, char *data, size_t size) {
    struct bzs_session *session = &connection->session;
    bool is_back = session->background != NULL && !bzs_session_is_waiting(session);
    uint64_t log_begin =
        is_back ? session->background->log_begin : bzs_server_log_position(loop->worker.server);
    connection->iteration_begin = bzs_reply_stream_end(&connection->reply);
    session->wrote = false;
    session->must_hold = false;
    bzs_reply_borrow(&connection->reply, &loop->buffers);
    bzs_connection_input(connection, &loop->batch, data, size);
    bzs_durability_note_writes(loop, connection, log_begin);
    bzs_durability_note_wait(loop, session);
    bzs_link_append(&loop->active, &connection->active);
}

static struct bzs_connection *connection_of(const struct bzs_transfer *transfer) {
    return BZS_LINK_OWNER(transfer->stream, struct bzs_connection, stream);
}

/** Processes the result of a receive. Returns true if bytes have arrived. */
static bool note_received(struct bzs_worker *worker, const struct bzs_transfer *transfer) {
    struct bzs_session *session = &connection_of(transfer)->session;
    ssize_t size = transfer->result;
    if (transfer->stream->needs_login)
        bzs_certificate_login(connection_of(transfer));
    if (size > 0) {
        bzs_counter_add(&worker->counters.input_bytes, (uint64_t)size);
        bzs_counter_add(&worker->counters.reads, 1);
        atomic_store_explicit(&session->last_ms, worker->tick_ms, memory_order_relaxed);
        transfer->stream->sends_much = (size_t)size >= BZS_SHORT_READ_SIZE;
    } else if (size == 0) {
        transfer->stream->has_ended = true;
    } else if (size != -EAGAIN && size != -EINTR) {
        transfer->stream->has_ended = true;
        bzs_connection_note_reset(connection_of(transfer));
    }
    return size > 0;
}

static void receive_now(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_transfer transfer = {&connection->stream, {loop->read_buffer, BZS_READ_SIZE}, 0};
    size_t room_size;
    char *room = bzs_connection_input_space(connection, &room_size);
    if (room != NULL && connection->stream.has_fragment && room_size < BZS_STREAM_ROOM_MIN)
        room = NULL;
    if (room != NULL)
        transfer.bytes = (struct iovec){room, room_size};
    bzs_ring_transfer(NULL, BZS_RECEIVE, &transfer, 1);
    if (!note_received(&loop->worker, &transfer))
        return;
    if (room != NULL) {
        bzs_connection_received(connection, (size_t)transfer.result);
        run(loop, connection, NULL, 0);
    } else {
        run(loop, connection, loop->read_buffer, (size_t)transfer.result);
    }
}

static void enqueue(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_receive_batch *receive_batch = &loop->receive_batch;
    struct bzs_stream *stream = &connection->stream;
    if (stream->sends_much || stream->has_fragment || connection->session.is_forwarded) {
        receive_now(loop, connection);
        return;
    }
    char *room = loop->read_buffer + BZS_READ_SIZE + receive_batch->count * BZS_SHORT_READ_SIZE;
    receive_batch->transfers[receive_batch->count++] =
        (struct bzs_transfer){stream, {room, BZS_SHORT_READ_SIZE}, 0};
    if (receive_batch->count == BZS_TRANSFERS_MAX)
        bzs_receive_flush(loop);
}

/**
 * Prefetches the key of each connection's first command, if the connection uses the same keyspace as the
 * first connection of the batch.
 */
static void prefetch_keys(const struct bzs_receive_batch *receive_batch) {
    const void *keys[BZS_TRANSFERS_MAX];
    size_t sizes[BZS_TRANSFERS_MAX];
    size_t count = 0;
    blitzdb *db = connection_of(&receive_batch->transfers[0])->session.db;
    for (size_t i = 0; i < receive_batch->count; i++) {
        const struct bzs_transfer *transfer = &receive_batch->transfers[i];
        const struct bzs_session *session = &connection_of(transfer)->session;
        struct bzs_slice key;
        if (transfer->result > 0 && transfer->result <= FEW_COMMANDS_SIZE && session->authenticated &&
            session->db == db &&
            bzs_resp_peek_key(transfer->bytes.iov_base, (size_t)transfer->result, &key)) {
            keys[count] = key.data;
            sizes[count++] = key.size;
        }
    }
    if (count >= KEYS_MIN)
        blitzdb_prefetch(db, count, keys, sizes);
}

void bzs_receive_flush(struct bzs_loop *loop) {
    struct bzs_receive_batch *receive_batch = &loop->receive_batch;
    if (receive_batch->count == 1) { /* A single connection gets the large buffer. */
        receive_batch->count = 0;
        receive_now(loop, connection_of(&receive_batch->transfers[0]));
    }
    bzs_ring_transfer(loop->ring, BZS_RECEIVE, receive_batch->transfers, receive_batch->count);
    if (receive_batch->count >= KEYS_MIN && bzs_server_may_prefetch(loop->worker.server))
        prefetch_keys(receive_batch);
    for (size_t i = 0; i < receive_batch->count; i++) {
        const struct bzs_transfer *transfer = &receive_batch->transfers[i];
        if (note_received(&loop->worker, transfer))
            run(loop, connection_of(transfer), transfer->bytes.iov_base, (size_t)transfer->result);
    }
    receive_batch->count = 0;
}

void bzs_receive_run_buffered(struct bzs_loop *loop, struct bzs_connection *connection) {
    run(loop, connection, NULL, 0);
}

/**
 * Returns true if the connection has run in this iteration. A second run would reset the record of the first
 * run's writes.
 */
static bool has_run(const struct bzs_connection *connection) {
    return !bzs_link_is_alone(&connection->active);
}

void bzs_receive_event(struct bzs_loop *loop, struct bzs_connection *connection, uint32_t events) {
    bool broken = (events & (EPOLLERR | EPOLLHUP)) != 0;
    if (!has_run(connection) && bzs_connection_wants_input(connection) && (broken || (events & EPOLLIN) != 0))
        enqueue(loop, connection);
    else if (broken && !bzs_connection_wants_input(connection))
        bzs_connection_note_reset(connection);
    bzs_link_append(&loop->active, &connection->active);
}

void bzs_receive_last(struct bzs_loop *loop, struct bzs_connection *connection) {
    if (!has_run(connection) && bzs_connection_wants_input(connection))
        receive_now(loop, connection);
    connection->stream.has_ended = true;
    bzs_link_append(&loop->active, &connection->active);
}
