/**
 * @file
 * @brief Code that the stream commands share.
 *
 * A function that takes a call and returns false has written the error reply.
 */
#ifndef BLITZDB_SERVER_STREAM_H
#define BLITZDB_SERVER_STREAM_H

#include "commands/collections/elements.h"
#include "commands/streams/stream_id.h"

/** Returns two consecutive arguments as a group and its consumer. */
static inline blitzdb_stream_reader bzs_stream_reader(const struct bzs_slice *names) {
    return (blitzdb_stream_reader){names[0].data, names[0].size, names[1].data, names[1].size};
}

/** Returns true if argument `index` is this word and is not the last argument. */
static inline bool bzs_stream_option_is(const struct bzs_call *call, size_t index, const char *word) {
    return index + 1 < call->argc && bzs_arg_is(call->argv[index], word);
}

/** Parses a count. A negative count becomes 0. */
bool bzs_stream_count(struct bzs_call *call, size_t index, uint64_t *count_out);

/** The notation of KEEPREF, DELREF or ACKED in a command's declaration. */
#define BZS_STREAM_POLICY "?condition(keepref=KEEPREF delref=DELREF acked=ACKED)"

/** Returns true if the word is KEEPREF, DELREF or ACKED, and adds its ::blitzdb_stream_flags. */
bool bzs_stream_policy(struct bzs_slice word, uint32_t *flags);

/**
 * Returns ::BLITZDB_OK if the consumer group exists. If `group.data` is NULL, it checks only that the stream
 * exists.
 */
blitzdb_status bzs_stream_find(const struct bzs_call *call, struct bzs_slice key, struct bzs_slice group);

/** Works like bzs_data_succeeded(), but replies with `-NOGROUP` if the key or the group was not found. */
bool bzs_stream_found(struct bzs_call *call, blitzdb_status status, struct bzs_slice key,
                      struct bzs_slice group);

/**
 * Works like bzs_stream_found() for subcommands, whose key and group are arguments 2 and 3. The error says
 * which of the two is absent.
 */
bool bzs_stream_found_which(struct bzs_call *call, blitzdb_status status, const char *no_key_error);

/** Sends the event `xgroup-createconsumer` if a read or a claim has created a consumer. */
void bzs_stream_delivered(const struct bzs_call *call, struct bzs_slice key,
                          const blitzdb_stream_outcome *outcome);

/** Begins the next item of a listing, and returns the buffer to write it to. */
struct bzs_reply *bzs_stream_next_item(struct bzs_listing *listing);

/** Adds an entry to the reply. It is a ::blitzdb_stream_entry_fn whose `user` is a ::bzs_listing. */
int bzs_stream_show_entry(void *user, blitzdb_stream_entry *entry);

/** Returns true if this argument exists and is a count so small that the call need not be offloaded. */
bool bzs_stream_asks_for_few(const struct bzs_call *call, size_t index);
/** Returns true if the group in arguments 1 and 2 has enough pending entries to offload the call. */
bool bzs_stream_has_many_pending(const struct bzs_call *call);

#endif
