/*
 * Tests TLS with allocation failures, with alerts that Python cannot send, and with output in many parts.
 * integration/security/tls.py tests the rest.
 */
#include <criterion/criterion.h>
#include <errno.h>
#include <gnutls/x509.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "refuse_allocations.h"
#include "transport/tls/tls.h"
#include "transport/transport.h"

static void put(FILE *file, gnutls_datum_t text) {
    fwrite(text.data, 1, text.size, file);
    fflush(file);
    gnutls_free(text.data);
}

/** Creates a key and a self-signed certificate. */
static void write_identity(FILE *file) {
    gnutls_x509_privkey_t key;
    gnutls_x509_crt_t certificate;
    gnutls_datum_t text;
    gnutls_x509_privkey_init(&key);
    gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA, 256, 0);
    gnutls_x509_crt_init(&certificate);
    gnutls_x509_crt_set_key(certificate, key);
    gnutls_x509_crt_set_serial(certificate, "1", 1);
    gnutls_x509_crt_set_dn(certificate, "CN=test", NULL);
    gnutls_x509_crt_set_activation_time(certificate, 1);
    gnutls_x509_crt_set_expiration_time(certificate, time(NULL) + 86400);
    cr_assert_eq(gnutls_x509_crt_sign(certificate, certificate, key), 0);
    cr_assert_eq(gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_PEM, &text), 0);
    put(file, text);
    cr_assert_eq(gnutls_x509_privkey_export2(key, GNUTLS_X509_FMT_PEM, &text), 0);
    put(file, text);
    gnutls_x509_crt_deinit(certificate);
    gnutls_x509_privkey_deinit(key);
}

/** Runs one iteration of an echo server. */
static void echo(struct bzs_stream *stream) {
    static int turns;
    cr_assert_lt(turns++, 10000, "no progress; greeting: %d, allocations left: %d", stream->is_handshaking,
                 allocations_left);
    char room[BZS_STREAM_ROOM_MIN];
    ssize_t size = stream->transport->receive(stream, room, stream->has_fragment ? sizeof(room) : 3);
    const struct iovec part = {room, size > 0 ? (size_t)size : 0};
    stream->transport->send(stream, &part, 1);
}

static gnutls_session_t connect_client(struct bzs_stream *stream, int fd, const char *priority,
                                       gnutls_certificate_credentials_t credentials) {
    gnutls_session_t client;
    gnutls_init(&client, GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS);
    gnutls_credentials_set(client, GNUTLS_CRD_CERTIFICATE, credentials);
    gnutls_priority_set_direct(client, priority, NULL);
    gnutls_transport_set_int(client, fd);
    while (!stream->has_ended && gnutls_handshake(client) == GNUTLS_E_AGAIN)
        echo(stream);
    return client;
}

/** Returns true if the client receives its echo, and false if the stream has ended. */
static bool is_echoed(struct bzs_stream *stream, int fd, const char *priority) {
    gnutls_certificate_credentials_t credentials;
    char heard[5] = "";
    gnutls_certificate_allocate_credentials(&credentials);
    gnutls_session_t client = connect_client(stream, fd, priority, credentials);
    if (!stream->has_ended && gnutls_protocol_get_version(client) == GNUTLS_TLS1_3)
        cr_assert_eq(gnutls_session_key_update(client, GNUTLS_KU_PEER), 0);
    if (!stream->has_ended)
        gnutls_record_send(client, "word", 4);
    while (!stream->has_ended && gnutls_record_recv(client, heard, 4) == GNUTLS_E_AGAIN)
        echo(stream);
    gnutls_deinit(client);
    gnutls_certificate_free_credentials(credentials);
    cr_assert_neq(strcmp(heard, "word") == 0, (bool)stream->has_ended);
    return !stream->has_ended;
}

static struct bzs_messages silence = {.level = BZS_ALWAYS};

static bool serves(const struct bzs_tls_settings *settings, const char *priority) {
    struct bzs_tls tls;
    int fds[2];
    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    struct bzs_stream stream = {.transport = &bzs_transport_plain, .fd = fds[0]};
    bzs_tls_init(&tls, &silence);

    bool served = bzs_tls_load(&tls, settings) && bzs_stream_accept_tls(&stream, &tls) &&
                  is_echoed(&stream, fds[1], priority);

    stream.transport->close(&stream);
    cr_assert_eq(tls.handshaking, 0);
    bzs_tls_deinit(&tls);
    close(fds[1]);
    return served;
}

/* Whichever allocation fails, the stream ends and frees all its memory. */
Test(transport_tls, ends_without_memory) {
    static const char *const priorities[] = {"NORMAL", "NORMAL:-VERS-TLS1.3"};
    char path[32];
    FILE *file = tmpfile();
    write_identity(file);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
    const struct bzs_tls_settings settings = {
        .cert_file = path, .key_file = path, .caches_sessions = 1, .cache_size = 1, .cache_timeout_s = 300};

    for (size_t i = 0; i < 2; i++) {
        int allowed = 0;
        for (allocations_left = 0; !serves(&settings, priorities[i]); allocations_left = ++allowed)
            cr_assert_lt(allowed, 100);
        cr_assert_gt(allowed, 5);
    }
    allocations_left = -1;
    fclose(file);
}

/** Both ends of a connection whose handshake the client has completed. */
struct pair {
    FILE *identity;
    struct bzs_tls tls;
    struct bzs_stream stream;
    int client_fd;
    gnutls_certificate_credentials_t credentials;
    gnutls_session_t client;
};

static void open_pair(struct pair *pair, const char *priority) {
    char path[32];
    int fds[2];
    pair->identity = tmpfile();
    write_identity(pair->identity);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(pair->identity));
    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    pair->stream = (struct bzs_stream){.transport = &bzs_transport_plain, .fd = fds[0]};
    pair->client_fd = fds[1];
    bzs_tls_init(&pair->tls, &silence);
    cr_assert(bzs_tls_load(&pair->tls, &(struct bzs_tls_settings){.cert_file = path, .key_file = path}));
    cr_assert(bzs_stream_accept_tls(&pair->stream, &pair->tls));
    gnutls_certificate_allocate_credentials(&pair->credentials);
    pair->client = connect_client(&pair->stream, fds[1], priority, pair->credentials);
}

/** Closes both ends, and returns the number of failures that the server has counted. */
static uint64_t close_pair(struct pair *pair) {
    pair->stream.transport->close(&pair->stream);
    const uint64_t failures = pair->tls.failures;
    gnutls_deinit(pair->client);
    gnutls_certificate_free_credentials(pair->credentials);
    bzs_tls_deinit(&pair->tls);
    close(pair->client_fd);
    fclose(pair->identity);
    return failures;
}

/** A client sends a word, this alert and close_notify. Returns the number of failures that the server counts.
 */
static uint64_t failures_after(gnutls_alert_description_t alert, const char *priority) {
    char room[BZS_STREAM_ROOM_MIN];
    struct pair pair;
    struct bzs_stream *stream = &pair.stream;
    open_pair(&pair, priority);

    gnutls_record_send(pair.client, "word", 4);
    gnutls_alert_send(pair.client, GNUTLS_AL_WARNING, alert);
    gnutls_bye(pair.client, GNUTLS_SHUT_WR);

    cr_assert_eq(stream->transport->receive(stream, room, sizeof(room)), 4);
    cr_assert(stream->has_ended);
    if (alert ==
        GNUTLS_A_USER_CANCELED) /* a reply that failed would drop the commands that have not run yet */
        cr_assert_eq(stream->transport->send(stream, &(struct iovec){room, 4}, 1), 4);
    return close_pair(&pair);
}

/* Java closes a connection with user_canceled and close_notify. Other alerts remain failures. */
Test(transport_tls, user_canceled_is_an_orderly_close) {
    cr_assert_eq(failures_after(GNUTLS_A_USER_CANCELED, "NORMAL"), 0);
    cr_assert_eq(failures_after(GNUTLS_A_USER_CANCELED, "NORMAL:-VERS-TLS1.3"), 0);
    cr_assert_eq(failures_after(GNUTLS_A_INTERNAL_ERROR, "NORMAL"), 1);
}

enum { OUTPUT_SIZE = 1 << 20, PLAINTEXT_MAX = 16384, PARTS_MAX = 100 };
static char output[OUTPUT_SIZE], input[OUTPUT_SIZE + 1];

/** Sends the output from `offset` on, in parts that have these two sizes in turns. */
static size_t send_output(struct bzs_stream *stream, size_t offset, const size_t sizes[2]) {
    struct iovec parts[PARTS_MAX];
    size_t count = 0;
    for (; count < PARTS_MAX && offset < OUTPUT_SIZE; offset += parts[count++].iov_len) {
        const size_t size = sizes[count % 2], rest = OUTPUT_SIZE - offset;
        parts[count] = (struct iovec){output + offset, size < rest ? size : rest};
    }
    const ssize_t sent = stream->transport->send(stream, parts, count);
    cr_assert(sent > 0 || errno == EAGAIN);
    return sent > 0 ? (size_t)sent : 0;
}

/** Sends all output through a socket with a buffer of this size. Returns the number of records. */
static size_t count_records(const size_t sizes[2], int buffer_size) {
    struct pair pair;
    size_t sent = 0, received = 0, records = 0;
    open_pair(&pair, "NORMAL");
    while (pair.stream.is_handshaking)
        echo(&pair.stream);
    cr_assert_eq(setsockopt(pair.stream.fd, SOL_SOCKET, SO_SNDBUF, &buffer_size, sizeof(buffer_size)), 0);
    for (size_t i = 0; i < OUTPUT_SIZE; i++)
        output[i] = (char)(i % 251);

    while (sent < OUTPUT_SIZE) {
        sent += send_output(&pair.stream, sent, sizes);
        ssize_t size;
        for (; (size = gnutls_record_recv(pair.client, input + received, sizeof(input) - received)) > 0;
             records++)
            received += (size_t)size;
        cr_assert_eq(size, GNUTLS_E_AGAIN);
    }

    cr_assert(sent == OUTPUT_SIZE && received == OUTPUT_SIZE);
    cr_assert_arr_eq(input, output, OUTPUT_SIZE);
    cr_assert_eq(close_pair(&pair), 0);
    return records;
}

/* The parts arrive in order and share records, also if the socket is full in the middle of them. */
Test(transport_tls, parts_are_sent_in_full_records) {
    static const size_t sizes[][2] = {{3, 3000}, {0, PLAINTEXT_MAX}, {9, 100000}, {PLAINTEXT_MAX - 1, 1}};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++)
        for (int buffer_size = 5000; buffer_size < 200000; buffer_size *= 3)
            cr_assert_leq(count_records(sizes[i], buffer_size), OUTPUT_SIZE / PLAINTEXT_MAX + 8);
}
