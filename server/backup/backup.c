#include "backup/backup.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "acl/check.h"
#include "backup/chunks.h"
#include "backup/pace.h"
#include "session/address.h"
#include "session/suspend.h"

enum {
    SCAN_KEYS = 1024,
    /* While a backup waits for its client, it checks at this interval whether it has to abort. */
    POLL_MS = 50,
    HEARTBEAT_MS = 1000, /* A framed stream sends a chunk at least this often, even if the chunk is empty. */
    ERROR_SIZE = 512,
};

/** Only the pool thread uses a backup once its job has been submitted. */
struct bzs_backup {
    struct bzs_server *server;
    struct bzs_background *background;
    const struct bzs_backup_encoder *encoder;
    void *state;
    char client[BZS_ADDRESS_SIZE];

    struct bzs_point_in_time point;
    struct bzs_pace pace;
    /** The amount that this backup has added to the server's `backups.memory_bytes`. */
    uint64_t reported_bytes;

    struct bzs_chunks *chunks;
    char *at, *end;  /**< The unused bytes of the acquired chunk. Both are NULL if no chunk is acquired. */
    int64_t sent_ms; /**< When the last chunk was sent, or 0. */
    uint64_t sent_bytes;
    char error[ERROR_SIZE]; /**< The error reply. It is empty unless the backup has failed. */
};

static bool has_failed(const struct bzs_backup *backup) {
    return backup->error[0] != '\0';
}

bool bzs_backup_fail(struct bzs_backup *backup, const char *format, ...) {
    if (has_failed(backup))
        return false;
    va_list arguments;
    va_start(arguments, format);
    memcpy(backup->error, "ERR ", 4);
    vsnprintf(backup->error + 4, sizeof(backup->error) - 4, format, arguments);
    va_end(arguments);
    backup->at = backup->end = NULL;
    return false;
}

static void report_memory(struct bzs_backup *backup, uint64_t bytes) {
    backup->server->backups.memory_bytes += bytes - backup->reported_bytes;
    backup->reported_bytes = bytes;
}

/**
 * Returns false if the backup has failed. It also makes the backup fail if its read view has failed, its
 * client has disconnected or the server is shutting down.
 */
static bool may_continue(struct bzs_backup *backup) {
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    blitzdb_status status = blitzdb_read_view_describe(backup->point.view, &info);
    report_memory(backup, info.memory_bytes + (uint64_t)BZS_CHUNK_COUNT * BZS_CHUNK_SIZE);
    if (backup->server->stopping)
        return bzs_backup_fail(backup, "the server is shutting down; repeat the backup after its restart");
    if (backup->background->session == NULL)
        return bzs_backup_fail(backup, "the client has disconnected");
    if (status == BLITZDB_MEMORY_LIMIT)
        return bzs_backup_fail(
            backup,
            "the keys that were changed during the backup need more than %llu bytes; raise "
            "'backup-max-memory', or read the backup faster",
            (unsigned long long)info.memory_limit);
    if (status == BLITZDB_CANCELED)
        return bzs_backup_fail(backup, "this member had to reload its data; repeat the backup");
    if (status != BLITZDB_OK)
        return bzs_backup_fail(backup, "the server ran out of memory during the backup");
    return !has_failed(backup);
}

static bool acquire_chunk(struct bzs_backup *backup) {
    const int64_t since_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    while (may_continue(backup)) {
        backup->at = bzs_chunks_acquire(backup->chunks, POLL_MS);
        if (backup->at != NULL) {
            backup->end = backup->at + BZS_CHUNK_SIZE;
            return true;
        }
        int64_t timeout_s = backup->server->config->backup_timeout_s;
        if (bzs_clock_ms(CLOCK_MONOTONIC) - since_ms > timeout_s * 1000)
            return bzs_backup_fail(backup,
                                   "the client has stopped reading the backup for %lld s; read it faster, or "
                                   "raise 'backup-timeout'",
                                   (long long)timeout_s);
    }
    return false;
}

/** Sends the current chunk, even if it is empty. */
static bool send_chunk(struct bzs_backup *backup) {
    if (backup->at == NULL && !acquire_chunk(backup))
        return false;
    size_t size = BZS_CHUNK_SIZE - (size_t)(backup->end - backup->at);
    bzs_chunks_send(backup->chunks, backup->background, size, backup->encoder->is_framed);
    backup->at = backup->end = NULL;
    backup->sent_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    backup->sent_bytes += size;
    return true;
}

bool bzs_backup_flush(struct bzs_backup *backup) {
    if (backup->at != NULL && send_chunk(backup))
        bzs_pace_step(&backup->pace, backup->point.view);
    return !has_failed(backup);
}

bool bzs_backup_write(struct bzs_backup *backup, const void *data, size_t size) {
    for (const char *from = data; size > 0;) {
        if (backup->at == NULL && !acquire_chunk(backup))
            return false;
        size_t room = (size_t)(backup->end - backup->at);
        size_t taken = size < room ? size : room;
        memcpy(backup->at, from, taken);
        backup->at += taken;
        from += taken;
        size -= taken;
        if (taken == room && !bzs_backup_flush(backup))
            return false;
    }
    return !has_failed(backup);
}

static int add(void *user, const blitzdb_read_view_entry *entry) {
    struct bzs_backup *backup = user;
    return bzs_point_in_time_owns(&backup->point, entry) &&
           !backup->encoder->add(backup->state, backup, entry);
}

static bool add_keys(struct bzs_backup *backup) {
    uint64_t cursor = 0;
    do {
        blitzdb_status status = blitzdb_read_view_scan(backup->point.view, &cursor, SCAN_KEYS, add, backup);
        if (!may_continue(backup) || status != BLITZDB_OK)
            return bzs_backup_fail(backup, "the keys could not be read: %s", blitzdb_status_text(status));
        if (backup->encoder->is_framed && bzs_clock_ms(CLOCK_MONOTONIC) - backup->sent_ms >= HEARTBEAT_MS &&
            !send_chunk(backup))
            return false;
        bzs_pace_step(&backup->pace, backup->point.view);
    } while (cursor != 0);
    return true;
}

static void stream(struct bzs_backup *backup) {
    const struct bzs_backup_encoder *encoder = backup->encoder;
    const char *error = bzs_point_in_time_open(&backup->point, backup->server);
    if (error != NULL) {
        snprintf(backup->error, sizeof(backup->error), "%s", error);
        return;
    }
    bzs_pace_init(&backup->pace, backup->server);
    if (!encoder->begin(backup->state, backup, &backup->point.contents) ||
        (encoder->add != NULL && !add_keys(backup)) || !encoder->end(backup->state, backup) ||
        !bzs_backup_flush(backup))
        bzs_backup_fail(backup, "the data could not be encoded");
}

/** Counts and logs the outcome, and writes the reply that follows the chunks. */
static void finish(const struct bzs_backup *backup) {
    struct bzs_server *server = backup->server;
    struct bzs_background *background = backup->background;
    const char *format = backup->encoder->name;
    background->closes_connection = backup->sent_ms != 0;
    if (has_failed(backup)) {
        server->backups.failed++;
        bzs_say(server->messages, BZS_WARNING, "the backup (%s) for the client at %s failed: %s", format,
                backup->client, strchr(backup->error, ' ') + 1);
        if (backup->encoder->is_framed || backup->sent_ms == 0)
            bzs_reply_error(&background->reply, "%s", backup->error);
        return;
    }
    server->backups.completed++;
    bzs_say(server->messages, BZS_NOTICE, "sent a backup (%s) of %llu bytes to the client at %s in %lld ms",
            format, (unsigned long long)backup->sent_bytes, backup->client,
            (long long)(bzs_clock_ms(CLOCK_MONOTONIC) - background->since_ms));
    if (backup->encoder->is_framed)
        bzs_reply_simple(&background->reply, "OK");
}

static void destroy_state(const struct bzs_backup_encoder *encoder, void *state) {
    if (encoder->destroy != NULL)
        encoder->destroy(state);
}

static void run(struct bzs_job *job) {
    struct bzs_background *background = BZS_LINK_OWNER(job, struct bzs_background, job);
    struct bzs_backup *backup = background->user;
    stream(backup);
    destroy_state(backup->encoder, backup->state);
    bzs_point_in_time_close(&backup->point);
    bzs_chunks_destroy(backup->chunks);
    report_memory(backup, 0);
    finish(backup);
    backup->server->backups.running--;
    free(backup);
    bzs_background_complete(background);
}

/** Returns the error reply if this client cannot have a backup, and otherwise NULL. */
static const char *refusal_of(const struct bzs_call *call, const struct bzs_backup_encoder *encoder) {
    enum {
        INCOMPATIBLE_MODES = BZS_MODE_SUBSCRIBED | BZS_MODE_MONITOR | BZS_MODE_REPLY_OFF | BZS_MODE_REPLY_SKIP
    };
    const struct bzs_session *session = call->session;
    if (encoder->add != NULL && !bzs_check_unknown_keys(session->user, call->command, call->argv, call->argc))
        return "NOPERM a backup holds all keys, so the user needs the permission to read them all (%R~*)";
    if (!bzs_call_may_suspend(call) || (session->modes & INCOMPATIBLE_MODES) != 0)
        return "ERR a backup needs a connection of its own";
    return NULL;
}

/** Submits the job. Returns false if there is no memory or no thread for it. */
static bool submit(struct bzs_call *call, const struct bzs_backup_encoder *encoder, void *state) {
    struct bzs_backup *backup = malloc(sizeof(*backup));
    struct bzs_chunks *chunks = bzs_chunks_create();
    struct bzs_background *background = backup != NULL && chunks != NULL ? bzs_background_create(call) : NULL;
    if (background != NULL) {
        *backup = (struct bzs_backup){.server = call->server,
                                      .background = background,
                                      .encoder = encoder,
                                      .state = state,
                                      .chunks = chunks};
        snprintf(backup->client, sizeof(backup->client), "%s", call->session->address);
        background->user = backup;
        background->job.run = run;
        if (bzs_session_submit_background(call, background, BZS_JOB_BACKUP))
            return true;
    }
    bzs_chunks_destroy(chunks);
    free(backup);
    return false;
}

void bzs_backup_start(struct bzs_call *call, const struct bzs_backup_encoder *encoder, void *state) {
    const char *refusal = refusal_of(call, encoder);
    if (refusal != NULL) {
        bzs_reply_error(call->reply, "%s", refusal);
        destroy_state(encoder, state);
        return;
    }
    if (call->server->backups.running++ >= BZS_JOB_BACKUPS_MAX) {
        bzs_reply_error(call->reply, "TRYAGAIN %d backups are running; wait until one of them has ended",
                        BZS_JOB_BACKUPS_MAX);
    } else if (!submit(call, encoder, state)) {
        bzs_reply_error(call->reply, "OOM there is no memory or no thread for a backup");
    } else {
        /*
         * The usual checks of a Raft role change are turned off for this command. The backup verifies by
         * itself that its view is committed, and a committed view stays valid when the member's role changes.
         */
        call->session->is_on_data = false;
        return;
    }
    call->server->backups.running--;
    destroy_state(encoder, state);
}
