/**
 * @file
 * @brief The client's side of TLS, on a descriptor that does not block.
 *
 * A context holds what was read from the files and serves all connections to one server; it outlives them.
 * Nothing here waits. Tools use it through bzt_socket.h. In a build without TLS no context can be made.
 */
#ifndef BLITZDB_TOOLS_TLS_H
#define BLITZDB_TOOLS_TLS_H

#include <stddef.h>
#include <sys/types.h>

#include "bzt_error.h"

/** What the options say. Texts are borrowed, and NULL unless given. */
struct bzt_tls_settings {
    const char *prefix;           /**< how the names of these options begin: "--" */
    const char *ca_file, *ca_dir; /**< whom to trust; without both, whom the system trusts */
    const char *cert_file, *key_file;
    const char *server_name; /**< asked for and verified in the place of the host */
    bool is_on;
    bool is_insecure; /**< nothing is verified */
};

/** The end of an error about a server that answers a handshake with anything but TLS. */
#define BZT_TLS_PORT_ADVICE "; is this its tls-port? A plain port takes redis:// and no option of TLS"

struct bzt_tls_context;
struct bzt_tls;

/** Reads the files, and asks on the terminal for the pass phrase of a key that has one; NULL with an error.
 */
struct bzt_tls_context *bzt_tls_context_create(const struct bzt_tls_settings *settings, const char *host,
                                               struct bzt_error *error);
void bzt_tls_context_destroy(struct bzt_tls_context *context);
/** Serves another server from now on; false with an error. */
bool bzt_tls_context_expect(struct bzt_tls_context *context, const char *host, struct bzt_error *error);

/** One connection; NULL with an error. */
struct bzt_tls *bzt_tls_create(struct bzt_tls_context *context, int fd, struct bzt_error *error);
/** Leaves the descriptor open. */
void bzt_tls_destroy(struct bzt_tls *tls);

/** Goes on with the handshake. 0: done; -1 with an error; else the event of poll() to wait for. */
short bzt_tls_handshake(struct bzt_tls *tls, struct bzt_error *error);

/** As send(). After EAGAIN the next call has to begin with the same bytes, at whatever address. */
ssize_t bzt_tls_send(struct bzt_tls *tls, const void *data, size_t size);
/** As recv(). With room for a record, 16 KiB, nothing stays behind that poll()
 * would not tell of. */
ssize_t bzt_tls_receive(struct bzt_tls *tls, void *data, size_t size);
/** Tells the server that no more will be sent, if that is possible at once. */
void bzt_tls_end_sending(struct bzt_tls *tls);

/** Adds to an error what may help if the server ended the connection before its first answer; false: nothing.
 */
bool bzt_tls_advise(const struct bzt_tls *tls, struct bzt_error *error);

#endif
