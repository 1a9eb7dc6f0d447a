/**
 * @file
 * @brief Support for handlers that pop from the first non-empty key among several, and may block.
 *
 * The handler of a blocked command runs again when one of its keys is ready, possibly in another thread
 * (blocking/wake.h). It must therefore do nothing before bzs_block() except read its arguments.
 */
#ifndef BLITZDB_SERVER_COMMAND_BLOCKING_H
#define BLITZDB_SERVER_COMMAND_BLOCKING_H

#include "commands/command.h"

/** Describes what a command pops from its keys, and how long it may block. */
struct bzs_block {
    size_t first, count; /**< The range of the arguments that are keys. */
    uint32_t type;       /**< The ::blitzdb_type that a key must hold to wake the client. */
    /** The result of bzs_arg_timeout(), or zeroed if the command never blocks. */
    struct bzs_timeout timeout;
    /**
     * Pops from the first of these keys that has elements, writes the reply or an error, and returns true.
     * Returns false without a reply if all of the keys are absent.
     */
    bool (*take)(struct bzs_call *call, const blitzdb_bytes *keys, size_t count, void *user);
    void *user;
};

/**
 * Calls `take` now, or blocks the client until a key is ready. After a timeout the client gets a null array.
 * Returns false if all keys are empty and the command may not block; the caller must reply then.
 */
bool bzs_block(struct bzs_call *call, const struct bzs_block *block);

/**
 * Parses a timeout in seconds, which may have a fraction. A timeout of 0 means waiting forever. Returns false
 * after an error reply.
 */
bool bzs_arg_timeout(struct bzs_call *call, size_t index, struct bzs_timeout *timeout_out);

/** Like bzs_arg_timeout(), but for a timeout in whole milliseconds. */
bool bzs_arg_timeout_ms(struct bzs_call *call, size_t index, struct bzs_timeout *timeout_out);

/**
 * Sets `which_out` to the index in `words` of the word that argument `index` equals. Returns false after an
 * error reply if the argument equals neither word.
 */
bool bzs_arg_either(struct bzs_call *call, size_t index, const char *const words[2], unsigned *which_out);

/** A pop from a list or a sorted set, and the form of its reply. */
struct bzs_pop {
    uint32_t type; /**< A ::blitzdb_type. */
    unsigned end;
    uint64_t count;
    unsigned shape; /**< A ::bzs_shape. */
    /**
     * The length of the reply array that begins with the key's name, or 0 if the reply has only the elements.
     */
    size_t parts;
};

/** Serves as the `take` callback of a ::bzs_block. `user` must point to a ::bzs_pop. */
bool bzs_pop_take(struct bzs_call *call, const blitzdb_bytes *keys, size_t count, void *user);

/** Pops from the key in argument 1 without blocking. Returns false without a reply if the key is absent. */
bool bzs_pop_now(struct bzs_call *call, struct bzs_pop *pop);

/**
 * Parses `numkeys key... END [COUNT count]`, starting at argument `index`. END is one of the two words in
 * `ends`. Stores the range of the keys in `block`. Returns false after an error reply.
 */
bool bzs_arg_multi_pop(struct bzs_call *call, size_t index, const char *const ends[2],
                       struct bzs_block *block, struct bzs_pop *pop_out);

#endif
