/**
 * @file
 * @brief The client side of TLS on a non-blocking descriptor.
 *
 * A context holds the certificates and keys for all connections to one server, and must outlive them. No
 * function here waits for the network. The tools use this module through bzt_socket.h. In a build without TLS
 * no context can be created.
 */
#ifndef BLITZDB_TOOLS_TLS_H
#define BLITZDB_TOOLS_TLS_H

#include <stddef.h>
#include <sys/types.h>

#include "bzt_error.h"

/** The TLS options. Texts are borrowed, and are NULL unless given. */
struct bzt_tls_settings {
    const char *prefix;           /**< the prefix of the option names, such as "--" */
    const char *ca_file, *ca_dir; /**< the trusted authorities; those of the system if both are NULL */
    const char *cert_file, *key_file;
    const char *server_name; /**< the name to request and verify instead of the host */
    bool is_on;
    bool is_insecure; /**< the server's certificate is not verified */
};

/** This advice is appended to the error message if a server's reply to a handshake is not TLS. */
#define BZT_TLS_PORT_ADVICE "; is this its tls-port? A plain port takes redis:// and no option of TLS"

struct bzt_tls_context;
struct bzt_tls;

/**
 * Reads the files, and prompts on the terminal for the pass phrase of an encrypted key. Returns NULL with an
 * error.
 */
struct bzt_tls_context *bzt_tls_context_create(const struct bzt_tls_settings *settings, const char *host,
                                               struct bzt_error *error);
void bzt_tls_context_destroy(struct bzt_tls_context *context);

/**
 * Creates the TLS state of one connection to a host. Returns NULL with an error. Several threads may share a
 * context.
 */
struct bzt_tls *bzt_tls_create(struct bzt_tls_context *context, const char *host, int fd,
                               struct bzt_error *error);
/** Frees the TLS state, but leaves the descriptor open. */
void bzt_tls_destroy(struct bzt_tls *tls);

/**
 * Continues the handshake. Returns 0 when it is done, -1 with an error, or else the poll() event to wait for.
 */
short bzt_tls_handshake(struct bzt_tls *tls, struct bzt_error *error);

/**
 * Works like send(). After EAGAIN the next call must begin with the same bytes, although their address may
 * differ.
 */
ssize_t bzt_tls_send(struct bzt_tls *tls, const void *data, size_t size);
/**
 * Works like recv(). If there is room for a whole record (16 KiB), no data stays buffered where poll() cannot
 * see it.
 */
ssize_t bzt_tls_receive(struct bzt_tls *tls, void *data, size_t size);
/** Sends the alert close_notify, if that is possible without waiting. */
void bzt_tls_end_sending(struct bzt_tls *tls);

/**
 * Appends advice to an error if the server closed the connection before its first reply. Returns false if
 * there is no advice.
 */
bool bzt_tls_advise(const struct bzt_tls *tls, struct bzt_error *error);

#endif
