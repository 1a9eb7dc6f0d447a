/**
 * @file
 * @brief Where a server is and how to log in there: the options that all tools share.
 */
#ifndef BLITZDB_TOOLS_ENDPOINT_H
#define BLITZDB_TOOLS_ENDPOINT_H

#include <stdbool.h>

#include "bzt_error.h"
#include "bzt_options.h"
#include "bzt_tls.h"

/** Where and how; texts are owned by the endpoint. */
struct bzt_endpoint {
    char *host;   /**< name, IPv4 or IPv6 address; default 127.0.0.1 */
    char *port;   /**< default 6379 */
    char *socket; /**< path of a Unix socket instead of host and port, or NULL */
    char *user;   /**< NULL: the default user */
    char *password;
    const char *password_options; /**< where a user can give the password, for advice */
    struct bzt_tls_settings tls;
    struct bzt_tls_context *tls_context; /**< made by bzt_endpoint_prepare() */
    unsigned database;
    unsigned protocol;           /**< 2 or 3; 0: 3 if the server knows it, else 2 */
    unsigned connect_timeout_ms; /**< default 10 s */
    unsigned read_timeout_ms;    /**< for an answer; default 0: no limit */
    int interrupt_fd;            /**< default -1; once it is readable, waiting ends: for Ctrl-C */
    bool asks_password;          /**< --askpass */
    bool is_named;               /**< an option named a host, port or socket, or TLS */
    bool is_database_in_uri;     /**< the database is that of a URI */
    bool shows_password;  /**< -a or a URL put it where others may have seen it; see bzt_endpoint_warning() */
    bool hides_warning;   /**< --no-auth-warning */
    bool allows_no_login; /**< set by a tool that goes on without a login where one is needed */
};

/** Room for the name of an endpoint. */
#define BZT_ENDPOINT_NAME_SIZE 300

/** The defaults; the password is that of the variable BLITZDBCLI_AUTH or else REDISCLI_AUTH. False: no
 * memory. */
bool bzt_endpoint_init(struct bzt_endpoint *endpoint);
/** Wipes the password and releases it with the user. */
void bzt_endpoint_forget_login(struct bzt_endpoint *endpoint);
/** Wipes the password and releases everything. */
void bzt_endpoint_deinit(struct bzt_endpoint *endpoint);

/**
 * Takes the argument at the index, with its value in the next word, if it is one of
 *
 *     -h HOST   -p PORT   -s SOCKET   -u URI   -n DATABASE   -2   -3
 *     -a PASSWORD (or --pass)   --user USER   --askpass   --no-auth-warning
 *     --connect-timeout SECONDS   --read-timeout SECONDS
 *
 * or of bzt_endpoint_tls_option(). -h, -p and -s are also called --host, --port and --socket, and may have
 * the value in the same word: -p6380,
 * --port=6380. A URI is redis[s]://[[user]:password@]host[:port][/database] or
 * unix://[[user]:password@]path[?db=database]. A password among the arguments is overwritten with stars.
 */
enum bzt_option bzt_endpoint_option(struct bzt_endpoint *endpoint, struct bzt_arguments *arguments,
                                    struct bzt_error *error);

/**
 * Like bzt_endpoint_option(), but for the options tls, cacert, cacertdir, cert, key, sni and insecure, each
 * after `tls.prefix`. Each of them turns TLS on.
 */
enum bzt_option bzt_endpoint_tls_option(struct bzt_endpoint *endpoint, struct bzt_arguments *arguments,
                                        struct bzt_error *error);

/**
 * Parses the argument at the index as an option of the program's table, or else of the endpoint. Returns
 * false with an error that names the option. Without an endpoint only the table is used.
 */
bool bzt_option_read(const struct bzt_option_row rows[], size_t count, struct bzt_endpoint *endpoint,
                     struct bzt_arguments *arguments, struct bzt_error *error);

/** Lines for --help, each indented by two spaces: all options but -n. */
const char *bzt_endpoint_help(void);
/** The line about -n, for programs that do not mean something else by it. */
const char *bzt_endpoint_help_database(void);

/** A warning for standard error, or NULL: the password stood among the arguments. */
const char *bzt_endpoint_warning(const struct bzt_endpoint *endpoint);

/**
 * Reads the TLS files and prompts for the password of --askpass. Returns false with an error. Call it after
 * all options are parsed and before connecting.
 */
bool bzt_endpoint_prepare(struct bzt_endpoint *endpoint, struct bzt_error *error);

/**
 * Points the endpoint at another server, with the same login and TLS settings. The address is "host:port" as
 * in MOVED, optionally with brackets around the host. An empty host means the current one. Returns false with
 * an error.
 */
bool bzt_endpoint_turn_to(struct bzt_endpoint *endpoint, const char *address, struct bzt_error *error);

/** "127.0.0.1:6379", "[::1]:6379" or the path of the socket. */
void bzt_endpoint_name(const struct bzt_endpoint *endpoint, char name_out[BZT_ENDPOINT_NAME_SIZE]);

#endif
