/* Measures the server side of TLS 1.3 in OpenSSL and in GnuTLS, over a socket pair and with an OpenSSL
 * client.
 *
 *     bench_handshakes THREADS CERTIFICATE KEY [AUTHORITY CLIENT_CERTIFICATE CLIENT_KEY]
 *
 * For each library it prints the microseconds for a handshake and for encrypting a 64-byte record, and the
 * heap bytes of an idle connection. bench_tls.py makes the certificates and the table.
 */
#include <malloc.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <gnutls/gnutls.h>
#include <openssl/ssl.h>

enum { HANDSHAKES = 200, THREADS_MAX = 2, STEPS_MAX = 10, RECORDS = 100000, RECORD_SIZE = 64 };

struct library {
    void *(*begin)(int fd);
    bool (*step)(void *session); /* true: the handshake is complete */
    void (*seal)(void *session); /* Encrypts RECORDS records and discards them. */
    void (*end)(void *session);
};

/** The work of one thread. Its sessions stay open until the heap has been measured. */
struct run {
    const struct library *library;
    pthread_t thread;
    void *sessions[HANDSHAKES];
    double server_us;
};

static SSL_CTX *client_context, *server_context;
static gnutls_certificate_credentials_t credentials;
static gnutls_priority_t priority;
static bool checks_clients;
static const char record[RECORD_SIZE];

static void require(bool fact, const char *what) {
    if (fact)
        return;
    fprintf(stderr, "bench_handshakes: %s failed\n", what);
    exit(1);
}

static double thread_us(void) {
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

static void *begin_openssl(int fd) {
    SSL *session = SSL_new(server_context);
    require(session != NULL && SSL_set_fd(session, fd) == 1, "SSL_new");
    return session;
}

static bool step_openssl(void *session) {
    return SSL_accept(session) == 1;
}

static void seal_openssl(void *session) {
    SSL_set0_wbio(session, BIO_new(BIO_s_null()));
    for (size_t i = 0; i < RECORDS; i++)
        require(SSL_write(session, record, RECORD_SIZE) == RECORD_SIZE, "SSL_write");
}

static void end_openssl(void *session) {
    SSL_free(session);
}

static void *begin_gnutls(int fd) {
    gnutls_session_t session;
    require(gnutls_init(&session, GNUTLS_SERVER | GNUTLS_NONBLOCK) == 0 &&
                gnutls_priority_set(session, priority) == 0 &&
                gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, credentials) == 0,
            "gnutls_init");
    if (checks_clients) {
        gnutls_certificate_server_set_request(session, GNUTLS_CERT_REQUIRE);
        gnutls_session_set_verify_cert(session, NULL, 0);
    }
    gnutls_transport_set_int(session, fd);
    return session;
}

static bool step_gnutls(void *session) {
    return gnutls_handshake(session) == 0;
}

static ssize_t discard(gnutls_transport_ptr_t transport, const void *bytes, size_t size) {
    (void)transport;
    (void)bytes;
    return (ssize_t)size;
}

static void seal_gnutls(void *session) {
    gnutls_transport_set_push_function(session, discard);
    for (size_t i = 0; i < RECORDS; i++)
        require(gnutls_record_send(session, record, RECORD_SIZE) == RECORD_SIZE, "gnutls_record_send");
}

static void end_gnutls(void *session) {
    gnutls_deinit(session);
}

/** Returns the server's session, whose socket is closed. */
static void *shake_hands(struct run *run) {
    int fds[2];
    SSL *client = SSL_new(client_context);
    require(client != NULL && socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) == 0 &&
                SSL_set_fd(client, fds[0]) == 1,
            "connecting");
    void *session = NULL;
    for (int steps = 0, is_done = false; !is_done; steps++) {
        require(steps < STEPS_MAX, "a handshake");
        (void)SSL_connect(client);
        const double begin_us = thread_us();
        session = session != NULL ? session : run->library->begin(fds[1]);
        is_done = run->library->step(session);
        run->server_us += thread_us() - begin_us;
    }
    SSL_free(client);
    close(fds[0]);
    close(fds[1]);
    return session;
}

static void *work(void *argument) {
    struct run *run = argument;
    for (size_t i = 0; i < HANDSHAKES; i++)
        run->sessions[i] = shake_hands(run);
    return NULL;
}

static void measure(const struct library *library, size_t threads) {
    struct run runs[THREADS_MAX];
    double server_us = 0;
    for (size_t i = 0; i < threads; i++) {
        runs[i] = (struct run){.library = library};
        require(pthread_create(&runs[i].thread, NULL, work, &runs[i]) == 0, "pthread_create");
    }
    for (size_t i = 0; i < threads; i++) {
        pthread_join(runs[i].thread, NULL);
        server_us += runs[i].server_us;
    }
    const double begin_us = thread_us();
    library->seal(runs[0].sessions[0]);
    const double record_us = (thread_us() - begin_us) / RECORDS;
    const size_t held = mallinfo2().uordblks, count = threads * HANDSHAKES;
    for (size_t i = 0; i < count; i++)
        library->end(runs[i / HANDSHAKES].sessions[i % HANDSHAKES]);
    printf("%.1f %.3f %zu\n", server_us / (double)count, record_us, (held - mallinfo2().uordblks) / count);
}

static void load_identity(SSL_CTX *context, char *const files[2]) {
    require(SSL_CTX_use_certificate_chain_file(context, files[0]) == 1 &&
                SSL_CTX_use_PrivateKey_file(context, files[1], SSL_FILETYPE_PEM) == 1,
            files[0]);
}

/** Neither server issues tickets, and the OpenSSL server keeps no buffers while it is idle. */
static void prepare(char *const files[]) {
    client_context = SSL_CTX_new(TLS_client_method());
    server_context = SSL_CTX_new(TLS_server_method());
    require(client_context != NULL && server_context != NULL &&
                SSL_CTX_set1_groups_list(client_context, "X25519") == 1 &&
                SSL_CTX_set_num_tickets(server_context, 0) == 1,
            "SSL_CTX_new");
    SSL_CTX_set_mode(server_context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    load_identity(server_context, files);
    require(gnutls_certificate_allocate_credentials(&credentials) == 0 &&
                gnutls_priority_init(&priority, "NORMAL", NULL) == 0 &&
                gnutls_certificate_set_x509_key_file(credentials, files[0], files[1], GNUTLS_X509_FMT_PEM) >=
                    0,
            files[0]);
    if (!checks_clients)
        return;
    load_identity(client_context, files + 3);
    SSL_CTX_set_verify(server_context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    require(SSL_CTX_load_verify_file(server_context, files[2]) == 1 &&
                gnutls_certificate_set_x509_trust_file(credentials, files[2], GNUTLS_X509_FMT_PEM) > 0,
            files[2]);
}

int main(int argc, char *argv[]) {
    const size_t threads = argc == 4 || argc == 7 ? strtoul(argv[1], NULL, 10) : 0;
    require(threads >= 1 && threads <= THREADS_MAX, "reading the arguments");
    checks_clients = argc == 7;
    prepare(argv + 2);
    measure(&(struct library){begin_openssl, step_openssl, seal_openssl, end_openssl}, threads);
    measure(&(struct library){begin_gnutls, step_gnutls, seal_gnutls, end_gnutls}, threads);
    return 0;
}
