/**
 * @file
 * @brief The life cycle of the shared state (shared.h): creation, attaching the database, and shutdown.
 */
#ifndef BLITZDB_SERVER_SERVER_H
#define BLITZDB_SERVER_SERVER_H

#include "session/shared/shared.h"

/** Says whether a snapshot is written before the server stops. */
enum bzs_final_snapshot {
    BZS_FINAL_SNAPSHOT_DEFAULT = 0, /**< only with save points and no WAL, as in Redis */
    BZS_FINAL_SNAPSHOT_ALWAYS,      /**< SHUTDOWN SAVE */
    BZS_FINAL_SNAPSHOT_NEVER,       /**< SHUTDOWN NOSAVE */
};

/** Creates the shared state with an empty placeholder database. On failure it logs why and returns NULL. */
struct bzs_server *bzs_server_create(struct bzs_config *config, struct bzs_messages *messages);

/**
 * Waits for the loader and attaches its database, unless that has been done. If the loading failed or a
 * thread cannot be created, this stops the server and returns the error.
 */
blitzdb_status bzs_server_attach(struct bzs_server *server);

/** Gives a database the history settings, if it is the own database of a single server and has a WAL. */
blitzdb_status bzs_server_limit_history(const struct bzs_server *server, blitzdb *db, int64_t seconds,
                                        int64_t bytes);

/** Notes that a worker has switched to the loaded database. The last worker ends the loading. */
void bzs_server_note_worker_attached(struct bzs_server *server);

/** Makes all sessions and workers pick up a new database or changed settings. Any thread may call it. */
void bzs_server_refresh_sessions(struct bzs_server *server);

/** Returns true if the server has save points and no log, so that only its snapshots keep the data. */
bool bzs_server_relies_on_snapshots(const struct bzs_server *server);

/**
 * Writes the final snapshot if one is needed, while clients are still served. Returns false if that failed
 * and the stop is not forced; the server should then keep running so that no data is lost. A Raft leader
 * transfers leadership instead.
 */
bool bzs_server_prepare_stop(struct bzs_server *server, enum bzs_final_snapshot how, bool is_forced);

/**
 * Has the job pool prepare and begin the stop of a member of a Raft group, so that the calling worker can
 * serve its clients meanwhile. Returns false if the server is not a member, or if no thread could be created.
 */
bool bzs_server_stop_member(struct bzs_server *server);

/**
 * Asks the workers to run the commands that they have received, send the replies and end. Any thread may call
 * it, and it does not wait.
 */
void bzs_server_stop(struct bzs_server *server);

/** Logs that a thread could not be created, and stops the server. Always returns false. */
bool bzs_server_fail_for_thread(struct bzs_server *server);

/**
 * Saves the changes made since the snapshot of bzs_server_prepare_stop(). The workers must have ended.
 * Returns false on failure.
 */
bool bzs_server_save_remaining(struct bzs_server *server);

/**
 * Stops the jobs and the Raft and cluster threads. The workers have ended, but their sessions still exist.
 */
void bzs_server_end_threads(struct bzs_server *server);

/** Closes the database, frees the server and returns the status of the close. No worker may be left. */
blitzdb_status bzs_server_destroy(struct bzs_server *server);

/** Descriptors that are reserved for the HTTP port and the console, if they are on. */
enum { BZS_HTTP_DESCRIPTORS = 40, BZS_CONSOLE_DESCRIPTORS = 64 };

/**
 * Raises the limit on open files for `wanted` clients, and returns how many of them fit. A server inside a
 * host program does not change the limit, and leaves half of it to the host.
 */
unsigned bzs_server_allow_clients(const struct bzs_server *server, unsigned wanted, unsigned worker_count);

/** Sets the client limit to `maxclients`, or lower if the limit on open files requires that. */
void bzs_server_limit_clients(struct bzs_server *server, unsigned worker_count);

#endif
