/**
 * @file
 * @brief What the commands of hashes, sets, sorted sets and lists share.
 *
 * `type` is a ::blitzdb_type and `shape` a ::bzs_shape. Functions that answer false have written the error
 * reply.
 */
#ifndef BLITZDB_SERVER_ELEMENTS_H
#define BLITZDB_SERVER_ELEMENTS_H

#include "commands/collections/listing.h"
#include "session/changes.h"

/** Elements of one command that fit the stack. */
enum { BZS_ELEMENTS_INLINE = 64 };

/** Arguments as the library takes them; few need no allocation. */
struct bzs_elements {
    blitzdb_element *list;
    size_t count;
    blitzdb_element few[BZS_ELEMENTS_INLINE];
};

/** Names every `step`th argument, from `first` to the last one; all other parts are zero. */
bool bzs_elements_init(struct bzs_elements *elements, struct bzs_call *call, size_t first, size_t step);
void bzs_elements_deinit(struct bzs_elements *elements);

/** Makes every second argument, from this one on, the value of a field. */
void bzs_elements_give_values(struct bzs_elements *fields, const struct bzs_slice *values);

/** Tells that a key has changed: the event, in the class of its type, and `del` if `length` is 0. */
void bzs_elements_changed(const struct bzs_call *call, uint32_t type, const char *event, struct bzs_slice key,
                          uint64_t length);

/** Answers the length of what blitzdb_derive() has stored, and tells the event, or `del`. */
void bzs_elements_stored(struct bzs_call *call, uint32_t type, const char *event, struct bzs_slice key,
                         const blitzdb_outcome *outcome);

/** Counts a read as a hit or a miss; if it has `found` nothing, looks whether the key is there. */
void bzs_elements_read(const struct bzs_call *call, struct bzs_slice key, bool found);

/* Whole commands, with their reply, hits, misses and events. The key is argument 1. */

/** HLEN, SCARD, ZCARD, LLEN. */
void bzs_elements_length(struct bzs_call *call, uint32_t type);

/** HGETALL, SMEMBERS, ZRANGE, LRANGE and the like; `range` NULL: all. */
void bzs_elements_range(struct bzs_call *call, uint32_t type, const blitzdb_range *range, unsigned shape);

/** HGET, HMGET, SISMEMBER, ZSCORE and the like: the arguments behind the key are looked for. */
void bzs_elements_find(struct bzs_call *call, uint32_t type, unsigned shape);

/** HDEL, SREM, ZREM; the event has the name of the command. */
void bzs_elements_remove(struct bzs_call *call, uint32_t type);

/** HSCAN, SSCAN, ZSCAN. */
void bzs_elements_scan(struct bzs_call *call, uint32_t type);

/** HRANDFIELD, SRANDMEMBER, ZRANDMEMBER. */
void bzs_elements_random(struct bzs_call *call, uint32_t type);

/** What becomes of a union, intersection or difference. */
enum bzs_combined {
    BZS_COMBINED_SHOWN,
    BZS_COMBINED_COUNTED,
    BZS_COMBINED_STORED, /**< under argument 1; the event has the name of the command */
};

/** What SUNION, ZINTERSTORE, SINTERCARD and the like ask for. */
struct bzs_combination {
    size_t first, count;             /**< the arguments that are its sources */
    blitzdb_combine_options options; /**< with the `type`; `struct_size` and `target` are filled in */
    enum bzs_combined result;
    unsigned shape; /**< of what is shown */
};
void bzs_elements_combine(struct bzs_call *call, const struct bzs_combination *combination);

#endif
