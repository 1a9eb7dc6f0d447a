/**
 * @file
 * @brief Parses and formats the ids of stream entries, which are `ms-sequence` or only `ms`.
 *
 * A function that takes a call and returns false has written the error reply.
 */
#ifndef BLITZDB_SERVER_STREAM_ID_H
#define BLITZDB_SERVER_STREAM_ID_H

#include <blitzdb/stream.h>

#include "commands/data.h"

#define BZS_STREAM_ID_MAX ((blitzdb_stream_id){UINT64_MAX, UINT64_MAX})
#define BZS_BAD_STREAM_ID "ERR Invalid stream ID specified as stream command argument"

static inline bool bzs_stream_id_is_less(blitzdb_stream_id a, blitzdb_stream_id b) {
    return a.ms != b.ms ? a.ms < b.ms : a.sequence < b.sequence;
}

static inline bool bzs_stream_id_is_zero(blitzdb_stream_id id) {
    return id.ms == 0 && id.sequence == 0;
}

/** Advances to the next id. Returns false if there is none. */
static inline bool bzs_stream_id_advance(blitzdb_stream_id *id) {
    return ++id->sequence != 0 || ++id->ms != 0;
}

/** Reads one of the two numbers of an id. */
bool bzs_stream_id_parse_part(struct bzs_slice text, uint64_t *part_out);

/** Parses an id. `sequence` is the default for its second part. */
bool bzs_stream_id_parse(struct bzs_slice text, uint64_t sequence, blitzdb_stream_id *id_out);

bool bzs_arg_stream_id(struct bzs_call *call, size_t index, blitzdb_stream_id *id_out);

/**
 * Parses a bound of a range: an id, `-`, `+`, or `(id` for an exclusive bound. `is_last` is true for the
 * upper bound. The result is always an inclusive bound.
 */
bool bzs_arg_stream_bound(struct bzs_call *call, size_t index, bool is_last, blitzdb_stream_id *id_out);

/** Parses the lower bound in argument `first` and the upper bound in argument `last` into `span`. */
bool bzs_arg_stream_span(struct bzs_call *call, size_t first, size_t last, blitzdb_stream_span *span);

void bzs_reply_stream_id(struct bzs_reply *reply, blitzdb_stream_id id);

/** Up to this many ids of a command are kept on the stack. */
enum { BZS_STREAM_IDS_INLINE = 64 };

/** The ids parsed from several arguments, with room for a ::blitzdb_stream_result for each. */
struct bzs_stream_ids {
    blitzdb_stream_id *list;
    int32_t *results;
    size_t count;
    blitzdb_stream_id few[BZS_STREAM_IDS_INLINE];
    int32_t few_results[BZS_STREAM_IDS_INLINE];
};

/** Parses up to `count_max` arguments from `first` on, and stops at the first that is not an id. */
bool bzs_stream_ids_init(struct bzs_stream_ids *ids, struct bzs_call *call, size_t first, size_t count_max);
void bzs_stream_ids_deinit(struct bzs_stream_ids *ids);

#endif
