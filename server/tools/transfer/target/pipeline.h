/**
 * @file
 * @brief The connection of a server sink, with the commands that await their replies.
 *
 * It counts each entry in the tally when its reply arrives, and knows how many puts are complete. A *put* is
 * one call that gives the sink an entry, and may need several commands. The functions return false or NULL
 * after they have filled in `failure`.
 */
#ifndef BLITZDB_TRANSFER_PIPELINE_H
#define BLITZDB_TRANSFER_PIPELINE_H

#include "bzt_client.h"
#include "entry_source.h"

enum {
    BZX_WINDOW = 4096,           /**< the maximum number of commands in flight */
    BZX_BATCH_KEYS = 256,        /**< the maximum number of keys in one MSET */
    BZX_BATCH_BYTES = 32 << 10,  /**< the maximum size of the keys and values of one MSET */
    BZX_BATCHED_SIZE_MAX = 1024, /**< the largest key and value that joins an MSET */
};

/** A command that awaits its reply. */
struct bzx_pending_command {
    const char *command;
    size_t entries; /**< the keys whose values the command sets */
    /** the value of the pipeline's `done` after the reply, or 0 if the command completes no put */
    uint64_t done;
    bool expires;
    size_t bytes;
};

/** Small strings without an expiry that wait to be sent as one MSET. */
struct bzx_batch {
    enum { BZX_BATCH_UNTRIED, BZX_BATCH_ALLOWED, BZX_BATCH_REFUSED } permission;
    size_t keys, size;
    struct bzt_slice words[1 + 2 * BZX_BATCH_KEYS];
    char bytes[BZX_BATCH_BYTES];
};

/**
 * The state of one connection. The caller sets the first four fields, zeroes the others, and counts its puts
 * in `puts`.
 */
struct bzx_pipeline {
    struct bzt_client *client;
    struct bzx_tally *tally;
    struct bzx_failure *failure;
    const struct bzx_entry *entry; /**< the entry that all awaited replies belong to, or NULL */
    bool is_broken;                /**< nothing can be sent any more */
    bool may_retry; /**< the failure came from the connection, a change of leader or a slot migration */
    bool has_refused_expiry; /**< the server refused the expiry in a command that sets only part of a key */
    uint64_t puts, done;     /**< the puts that have begun, and how many of them are known to be complete */
    struct bzx_pending_command pending[BZX_WINDOW]; /**< a ring */
    size_t first, count, pending_bytes;
    struct bzx_batch batch;
};

/** Sends a command without waiting, unless the pipeline is full. The batch must be empty. */
bool bzx_pipeline_send(struct bzx_pipeline *pipeline, struct bzx_pending_command pending,
                       const struct bzs_slice words[], size_t count);

/** Reads replies until at most `left` are outstanding. */
bool bzx_pipeline_await(struct bzx_pipeline *pipeline, size_t left);

/**
 * Appends a command whose reply the caller reads with bzx_pipeline_read(). All other replies must be awaited
 * before that read. If the command writes, await them before this call, so that it does not follow a failure.
 */
bool bzx_pipeline_append(struct bzx_pipeline *pipeline, const struct bzs_slice words[], size_t count);

/** Reads the next reply. An error reply is a failure if the command may succeed on a new connection. */
struct bzt_reply *bzx_pipeline_read(struct bzx_pipeline *pipeline, const char *command);

/** Adds the string of the latest put to the batch, and sends the batch if it is full. */
bool bzx_pipeline_join_batch(struct bzx_pipeline *pipeline, const struct bzx_entry *entry);

/** Sends the strings of the batch, whose reply completes the first `done` puts. */
bool bzx_pipeline_send_batch(struct bzx_pipeline *pipeline, uint64_t done);

/**
 * Notes that the latest put is complete once all commands so far have their replies. The put itself may have
 * sent no command.
 */
void bzx_pipeline_end_put(struct bzx_pipeline *pipeline);

/**
 * Reports an expiry that the server refused, and names the key unless `entry` is NULL. Servers differ in the
 * latest expiry that they accept.
 */
void bzx_pipeline_count_refused_expiry(struct bzx_pipeline *pipeline, const struct bzx_entry *entry);

#endif
