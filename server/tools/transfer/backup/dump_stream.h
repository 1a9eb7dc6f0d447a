/**
 * @file
 * @brief Receives the reply to DUMPALL: the dump of one server or one Raft group, as of one point in time.
 */
#ifndef BLITZDB_TRANSFER_DUMP_STREAM_H
#define BLITZDB_TRANSFER_DUMP_STREAM_H

#include <blitzdb/keyspace.h>

#include "bzt_client.h"
#include "dump_reader.h"

/** One stream. It must not be moved. The caller sets `client` in a zeroed stream, and the stream owns it. */
struct bzx_dump_stream {
    struct bzx_file_in in;
    struct bzx_dump_reader reader; /**< Returns the entries, beginning with the libraries. */
    struct bzt_client *client;
    struct bzt_reply *reply; /**< The last reply. The window of `in` points into it. */
    uint64_t key_count;      /**< An upper bound on the number of keys. */
    uint8_t slots[BLITZDB_SLOTS / 8];
};

/** The result of the request for a dump. */
enum bzx_dump_answer {
    BZX_DUMP_BEGUN,
    BZX_DUMP_REFUSED, /**< The command is unknown or not permitted. The client is still usable. */
    BZX_DUMP_NOT_NOW, /**< The member cannot serve a backup at present, but another one may. */
    BZX_DUMP_FAILED,
};

/** Sends the request. */
bool bzx_dump_stream_request(struct bzx_dump_stream *stream, struct bzx_choice choice,
                             struct bzx_failure *failure);

/** Reads up to the first entry. The failure is filled unless the result is ::BZX_DUMP_BEGUN. */
enum bzx_dump_answer bzx_dump_stream_begin(struct bzx_dump_stream *stream, struct bzx_failure *failure);

/** Receives what has arrived, without waiting. `*is_ready_out` is true if the reader has more to read. */
bool bzx_dump_stream_poll(struct bzx_dump_stream *stream, bool *is_ready_out, struct bzx_failure *failure);

static inline bool bzx_dump_stream_owns(const struct bzx_dump_stream *stream, unsigned slot) {
    return (stream->slots[slot / 8] >> slot % 8 & 1) != 0;
}

/** Closes the connection, which ends the backup on the server. The stream is zeroed afterwards. */
void bzx_dump_stream_close(struct bzx_dump_stream *stream);

#endif
