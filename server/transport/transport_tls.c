/**
 * @file
 * @brief TLS on top of a plain stream. GnuTLS never sees the socket, so io_uring can serve it like any other.
 *
 *     socket --> caller's buffer --> complete records, decrypted in place; the rest waits in `fragment`
 *     socket <-- `unsent`        <-- encrypted replies, handshake, alerts
 *
 * As a result, no command is left inside GnuTLS while the event loop waits for the socket, and an idle
 * connection has no buffer.
 */
#include "transport/transport.h"

#include <netinet/in.h>

#include "transport/tls/tls.h"

enum { ADDRESS_SIZE = INET6_ADDRSTRLEN + sizeof("[]:65535") };

void bzs_stream_note_failure(const struct bzs_stream *stream, struct bzs_tls *tls, const char *why) {
    char address[ADDRESS_SIZE];
    bzs_stream_describe(stream->fd, true, address, sizeof(address));
    bzs_tls_note_failure(tls, address, why);
}

#if BZS_HAS_TLS

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/input.h"
#include "transport/tls/library.h"

/* A record header has a type byte, two version bytes and two length bytes (RFC 5246, 6.2). */
enum { HEAD_SIZE = 5, PLAINTEXT_MAX = 16384, RECORD_SIZE_MAX = HEAD_SIZE + PLAINTEXT_MAX + 2048 };
enum { ALERT_TYPE = 21, HANDSHAKE_TYPE = 22 };
enum { ENCRYPTED_MAX = 64 * 1024 }; /* The maximum number of plaintext bytes that are encrypted at a time. */
enum { RECORDS_OVERHEAD = 256 }; /* Room for the headers and tags of the records for ENCRYPTED_MAX bytes. */

_Static_assert(BZS_STREAM_ROOM_MIN > RECORD_SIZE_MAX, "a fragment can be completed");

struct channel {
    /**
     * The stream's `transport` points to this field, which is how a stream finds its channel. So streams need
     * no extra pointer.
     */
    struct bzs_transport transport;
    struct bzs_tls *tls;
    struct bzs_tls_peer peer;
    struct iovec record; /**< The part of the current record that GnuTLS has not read yet. */
    struct bzs_input fragment, unsent;
    /** The size of the plaintext that `unsent` holds encrypted. It counts as sent once `unsent` is empty. */
    size_t encrypted;
    /** The original socket. It differs from the stream's `fd` once that socket has been handed over. */
    int fd;
    /** `unsent` could not grow. This is recorded because GnuTLS may treat the error like a full socket. */
    bool lacks_memory;
    bool is_closed;   /**< The channel has failed or has sent close_notify, and processes no more records. */
    bool is_canceled; /**< The peer has sent user_canceled and reads no more, so output is discarded. */
    /** The peer's address, saved because a socket that was reset no longer reports it. */
    char address[ADDRESS_SIZE];
};

static struct channel *channel_of(const struct bzs_stream *stream) {
    return (struct channel *)stream->transport;
}

/** Converts a size or a negative errno to the convention of system calls. */
static ssize_t with_errno(ssize_t result) {
    if (result >= 0)
        return result;
    errno = (int)-result;
    return -1;
}

static ssize_t pull(void *user, void *buffer, size_t size) {
    struct iovec *record = &((struct channel *)user)->record;
    size = size < record->iov_len ? size : record->iov_len;
    if (size == 0)
        return with_errno(-EAGAIN);
    memcpy(buffer, record->iov_base, size);
    *record = (struct iovec){(char *)record->iov_base + size, record->iov_len - size};
    return (ssize_t)size;
}

static ssize_t push(void *user, const void *data, size_t size) {
    struct channel *channel = user;
    channel->lacks_memory |= !bzs_input_append(&channel->unsent, data, size);
    return with_errno(channel->lacks_memory ? -ENOMEM : (ssize_t)size);
}

/**
 * Logs a TLS failure and closes the channel. The stream is marked as ended instead of broken, so that the
 * pending alert still reaches the peer.
 */
static void fail(struct bzs_stream *stream, const char *why) {
    bzs_tls_note_failure(channel_of(stream)->tls, channel_of(stream)->address, why);
    channel_of(stream)->is_closed = true;
    stream->has_ended = true;
}

static void fail_by_alert(struct bzs_stream *stream, gnutls_alert_description_t alert) {
    const char *name = bzs_gnutls.alert_get_name(alert);
    char why[128];
    snprintf(why, sizeof(why), "the %s says: %s", channel_of(stream)->peer.is_member ? "member" : "client",
             name != NULL ? name : "an unknown alert");
    fail(stream, why);
}

/**
 * Returns true if the peer has sent the alert user_canceled. Java closes a TLS 1.3 connection with the alert
 * user_canceled and then close_notify. RFC 8446, 6.1 defines both as closure alerts, but GnuTLS 3.7 reports
 * the first as fatal and encrypts no more data after it.
 */
static bool is_user_canceled(const struct channel *channel, ssize_t result) {
    return (result == GNUTLS_E_FATAL_ALERT_RECEIVED || result == GNUTLS_E_WARNING_ALERT_RECEIVED) &&
           bzs_gnutls.alert_get(channel->peer.session) == GNUTLS_A_USER_CANCELED;
}

static void fail_by_code(struct bzs_stream *stream, int code) {
    const struct bzs_tls_peer *peer = &channel_of(stream)->peer;
    if (code == GNUTLS_E_FATAL_ALERT_RECEIVED) {
        fail_by_alert(stream, bzs_gnutls.alert_get(peer->session));
        return;
    }
    if (peer->session != NULL)
        bzs_gnutls.alert_send_appropriate(peer->session, code);
    fail(stream, peer->verify_error != NULL ? peer->verify_error : bzs_gnutls.strerror(code));
}

/* ---- Receiving ---- */

static int continue_handshake(struct bzs_stream *stream) {
    struct channel *channel = channel_of(stream);
    struct bzs_tls_peer *peer = &channel->peer;
    int code = peer->session == NULL ? bzs_tls_peer_begin(peer, bzs_tls_acquire(channel->tls)) : 0;
    if (peer->session == NULL)
        return code;
    bzs_gnutls.transport_set_ptr(peer->session, channel);
    bzs_gnutls.transport_set_pull_function(peer->session, pull);
    bzs_gnutls.transport_set_push_function(peer->session, push);
    if (code >= 0)
        code = bzs_gnutls.handshake(peer->session);
    if (code < 0)
        return code;
    stream->is_handshaking = false;
    stream->needs_login = peer->user_field != BZS_USER_FIELD_OFF;
    atomic_fetch_sub(&channel->tls->handshaking, 1);
    atomic_fetch_add(&channel->tls->handshakes, 1);
    atomic_fetch_add(&channel->tls->resumed, bzs_gnutls.session_is_resumed(peer->session) != 0);
    return GNUTLS_E_AGAIN;
}

/**
 * Decrypts one TLS record into `content_out`, and returns the size of the plaintext. The plaintext is smaller
 * than the record, so `content_out` may overlap the record.
 */
static size_t decrypt_record(struct bzs_stream *stream, struct iovec record, char *content_out) {
    struct channel *channel = channel_of(stream);
    channel->record = record;
    ssize_t result = stream->is_handshaking
                         ? continue_handshake(stream)
                         : bzs_gnutls.record_recv(channel->peer.session, content_out, record.iov_len);
    channel->is_canceled = is_user_canceled(channel, result);
    if (channel->lacks_memory)
        fail_by_code(stream, GNUTLS_E_MEMORY_ERROR);
    else if (result == 0 || channel->is_canceled)
        stream->has_ended = true;
    else if (result < 0 && result != GNUTLS_E_AGAIN)
        fail_by_code(stream, (int)result);
    else if (channel->record.iov_len > 0)
        fail_by_code(stream, GNUTLS_E_UNEXPECTED_PACKET);
    channel->record.iov_len = 0;
    return result > 0 && !channel->is_closed ? (size_t)result : 0;
}

/** Returns the size of the first record in these bytes, or 0 if that record is incomplete or invalid. */
static size_t find_record(struct bzs_stream *stream, const unsigned char *bytes, size_t size) {
    static const char advice[] = "-ERR this port speaks TLS\r\n";
    size_t needed = HEAD_SIZE + (size < HEAD_SIZE ? 0 : (size_t)bytes[3] << 8 | bytes[4]);
    if (channel_of(stream)->peer.session == NULL && bytes[0] != HANDSHAKE_TYPE) {
        push(channel_of(stream), advice, strlen(advice));
        fail(stream, "the client does not speak TLS");
    } else if (needed > RECORD_SIZE_MAX) {
        fail_by_code(stream, GNUTLS_E_RECORD_OVERFLOW);
    } else if (stream->is_handshaking && bytes[0] == ALERT_TYPE && needed == HEAD_SIZE + 2 &&
               needed <= size) {
        /*
         * OpenSSL 3.0 rejects a certificate with an unencrypted alert, which GnuTLS would report as a damaged
         * record.
         */
        fail_by_alert(stream, bytes[HEAD_SIZE + 1]);
    }
    return needed <= size && !stream->has_ended ? needed : 0;
}

static ssize_t decrypt_records(struct bzs_stream *stream, char *bytes, size_t size) {
    struct channel *channel = channel_of(stream);
    size_t used = 0;
    size_t decrypted = 0;
    while (used < size && !stream->has_ended) {
        size_t record_size = find_record(stream, (unsigned char *)bytes + used, size - used);
        if (record_size == 0)
            break;
        decrypted += decrypt_record(stream, (struct iovec){bytes + used, record_size}, bytes + decrypted);
        used += record_size;
    }
    bzs_input_deinit(&channel->fragment);
    if (!stream->has_ended && !bzs_input_append(&channel->fragment, bytes + used, size - used))
        fail_by_code(stream, GNUTLS_E_MEMORY_ERROR);
    stream->has_fragment = bzs_input_size(&channel->fragment) > 0;
    stream->has_unsent = bzs_input_size(&channel->unsent) > 0;
    return decrypted > 0 ? (ssize_t)decrypted : -EAGAIN;
}

static ssize_t receive_tls(struct bzs_stream *stream, void *buffer, size_t size) {
    const struct channel *channel = channel_of(stream);
    size_t kept = bzs_input_size(&channel->fragment);
    assert(kept < size);
    ssize_t received = bzs_transport_plain.receive(stream, (char *)buffer + kept, size - kept);
    if (received <= 0 || channel->is_closed) /* A closed channel discards its input. */
        return received;
    if (kept > 0)
        memcpy(buffer, channel->fragment.data, kept);
    return with_errno(decrypt_records(stream, buffer, kept + (size_t)received));
}

/* ---- Sending ---- */

/** A position in the parts that a caller wants to send. */
struct cursor {
    const struct iovec *part;
    size_t count;  /**< The number of parts from `part` on. */
    size_t offset; /**< The number of bytes of `part` that precede the position. */
};

/** Returns up to `size_max` bytes of the current part, and moves the cursor past them. */
static struct iovec take(struct cursor *cursor, size_t size_max) {
    const size_t rest = cursor->part->iov_len - cursor->offset;
    const struct iovec bytes = {(char *)cursor->part->iov_base + cursor->offset,
                                rest < size_max ? rest : size_max};
    if (rest > size_max)
        cursor->offset += size_max;
    else
        *cursor = (struct cursor){cursor->part + 1, cursor->count - 1, 0};
    return bytes;
}

/** Returns the plaintext of the next record. Short parts are joined in `buffer`, so they share a record. */
static struct iovec take_plaintext(struct cursor *cursor, char buffer[PLAINTEXT_MAX]) {
    if (cursor->count == 1 || cursor->part->iov_len - cursor->offset >= PLAINTEXT_MAX)
        return take(cursor, PLAINTEXT_MAX);
    size_t size = 0;
    while (size < PLAINTEXT_MAX && cursor->count > 0) {
        const struct iovec bytes = take(cursor, PLAINTEXT_MAX - size);
        memcpy(buffer + size, bytes.iov_base, bytes.iov_len);
        size += bytes.iov_len;
    }
    return (struct iovec){buffer, size};
}

/** Encrypts a plaintext into `unsent`. That takes several records if the peer has asked for small ones. */
static void encrypt_plaintext(struct bzs_stream *stream, struct iovec plaintext) {
    struct channel *channel = channel_of(stream);
    for (size_t done = 0; done < plaintext.iov_len && !channel->is_closed;) {
        size_t rest = plaintext.iov_len - done;
        ssize_t size = channel->is_canceled ? (ssize_t)rest
                                            : bzs_gnutls.record_send(channel->peer.session,
                                                                     (char *)plaintext.iov_base + done, rest);
        if (size < 0) {
            fail_by_code(stream, (int)size);
            return;
        }
        done += (size_t)size;
        channel->encrypted += (size_t)size;
    }
}

/** Encrypts the first bytes of the parts, unless earlier ones are still unsent. Returns the bytes to send. */
static struct iovec encrypt_parts(struct bzs_stream *stream, const struct iovec *parts, size_t count) {
    struct channel *channel = channel_of(stream);
    struct bzs_input *unsent = &channel->unsent;
    struct cursor cursor = {parts, count, 0};
    const bool takes_more = channel->encrypted == 0 && !stream->is_handshaking;
    while (takes_more && cursor.count > 0 && channel->encrypted < ENCRYPTED_MAX && !channel->is_closed) {
        char buffer[PLAINTEXT_MAX];
        const struct iovec plaintext = take_plaintext(&cursor, buffer);
        /* Growing with each record would copy the earlier ones. If this fails, push() tries again. */
        if (channel->encrypted == 0 && cursor.count > 0)
            (void)bzs_input_reserve(unsent, ENCRYPTED_MAX + RECORDS_OVERHEAD);
        encrypt_plaintext(stream, plaintext);
    }
    return (struct iovec){unsent->data != NULL ? unsent->data + unsent->begin : NULL, bzs_input_size(unsent)};
}

static ssize_t note_sent(struct bzs_stream *stream, size_t size) {
    struct channel *channel = channel_of(stream);
    size_t encrypted = channel->encrypted;
    if (size == 0 && channel->is_closed)
        return -EPIPE;
    bzs_input_consume(&channel->unsent, size);
    stream->has_unsent = bzs_input_size(&channel->unsent) > 0;
    if (stream->has_unsent)
        return -EAGAIN;
    channel->encrypted = 0;
    return (ssize_t)encrypted;
}

static ssize_t send_tls(struct bzs_stream *stream, const struct iovec *parts, size_t count) {
    const struct iovec bytes = encrypt_parts(stream, parts, count);
    ssize_t sent = bzs_transport_plain.send(stream, &bytes, 1);
    return sent < 0 ? sent : with_errno(note_sent(stream, (size_t)sent));
}

/* ---- Opening and closing ---- */

/**
 * Sends the alert close_notify. The alert is dropped if the socket is full. That is safe, because a client
 * can detect a truncated reply.
 */
static void send_close_notify(struct bzs_stream *stream) {
    struct channel *channel = channel_of(stream);
    if (!channel->is_closed && !stream->is_handshaking && stream->fd == channel->fd &&
        bzs_gnutls.bye(channel->peer.session, GNUTLS_SHUT_WR) >= 0)
        send_tls(stream, NULL, 0);
    channel->is_closed = true;
}

static void finish_tls(struct bzs_stream *stream) {
    send_close_notify(stream);
    bzs_transport_plain.finish(stream);
}

static void close_tls(struct bzs_stream *stream) {
    struct channel *channel = channel_of(stream);
    send_close_notify(stream);
    if (stream->is_handshaking)
        atomic_fetch_sub(&channel->tls->handshaking, 1);
    bzs_tls_peer_end(&channel->peer);
    bzs_input_deinit(&channel->fragment);
    bzs_input_deinit(&channel->unsent);
    free(channel);
    stream->transport = &bzs_transport_plain;
    bzs_transport_plain.close(stream);
}

bool bzs_stream_accept_tls(struct bzs_stream *stream, struct bzs_tls *tls) {
    struct channel *channel = malloc(sizeof(*channel));
    if (channel == NULL)
        return false;
    *channel = (struct channel){.transport = {receive_tls, send_tls, finish_tls, close_tls, decrypt_records,
                                              encrypt_parts, note_sent},
                                .tls = tls,
                                .fd = stream->fd};
    bzs_stream_describe(stream->fd, true, channel->address, sizeof(channel->address));
    stream->transport = &channel->transport;
    stream->is_handshaking = true;
    atomic_fetch_add(&tls->handshaking, 1);
    return true;
}

bool bzs_stream_start_member_tls(struct bzs_stream *stream, struct bzs_tls *tls, bool is_client) {
    if (!bzs_stream_accept_tls(stream, tls))
        return false;
    channel_of(stream)->peer = (struct bzs_tls_peer){.is_member = true, .is_client = is_client};
    stream->has_unsent = is_client;
    return !is_client || continue_handshake(stream) == GNUTLS_E_AGAIN;
}

bool bzs_stream_visit_names(const struct bzs_stream *stream, bzs_name_visitor *visit, void *user) {
    const struct bzs_tls_peer *peer = &channel_of(stream)->peer;
    return bzs_peer_names_visit(peer->session, peer->user_field, visit, user);
}

#else

bool bzs_stream_start_member_tls(struct bzs_stream *stream, struct bzs_tls *tls, bool is_client) {
    (void)is_client;
    return bzs_stream_accept_tls(stream, tls);
}

bool bzs_stream_accept_tls(struct bzs_stream *stream, struct bzs_tls *tls) {
    (void)stream;
    (void)tls;
    return false;
}

bool bzs_stream_visit_names(const struct bzs_stream *stream, bzs_name_visitor *visit, void *user) {
    (void)stream;
    (void)visit;
    (void)user;
    return false;
}

#endif
