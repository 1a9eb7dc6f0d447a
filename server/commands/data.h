/**
 * @file
 * @brief Steps that the handlers of several families of data commands share.
 *
 * A command's keys are arguments; these functions hand them to the library in the shape it wants, without an
 * allocation for up to ::BZS_DATA_KEYS_INLINE keys. Everything here is borrowed for the call.
 */
#ifndef BLITZDB_SERVER_COMMAND_DATA_H
#define BLITZDB_SERVER_COMMAND_DATA_H

#include "commands/command.h"

/** Keys of one command that fit the stack. */
#define BZS_DATA_KEYS_INLINE 64

/** How an argument tells a time; flags, combined with `|`. */
enum bzs_data_time_flags {
    BZS_TIME_SECONDS = 1,  /**< seconds, otherwise milliseconds */
    BZS_TIME_RELATIVE = 2, /**< from now, otherwise from 1970 */
    BZS_TIME_POSITIVE = 4, /**< zero and less are refused */
    BZS_TIME_OF_FIELD = 8, /**< refuses negative times, and those too late for a field in Redis */
};

/** True if the status is ::BLITZDB_OK; otherwise the error reply has been written. */
bool bzs_data_succeeded(struct bzs_call *call, blitzdb_status status);

/** Number of the keyspace the client has selected. */
unsigned bzs_data_keyspace(const struct bzs_call *call);

/** Returns the ::blitzdb_type of a key, or ::BLITZDB_TYPE_NONE if it cannot be determined. */
uint32_t bzs_data_type(const struct bzs_call *call, struct bzs_slice key);

/** Returns an argument as a key of the selected keyspace. */
blitzdb_key bzs_data_key(const struct bzs_call *call, size_t index);

/** Several arguments as keys. */
struct bzs_data_keys {
    blitzdb_key *list;
    blitzdb_key few[BZS_DATA_KEYS_INLINE];
};

/** Converts `count` arguments, starting at `first`, into keys. Returns false after an error reply. */
bool bzs_data_keys_init(struct bzs_data_keys *keys, struct bzs_call *call, size_t first, size_t count);
void bzs_data_keys_deinit(struct bzs_data_keys *keys);

/** Shows the values of the keys in arguments 1 to `count`, all at one moment; see blitzdb_view(). */
blitzdb_status bzs_data_view(struct bzs_call *call, size_t count, blitzdb_view_fn view, void *user);

/** Returns true if the key exists and does not hold a string. */
static inline bool bzs_data_is_no_string(const blitzdb_view_entry *entry) {
    return entry->value == NULL && entry->type != BLITZDB_TYPE_NONE;
}

/** Counts a look-up for reading as a hit or a miss. */
void bzs_data_looked_up(const struct bzs_call *call, struct bzs_slice key, bool is_there);

/**
 * Calls `view` to reply with the string in argument 1, or with its absence. Counts the hit or miss, and
 * replies to errors.
 */
void bzs_data_view_string(struct bzs_call *call, blitzdb_view_fn view, void *user);

/** Returns false after an error reply if the key in argument 1 holds a different ::blitzdb_type. */
bool bzs_data_may_be(struct bzs_call *call, uint32_t type);

/** Begins a transaction over the keys in arguments 1 to `count`; false: the error reply has been written. */
bool bzs_data_begin(struct bzs_call *call, size_t count, blitzdb_txn **txn_out);

/** The same over `count` keys from the argument `first` on. */
bool bzs_data_begin_at(struct bzs_call *call, size_t first, size_t count, blitzdb_txn **txn_out);

/** Begins a transaction over the collection in argument 1, which the caller accesses through `handle_out`. */
bool bzs_data_begin_collection(struct bzs_call *call, blitzdb_txn **txn_out, blitzdb **handle_out);

/** Commits if everything was staged well, else drops the transaction. Answers the first failure. */
blitzdb_status bzs_data_end(blitzdb_txn *txn, blitzdb_status staged);

/**
 * Reads an expiry in milliseconds; `how` is ::bzs_data_time_flags. On overflow, and beyond what the library
 * keeps, `-ERR invalid expire time in '...' command` is written. A relative time stays relative: it counts
 * from the moment of the change, and the library may have to wait for its locks until then.
 */
bool bzs_data_time(struct bzs_call *call, size_t index, unsigned how, int64_t *time_ms_out);

/** The same for a SET. */
bool bzs_data_set_expiry(struct bzs_call *call, size_t index, unsigned how, blitzdb_set_options *options);

/**
 * Returns the base of the relative times in a reply. This is the current time, because the command may have
 * waited. In a script it is the time of the script's transaction, which stands still.
 */
int64_t bzs_data_now_ms(const struct bzs_call *call);

#endif
