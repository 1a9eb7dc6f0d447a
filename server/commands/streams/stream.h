/**
 * @file
 * @brief What the commands of streams share.
 *
 * Functions on a call that answer false have written the error reply.
 */
#ifndef BLITZDB_SERVER_STREAM_H
#define BLITZDB_SERVER_STREAM_H

#include "commands/collections/elements.h"
#include "commands/streams/stream_id.h"

/** The two arguments from this one on, as a group and its consumer. */
static inline blitzdb_stream_reader bzs_stream_reader(const struct bzs_slice *names) {
    return (blitzdb_stream_reader){names[0].data, names[0].size, names[1].data, names[1].size};
}

/** True if the argument is this word, and another one follows. */
static inline bool bzs_stream_option_is(const struct bzs_call *call, size_t index, const char *word) {
    return index + 1 < call->argc && bzs_arg_is(call->argv[index], word);
}

/** Reads a count; one below 0 is 0. */
bool bzs_stream_count(struct bzs_call *call, size_t index, uint64_t *count_out);

/** KEEPREF, DELREF or ACKED among the arguments of a declaration. */
#define BZS_STREAM_POLICY "?condition(keepref=KEEPREF delref=DELREF acked=ACKED)"

/** True if the word is KEEPREF, DELREF or ACKED; adds its ::blitzdb_stream_flags. */
bool bzs_stream_policy(struct bzs_slice word, uint32_t *flags);

/** Looks for a group; with a NULL name, for the stream alone. */
blitzdb_status bzs_stream_find(const struct bzs_call *call, struct bzs_slice key, struct bzs_slice group);

/** As bzs_data_succeeded(), with `-NOGROUP` for a key or group that was not found. */
bool bzs_stream_found(struct bzs_call *call, blitzdb_status status, struct bzs_slice key,
                      struct bzs_slice group);

/** The same for subcommands, which have key and group in arguments 2 and 3 and say which of them is absent.
 */
bool bzs_stream_found_which(struct bzs_call *call, blitzdb_status status, const char *no_key_error);

/** Tells of a consumer that a delivery or claim has made. */
void bzs_stream_delivered(const struct bzs_call *call, struct bzs_slice key,
                          const blitzdb_stream_outcome *outcome);

/** Begins one more item of a listing; where to write it. */
struct bzs_reply *bzs_stream_next_item(struct bzs_listing *listing);

/** A ::blitzdb_stream_entry_fn; `user` is a ::bzs_listing. */
int bzs_stream_show_entry(void *user, blitzdb_stream_entry *entry);

/** True if there is such an argument, and it is a count that makes no call long. */
bool bzs_stream_asks_for_few(const struct bzs_call *call, size_t index);

#endif
