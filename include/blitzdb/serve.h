/**
 * @file
 * @brief Lets clients of Redis into a database that your program has open.
 *
 * These functions are in a library of their own, libblitzdb-serve, and blitzdb.h does not include them.
 *
 * @snippet serve.c serve
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_SERVE_H
#define BLITZDB_SERVE_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/options.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A server inside your program: its sockets, clients and threads. */
typedef struct blitzdb_server blitzdb_server;

/** Flags of ::blitzdb_serve_options. */
enum blitzdb_serve_flags {
    BLITZDB_SERVE_READ_ONLY = 1, /**< no client changes data, functions, settings or users */
};

/** What the text of the settings cannot say. Zero means default for every field. */
typedef struct blitzdb_serve_options {
    size_t struct_size;   /**< sizeof(blitzdb_serve_options) as the caller compiled it */
    uint64_t flags;       /**< ::blitzdb_serve_flags */
    blitzdb_error *error; /**< filled if the start fails; may be NULL */
    blitzdb_log_fn log;   /**< hears the messages that `loglevel` lets through, from the server's threads, and
                               must not call BlitzDB; default: nobody does */
    void *log_user;       /**< handed to `log` */
} blitzdb_serve_options;

/** Initializer for blitzdb_serve_options. */
#define BLITZDB_SERVE_OPTIONS_INIT BLITZDB_INIT(blitzdb_serve_options)

/**
 * @brief Serves a database on a Unix socket, a TCP port or both, and returns once clients are answered.
 *
 * The server has threads of its own. Signals, locale, standard streams and limits of the process stay as they
 * are, and so do the settings of the database unless `settings` names them.
 *
 * @param[in] db handle, not that of a section. Clients see all keyspaces, and begin in number 0.
 * @param[in] settings lines as in the configuration file of blitzdb-server, such as `port 0` or
 * `unixsocket app.sock`; copied. NULL or empty: port 6379 of 127.0.0.1.
 * @param[in] options may be NULL.
 * @param[out] server_out the server.
 * @retval BLITZDB_OK it runs.
 * @retval BLITZDB_INVALID an argument or a setting is wrong; the text of `error` says which.
 * @retval BLITZDB_IO an address or a file that the settings name cannot be used; the text says why.
 * @retval BLITZDB_NO_MEMORY the system refused memory, a descriptor or a thread.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * end the server with blitzdb_serve_stop() before the database is closed.
 * @par Durability
 * clients write as durably as `db` does, unless `appendfsync` says otherwise.
 * @par Complexity
 * does not depend on the data.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_serve(blitzdb *db, const char *settings,
                                                           const blitzdb_serve_options *options,
                                                           blitzdb_server **server_out);

/**
 * @brief Tells the TCP port of a server: with `port 0` the one that the system chose.
 *
 * @param[in] server may be NULL.
 * @return the port without TLS; 0 if there is none.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API int blitzdb_serve_port(const blitzdb_server *server);

/**
 * @brief Answers what has arrived, ends connections and threads, and removes the Unix socket.
 *
 * The database stays open. In the child of a fork nothing happens: the server is the parent's.
 *
 * @param[in] server is freed; may be NULL.
 * @par Threads
 * any that is in no section, transaction or callback; once.
 * @par Complexity
 * waits for commands that run, and up to 5 seconds for clients that do not read their answers.
 * @since 0.1.1
 */
BLITZDB_API void blitzdb_serve_stop(blitzdb_server *server);

#ifdef __cplusplus
}
#endif

#endif
