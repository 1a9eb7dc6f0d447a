#include "replica/command_stream.h"

#include <inttypes.h>

enum { KEPT_BYTES_MAX = 4 << 20 };

static enum bzx_link_event fail_malformed(const struct bzx_command_stream *stream,
                                          struct bzx_failure *failure) {
    (void)bzx_fail(failure, BZX_EXIT_DAMAGED,
                   "the replication stream has a malformed command at offset %" PRIu64, stream->offset);
    return BZX_LINK_FAILED;
}

/* Moves the incomplete command to the front of the buffer. */
static enum bzx_link_event ask_for_more(struct bzx_command_stream *stream) {
    struct bzx_byte_buffer *bytes = &stream->bytes;
    if (stream->parsed == bytes->size) {
        bzx_byte_buffer_clear(bytes, KEPT_BYTES_MAX);
    } else if (stream->parsed > 0) {
        bytes->size -= stream->parsed;
        memmove(bytes->data, bytes->data + stream->parsed, bytes->size);
    }
    stream->parsed = 0;
    return BZX_LINK_IDLE;
}

static bool select_keyspace(struct bzx_command_stream *stream) {
    int64_t number = 0;
    if (stream->resp.argc != 2 || !bzs_parse_integer(stream->resp.argv[1], &number) || number < 0 ||
        number > INT32_MAX)
        return false;
    stream->keyspace = (unsigned)number;
    return true;
}

enum bzx_link_event bzx_command_stream_next(struct bzx_command_stream *stream,
                                            struct bzx_link_command *command_out,
                                            struct bzx_failure *failure) {
    static const struct bzs_resp_limits limits = {.bulk_size_max = SIZE_MAX / 4, .authenticated = true};
    if (stream->parsed == stream->bytes.size)
        return ask_for_more(stream);
    char *data = (char *)stream->bytes.data + stream->parsed;
    size_t size = 0;
    if (data[0] != '*')
        return fail_malformed(stream, failure);
    enum bzs_resp_result result =
        bzs_resp_next(&stream->resp, data, stream->bytes.size - stream->parsed, &limits, &size);
    if (result == BZS_RESP_MORE)
        return ask_for_more(stream);
    if (result == BZS_RESP_NO_MEMORY) {
        (void)bzx_fail_memory(failure);
        return BZX_LINK_FAILED;
    }
    if (result != BZS_RESP_COMMAND || stream->resp.argc == 0)
        return fail_malformed(stream, failure);
    struct bzs_slice name = stream->resp.argv[0];
    bool is_select = bzs_slice_is(name, "select");
    if (is_select && !select_keyspace(stream))
        return fail_malformed(stream, failure);
    stream->parsed += size;
    stream->offset += size;
    *command_out = (struct bzx_link_command){.raw = {data, size},
                                             .argv = stream->resp.argv,
                                             .argc = stream->resp.argc,
                                             .end_offset = stream->offset,
                                             .keyspace = stream->keyspace,
                                             .is_control = is_select || bzs_slice_is(name, "ping") ||
                                                           bzs_slice_is(name, "replconf")};
    return BZX_LINK_COMMAND;
}

void bzx_command_stream_deinit(struct bzx_command_stream *stream) {
    bzx_byte_buffer_deinit(&stream->bytes);
    bzs_resp_deinit(&stream->resp);
    *stream = (struct bzx_command_stream){0};
}
