/**
 * @file
 * @brief A server inside a program, for that program alone: it opens a directory and answers at a Unix socket
 * that nobody else can reach.
 *
 * The socket lies in a temporary folder with the right to enter for its owner only; there is no port. One
 * thread runs commands, others load and keep the database as in blitzdb-server. They take no signals. One at
 * a time in a process.
 */
#ifndef BLITZDB_SERVER_EMBEDDED_H
#define BLITZDB_SERVER_EMBEDDED_H

#include <stdbool.h>

#include <blitzdb/blitzdb.h>

/** How to open the directory. */
struct bzs_embedded_settings {
    const char *dir; /**< must hold a database */
    bool writes;     /**< false: no file of the directory changes, and commands that write are refused */
    /** Opens the greatest number of databases. With `writes`, those above the last used one are hidden. */
    bool has_all_databases;
    /** Told every 100 ms of loading how far it is; true cancels it. May be NULL. */
    bool (*progress)(void *user, double percent);
    void *user;
};

/** Room for the reason of a failure. */
#define BZS_EMBEDDED_ERROR_SIZE 512

struct bzs_embedded;

/**
 * Opens the directory and serves it; returns once it answers.
 * @param[out] error_out on failure one sentence, as blitzdb_open() says it
 * @retval BLITZDB_LOCKED a process has it open, ::BLITZDB_NOT_FOUND there is no database, ::BLITZDB_CANCELED
 * by `progress`; any other status of blitzdb_open(); BLITZDB_NO_MEMORY the system refused what a server needs
 */
blitzdb_status bzs_embedded_open(const struct bzs_embedded_settings *settings,
                                 struct bzs_embedded **embedded_out, char error_out[BZS_EMBEDDED_ERROR_SIZE]);

/** Returns true if an import into the database has not finished. */
bool bzs_embedded_has_partial_import(const struct bzs_embedded *embedded);

/** Path of the socket, as long as the server runs. */
const char *bzs_embedded_socket(const struct bzs_embedded *embedded);

/** Ends the server, closes the database and removes the folder; what the close answered. NULL is allowed. */
blitzdb_status bzs_embedded_close(struct bzs_embedded *embedded);

#endif
