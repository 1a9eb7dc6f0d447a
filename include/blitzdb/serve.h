/**
 * @file
 * @brief Lets Redis clients connect to a database that your program has opened.
 *
 * These functions are in a separate library, libblitzdb-serve. blitzdb.h does not include this header.
 *
 * A server replaces the callback of blitzdb_watch_large_changes(), and the last one to stop clears it.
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
    BLITZDB_SERVE_READ_ONLY = 1, /**< clients cannot change data, functions, settings or users */
};

/** The options that cannot be written in the settings text. Zero selects the default of every field. */
typedef struct blitzdb_serve_options {
    size_t struct_size;   /**< sizeof(blitzdb_serve_options) as the caller compiled it */
    uint64_t flags;       /**< ::blitzdb_serve_flags */
    blitzdb_error *error; /**< receives the reason if the start fails; may be NULL */
    /** Receives the log messages that `loglevel` allows. It is called from the server's threads and must not
     * call BlitzDB. By default nothing is logged. */
    blitzdb_log_fn log;
    void *log_user; /**< the argument of `log` */
} blitzdb_serve_options;

/** Initializer for blitzdb_serve_options. */
#define BLITZDB_SERVE_OPTIONS_INIT BLITZDB_INIT(blitzdb_serve_options)

/**
 * @brief Serves a database on a Unix socket, a TCP port or both. It returns once the server accepts clients.
 *
 * The server runs on its own threads. It does not change the signals, locale, standard streams or limits of
 * the process. It changes only those settings of the database that `settings` names.
 *
 * @param[in] db any handle except that of a section. Clients see all keyspaces, and start in keyspace 0.
 * @param[in] settings lines in the format of blitzdb-server's configuration file, such as `port 0` or
 * `unixsocket app.sock`; copied. NULL or an empty text selects port 6379 of 127.0.0.1.
 * @param[in] options may be NULL.
 * @param[out] server_out the server.
 * @retval BLITZDB_OK the server is running.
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
 * @brief Returns the TCP port of a server. With `port 0` this is the port that the system chose.
 *
 * @param[in] server may be NULL.
 * @return the port for connections without TLS; 0 if there is none.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API int blitzdb_serve_port(const blitzdb_server *server);

/**
 * @brief Stops a server: replies to the received commands, closes the connections and removes the Unix
 * socket.
 *
 * The server's threads end, and the database stays open. In the child of a fork the call does nothing,
 * because the server belongs to the parent.
 *
 * @param[in] server the server, which is freed; may be NULL.
 * @par Threads
 * any thread that is not in a section, a transaction or a callback. Call it only once.
 * @par Complexity
 * waits for running commands, and up to 5 seconds for clients that do not read their replies.
 * @since 0.1.1
 */
BLITZDB_API void blitzdb_serve_stop(blitzdb_server *server);

#ifdef __cplusplus
}
#endif

#endif
