/**
 * @file
 * @brief Streams the whole database, as of one point in time, to a client.
 *
 *     a pool thread:  read view --> encoder --> bzs_backup_write() --> a few chunks --> the worker sends them
 *
 * The client's session is suspended meanwhile, and its connection is closed after the last byte. The pool
 * thread waits whenever the chunks have not been sent yet, so a backup holds a bounded amount of output.
 *
 * An encoder sees only committed data that is at least as recent as the request, and in a sharded cluster
 * only the keys of the slots that the group owns. The only other data that it sees are the functions and the
 * indexes.
 *
 * A failure is logged. The client receives it as an error reply if no byte has been sent yet, or if the
 * stream is framed, which means that it is sent as bulk strings. Otherwise the stream just ends early, so an
 * unframed format needs its own end marker.
 */
#ifndef BLITZDB_SERVER_BACKUP_H
#define BLITZDB_SERVER_BACKUP_H

#include "backup/point_in_time.h"
#include "session/call.h"

/** One running backup. */
struct bzs_backup;

/**
 * The encoder of one backup format. Its functions run in a pool thread, without any lock, and write with
 * bzs_backup_write(). They return false after a write has failed, or after they have called
 * bzs_backup_fail().
 */
struct bzs_backup_encoder {
    const char *name; /**< The name of the format, for log messages. */
    /** The bytes are sent as a series of bulk strings, followed by `+OK` or an error. */
    bool is_framed;
    bool (*begin)(void *state, struct bzs_backup *backup, const struct bzs_backup_contents *contents);
    /**
     * Encodes one key. The keys of different databases may be mixed. If this function is NULL, no key is
     * read.
     */
    bool (*add)(void *state, struct bzs_backup *backup, const blitzdb_read_view_entry *entry);
    bool (*end)(void *state, struct bzs_backup *backup);
    /**
     * Frees the state. It is called exactly once, in any thread, even if `begin` was never called. This
     * function may be NULL.
     */
    void (*destroy)(void *state);
};

/**
 * Starts a backup for the client of a call, or replies with an error. It takes ownership of `state`. If the
 * encoder reads keys, the user must be allowed to read every key.
 *
 * The command must be declared with ::BZS_ADMIN, ::BZS_NOSCRIPT, ::BZS_NO_MULTI and ::BZS_SEES_DATA.
 */
void bzs_backup_start(struct bzs_call *call, const struct bzs_backup_encoder *encoder, void *state);

/**
 * Appends bytes of any size to the stream, and waits if the client has not read the earlier output yet. Small
 * writes are cheap. Returns false once the backup has failed.
 */
bool bzs_backup_write(struct bzs_backup *backup, const void *data, size_t size);

/** Sends the bytes written so far at once. Returns false once the backup has failed. */
bool bzs_backup_flush(struct bzs_backup *backup);

/** Makes the backup fail with a message that has no error code, unless it has failed already. Returns false.
 */
bool bzs_backup_fail(struct bzs_backup *backup, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
