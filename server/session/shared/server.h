/**
 * @file
 * @brief The life of what all sessions share (shared.h): created, given its database, stopped, destroyed.
 */
#ifndef BLITZDB_SERVER_SERVER_H
#define BLITZDB_SERVER_SERVER_H

#include "session/shared/shared.h"

/** Whether a snapshot is written before the server stops. */
enum bzs_final_snapshot {
    BZS_FINAL_SNAPSHOT_DEFAULT =
        0,                     /**< if snapshots are all there is and `save` points are set, as in Redis */
    BZS_FINAL_SNAPSHOT_ALWAYS, /**< SHUTDOWN SAVE */
    BZS_FINAL_SNAPSHOT_NEVER,  /**< SHUTDOWN NOSAVE */
};

/** Prepares what is shared, with an empty database in memory; NULL if the system refused something. */
struct bzs_server *bzs_server_create(struct bzs_config *config, struct bzs_messages *messages);

/** Takes the loaded database over, unless it has. If it could not be loaded, or a thread is refused, the
 * server stops, and the answer is not ::BLITZDB_OK. */
blitzdb_status bzs_server_attach(struct bzs_server *server);

/** A worker has the loaded database now; the last one ends the loading. */
void bzs_server_note_worker_attached(struct bzs_server *server);

/** Makes every session take over what has changed, the database or a setting, and workers that sleep look at
 * the settings again. From any thread. */
void bzs_server_refresh_sessions(struct bzs_server *server);

/** Returns true if the server has save points and no log, so that only its snapshots keep the data. */
bool bzs_server_relies_on_snapshots(const struct bzs_server *server);

/**
 * Saves, if the database is to be saved before the server may stop. False if that failed: a server that goes
 * on loses nothing. Clients are served meanwhile. The leader of a group hands over instead.
 */
bool bzs_server_prepare_stop(struct bzs_server *server, enum bzs_final_snapshot how);

/** Asks the workers to finish what was received, to send what is owed and to end. From any thread, at once.
 */
void bzs_server_stop(struct bzs_server *server);

/** Says that a thread could not be had, and stops; always false. */
bool bzs_server_fail_for_thread(struct bzs_server *server);

/** Saves what clients changed after bzs_server_prepare_stop() saved, when the workers have ended; false if
 * that failed. */
bool bzs_server_save_remaining(struct bzs_server *server);

/** Ends the threads that look after the database. The workers have ended; their sessions still exist. */
void bzs_server_end_threads(struct bzs_server *server);

/** Closes the database and releases everything; what the close answered. There are no workers any more. */
blitzdb_status bzs_server_destroy(struct bzs_server *server);

/** Descriptors that are reserved for the HTTP port and the console, if they are on. */
enum { BZS_HTTP_DESCRIPTORS = 40, BZS_CONSOLE_DESCRIPTORS = 64 };

/** Raises the limit of open files for so many clients; returns for how many it suffices, `wanted` at most.
 * A guest leaves the limit as it is, and half of it to its host. */
unsigned bzs_server_allow_clients(const struct bzs_server *server, unsigned wanted, unsigned worker_count);

/** Lets in as many clients as `maxclients` says, or as the limit of open files allows. */
void bzs_server_limit_clients(struct bzs_server *server, unsigned worker_count);

#endif
