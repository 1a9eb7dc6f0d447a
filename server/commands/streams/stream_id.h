/**
 * @file
 * @brief Ids of stream entries as text: `ms-sequence`, or `ms` alone.
 *
 * Functions on a call that answer false have written the error reply.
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

/** Goes to the next id; false if there is none. */
static inline bool bzs_stream_id_advance(blitzdb_stream_id *id) {
    return ++id->sequence != 0 || ++id->ms != 0;
}

/** Reads one of the two numbers of an id. */
bool bzs_stream_id_parse_part(struct bzs_slice text, uint64_t *part_out);

/** Reads an id, which gets `sequence` if it has none. */
bool bzs_stream_id_parse(struct bzs_slice text, uint64_t sequence, blitzdb_stream_id *id_out);

bool bzs_arg_stream_id(struct bzs_call *call, size_t index, blitzdb_stream_id *id_out);

/** Reads the first or last id of a range: also `-`, `+`, and `(id`, which is not in it. */
bool bzs_arg_stream_bound(struct bzs_call *call, size_t index, bool is_last, blitzdb_stream_id *id_out);

/** Reads both into a span. */
bool bzs_arg_stream_span(struct bzs_call *call, size_t first, size_t last, blitzdb_stream_span *span);

void bzs_reply_stream_id(struct bzs_reply *reply, blitzdb_stream_id id);

/** Ids of one command that fit the stack. */
enum { BZS_STREAM_IDS_INLINE = 64 };

/** Several arguments as ids, with room for a ::blitzdb_stream_result for each. */
struct bzs_stream_ids {
    blitzdb_stream_id *list;
    int32_t *results;
    size_t count;
    blitzdb_stream_id few[BZS_STREAM_IDS_INLINE];
    int32_t few_results[BZS_STREAM_IDS_INLINE];
};

/** Takes `count_max` arguments from `first` on, or those before the first that is no id. */
bool bzs_stream_ids_init(struct bzs_stream_ids *ids, struct bzs_call *call, size_t first, size_t count_max);
void bzs_stream_ids_deinit(struct bzs_stream_ids *ids);

#endif
