#include "follow/batch_writer.h"

#include <stdlib.h>

#include "base/decimal.h"
#include "base/keyed_hash.h"
#include "byte_buffer.h"
#include "bzt_interrupt.h"
#include "text_encoding.h"

enum {
    /* A batch locks the whole target while it runs, which takes about two milliseconds at this size. */
    BATCH_BYTES = 128 << 10,
    WINDOW = 16,
    RETRY_PAUSE_MS = 100,
    /* A leader that is silent for this long may have been cut off and replaced. */
    LEADER_TIMEOUT_MS = 10000,
    CALL_WORDS_MAX = 8,
};

struct batch {
    struct bzx_byte_buffer commands;
    uint64_t ticket;
};

/* The connection to one group, with a ring of the batches that await their replies and the open batch. */
struct send_queue {
    struct bzt_client *client; /* It is NULL between two connections. */
    struct batch batches[WINDOW + 1];
    size_t first, count;
    size_t sent_count; /* the batches that were sent on this connection */
    int64_t applied;   /* the sequence number of the last step that was acknowledged */
    unsigned keyspace; /* the keyspace at the end of the open batch */
    bool is_down;      /* An interruption has been reported, and no reply has arrived since. */
};

struct bzx_writer {
    struct bzx_deployment *deployment;
    struct bzx_tally *tally;
    struct progress_line *line;
    struct bzx_failure *failure;
    char id[BZS_DECIMAL_SIZE + 1];
    uint64_t tickets, connections;
    bool has_gap;
    unsigned group_count;
    struct send_queue queues[];
};

struct bzx_writer *bzx_writer_create(struct bzx_deployment *deployment, struct bzx_tally *tally,
                                     struct progress_line *line, struct bzx_failure *failure) {
    unsigned count = bzx_deployment_count(deployment);
    struct bzx_writer *writer = calloc(1, sizeof *writer + count * sizeof *writer->queues);
    if (writer == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    *writer = (struct bzx_writer){deployment, tally, line, failure, .group_count = count};
    struct bzs_hash_key random;
    bzs_hash_key_init(&random);
    (void)bzs_format_integer((int64_t)(bzs_hash(&random, "", 0) >> 2) + 1, writer->id);
    return writer;
}

void bzx_writer_destroy(struct bzx_writer *writer) {
    for (unsigned group = 0; writer != NULL && group < writer->group_count; group++) {
        bzt_client_close(writer->queues[group].client);
        for (size_t i = 0; i <= WINDOW; i++)
            bzx_byte_buffer_deinit(&writer->queues[group].batches[i].commands);
    }
    free(writer);
}

bool bzx_writer_has_gap(const struct bzx_writer *writer) {
    return writer->has_gap;
}

uint64_t bzx_writer_connections(const struct bzx_writer *writer) {
    return writer->connections;
}

/* ---- Connections ---- */

static void disconnect(struct send_queue *queue) {
    bzt_client_close(queue->client);
    queue->client = NULL;
    queue->sent_count = 0;
}

/* Closes the connection, and pauses before the next attempt. Returns false if the run has to end. */
static bool back_off(struct bzx_writer *writer, struct send_queue *queue, const char *reason) {
    disconnect(queue);
    if (!queue->is_down) {
        progress_line_clear(writer->line);
        (void)fprintf(stderr, "target: %s; reconnecting\n", reason);
    }
    queue->is_down = true;
    return !bzt_interrupt_wait(RETRY_PAUSE_MS) || bzx_fail_stopped(writer->failure);
}

static bool ensure_connection(struct bzx_writer *writer, struct send_queue *queue) {
    while (queue->client == NULL) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        queue->client =
            bzx_deployment_connect(writer->deployment, (unsigned)(queue - writer->queues), &failure);
        if (queue->client == NULL && !back_off(writer, queue, failure.text))
            return false;
        if (queue->client != NULL && bzx_deployment_is_replicated(writer->deployment))
            bzt_client_set_timeout(queue->client, LEADER_TIMEOUT_MS);
        writer->connections += queue->client != NULL;
    }
    return true;
}

/* Returns `reply`, unless the command has to be sent again. Then it returns NULL and `error` has the
 * reason. */
static struct bzt_reply *accept_reply(struct bzx_writer *writer, struct send_queue *queue,
                                      struct bzt_reply *reply, struct bzt_error *error) {
    if (reply != NULL && bzx_deployment_should_retry(reply)) {
        (void)bzt_error_set(error, "%s replied %.200s", bzt_client_name(queue->client), reply->text);
        bzt_reply_destroy(reply);
        return NULL;
    }
    if (reply != NULL && queue->is_down) {
        progress_line_clear(writer->line);
        (void)fprintf(stderr, "target: continuing with %s\n", bzt_client_name(queue->client));
        queue->is_down = false;
    }
    return reply;
}

/* Checks and destroys the reply to a step of IMPORT. */
static bool check_step(struct bzx_writer *writer, const struct send_queue *queue, struct bzt_reply *reply) {
    bool is_applied = reply->type == BZT_INTEGER;
    if (is_applied)
        writer->tally->clamped += (uint64_t)reply->integer;
    else if (bzt_reply_is_error(reply, "IMPORTGAP"))
        writer->has_gap = true;
    else
        (void)bzx_fail(writer->failure, BZX_EXIT_FAILED, "%.200s: %.500s%s", bzt_client_name(queue->client),
                       reply->type == BZT_ERROR ? reply->text : "unexpected reply to IMPORT",
                       reply->type == BZT_ERROR && strstr(reply->text, "DB index is out of range") != NULL
                           ? "; give the target as many `databases` as the source has"
                           : "");
    bzt_reply_destroy(reply);
    return is_applied;
}

/* ---- Batches ---- */

static struct batch *batch_at(struct send_queue *queue, size_t index) {
    return &queue->batches[(queue->first + index) % (WINDOW + 1)];
}

/* Queues the batches that have not been sent on the current connection. */
static bool append_batches(struct bzx_writer *writer, struct send_queue *queue) {
    for (; queue->sent_count < queue->count; queue->sent_count++) {
        char sequence[BZS_DECIMAL_SIZE];
        const struct bzx_byte_buffer *commands = &batch_at(queue, queue->sent_count)->commands;
        const struct bzt_slice words[] = {
            {"IMPORT", 6},
            {"APPLY", 5},
            {writer->id, strlen(writer->id)},
            {sequence, bzs_format_integer(queue->applied + 1 + (int64_t)queue->sent_count, sequence)},
            {commands->data, commands->size}};
        if (!bzt_client_append(queue->client, 5, words))
            return bzx_fail_memory(writer->failure);
    }
    return true;
}

/* Sends the batches and reads the replies that have arrived. It waits until at most `left` batches are
 * outstanding. */
static bool exchange(struct bzx_writer *writer, struct send_queue *queue, size_t left) {
    while (queue->count > 0) {
        struct bzt_error error = {""};
        struct bzt_reply *reply = NULL;
        if (!ensure_connection(writer, queue) || !append_batches(writer, queue))
            return false;
        if (queue->count > left)
            reply = bzt_client_read(queue->client, &error);
        else if (bzt_client_next(queue->client, 0, &reply, &error) == BZT_TIMED_OUT)
            return true;
        reply = accept_reply(writer, queue, reply, &error);
        if (reply == NULL ? !back_off(writer, queue, error.text) : !check_step(writer, queue, reply))
            return false;
        if (reply == NULL)
            continue;
        bzx_byte_buffer_clear(&batch_at(queue, 0)->commands, 4 * BATCH_BYTES);
        queue->first = (queue->first + 1) % (WINDOW + 1);
        queue->count--;
        queue->sent_count--;
        queue->applied++;
    }
    return true;
}

static bool send_open_batch(struct bzx_writer *writer, struct send_queue *queue) {
    struct batch *open = batch_at(queue, queue->count);
    if (open->commands.size > 0) {
        open->ticket = ++writer->tickets;
        queue->count++;
    }
    return exchange(writer, queue, WINDOW - 1);
}

/* Returns the open batch, in which the keyspace is selected, or NULL if memory ran out. */
static struct bzx_byte_buffer *open_batch(struct send_queue *queue, unsigned keyspace) {
    struct bzx_byte_buffer *commands = &batch_at(queue, queue->count)->commands;
    if (commands->size > 0 && queue->keyspace == keyspace)
        return commands;
    char number[BZS_DECIMAL_SIZE];
    const struct bzs_slice select[] = {{"SELECT", 6}, {number, bzs_format_integer(keyspace, number)}};
    queue->keyspace = keyspace;
    return bzx_command_encode(commands, select, 2) ? commands : NULL;
}

bool bzx_writer_add(struct bzx_writer *writer, struct bzx_destination to, const struct bzs_slice words[],
                    size_t count) {
    struct send_queue *queue = &writer->queues[to.group];
    struct bzx_byte_buffer *commands = open_batch(queue, to.keyspace);
    if (commands == NULL || !bzx_command_encode(commands, words, count))
        return bzx_fail_memory(writer->failure);
    return commands->size < BATCH_BYTES || send_open_batch(writer, queue);
}

bool bzx_writer_add_raw(struct bzx_writer *writer, struct bzx_destination to, struct bzs_slice command) {
    struct send_queue *queue = &writer->queues[to.group];
    struct bzx_byte_buffer *commands = open_batch(queue, to.keyspace);
    if (commands == NULL || !bzx_byte_buffer_append(commands, command.data, command.size))
        return bzx_fail_memory(writer->failure);
    return commands->size < BATCH_BYTES || send_open_batch(writer, queue);
}

bool bzx_writer_send(struct bzx_writer *writer, uint64_t *ticket_out) {
    for (unsigned group = 0; group < writer->group_count; group++)
        if (!send_open_batch(writer, &writer->queues[group]))
            return false;
    *ticket_out = writer->tickets;
    return true;
}

bool bzx_writer_has_applied(const struct bzx_writer *writer, uint64_t ticket) {
    for (const struct send_queue *queue = writer->queues; queue < writer->queues + writer->group_count;
         queue++)
        if (queue->count > 0 && queue->batches[queue->first].ticket <= ticket)
            return false;
    return true;
}

bool bzx_writer_drain(struct bzx_writer *writer) {
    uint64_t ticket = 0;
    bool is_done = bzx_writer_send(writer, &ticket);
    for (unsigned group = 0; is_done && group < writer->group_count; group++)
        is_done = exchange(writer, &writer->queues[group], 0);
    return is_done;
}

/* ---- Single commands ---- */

/* Returns the reply of SELECT if it is an error, and otherwise the reply of the command after it. */
static struct bzt_reply *read_after_select(struct bzt_client *client, struct bzt_error *error) {
    struct bzt_reply *selected = bzt_client_read(client, error);
    struct bzt_reply *reply = selected != NULL ? bzt_client_read(client, error) : NULL;
    bool is_refused = reply != NULL && selected->type == BZT_ERROR;
    bzt_reply_destroy(is_refused ? reply : selected);
    return is_refused ? selected : reply;
}

struct bzt_reply *bzx_writer_call(struct bzx_writer *writer, struct bzx_destination to,
                                  const struct bzs_slice words[], size_t count) {
    struct send_queue *queue = &writer->queues[to.group];
    struct bzt_slice argv[CALL_WORDS_MAX] = {{NULL, 0}};
    char keyspace[BZS_DECIMAL_SIZE + 1] = "";
    (void)bzs_format_integer(to.keyspace, keyspace);
    count = count < CALL_WORDS_MAX ? count : CALL_WORDS_MAX;
    for (size_t i = 0; i < count; i++)
        argv[i] = (struct bzt_slice){words[i].data, words[i].size};
    if (!send_open_batch(writer, queue) || !exchange(writer, queue, 0))
        return NULL;
    while (ensure_connection(writer, queue)) {
        struct bzt_error error = {""};
        if (!bzt_client_append_words(queue->client, "SELECT", keyspace, NULL) ||
            !bzt_client_append(queue->client, count, argv)) {
            (void)bzx_fail_memory(writer->failure);
            break;
        }
        struct bzt_reply *reply =
            accept_reply(writer, queue, read_after_select(queue->client, &error), &error);
        if (reply != NULL || !back_off(writer, queue, error.text))
            return reply;
    }
    return NULL;
}

struct bzt_reply *bzx_writer_call_write(struct bzx_writer *writer, struct bzx_destination to,
                                        const struct bzs_slice words[], size_t count) {
    for (;;) {
        struct bzt_reply *reply = bzx_writer_call(writer, to, words, count);
        const uint64_t connections = writer->connections;
        const bool is_numbered =
            reply != NULL && bzx_writer_add_raw(writer, to, bzs_slice_of("")) && bzx_writer_drain(writer);
        if (is_numbered && connections == writer->connections)
            return reply;
        bzt_reply_destroy(reply);
        if (!is_numbered)
            return NULL;
    }
}

/* Sends IMPORT BEGIN or IMPORT END, with the sequence number after the last batch. */
static bool call_step(struct bzx_writer *writer, unsigned group, const char *name) {
    struct send_queue *queue = &writer->queues[group];
    char sequence[BZS_DECIMAL_SIZE];
    const struct bzs_slice words[] = {{"IMPORT", 6},
                                      bzs_slice_of(name),
                                      bzs_slice_of(writer->id),
                                      {sequence, bzs_format_integer(queue->applied + 1, sequence)}};
    struct bzt_reply *reply = bzx_writer_call(writer, (struct bzx_destination){group, 0}, words, 4);
    return reply != NULL && check_step(writer, queue, reply);
}

bool bzx_writer_begin(struct bzx_writer *writer) {
    writer->has_gap = false;
    for (unsigned group = 0; group < writer->group_count; group++) {
        struct send_queue *queue = &writer->queues[group];
        disconnect(queue);
        /* The numbers of the discarded steps are not used again, because those steps may still arrive. */
        queue->applied += (int64_t)queue->count + 1;
        queue->count = 0;
        for (size_t i = 0; i <= WINDOW; i++)
            queue->batches[i].commands.size = 0;
        if (!call_step(writer, group, "BEGIN"))
            return false;
        queue->applied++;
    }
    return true;
}

/* Waits until a single server has synced its WAL. A Raft group has done so before it replies. */
static bool sync_server(struct bzx_writer *writer) {
    const struct bzs_slice words[] = {{"WAITAOF", 7}, {"1", 1}, {"0", 1}, {"0", 1}};
    struct bzt_reply *reply = bzx_writer_call(writer, (struct bzx_destination){0, 0}, words, 4);
    bool is_synced = reply != NULL && reply->type != BZT_ERROR;
    bool has_no_log = reply != NULL && !is_synced && strstr(reply->text, "appendonly is disabled") != NULL;
    if (has_no_log && !writer->line->is_quiet)
        (void)fprintf(stderr,
                      "notice: the target has no WAL, so the data is durable only after a snapshot\n");
    if (reply != NULL && !is_synced && !has_no_log)
        (void)bzx_fail(writer->failure, BZX_EXIT_FAILED, "the target cannot sync its WAL: %.500s",
                       reply->text);
    bzt_reply_destroy(reply);
    return is_synced || has_no_log;
}

bool bzx_writer_end(struct bzx_writer *writer) {
    if (!bzx_writer_drain(writer))
        return false;
    progress_line_clear(writer->line);
    for (unsigned group = 0; group < writer->group_count; group++)
        if (!call_step(writer, group, "END"))
            return false;
    /* A server that was restarted before the sync may have lost batches. Repeating END detects that. */
    for (uint64_t connections = writer->connections; !bzx_deployment_is_replicated(writer->deployment);
         connections = writer->connections) {
        if (!sync_server(writer))
            return false;
        if (connections == writer->connections)
            break;
        if (!call_step(writer, 0, "END"))
            return false;
    }
    return true;
}
