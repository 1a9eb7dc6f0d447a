/* Any bytes are read as a master's answer to PSYNC, or are refused. The result does not depend on how they
 * are cut into pieces, the parser holds back only a bounded number, and offsets count exactly the commands'
 * bytes.
 */
#include <blitzdb/rdb.h>
#include <stdlib.h>

#include "next_piece.h"
#include "replica/command_stream.h"
#include "replica/psync_parser.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

struct run {
    struct bzx_psync_parser parser;
    struct bzx_command_stream commands;
    uint64_t digest;
};

static bool take_commands(struct run *run, struct bzs_slice bytes) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_link_command command;
    enum bzx_link_event event;
    uint64_t offset = run->commands.offset;
    require(bzx_byte_buffer_append(&run->commands.bytes, bytes.data, bytes.size));
    while ((event = bzx_command_stream_next(&run->commands, &command, &failure)) == BZX_LINK_COMMAND) {
        offset += command.raw.size;
        require(command.argc > 0 && command.end_offset == offset);
        for (size_t i = 0; i < command.argc; i++) {
            struct bzs_slice word = command.argv[i];
            require(word.data > command.raw.data &&
                    word.data + word.size < command.raw.data + command.raw.size);
            run->digest = blitzdb_rdb_crc(run->digest + command.keyspace + offset, word.data, word.size);
        }
    }
    require(failure.exit == (event == BZX_LINK_FAILED ? BZX_EXIT_DAMAGED : BZX_EXIT_OK));
    return event == BZX_LINK_IDLE;
}

/** Returns false if the connection would end. */
static bool take_parts(struct run *run, struct bzs_slice *input) {
    struct bzs_slice bytes;
    for (enum bzx_psync_part part;
         (part = bzx_psync_parser_next(&run->parser, input, &bytes)) != BZX_PSYNC_MORE;) {
        if (part == BZX_PSYNC_MALFORMED || (part == BZX_PSYNC_STREAM && !take_commands(run, bytes)))
            return false;
        if (part == BZX_PSYNC_STREAM)
            continue;
        require(part != BZX_PSYNC_FULL || bytes.size == BZX_PSYNC_ID_LENGTH);
        require(part != BZX_PSYNC_CONTINUE || bytes.size == BZX_PSYNC_ID_LENGTH || bytes.size == 0);
        run->digest =
            blitzdb_rdb_crc(run->digest + (part != BZX_PSYNC_RDB ? part : 0U), bytes.data, bytes.size);
        if (part == BZX_PSYNC_ERROR)
            return false;
    }
    require(input->size <= BZX_PSYNC_LINE_MAX);
    return true;
}

static uint64_t read_all(const uint8_t *data, size_t size, uint32_t cuts) {
    struct run run = {0};
    struct bzs_slice input = {(const char *)data, 0};
    for (size_t left = size; left > 0;) {
        size_t piece = next_piece(&cuts, left);
        input.size += piece;
        left -= piece;
        if (!take_parts(&run, &input))
            break;
    }
    bzx_command_stream_deinit(&run.commands);
    return run.digest;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    require(read_all(data, size, 0) == read_all(data, size, (uint32_t)blitzdb_rdb_crc(0, data, size) | 1));
    return 0;
}
