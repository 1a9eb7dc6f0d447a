#include "backup/dump_stream.h"

#include <stdio.h>
#include <string.h>

#include "base/byte_order.h"
#include "server_reply.h"

bool bzx_dump_stream_request(struct bzx_dump_stream *stream, struct bzx_choice choice,
                             struct bzx_failure *failure) {
    char number[16];
    struct bzt_slice argv[5] = {{"DUMPALL", 7}};
    struct bzt_error error = {""};
    size_t argc = 1;
    if (choice.keyspace >= 0) {
        argv[argc++] = (struct bzt_slice){"DB", 2};
        argv[argc++] =
            (struct bzt_slice){number, (size_t)snprintf(number, sizeof number, "%d", choice.keyspace)};
    }
    if (choice.pattern != NULL) {
        argv[argc++] = (struct bzt_slice){"MATCH", 5};
        argv[argc++] = (struct bzt_slice){choice.pattern, strlen(choice.pattern)};
    }
    if (!bzt_client_append(stream->client, argc, argv))
        return bzx_fail_memory(failure);
    return bzt_client_flush(stream->client, &error) || bzx_server_fail(stream->client, &error, failure);
}

/** Makes the bytes of a reply the next input of the stream. The final OK marks the end of the input. */
static bool take_reply(struct bzx_dump_stream *stream, struct bzt_reply *reply, struct bzx_failure *failure) {
    const char *name = bzt_client_name(stream->client);
    bzt_reply_destroy(stream->reply);
    stream->reply = reply;
    if (reply->type == BZT_ERROR)
        return bzx_fail(failure, BZX_EXIT_FAILED, "%.200s: %s", name, reply->text);
    if (reply->type != BZT_BULK && reply->type != BZT_SIMPLE)
        return bzx_fail(failure, BZX_EXIT_FAILED, "%.200s: unexpected reply to DUMPALL", name);
    stream->in.is_whole = reply->type == BZT_SIMPLE;
    stream->in.window = (const uint8_t *)reply->text;
    stream->in.window_size = stream->in.is_whole ? 0 : reply->size;
    return true;
}

static bool needs_reply(const struct bzx_dump_stream *stream) {
    return stream->in.window_size == 0 && !stream->in.is_whole;
}

static bool refill(struct bzx_file_in *in, struct bzx_failure *failure) {
    struct bzx_dump_stream *stream = (struct bzx_dump_stream *)in;
    while (needs_reply(stream)) {
        struct bzt_reply *reply = bzx_server_read_any(stream->client, failure);
        if (reply == NULL || !take_reply(stream, reply, failure))
            return false;
    }
    return true;
}

bool bzx_dump_stream_poll(struct bzx_dump_stream *stream, bool *is_ready_out, struct bzx_failure *failure) {
    struct bzt_error error = {""};
    struct bzt_reply *reply = NULL;
    enum bzt_outcome outcome = BZT_GOT_REPLY;
    while (needs_reply(stream) &&
           (outcome = bzt_client_next(stream->client, 0, &reply, &error)) == BZT_GOT_REPLY)
        if (!take_reply(stream, reply, failure))
            return false;
    *is_ready_out = !needs_reply(stream);
    return outcome == BZT_GOT_REPLY || outcome == BZT_TIMED_OUT ||
           bzx_server_fail(stream->client, &error, failure);
}

static enum bzx_dump_answer answer_of(const struct bzt_reply *reply) {
    if (reply == NULL || reply->type != BZT_ERROR)
        return BZX_DUMP_FAILED;
    if (bzt_reply_is_error(reply, "NOPERM") || strstr(reply->text, "unknown command") != NULL)
        return BZX_DUMP_REFUSED;
    return bzt_reply_is_error(reply, "TRYAGAIN") || bzt_reply_is_error(reply, "LOADING") ||
                   bzt_reply_is_error(reply, "CLUSTERDOWN")
               ? BZX_DUMP_NOT_NOW
               : BZX_DUMP_FAILED;
}

enum bzx_dump_answer bzx_dump_stream_begin(struct bzx_dump_stream *stream, struct bzx_failure *failure) {
    uint8_t key_count[8];
    stream->in = (struct bzx_file_in){.name = bzt_client_name(stream->client), .fd = -1, .refill = refill};
    if (!refill(&stream->in, failure))
        return answer_of(stream->reply);
    if (stream->in.window_size < sizeof key_count + sizeof stream->slots) {
        (void)bzx_fail(failure, BZX_EXIT_FAILED, "%.200s: unexpected reply to DUMPALL", stream->in.name);
        return BZX_DUMP_FAILED;
    }
    (void)bzx_file_in_copy(&stream->in, key_count, sizeof key_count);
    (void)bzx_file_in_copy(&stream->in, stream->slots, sizeof stream->slots);
    stream->key_count = bzs_load_u64(key_count);
    return bzx_dump_reader_begin(&stream->reader, &stream->in, failure) ? BZX_DUMP_BEGUN : BZX_DUMP_FAILED;
}

void bzx_dump_stream_close(struct bzx_dump_stream *stream) {
    bzx_dump_reader_deinit(&stream->reader);
    bzt_reply_destroy(stream->reply);
    bzt_client_close(stream->client);
    *stream = (struct bzx_dump_stream){.client = NULL};
}
