/**
 * @file
 * @brief Code that the commands on hashes, sets, sorted sets and lists share.
 *
 * `type` is a ::blitzdb_type and `shape` is a bit mask of ::bzs_shape. A function that returns false has
 * written the error reply.
 */
#ifndef BLITZDB_SERVER_ELEMENTS_H
#define BLITZDB_SERVER_ELEMENTS_H

#include "commands/collections/listing.h"
#include "commands/long.h"
#include "session/changes.h"

/** Up to this many elements of a command are kept on the stack. */
enum { BZS_ELEMENTS_INLINE = 64 };

/** Arguments converted to the library's elements. A small number of them needs no allocation. */
struct bzs_elements {
    blitzdb_element *list;
    size_t count;
    blitzdb_element few[BZS_ELEMENTS_INLINE];
};

/**
 * Converts every `step`th argument, starting at `first`, into an element. Values and scores are left zero.
 */
bool bzs_elements_init(struct bzs_elements *elements, struct bzs_call *call, size_t first, size_t step);
void bzs_elements_deinit(struct bzs_elements *elements);

/** Sets the values of the fields from every second argument, starting at `values`. */
void bzs_elements_give_values(struct bzs_elements *fields, const struct bzs_slice *values);

/** Reports a changed key: sends the event in the class of its type, and also `del` if `length` is 0. */
void bzs_elements_changed(const struct bzs_call *call, uint32_t type, const char *event, struct bzs_slice key,
                          uint64_t length);

/**
 * Replies with the length of a stored result, and sends the keyspace event `event`. An empty result sends
 * `del` instead if it deleted the key, and otherwise no event.
 */
void bzs_elements_stored(struct bzs_call *call, uint32_t type, const char *event, struct bzs_slice key,
                         const blitzdb_outcome *outcome);

/** Counts a read as a keyspace hit or miss. If `found` is false, a lookup decides whether the key exists. */
void bzs_elements_read(const struct bzs_call *call, struct bzs_slice key, bool found);

/** Ends a ::BZS_RESTARTABLE listing of the key in argument 1, and counts the read unless it was restarted. */
void bzs_elements_end_read(struct bzs_listing *listing, blitzdb_status status);

/* The next functions run whole commands, including reply, statistics and events. The key is argument 1. */

/** Runs HLEN, SCARD, ZCARD or LLEN. */
void bzs_elements_length(struct bzs_call *call, uint32_t type);

/**
 * Returns true if a command that `defers_is_long` has found so many elements that it may be long. It then
 * stops before its first element, calls bzs_offload_if_long(), and otherwise lists the elements again. It
 * cannot decide in the callback, which may run under a lock.
 */
static inline bool bzs_elements_are_many(const struct bzs_listing *listing) {
    return *listing->count >= BZS_WEIGHED_ELEMENTS && listing->call->command->defers_is_long;
}

/** Runs HGETALL, SMEMBERS, ZRANGE, LRANGE and similar commands. A NULL `range` selects all elements. */
void bzs_elements_range(struct bzs_call *call, uint32_t type, const blitzdb_range *range, unsigned shape);

/** Runs HGET, HMGET, SISMEMBER, ZSCORE and similar commands, which look up the arguments after the key. */
void bzs_elements_find(struct bzs_call *call, uint32_t type, unsigned shape);

/** Runs HDEL, SREM or ZREM. The event has the name of the command. */
void bzs_elements_remove(struct bzs_call *call, uint32_t type);

/** Runs HSCAN, SSCAN or ZSCAN. */
void bzs_elements_scan(struct bzs_call *call, uint32_t type);

/** Runs HRANDFIELD, SRANDMEMBER or ZRANDMEMBER. */
void bzs_elements_random(struct bzs_call *call, uint32_t type);

#endif
