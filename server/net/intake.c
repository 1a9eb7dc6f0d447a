#include "net/intake.h"

#include <errno.h>

#include <blitzdb/blitzdb.h>

#include "net/certificate_login.h"
#include "net/settle.h"
#include "session/errand.h"
#include "session/shared/shared.h"

enum {
    KEYS_MIN = 4,            /* fewer are not worth a look ahead */
    FEW_COMMANDS_SIZE = 512, /* longer input knows enough keys by itself */
};

/** Runs the commands that came and those left over, as many as one turn allows. */
static void run(struct bzs_loop *loop, struct bzs_connection *connection, char *data, size_t size) {
    struct bzs_session *session = &connection->session;
    bool is_back = session->errand != NULL && !bzs_session_is_waiting(session);
    uint64_t log_begin = is_back ? session->errand->log_begin : bzs_server_log_position(loop->worker.server);
    connection->turn_begin = bzs_reply_stream_end(&connection->reply);
    session->wrote = false;
    session->must_hold = false;
    bzs_reply_borrow(&connection->reply, &loop->buffers);
    bzs_connection_input(connection, &loop->batch, data, size);
    bzs_settle_note_writes(loop, connection, log_begin);
    bzs_settle_note_wait(loop, session);
    bzs_link_append(&loop->turn, &connection->turn);
}

static struct bzs_connection *connection_of(const struct bzs_transfer *transfer) {
    return BZS_LINK_OWNER(transfer->stream, struct bzs_connection, stream);
}

/** Takes note of how a transfer went; returns whether something came. */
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
        session->close_now = true;
    }
    return size > 0;
}

void bzs_intake_receive_now(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_transfer transfer = {&connection->stream, {loop->read_buffer, BZS_READ_SIZE}, 0};
    size_t room_size;
    char *room = bzs_connection_room(connection, &room_size);
    if (room != NULL && connection->stream.has_fragment && room_size < BZS_STREAM_ROOM_MIN)
        room = NULL;
    if (room != NULL)
        transfer.bytes = (struct iovec){room, room_size};
    bzs_ring_transfer(NULL, BZS_RECEIVE, &transfer, 1);
    if (!note_received(&loop->worker, &transfer))
        return;
    if (room != NULL) {
        bzs_input_received(&connection->input, (size_t)transfer.result);
        run(loop, connection, NULL, 0);
    } else {
        run(loop, connection, loop->read_buffer, (size_t)transfer.result);
    }
}

void bzs_intake_receive(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_intake *intake = &loop->intake;
    struct bzs_stream *stream = &connection->stream;
    if (stream->sends_much || stream->has_fragment) {
        bzs_intake_receive_now(loop, connection);
        return;
    }
    char *room = loop->read_buffer + BZS_READ_SIZE + intake->count * BZS_SHORT_READ_SIZE;
    intake->transfers[intake->count++] = (struct bzs_transfer){stream, {room, BZS_SHORT_READ_SIZE}, 0};
    if (intake->count == BZS_TRANSFERS_MAX)
        bzs_intake_run(loop);
}

/** Starts loading what the first command of each connection needs, of those that use the same keyspace. */
static void load_ahead(const struct bzs_intake *intake) {
    const void *keys[BZS_TRANSFERS_MAX];
    size_t sizes[BZS_TRANSFERS_MAX];
    size_t count = 0;
    blitzdb *db = connection_of(&intake->transfers[0])->session.db;
    for (size_t i = 0; i < intake->count; i++) {
        const struct bzs_transfer *transfer = &intake->transfers[i];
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

void bzs_intake_run(struct bzs_loop *loop) {
    struct bzs_intake *intake = &loop->intake;
    if (intake->count == 1) { /* nobody to share the call with: the whole buffer is its own */
        intake->count = 0;
        bzs_intake_receive_now(loop, connection_of(&intake->transfers[0]));
    }
    bzs_ring_transfer(loop->ring, BZS_RECEIVE, intake->transfers, intake->count);
    if (intake->count >= KEYS_MIN)
        load_ahead(intake);
    for (size_t i = 0; i < intake->count; i++) {
        const struct bzs_transfer *transfer = &intake->transfers[i];
        if (note_received(&loop->worker, transfer))
            run(loop, connection_of(transfer), transfer->bytes.iov_base, (size_t)transfer->result);
    }
    intake->count = 0;
}

void bzs_intake_run_leftovers(struct bzs_loop *loop, struct bzs_connection *connection) {
    run(loop, connection, NULL, 0);
}
