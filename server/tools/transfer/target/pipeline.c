#include "target/pipeline.h"

#include <stdlib.h>
#include <string.h>

#include "entry_commands.h"
#include "server_reply.h"
#include "target/deployment.h"

enum {
    WINDOW_BYTES = 4 << 20, /* the maximum size of the keys and values in flight */
    SEND_BYTES = 64 << 10,  /* this much is sent at once, so that the server works while more is prepared */
};

static bool says(const struct bzt_reply *reply, const char *words) {
    return reply->type == BZT_ERROR && strstr(reply->text, words) != NULL;
}

void bzx_pipeline_count_refused_expiry(struct bzx_pipeline *pipeline, const struct bzx_entry *entry) {
    static const char reason[] = "expiry that the server refuses";
    if (entry != NULL)
        bzx_tally_skip_key(pipeline->tally, reason, entry);
    else
        bzx_tally_skip(pipeline->tally, reason, 1);
}

/* Counts the outcome of a reply. Returns false for an error that ends the transfer. */
static bool count_reply(struct bzx_pipeline *pipeline, struct bzx_pending_command pending,
                        const struct bzt_reply *reply) {
    struct bzx_tally *tally = pipeline->tally;
    bool is_expiry_refused = says(reply, "invalid expire");
    if (pending.entries == 0) {
        pipeline->has_refused_expiry |= is_expiry_refused;
        return is_expiry_refused || reply->type != BZT_ERROR;
    }
    if (is_expiry_refused) {
        bzx_pipeline_count_refused_expiry(pipeline, pipeline->entry);
    } else if (says(reply, "no such key")) { /* The temporary key expired before its rename. */
        tally->expired++;
    } else if (reply->type == BZT_NULL || says(reply, "BUSYKEY") ||
               (reply->type == BZT_INTEGER && reply->integer == 0)) {
        tally->existing++;
    } else if (reply->type != BZT_ERROR) {
        bzx_tally_count(tally, pending.bytes, pending.expires);
        tally->entries += pending.entries - 1;
    } else {
        return false;
    }
    return true;
}

static bool fail_reply(struct bzx_pipeline *pipeline, const char *command, const struct bzt_reply *reply) {
    const char *advice = "";
    if (bzt_reply_is_error(reply, "OOM"))
        advice = " (raise the target's maxmemory)";
    else if (strcmp(command, "SELECT") == 0 && bzt_reply_is_error(reply, "ERR"))
        advice =
            "; the target lacks a database of the source, so raise its `databases` or choose one with -n";
    pipeline->is_broken = true;
    return bzx_fail(pipeline->failure, BZX_EXIT_FAILED, "%.200s: %s: %.300s%s",
                    bzt_client_name(pipeline->client), command, reply->text, advice);
}

/*
 * Reads the replies that follow a refusal. A command that was still on its way could otherwise overwrite what
 * a new connection has written.
 */
static void drain(struct bzx_pipeline *pipeline) {
    for (size_t i = 1; i < pipeline->count; i++) {
        struct bzt_reply *reply = bzt_client_read(pipeline->client, NULL);
        if (reply == NULL)
            return;
        bzt_reply_destroy(reply);
    }
}

struct bzt_reply *bzx_pipeline_read(struct bzx_pipeline *pipeline, const char *command) {
    struct bzt_reply *reply = bzx_server_read_any(pipeline->client, pipeline->failure);
    if (reply != NULL && !bzx_deployment_should_retry(reply))
        return reply;
    if (reply != NULL) {
        (void)fail_reply(pipeline, command, reply);
        drain(pipeline);
    }
    bzt_reply_destroy(reply);
    pipeline->is_broken = pipeline->may_retry = true;
    return NULL;
}

static bool read_one(struct bzx_pipeline *pipeline) {
    struct bzx_pending_command pending = pipeline->pending[pipeline->first];
    struct bzt_reply *reply = bzx_pipeline_read(pipeline, pending.command);
    bool is_good = reply != NULL &&
                   (count_reply(pipeline, pending, reply) || fail_reply(pipeline, pending.command, reply));
    bzt_reply_destroy(reply);
    if (is_good && pending.done > 0)
        pipeline->done = pending.done;
    pipeline->pending_bytes -= pending.bytes;
    pipeline->first = (pipeline->first + 1) % BZX_WINDOW;
    pipeline->count--;
    return is_good;
}

bool bzx_pipeline_await(struct bzx_pipeline *pipeline, size_t left) {
    while (pipeline->count > left && !pipeline->is_broken)
        (void)read_one(pipeline);
    return !pipeline->is_broken;
}

bool bzx_pipeline_append(struct bzx_pipeline *pipeline, const struct bzs_slice words[], size_t count) {
    struct bzt_slice few[BZX_COMMAND_WORDS_MAX];
    few[0] = (struct bzt_slice){0}; /* gcc cannot tell that `count` is at least 1, and would warn. */
    struct bzt_slice *argv = count <= BZX_COMMAND_WORDS_MAX ? few : calloc(count, sizeof *argv);
    for (size_t i = 0; argv != NULL && i < count; i++)
        argv[i] = (struct bzt_slice){words[i].data, words[i].size};
    bool is_appended = argv != NULL && bzt_client_append(pipeline->client, count, argv);
    if (argv != few)
        free(argv);
    return is_appended || bzx_fail_memory(pipeline->failure);
}

/*
 * Notes that the command that was appended last awaits its reply, then sends if enough is buffered, and reads
 * replies if the window is full.
 */
static bool owe(struct bzx_pipeline *pipeline, struct bzx_pending_command pending) {
    struct bzt_error error;
    pipeline->pending[(pipeline->first + pipeline->count++) % BZX_WINDOW] = pending;
    pipeline->pending_bytes += pending.bytes;
    if (bzt_client_unsent(pipeline->client) >= SEND_BYTES && !bzt_client_flush(pipeline->client, &error)) {
        pipeline->is_broken = pipeline->may_retry = true;
        return bzx_server_fail(pipeline->client, &error, pipeline->failure);
    }
    bool is_full = pipeline->count == BZX_WINDOW || pipeline->pending_bytes >= WINDOW_BYTES;
    return !is_full || bzx_pipeline_await(pipeline, pipeline->count / 2);
}

static bool send_singly(struct bzx_pipeline *pipeline, size_t keys, uint64_t done) {
    for (size_t i = 0; i < keys; i++) {
        const struct bzt_slice *pair = &pipeline->batch.words[1 + 2 * i];
        const struct bzx_pending_command pending = {.command = "SET",
                                                    .entries = 1,
                                                    .done = i + 1 == keys ? done : 0,
                                                    .bytes = pair[0].size + pair[1].size};
        if (!bzt_client_append(pipeline->client, 3, (struct bzt_slice[]){{"SET", 3}, pair[0], pair[1]}))
            return bzx_fail_memory(pipeline->failure);
        if (!owe(pipeline, pending))
            return false;
    }
    return true;
}

/* Waits for the reply to the first MSET, because a user who may run SET may still be denied MSET. */
static bool try_first_batch(struct bzx_pipeline *pipeline, struct bzx_pending_command pending) {
    struct bzt_reply *reply = bzx_pipeline_read(pipeline, pending.command);
    if (reply == NULL)
        return false;
    bool is_allowed = count_reply(pipeline, pending, reply);
    bzt_reply_destroy(reply);
    pipeline->batch.permission = is_allowed ? BZX_BATCH_ALLOWED : BZX_BATCH_REFUSED;
    if (is_allowed)
        pipeline->done = pending.done;
    return is_allowed || send_singly(pipeline, pending.entries, pending.done);
}

bool bzx_pipeline_send_batch(struct bzx_pipeline *pipeline, uint64_t done) {
    struct bzx_batch *batch = &pipeline->batch;
    const struct bzx_pending_command pending = {
        .command = "MSET", .entries = batch->keys, .done = done, .bytes = batch->size};
    bool is_first = batch->permission == BZX_BATCH_UNTRIED;
    batch->keys = batch->size = 0;
    if (pending.entries < 2)
        return send_singly(pipeline, pending.entries, done);
    if (is_first && !bzx_pipeline_await(pipeline, 0))
        return false;
    if (!bzt_client_append(pipeline->client, 1 + 2 * pending.entries, batch->words))
        return bzx_fail_memory(pipeline->failure);
    return is_first ? try_first_batch(pipeline, pending) : owe(pipeline, pending);
}

static struct bzt_slice keep_in_batch(struct bzx_batch *batch, const void *data, size_t size) {
    char *copy = batch->bytes + batch->size;
    if (size > 0)
        memcpy(copy, data, size);
    batch->size += size;
    return (struct bzt_slice){copy, size};
}

bool bzx_pipeline_join_batch(struct bzx_pipeline *pipeline, const struct bzx_entry *entry) {
    struct bzx_batch *batch = &pipeline->batch;
    struct bzt_slice *pair = &batch->words[1 + 2 * batch->keys++];
    batch->words[0] = (struct bzt_slice){"MSET", 4};
    pair[0] = keep_in_batch(batch, entry->key, entry->key_size);
    pair[1] = keep_in_batch(batch, entry->value, entry->value_size);
    bool has_room = batch->keys < BZX_BATCH_KEYS && batch->size + BZX_BATCHED_SIZE_MAX <= BZX_BATCH_BYTES;
    return has_room || bzx_pipeline_send_batch(pipeline, pipeline->puts);
}

bool bzx_pipeline_send(struct bzx_pipeline *pipeline, struct bzx_pending_command pending,
                       const struct bzs_slice words[], size_t count) {
    pending.command = words[0].data;
    return bzx_pipeline_append(pipeline, words, count) && owe(pipeline, pending);
}

void bzx_pipeline_end_put(struct bzx_pipeline *pipeline) {
    if (pipeline->count == 0)
        pipeline->done = pipeline->puts;
    else
        pipeline->pending[(pipeline->first + pipeline->count - 1) % BZX_WINDOW].done = pipeline->puts;
}
